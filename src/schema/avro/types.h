#pragma once
// The types of an Avro schema. They borrow from the schema's JSON and from the types of its references. Pure.

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <moldau/schema/schema.h>

#include "json_tree.h"
#include "records/calendar.h"

namespace moldau::schema::avro {

enum class Kind {
    null,
    boolean,
    int32,
    int64,
    float32,
    float64,
    bytes,
    string,
    record,
    enumeration,
    fixed,
    array,
    map,
    choice
};

/// Returns the name in Avro's specification.
std::string_view kind_name(Kind kind);

struct Type;

struct Field {
    std::string_view name;
    const Type* type = nullptr;
    const JsonNode* default_value = nullptr;
    std::vector<std::string_view> aliases{};
    const JsonNode* source = nullptr;
};

struct DecimalType {
    int precision;
    int scale;
};

struct Type {
    Kind kind = Kind::null;
    const JsonNode* source = nullptr;

    std::string full_name{};  ///< empty unless it is a record, an enum or a fixed
    std::vector<std::string> aliases{};
    std::vector<Field> fields{};
    std::vector<std::string_view> symbols{};
    std::map<std::string_view, std::size_t> indexes{};  ///< of the fields, symbols or branches, by name
    const std::string* default_symbol = nullptr;
    std::size_t size = 0;           ///< of a fixed
    const Type* element = nullptr;  ///< of an array or a map
    std::vector<const Type*> branches{};

    // Unknown and invalid logical types are ignored, as the specification demands.
    std::optional<TimeType> time{};
    std::optional<DecimalType> decimal{};
    bool is_uuid = false;

    bool is_named() const { return !full_name.empty(); }
    /// Returns the name that stands for it in a union.
    std::string_view label() const { return is_named() ? full_name : kind_name(kind); }
    /// Whether this is a union with more than one branch besides null. Its values in JSON name their branch.
    bool has_labeled_values() const { return branches.size() > (indexes.contains("null") ? 2 : 1); }
};

std::string_view namespace_of(std::string_view full_name);
std::string_view simple_name_of(std::string_view full_name);

using Names = std::map<std::string_view, const Type*>;

struct Types {
    std::deque<Type> all;
    Names names;  ///< without those of references
    const Type* root = nullptr;
};

/// Fills `types`. `document` and `referenced` must outlive them.
Result<> parse_types(const JsonNode& document, const std::vector<const Types*>& referenced, Origin origin,
                     Types& types);

/// Returns the schema with its attributes in the order of Avro's Java library. `order` applies to other attributes.
std::string canonical_text(const Types& types, Order order);
/// As canonical_text(), with each referenced type defined at its first use.
Result<std::string> inlined_text(const Types& types, Order order);

/// Implements Schema::invalid_defaults(), without the types of references.
std::vector<std::string> find_invalid_defaults(const Types& types);

}  // namespace moldau::schema::avro
