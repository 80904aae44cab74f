#pragma once
// UTF-8 text. Pure.

#include <string>
#include <string_view>

namespace moldau {

/// Whether the bytes are valid UTF-8: no surrogates, no overlong forms.
bool is_utf8(std::string_view text);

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
