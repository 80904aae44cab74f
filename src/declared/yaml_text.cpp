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

struct Character {
    std::uint32_t code;
    std::size_t bytes;
};

/// Requires: `text` is UTF-8 and not empty.
Character first_character(std::string_view text) {
    const auto lead = static_cast<unsigned char>(text.front());
    if (lead < 0x80) return {lead, 1};
    const std::size_t bytes = lead < 0xE0 ? 2 : lead < 0xF0 ? 3 : 4;
    std::uint32_t code = lead & (0x7FU >> bytes);
    for (const unsigned char next : text.substr(1, bytes - 1)) code = (code << 6) | (next & 0x3FU);
    return {code, bytes};
}

/// YAML forbids these characters, or some of its readers take them for line ends.
bool needs_escape(std::uint32_t code) {
    return code < ' ' || (code >= 0x7F && code <= 0x9F) || code == 0x2028 || code == 0x2029 || code == 0xFEFF ||
           code == 0xFFFE || code == 0xFFFF;
}

/// Requires: `text` is UTF-8.
bool needs_escapes(std::string_view text, std::optional<std::uint32_t> allowed = std::nullopt) {
    while (!text.empty()) {
        const auto [code, bytes] = first_character(text);
        if (needs_escape(code) && code != allowed) return true;
        text.remove_prefix(bytes);
    }
    return false;
}

/// Requires: `text` is UTF-8.
std::string double_quoted(std::string_view text) {
    constexpr std::string_view with_short_escape = "\"\\\n\r\t";
    constexpr std::string_view short_escapes = "\"\\nrt";
    std::string quoted = "\"";
    while (!text.empty()) {
        const auto [code, bytes] = first_character(text);
        if (const std::size_t index = with_short_escape.find(text.front()); index != std::string_view::npos)
            quoted += {'\\', short_escapes[index]};
        else if (needs_escape(code))
            quoted += fmt::format("\\u{:04x}", code);
        else
            quoted += text.substr(0, bytes);
        text.remove_prefix(bytes);
    }
    return quoted + "\"";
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
