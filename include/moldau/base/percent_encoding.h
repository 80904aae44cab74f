#pragma once
// Makes any text a segment of a URL's path, or a value in its query.

#include <charconv>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include <moldau/base/text.h>

namespace moldau {

/// Encodes all characters but letters, digits and `plain_marks` as %XX.
inline std::string percent_encoded(std::string_view text, std::string_view plain_marks) {
    std::string encoded;
    for (const char c : text) {
        const bool is_plain = is_letter_or_digit(c) || plain_marks.contains(c);
        encoded += is_plain ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
    return encoded;
}

/// For a part of a path: keeps -._~, but encodes "." and "..", which are relative paths.
inline std::string percent_encoded(std::string_view text) {
    return percent_encoded(text, text == "." || text == ".." ? "" : "-._~");
}

/// Decodes %XX. A percent sign without two hex digits stays as it is.
inline std::string percent_decoded(std::string_view text) {
    std::string decoded;
    for (std::size_t at = 0; at < text.size(); ++at) {
        const char* digits = text.data() + at + 1;
        auto byte = static_cast<unsigned char>(text[at]);
        const bool is_escape =
            byte == '%' && at + 2 < text.size() && std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2;
        decoded += is_escape ? static_cast<char>(byte) : text[at];
        if (is_escape) at += 2;
    }
    return decoded;
}

}  // namespace moldau
