#include "connection.h"

#include <algorithm>
#include <ctime>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/base/bytes.h>
#include <moldau/base/log.h>

#include "foreign_sites.h"
#include "peeked_stream.h"

namespace moldau::http {

using runtime::Task;

namespace {

/// A long answer is sent in pieces of about this size. A shard looks at its clock after a few pieces of work only, so
/// each must be short.
constexpr std::size_t piece_bytes = 16 * 1024;
constexpr auto linger_time = std::chrono::seconds(1);
/// The first byte of every TLS connection. No method of HTTP begins with it.
constexpr std::uint8_t tls_handshake_record = 0x16;
constexpr unsigned no_content = 204;
constexpr unsigned not_modified = 304;

std::string date(Timestamp now) {
    return fmt::format("{:%a, %d %b %Y %H:%M:%S} GMT", fmt::gmtime(static_cast<std::time_t>(now.value() / 1000)));
}

void append_header(std::string& out, std::string_view name, std::string_view value) {
    const std::size_t start = out.size();
    out.append(name).append(": ").append(value);
    const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
    std::replace_if(out.begin() + static_cast<std::ptrdiff_t>(start), out.end(), is_control, ' ');
    out += "\r\n";
}

}  // namespace

Connection::Connection(runtime::Shard& shard, std::unique_ptr<runtime::Stream> stream, Site& site)
    : shard_(shard), stream_(std::move(stream)), site_(site), options_(site.options), idle_since_(shard.now()) {}

Task<void> Connection::run(std::shared_ptr<Connection> self) {
    for (bool goes_on = co_await self->secure(); goes_on;) {
        goes_on = co_await self->serve_request();
        self->set_buffered(0);
        co_await runtime::yield(self->shard_);
    }
    self->close();
}

Task<bool> Connection::secure() {
    if (!options_.tls) co_return true;
    arm(options_.request_timeout);
    if (options_.accepts_plain_http) {
        std::uint8_t first = 0;
        Result<std::size_t> count = stream_->try_read_some({&first, 1});
        while (!count && count.error().code == Errc::would_block) {
            const Result<> readable = co_await stream_->wait_readable();
            if (!readable) co_return false;
            count = stream_->try_read_some({&first, 1});
        }
        if (count.value_or(0) == 0) co_return false;
        stream_ = std::make_unique<PeekedStream>(first, std::move(stream_));
        if (first != tls_handshake_record) co_return true;
    }
    has_tls_ = true;
    std::unique_ptr<runtime::TlsStream> secured = options_.tls->as_server(shard_, std::move(stream_));
    runtime::TlsStream& tls = *secured;
    stream_ = std::move(secured);
    const Result<> shaken = co_await tls.handshake();
    if (shaken) subject_ = tls.peer_subject();
    if (!shaken) log::debug("the HTTP listener: TLS with {}: {}", tls.peer().host, shaken.error().message);
    co_return shaken.has_value();
}

void Connection::close() {
    if (std::exchange(closed_, true)) return;
    shard_.timers().cancel(timer_);
    stream_->close();
}

void Connection::arm(runtime::Duration wait) {
    shard_.timers().cancel(timer_);
    if (closed_) return;
    timer_ = shard_.timers().add(runtime::after(shard_.now(), wait), [connection = weak_from_this()] {
        if (const auto self = connection.lock()) self->close();
    });
}

Task<bool> Connection::serve_request() {
    RequestParser parser(options_.max_head_bytes, options_.max_body_bytes);
    if (!co_await read_head(parser)) co_return false;
    auto handler = route(parser);
    if (handler && !parser.is_complete() && options_.max_body_bytes > 0) {
        if (!co_await read_body(parser)) co_return false;
        if (parser.rejection())
            handler = std::unexpected(reject(parser.rejection()->status, parser.rejection()->message));
    }
    Response response;
    if (handler) {
        parser.request().caller = {stream_->peer(), subject_,
                                   std::string(parser.request().header("authorization").value_or("")), has_tls_};
        arm(options_.handler_timeout);
        response = co_await (**handler)(parser.request());
    } else {
        response = std::move(handler).error();
    }
    const bool goes_on = co_await send(std::move(response), parser);
    if (!parser.is_complete()) co_await linger();
    co_return goes_on;
}

Task<bool> Connection::read_head(RequestParser& parser) {
    idle_since_ = shard_.now();
    arm(options_.idle_timeout);
    while (true) {
        if (!input_.empty()) {
            const bool has_begun = std::exchange(idle_since_, runtime::never) != runtime::never;
            input_.erase(0, parser.parse(input_));
            if (parser.has_head() || parser.rejection()) co_return true;
            if (has_begun) arm(options_.request_timeout);
        }
        if (!co_await read_some()) co_return false;
    }
}

Task<bool> Connection::read_body(RequestParser& parser) {
    if (parser.expects_continue() && input_.empty())
        if (!co_await write("HTTP/1.1 100 Continue\r\n\r\n")) co_return false;
    arm(options_.request_timeout);
    while (true) {
        input_.erase(0, parser.parse(input_));
        set_buffered(parser.request().body.size());
        if (site_.buffered_bytes > options_.max_buffered_bytes)
            parser.reject(503, "Too many large requests are in progress. Try again.");
        if (parser.is_complete() || parser.rejection()) co_return true;
        co_await runtime::yield(shard_);
        if (!co_await read_some()) co_return false;
    }
}

void Connection::set_buffered(std::size_t bytes) {
    site_.buffered_bytes = site_.buffered_bytes - std::exchange(buffered_bytes_, bytes) + bytes;
}

Result<std::size_t> Connection::read_available() {
    std::array<std::uint8_t, 16 * 1024> buffer;
    const Result<std::size_t> count = stream_->try_read_some(buffer);
    if (count) input_ += text_of(ByteView(buffer).first(*count));
    return count;
}

Task<bool> Connection::read_some() {
    while (!closed_) {
        const Result<std::size_t> count = read_available();
        if (count) co_return *count > 0;
        if (count.error().code != Errc::would_block) co_return false;
        const Result<> readable = co_await stream_->wait_readable();
        if (!readable) co_return false;
    }
    co_return false;
}

Response Connection::reject(unsigned status, std::string message) const {
    if (options_.make_rejection) return options_.make_rejection(status, std::move(message));
    return {.status = status, .body = std::move(message) + "\n"};
}

std::expected<const Handler*, Response> Connection::route(RequestParser& parser) const {
    if (parser.rejection()) return std::unexpected(reject(parser.rejection()->status, parser.rejection()->message));
    Request& request = parser.request();
    if (options_.browser_hosts)
        if (auto problem = foreign_host_problem(request, *options_.browser_hosts, site_.is_on_loopback))
            return std::unexpected(reject(403, std::move(*problem)));
    if (options_.rejects_foreign_sites)
        if (auto problem = foreign_origin_problem(request)) return std::unexpected(reject(403, std::move(*problem)));
    const Method method = request.method == Method::head ? Method::get : request.method;
    std::vector<std::string_view> allowed;
    for (const Route& route : site_.routes) {
        auto parameters = match_path(route.pattern, request.path);
        if (parameters && route.method == method) {
            request.parameters = std::move(*parameters);
            return &route.handler;
        }
        if (parameters) allowed.push_back(route.method == Method::get ? "GET, HEAD" : name_of(route.method));
    }
    if (!allowed.empty()) {
        Response response = reject(405, fmt::format("This path serves only {}.", fmt::join(allowed, ", ")));
        response.headers.emplace_back("Allow", fmt::format("{}", fmt::join(allowed, ", ")));
        return std::unexpected(std::move(response));
    }
    if (site_.others) return &site_.others;
    std::string message = "There is no such page. There are:";
    for (const Route& route : site_.routes) message += "\n" + route.pattern;
    return std::unexpected(reject(404, std::move(message)));
}

std::string Connection::format_head(const Response& response) const {
    std::string out = fmt::format("HTTP/1.1 {} {}\r\nDate: {}\r\n", response.status, reason_of(response.status),
                                  date(shard_.clock().wall_time()));
    append_header(out, "Content-Type", response.content_type);
    for (const auto& [name, value] : response.headers) append_header(out, name, value);
    for (const auto& [name, value] : options_.headers)
        if (!find_field(response.headers, name)) append_header(out, name, value);
    return out;
}

Task<bool> Connection::send(Response response, const RequestParser& parser) {
    std::string piece = std::move(response.body);
    bool more = response.next_piece || response.stream;
    const auto fill = [&] {
        while (more && response.next_piece && piece.size() < piece_bytes) more = response.next_piece(piece);
    };
    fill();
    const bool has_body = response.status != no_content && response.status != not_modified;
    const bool is_chunked = more && parser.accepts_chunks();
    const bool goes_on = parser.keeps_alive() && (is_chunked || !more);
    std::string out = format_head(response);
    if (is_chunked) out += "Transfer-Encoding: chunked\r\n";
    if (!more && has_body) out += fmt::format("Content-Length: {}\r\n", piece.size());
    if (!goes_on) out += "Connection: close\r\n";
    if (goes_on && !parser.accepts_chunks()) out += "Connection: keep-alive\r\n";
    out += "\r\n";
    if (parser.request().method == Method::head || !has_body) {
        if (!co_await write(out)) co_return false;
        co_return goes_on;
    }
    while (true) {
        if (is_chunked && !piece.empty()) out += fmt::format("{:x}\r\n{}\r\n", piece.size(), piece);
        if (is_chunked && !more) out += "0\r\n\r\n";
        if (!is_chunked) out += piece;
        if (!out.empty())
            if (!co_await write(out)) co_return false;
        if (!more) co_return goes_on;
        co_await runtime::yield(shard_);
        out.clear();
        piece.clear();
        fill();
        if (!response.stream) continue;
        if (has_client_left()) co_return false;
        arm(options_.handler_timeout);
        more = co_await response.stream->next(piece);
    }
}

bool Connection::has_client_left() {
    if (closed_) return true;
    if (input_.size() >= options_.max_head_bytes) return false;  // the next write will tell
    const Result<std::size_t> count = read_available();
    return count ? *count == 0 : count.error().code != Errc::would_block;
}

Task<bool> Connection::write(std::string_view text) {
    ByteView rest = bytes_of(text);
    arm(options_.request_timeout);
    while (!closed_) {
        const ByteView parts[] = {rest};
        const Result<std::size_t> count = stream_->try_write(parts);
        if (!count) co_return false;
        rest = rest.subspan(*count);
        if (rest.empty()) co_return true;
        arm(options_.request_timeout);
        const Result<> writable = co_await stream_->wait_writable();
        if (!writable) co_return false;
    }
    co_return false;
}

Task<void> Connection::linger() {
    arm(linger_time);
    for (bool more = true; more; input_.clear()) {
        more = co_await read_some();
        co_await runtime::yield(shard_);
    }
}

}  // namespace moldau::http
