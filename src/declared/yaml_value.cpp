#include "yaml_value.h"

#include <algorithm>
#include <cctype>
#include <cmath>
#include <ranges>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/base/nearest.h>
#include <moldau/base/number.h>
#include <moldau/protocol/text.h>

#include "spelling.h"

namespace moldau::declared {
namespace {

std::string folded_key(std::string_view key) {
    std::string folded;
    for (const unsigned char c : key)
        if (c != '-' && c != '_') folded += static_cast<char>(std::tolower(c));
    return folded;
}

std::optional<std::string_view> find_folded(std::initializer_list<std::string_view> words, std::string_view word) {
    const auto* const found = std::ranges::find(words, folded_key(word), folded_key);
    return found == words.end() ? std::nullopt : std::optional(*found);
}

}  // namespace

Place YamlValue::place() const {
    return fmt::format("{}:{}", reading_->file, reading_->first_line - 1 + line_);
}

void YamlValue::reject(std::string_view message) const {
    if (!reading_->mistake) reading_->mistake = at_place(place(), message);
}

void YamlValue::warn(std::string_view message) const {
    reading_->notes.push_back(at_place(place(), fmt::format("warning: {}", message)));
}

bool YamlValue::is_marked_exact() const {
    return is_named() && node_->keys.size() == 1 && node_->keys.front()->text == exact_key;
}

bool YamlValue::has_kind(YamlNode::Kind kind) const {
    if (!is_set()) return false;
    if (node_->kind == kind) return true;
    if (node_->text.contains(":\u00a0")) reject("a no-break space follows a key here; type the lines again");
    reject(fmt::format("{} must be {}", key_,
                       kind == YamlNode::Kind::list  ? "a list, with a dash before each entry"
                       : kind == YamlNode::Kind::map ? "a map with lines such as 'key: value'"
                                                     : "a single value; quote it if it begins with a bracket"));
    return false;
}

YamlValue YamlValue::operator[](std::string_view key) const {
    const std::string wanted = folded_key(key);
    if (has_kind(YamlNode::Kind::map))
        for (std::size_t i = 0; i < node_->keys.size(); ++i)
            if (folded_key(node_->keys[i]->text) == wanted)
                return {node_->values[i].get(), reading_, std::string(key), node_->keys[i]->line};
    return {nullptr, reading_, std::string(key), line_};
}

void YamlValue::allow_keys(std::initializer_list<std::string_view> keys) const {
    std::set<std::string_view> seen;
    for (const YamlValue& entry : entries()) {
        if (entry.key().starts_with("x-")) continue;
        if (const auto key = find_folded(keys, entry.key())) {
            if (!seen.insert(*key).second) entry.reject(fmt::format("the key '{}' appears twice", *key));
        } else if (has_typographic_edge(entry.key())) {
            entry.reject("the key has a typographic quote or space; type the line again");
        } else if (const auto nearest = nearest_name(std::span(keys), entry.key())) {
            entry.reject(fmt::format("unknown key '{}'; did you mean {}?", entry.key(), *nearest));
        } else {
            entry.reject(fmt::format("unknown key '{}'; the keys here are {}", entry.key(), fmt::join(keys, ", ")));
        }
    }
}

std::vector<YamlValue> YamlValue::items() const {
    std::vector<YamlValue> items;
    if (has_kind(YamlNode::Kind::list))
        for (const YamlPtr& item : node_->values)
            items.push_back({item.get(), reading_, "an entry of " + key_, item->line});
    return items;
}

std::vector<YamlValue> YamlValue::entries() const {
    std::vector<YamlValue> entries;
    if (has_kind(YamlNode::Kind::map))
        for (std::size_t i = 0; i < node_->keys.size(); ++i)
            entries.push_back({node_->values[i].get(), reading_, node_->keys[i]->text, node_->keys[i]->line});
    return entries;
}

std::string YamlValue::text() const {
    if (!is_set()) reject(fmt::format("{} {}", key_, is_named() ? "has no value" : "is missing"));
    return has_kind(YamlNode::Kind::text) ? node_->text : std::string();
}

std::string YamlValue::name() const {
    std::string name = is_marked_exact() ? (*this)[exact_key].text() : text();
    if (name.size() > protocol::max_text_bytes)
        reject(fmt::format("{} is longer than {} bytes", key_, protocol::max_text_bytes));
    if (is_exact()) return name;
    if (name.empty()) reject(key_ + " is empty");
    if (has_typographic_edge(name))
        reject(key_ + " begins or ends with a typographic quote or space; type the line again");
    // U+0300 to U+033F. Some programs store an accent apart from its letter, and a denial would then match nothing.
    if (name.contains('\xCC'))
        warn(fmt::format("'{}' has a separate accent mark (NFD), and brokers compare names by their bytes", name));
    return name;
}

std::vector<std::string> YamlValue::names() const {
    if (!is_list()) return {name()};
    return items() | std::views::transform(&YamlValue::name) | std::ranges::to<std::vector>();
}

std::string_view YamlValue::choice(std::initializer_list<std::string_view> choices) const {
    const std::string word = text();
    const auto found = find_folded(choices, word);
    if (!found) reject(fmt::format("{} is '{}', but must be one of {}", key_, word, fmt::join(choices, ", ")));
    return found.value_or(*choices.begin());
}

std::int32_t YamlValue::positive_integer(std::int32_t most) const {
    const std::string digits = text();
    const auto number = parse_number<std::int32_t>(digits);
    // YAML 1.1 reads a leading zero as octal, and YAML 1.2 does not.
    if (number && *number >= 1 && *number <= most && !digits.starts_with('0')) return *number;
    reject(fmt::format("{} is '{}', but must be a number from 1 to {} without leading zeros", key_, digits, most));
    return 1;
}

double YamlValue::positive_number() const {
    const std::string digits = text();
    const auto number = parse_number<double>(digits);
    if (number && std::isfinite(*number) && *number > 0) return *number;
    reject(fmt::format("{} is '{}', but must be a number above 0, without a unit or separators", key_, digits));
    return 1;
}

}  // namespace moldau::declared
