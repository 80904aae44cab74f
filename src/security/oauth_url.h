#pragma once

#include <moldau/base/base64.h>
#include <moldau/base/percent_encoding.h>
#include <moldau/base/text_encoding.h>
#include <moldau/security/host.h>
#include <moldau/security/jaas.h>

namespace moldau::security {

inline std::string form_encoded(std::string_view text) {
    return percent_encoded(text, "-._*");
}

inline bool is_file_url(std::string_view url) {
    return url.starts_with("file:");
}

/// Reads a file URL, and fetches any other.
inline Result<std::string> load_url(const Host& host, const HttpRequest& request) {
    if (!is_file_url(request.url)) return host.fetch(request);
    const std::size_t path = request.url.starts_with("file:///") ? 7 : 5;
    MOLDAU_TRY(bytes, host.read_file(request.url.substr(path)));
    return decode_text(bytes, Charset::utf_8);
}

}  // namespace moldau::security
