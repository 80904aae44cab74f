#pragma once
// The primitives that the binary encodings of Avro and Protobuf share, and their forms in JSON. Pure.

#include <bit>
#include <cmath>
#include <optional>
#include <string>

#include <moldau/base/append_varint.h>
#include <moldau/base/json.h>
#include <moldau/base/number.h>
#include <moldau/parquet/schema.h>

#include "json_tree.h"

namespace moldau::schema {

static_assert(std::endian::native == std::endian::little, "fixed-size numbers are copied as they are");

/// The take functions remove their value from the front of `input`. They return `nullopt` if it is not there.
inline std::optional<std::uint64_t> take_varint(ByteView& input) {
    std::uint64_t value = 0;
    const std::size_t size = read_uvarlong(input, value);
    input = input.subspan(size);
    return size > 0 ? std::optional(value) : std::nullopt;
}

inline std::optional<std::int64_t> take_zigzag(ByteView& input) {
    const std::optional<std::uint64_t> value = take_varint(input);
    return value ? std::optional(unzigzag(*value)) : std::nullopt;
}

inline std::optional<ByteView> take_bytes(ByteView& input, std::uint64_t size) {
    if (size > input.size()) return std::nullopt;
    return std::exchange(input, input.subspan(size)).first(size);
}

template <class T>
std::optional<T> take_fixed(ByteView& input) {
    const std::optional<ByteView> bytes = take_bytes(input, sizeof(T));
    if (!bytes) return std::nullopt;
    T value;
    std::memcpy(&value, bytes->data(), sizeof value);
    return value;
}

inline void append_zigzag(std::string& out, std::int64_t value) {
    append_varint(out, zigzag(value));
}

template <class T>
void append_fixed(std::string& out, T value) {
    out.append(std::bit_cast<std::array<char, sizeof value>>(value).data(), sizeof value);
}

/// Requires: the number fits int64_t or uint64_t.
inline std::string integer_text(parquet::Int128 number) {
    return number < 0 ? std::to_string(static_cast<std::int64_t>(number))
                      : std::to_string(static_cast<std::uint64_t>(number));
}

/// Writes the shortest number that reads as `value` again, or "NaN", "Infinity" or "-Infinity".
template <std::floating_point T>
void write_real(T value, Json& out) {
    if (std::isfinite(value)) {
        out.json(fmt::format("{}", value));
    } else if (std::isnan(value)) {
        out.value("NaN");
    } else {
        out.value(value > 0 ? "Infinity" : "-Infinity");
    }
}

/// Reads the output of write_real().
template <std::floating_point T>
std::optional<T> real_of(const JsonNode& value) {
    const bool is_name = value.text == "NaN" || value.text == "Infinity" || value.text == "-Infinity";
    return value.is_number() || is_name ? parse_number<T>(value.text) : std::nullopt;
}

}  // namespace moldau::schema
