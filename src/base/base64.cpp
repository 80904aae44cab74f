#include <algorithm>
#include <array>

#include <moldau/base/base64.h>

namespace moldau {
namespace {

constexpr std::string_view base64_digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr std::uint8_t no_base64_digit = 0x80;

constexpr std::array<std::uint8_t, 256> base64_values = [] {
    std::array<std::uint8_t, 256> values{};
    values.fill(no_base64_digit);
    for (std::uint8_t i = 0; i < 64; ++i) values[static_cast<std::uint8_t>(base64_digits[i])] = i;
    values['-'] = values['+'];
    values['_'] = values['/'];
    return values;
}();

}  // namespace

std::string base64(ByteView bytes) {
    std::string text((bytes.size() + 2) / 3 * 4, '=');
    char* out = text.data();
    const auto write = [&out](const std::uint8_t* in, std::size_t count) {
        std::uint32_t group = 0;
        for (std::size_t k = 0; k < 3; ++k) group = (group << 8) | (k < count ? in[k] : 0U);
        for (std::size_t k = 0; k <= count; ++k) *out++ = base64_digits[(group >> (18 - 6 * k)) & 0x3f];
    };
    for (; bytes.size() >= 3; bytes = bytes.subspan(3)) write(bytes.data(), 3);
    if (!bytes.empty()) write(bytes.data(), bytes.size());
    return text;
}

std::optional<std::string> decode_base64(std::string_view text) {
    for (int padding = 0; padding < 2 && text.ends_with('='); ++padding) text.remove_suffix(1);
    if (text.size() % 4 == 1) return std::nullopt;
    std::string bytes(text.size() * 3 / 4, '\0');
    char* out = bytes.data();
    std::uint32_t all_values = 0;
    const auto read = [&out, &all_values](const char* in, std::size_t count) {
        std::uint32_t group = 0;
        for (std::size_t k = 0; k < 4; ++k) {
            const std::uint32_t value = k < count ? base64_values[static_cast<std::uint8_t>(in[k])] : 0U;
            all_values |= value;
            group = (group << 6) | value;
        }
        for (std::size_t k = 0; k + 1 < count; ++k) *out++ = static_cast<char>(group >> (16 - 8 * k));
    };
    for (; text.size() >= 4; text.remove_prefix(4)) read(text.data(), 4);
    if (!text.empty()) read(text.data(), text.size());
    if ((all_values & no_base64_digit) != 0) return std::nullopt;
    return bytes;
}

}  // namespace moldau
