#pragma once
// UTF-8 text. Pure.

#include <string>
#include <string_view>

namespace moldau {

/// Whether the bytes are valid UTF-8: no surrogates, no overlong forms.
bool is_utf8(std::string_view text);

/// Returns valid text as it is, and other text with '?' for each byte beyond ASCII.
inline std::string as_utf8(std::string_view text) {
    std::string result(text);
    if (is_utf8(text)) return result;
    for (char& each : result)
        if (static_cast<unsigned char>(each) >= 0x80) each = '?';
    return result;
}

}  // namespace moldau
