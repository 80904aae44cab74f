// Fetch: committed records from many partitions, with sessions (KIP-227) and long polls.

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include <moldau/api/security.h>

#include "../../security/quotas.h"
#include "api_entry.h"
#include "fetch_activity.h"
#include "fetch_operation.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;
using protocol::FetchRequest;
using protocol::FetchResponse;

/// For all brokers to learn of a new leader. A consumer that hears of it earlier may be sent back here, and
/// librdkafka's wait half a second after each error.
constexpr runtime::Duration time_to_move = std::chrono::milliseconds(50);

/// A leader without its lease serves only while its followers fetch, so it lets none of them wait longer.
constexpr std::int32_t max_wait_without_lease_ms = 100;

/// Long waits end at multiples of this time, so that a shard wakes once for many idle clients.
constexpr std::chrono::milliseconds wait_granularity{8};
constexpr std::chrono::milliseconds least_rounded_wait = 32 * wait_granularity;

runtime::TimePoint end_of_wait(runtime::TimePoint now, std::int32_t max_wait_ms) {
    const std::chrono::milliseconds wait(std::max(max_wait_ms, 0));
    const runtime::TimePoint end = runtime::after(now, wait);
    if (wait < least_rounded_wait) return end;
    return runtime::after(end, wait_granularity - end.time_since_epoch() % wait_granularity);
}

/// A replica id alone proves nothing. On the shard of `shell`.
bool is_trusted_follower(Shell& shell, const Call& call, const FetchRequest& request) {
    return fetching_replica(request, call.version()).value() >= 0 &&
           shell.authorizer.allows_quietly(call.peer(), Operation::cluster_action, ResourceType::cluster,
                                           cluster_resource);
}

FetchSessions& sessions_for(Shell& shell, const Call& call, const FetchRequest& request) {
    return is_trusted_follower(shell, call, request) ? shell.follower_sessions : shell.consumer_sessions;
}

/// The quotas of one Fetch, on the connection's shard. Followers have none.
class FetchQuotas {
 public:
    FetchQuotas(Call& call, const FetchRequest& request) : call_(call), begin_(call.shard().now()) {
        if (call.image().client_quotas.empty() || is_trusted_follower(call.shell, call, request)) return;
        bytes_ = call.shell.security->quotas->find(call.image(), call.request, QuotaKind::fetched_bytes, begin_);
        time_ = call.shell.security->quotas->find(call.image(), call.request, QuotaKind::request_time, begin_);
    }

    /// Limits the request's size. Returns false if the client is over its quota already.
    bool admit(FetchRequest& request) {
        if (!bytes_) return true;
        request.max_bytes = static_cast<std::int32_t>(std::min<double>(request.max_bytes, bytes_->capacity()));
        const runtime::Duration debt = bytes_->charge(0, begin_);
        throttle(call_.request, debt, begin_);
        return debt == runtime::Duration::zero();
    }

    void charge(const FetchAnswer& answer) {
        if (!bytes_ && !time_) return;
        const runtime::TimePoint now = call_.shard().now();
        double size = 0;
        for (const net::FileSlice& slice : answer.slices) size += static_cast<double>(slice.size);
        if (bytes_) throttle(call_.request, bytes_->charge(size, now), now);
        if (time_) {
            const runtime::Duration pause = time_->charge(std::chrono::duration<double>(answer.busy).count(), now);
            throttle(call_.request, std::min(pause, call_.shell.security->quotas->window()), now);
        }
    }

 private:
    Call& call_;
    const runtime::TimePoint begin_;
    std::optional<Meter> bytes_;
    std::optional<Meter> time_;
};

/// Each partition of a fetch keeps a copy of its topic's name, and no topic has a name of half this size.
bool names_oversized_topic(const FetchRequest& request) {
    constexpr std::size_t max_name_bytes = 512;
    return std::ranges::any_of(request.topics, [](const auto& each) { return each.topic.view().size() > max_name_bytes; });
}

/// The frame goes before the wait, which may be long: nothing of the request borrows from it any more.
void release_frame(Call& call, FetchRequest& request) {
    for (auto& topic : request.topics) topic.topic = topic.topic.owned();
    for (auto& topic : request.forgotten_topics_data) topic.topic = topic.topic.owned();
    request.cluster_id.reset();
    request.rack_id = request.rack_id.owned();
    call.request.frame = {};
    call.request.budget.release();
}

/// A follower's session needs fewer hops on the shard of its partitions, if they share one.
Shell& shell_for_new_session(Call& call, const FetchRequest& request) {
    Shell& usual = call.shell.on_shard(call.shell.session_shard);
    if (!is_trusted_follower(call.shell, call, request)) return usual;
    const node::View& view = call.shell.node.view(call.shard());
    std::set<unsigned> shards;
    for (const auto& asked : request.topics) {
        const metadata::TopicPtr topic = view.image->find_topic(asked.topic_id);
        if (!topic) continue;
        for (const auto& each : asked.partitions)
            if (const auto found = view.find(*topic, each.partition, call.shell.node.options().id); found.partition)
                shards.insert(found.partition->shard().index());
    }
    return shards.size() == 1 ? call.shell.on_shard(*shards.begin()) : usual;
}

runtime::Task<FetchAnswer> run_fetch(Shell& shell, Call& call, FetchRequest& request, Patience& patience) {
    FetchOperation operation(shell, call, request, patience);
    co_return co_await operation.run();
}

}  // namespace

runtime::Task<FetchAnswer> FetchOperation::run() {
    FetchSessions& sessions = sessions_for(shell_, call_, request_);
    const net::Peer& peer = call_.peer();
    // Which replica a consumer should prefer changes without news of the partition.
    const bool may_repeat = !is_follower() && nearby_.empty();
    const FetchSessions::Begun begun =
        may_repeat ? sessions.begin_or_repeat(request_, version_, peer.principal, peer.id)
                   : sessions.begin(request_, version_ >= first_fetch_with_topic_ids, peer.principal);
    if (begun.error != ErrorCode::none) {
        FetchAnswer refused;
        refused.message.error_code = begun.error;
        co_return refused;
    }
    session_ = begun.session;
    session_->in_use = true;
    // Partitions without news are not read, so they would report a revoked right late.
    const metadata::RawRecords& acls = shell_.node.view(shell_.shard).image->acls;
    if (!(session_->acls == acls) || session_->groups != peer.groups)
        session_->partitions.for_each([this](FetchEntry& entry) { session_->partitions.mark_dirty(entry); });
    session_->acls = acls;
    session_->groups = peer.groups;
    if (is_follower()) session_->pulse->last = shell_.shard.now();
    // The session knows them now: who waits long need not keep them.
    request_.topics = {};
    request_.forgotten_topics_data = {};
    patience_.waits_in = session_;
    budget_ = std::min<std::int64_t>(std::max(request_.max_bytes, 0), shell_.limits.max_fetch_bytes);
    const runtime::TimePoint deadline = end_of_wait(shell_.shard.now(), request_.max_wait_ms);
    bool has_waited = false;
    runtime::Duration busy{};
    for (; !patience_.is_throttled; has_waited = true) {
        runtime::TimePoint now = shell_.shard.now();
        if (!session_->partitions.dirty().empty()) {
            while (co_await read_dirty()) {
            }
            const runtime::TimePoint begin = std::exchange(now, shell_.shard.now());
            busy += now - begin;
        }
        if (enough() || patience_.is_over || now >= deadline) break;
        if (session_->id == 0 && sessions.is_crowded()) break;
        if (std::ranges::any_of(session_->partitions.dirty(), [this](FetchEntry& entry) { return is_pending(entry); }))
            continue;  // something changed while other shards were read
        if (may_repeat && !begun.incremental && session_->id == 0 && session_->partitions.repeated().empty())
            sessions.remember(session_, peer.id);
        if (!co_await session_->changed.wait(deadline)) break;
    }
    if (has_waited && has_moved_away() && !patience_.is_over)
        co_await runtime::sleep_until(shell_.shard, runtime::after(shell_.shard.now(), time_to_move));
    session_->in_use = false;
    session_->last_used = shell_.shard.now();
    FetchAnswer result = answer(begun);
    result.busy = busy;
    co_return result;
}

Answer<net::Response> fetch(Call& call, FetchRequest& request) {
    if (names_oversized_topic(request)) {
        FetchResponse refusal;
        refusal.error_code = ErrorCode::invalid_request;
        co_return encode_response(call.request, refusal);
    }
    release_frame(call, request);
    FetchQuotas quotas(call, request);
    const bool is_admitted = quotas.admit(request);
    if (!is_admitted && FetchSessions::ends_session(request)) co_return encode_response(call.request, FetchResponse());
    // A session's requests may come over any connection; it is served, and ended, where it lives.
    Shell* where = &call.shell;
    if (request.session_id > 0)
        where = &call.shell.on_shard(FetchSessions::shard_of(request.session_id, call.shell.shard_count()));
    if (where != &call.shell && FetchSessions::ends_session(request)) {
        co_await runtime::call_on(call.shard(), where->shard, [where, &call, &request] {
            sessions_for(*where, call, request).end(request.session_id, call.peer().principal);
        });
        where = &call.shell.on_shard(call.shell.session_shard);
    }
    if (request.session_epoch == 0 && request.session_id == 0) where = &shell_for_new_session(call, request);
    const auto patience = std::make_shared<Patience>();
    net::Peer& peer = *call.request.peer;
    ++peer.fetches;
    patience->is_over = peer.input_has_ended;
    patience->is_throttled = !is_admitted;
    const auto end_wait = [patience, where] { where->shard.post([patience] { patience->end(); }); };
    peer.on_input_end = end_wait;
    if (fetching_replica(request, call.version()).value() >= 0) {  // its next request is ReportSynced
        if (peer.has_next_request) patience->is_over = true;
        peer.on_next_request = end_wait;
        if (call.shell.node.lacks_lease(call.shard()))
            request.max_wait_ms = std::min(request.max_wait_ms, max_wait_without_lease_ms);
    }
    const auto run = [where, &call, &request, &patience] { return run_fetch(*where, call, request, *patience); };
    auto fetching = where == &call.shell ? run() : runtime::run_on(call.shard(), where->shard, run);
    FetchAnswer answer = co_await std::move(fetching);
    peer.on_input_end = {};
    peer.on_next_request = {};
    peer.fetch_answered_at = call.shard().now();
    quotas.charge(answer);
    if (fetching_replica(request, call.version()).value() < 0) note_fetch(call, request, answer.message);
    co_return encode_response(call.request, answer.message, std::move(answer.slices));
}

void serve_fetch(Shell& shell, net::Request request, runtime::Handler<net::Response> done) {
    serve<protocol::FetchRequest, fetch>(shell, std::move(request), std::move(done));
}

}  // namespace moldau::api
