#pragma once
// A JSON Schema of draft 4 to 2020-12 as a graph of rules. The rules borrow from the JSON of the schema and of its
// references. Pure.

#include <array>
#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "findings.h"
#include "json_tree.h"

namespace re2 {
class RE2;
}

namespace moldau::schema::json {

/// A set of JSON types. "number" is two of them.
using TypeSet = unsigned;
inline constexpr TypeSet null_type = 1, boolean_type = 2, integer_type = 4, fraction_type = 8, string_type = 16,
                         array_type = 32, object_type = 64;
inline constexpr TypeSet number_types = integer_type | fraction_type;
inline constexpr TypeSet all_types = 127;

TypeSet type_of(const JsonNode& value);
/// Returns a text such as "null or string".
std::string types_text(TypeSet types);

long double number_of(const JsonNode& value);
/// Returns a text that equal values share.
std::string identity_of(const JsonNode& value);
/// Requires: numbers, and `divisor` is positive.
bool is_multiple(const JsonNode& number, const JsonNode& divisor);

/// A regular expression, compiled at its first use. Thread-safe.
class Pattern {
 public:
    explicit Pattern(std::string_view text) : text_(text) {}

    std::string_view text() const { return text_; }
    /// Returns `nullopt` if RE2 does not support the expression, or if the steps are used up.
    std::optional<bool> matches(std::string_view subject, Findings& findings) const;

 private:
    std::string_view text_;
    // Not an atomic shared_ptr: its load() in libstdc++ 12 unlocks with relaxed order, which is unsafe on Arm.
    mutable std::atomic<const re2::RE2*> compiled_ = nullptr;  ///< set once
    mutable std::shared_ptr<const re2::RE2> owner_;            ///< written only by the thread that sets compiled_
};

/// The quantities that can have a minimum and a maximum.
struct Measure {
    TypeSet types;
    std::string_view minimum;  ///< the keyword
    std::string_view maximum;
};
inline constexpr std::array measures{
    Measure{number_types, "minimum", "maximum"}, Measure{string_type, "minLength", "maxLength"},
    Measure{array_type, "minItems", "maxItems"}, Measure{object_type, "minProperties", "maxProperties"}};

struct Bound {
    std::size_t measure;  ///< an index of `measures`
    bool is_maximum;
    bool is_exclusive;
    const JsonNode* limit;

    /// Whether `quantity` is within the bound. `is_open`: only the numbers just inside of `quantity` are meant.
    bool admits(long double quantity, bool is_open = false) const;
    /// Returns a text such as "maxLength 5".
    std::string text() const;
};

struct Rule;
using Rules = std::vector<const Rule*>;

/// One schema object. A document must satisfy all of its members.
struct Rule {
    const JsonNode* source = nullptr;
    TypeSet types = all_types;
    TypeSet implied_types = 0;                               ///< those that its other keywords apply to
    std::optional<std::map<std::string, TypeSet>> values{};  ///< enum and const, by identity_of()
    std::vector<Bound> bounds{};
    const JsonNode* multiple_of = nullptr;
    const Pattern* pattern = nullptr;
    bool has_default = false;
    TypeSet unchecked_types = 0;  ///< those for which it has keywords that no member stands for, such as "format"

    std::map<std::string_view, const Rule*> properties{};
    std::vector<std::pair<const Pattern*, const Rule*>> pattern_properties{};
    const Rule* other_properties = nullptr;
    const Rule* property_names = nullptr;
    std::set<std::string_view> required{};
    std::set<std::pair<std::string_view, std::string_view>> dependent_required{};  ///< the first requires the second
    std::map<std::string_view, const Rule*> dependent_rules{};

    Rules first_items{};
    const Rule* other_items = nullptr;
    const Rule* contains = nullptr;
    const JsonNode* min_contains = nullptr;
    const JsonNode* max_contains = nullptr;
    bool has_unique_items = false;

    Rules all_of{};  ///< and the target of $ref
    Rules any_of{};
    Rules one_of{};
    const Rule* negation = nullptr;
    const Rule* condition = nullptr;
    const Rule* then = nullptr;
    const Rule* otherwise = nullptr;

    /// Returns the rules for the value of a property. A pattern that RE2 does not support counts as no match, and its
    /// rule is added to `undecided` unless that is null.
    Rules rules_for(std::string_view property, Findings& findings, Rules* undecided = nullptr) const;
    /// Returns null if any item is allowed.
    const Rule* rule_for(std::size_t item) const { return item < first_items.size() ? first_items[item] : other_items; }
};

struct Graph {
    std::deque<Rule> rules;  ///< the first is the root
    std::deque<Pattern> patterns;
};

/// A schema, with the URL by which others refer to it.
struct Document {
    std::string_view url;
    const JsonNode* root;
};

/// Fills `graph` from the first document. `$ref` is resolved only within `documents`, which must outlive the graph.
Result<> compile(const std::vector<Document>& documents, Graph& graph);

}  // namespace moldau::schema::json
