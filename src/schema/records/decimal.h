#pragma once
// Exact decimal numbers between text and the two's complement in which Avro and Confluent's Protobuf store them. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <moldau/base/bytes.h>
#include <moldau/base/number.h>

namespace moldau::schema {

/// The number `digits` / 10^`scale`. Its digits and its scale are within max_decimal_digits.
struct Decimal {
    bool is_negative = false;
    std::string digits{};  ///< without leading zeros; empty for 0
    int scale = 0;

    /// Reads a number as JSON writes it.
    static std::optional<Decimal> parse(std::string_view text);
    /// Reads a big-endian two's complement.
    static std::optional<Decimal> from_bytes(ByteView unscaled, std::int64_t scale);

    /// Returns the same number with another scale; `nullopt` if digits would be lost.
    std::optional<Decimal> with_scale(int new_scale) const;
    /// Returns the number without an exponent.
    std::string text() const;
    /// Returns the shortest big-endian two's complement of `digits`.
    std::string bytes() const;
};

/// Reads a whole number that fits T, also if it is written as 5.0 or 1e3.
template <class T>
std::optional<T> parse_whole(std::string_view text) {
    if (const std::optional<T> plain = parse_number<T>(text)) return plain;
    std::optional<Decimal> number = Decimal::parse(text);
    if (number) number = number->with_scale(0);
    return number ? parse_number<T>(number->text()) : std::nullopt;
}

}  // namespace moldau::schema
