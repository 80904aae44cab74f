#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/utf8.h>
#include <moldau/config/listeners.h>
#include <moldau/security/jaas.h>

namespace moldau::security {
namespace {

class JaasParser {
 public:
    explicit JaasParser(std::string_view text) : text_(text), rest_(text) {}

    bool is_at_end() {
        skip_blanks();
        return rest_.empty();
    }

    bool take(char punctuation) {
        if (is_at_end() || rest_.front() != punctuation) return false;
        rest_.remove_prefix(1);
        return true;
    }

    /// Reads a word or a quoted text. `what` names it in the error.
    Result<std::string> word(std::string_view what) {
        if (is_at_end()) return expected(what);
        if (rest_.front() == '"' || rest_.front() == '\'') return quoted();
        if (rest_.starts_with("“") || rest_.starts_with("”") || rest_.starts_with("‘"))
            return expected("a straight quote (\") instead of a typographic one");
        const std::string_view found = rest_.substr(0, rest_.find_first_of(" \t\r\n\f=;{}\"'"));
        if (found.empty()) return expected(what);
        rest_.remove_prefix(found.size());
        return std::string(found);
    }

    Result<JaasEntry> entry() {
        MOLDAU_TRY(module, word("the class of a login module"));
        MOLDAU_TRY(written_flag, word("'required'"));
        const std::string flag = upper_case(written_flag);
        if (flag != "REQUIRED" && flag != "REQUISITE" && flag != "SUFFICIENT" && flag != "OPTIONAL")
            return expected("'required' after the class of the login module");
        JaasEntry result{std::move(module), {}};
        while (!take(';')) {
            MOLDAU_TRY(name, word("';' after the last option"));
            if (!take('=')) return expected("name=\"value\", or ';' after the last option");
            MOLDAU_TRY(value, word("a value after '='"));
            result.options.insert_or_assign(std::move(name), std::move(value));
        }
        return result;
    }

    std::unexpected<Error> expected(std::string_view what) const {
        const std::string_view read = text_.substr(0, text_.size() - rest_.size());
        const std::string place = text_.contains('\n') ? fmt::format("line {}", std::ranges::count(read, '\n') + 1)
                                                       : fmt::format("character {}", read.size() + 1);
        return fail(Errc::invalid, fmt::format("expected {} at {}", what, place));
    }

 private:
    void skip_past(std::string_view end) {
        const std::size_t found = rest_.find(end, 2);
        rest_.remove_prefix(found == std::string_view::npos ? rest_.size() : found + end.size());
    }

    void skip_blanks() {
        while (!rest_.empty()) {
            if (static_cast<unsigned char>(rest_.front()) <= ' ') {
                rest_.remove_prefix(1);
            } else if (rest_.starts_with("//")) {
                skip_past("\n");
            } else if (rest_.starts_with("/*")) {
                skip_past("*/");
            } else {
                return;
            }
        }
    }

    char take_character() {
        const char character = rest_.front();
        rest_.remove_prefix(1);
        return character;
    }

    Result<std::string> quoted() {
        constexpr std::string_view escapes = "abfnrtv";
        constexpr std::string_view meanings = "\a\b\f\n\r\t\v";
        const char quote = take_character();
        std::string value;
        while (!rest_.empty() && rest_.front() != '\n') {
            char character = take_character();
            if (character == quote) return value;
            if (character == '\\' && !rest_.empty()) {
                character = take_character();
                if (const std::size_t at = escapes.find(character); at != std::string_view::npos)
                    character = meanings[at];
            }
            value += character;
        }
        return expected("a closing quote");
    }

    std::string_view text_;
    std::string_view rest_;
};

}  // namespace

std::string JaasEntry::option(std::string_view name) const {
    return property_of(options, name);
}

Result<JaasEntry> parse_jaas_entry(std::string_view text) {
    JaasParser parser(text);
    MOLDAU_TRY(entry, parser.entry());
    if (!parser.is_at_end()) return parser.expected("the end after one login module");
    return entry;
}

Result<JaasSections> parse_jaas_file(std::string_view bytes) {
    MOLDAU_TRY(text, decode_text(bytes, Charset::unchecked));
    JaasParser parser(text);
    JaasSections sections;
    while (!parser.is_at_end()) {
        MOLDAU_TRY(name, parser.word("the name of a section, such as KafkaServer"));
        if (!parser.take('{')) return parser.expected("'{' after the name of the section");
        const auto [section, is_new] = sections.try_emplace(std::move(name));
        if (!is_new) return parser.expected("each section only once");
        while (!parser.take('}')) {
            MOLDAU_TRY(entry, parser.entry());
            for (const auto& [key, value] : entry.options)
                if (!is_utf8(key) || !is_utf8(value)) return parser.expected("options in UTF-8 before the ';'");
            section->second.push_back(std::move(entry));
        }
        parser.take(';');
    }
    return sections;
}

std::string quote_for_jaas(std::string_view value) {
    std::string text = "\"";
    for (const char character : value) {
        if (character == '"' || character == '\\' || character == '\n') text += '\\';
        text += character == '\n' ? 'n' : character;
    }
    return text + '"';
}

}  // namespace moldau::security
