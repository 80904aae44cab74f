#pragma once
// Parquet's encodings of values and levels. Pure.

#include <cstdint>
#include <span>

#include <moldau/base/append_varint.h>
#include <moldau/base/bytes.h>
#include <moldau/parquet/schema.h>

namespace moldau::parquet {

/// The numbers are those of parquet.thrift.
enum class PhysicalType : std::uint8_t {
    boolean = 0,
    int32 = 1,
    int64 = 2,
    float32 = 4,
    float64 = 5,
    bytes = 6,
    fixed = 7
};

struct Storage {
    PhysicalType type;
    unsigned size_bytes;  ///< 0: of any size
};

/// Follows Iceberg's specification. Requires: the field has no children.
Storage storage_of(const Field& field);

void append_little_endian(Bytes& to, std::uint64_t number, unsigned size_bytes);
/// Appends the low `size_bytes` of each number. Requires: there are no numbers, or the size is 4 or 8.
void append_numbers(Bytes& to, std::span<const std::uint64_t> numbers, unsigned size_bytes);
/// Returns the PLAIN encoding as a number. Requires: not null, and the storage is neither fixed nor bytes.
std::uint64_t bits_of(Storage storage, const Value& value);
/// Appends the PLAIN encoding, but a boolean as a whole byte, and bytes without their length. Requires: not null.
void append_value(Bytes& to, Storage storage, const Value& value);
/// Packs `width` bits of each number, and pads to a multiple of eight numbers.
void append_packed(Bytes& to, std::span<const std::uint32_t> numbers, unsigned width);
/// Appends the hybrid of runs and packed groups that Parquet calls RLE.
void append_runs(Bytes& to, std::span<const std::uint32_t> numbers, unsigned width);

}  // namespace moldau::parquet
