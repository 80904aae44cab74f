#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include <moldau/base/text_encoding.h>
#include <moldau/config/character_doubts.h>
#include <moldau/config/config_def.h>

namespace moldau::metadata {

namespace {

/// Looks like a blank or like nothing, and is no blank to Kafka.
constexpr bool is_invisible(char16_t c) {
    return c == 0xA0 || c == 0xAD || (c >= 0x2000 && c <= 0x200F) || c == 0x2028 || c == 0x2029 || c == 0x202F ||
           c == 0x2060 || c == 0x3000 || c == 0xFEFF;
}

/// What the bytes behind `text` say in UTF-8, if they are UTF-8 beyond ASCII.
std::optional<std::u16string> as_utf8(std::u16string_view text) {
    const auto is_beyond_ascii = [](char16_t c) { return c > 0x7F; };
    if (std::ranges::none_of(text, is_beyond_ascii)) return std::nullopt;
    std::string bytes;
    for (const char16_t each : text) {
        if (each > 0xFF) return std::nullopt;
        bytes += static_cast<char>(each);
    }
    auto decoded = decode_text(bytes, Charset::utf_8);
    if (!decoded) return std::nullopt;
    return *decoded;
}

/// Of other formats than Java's properties.
std::string doubt_about_syntax(std::string_view key, std::string_view value) {
    value = trimmed(value);
    if (key.contains("log.dir")) return {};  // told with the directory
    if (value.size() > 1 && value.starts_with('"') && value.ends_with('"'))
        return fmt::format("{}: the quotes become part of the value; leave them out", key);
    if (value.contains(" #") || value.contains("\t#"))
        return fmt::format("{}: '#' and the text after it become part of the value; a comment needs a line of its own",
                           key);
    return {};
}

std::string escaped(std::u16string_view text) {
    std::string result;
    for (const char16_t each : text) {
        if (each > 0x7F) {
            result += fmt::format("\\u{:04x}", static_cast<unsigned>(each));
        } else {
            result += static_cast<char>(each);
        }
    }
    return result;
}

}  // namespace

std::string doubt_about_characters(std::string_view key, std::string_view value, bool may_show) {
    const auto decoded = decode_text(fmt::format("{}={}", key, value), Charset::utf_8);
    if (!decoded) return {};
    const auto utf8 = as_utf8(*decoded);
    const std::u16string& meant = utf8 ? *utf8 : *decoded;
    if (const auto found = std::ranges::find_if(meant, is_invisible); found != meant.end())
        return fmt::format("{} has the invisible character U+{:04X}, which is not a space; remove it or type it again",
                           to_utf8(meant.substr(0, meant.find(u'='))), static_cast<unsigned>(*found));
    if (!utf8) return doubt_about_syntax(key, value);
    if (!may_show)
        return fmt::format(
            "{} is read as ISO-8859-1, as Apache Kafka reads it, and not as UTF-8; write characters "
            "beyond ASCII as \\uXXXX",
            key);
    return fmt::format("{}={} is read as ISO-8859-1, as Apache Kafka reads it; if '{}' is meant, write {}", key, value,
                       to_utf8(utf8->substr(utf8->find(u'=') + 1)), escaped(*utf8));
}

}  // namespace moldau::metadata
