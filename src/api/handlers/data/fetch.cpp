// Fetch: committed records from many partitions, with sessions (KIP-227) and long polls.

#include <algorithm>
#include <chrono>
#include <iterator>
#include <limits>
#include <set>
#include <unordered_map>
#include <utility>

#include <moldau/api/security.h>
#include <moldau/base/log.h>
#include <moldau/node/brokers.h>
#include <moldau/protocol/messages/fetch.h>
#include <moldau/replication/partition.h>
#include <moldau/runtime/all.h>

#include "../../security/quotas.h"
#include "api_entry.h"
#include "empty_fetch.h"
#include "fetch_activity.h"
#include "handlers.h"
#include "leader_hints.h"
#include "partition_reads.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;
using protocol::FetchRequest;
using protocol::FetchResponse;
using replication::Isolation;
using replication::ReadOutcome;
using replication::ReadRequest;

constexpr std::int16_t first_version_with_storage_errors = 6;
constexpr std::int16_t first_version_with_racks = 11;  ///< KIP-392
constexpr std::int16_t first_version_with_topic_ids = 13;
constexpr std::int16_t first_version_with_replica_state = 15;
constexpr std::int16_t first_version_with_leaders = 16;  ///< KIP-951

/// For all brokers to learn of a new leader. A consumer that hears of it earlier may be sent back here, and
/// librdkafka's wait half a second after each error.
constexpr runtime::Duration time_to_move = std::chrono::milliseconds(50);

/// A leader without its lease serves only while its followers fetch, so it lets none of them wait longer.
constexpr std::int32_t max_wait_without_lease_ms = 100;

struct FetchAnswer {
    FetchResponse message;
    std::vector<net::FileSlice> slices;
    runtime::Duration busy{};  ///< spent on reading
};

/// Whether it is still worth waiting for records: not when the client sends no more, and so may be gone. Touched on the
/// shard of the session.
struct Patience {
    bool is_over = false;
    bool is_throttled = false;  ///< the session takes the request's changes, but nothing is read
    std::weak_ptr<FetchSession> waits_in;

    void end() {
        is_over = true;
        if (const auto session = waits_in.lock()) session->changed.notify_all();
    }
};

/// Returns the broker that fetches, or a negative number for a consumer.
NodeId fetching_replica(const FetchRequest& request, std::int16_t version) {
    return version >= first_version_with_replica_state ? request.replica_state.replica_id : request.replica_id;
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

/// One fetch being served, on the shard of its session.
class FetchOperation {
 public:
    FetchOperation(Shell& shell, const Call& call, FetchRequest& request, Patience& patience)
        : shell_(shell),
          call_(call),
          request_(request),
          version_(call.version()),
          patience_(patience),
          nearby_(is_follower() ? std::vector<NodeId>() : brokers_near(request.rack_id)) {}

    runtime::Task<FetchAnswer> run();

 private:
    struct Order {
        FetchEntry* entry;
        node::FoundPartition located;
        std::size_t replaced_bytes = 0;
        bool is_first_read = true;
    };

    /// Reads partitions of the calling shard, up to `left` bytes. Requires: their entries have waiters.
    std::vector<ReadOutcome> read_here(std::span<Order> orders, bool at_least_one, std::int64_t left);
    /// The same on their shard, as far as the response has room now.
    runtime::Task<std::vector<ReadOutcome>> read_on_shard(std::span<Order> orders, bool at_least_one);
    /// Returns how many of the first shards can be read together, because the response has room for all that they may
    /// return. At least one.
    std::size_t count_fitting(std::span<const std::vector<Order>> by_shard) const;
    /// Reads these shards at the same time. Returns true if some records were read that cannot be sent.
    runtime::Task<bool> read_together(std::span<std::vector<Order>> by_shard);
    /// Whether some that found no room are to be read again, since what took it cannot be sent.
    runtime::Task<bool> read_dirty();
    /// On the I/O pool, from where records that are not cached come.
    auto check(ReadOutcome outcome) const {
        return runtime::run_blocking(shell_.node.disk(), shell_.shard, [outcome = std::move(outcome)]() mutable {
            outcome.check();
            return std::move(outcome);
        });
    }
    void take(FetchEntry& entry, ReadOutcome outcome);
    void mark_if_settled(FetchEntry& entry, const ReadOutcome& outcome);
    node::FoundPartition locate(const FetchKey& key) const;
    NodeId replica() const { return fetching_replica(request_, version_); }
    bool is_follower() const { return replica().value() >= 0; }
    /// Where the records end that this reader may get: followers read what is not committed yet.
    Offset readable_end(const ReadOutcome& outcome) const {
        return is_follower() ? outcome.log_end : outcome.high_watermark;
    }
    /// The partition has records for this reader, but the read has returned none.
    bool lacks_records(const FetchEntry& entry, const ReadOutcome& outcome) const {
        return outcome.error == ErrorCode::none && !outcome.records && readable_end(outcome) > entry.fetch_offset;
    }
    bool may_read(std::string_view topic) const {
        if (is_follower())
            return shell_.authorizer.allows(call_.peer(), Operation::cluster_action, ResourceType::cluster,
                                            cluster_resource);
        return shell_.authorizer.allows(call_.peer(), Operation::read, ResourceType::topic, topic);
    }
    /// Returns the brokers in a consumer's rack, and none if this one is there, too.
    std::vector<NodeId> brokers_near(std::string_view rack) const;
    FetchResponse::LeaderIdAndEpoch current_leader(const FetchKey& key) const;
    ReadRequest read_request(const FetchEntry& entry) const;
    FetchAnswer answer(const FetchSessions::Begun& begun);
    /// Writes a line for each partition. Requires: the answer has no records.
    void log_reasons() const;
    /// To be read now: not read by this request yet, or changed since.
    bool is_pending(FetchEntry& entry) const { return entry.unread || !results_by_entry_.contains(&entry); }
    /// There was no partition to ask. As in Kafka the others are waited for all the same.
    static bool was_not_asked(const ReadOutcome& outcome) {
        return outcome.error == ErrorCode::unknown_topic_id || outcome.error == ErrorCode::unknown_topic_or_partition ||
               outcome.error == ErrorCode::topic_authorization_failed;
    }
    /// Kafka's are null where a partition was asked for no list, and empty where there was no partition to ask.
    static bool lists_aborted(const ReadOutcome& outcome) { return outcome.aborted || was_not_asked(outcome); }
    /// Whether fetch.min.bytes is reached. As in Apache Kafka, records count that the answer has no room for.
    bool enough() const {
        return must_answer_ || not_asked_ == session_->partitions.size() ||
               std::max(bytes_, readable_bytes_) >= std::clamp<std::int64_t>(request_.min_bytes, 0, budget_);
    }
    /// Another broker has begun to lead a partition while a consumer waited here.
    bool has_moved_away() const {
        return !is_follower() && std::ranges::any_of(results_by_entry_, [](const auto& each) {
            return each.second.error == ErrorCode::not_leader_or_follower ||
                   each.second.error == ErrorCode::fenced_leader_epoch;
        });
    }
    static std::int64_t readable_bytes(const FetchEntry& entry, const ReadOutcome& outcome) {
        return std::min(static_cast<std::int64_t>(outcome.readable_bytes), std::int64_t{std::max(entry.max_bytes, 0)});
    }

    Shell& shell_;
    const Call& call_;
    FetchRequest& request_;
    std::int16_t version_;
    Patience& patience_;
    const std::vector<NodeId> nearby_;
    std::shared_ptr<FetchSession> session_;
    std::unordered_map<FetchEntry*, ReadOutcome> results_by_entry_;
    std::vector<FetchEntry*> order_;   ///< in which the client named them: that of the answer
    std::size_t not_asked_ = 0;        ///< of the results
    std::int64_t bytes_ = 0;           ///< of the records in the answer
    std::int64_t readable_bytes_ = 0;  ///< of those that each partition could give alone
    std::int64_t budget_ = 0;
    bool must_answer_ = false;
};

runtime::Task<FetchAnswer> FetchOperation::run() {
    FetchSessions& sessions = sessions_for(shell_, call_, request_);
    const FetchSessions::Begun begun =
        sessions.begin(request_, version_ >= first_version_with_topic_ids, call_.peer().principal);
    if (begun.error != ErrorCode::none) {
        FetchAnswer refused;
        refused.message.error_code = begun.error;
        co_return refused;
    }
    session_ = begun.session;
    session_->in_use = true;
    // Partitions without news are not read, so they would report a revoked right late.
    const metadata::RawRecords& acls = shell_.node.view(shell_.shard).image->acls;
    if (!(session_->acls == acls))
        session_->partitions.for_each([this](FetchEntry& entry) { session_->partitions.mark_dirty(entry); });
    session_->acls = acls;
    if (is_follower()) session_->pulse->last = shell_.shard.now();
    // The session knows them now: who waits long need not keep them.
    request_.topics = {};
    request_.forgotten_topics_data = {};
    patience_.waits_in = session_;
    budget_ = std::min<std::int64_t>(std::max(request_.max_bytes, 0), shell_.limits.max_fetch_bytes);
    const auto deadline =
        runtime::after(shell_.shard.now(), std::chrono::milliseconds(std::max(request_.max_wait_ms, 0)));
    bool has_waited = false;
    runtime::Duration busy{};
    for (; !patience_.is_throttled; has_waited = true) {
        const runtime::TimePoint begin = shell_.shard.now();
        while (co_await read_dirty()) {
        }
        busy += shell_.shard.now() - begin;
        if (enough() || patience_.is_over || shell_.shard.now() >= deadline) break;
        if (session_->id == 0 && sessions.is_crowded()) break;
        if (std::ranges::any_of(session_->partitions.dirty(), [this](FetchEntry& entry) { return is_pending(entry); }))
            continue;  // something changed while other shards were read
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

runtime::Task<bool> FetchOperation::read_dirty() {
    // Those of one shard in one hop, in the order of the session within it, and the shard of the first before others:
    // what found no room is among the first of the next answer.
    std::vector<std::vector<Order>> by_shard;
    const auto of_shard = [&by_shard](const runtime::Shard& shard) -> std::vector<Order>& {
        const auto found = std::ranges::find_if(
            by_shard, [&shard](const auto& orders) { return &orders.front().located.partition->shard() == &shard; });
        return found == by_shard.end() ? by_shard.emplace_back() : *found;
    };
    std::vector<FetchEntry*> pending;
    for (FetchEntry& entry : session_->partitions.dirty())
        if (is_pending(entry)) pending.push_back(&entry);
    if (order_.empty()) order_.reserve(pending.size());
    for (FetchEntry* entry : pending) {
        entry->unread = false;
        std::size_t replaced_bytes = 0;
        const auto before = results_by_entry_.find(entry);
        const bool is_first_read = before == results_by_entry_.end();
        if (is_first_read) {
            order_.push_back(entry);
        } else {
            // It is read anew, with as much room.
            if (const auto records = std::exchange(before->second.records, std::nullopt)) {
                bytes_ -= static_cast<std::int64_t>(records->size_bytes);
                replaced_bytes = records->size_bytes;
            }
            readable_bytes_ -= readable_bytes(*entry, before->second);
            before->second.readable_bytes = 0;
        }
        node::FoundPartition located = locate(entry->key);
        if (located.partition) {
            std::vector<Order>& orders = of_shard(located.partition->shard());
            if (orders.empty() && by_shard.size() == 1) orders.reserve(pending.size());
            orders.push_back({entry, std::move(located), replaced_bytes, is_first_read});
        } else {
            take(*entry, ReadOutcome{.error = located.error});
        }
    }
    bool room_came_back = false;
    for (std::span rest(by_shard); !rest.empty();) {
        const std::size_t count = count_fitting(rest);
        if (co_await read_together(rest.first(count))) room_came_back = true;
        rest = rest.subspan(count);
    }
    if (!room_came_back) co_return false;
    bool is_again = false;
    for (FetchEntry* entry : pending)
        if (lacks_records(*entry, results_by_entry_.at(entry))) entry->unread = is_again = true;
    co_return is_again;
}

std::size_t FetchOperation::count_fitting(std::span<const std::vector<Order>> by_shard) const {
    std::int64_t room = budget_ - bytes_;
    for (std::size_t count = 0; count < by_shard.size(); ++count) {
        for (const Order& order : by_shard[count]) room -= std::max(order.entry->max_bytes, 0);
        if (room < 0) return std::max<std::size_t>(count, 1);
    }
    return by_shard.size();
}

std::vector<ReadOutcome> FetchOperation::read_here(std::span<Order> orders, bool at_least_one, std::int64_t left) {
    std::vector<ReadOutcome> outcomes;
    outcomes.reserve(orders.size());
    for (Order& order : orders) {
        ReadRequest wanted = read_request(*order.entry);
        wanted.max_bytes = static_cast<std::size_t>(
            std::clamp<std::int64_t>(order.entry->max_bytes, 0, std::max<std::int64_t>(left, 0)));
        wanted.at_least_one = at_least_one;
        wanted.replaced_bytes = order.replaced_bytes;
        if (std::exchange(order.is_first_read, false)) order.located.partition->count_fetch_request();
        outcomes.push_back(order.located.partition->read(wanted, order.entry->waiter));
        if (outcomes.back().records) {
            left -= static_cast<std::int64_t>(outcomes.back().records->size_bytes);
            at_least_one = false;
        }
    }
    return outcomes;
}

runtime::Task<std::vector<ReadOutcome>> FetchOperation::read_on_shard(std::span<Order> orders, bool at_least_one) {
    return runtime::call_on(
        shell_.shard, orders.front().located.partition->shard(),
        [this, orders, at_least_one, left = budget_ - bytes_] { return read_here(orders, at_least_one, left); });
}

runtime::Task<bool> FetchOperation::read_together(std::span<std::vector<Order>> by_shard) {
    for (std::vector<Order>& orders : by_shard)
        for (Order& order : orders) waiter_at(session_, *order.entry, order.located.partition);
    std::vector<std::vector<ReadOutcome>> outcomes;
    // Coroutines cost more than a read that finds no records, so the usual case needs none.
    if (by_shard.size() == 1 && &by_shard.front().front().located.partition->shard() == &shell_.shard) {
        outcomes.push_back(read_here(by_shard.front(), bytes_ == 0, budget_ - bytes_));
    } else {
        std::vector<runtime::Task<std::vector<ReadOutcome>>> reads;
        for (std::vector<Order>& orders : by_shard)
            reads.push_back(read_on_shard(orders, reads.empty() && bytes_ == 0));
        outcomes = co_await runtime::all(shell_.shard, std::move(reads));
    }
    bool room_came_back = false;
    for (std::size_t shard = 0; shard < by_shard.size(); ++shard) {
        for (std::size_t i = 0; i < by_shard[shard].size(); ++i) {
            Order& order = by_shard[shard][i];
            ReadOutcome& outcome = outcomes[shard][i];
            // The first batch of a response may exceed the limits (KIP-74). Only now is it known which one that is.
            if (shard > 0 && bytes_ == 0 && lacks_records(*order.entry, outcome))
                outcome = std::move((co_await read_on_shard({&order, 1}, true)).front());
            if (bytes_ > 0 && outcome.records && std::cmp_greater(outcome.records->size_bytes, budget_ - bytes_))
                outcome.records.reset();
            if (outcome.needs_check()) {
                const std::size_t wanted_bytes = outcome.records->size_bytes;
                outcome = co_await check(std::move(outcome));
                // No use to wait for more.
                if (outcome.records && outcome.records->size_bytes < wanted_bytes) must_answer_ = true;
                if (!outcome.records) room_came_back = true;
            }
            // Apache Kafka counts no other error of a read as a failure.
            if (const auto& partition = order.located.partition; outcome.error == ErrorCode::corrupt_message)
                partition->shard().post([partition] { partition->count_failed_fetch_request(); });
            take(*order.entry, std::move(outcome));
        }
    }
    co_return room_came_back;
}

void FetchOperation::take(FetchEntry& entry, ReadOutcome outcome) {
    const auto result = results_by_entry_.try_emplace(&entry).first;
    if (was_not_asked(result->second)) --not_asked_;
    if (outcome.records) bytes_ += static_cast<std::int64_t>(outcome.records->size_bytes);
    readable_bytes_ += readable_bytes(entry, outcome);
    if (was_not_asked(outcome)) {
        ++not_asked_;
    } else if (outcome.error != ErrorCode::none || outcome.diverging || outcome.later_segment_follows ||
               outcome.preferred_replica != no_node || outcome.wants_next_fetch) {
        // A slice ends with its segment: waiting would not make it longer.
        must_answer_ = true;
    }
    // DeleteRecords waits for the followers.
    if (is_follower() && entry.told_log_start && outcome.log_start > *entry.told_log_start) must_answer_ = true;
    result->second = std::move(outcome);
    mark_if_settled(entry, result->second);
}

// Each response repeats errors. The next request reads again what had records, whether or not they found room. A rising
// high watermark wakes no follower, so its partitions are also read again until all is committed.
void FetchOperation::mark_if_settled(FetchEntry& entry, const ReadOutcome& outcome) {
    const bool read_again = outcome.error != ErrorCode::none || outcome.records || outcome.diverging ||
                            outcome.preferred_replica != no_node || outcome.wants_next_fetch ||
                            readable_end(outcome) > std::min(entry.fetch_offset, outcome.high_watermark);
    // It may have changed while others were checked.
    if (!read_again && !entry.unread) session_->partitions.mark_clean(entry);
}

node::FoundPartition FetchOperation::locate(const FetchKey& key) const {
    const node::View& view = shell_.node.view(shell_.shard);
    node::FoundPartition located;
    const bool by_id = version_ >= first_version_with_topic_ids;
    const metadata::TopicPtr topic =
        by_id ? view.image->find_topic(key.topic_id) : view.image->find_topic(std::string_view(key.topic));
    if (by_id && !topic) {
        located.error = ErrorCode::unknown_topic_id;
        return located;
    }
    if (!may_read(topic ? std::string_view(topic->name) : std::string_view(key.topic))) {
        located.error = ErrorCode::topic_authorization_failed;  // also where there is none: strangers learn no names
        return located;
    }
    if (!topic) {
        located.error = ErrorCode::unknown_topic_or_partition;
        return located;
    }
    if (const metadata::Partition* registered = topic->partitions.find(key.partition);
        registered && is_follower() &&
        std::ranges::find(registered->replicas, replica()) == registered->replicas.end()) {
        located.error = ErrorCode::not_leader_or_follower;
        return located;
    }
    return view.find(*topic, key.partition, shell_.node.options().id);
}

std::vector<NodeId> FetchOperation::brokers_near(std::string_view rack) const {
    std::vector<NodeId> nearby;
    if (rack.empty() || !shell_.limits.is_rack_aware) return nearby;
    const metadata::Image& image = *shell_.node.view(shell_.shard).image;
    for (const node::ToldNode& broker : node::brokers_at(image, call_.peer().listener, node::Fenced::left_out)) {
        if (broker.rack != rack) continue;
        if (broker.id == shell_.node.options().id) return {};
        nearby.push_back(broker.id);
    }
    return nearby;
}

FetchResponse::LeaderIdAndEpoch FetchOperation::current_leader(const FetchKey& key) const {
    const node::View& view = shell_.node.view(shell_.shard);
    const metadata::TopicPtr topic = view.image->find_topic(key.topic_id);
    const metadata::Partition* known = topic ? topic->partitions.find(key.partition) : nullptr;
    if (known == nullptr) return {};
    return {.leader_id = known->leader, .leader_epoch = known->leader_epoch};
}

ReadRequest FetchOperation::read_request(const FetchEntry& entry) const {
    ReadRequest wanted{.offset = entry.fetch_offset,
                       .current_leader_epoch = entry.current_leader_epoch,
                       .last_fetched_epoch = entry.last_fetched_epoch};
    if (is_follower()) {
        wanted.follower = {.replica = replica(),
                           .broker_epoch = request_.replica_state.replica_epoch,
                           .pulse = session_->pulse,
                           .log_start = entry.log_start_offset,
                           .built_after = call_.peer().fetch_answered_at,
                           .durable_end = entry.durable_end,
                           .connection = call_.peer().id,
                           .number = call_.peer().fetches};
    } else {
        wanted.isolation = isolation_of(request_.isolation_level);
        wanted.may_follow = version_ >= first_version_with_racks;
        wanted.nearby = nearby_;
    }
    return wanted;
}

FetchAnswer FetchOperation::answer(const FetchSessions::Begun& begun) {
    FetchAnswer result;
    result.message.session_id = session_->id;
    auto& topics = result.message.responses;
    for (FetchEntry* entry : order_) {
        ReadOutcome& outcome = results_by_entry_[entry];
        if (is_follower() && outcome.error == ErrorCode::none && !outcome.diverging) {
            outcome.high_watermark = std::max(outcome.high_watermark, entry->waiter->high_watermark());
            mark_if_settled(*entry, outcome);
        }
        const bool changed =
            entry->told_high_watermark != outcome.high_watermark || entry->told_log_start != outcome.log_start;
        const bool told = !begun.incremental || outcome.error != ErrorCode::none || outcome.records ||
                          outcome.diverging || outcome.preferred_replica != no_node || changed;
        if (!told) continue;
        entry->told_high_watermark = outcome.high_watermark;
        entry->told_log_start = outcome.log_start;

        if (topics.empty() || topics.back().topic_id != entry->key.topic_id ||
            topics.back().topic != entry->key.topic) {
            auto& topic = topics.emplace_back();
            topic.topic_id = entry->key.topic_id;
            topic.topic = entry->key.topic;
        }
        auto& data = topics.back().partitions.emplace_back();
        data.partition_index = entry->key.partition;
        data.error_code = outcome.error;
        // Clients that are so old take KAFKA_STORAGE_ERROR for one that is final. This one they retry.
        if (version_ < first_version_with_storage_errors && outcome.error == ErrorCode::kafka_storage_error)
            data.error_code = ErrorCode::not_leader_or_follower;
        if (version_ >= first_version_with_leaders &&
            (outcome.error == ErrorCode::not_leader_or_follower || outcome.error == ErrorCode::fenced_leader_epoch)) {
            data.current_leader = current_leader(entry->key);
            // As in Kafka, followers get no address: they have the metadata.
            if (replica() < NodeId(0))
                add_leader_endpoint(result.message, *shell_.node.view(shell_.shard).image,
                                    data.current_leader.leader_id, call_.peer().listener);
        }
        data.high_watermark = outcome.high_watermark;
        data.last_stable_offset = outcome.last_stable_offset;
        data.log_start_offset = outcome.log_start;
        data.preferred_read_replica = outcome.preferred_replica;
        if (outcome.diverging)
            data.diverging_epoch = {.epoch = outcome.diverging->epoch, .end_offset = outcome.diverging->end_offset};
        if (!lists_aborted(outcome)) data.aborted_transactions.reset();
        if (outcome.aborted)
            for (const storage::AbortedTransaction& aborted : *outcome.aborted)
                data.aborted_transactions->push_back(
                    {.producer_id = aborted.producer_id, .first_offset = aborted.first_offset});
        if (outcome.records) {
            data.records = protocol::Records::external(static_cast<std::uint32_t>(result.slices.size()),
                                                       outcome.records->size_bytes);
            result.slices.push_back({outcome.records->file, outcome.records->position, outcome.records->size_bytes});
            if (entry->dirty) session_->partitions.move_to_back(*entry);
        } else {
            data.records = protocol::Records::borrow({});
        }
    }
    if (result.slices.empty() && log::enabled(log::Level::debug)) log_reasons();
    return result;
}

void FetchOperation::log_reasons() const {
    const metadata::Image& image = *shell_.node.view(shell_.shard).image;
    const net::Peer& peer = call_.peer();
    session_->partitions.for_each([&](FetchEntry& entry) {
        std::string topic = entry.key.topic;
        if (topic.empty()) {
            const metadata::TopicPtr known = image.find_topic(entry.key.topic_id);
            topic = known ? known->name : entry.key.topic_id.to_string();
        }
        const auto read = results_by_entry_.find(&entry);
        const ReadOutcome* outcome = read == results_by_entry_.end() ? nullptr : &read->second;
        log::debug("fetch of client '{}' at {}:{} from {}-{}: no records from offset {} on, high watermark {}: {}",
                   call_.request.client_id, peer.address.host, peer.address.port, topic, entry.key.partition,
                   entry.fetch_offset,
                   outcome ? outcome->high_watermark : entry.told_high_watermark.value_or(no_offset),
                   reason_for_no_records(entry, outcome));
    });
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

Answer<net::Response> fetch(Call& call, FetchRequest& request) {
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
    FetchAnswer answer = co_await (where == &call.shell ? run() : runtime::run_on(call.shard(), where->shard, run));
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
