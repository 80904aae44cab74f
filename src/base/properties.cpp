#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>

#include <fmt/format.h>

#include <moldau/base/properties.h>
#include <moldau/base/text.h>
#include <moldau/base/utf8.h>

namespace moldau {
namespace {

constexpr bool is_blank(char16_t c) {
    return c == u' ' || c == u'\t' || c == u'\f';
}
constexpr bool ends_line(char16_t c) {
    return c == u'\n' || c == u'\r';
}

std::optional<char16_t> unicode_escape(std::u16string_view text) {
    const std::string digits = to_utf8(text.substr(0, 4));
    std::uint16_t code = 0;
    if (std::from_chars(digits.data(), digits.data() + digits.size(), code, 16).ptr - digits.data() != 4)
        return std::nullopt;
    return static_cast<char16_t>(code);
}

/// Returns whether a logical line holds only base64 or a boundary of PEM. `is_in_pem`: a block of PEM is open.
bool is_pem_text(std::string_view line, bool is_in_pem) {
    constexpr std::size_t min_line_size = 40;  // PEM has 64
    if (line.starts_with("-----BEGIN ")) return true;
    const std::string_view body = trimmed(line.substr(0, line.find("-----END ")));
    // A backslash belongs to "\n". Padding stands only at the end, so that no line with a value matches.
    const std::size_t padding = std::min(body.find('='), body.size());
    if (!is_plain_name(body.substr(0, padding), "+/\\ ") || !trimmed(body.substr(padding), "=\\n ").empty() ||
        body.ends_with("=n"))
        return false;
    return is_in_pem || line.contains("-----END ") || std::min(body.find(' '), padding) >= min_line_size;
}

class Parser {
 public:
    explicit Parser(std::u16string_view text) : rest_(text) {}

    Result<Properties> parse() && {
        Properties result;
        bool is_in_pem = false;
        std::string pasted_key;  // stands for the PEM lines that were read last
        while (next_logical_line()) {
            const std::string line = to_utf8(line_);
            const bool is_pem = is_pem_text(line, is_in_pem);
            is_in_pem = (is_pem || line.contains("-----BEGIN ")) && !line.contains("-----END ");
            // Java takes each line of a pasted key for a name, and the names of unknown settings are shown.
            if (is_pem) {
                if (pasted_key.empty())
                    pasted_key = fmt::format("<line {}: a pasted key, whose lines must end with a backslash>", number_);
                result.try_emplace(pasted_key);
                continue;
            }
            pasted_key.clear();
            const std::size_t end = key_end();
            MOLDAU_TRY(key, unescaped(std::u16string_view(line_).substr(0, end)));
            MOLDAU_TRY(value, unescaped(std::u16string_view(line_).substr(value_begin(end))));
            result[std::move(key)] = std::move(value);
        }
        return result;
    }

 private:
    std::u16string_view natural_line() {
        ++number_;
        std::size_t end = 0;
        while (end < rest_.size() && !ends_line(rest_[end])) ++end;
        const std::u16string_view line = rest_.substr(0, end);
        if (end < rest_.size()) end += rest_.substr(end).starts_with(u"\r\n") ? 2 : 1;
        rest_.remove_prefix(end);
        return line;
    }

    static std::u16string_view without_indent(std::u16string_view line) {
        while (!line.empty() && is_blank(line.front())) line.remove_prefix(1);
        return line;
    }

    /// An odd number of backslashes at the end joins the next line, without its indent.
    static bool continues(std::u16string_view line) {
        std::size_t count = 0;
        while (count < line.size() && line[line.size() - 1 - count] == u'\\') ++count;
        return count % 2 == 1;
    }

    bool next_logical_line() {
        while (!rest_.empty()) {
            const std::u16string_view first = without_indent(natural_line());
            if (first.empty() || first.front() == u'#' || first.front() == u'!') continue;
            line_ = first;
            while (continues(line_)) {
                line_.pop_back();
                if (rest_.empty()) break;
                line_ += without_indent(natural_line());
            }
            return true;
        }
        return false;
    }

    std::size_t key_end() const {
        std::size_t at = 0;
        for (; at < line_.size(); ++at) {
            const char16_t c = line_[at];
            if (c == u'\\') {
                ++at;
            } else if (c == u'=' || c == u':' || is_blank(c)) {
                break;
            }
        }
        return std::min(at, line_.size());
    }

    std::size_t value_begin(std::size_t at) const {
        while (at < line_.size() && is_blank(line_[at])) ++at;
        if (at < line_.size() && (line_[at] == u'=' || line_[at] == u':')) ++at;
        while (at < line_.size() && is_blank(line_[at])) ++at;
        return at;
    }

    Result<std::string> unescaped(std::u16string_view text) const {
        std::u16string result;
        for (std::size_t at = 0; at < text.size(); ++at) {
            if (text[at] != u'\\') {
                result += text[at];
                continue;
            }
            if (++at == text.size()) break;
            switch (text[at]) {
                case u't':
                    result += u'\t';
                    break;
                case u'n':
                    result += u'\n';
                    break;
                case u'r':
                    result += u'\r';
                    break;
                case u'f':
                    result += u'\f';
                    break;
                case u'u': {
                    const auto character = unicode_escape(text.substr(at + 1));
                    if (!character)
                        return fail(Errc::invalid,
                                    fmt::format("line {} has a \\u that four hexadecimal digits must follow", number_));
                    result += *character;
                    at += 4;
                    break;
                }
                default:
                    result += text[at];
            }
        }
        return to_utf8(result);
    }

    std::u16string_view rest_;
    std::u16string line_;
    std::size_t number_ = 0;  // of the natural line read last
};

}  // namespace

Result<Properties> parse_properties(std::string_view bytes, Charset charset) {
    MOLDAU_TRY(text, decode_text(bytes, charset));
    return Parser(to_utf16(text)).parse();
}

Result<Properties> parse_client_properties(std::string_view bytes) {
    return parse_properties(bytes, is_utf8(bytes) ? Charset::utf_8 : Charset::latin_1);
}

}  // namespace moldau
