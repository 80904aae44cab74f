#include "output/escapes.h"

#include <fmt/format.h>

namespace moldau::cli {
namespace {

std::string with_escapes(std::string_view text, bool keeps_layout) {
    constexpr std::string_view with_short_escape = "\r\n\t";
    constexpr std::string_view short_escapes = "rnt";
    std::string escaped;
    escaped.reserve(text.size());
    for (const char each : text) {
        const auto byte = static_cast<unsigned char>(each);
        // U+0080 to U+009F in UTF-8. Terminals take U+009B for ESC [.
        if (byte >= 0x80 && byte <= 0x9F && escaped.ends_with('\xC2')) {
            escaped.pop_back();
            escaped += fmt::format("\\u{:04X}", byte);
        } else if (byte >= ' ' || (keeps_layout && (each == '\n' || each == '\t'))) {
            escaped += each;
        } else if (const std::size_t index = with_short_escape.find(each); index != std::string_view::npos) {
            escaped += {'\\', short_escapes[index]};
        } else {
            escaped += fmt::format("\\x{:02X}", byte);
        }
    }
    return escaped;
}

}  // namespace

std::string without_controls(std::string_view text) {
    return with_escapes(text, true);
}

std::string on_one_line(std::string_view text) {
    return with_escapes(text, false);
}

}  // namespace moldau::cli
