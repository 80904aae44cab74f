#include <array>

#include <moldau/base/redaction.h>

namespace moldau {
namespace {

constexpr std::string_view hidden_text = "(hidden)";
constexpr std::string_view private_key_marker = "PRIVATE KEY-----";

/// Each of these precedes a URL. In the value of a setting it may lack its scheme.
constexpr std::array url_markers{"://", "url=", "uri=", "endpoint=", "issuer=", "servers="};

/// The positions of a secret in a text.
struct Secret {
    std::size_t begin = 0;
    std::size_t end = 0;
};

std::string_view first_word(std::string_view text) {
    return text.substr(0, text.find_first_of(" \t\r\n"));
}

/// A password may contain any character, so the login extends to the last '@'.
Secret find_url_login(std::string_view text) {
    const std::string_view word = first_word(text);
    const std::size_t last_at = word.substr(0, word.find("://")).rfind('@');
    if (last_at == std::string_view::npos) return {};
    // The '@' may belong to a query, whose rest is secret too.
    return {0, word.find('?') < last_at ? word.size() : last_at};
}

Secret find_url_query(std::string_view text) {
    const std::string_view word = first_word(text);
    if (!word.contains('?')) return {};
    return {word.find('?') + 1, word.find_last_not_of(":,'\"") + 1};
}

/// Finds the key at the start of `text`, with its END line. A key without one extends to the end.
Secret find_pem_body(std::string_view text) {
    const std::size_t end = text.find(private_key_marker);
    return {0, end == std::string_view::npos ? text.size() : end + private_key_marker.size()};
}

/// Hides the secret that `find` returns for the text after each `marker`.
void hide_after(std::string& text, std::string_view marker, Secret (*find)(std::string_view)) {
    for (std::size_t at = text.find(marker); at != std::string::npos; at = text.find(marker, at)) {
        at += marker.size();
        const auto [begin, end] = find(std::string_view(text).substr(at));
        if (begin < end) text.replace(at + begin, end - begin, hidden_text);
    }
}

}  // namespace

std::string redacted(std::string_view text) {
    std::string shown(text);
    hide_after(shown, private_key_marker, find_pem_body);
    for (const auto find : {find_url_login, find_url_query})
        for (const char* marker : url_markers) hide_after(shown, marker, find);
    return shown;
}

}  // namespace moldau
