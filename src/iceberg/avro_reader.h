#pragma once
// Reads an Avro container file by the schema in its header. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <moldau/base/bytes.h>
#include <moldau/base/function_ref.h>
#include <moldau/base/result.h>

namespace moldau::iceberg {

/// A decoded value. A union is the value of its branch.
struct Datum {
    std::int32_t field_id = -1;          ///< within a record
    std::optional<std::int64_t> number;  ///< of an int, long, boolean or enum
    std::optional<std::string> bytes;    ///< of a string, bytes, fixed, float or double
    std::vector<Datum> parts;            ///< fields, elements, or a map's keys and values in turn
    bool is_null = true;

    /// Returns a null datum if the record lacks the field.
    const Datum& field(std::int32_t id) const;
};

/// Visits each record, and stops at the first error. Errc::corrupt if the file is malformed, Errc::unsupported for an
/// unknown codec. Time grows in proportion to the decompressed size.
Result<> read_avro(ByteView file, FunctionRef<Result<>(const Datum&)> visit);

}  // namespace moldau::iceberg
