#include <moldau/base/redaction.h>
#include <moldau/security/host.h>

#include "curl_library.h"

namespace moldau::security {

Result<> check_curl() {
    return curl().library.check();
}

Result<HttpResponse> exchange_with_curl(const HttpRequest& request) {
    const auto explain = [](Error failure) { return Error{Errc::io, std::move(failure.message)}; };
    MOLDAU_TRY(client, make_http_client({explain, "", request.trusted_pem, request.identity}));
    HttpCall call{.method = request.method,
                  .url = request.url,
                  .headers = {{"Accept", "application/json"}},
                  .stall_timeout = {},
                  .timeout = std::chrono::milliseconds(request.timeout_ms),
                  .posted = request.json.empty() ? request.form : request.json,
                  .connect_timeout = std::chrono::milliseconds(request.connect_timeout_ms),
                  .max_buffered_bytes = request.max_response_bytes,
                  // Newer versions of libcurl remove even an encoded "." or "..", such as a subject of that name.
                  .keeps_dots = request.url.contains("%2E"),
                  .allows_http2 = true,
                  .follows_redirects = request.follows_redirects};
    if (!request.authorization.empty()) call.headers["Authorization"] = request.authorization;
    if (!request.json.empty()) call.headers["Content-Type"] = "application/json";
    Result<HttpResponse> response = client(call);
    if (!response) return std::unexpected(std::move(response).error().within(redacted(request.url)));
    return response;
}

Result<std::string> fetch_with_curl(const HttpRequest& request) {
    MOLDAU_TRY(response, exchange_with_curl(request));
    const long status = response.status;
    if (status >= 200 && status < 300) return std::move(response.body);
    const bool is_denial = status == 400 || status == 401 || status == 403;
    return fail(is_denial ? Errc::invalid : Errc::io,
                fmt::format("{} responds with status {}", redacted(request.url), status));
}

}  // namespace moldau::security
