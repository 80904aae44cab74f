#pragma once
// UTF-8 text. Pure.

#include <optional>
#include <string>
#include <string_view>

namespace moldau {

/// Whether the bytes are valid UTF-8: no surrogates, no overlong forms.
bool is_utf8(std::string_view text);

/// Returns the units of Java's string. Each byte that belongs to no character becomes U+FFFD.
std::u16string to_utf16(std::string_view text);

/// Half a surrogate pair becomes '?', as in Java.
std::string to_utf8(std::u16string_view text);

/// Converts from and to ISO-8859-1, in which each byte is a character up to U+00FF.
std::string from_latin_1(std::string_view bytes);
std::optional<std::string> to_latin_1(std::string_view text);

/// Writes the characters beyond ASCII as \uXXXX, as in JSON and Java.
std::string with_unicode_escapes(std::string_view text);

/// Returns the longest beginning of at most `max_bytes` that cuts no character in two.
inline std::string_view utf8_prefix(std::string_view text, std::size_t max_bytes) {
    if (text.size() <= max_bytes) return text;
    // A character has at most three continuation bytes.
    for (int i = 0; i < 3 && max_bytes > 0 && (static_cast<unsigned char>(text[max_bytes]) & 0xC0) == 0x80; ++i)
        --max_bytes;
    return text.substr(0, max_bytes);
}

/// Returns valid text as it is, and other text with '?' for each byte beyond ASCII.
inline std::string as_utf8(std::string_view text) {
    std::string result(text);
    if (is_utf8(text)) return result;
    for (char& each : result)
        if (static_cast<unsigned char>(each) >= 0x80) each = '?';
    return result;
}

}  // namespace moldau
