#include "encodings.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>

#include <moldau/base/assert.h>
#include <moldau/base/varint.h>

namespace moldau::parquet {
namespace {

constexpr std::size_t numbers_in_group = 8;

Storage storage_of_decimal(std::int32_t precision) {
    MOLDAU_ASSERT(precision >= 1 && precision <= 38);
    if (precision <= 9) return {PhysicalType::int32, 4};
    if (precision <= 18) return {PhysicalType::int64, 8};
    Int128 limit = 1;
    for (std::int32_t digit = 0; digit < precision; ++digit) limit *= 10;
    unsigned size = 9;
    while (limit >> (8 * size - 1) != 0) ++size;
    return {PhysicalType::fixed, size};
}

std::size_t count_groups(std::size_t numbers) {
    return (numbers + numbers_in_group - 1) / numbers_in_group;
}

std::size_t run_length(std::span<const std::uint32_t> numbers) {
    std::size_t length = 1;
    while (length < numbers.size() && numbers[length] == numbers.front()) ++length;
    return length;
}

}  // namespace

Storage storage_of(const Field& field) {
    MOLDAU_ASSERT(field.kind < Kind::structure);
    switch (field.kind) {
        case Kind::boolean:
            return {PhysicalType::boolean, 1};
        case Kind::int32:
        case Kind::date:
            return {PhysicalType::int32, 4};
        case Kind::int64:
        case Kind::local_timestamp:
        case Kind::utc_timestamp:
            return {PhysicalType::int64, 8};
        case Kind::float32:
            return {PhysicalType::float32, 4};
        case Kind::float64:
            return {PhysicalType::float64, 8};
        case Kind::decimal:
            return storage_of_decimal(field.precision);
        default:
            return {PhysicalType::bytes, 0};
    }
}

void append_little_endian(Bytes& to, std::uint64_t number, unsigned size_bytes) {
    for (unsigned i = 0; i < size_bytes; ++i) to.push_back(static_cast<std::uint8_t>(number >> (8 * i)));
}

void append_numbers(Bytes& to, std::span<const std::uint64_t> numbers, unsigned size_bytes) {
    static_assert(std::endian::native == std::endian::little);
    MOLDAU_ASSERT(numbers.empty() || size_bytes == 4 || size_bytes == 8);
    std::size_t position = to.size();
    to.resize(position + numbers.size() * size_bytes);
    for (const std::uint64_t number : numbers) {
        // A constant size makes each copy one instruction.
        size_bytes == 4 ? std::memcpy(&to[position], &number, 4) : std::memcpy(&to[position], &number, 8);
        position += size_bytes;
    }
}

std::uint64_t bits_of(Storage storage, const Value& value) {
    if (storage.type == PhysicalType::float32)
        return std::bit_cast<std::uint32_t>(static_cast<float>(std::get<double>(value.content)));
    if (storage.type == PhysicalType::float64) return std::bit_cast<std::uint64_t>(std::get<double>(value.content));
    return static_cast<std::uint64_t>(std::get<Int128>(value.content));
}

void append_value(Bytes& to, Storage storage, const Value& value) {
    if (storage.type == PhysicalType::bytes) {
        const ByteView bytes = bytes_of(std::get<std::string>(value.content));
        to.insert(to.end(), bytes.begin(), bytes.end());
    } else if (storage.type == PhysicalType::fixed) {
        const Int128 integer = std::get<Int128>(value.content);
        for (unsigned i = storage.size_bytes; i-- > 0;) to.push_back(static_cast<std::uint8_t>(integer >> (8 * i)));
    } else {
        append_little_endian(to, bits_of(storage, value), storage.size_bytes);
    }
}

void append_packed(Bytes& to, std::span<const std::uint32_t> numbers, unsigned width) {
    const std::size_t end = to.size() + count_groups(numbers.size()) * width;
    std::uint64_t bits = 0;
    unsigned count = 0;
    for (const std::uint64_t number : numbers) {
        bits |= number << count;
        for (count += width; count >= 8; count -= 8, bits >>= 8) to.push_back(static_cast<std::uint8_t>(bits));
    }
    if (count > 0) to.push_back(static_cast<std::uint8_t>(bits));
    to.resize(end);
}

void append_runs(Bytes& to, std::span<const std::uint32_t> numbers, unsigned width) {
    while (!numbers.empty()) {
        std::size_t count = run_length(numbers);
        if (count >= numbers_in_group) {
            append_varint(to, count << 1);
            append_little_endian(to, numbers.front(), (width + 7) / 8);
        } else {
            // Only the last group of all may be padded, so a run can begin only after a whole one.
            count = numbers_in_group;
            while (count < numbers.size() && run_length(numbers.subspan(count)) < numbers_in_group)
                count += numbers_in_group;
            count = std::min(count, numbers.size());
            append_varint(to, count_groups(count) << 1 | 1);
            append_packed(to, numbers.first(count), width);
        }
        numbers = numbers.subspan(count);
    }
}

}  // namespace moldau::parquet
