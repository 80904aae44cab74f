#pragma once
// The columns and values of a Parquet file, as far as Apache Iceberg's tables need them.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace moldau::parquet {

enum class Kind : std::uint8_t {
    boolean,
    int32,
    int64,
    float32,
    float64,
    date,             ///< days since 1970
    local_timestamp,  ///< microseconds since 1970
    utc_timestamp,
    decimal,
    string,  ///< valid UTF-8
    binary,
    structure,  ///< has at least one child
    list,       ///< has the child "element"
    map,        ///< has the children "key" and "value"
};

/// Describes the field of a record's schema, by which a table finds its column. Files do not store it.
struct Source {
    std::optional<std::string> name{};  ///< as the schema spells it, if that is not the field's name
    std::string type{};                 ///< in Avro, the name under which a union lists this type
    bool is_named = false;              ///< `type` is the name of a record, enum or fixed
    bool is_union = false;              ///< the children are branches, of which a value has one
    bool is_json = false;               ///< a string with the JSON of any value
};

/// Every field may be null, except the key of a map.
struct Field {
    std::string name;
    std::int32_t id = 0;
    Kind kind = Kind::binary;
    std::int32_t precision = 0;  ///< of a decimal: 1 to 38
    std::int32_t scale = 0;
    std::vector<Field> children{};
    Source source{};
};

/// No field of a record gets one of these names at the top level. Spark cannot read a table whose columns have the
/// names of Iceberg's metadata columns.
inline constexpr std::string_view reserved_names[] = {"_file",
                                                      "_pos",
                                                      "_deleted",
                                                      "_spec_id",
                                                      "_partition",
                                                      "_row_id",
                                                      "_last_updated_sequence_number",
                                                      "_change_type",
                                                      "_change_ordinal",
                                                      "_commit_snapshot_id",
                                                      "_kafka_partition",
                                                      "_kafka_offset",
                                                      "_kafka_timestamp",
                                                      "_kafka_key",
                                                      "_kafka_headers",
                                                      "_kafka_raw",
                                                      "_kafka_error"};

/// Returns an estimate for one copy of the fields.
std::size_t memory_bytes(std::span<const Field> fields);

__extension__ using Int128 = __int128;

/// Null; a boolean, integer, date, time or unscaled decimal; a float; a string or binary; or the values of children. A
/// map has keys and values in turn. A structure may lack its last values, which are then null.
struct Value {
    std::variant<std::monostate, Int128, double, std::string, std::vector<Value>> content;

    bool is_null() const { return std::holds_alternative<std::monostate>(content); }
};

}  // namespace moldau::parquet
