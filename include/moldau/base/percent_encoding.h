#pragma once
// Makes any text a segment of a URL's path, or a value in its query.

#include <string>
#include <string_view>

#include <fmt/format.h>

namespace moldau {

/// Encodes all characters but letters, digits and -._~ as %XX. Also encodes "." and "..", which are relative paths.
inline std::string percent_encoded(std::string_view text) {
    const std::string_view plain_marks = text == "." || text == ".." ? "" : "-._~";
    std::string encoded;
    for (const char c : text) {
        const bool is_plain =
            (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || plain_marks.contains(c);
        encoded += is_plain ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
    return encoded;
}

}  // namespace moldau
