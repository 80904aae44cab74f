#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/utf8.h>
#include <moldau/config/character_doubts.h>
#include <moldau/config/config_def.h>

namespace moldau::metadata {

namespace {

/// Looks like a blank or like nothing, and is no blank to Kafka.
constexpr bool is_invisible(char16_t c) {
    return c == 0xA0 || c == 0xAD || (c >= 0x2000 && c <= 0x200F) || c == 0x2028 || c == 0x2029 || c == 0x202F ||
           c == 0x2060 || c == 0x3000 || c == 0xFEFF;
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

}  // namespace

std::string doubt_about_characters(std::string_view key, std::string_view value, bool may_show) {
    const std::string line = fmt::format("{}={}", key, value);
    if (!is_utf8(line)) return {};
    const std::string in_file = to_latin_1(line).value_or(line);
    const bool is_misread = in_file != line && is_utf8(in_file);
    const std::u16string meant = to_utf16(is_misread ? in_file : line);
    if (const auto found = std::ranges::find_if(meant, is_invisible); found != meant.end())
        return fmt::format("{} has the invisible character U+{:04X}, which is not a space; remove it or type it again",
                           to_utf8(meant.substr(0, meant.find(u'='))), static_cast<unsigned>(*found));
    if (!is_misread) return doubt_about_syntax(key, value);
    if (!may_show)
        return fmt::format(
            "{} is read as ISO-8859-1, as Apache Kafka reads it, and not as UTF-8; write characters "
            "beyond ASCII as \\uXXXX",
            key);
    return fmt::format("{}={} is read as ISO-8859-1, as Apache Kafka reads it; if '{}' is meant, write {}", key, value,
                       in_file.substr(in_file.find('=') + 1), with_unicode_escapes(in_file));
}

}  // namespace moldau::metadata
