#include "connection.h"

#include <algorithm>
#include <array>

#include <moldau/base/log.h>
#include <moldau/metrics/shard_metrics.h>
#include <moldau/net/request_header.h>
#include <moldau/protocol/messages/alter_user_scram_credentials.h>
#include <moldau/runtime/disk.h>

namespace moldau::net {

using runtime::never;
using runtime::Task;
using runtime::TimePoint;

namespace {

constexpr std::size_t read_scratch_bytes = 64 * 1024;
/// A slice of a file is sent in pieces of at most this size.
constexpr std::size_t file_piece_bytes = 128 * 1024;
/// Of a slice that is not in the page cache so much is loaded at once.
constexpr std::size_t max_loaded_bytes = 4 << 20;
constexpr std::size_t max_answer_parts = 64;
/// After so many reads, or writes, without a wait other connections have their turn.
constexpr unsigned reads_a_turn = 16;
constexpr unsigned sends_a_turn = 8;
/// After so many requests begun at once, or once they took so long.
constexpr unsigned requests_a_turn = 32;
constexpr runtime::Duration longest_turn = std::chrono::milliseconds(2);
/// In which a frame must have arrived while others wait for what it holds, however large it is.
constexpr std::size_t windows_a_frame = 30;
/// A node sends its first request as soon as it has connected.
constexpr runtime::Duration trial_time = std::chrono::seconds(2);

ConnectionLimits limits_of(const ServerOptions& options) {
    return {.max_request_bytes = options.max_request_bytes,
            .max_login_request_bytes = options.max_login_request_bytes,
            .max_requests_ahead = options.max_requests_ahead,
            .max_output_bytes = options.max_output_bytes};
}

std::unexpected<Error> file_is_short(const FileSlice& slice) {
    return fail(Errc::corrupt,
                fmt::format("a file ends at byte {}, but {} more were promised", slice.position, slice.size));
}

}  // namespace

ShardConnections::ShardConnections(runtime::Shard& on_shard, runtime::Disk& on_disk, Service& by_service,
                                   const ServerOptions& with, std::size_t budget_bytes)
    : shard(on_shard),
      disk(on_disk),
      service(by_service),
      options(with),
      limits(limits_of(with)),
      budget(budget_bytes),
      node_budget(budget_bytes / 4),
      login_budget(budget_bytes / 4),
      node_login_budget(budget_bytes / 4),
      gate(on_shard),
      read_scratch(read_scratch_bytes),
      write_scratch(file_piece_bytes) {
    for (RequestBudget* each : {&budget, &node_budget, &login_budget, &node_login_budget}) {
        each->on_change([this] {
            for (const auto& [id, connection] : paused) connection->on_budget_change();
        });
    }
}

bool ShardConnections::is_budget_wanted(bool by_nodes) const {
    return std::ranges::any_of(paused, [by_nodes](const auto& each) {
        return each.second->is_node() == by_nodes && each.second->waits_for_budget();
    });
}

void Connection::start(std::shared_ptr<ShardConnections> shared, std::unique_ptr<runtime::Stream> stream, Peer peer,
                       Admission admission) {
    auto hold = shared->gate.enter();
    if (!hold || shared->is_draining) return admission.on_end();  // the server stops
    auto& shard = shared->shard;
    const auto self = std::make_shared<Connection>(std::move(shared), std::move(stream), std::move(peer),
                                                   std::move(hold), std::move(admission));
    runtime::spawn(shard, self->read_loop(self));
    runtime::spawn(shard, self->write_loop(self));
}

Connection::Connection(std::shared_ptr<ShardConnections> shared, std::unique_ptr<runtime::Stream> stream, Peer peer,
                       runtime::Gate::Hold hold, Admission admission)
    : shared_(std::move(shared)),
      stream_(std::move(stream)),
      peer_(std::move(peer)),
      core_(shared_->limits, shared_->budget, shared_->service),
      hold_(std::move(hold)),
      admission_(std::move(admission)),
      reader_wake_(shared_->shard),
      writer_wake_(shared_->shard),
      can_send_file_(shared_->options.min_send_file_bytes > 0),
      last_read_(shared_->shard.now()),
      last_write_(last_read_) {
    shared_->open.emplace(peer_.id, this);
    shared_->shard.metrics().connections.raise();
    if (admission_.has_moved()) {
        stay_a_while();
        return;
    }
    if (shared_->service.kind_of(peer_.listener) == ListenerKind::clients_only) {
        stream_->use_client_buffers();
    } else {
        core_.await_first_header();
    }
    if (!admission_.exceeded_limit.empty()) trial_end_ = last_read_ + trial_time;
    shared_->shard.metrics().connections_opened.add();
    ++shared_->shard.metrics().listeners[peer_.listener].opened;
    log::debug("connection {} of {}:{} on {} begins", peer_.id, peer_.address.host, peer_.address.port, peer_.listener);
}

Connection::~Connection() {
    close("its shard ends");
    if (admission_.on_end) admission_.on_end();
}

void Connection::close(std::string_view reason) {
    if (closed_) return;
    std::string line =
        fmt::format("connection {} of {}:{} on {} is closed: {}", peer_.id, peer_.address.host, peer_.address.port,
                    peer_.listener, core_.was_refused() ? core_.end_reason() : reason);
    if (!core_.was_refused()) {
        log::debug("{}", line);
    } else if (const auto admitted = shared_->refusals.admit(shared_->shard.now(), std::move(line))) {
        log::info("{}", *admitted);
    }
    count_end();
    if (core_.was_refused()) shared_->shard.metrics().connections_refused.add();
    leave_shard(reason);
    tell_input_end();
    stream_->close();
}

void Connection::leave_shard(std::string_view reason) {
    closed_ = true;
    shared_->shard.metrics().connections.lower();
    shared_->open.erase(peer_.id);
    shared_->paused.erase(peer_.id);
    shared_->shard.timers().cancel(timer_);
    shared_->shard.timers().cancel(resume_timer_);
    core_.end_input(reason);
    reader_wake_.notify_all();
    writer_wake_.notify_all();
}

void Connection::reject() {
    refuse(admission_.exceeded_limit);
}

void Connection::refuse(std::string_view reason) {
    core_.refuse(reason);
    close(reason);
}

Task<void> Connection::open() {
    runtime::Shard& shard = shared_->shard;
    if (const Service::Holdup holdup = shared_->service.on_connection(peer_); holdup.time > runtime::Duration::zero()) {
        const TimePoint end = shard.now() + holdup.time;
        while (core_.input_is_open() && shard.now() < end) co_await reader_wake_.wait(end);
        if (!holdup.refusal.empty()) refuse(holdup.refusal);
        if (!core_.input_is_open()) co_return;
    }
    login_end_ = runtime::after(shard.now(), shared_->options.max_login_time);
    Result<std::optional<std::string>> subject;
    if (admission_.tls) {
        std::unique_ptr<runtime::TlsStream> secured = admission_.tls->as_server(shard, std::move(stream_));
        runtime::TlsStream& tls = *secured;
        stream_ = std::move(secured);
        arm_timer();
        const Result<> shaken = co_await tls.handshake();
        // Probes of load balancers and of the controller connect and leave.
        if (!shaken && shaken.error().code != Errc::invalid) close(shaken.error().message);
        if (closed_) co_return;
        if (shaken) {
            subject = tls.peer_subject();
        } else {
            shard.metrics().tls_failures.add();
            subject = std::unexpected(shaken.error());
        }
    }
    if (const Result<> known = shared_->service.identify(peer_, subject); !known)
        co_return refuse(known.error().message);
    if (peer_.framing == Framing::requests) login_end_ = never;
    follow_service(shard.now());
}

void Connection::choose_budget() {
    if (core_.framing() != Framing::requests) {
        const bool is_for_clients = shared_->service.kind_of(peer_.listener) == ListenerKind::clients_only;
        return core_.use_budget(is_for_clients ? shared_->login_budget : shared_->node_login_budget);
    }
    core_.use_budget(is_node_ ? shared_->node_budget : shared_->budget);
}

void Connection::follow_service(TimePoint now) {
    if (peer_.framing != core_.framing()) {
        core_.set_framing(peer_.framing);
        if (peer_.framing == Framing::requests) login_end_ = never;
        choose_budget();
    }
    if (peer_.paused_until <= now || is_throttled_ || is_draining_ || closed_) return;
    is_throttled_ = true;
    shared_->shard.metrics().throttled.add(peer_.paused_until - now);
    resume_timer_ = shared_->shard.timers().add(peer_.paused_until, [this] { resume(); });
}

void Connection::resume() {
    const auto self = shared_from_this();
    shared_->shard.timers().cancel(std::exchange(resume_timer_, {}));
    is_throttled_ = false;
    follow_service(shared_->shard.now());
    begin_requests();
    wake_reader();
}

void Connection::drain() {
    is_draining_ = true;
    if (is_throttled_) resume();
    core_.end_input("the server stops");
    tell_input_end();
    reader_wake_.notify_all();
    writer_wake_.notify_all();
}

Task<void> Connection::read_loop(std::shared_ptr<Connection> /*self*/) {
    runtime::Shard& shard = shared_->shard;
    bool may_have_more = admission_.has_moved();
    unsigned reads = 0;
    if (!admission_.has_moved()) co_await open();
    while (core_.input_is_open()) {
        if (!core_.wants_read() || (is_throttled_ && !core_.is_inside_frame())) {
            reader_paused_ = true;
            shared_->paused.emplace(peer_.id, this);
            co_await reader_wake_.wait();
            shared_->paused.erase(peer_.id);
            reader_paused_ = false;
            last_read_ = shard.now();
            window_ = {};  // what we did not read is not the peer's fault
            continue;
        }
        if (!may_have_more) {
            watch_frame();
            arm_timer();
            const Result<> readable = co_await stream_->wait_readable();
            if (!readable) close(readable.error().message);
            may_have_more = true;
            reads = 0;
            continue;
        }
        const bool is_leaving = is_chosen_to_move();
        if (is_leaving && !core_.is_inside_frame()) {
            co_await move_away();
            if (closed_) co_return;
            continue;
        }
        const MutableBytes target = core_.read_target(shared_->read_scratch.bytes(), is_leaving);
        const Result<std::size_t> count = stream_->try_read_some(target);
        if (!count) {
            if (count.error().code == Errc::invalid) refuse("TLS: " + count.error().message);
            if (count.error().code != Errc::would_block) close(count.error().message);
            may_have_more = false;
            continue;
        }
        if (*count == 0) {
            core_.end_input("the peer ended it");
            break;
        }
        may_have_more = *count == target.size();
        last_read_ = shard.now();
        core_.on_read(target.first(*count));
        if (core_.awaits_first_header()) classify_peer();
        count_received(*count);
        begin_requests();
        if (++reads % reads_a_turn == 0) co_await runtime::yield(shard);
    }
    tell_input_end();
    writer_wake_.notify_all();  // it closes when all is answered
}

void Connection::classify_peer() {
    const std::optional<Request> header = core_.take_first_header();
    if (!header) return;
    is_node_ = is_from_node(*header, shared_->service.kind_of(peer_.listener));
    if (is_node_) {
        trial_end_ = never;
        choose_budget();
        admission_.on_node();
    } else if (admission_.exceeded_limit.empty()) {
        stream_->use_client_buffers();
    } else {
        reject();
    }
}

void Connection::count_received(std::size_t bytes) {
    uncounted_bytes_ += bytes;
    if (core_.awaits_first_header()) return;
    metrics::ShardMetrics& metrics = shared_->shard.metrics();
    (is_node_ ? metrics.node_received_bytes : metrics.received_bytes).add(std::exchange(uncounted_bytes_, 0));
}

void Connection::tell_input_end() {
    if (std::exchange(peer_.input_has_ended, true)) return;
    if (peer_.on_input_end) std::exchange(peer_.on_input_end, {})();
    if (peer_.on_lost) std::exchange(peer_.on_lost, {})();
}

void Connection::begin_requests() {
    if (beginning_ || begins_later_) return;
    beginning_ = true;
    const TimePoint begin = shared_->shard.now();
    TimePoint now = begin;
    for (unsigned begun = 0; !closed_ && !is_throttled_; ++begun) {
        if (begun > 0) now = shared_->shard.now();
        if (begun == requests_a_turn || now - begin > longest_turn) {
            begins_later_ = true;
            shared_->shard.post([self = shared_from_this()] {
                self->begins_later_ = false;
                self->begin_requests();
                self->wake_reader();
            });
            break;
        }
        auto next = core_.next_request();
        peer_.has_next_request = core_.has_waiting_request();
        if (peer_.has_next_request && peer_.on_next_request) std::exchange(peer_.on_next_request, {})();
        if (!next) break;
        if (const std::string reason = revocation(); !reason.empty()) {
            refuse(reason);
            break;
        }
        next->request.peer = &peer_;
        peer_.activity.on_request(next->request.client_id, now);
        const Begun request{.sequence = next->sequence, .at = now, .api_key = next->request.api_key};
        shared_->service.serve(std::move(next->request), [self = shared_from_this(), request](Response answer) {
            self->on_answer(request, std::move(answer));
        });
        follow_service(now);
    }
    beginning_ = false;
}

void Connection::on_answer(const Begun& request, Response answer) {
    const TimePoint now = shared_->shard.now();
    metrics::ShardMetrics& metrics = shared_->shard.metrics();
    metrics.requests.record(request.api_key, now - request.at);
    if (answer.error_code != 0) metrics.request_errors.add(request.api_key, answer.error_code);
    if (closed_) return;
    if (!core_.has_output()) last_write_ = now;
    follow_service(now);
    // A user who deletes the own account still learns the outcome.
    if (request.api_key != protocol::AlterUserScramCredentialsRequest::api_key)
        if (std::string reason = revocation(); !reason.empty())
            answer = {.pieces = {}, .close = true, .close_reason = std::move(reason)};
    core_.on_answer(request.sequence, std::move(answer));
    begin_requests();
    if (core_.has_output() || !core_.input_is_open()) writer_wake_.notify_all();
    wake_reader();
}

std::string Connection::revocation() {
    return peer_.has_revocable_login ? shared_->service.revocation(peer_) : std::string();
}

void Connection::wake_reader() {
    if (reader_paused_ && (core_.wants_read() || !core_.input_is_open())) reader_wake_.notify_all();
}

void Connection::on_budget_change() {
    wake_reader();
}

Task<void> Connection::write_loop(std::shared_ptr<Connection> /*self*/) {
    unsigned sends = 0;
    while (!closed_ && !core_.is_finished()) {
        if (!core_.has_output()) {
            arm_timer();
            co_await writer_wake_.wait();
            continue;
        }
        const Result<Sent> outcome = send_output();
        if (!outcome) {
            close(outcome.error().message);
        } else if (*outcome == Sent::nothing_fits) {
            arm_timer();
            const Result<> writable = co_await stream_->wait_writable();
            if (!writable) close(writable.error().message);
        } else if (*outcome == Sent::first_slice_is_cold) {
            const FileSlice slice = std::get<FileSlice>(core_.output(0));
            const std::size_t size = std::min<std::size_t>(slice.size, max_loaded_bytes);
            const Result<> loaded = co_await runtime::run_blocking(
                shared_->disk, shared_->shard, [slice, size] { return slice.file->load(slice.position, size); });
            if (loaded)
                loaded_bytes_ = size;
            else
                close(loaded.error().message);
        } else {
            begin_requests();
            wake_reader();
            const auto* next = core_.has_output() ? std::get_if<FileSlice>(&core_.output(0)) : nullptr;
            // Hundreds of clients may get the same large response at once, and other requests must not wait for all.
            if (next != nullptr && next->holds_memory) {
                co_await runtime::next_slice(shared_->shard);
            } else if (++sends % sends_a_turn == 0) {
                co_await runtime::yield(shared_->shard);
            }
        }
    }
    close(core_.end_reason());
}

Result<Connection::Sent> Connection::sent(std::size_t bytes) {
    if (bytes == 0) return Sent::nothing_fits;
    last_write_ = shared_->shard.now();
    metrics::ShardMetrics& metrics = shared_->shard.metrics();
    (is_node_ ? metrics.node_sent_bytes : metrics.sent_bytes).add(bytes);
    loaded_bytes_ -= std::min(loaded_bytes_, bytes);
    core_.on_written(bytes);
    return Sent::some;
}

bool Connection::wants_send_file(const FileSlice& slice) const {
    return can_send_file_ && slice.size >= shared_->options.min_send_file_bytes && slice.file->descriptor() >= 0;
}

Result<Connection::Sent> Connection::send_output() {
    if (const auto* slice = std::get_if<FileSlice>(&core_.output(0)); slice != nullptr && wants_send_file(*slice)) {
        auto outcome = send_from_file(*slice);
        if (outcome || outcome.error().code != Errc::unsupported) return outcome;
        can_send_file_ = false;
    }
    return send_gathered();
}

Result<Connection::Sent> Connection::send_from_file(const FileSlice& slice) {
    std::size_t size = std::min<std::size_t>(slice.size, file_piece_bytes);
    if (loaded_bytes_ > 0) {
        size = std::min(size, loaded_bytes_);
    } else {
        // Sending would wait for the device: ask at both ends of the piece whether it is at hand.
        for (const std::uint64_t position : {slice.position, slice.position + size - 1}) {
            std::uint8_t byte = 0;
            const auto count = slice.file->try_read_at({&byte, 1}, position);
            if (!count && count.error().code == Errc::would_block) return Sent::first_slice_is_cold;
            if (!count) return std::unexpected(count.error());
            if (*count == 0) return file_is_short(slice);
        }
    }
    MOLDAU_TRY(count, stream_->try_send_file(*slice.file, slice.position, size));
    return sent(count);
}

Result<Connection::Sent> Connection::send_gathered() {
    // Otherwise the slices would be read in vain while TLS still holds the last ones.
    MOLDAU_TRY(has_room, stream_->try_flush());
    if (!has_room) return Sent::nothing_fits;
    std::array<ByteView, max_answer_parts> parts;
    std::size_t count = 0;
    MutableBytes scratch = shared_->write_scratch.bytes();
    for (std::size_t i = 0; i < core_.output_pieces() && count < parts.size(); ++i) {
        if (const auto* bytes = std::get_if<Bytes>(&core_.output(i))) {
            parts[count++] = i == 0 ? core_.first_output_bytes() : ByteView(*bytes);
            continue;
        }
        const auto& slice = std::get<FileSlice>(core_.output(i));
        if (i > 0 && wants_send_file(slice)) break;
        const bool is_loaded = i == 0 && loaded_bytes_ > 0;
        const MutableBytes into =
            scratch.first(std::min<std::size_t>(scratch.size(), is_loaded ? loaded_bytes_ : slice.size));
        if (into.empty()) break;
        const Result<std::size_t> read =
            is_loaded ? slice.file->read_at(into, slice.position) : slice.file->try_read_at(into, slice.position);
        if (!read && read.error().code == Errc::would_block) {
            if (count == 0) return Sent::first_slice_is_cold;
            break;
        }
        if (!read) return std::unexpected(read.error());
        if (*read == 0) return file_is_short(slice);
        parts[count++] = into.first(*read);
        scratch = scratch.subspan(*read);
        if (*read < slice.size) break;
    }
    MOLDAU_TRY(written, stream_->try_write(std::span(parts).first(count)));
    return sent(written);
}

void Connection::watch_frame() {
    const ConnectionCore::Arriving now = core_.arriving();
    const ServerOptions& options = shared_->options;
    const std::size_t least = std::max(options.min_frame_progress_bytes, now.of / windows_a_frame);
    if (now.frame == window_.at_begin.frame && now.bytes - window_.at_begin.bytes < least) return;
    window_ = {now, now.frame == 0 ? never : runtime::after(shared_->shard.now(), options.slow_frame_window)};
}

TimePoint Connection::deadline() const {
    const ServerOptions& options = shared_->options;
    const bool reads = !reader_paused_ && core_.input_is_open();
    TimePoint next = never;
    if (core_.has_output()) next = runtime::after(last_write_, options.max_idle);
    if (reads && core_.is_inside_frame())
        return std::min({next, runtime::after(last_read_, options.max_frame_pause), window_.end});
    if (!reads || core_.has_output() || core_.has_requests_in_flight()) return next;
    return runtime::after(std::max(last_read_, last_write_), options.max_idle);
}

std::string_view Connection::overdue() const {
    const ServerOptions& options = shared_->options;
    const TimePoint now = shared_->shard.now();
    if (core_.has_output() && now >= runtime::after(last_write_, options.max_idle))
        return "the peer does not read its answers";
    if (!core_.is_inside_frame()) return "it was idle for connections.max.idle.ms";
    if (now >= runtime::after(last_read_, options.max_frame_pause)) return "a request has stopped arriving";
    if (core_.arriving().frame == window_.at_begin.frame && shared_->is_budget_wanted(is_node_))
        return "a request arrives slowly, and others wait for the memory that it holds";
    return {};
}

void Connection::arm_timer() {
    // At whole seconds, so that an idle shard wakes once for all its connections.
    if (peer_.has_revocable_login && login_check_at_ == never)
        login_check_at_ = std::chrono::floor<std::chrono::seconds>(shared_->shard.now()) + std::chrono::seconds(1);
    const TimePoint next = std::min({deadline(), trial_end_, login_end_, login_check_at_});
    if (closed_ || next >= timer_.deadline) return;
    runtime::TimerQueue& timers = shared_->shard.timers();
    timers.cancel(timer_);
    timer_ = timers.add(next, [this] { on_timer(); });
}

void Connection::on_timer() {
    timer_ = {};
    if (shared_->shard.now() >= trial_end_) return reject();
    if (shared_->shard.now() >= login_end_)
        return refuse("it has not finished TLS and the login within moldau.login.timeout.ms");
    login_check_at_ = never;
    if (const std::string reason = revocation(); !reason.empty()) return refuse(reason);
    if (shared_->shard.now() >= deadline()) {
        if (const std::string_view reason = overdue(); !reason.empty()) return close(reason);
        // Nobody waits for what it holds: it has another window.
        window_ = {};
        watch_frame();
    }
    arm_timer();
}

}  // namespace moldau::net
