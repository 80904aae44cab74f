#include <algorithm>

#include <moldau/base/redaction.h>

namespace moldau {
namespace {

constexpr std::string_view hidden_text = "(hidden)";
constexpr std::string_view private_key_marker = "PRIVATE KEY-----";

/// Returns the size of the login at the start of `url`, which lacks its scheme; 0 if it has none.
std::size_t url_login_size(std::string_view url) {
    url = url.substr(0, std::min(url.find_first_of(" \t\r\n"), url.find("://")));
    const std::size_t last_at = url.rfind('@');
    if (last_at == std::string_view::npos) return 0;
    const std::string_view authority = url.substr(0, url.find('/'));
    if (authority.contains('@')) return last_at;
    // A password with a slash makes the URL invalid, and the error quotes it. Its first part is no port number.
    const std::size_t colon = authority.find(':');
    const bool has_password = colon != std::string_view::npos && !authority.starts_with('[') &&
                              authority.find_first_not_of("0123456789", colon + 1) != std::string_view::npos;
    return has_password ? last_at : 0;
}

/// Returns the size of the key at the start of `text`, with its END line. A key without one extends to the end.
std::size_t pem_body_size(std::string_view text) {
    const std::size_t end = text.find(private_key_marker);
    return end == std::string_view::npos ? text.size() : end + private_key_marker.size();
}

/// Hides the bytes after each `marker`, as many as `secret_size` returns for the text that follows it.
std::string hide_after(std::string_view text, std::string_view marker, std::size_t (*secret_size)(std::string_view)) {
    std::string shown;
    for (std::size_t at = text.find(marker); at != std::string_view::npos; at = text.find(marker)) {
        shown += text.substr(0, at + marker.size());
        text.remove_prefix(at + marker.size());
        const std::size_t size = secret_size(text);
        if (size > 0) shown += hidden_text;
        text.remove_prefix(size);
    }
    return shown.append(text);
}

}  // namespace

std::string redacted(std::string_view text) {
    return hide_after(hide_after(text, private_key_marker, pem_body_size), "://", url_login_size);
}

}  // namespace moldau
