#pragma once
// The columns and values of a Parquet file, as far as Apache Iceberg's tables need them.

#include <cstdint>
#include <string>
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

/// Every field may be null, except the key of a map.
struct Field {
    std::string name;
    std::int32_t id = 0;
    Kind kind = Kind::binary;
    std::int32_t precision = 0;  ///< of a decimal: 1 to 38
    std::int32_t scale = 0;
    std::vector<Field> children{};
};

__extension__ using Int128 = __int128;

/// Null; a boolean, integer, date, time or unscaled decimal; a float; a string or binary; or the values of children. A
/// map has keys and values in turn. A structure may lack its last values, which are then null.
struct Value {
    std::variant<std::monostate, Int128, double, std::string, std::vector<Value>> content;

    bool is_null() const { return std::holds_alternative<std::monostate>(content); }
};

}  // namespace moldau::parquet
