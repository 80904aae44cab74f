#pragma once
// JSON as a tree that keeps the text of numbers, because boost::json::value rounds decimals and doubles. Pure.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/json.h>
#include <moldau/base/result.h>

namespace moldau::schema {

struct JsonNode {
    enum class Kind : std::uint8_t { null, boolean, number, string, array, object };

    Kind kind = Kind::null;
    std::string text{};                   ///< a string's content, or the spelling of a number or literal
    std::string key{};                    ///< of a member of an object
    std::vector<JsonNode> children{};     ///< in the order of the text; of two equal keys the last remains
    std::vector<std::uint32_t> by_key{};  ///< of an object: the indexes of `children`, sorted by key

    bool is_null() const { return kind == Kind::null; }
    bool is_boolean() const { return kind == Kind::boolean; }
    bool is_number() const { return kind == Kind::number; }
    bool is_string() const { return kind == Kind::string; }
    bool is_array() const { return kind == Kind::array; }
    bool is_object() const { return kind == Kind::object; }
    bool is_true() const { return is_boolean() && text == "true"; }

    /// Returns the member of an object; null if there is none.
    const JsonNode* find(std::string_view name) const;
    /// As find(), but only if the member is a string.
    const std::string* find_string(std::string_view name) const;
};

enum class Comments { rejected, allowed };

/// Errc::invalid names the place of the mistake, or the limit.
Result<JsonNode> parse_json_tree(std::string_view text, Comments comments = Comments::rejected);

/// Checks `text`, and returns it without white space. Builds no tree.
Result<std::string> compact_json(std::string_view text);

enum class Order {
    as_written,
    sorted,
    by_value,  ///< sorted, and a number with a fraction or an exponent is written as its double
};

void write_json(const JsonNode& node, Order order, Json& out);
std::string json_text(const JsonNode& node, Order order = Order::as_written);

/// Returns a short form of the value for a message.
std::string excerpt(const JsonNode& node);

}  // namespace moldau::schema
