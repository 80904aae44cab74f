#include "yaml_text.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <optional>
#include <ranges>

#include <fmt/format.h>

#include <moldau/base/base64.h>
#include <moldau/base/text.h>
#include <moldau/base/utf8.h>

namespace moldau::declared {
namespace {

/// YAML forbids these characters, or some of its readers take them for line ends.
bool needs_escape(std::uint32_t code) {
    return code < ' ' || (code >= 0x7F && code <= 0x9F) || code == 0x2028 || code == 0x2029 || code == 0xFEFF ||
           code == 0xFFFE || code == 0xFFFF;
}

/// Requires: `text` is UTF-8.
bool needs_escapes(std::string_view text, std::optional<std::uint32_t> allowed = std::nullopt) {
    return std::ranges::any_of(to_utf16(text),
                               [&](std::uint32_t code) { return needs_escape(code) && code != allowed; });
}

/// Requires: `text` is UTF-8.
std::string double_quoted(std::string_view text) {
    constexpr std::u16string_view with_short_escape = u"\"\\\n\r\t";
    constexpr std::u16string_view short_escapes = u"\"\\nrt";
    std::u16string quoted = u"\"";
    for (const char16_t unit : to_utf16(text)) {
        if (const std::size_t index = with_short_escape.find(unit); index != std::u16string_view::npos)
            quoted += {u'\\', short_escapes[index]};
        else if (needs_escape(unit))
            quoted += to_utf16(fmt::format("\\u{:04x}", unsigned{unit}));
        else
            quoted += unit;
    }
    return to_utf8(quoted) + "\"";
}

/// Returns whether every reader of YAML takes the text for a text, also without quotes.
bool is_plain_text(std::string_view text) {
    const auto is_safe = [](unsigned char c) {
        return std::isalnum(c) != 0 || std::string_view("._-/=:,").contains(c);
    };
    if (text.empty() || !std::ranges::all_of(text, is_safe) || text.ends_with(':')) return false;
    if (std::isalpha(static_cast<unsigned char>(text.front())) == 0 && text.front() != '_') return false;
    const std::string lower = lower_case(text);
    return std::ranges::none_of(std::array{"y", "n", "yes", "no", "on", "off", "true", "false", "null"},
                                [&lower](const char* word) { return lower == word; });
}

}  // namespace

std::string yaml_text(std::string_view text) {
    if (is_plain_text(text)) return std::string(text);
    if (!is_utf8(text)) return fmt::format("!!binary '{}'", base64(bytes_of(text)));
    if (needs_escapes(text)) return double_quoted(text);
    std::string quoted = "'";
    for (const char c : text) quoted.append(c == '\'' ? 2 : 1, c);
    return quoted + "'";
}

std::string yaml_block(std::string_view text, std::string_view indent) {
    if (!text.ends_with('\n') || text.ends_with("\n\n") || text.starts_with(' ') || text.starts_with('\n') ||
        !is_utf8(text) || needs_escapes(text, '\n'))
        return yaml_text(text);
    text.remove_suffix(1);
    std::string block = "|";
    for (const auto line : std::views::split(text, '\n'))
        block += fmt::format("\n{}{}", line.empty() ? "" : indent, std::string_view(line));
    return block;
}

std::string yaml_entry(std::string_view indent, std::string_view key, std::string_view value) {
    // YAML allows 1,024 characters in a key without a question mark.
    constexpr std::size_t max_implicit_key_bytes = 1'000;
    if (key.size() <= max_implicit_key_bytes) return fmt::format("{}{}: {}", indent, key, value);
    return fmt::format("{0}? {1}\n{0}: {2}", indent, key, value);
}

}  // namespace moldau::declared
