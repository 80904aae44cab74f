#include "records/decimal.h"

#include <moldau/schema/limits.h>

namespace moldau::schema {
namespace {

/// Negates a big-endian two's complement.
void negate(Bytes& bytes) {
    unsigned carry = 1;
    for (auto byte = bytes.rbegin(); byte != bytes.rend(); ++byte) {
        carry += *byte ^ 0xFFU;
        *byte = static_cast<std::uint8_t>(carry);
        carry >>= 8;
    }
}

std::optional<Decimal> checked_decimal(bool is_negative, std::string digits, std::int64_t scale) {
    digits.erase(0, digits.find_first_not_of('0'));
    if (std::ssize(digits) > max_decimal_digits || std::abs(scale) > max_decimal_digits) return std::nullopt;
    return Decimal{is_negative && !digits.empty(), std::move(digits), static_cast<int>(scale)};
}

}  // namespace

std::optional<Decimal> Decimal::parse(std::string_view text) {
    const bool is_negative = text.starts_with('-');
    if (is_negative) text.remove_prefix(1);
    std::int64_t scale = 0;
    if (const std::size_t e = text.find_first_of("eE"); e != std::string_view::npos) {
        const auto exponent =
            parse_number<std::int32_t>(text.substr(e + (text.substr(e + 1).starts_with('+') ? 2 : 1)));
        if (!exponent) return std::nullopt;
        scale -= *exponent;
        text = text.substr(0, e);
    }
    std::string digits(text);
    if (const std::size_t point = digits.find('.'); point != std::string::npos) {
        digits.erase(point, 1);
        scale += static_cast<std::int64_t>(digits.size() - point);
    }
    if (digits.empty() || digits.find_first_not_of("0123456789") != std::string::npos) return std::nullopt;
    return checked_decimal(is_negative, std::move(digits), scale);
}

std::optional<Decimal> Decimal::from_bytes(ByteView unscaled, std::int64_t scale) {
    if (std::ssize(unscaled) > max_decimal_digits / 2) return std::nullopt;
    Bytes rest(unscaled.begin(), unscaled.end());
    const bool is_negative = !rest.empty() && rest[0] >= 0x80;
    if (is_negative) negate(rest);
    std::string digits;
    while (std::ranges::any_of(rest, [](std::uint8_t byte) { return byte != 0; })) {
        constexpr std::uint64_t nine_digits = 1'000'000'000;
        std::uint64_t remainder = 0;
        for (std::uint8_t& byte : rest) {
            remainder = remainder << 8 | byte;
            byte = static_cast<std::uint8_t>(remainder / nine_digits);
            remainder %= nine_digits;
        }
        digits.insert(0, fmt::format("{:09}", remainder));
    }
    return checked_decimal(is_negative, std::move(digits), scale);
}

std::optional<Decimal> Decimal::with_scale(int new_scale) const {
    if (new_scale >= scale)
        return checked_decimal(is_negative, digits + std::string(new_scale - scale, '0'), new_scale);
    const std::size_t size = digits.size() - std::min<std::size_t>(digits.size(), scale - new_scale);
    if (digits.find_first_not_of('0', size) != std::string::npos) return std::nullopt;
    return checked_decimal(is_negative, digits.substr(0, size), new_scale);
}

std::string Decimal::text() const {
    if (scale <= 0) return digits.empty() ? "0" : (is_negative ? "-" : "") + digits + std::string(-scale, '0');
    std::string text = fmt::format("{:0>{}}", digits, scale + 1);
    text.insert(text.size() - scale, ".");
    return is_negative ? "-" + text : text;
}

std::string Decimal::bytes() const {
    Bytes bytes(digits.size() / 2 + 2);
    for (const char digit : digits) {
        unsigned carry = digit - '0';
        for (auto byte = bytes.rbegin(); byte != bytes.rend(); ++byte) {
            carry += *byte * 10U;
            *byte = static_cast<std::uint8_t>(carry);
            carry >>= 8;
        }
    }
    if (is_negative) negate(bytes);
    ByteView shortest = bytes;
    while (shortest.size() > 1 && shortest[0] == (shortest[1] >= 0x80 ? 0xFF : 0)) shortest = shortest.subspan(1);
    return std::string(text_of(shortest));
}

}  // namespace moldau::schema
