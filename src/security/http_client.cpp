#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include <fmt/format.h>

#include <moldau/base/text.h>
#include <moldau/runtime/guarded.h>
#include <moldau/security/http_client.h>

#include "curl_library.h"
#include "proxy_route.h"

namespace moldau::security {
namespace {

constexpr long transfer_buffer_bytes = 256 << 10;
constexpr long max_redirects = 20;

/// A handle keeps its connections open.
using Handle = std::unique_ptr<CURL, decltype(CurlLibrary::destroy)>;

class Transfer {
 public:
    Transfer(CURL* handle, const HttpCall& request) : handle_(handle), request_(request) {}

    Result<HttpResponse> run(const HttpClientOptions& options) {
        const std::unique_ptr<curl_slist, decltype(CurlLibrary::free_list)> headers(curl().append(nullptr, "Accept:"),
                                                                                    curl().free_list);
        for (const auto& [name, value] : request_.headers) curl().append(headers.get(), (name + ": " + value).c_str());
        curl().reset(handle_);
        set(CURLOPT_HTTPHEADER, headers.get());
        MOLDAU_CHECK(set_certificates(options));
        set_options();
        const ProxyRoute route = choose_proxy_route(request_);
        set(CURLOPT_NOPROXY, route.no_proxy.c_str());
        const CURLcode code = curl().perform(handle_);
        if (failure_) return std::unexpected(*failure_);
        if (code != CURLE_OK && !has_enough_) {
            Error error = options.explain({code_of(code), curl().describe(code)});
            if (!route.note.empty()) error.message += fmt::format(" ({})", route.note);
            return std::unexpected(std::move(error));
        }
        curl().get(handle_, CURLINFO_RESPONSE_CODE, &response_.status);
        if (route.is_relayed && is_failure_of_proxy())
            return fail(Errc::io, fmt::format("status {} ({})", response_.status, route.note));
        return std::move(response_);
    }

 private:
    template <class T>
    bool set(CURLoption option, T value) {
        return curl().set(handle_, option, value) == CURLE_OK;
    }

    bool is_failure_of_proxy() const {
        return response_.status == 407 || response_.status == 502 || response_.status == 504 ||
               response_.headers.contains("x-squid-error");
    }

    bool set_blob(CURLoption option, std::string content) {
        curl_blob blob{content.data(), content.size(), CURL_BLOB_COPY};
        return set(option, &blob);
    }

    Result<> set_certificates(const HttpClientOptions& options) {
        if (!options.identity_pem.empty())
            for (const CURLoption option : {CURLOPT_SSLCERT_BLOB, CURLOPT_SSLKEY_BLOB})
                set_blob(option, options.identity_pem);
        if (!options.authorities_file.empty()) set(CURLOPT_CAINFO, options.authorities_file.c_str());
        if (options.authorities_pem.empty()) return {};
        if (!set_blob(CURLOPT_CAINFO_BLOB, options.authorities_pem))
            return fail(Errc::unsupported, "libcurl 7.77 is needed");
        set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
        return {};
    }

    void set_options() {
        set(CURLOPT_URL, request_.url.c_str());
        if (!request_.posted.empty()) set(CURLOPT_POSTFIELDS, request_.posted.c_str());
        if (!request_.method.empty()) set(CURLOPT_CUSTOMREQUEST, request_.method.c_str());
        if (request_.keeps_dots) set(CURLOPT_PATH_AS_IS, 1L);
        // libcurl before 7.85 lacks the option, and then follows none.
        if (request_.follows_redirects &&
            set(CURLOPT_REDIR_PROTOCOLS_STR, request_.url.starts_with("https:") ? "https" : "http,https")) {
            set(CURLOPT_FOLLOWLOCATION, 1L);
            set(CURLOPT_MAXREDIRS, max_redirects);
        }
        if (!request_.allows_http2) set(CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
        set(CURLOPT_NOSIGNAL, 1L);
        std::chrono::milliseconds connect_timeout = request_.connect_timeout;
        if (request_.stall_timeout.count() > 0)
            connect_timeout = std::min<std::chrono::milliseconds>(connect_timeout, request_.stall_timeout);
        set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(connect_timeout.count()));
        set(CURLOPT_LOW_SPEED_LIMIT, 1L);
        set(CURLOPT_LOW_SPEED_TIME, static_cast<long>(request_.stall_timeout.count()));
        set(CURLOPT_BUFFERSIZE, transfer_buffer_bytes);
        set(CURLOPT_TIMEOUT_MS, static_cast<long>(request_.timeout.count()));
        if (request_.is_sent_once) set(CURLOPT_FRESH_CONNECT, 1L);
        set(CURLOPT_HEADERFUNCTION, &on_header);
        set(CURLOPT_WRITEFUNCTION, &on_body);
        set(CURLOPT_XFERINFOFUNCTION, &on_progress);
        set(CURLOPT_NOPROGRESS, 0L);
        for (const CURLoption option :
             {CURLOPT_HEADERDATA, CURLOPT_WRITEDATA, CURLOPT_READDATA, CURLOPT_SEEKDATA, CURLOPT_XFERINFODATA})
            set(option, this);
        if (request_.body == nullptr) return;
        set(CURLOPT_UPLOAD, 1L);
        set(CURLOPT_UPLOAD_BUFFERSIZE, transfer_buffer_bytes);
        set(CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(request_.body->size_bytes));
        set(CURLOPT_READFUNCTION, &on_read);
        set(CURLOPT_SEEKFUNCTION, &on_seek);
    }

    static int on_progress(void* self, curl_off_t /*to_receive*/, curl_off_t /*received*/, curl_off_t /*to_send*/,
                           curl_off_t /*sent*/) {
        const std::atomic<bool>* is_cancelled = static_cast<Transfer*>(self)->request_.is_cancelled;
        return is_cancelled != nullptr && *is_cancelled ? 1 : 0;
    }

    static std::size_t on_header(const char* data, std::size_t /*one*/, std::size_t size, void* self) {
        HttpResponse& response = static_cast<Transfer*>(self)->response_;
        const std::string_view line(data, size);
        const std::size_t colon = line.find(':');
        if (line.starts_with("HTTP/")) {
            response.headers.clear();  // those of "100 Continue" or of a proxy
        } else if (colon != std::string_view::npos) {
            response.headers[lower_case(line.substr(0, colon))] = trimmed(line.substr(colon + 1));
        }
        return size;
    }

    static std::size_t on_body(const char* data, std::size_t /*one*/, std::size_t size, void* self) {
        return static_cast<Transfer*>(self)->take(std::string_view(data, size)) ? size : 0;
    }

    bool take(std::string_view piece) {
        curl().get(handle_, CURLINFO_RESPONSE_CODE, &response_.status);
        if (request_.receive && response_.is_success()) {
            has_enough_ = !request_.receive(response_, bytes_of(piece));
            return !has_enough_;
        }
        response_.body += piece;
        if (response_.body.size() > request_.max_buffered_bytes)
            failure_ = Error{Errc::io, "the response is too large"};
        return !failure_;
    }

    static std::size_t on_read(char* into, std::size_t /*one*/, std::size_t room, void* self) {
        Transfer& transfer = *static_cast<Transfer*>(self);
        const Content& body = *transfer.request_.body;
        const std::size_t count = std::min<std::uint64_t>(room, body.size_bytes - transfer.sent_bytes_);
        if (count == 0) return 0;
        if (Result<> read = body.read({reinterpret_cast<std::uint8_t*>(into), count}, transfer.sent_bytes_); !read) {
            transfer.failure_ = std::move(read).error();
            return CURL_READFUNC_ABORT;
        }
        transfer.sent_bytes_ += count;
        return count;
    }

    /// libcurl sends the body again if the server has closed an idle connection.
    static int on_seek(void* self, curl_off_t position, int /*origin*/) {
        static_cast<Transfer*>(self)->sent_bytes_ = static_cast<std::uint64_t>(position);
        return CURL_SEEKFUNC_OK;
    }

    static Errc code_of(CURLcode code) {
        if (code == CURLE_ABORTED_BY_CALLBACK) return Errc::closed;
        if (code == CURLE_OPERATION_TIMEDOUT) return Errc::timed_out;
        return code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE ? Errc::invalid : Errc::io;
    }

    CURL* handle_;
    const HttpCall& request_;
    HttpResponse response_;
    std::uint64_t sent_bytes_ = 0;
    bool has_enough_ = false;
    std::optional<Error> failure_;
};

}  // namespace

std::string HttpResponse::header(const std::string& name) const {
    const auto found = headers.find(name);
    return found == headers.end() ? "" : found->second;
}

Result<HttpClient> make_http_client(HttpClientOptions options) {
    MOLDAU_CHECK(curl().library.check());
    const auto idle = std::make_shared<runtime::Guarded<std::vector<Handle>>>();
    return HttpClient([idle, options = std::move(options)](const HttpCall& request) -> Result<HttpResponse> {
        Handle handle = idle->with([](std::vector<Handle>& handles) {
            // Under the lock, because the first call initializes the library.
            if (handles.empty()) return Handle(curl().create(), curl().destroy);
            Handle last = std::move(handles.back());
            handles.pop_back();
            return last;
        });
        if (!handle) return fail(Errc::io, "libcurl cannot be initialized");
        Result<HttpResponse> response = Transfer(handle.get(), request).run(options);
        idle->with([&handle](std::vector<Handle>& handles) { handles.push_back(std::move(handle)); });
        return response;
    });
}

}  // namespace moldau::security
