#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/percent_encoding.h>
#include <moldau/objects/http.h>

namespace moldau::objects {
namespace {

Error explain_failure(Error failure) {
    if (failure.code == Errc::closed) failure.message = "the request is cancelled";
    if (failure.code == Errc::timed_out) failure.message = "it does not respond in time";
    if (failure.code == Errc::invalid)
        failure.message = "its certificate is not trusted for this name; AWS_CA_BUNDLE names a file of authorities";
    return failure;
}

/// A server may quote a secret in part, or encoded as it was sent.
bool reveals(std::string_view word, std::string_view secret) {
    const std::size_t part_size = std::min<std::size_t>(secret.size(), 8);
    const std::string encoded = percent_encoded(secret);
    for (std::size_t at = 0; part_size > 0 && at + part_size <= word.size(); ++at)
        if (secret.contains(word.substr(at, part_size)) || encoded.contains(word.substr(at, part_size))) return true;
    return false;
}

}  // namespace

std::string without_secrets(std::string_view message, std::initializer_list<std::string_view> secrets) {
    constexpr std::size_t max_size = 500;
    const auto is_visible = [](char c) { return c > ' ' && c <= '~'; };
    std::string line;
    for (auto begin = std::ranges::find_if(message, is_visible); begin != message.end();) {
        const auto end = std::find_if_not(begin, message.end(), is_visible);
        const std::string_view word(begin, end);
        const bool is_hidden = word.size() > max_size || word.contains("Signature=") ||
                               std::ranges::any_of(secrets, [word](auto secret) { return reveals(word, secret); });
        const std::string_view shown = is_hidden ? "[hidden]" : word;
        if (line.size() + shown.size() > max_size) return line + " ...";
        line += fmt::format("{}{}", line.empty() ? "" : " ", shown);
        begin = std::find_if(end, message.end(), is_visible);
    }
    return line;
}

Result<Exchange> make_exchange(std::string authorities_file) {
    return security::make_http_client({explain_failure, std::move(authorities_file)});
}

}  // namespace moldau::objects
