// ShareFetch, versions 1 and 2: applies a member's acknowledgements, acquires records for it from the partitions of its
// session, and waits for up to MaxWaitMs if there are none. The acknowledgements come first, so that a fetch can use
// the locks that they free. The response waits until they are stored. MinBytes has no effect.

#include <algorithm>
#include <chrono>
#include <utility>

#include <moldau/api/security.h>

#include "security/quotas.h"
#include "share_call.h"
#include "share_handlers.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;
using protocol::ShareFetchRequest;
using protocol::ShareFetchResponse;
using runtime::Task;

constexpr std::int8_t record_limit_mode = 1;

/// Ends the wait of one fetch. On the connection's shard.
struct Alarm {
    explicit Alarm(runtime::Shard& shard) : signal(shard) {}
    void ring() {
        has_rung = true;
        signal.notify_all();
    }

    bool has_rung = false;
    runtime::Signal signal;
};

/// Waits for the alarm, the deadline or the end of the client's input.
Task<void> wait_for(Call& call, const std::shared_ptr<Alarm>& alarm, runtime::TimePoint deadline) {
    net::Peer& peer = *call.request.peer;
    if (alarm->has_rung || peer.input_has_ended) co_return;
    peer.on_input_end = [alarm] { alarm->ring(); };
    co_await alarm->signal.wait(deadline);
    peer.on_input_end = {};
}

struct FetchedPartition {
    share::SessionPartition partition;
    runtime::Shard* shard = nullptr;  ///< null if it cannot be read here
    std::shared_ptr<share::RecordWaiter> waiter{};
    share::Fetched fetched{};
};

/// Acquires the records of one request.
class Acquirer {
 public:
    Acquirer(Call& call, const share::SessionKey& session, const share::FetchDemand& demand)
        : call_(call), session_(session), demand_(demand), alarm_(std::make_shared<Alarm>(call.shard())) {}

    Task<std::vector<FetchedPartition>> run(std::span<const share::SessionPartition> partitions,
                                            runtime::TimePoint deadline) {
        const bool may_wait = deadline > call_.shard().now();
        for (const share::SessionPartition& partition : partitions) add(partition, may_wait);
        while (!call_.peer().input_has_ended) {
            alarm_->has_rung = false;
            for (runtime::Shard* shard : shards_)
                if (has_room() || std::ranges::any_of(entries_, is_unopened))
                    co_await runtime::run_on(call_.shard(), *shard, [this, shard] { return acquire_on(*shard); });
            if (!has_room() || !demand_.at_least_one || must_respond() || call_.shard().now() >= deadline) break;
            co_await wait_for(call_, alarm_, deadline);
            if (!alarm_->has_rung) break;
        }
        for (const FetchedPartition& entry : entries_)
            if (entry.waiter) entry.waiter->cancel();
        co_return std::move(entries_);
    }

 private:
    static bool is_unopened(const FetchedPartition& entry) { return entry.shard != nullptr && entry.partition.is_new; }
    bool has_room() const { return demand_.demand.max_records > 0 && demand_.max_bytes > 0; }

    /// Whether the client has to look for another leader, or has no partition here at all.
    bool must_respond() const {
        return shards_.empty() || std::ranges::any_of(entries_, [](const FetchedPartition& entry) {
                   return entry.fetched.error == ErrorCode::not_leader_or_follower;
               });
    }

    void add(const share::SessionPartition& partition, bool may_wait) {
        FetchedPartition& entry = entries_.emplace_back(FetchedPartition{.partition = partition});
        const auto located = locate_share_partition(call_, partition.name);
        if (!located) {
            entry.fetched.error = located.error();
            return;
        }
        entry.shard = *located;
        if (std::ranges::count(shards_, entry.shard) == 0) shards_.push_back(entry.shard);
        if (may_wait)
            entry.waiter = std::make_shared<share::RecordWaiter>(call_.shard(), [alarm = alarm_] { alarm->ring(); });
    }

    /// On `shard`.
    Task<void> acquire_on(runtime::Shard& shard) {
        node::SharePartitions& table = call_.shell.node.shares().partitions(shard);
        share::ShareKey key{.group = session_.group, .topic = {}, .partition = {}};
        for (FetchedPartition& entry : entries_) {
            if (entry.shard != &shard || (!has_room() && !entry.partition.is_new)) continue;
            std::tie(key.topic, key.partition) = entry.partition.name;
            const auto found = table.open(key, std::exchange(entry.partition.is_new, false));
            entry.fetched.error = found.error;
            if (!found.partition || !has_room()) continue;
            entry.fetched = co_await found.partition->fetch(demand_, entry.waiter);
            for (const share::AcquiredRange& range : entry.fetched.acquired) {
                demand_.demand.max_records -= range.end - range.first;
                demand_.at_least_one = false;
            }
            demand_.max_bytes -= std::min<std::size_t>(demand_.max_bytes, entry.fetched.size_bytes);
        }
    }

    Call& call_;
    const share::SessionKey& session_;
    share::FetchDemand demand_;  ///< the rest of it
    const std::shared_ptr<Alarm> alarm_;
    std::vector<FetchedPartition> entries_;
    std::vector<runtime::Shard*> shards_;  ///< in the order of their first partitions
};

net::Response refuse_share_fetch(const Call& call, const share::AckResult& refusal) {
    ShareFetchResponse response;
    response.error_code = refusal.error;
    if (!refusal.message.empty()) response.error_message = message_of(refusal);
    return encode_response(call.request, response);
}

share::AckResult check_share_fetch(const ShareFetchRequest& request, const Acknowledgements& acknowledgements) {
    if (request.is_renew_ack &&
        (request.max_wait_ms != 0 || request.min_bytes != 0 || request.max_bytes != 0 || request.max_records != 0))
        return {ErrorCode::invalid_request, "With IsRenewAck, MaxWaitMs, MinBytes, MaxBytes and MaxRecords must be 0."};
    if (request.share_acquire_mode < 0 || request.share_acquire_mode > record_limit_mode)
        return {ErrorCode::invalid_request, "ShareAcquireMode must be 0 or 1."};
    if (request.share_session_epoch == share::opening_epoch && !acknowledgements.empty())
        return {ErrorCode::invalid_request, "The request that opens a session cannot have acknowledgements."};
    return {};
}

std::expected<std::vector<share::SessionPartition>, ErrorCode> update_session(Call& call,
                                                                              const share::SessionKey& session,
                                                                              const ShareFetchRequest& request) {
    std::vector<share::TopicPartition> added;
    std::vector<share::TopicPartition> forgotten;
    for (const auto& topic : request.topics)
        for (const auto& partition : topic.partitions) added.emplace_back(topic.topic_id, partition.partition_index);
    for (const auto& topic : request.forgotten_topics_data)
        for (const PartitionIndex index : topic.partitions) forgotten.emplace_back(topic.topic_id, index);
    net::Peer& peer = *call.request.peer;
    // Only the listeners of controllers have another use for on_lost.
    if (request.share_session_epoch == share::opening_epoch)
        peer.on_lost = [&shell = call.shell, id = peer.id] { close_share_sessions(shell, id); };
    return call.shell.node.shares().sessions().with([&](share::Sessions& sessions) {
        return sessions.fetch(session, {request.share_session_epoch, peer.id, added, forgotten});
    });
}

/// Takes back the records that were acquired after the end of the connection had released the others.
void release_if_lost(Call& call, const share::SessionKey& session, std::vector<FetchedPartition>& partitions) {
    if (!call.peer().input_has_ended) return;
    close_share_sessions(call.shell, call.peer().id);
    if (call.shell.node.shares().sessions().with([&](share::Sessions& all) { return all.contains(session); })) return;
    for (FetchedPartition& entry : partitions)
        if (!std::exchange(entry.fetched, {}).acquired.empty())
            release_records(call.shell, session, entry.partition.name);
}

struct PartitionOutcome {
    share::Fetched fetched{};
    share::AckResult acknowledged{};
};

/// Returns the slices that the response refers to.
std::vector<net::FileSlice> fill_response(const Call& call,
                                          const std::map<share::TopicPartition, PartitionOutcome>& outcomes,
                                          ShareFetchResponse& response) {
    std::vector<net::FileSlice> slices;
    for (const auto& [name, outcome] : outcomes) {
        const auto& [fetched, acknowledged] = outcome;
        auto& partition = add_share_partition(response, name);
        partition.error_code = fetched.error;
        partition.error_message = message_of(share::AckResult{fetched.error});
        partition.acknowledge_error_code = acknowledged.error;
        partition.acknowledge_error_message = message_of(acknowledged);
        if (fetched.error == ErrorCode::not_leader_or_follower) add_share_leader(call, name, response, partition);
        partition.records = protocol::Records::borrow({});
        if (fetched.acquired.empty()) continue;
        partition.records = protocol::Records::external(static_cast<std::uint32_t>(slices.size()), fetched.size_bytes);
        slices.push_back({fetched.file, fetched.position, fetched.size_bytes});
        for (const share::AcquiredRange& range : fetched.acquired)
            partition.acquired_records.push_back({range.first, range.end - 1, range.count});
    }
    return slices;
}

}  // namespace

Answer<net::Response> share_fetch(Call& call, ShareFetchRequest& request) {
    const runtime::TimePoint begin = call.shard().now();
    const auto deadline = runtime::after(begin, std::chrono::milliseconds(std::max(request.max_wait_ms, 0)));
    const auto session = check_share_member(call, request.group_id, request.member_id);
    if (!session) co_return refuse_share_fetch(call, session.error());
    Acknowledgements acknowledgements(request.topics, false);
    if (const auto refusal = check_share_fetch(request, acknowledgements); refusal.error != ErrorCode::none)
        co_return refuse_share_fetch(call, refusal);
    const auto partitions = update_session(call, *session, request);
    // Free the request's memory before the wait, which may be long. Its ids borrow from the frame.
    request.group_id = request.member_id = std::nullopt;
    request.topics = {};
    request.forgotten_topics_data = {};
    call.request.frame = {};
    call.request.budget.release();
    if (!partitions) {
        // The wait keeps clients from repeating the request at once.
        const auto alarm = std::make_shared<Alarm>(call.shard());
        if (partitions.error() == ErrorCode::share_session_limit_reached) co_await wait_for(call, alarm, deadline);
        co_return refuse_share_fetch(call, {partitions.error()});
    }
    const bool closes = request.share_session_epoch == share::closing_epoch;
    acknowledgements.send(call, *session, request.is_renew_ack,
                          closes ? std::span(*partitions) : std::span<const share::SessionPartition>());

    std::int64_t max_bytes = std::min<std::int64_t>(request.max_bytes, call.shell.limits.max_fetch_bytes);
    std::optional<Meter> quota;
    if (!call.image().client_quotas.empty())
        quota = call.shell.security->quotas->find(call.image(), call.request, QuotaKind::fetched_bytes, begin);
    if (quota) {
        const bool is_in_debt = quota->charge(0, begin) > runtime::Duration::zero();
        max_bytes =
            is_in_debt ? 0 : std::min(max_bytes, static_cast<std::int64_t>(std::min(quota->capacity(), 1e15)) + 1);
    }
    const share::FetchDemand demand{.demand = {.member = session->member,
                                               .max_records = request.max_records,
                                               .batch_size = request.batch_size,
                                               .is_strict = request.share_acquire_mode == record_limit_mode},
                                    .max_bytes = static_cast<std::size_t>(std::max<std::int64_t>(max_bytes, 0))};
    std::vector<FetchedPartition> fetched;
    if (!closes) {
        Acquirer acquirer(call, *session, demand);
        fetched = co_await acquirer.run(*partitions, deadline);
    }
    const Acknowledgements::Results acknowledged = co_await acknowledgements.results();
    release_if_lost(call, *session, fetched);

    std::map<share::TopicPartition, PartitionOutcome> outcomes;
    double sent_bytes = 0;
    const runtime::TimePoint now = call.shard().now();
    for (FetchedPartition& entry : fetched) {
        if (entry.fetched.error == ErrorCode::none)
            call.request.peer->activity.on_read(entry.partition.name.first, 0, entry.fetched.size_bytes, now);
        sent_bytes += static_cast<double>(entry.fetched.size_bytes);
        const bool has_news = entry.fetched.error != ErrorCode::none || !entry.fetched.acquired.empty();
        if (has_news || request.share_session_epoch == share::opening_epoch)
            outcomes[entry.partition.name].fetched = std::move(entry.fetched);
    }
    for (const auto& [name, result] : acknowledged) outcomes[name].acknowledged = result;
    if (quota) throttle(call.request, quota->charge(sent_bytes, now), now);
    ShareFetchResponse response;
    response.acquisition_lock_timeout_ms = lock_duration_ms(call, session->group);
    std::vector<net::FileSlice> slices = fill_response(call, outcomes, response);
    co_return encode_response(call.request, response, std::move(slices));
}

}  // namespace moldau::api
