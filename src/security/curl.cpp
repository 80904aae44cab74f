#include <memory>

#include <moldau/security/curl_library.h>
#include <moldau/security/host.h>

namespace moldau::security {
namespace {

constexpr long max_redirects = 20;

struct BoundedBody {
    std::size_t max_bytes;
    std::string text{};
};

std::size_t append_body(const char* data, std::size_t /*one*/, std::size_t size, void* target) {
    auto& body = *static_cast<BoundedBody*>(target);
    if (body.text.size() + size > body.max_bytes) return 0;
    body.text.append(data, size);
    return size;
}

}  // namespace

Result<> check_curl() {
    return curl().library.check();
}

Result<HttpResponse> exchange_with_curl(const HttpRequest& request) {
    MOLDAU_CHECK(check_curl());
    const CurlLibrary& api = curl();
    const std::unique_ptr<curl_slist, decltype(api.free_list)> headers(api.append(nullptr, "Accept: application/json"),
                                                                       api.free_list);
    const std::unique_ptr<CURL, decltype(api.destroy)> handle(api.create(), api.destroy);
    if (!headers || !handle) return fail(Errc::io, "libcurl cannot be initialized");
    if (!request.authorization.empty()) api.append(headers.get(), ("Authorization: " + request.authorization).c_str());
    if (!request.json.empty()) api.append(headers.get(), "Content-Type: application/json");

    BoundedBody body{request.max_response_bytes};
    const auto set = [&](CURLoption option, auto value) { return api.set(handle.get(), option, value); };
    set(CURLOPT_URL, request.url.c_str());
    // Newer versions of libcurl remove even an encoded "." or "..", such as a subject of that name.
    if (request.url.contains("%2E")) set(CURLOPT_PATH_AS_IS, 1L);
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_HTTPHEADER, headers.get());
    set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(request.connect_timeout_ms));
    set(CURLOPT_TIMEOUT_MS, static_cast<long>(request.timeout_ms));
    set(CURLOPT_WRITEFUNCTION, &append_body);
    set(CURLOPT_WRITEDATA, &body);
    if (!request.form.empty()) set(CURLOPT_POSTFIELDS, request.form.c_str());
    if (!request.json.empty()) set(CURLOPT_POSTFIELDS, request.json.c_str());
    if (!request.method.empty()) set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
    // libcurl before 7.85 lacks the option, and then follows none.
    if (request.follows_redirects &&
        set(CURLOPT_REDIR_PROTOCOLS_STR, request.url.starts_with("https:") ? "https" : "http,https") == CURLE_OK) {
        set(CURLOPT_FOLLOWLOCATION, 1L);
        set(CURLOPT_MAXREDIRS, max_redirects);
    }
    std::string identity = request.identity;
    curl_blob identity_blob{identity.data(), identity.size(), CURL_BLOB_COPY};
    if (!identity.empty()) {
        set(CURLOPT_SSLCERT_BLOB, &identity_blob);
        set(CURLOPT_SSLKEY_BLOB, &identity_blob);
    }
    std::string trusted = request.trusted_pem;
    curl_blob blob{trusted.data(), trusted.size(), CURL_BLOB_COPY};
    if (!trusted.empty()) {
        if (set(CURLOPT_CAINFO_BLOB, &blob) != CURLE_OK) return fail(Errc::unsupported, "libcurl 7.77 is needed");
        set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
    }

    if (const CURLcode code = api.perform(handle.get()); code != CURLE_OK)
        return fail(Errc::io, fmt::format("{}: {}", request.url, api.describe(code)));
    long status = 0;
    api.get(handle.get(), CURLINFO_RESPONSE_CODE, &status);
    return HttpResponse{status, std::move(body.text)};
}

Result<std::string> fetch_with_curl(const HttpRequest& request) {
    MOLDAU_TRY(response, exchange_with_curl(request));
    const long status = response.status;
    if (status >= 200 && status < 300) return std::move(response.body);
    const bool is_denial = status == 400 || status == 401 || status == 403;
    return fail(is_denial ? Errc::invalid : Errc::io, fmt::format("{} responds with status {}", request.url, status));
}

}  // namespace moldau::security
