#include <array>
#include <map>

#include <moldau/metrics/shard_metrics.h>
#include <moldau/net/client.h>
#include <moldau/protocol/api_table.h>
#include <moldau/protocol/messages/sasl_authenticate.h>
#include <moldau/protocol/messages/sasl_handshake.h>
#include <moldau/runtime/endpoint_text.h>
#include <moldau/runtime/tls.h>

#include "fifo.h"
#include "frames.h"
#include "login.h"

namespace moldau::net {

using runtime::Endpoint;
using runtime::Shard;
using runtime::Task;
using runtime::TimePoint;

namespace {

constexpr std::size_t max_request_parts = 64;

/// For the renewal of a session, which may wait behind a long request.
constexpr runtime::Duration renewal_timeout = std::chrono::minutes(10);

/// Returns `stream` under TLS.
Task<Result<std::unique_ptr<runtime::TlsStream>>> secure(runtime::Tls& tls, Shard& shard,
                                                         std::unique_ptr<runtime::Stream> stream, std::string host,
                                                         TimePoint deadline) {
    std::unique_ptr<runtime::TlsStream> secured = tls.as_client(shard, std::move(stream), host);
    const auto timer = shard.timers().add(deadline, [&stream = *secured] { stream.close(); });
    Result<> shaken = co_await secured->handshake();
    if (!shard.timers().cancel(timer)) co_return fail(Errc::timed_out, "the handshake has not ended in time");
    if (!shaken) co_return std::unexpected(std::move(shaken).error());
    co_return secured;
}

/// Errc::closed of connect() would mean that no process listens.
std::unexpected<Error> setup_failure(std::string_view step, const Endpoint& endpoint, const Error& error) {
    return fail(error.code == Errc::closed ? Errc::io : error.code,
                fmt::format("{} {}: {}", step, to_text(endpoint), error.message));
}

}  // namespace

struct Client::State : std::enable_shared_from_this<Client::State> {
    using Done = runtime::Handler<Result<Buffer>>;

    /// Who waits is held by the timer, as in Signal: the waiting coroutine owns this state, and both would keep each
    /// other alive past the end of the shard.
    struct Call {
        bool is_answered;          // else it ends when it has left the outbox
        std::weak_ptr<Done> done;  // gone once its deadline has passed: the answer is dropped
        runtime::TimerQueue::Id timer;
    };
    using Calls = std::map<std::int32_t, Call>;
    struct Request {
        std::int32_t correlation_id;
        Bytes frame;
        bool is_login = false;
    };

    State(Shard& on_shard, std::unique_ptr<runtime::Stream> connected, runtime::Stream& plain, ClientOptions with)
        : shard(on_shard),
          stream(std::move(connected)),
          socket(plain),
          options(std::move(with)),
          writer_wake(on_shard) {}
    ~State() { close("the client is gone"); }

    static Task<void> read_loop(std::shared_ptr<State> self);
    static Task<void> write_loop(std::shared_ptr<State> self);

    /// Fills `into`; false when the connection has ended.
    Task<bool> read_exactly(MutableBytes into);
    /// Returns the number of bytes read without waiting. Closes the connection at its end or on an error.
    std::size_t read_some(MutableBytes into);
    /// Completes with the answer, or with nothing where none comes. `body` is copied before the first wait.
    static Task<Result<Buffer>> transact(std::shared_ptr<State> self, std::int16_t api_key, std::int16_t version,
                                         ByteView body, TimePoint deadline, bool is_answered);
    static Task<Result<Answer>> exchange_for_login(std::shared_ptr<State> self, std::int16_t api_key,
                                                   std::int16_t version, Bytes body, TimePoint deadline);
    /// Other requests wait meanwhile, in their order.
    static Task<Result<>> log_in(std::shared_ptr<State> self, TimePoint deadline);
    static Task<void> renew_session(std::shared_ptr<State> self);
    void add_call(Request request, TimePoint deadline, bool is_answered, Done done);
    void on_deadline(std::int32_t correlation_id);
    void on_sent(std::int32_t correlation_id);
    void on_answer(Buffer frame);
    void end_call(Calls::iterator call, Buffer answer);
    /// Tells who waits for the call, if anybody still does.
    void complete(Call& call, Result<Buffer> result);
    void complete(Done done, Result<Buffer> result);
    void close(std::string_view reason);

    Shard& shard;
    std::unique_ptr<runtime::Stream> stream;
    runtime::Stream& socket;  // `stream`, or the one below its TLS
    std::array<std::uint8_t, 8192> read_buffer{};  // one read takes a small response together with its size
    ByteView unread;                               // of read_buffer
    bool may_have_more = false;                    // the last read filled its target
    const ClientOptions options;
    bool closed = false;
    std::string why_closed;
    std::int32_t next_correlation_id = 0;
    Calls calls;
    Fifo<Request> outbox;
    std::size_t first_sent = 0;  // bytes of the outbox's first
    runtime::Signal writer_wake;

    std::string host;
    std::optional<std::string> peer_subject;
    TimePoint renew_at = runtime::never;
    bool is_logging_in = false;
    Fifo<Request> held;  // until the login has ended
};

void Client::State::complete(Done done, Result<Buffer> result) {
    // Who waits may destroy the client: not under the feet of who completes.
    shard.post([done = std::move(done), result = std::move(result)]() mutable { std::move(done)(std::move(result)); });
}

void Client::State::complete(Call& call, Result<Buffer> result) {
    if (const auto waiting = call.done.lock()) {
        Done done;
        done.swap(*waiting);  // its assignment copies (Boost 1.81)
        complete(std::move(done), std::move(result));
    }
    shard.timers().cancel(std::exchange(call.timer, {}));
}

void Client::State::close(std::string_view reason) {
    if (closed) return;
    closed = true;
    why_closed = fmt::format("connection to {}: {}", to_text(stream->peer()), reason);
    if (calls.empty()) socket.set_reset_on_close(false);
    stream->close();
    writer_wake.notify_all();
    for (auto& [id, call] : std::exchange(calls, {})) complete(call, fail(Errc::closed, why_closed));
}

Task<Result<Buffer>> Client::State::transact(std::shared_ptr<State> self, std::int16_t api_key, std::int16_t version,
                                             ByteView body, TimePoint deadline, bool is_answered) {
    if (protocol::find_api(api_key) == nullptr)
        co_return fail(Errc::unsupported, fmt::format("there is no API of key {}", api_key));
    const std::int32_t correlation_id = self->next_correlation_id++;
    Request request{
        correlation_id, encode_request(api_key, version, correlation_id, self->options.client_id, body),
        api_key == protocol::SaslHandshakeRequest::api_key || api_key == protocol::SaslAuthenticateRequest::api_key};
    co_return co_await runtime::async<Result<Buffer>>(
        [self, request = std::move(request), deadline, is_answered](Done done) mutable {
            self->add_call(std::move(request), deadline, is_answered, std::move(done));
        });
}

void Client::State::add_call(Request request, TimePoint deadline, bool is_answered, Done done) {
    if (closed) return complete(std::move(done), fail(Errc::closed, why_closed));
    if (calls.size() >= options.max_calls_in_flight)
        return complete(std::move(done), fail(Errc::would_block, "too many calls are under way"));
    const std::int32_t id = request.correlation_id;
    const auto waiting = std::make_shared<Done>(std::move(done));
    const auto timer = shard.timers().add(deadline, [this, id, waiting] { on_deadline(id); });
    calls.emplace(id, Call{is_answered, waiting, timer});
    if (renew_at != runtime::never && !is_logging_in && shard.now() >= renew_at) {
        is_logging_in = true;
        shard.post([self = shared_from_this()] { runtime::spawn(self->shard, renew_session(self)); });
    }
    (is_logging_in && !request.is_login ? held : outbox).push(std::move(request));
    writer_wake.notify_all();
}

Task<Result<Answer>> Client::State::exchange_for_login(std::shared_ptr<State> self, std::int16_t api_key,
                                                       std::int16_t version, Bytes body, TimePoint deadline) {
    MOLDAU_CO_TRY(frame, co_await transact(self, api_key, version, body, deadline, true));
    co_return skip_response_header(std::move(frame), api_key, version);
}

Task<Result<>> Client::State::log_in(std::shared_ptr<State> self, TimePoint deadline) {
    self->is_logging_in = true;
    Exchange exchange = [self, deadline](std::int16_t api_key, std::int16_t version, Bytes body) {
        return exchange_for_login(self, api_key, version, std::move(body), deadline);
    };
    MOLDAU_CO_TRY(lifetime,
                  co_await net::log_in(self->shard, std::move(exchange), self->options.credentials, self->host));
    // Requests that are sent just before the renewal may wait behind others, and must begin before the session ends.
    self->renew_at =
        lifetime > runtime::Duration::zero() ? runtime::after(self->shard.now(), lifetime / 2) : runtime::never;
    self->is_logging_in = false;
    while (!self->held.empty()) self->outbox.push(self->held.pop());
    self->writer_wake.notify_all();
    co_return Result<>{};
}

Task<void> Client::State::renew_session(std::shared_ptr<State> self) {
    const Result<> renewed = co_await log_in(self, self->shard.now() + renewal_timeout);
    if (!renewed) self->close(renewed.error().message);
}

void Client::State::on_deadline(std::int32_t correlation_id) {
    Call& call = calls.at(correlation_id);
    const std::string_view what = call.is_answered ? "no answer from" : "nothing was taken by";
    complete(call, fail(Errc::timed_out, fmt::format("{} {} in time", what, to_text(stream->peer()))));
}

void Client::State::on_sent(std::int32_t correlation_id) {
    const auto call = calls.find(correlation_id);
    if (call == calls.end() || call->second.is_answered) return;
    end_call(call, Buffer());
}

void Client::State::end_call(Calls::iterator call, Buffer answer) {
    Call ended = std::move(call->second);
    calls.erase(call);
    complete(ended, std::move(answer));
}

void Client::State::on_answer(Buffer frame) {
    const auto call = calls.find(load_big_endian<std::int32_t>(frame.data()));
    if (call == calls.end() || !call->second.is_answered) return close("it sent a response that matches no request");
    end_call(call, std::move(frame));
}

Task<bool> Client::State::read_exactly(MutableBytes into) {
    while (!into.empty()) {
        if (!unread.empty()) {
            const std::size_t count = std::min(into.size(), unread.size());
            std::ranges::copy(unread.first(count), into.begin());
            unread = unread.subspan(count);
            into = into.subspan(count);
        } else if (!std::exchange(may_have_more, true)) {
            const Result<> readable = co_await stream->wait_readable();
            if (!readable) close(readable.error().message);
        } else if (into.size() >= read_buffer.size()) {
            into = into.subspan(read_some(into));
        } else {
            unread = ByteView(read_buffer).first(read_some(read_buffer));
        }
        if (closed) co_return false;
    }
    co_return true;
}

std::size_t Client::State::read_some(MutableBytes into) {
    const Result<std::size_t> count = stream->try_read_some(into);
    may_have_more = count.value_or(0) == into.size();
    if (count && *count == 0) close("the peer ended it");
    if (!count && count.error().code != Errc::would_block) close(count.error().message);
    shard.metrics().node_received_bytes.add(count.value_or(0));
    if (options.is_quorum_link) shard.metrics().quorum_received_bytes.add(count.value_or(0));
    return count.value_or(0);
}

Task<void> Client::State::read_loop(std::shared_ptr<State> self) {
    while (!self->closed) {
        std::array<std::uint8_t, 4> prefix{};
        const bool has_prefix = co_await self->read_exactly(prefix);
        if (!has_prefix) break;
        const auto size = load_big_endian<std::int32_t>(prefix.data());
        if (size < 4 || static_cast<std::size_t>(size) > self->options.max_answer_bytes) {
            self->close(fmt::format("an answer of {} bytes was announced; at most {} are read", size,
                                    self->options.max_answer_bytes));
            break;
        }
        Buffer frame(static_cast<std::size_t>(size));
        const bool has_frame = co_await self->read_exactly(frame.bytes());
        if (has_frame) self->on_answer(std::move(frame));
    }
}

Task<void> Client::State::write_loop(std::shared_ptr<State> self) {
    while (!self->closed) {
        if (self->outbox.empty()) {
            co_await self->writer_wake.wait();
            continue;
        }
        std::array<ByteView, max_request_parts> parts;
        const std::size_t count = std::min(parts.size(), self->outbox.size());
        for (std::size_t i = 0; i < count; ++i) parts[i] = self->outbox[i].frame;
        parts[0] = parts[0].subspan(self->first_sent);
        const Result<std::size_t> written = self->stream->try_write(std::span(parts).first(count));
        if (!written) {
            self->close(written.error().message);
            break;
        }
        self->shard.metrics().node_sent_bytes.add(*written);
        if (self->options.is_quorum_link) self->shard.metrics().quorum_sent_bytes.add(*written);
        self->first_sent += *written;
        while (!self->outbox.empty() && self->first_sent >= self->outbox.front().frame.size()) {
            const Request sent = self->outbox.pop();
            self->first_sent -= sent.frame.size();
            self->on_sent(sent.correlation_id);
        }
        if (*written > 0) continue;
        // A peer that reads nothing ends by the deadlines of those who call.
        const Result<> writable = co_await self->stream->wait_writable();
        if (!writable) self->close(writable.error().message);
    }
}

Client::Client(std::shared_ptr<State> state) : state_(std::move(state)) {}

Client::~Client() {
    close();
}

Task<Result<std::unique_ptr<Client>>> Client::connect(runtime::Transport& transport, Shard& shard, Endpoint endpoint,
                                                      ClientOptions options, TimePoint deadline) {
    auto stream = co_await transport.connect(shard, endpoint, deadline, options.first_address);
    if (!stream) co_return std::unexpected(std::move(stream).error());
    // Otherwise the system delivers a request after its sender has given up or died, as soon as a cut link returns.
    runtime::Stream& socket = **stream;
    socket.set_reset_on_close(true);
    std::optional<std::string> subject;
    if (options.credentials.tls) {
        auto secured = co_await secure(*options.credentials.tls, shard, std::move(*stream), endpoint.host, deadline);
        if (!secured) co_return setup_failure("TLS with", endpoint, secured.error());
        subject = (*secured)->peer_subject();
        *stream = std::move(*secured);
    }
    const auto state = std::make_shared<State>(shard, std::move(*stream), socket, std::move(options));
    state->host = endpoint.host;
    state->peer_subject = std::move(subject);
    runtime::spawn(shard, State::read_loop(state));
    runtime::spawn(shard, State::write_loop(state));
    std::unique_ptr<Client> client(new Client(state));
    if (state->options.credentials.login) {
        const Result<> logged_in = co_await State::log_in(state, deadline);
        if (!logged_in) co_return setup_failure("login at", endpoint, logged_in.error());
    }
    co_return client;
}

Task<Result<Answer>> Client::call(std::int16_t api_key, std::int16_t version, ByteView body, TimePoint deadline) {
    // The coroutine keeps the state, so that the client may be destroyed while it waits.
    Result<Buffer> frame = co_await State::transact(state_, api_key, version, body, deadline, true);
    if (!frame) co_return std::unexpected(std::move(frame).error());
    co_return skip_response_header(std::move(*frame), api_key, version);
}

Task<Result<>> Client::send(std::int16_t api_key, std::int16_t version, ByteView body, TimePoint deadline) {
    MOLDAU_CO_CHECK(co_await State::transact(state_, api_key, version, body, deadline, false));
    co_return Result<>();
}

const Endpoint& Client::peer() const {
    return state_->stream->peer();
}

const std::optional<std::string>& Client::peer_subject() const {
    return state_->peer_subject;
}

bool Client::is_open() const {
    return !state_->closed;
}

void Client::close() {
    state_->close("it was closed here");
}

}  // namespace moldau::net
