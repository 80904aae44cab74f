#include <algorithm>
#include <cstdint>
#include <cstring>
#include <iterator>

#include <boost/locale/utf.hpp>
#include <fmt/format.h>

#include <moldau/base/utf8.h>

namespace moldau {
namespace {

namespace utf = boost::locale::utf;

/// Each unit that belongs to no character becomes `replacement`.
template <class To, class From>
std::basic_string<To> transcoded(std::basic_string_view<From> text, char32_t replacement) {
    std::basic_string<To> result;
    result.reserve(text.size());
    for (auto at = text.begin(); at != text.end();) {
        const auto second = at + 1;
        const utf::code_point character = utf::utf_traits<From>::decode(at, text.end());
        const bool is_valid = utf::is_valid_codepoint(character);
        if (!is_valid) at = second;
        utf::utf_traits<To>::encode(is_valid ? character : utf::code_point{replacement}, std::back_inserter(result));
    }
    return result;
}

}  // namespace

bool is_utf8(std::string_view text) {
    const char* const end = text.data() + text.size();
    for (const char* at = text.data(); at != end;) {
        // Records pass here, and most of their text is ASCII.
        for (std::uint64_t eight = 0; end - at > 8; at += 8) {
            std::memcpy(&eight, at, sizeof eight);
            if ((eight & 0x8080808080808080U) != 0) break;
        }
        if (!utf::is_valid_codepoint(utf::utf_traits<char>::decode(at, end))) return false;
    }
    return true;
}

std::u16string to_utf16(std::string_view text) {
    return transcoded<char16_t>(text, U'\uFFFD');
}

std::string to_utf8(std::u16string_view text) {
    return transcoded<char>(text, U'?');
}

std::string from_latin_1(std::string_view bytes) {
    std::string text;
    for (const unsigned char each : bytes) utf::utf_traits<char>::encode(each, std::back_inserter(text));
    return text;
}

std::optional<std::string> to_latin_1(std::string_view text) {
    const std::u16string units = to_utf16(text);
    if (std::ranges::any_of(units, [](char16_t unit) { return unit > 0xFF; })) return std::nullopt;
    return std::string(units.begin(), units.end());
}

std::string with_unicode_escapes(std::string_view text) {
    std::string escaped;
    for (const unsigned unit : to_utf16(text))
        escaped += unit < 0x80 ? std::string(1, static_cast<char>(unit)) : fmt::format("\\u{:04x}", unit);
    return escaped;
}

}  // namespace moldau
