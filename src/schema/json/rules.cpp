#include "json/rules.h"

#include <cmath>

#include <re2/re2.h>

#include "records/decimal.h"

namespace moldau::schema::json {
namespace {

void write_identity(const JsonNode& value, Json& out) {
    if (value.is_number()) {
        const std::optional<Decimal> number = Decimal::parse(value.text);
        std::string text = number ? number->text() : "";
        if (text.contains('.')) text.erase(text.find_last_not_of('0') + 1);
        if (text.ends_with('.')) text.pop_back();
        // A large exponent stays, because its zeros would take much more memory than the schema.
        out.json(!number || text.size() > value.text.size() + 40 ? value.text : text);
    } else if (value.is_array()) {
        out.begin_array();
        for (const JsonNode& item : value.children) write_identity(item, out);
        out.end_array();
    } else if (value.is_object()) {
        out.begin_object();
        for (const std::uint32_t i : value.by_key) write_identity(value.children[i], out.key(value.children[i].key));
        out.end_object();
    } else {
        write_json(value, Order::sorted, out);
    }
}

}  // namespace

TypeSet type_of(const JsonNode& value) {
    constexpr TypeSet by_kind[] = {null_type, boolean_type, integer_type, string_type, array_type, object_type};
    if (value.is_number() && std::trunc(number_of(value)) != number_of(value)) return fraction_type;
    return by_kind[std::to_underlying(value.kind)];
}

std::string types_text(TypeSet types) {
    constexpr std::string_view names[] = {"null", "boolean", "integer", "number", "string", "array", "object"};
    if (types == all_types) return "any type";
    if ((types & fraction_type) != 0) types &= ~integer_type;
    std::string text;
    for (std::size_t i = 0; i < std::size(names); ++i)
        if ((types >> i & 1) != 0) text += fmt::format("{}{}", text.empty() ? "" : " or ", names[i]);
    return text.empty() ? "no value" : text;
}

long double number_of(const JsonNode& value) {
    return std::strtold(value.text.c_str(), nullptr);
}

std::string identity_of(const JsonNode& value) {
    Json out;
    write_identity(value, out);
    return out.take();
}

bool is_multiple(const JsonNode& number, const JsonNode& divisor) {
    const long double dividend = number_of(number);
    const long double step = number_of(divisor);
    // The bounds are those of x86-64. A long double on Arm is more precise, but all nodes must agree.
    constexpr long double exact_integers_end = 0x1p64L;
    constexpr long double rounding_error = 0x1p-61L;
    if (std::abs(dividend) < exact_integers_end && std::trunc(step) == step) return std::fmod(dividend, step) == 0;
    // Allows for the rounding of decimal fractions such as 0.01.
    const long double quotient = dividend / step;
    return std::abs(quotient - std::round(quotient)) <= std::abs(quotient) * rounding_error;
}

std::optional<bool> Pattern::matches(std::string_view subject, Findings& findings) const {
    constexpr std::int64_t max_memory_bytes = 256 << 10;
    constexpr std::size_t steps_to_compile = 4'000;  // with the above, this bounds the memory of one walk
    const RE2* compiled = compiled_.load();
    if (!findings.step((compiled != nullptr ? 4 : steps_to_compile) + subject.size() / 16)) return std::nullopt;
    if (compiled == nullptr) {
        RE2::Options options(RE2::Quiet);
        options.set_max_mem(max_memory_bytes);
        auto own = std::make_shared<const RE2>(re2::StringPiece(text_.data(), text_.size()), options);
        if (compiled_.compare_exchange_strong(compiled, own.get())) {
            compiled = own.get();
            owner_ = std::move(own);
        }
    }
    if (!compiled->ok()) return std::nullopt;
    return RE2::PartialMatch(re2::StringPiece(subject.data(), subject.size()), *compiled);
}

bool Bound::admits(long double quantity, bool is_open) const {
    const long double number = number_of(*limit);
    if (quantity == number) return is_open || !is_exclusive;
    return is_maximum == (quantity < number);
}

std::string Bound::text() const {
    const Measure& keywords = measures[measure];
    if (is_exclusive) return fmt::format("exclusive{} {}", is_maximum ? "Maximum" : "Minimum", limit->text);
    return fmt::format("{} {}", is_maximum ? keywords.maximum : keywords.minimum, limit->text);
}

Rules Rule::rules_for(std::string_view property, Findings& findings, Rules* undecided) const {
    Rules rules;
    if (const auto declared = properties.find(property); declared != properties.end())
        rules.push_back(declared->second);
    for (const auto& [name_pattern, rule] : pattern_properties) {
        if (!findings.step()) break;
        const std::optional<bool> is_match = name_pattern->matches(property, findings);
        if (is_match.value_or(false)) rules.push_back(rule);
        if (!is_match && undecided != nullptr) undecided->push_back(rule);
    }
    if (rules.empty() && other_properties != nullptr) rules.push_back(other_properties);
    return rules;
}

}  // namespace moldau::schema::json
