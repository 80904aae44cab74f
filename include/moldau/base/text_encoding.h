#pragma once
// Turns the bytes of a file into text. Pure.

#include <string>
#include <string_view>

#include <moldau/base/result.h>

namespace moldau {

/// The encoding of a file that lacks the byte order mark of UTF-16.
enum class Charset {
    utf_8,
    latin_1,    ///< ISO-8859-1, as Java reads properties
    unchecked,  ///< UTF-8 whose parser checks the values, so that comments may have any bytes
};

/// Returns UTF-8 without a byte order mark. Errc::invalid names the line that has a zero byte, or is not UTF-8.
Result<std::string> decode_text(std::string_view bytes, Charset charset);

constexpr bool has_utf16_mark(std::string_view bytes) {
    return bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF");
}

constexpr std::string_view without_utf8_mark(std::string_view text) {
    return text.starts_with("\xEF\xBB\xBF") ? text.substr(3) : text;
}

}  // namespace moldau
