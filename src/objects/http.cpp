#include <algorithm>
#include <optional>
#include <vector>

#include <fmt/format.h>

#include <moldau/base/percent_encoding.h>
#include <moldau/base/text.h>
#include <moldau/config/config_def.h>
#include <moldau/http/message.h>
#include <moldau/objects/http.h>
#include <moldau/runtime/guarded.h>
#include <moldau/security/curl_library.h>

namespace moldau::objects {
namespace {

using security::curl;
using security::CurlLibrary;

/// A page of 1,000 keys is far smaller.
constexpr std::size_t max_buffered_bytes = 16 << 20;
constexpr long transfer_buffer_bytes = 256 << 10;
constexpr long connect_timeout_s = 10;

/// A handle keeps its connections open.
using Handle = std::unique_ptr<CURL, decltype(CurlLibrary::destroy)>;

class Transfer {
 public:
    Transfer(CURL* handle, const Request& request) : handle_(handle), request_(request) {}

    Result<Response> run(const std::string& authorities_file) {
        const std::unique_ptr<curl_slist, decltype(CurlLibrary::free_list)> headers(curl().append(nullptr, "Accept:"),
                                                                                    curl().free_list);
        for (const auto& [name, value] : request_.headers) curl().append(headers.get(), (name + ": " + value).c_str());
        curl().reset(handle_);
        set(CURLOPT_HTTPHEADER, headers.get());
        if (!authorities_file.empty()) set(CURLOPT_CAINFO, authorities_file.c_str());
        set_options();
        const CURLcode code = curl().perform(handle_);
        if (failure_) return std::unexpected(*failure_);
        if (code != CURLE_OK && !has_enough_) return std::unexpected(error_of(code));
        curl().get(handle_, CURLINFO_RESPONSE_CODE, &response_.status);
        return std::move(response_);
    }

 private:
    template <class T>
    void set(CURLoption option, T value) {
        curl().set(handle_, option, value);
    }

    void set_options() {
        set(CURLOPT_URL, request_.url.c_str());
        set(CURLOPT_CUSTOMREQUEST, request_.method.c_str());
        set(CURLOPT_PATH_AS_IS, 1L);
        set(CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
        set(CURLOPT_NOSIGNAL, 1L);
        set(CURLOPT_CONNECTTIMEOUT, std::min<long>(connect_timeout_s, request_.stall_timeout.count()));
        set(CURLOPT_LOW_SPEED_LIMIT, 1L);
        set(CURLOPT_LOW_SPEED_TIME, static_cast<long>(request_.stall_timeout.count()));
        set(CURLOPT_BUFFERSIZE, transfer_buffer_bytes);
        set(CURLOPT_TIMEOUT, static_cast<long>(request_.timeout.count()));
        if (request_.is_sent_once) set(CURLOPT_FRESH_CONNECT, 1L);
        if (request_.avoids_proxy) set(CURLOPT_NOPROXY, "*");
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
        Response& response = static_cast<Transfer*>(self)->response_;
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
        if (response_.body.size() > max_buffered_bytes) failure_ = Error{Errc::io, "the response is too large"};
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

    static Error error_of(CURLcode code) {
        if (code == CURLE_ABORTED_BY_CALLBACK) return {Errc::closed, "the request is cancelled"};
        if (code == CURLE_OPERATION_TIMEDOUT) return {Errc::timed_out, "it does not respond in time"};
        if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE)
            return {Errc::invalid,
                    "its certificate is not trusted for this name; AWS_CA_BUNDLE names a file of authorities"};
        return {Errc::io, curl().describe(code)};
    }

    CURL* handle_;
    const Request& request_;
    Response response_;
    std::uint64_t sent_bytes_ = 0;
    bool has_enough_ = false;
    std::optional<Error> failure_;
};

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

std::string Response::header(const std::string& name) const {
    const auto found = headers.find(name);
    return found == headers.end() ? "" : found->second;
}

Result<Exchange> make_exchange(std::string authorities_file) {
    MOLDAU_CHECK(curl().library.check());
    const auto idle = std::make_shared<runtime::Guarded<std::vector<Handle>>>();
    return Exchange([idle, authorities_file = std::move(authorities_file)](const Request& request) -> Result<Response> {
        Handle handle = idle->with([](std::vector<Handle>& handles) {
            // Under the lock, because the first call initializes the library.
            if (handles.empty()) return Handle(curl().create(), curl().destroy);
            Handle last = std::move(handles.back());
            handles.pop_back();
            return last;
        });
        if (!handle) return fail(Errc::io, "libcurl cannot be initialized");
        Result<Response> response = Transfer(handle.get(), request).run(authorities_file);
        idle->with([&handle](std::vector<Handle>& handles) { handles.push_back(std::move(handle)); });
        return response;
    });
}

}  // namespace moldau::objects
