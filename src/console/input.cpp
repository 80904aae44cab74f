#include "input.h"

#include <algorithm>

#include <fmt/ranges.h>

#include <moldau/base/json_reader.h>
#include <moldau/base/number.h>

namespace moldau::console {

struct Input::Document {
    boost::json::value root;
    std::string mistake;
};

Input Input::of_query(const http::Fields& query) {
    auto document = std::make_shared<Document>();
    boost::json::object& root = document->root.emplace_object();
    for (const auto& [name, value] : query) root[name] = value;
    return {document, &document->root};
}

Input Input::of_json(std::string_view body) {
    Result<boost::json::value> root = parse_json(body);
    if (!root) return of_mistake("the body is not JSON: " + root.error().message);
    if (!root->is_object()) return of_mistake("the body must be a JSON object");
    auto document = std::make_shared<Document>();
    document->root = std::move(*root);
    return {document, &document->root};
}

Input Input::of_mistake(std::string mistake) {
    auto document = std::make_shared<Document>();
    document->mistake = std::move(mistake);
    return {document, nullptr};
}

const boost::json::value* Input::find(std::string_view name) const {
    if (value_ == nullptr || !value_->is_object()) return nullptr;
    const boost::json::value* found = value_->get_object().if_contains(name);
    return found == nullptr || found->is_null() ? nullptr : found;
}

void Input::reject(std::string_view name, std::string_view expectation) {
    if (document_->mistake.empty()) document_->mistake = fmt::format("'{}' must be {}", name, expectation);
}

std::optional<std::string> Input::optional_text(std::string_view name, std::size_t max_bytes) {
    const boost::json::value* found = find(name);
    if (found == nullptr) return std::nullopt;
    if (found->is_string() && found->get_string().size() <= max_bytes) return std::string(found->get_string());
    reject(name, fmt::format("a text of at most {} bytes", max_bytes));
    return std::nullopt;
}

std::string Input::text(std::string_view name) {
    std::string found = optional_text(name).value_or("");
    if (found.empty()) reject(name, "a text that is not empty");
    return found;
}

std::size_t Input::choice(std::string_view name, std::initializer_list<std::string_view> choices) {
    const std::optional<std::string> chosen = optional_text(name);
    if (!chosen) return 0;
    const auto* found = std::ranges::find(choices, *chosen);
    if (found != choices.end()) return static_cast<std::size_t>(found - choices.begin());
    reject(name, fmt::format("one of {}", fmt::join(choices, ", ")));
    return 0;
}

std::optional<std::int64_t> Input::optional_integer(std::string_view name, std::int64_t min, std::int64_t max) {
    const boost::json::value* found = find(name);
    if (found == nullptr) return std::nullopt;
    std::optional<std::int64_t> number;
    if (found->is_int64()) number = found->get_int64();
    if (found->is_string()) number = parse_number<std::int64_t>(found->get_string());
    if (number && *number >= min && *number <= max) return number;
    reject(name, fmt::format("a whole number from {} to {}", min, max));
    return std::nullopt;
}

std::int64_t Input::integer(std::string_view name, std::int64_t min, std::int64_t max) {
    const std::optional<std::int64_t> number = optional_integer(name, min, max);
    if (!number) reject(name, "given");
    return number.value_or(min);
}

bool Input::flag(std::string_view name) {
    const boost::json::value* found = find(name);
    if (found != nullptr && found->is_bool()) return found->get_bool();
    return choice(name, {"false", "true"}) == 1;
}

std::vector<std::int32_t> Input::indexes(std::string_view name) {
    std::vector<std::int32_t> numbers;
    for (const Input& element : objects(name)) {
        const std::int64_t* number = element.value_->if_int64();
        if (number == nullptr || *number < 0 || *number > max_int32) {
            reject(name, fmt::format("a list of whole numbers from 0 to {}", max_int32));
            return {};
        }
        numbers.push_back(static_cast<std::int32_t>(*number));
    }
    return numbers;
}

std::vector<Input> Input::objects(std::string_view name) {
    std::vector<Input> inputs;
    const boost::json::value* found = find(name);
    if (found != nullptr && !found->is_array()) reject(name, "a list");
    if (found == nullptr || !found->is_array()) return inputs;
    for (const boost::json::value& element : found->get_array()) inputs.push_back({document_, &element});
    return inputs;
}

Input Input::object(std::string_view name) {
    const boost::json::value* found = find(name);
    if (found != nullptr && !found->is_object()) reject(name, "an object");
    return {document_, found};
}

client::Outcome<> Input::check() const {
    if (document_->mistake.empty()) return {};
    return client::failed(client::FailureKind::invalid, document_->mistake);
}

}  // namespace moldau::console
