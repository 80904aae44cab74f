// A member of a share group: one coroutine for its heartbeats, and one with a share session for each partition.

#include <algorithm>
#include <map>
#include <memory>
#include <set>

#include <fmt/format.h>

#include <moldau/protocol/messages/share_acknowledge.h>
#include <moldau/protocol/messages/share_fetch.h>
#include <moldau/protocol/messages/share_group_heartbeat.h>
#include <moldau/protocol/record.h>
#include <moldau/protocol/record_batch.h>

#include "coordinator_client.h"
#include "queue.h"

namespace moldau::sim {
namespace {

using protocol::ErrorCode;
using runtime::Task;
using std::chrono::milliseconds;

using AssignedPartitions = std::set<std::int32_t>;

/// Kafka's numbers.
enum class Verdict : std::int8_t { gap = 0, accept = 1, release = 2, reject = 3, renew = 4 };

/// Fetches at the leader of its home partition, also the other assigned partitions that this broker leads.
class ShareFetcher {
 public:
    ShareFetcher(Workload& workload, const runtime::World& world, Queue& queue, const std::string& name,
                 std::int32_t home, std::shared_ptr<const AssignedPartitions> assigned)
        : session_(workload, world, name, workload.simulation.split(name)),
          queue_(queue),
          name_(name),
          home_(home),
          assigned_(std::move(assigned)) {}

    Task<> run() {
        while (!queue_.is_over) {
            if (is_wanted()) {
                ++queue_.active;
                co_await run_session();
                --queue_.active;
            }
            co_await session_.pause(milliseconds(1), milliseconds(200));
        }
    }

 private:
    using Place = std::pair<std::int32_t, Offset>;  ///< with the partition
    struct Held {
        QueueModel::Record record;
        QueueModel::Delivery delivery;
        runtime::TimePoint locked_until;  ///< at least
        std::optional<Verdict> verdict{};
    };

    bool is_wanted() const { return !queue_.is_paused && !queue_.is_over && assigned_->contains(home_); }
    bool misbehaves(unsigned per_mille) {
        return !session_.workload().converging && session_.random().chance(per_mille);
    }
    runtime::TimePoint now() { return session_.workload().simulation.now(); }
    /// Leaves room for the drift of the broker's clock.
    runtime::TimePoint end_of_lock() const { return sent_at_ + queue_.lock_duration * 8 / 10; }
    void report(QueueModel::Broken broken) {
        if (!broken.empty()) session_.model().broken(std::move(broken));
    }

    Task<> run_session() {
        rpc_ = co_await session_.connect({queue_.topic.name, home_});
        // The late end of an earlier session with the same id may release this session's records.
        has_own_id_ = sessions_ == 0 || session_.random().chance(700);
        if (has_own_id_) ++sessions_;
        held_.clear();
        partitions_.clear();
        epoch_ = 0;
        bool goes_on = true;
        while (goes_on && is_wanted() && !misbehaves(10)) {
            if (misbehaves(15)) co_await session_.pause(milliseconds(0), 2 * queue_.lock_duration);
            const bool only_acknowledges = !held_.empty() && session_.random().chance(400);
            auto step = only_acknowledges ? acknowledge() : fetch();
            goes_on = co_await std::move(step);
            if (goes_on && queue_.has_foreign_releases && misbehaves(300)) goes_on = co_await release_foreign_record();
            if (!held_.empty()) co_await session_.pause(milliseconds(0), milliseconds(40));
        }
        if (goes_on && epoch_ > 0 && session_.random().chance(700)) {
            epoch_ = -1;
            co_await acknowledge();
        } else {
            rpc_->close(Errc::closed, "the member drops its session");
            session_.forget();
        }
    }

    std::optional<Verdict> draw_verdict(const Held& held, bool may_renew) {
        // These records are always released, so they reach the count limit.
        if (queue_.rules.has_dead_letters && held.record.id.number % 29 == 0) return Verdict::release;
        if (misbehaves(150)) return std::nullopt;
        if (may_renew && misbehaves(800)) return Verdict::renew;
        if (misbehaves(100)) return Verdict::release;
        return misbehaves(60) ? Verdict::reject : Verdict::accept;
    }

    template <class Topic>
    static auto& entry_for(Topic& topic, std::int32_t index) {
        for (auto& partition : topic.partitions)
            if (partition.partition_index.value() == index) return partition;
        topic.partitions.emplace_back().partition_index = PartitionIndex(index);
        return topic.partitions.back();
    }

    /// Fills the fields that both requests have, and notes the start of the exchange.
    template <class Request>
    void prepare(Request& request) {
        request.group_id = protocol::Text::borrow(queue_group);
        request.member_id = protocol::Text(fmt::format("{}-{}", name_, sessions_));
        request.share_session_epoch = epoch_;
        auto& topic = request.topics.emplace_back();
        topic.topic_id = session_.topic_id();
        for (auto& [place, held] : held_) {
            held.verdict = draw_verdict(held, request.is_renew_ack);
            if (!held.verdict) continue;
            if (held.verdict == Verdict::accept) queue_.model.accepting(held.record);
            if (held.verdict == Verdict::reject) queue_.model.rejecting(held.record);
            auto& batches = entry_for(topic, place.first).acknowledgement_batches;
            if (batches.empty() || batches.back().last_offset + 1 != place.second)
                batches.emplace_back().first_offset = place.second;
            batches.back().last_offset = place.second;
            batches.back().acknowledge_types.push_back(static_cast<std::int8_t>(*held.verdict));
        }
        sent_at_ = now();
        for (std::int32_t index = 0; index < queue_.topic.partitions; ++index)
            epochs_before_[index] = leader_epoch_of(index).value_or(no_leader_epoch);
    }

    std::optional<LeaderEpoch> leader_epoch_of(std::int32_t index) const {
        return queue_.leader_epoch_at(rpc_->peer_life(), {queue_.topic.name, index});
    }

    QueueModel::Exchange exchange_in(std::int32_t index) {
        return {rpc_->peer_life(), epochs_before_.at(index), leader_epoch_of(index).value_or(LeaderEpoch(INT32_MAX)),
                sent_at_, now()};
    }

    /// Returns whether the session has lasted. Then so have its locks, as long as they were granted.
    bool has_lasted(std::string_view request, ErrorCode error) {
        session_.judge(request, error, rpc_->peer_life(),
                       {ErrorCode::share_session_not_found, ErrorCode::invalid_share_session_epoch});
        if (error != ErrorCode::none) return false;
        ++epoch_;
        if (has_own_id_)
            for (const auto& [place, held] : held_)
                report(queue_.model.was_held(held.record, held.delivery, std::min(sent_at_, held.locked_until)));
        return true;
    }

    void settle(std::int32_t index, ErrorCode error) {
        // INVALID_REQUEST: a new leader epoch has not delivered the offset yet.
        session_.judge("share acknowledgement", error, rpc_->peer_life(),
                       {ErrorCode::invalid_record_state, ErrorCode::invalid_request});
        for (auto each = held_.begin(); each != held_.end();) {
            Held& held = each->second;
            const std::optional<Verdict> verdict =
                each->first.first == index ? std::exchange(held.verdict, {}) : std::nullopt;
            if (verdict == Verdict::renew && error == ErrorCode::none && now() < held.locked_until)
                held.locked_until = end_of_lock();
            if (error == ErrorCode::none && (verdict == Verdict::accept || verdict == Verdict::reject))
                queue_.model.confirmed(held.record, exchange_in(index));
            const bool stays = !verdict || (verdict == Verdict::renew && error == ErrorCode::none);
            each = stays ? std::next(each) : held_.erase(each);
        }
    }

    void check_all_settled() {
        if (std::ranges::any_of(held_, [](const auto& each) { return each.second.verdict.has_value(); }))
            report(fmt::format("queue: a response to {} leaves out an acknowledged partition", name_));
    }

    Task<bool> acknowledge() {
        protocol::ShareAcknowledgeRequest request;
        request.is_renew_ack = misbehaves(300);
        prepare(request);
        const bool renews = request.is_renew_ack;
        const auto answer = co_await session_.ask(rpc_, std::move(request));
        if (!answer || !has_lasted("share acknowledge", answer->message.error_code)) co_return false;
        for (const auto& topic : answer->message.responses)
            for (const auto& partition : topic.partitions)
                settle(partition.partition_index.value(), partition.error_code);
        check_all_settled();
        if (renews) co_await session_.pause(milliseconds(0), queue_.lock_duration * 3 / 4);
        co_return true;
    }

    /// Releases a record that another member may hold, as a member does whose lock has expired. It must have no effect.
    Task<bool> release_foreign_record() {
        const auto last = queue_.last_delivered.find(home_);
        if (!held_.empty() || last == queue_.last_delivered.end()) co_return true;
        protocol::ShareAcknowledgeRequest request;
        prepare(request);
        auto& batch = entry_for(request.topics[0], home_).acknowledgement_batches.emplace_back();
        batch.first_offset = batch.last_offset = last->second;
        batch.acknowledge_types.push_back(static_cast<std::int8_t>(Verdict::release));
        const auto answer = co_await session_.ask(rpc_, std::move(request));
        if (!answer) co_return false;
        co_return has_lasted("share acknowledge", answer->message.error_code);
    }

    Task<bool> fetch() {
        SimRandom& random = session_.random();
        protocol::ShareFetchRequest request;
        request.max_wait_ms = static_cast<std::int32_t>(held_.empty() ? random.between(100, 1'000) : random.below(50));
        request.max_bytes = random.chance(200) ? static_cast<std::int32_t>(random.between(1, 5'000)) : 1 << 20;
        request.max_records = static_cast<std::int32_t>(random.between(1, 20));
        request.batch_size = static_cast<std::int32_t>(random.between(1, 20));
        request.share_acquire_mode = random.coin() ? 1 : 0;
        const bool opens = epoch_ == 0;
        prepare(request);
        if (opens) partitions_ = random.coin() ? *assigned_ : AssignedPartitions{home_};
        for (const std::int32_t index : opens ? partitions_ : AssignedPartitions()) entry_for(request.topics[0], index);
        for (const std::int32_t index : std::exchange(forgotten_, {})) {
            if (opens) break;
            auto& topic = request.forgotten_topics_data.emplace_back();
            topic.topic_id = session_.topic_id();
            topic.partitions.emplace_back(index);
        }
        const auto answer = co_await session_.ask(rpc_, std::move(request));
        if (!answer || !has_lasted("share fetch", answer->message.error_code)) co_return false;
        bool is_at_leader = true;
        for (const auto& topic : answer->message.responses) {
            for (const auto& partition : topic.partitions) {
                const std::int32_t index = partition.partition_index.value();
                settle(index, partition.acknowledge_error_code);
                session_.judge("share records", partition.error_code, rpc_->peer_life());
                if (partition.error_code != ErrorCode::none) forgotten_.insert(index);
                if (partition.error_code != ErrorCode::none && index == home_) is_at_leader = false;
                take(partition);
            }
        }
        check_all_settled();
        co_return is_at_leader;
    }

    void take(const protocol::ShareFetchResponse::PartitionData& partition) {
        const std::int32_t index = partition.partition_index.value();
        std::map<Offset, RecordId> ids;
        protocol::BatchIterator batches(partition.records.view());
        for (protocol::BatchView batch; batches.next(batch);) {
            protocol::RecordIterator records(batch.records(), batch.count());
            for (protocol::RecordView record; records.next(record);)
                if (const auto payload = decode_payload(record.value.value_or(ByteView())))
                    ids[batch.base_offset() + record.offset_delta] = payload->id;
        }
        for (const auto& range : partition.acquired_records) {
            for (Offset offset = range.first_offset; offset <= range.last_offset; ++offset) {
                if (!ids.contains(offset))
                    return report(
                        fmt::format("queue: offset {} of partition {} is acquired without a record", offset, index));
                const Held held{
                    {index, offset, ids[offset]}, {exchange_in(index), range.delivery_count}, end_of_lock()};
                if (queue_.reads_committed)
                    report(session_.workload().transactions.read({queue_.topic.name, index}, held.record.id));
                report(queue_.model.delivered(held.record, held.delivery));
                held_.insert_or_assign({index, offset}, held);
                queue_.last_delivered[index] = offset;
                session_.workload().simulation.count(range.delivery_count == 1 ? "share deliveries"
                                                                               : "share redeliveries");
            }
        }
    }

    Session session_;
    Queue& queue_;
    const std::string name_;
    const std::int32_t home_;
    const std::shared_ptr<const AssignedPartitions> assigned_;
    unsigned sessions_ = 0;

    // Of the share session.
    std::shared_ptr<Rpc> rpc_;
    bool has_own_id_ = false;
    std::int32_t epoch_ = 0;
    AssignedPartitions partitions_;
    AssignedPartitions forgotten_;  ///< with the next fetch
    std::map<Place, Held> held_;

    // Of the request in flight.
    runtime::TimePoint sent_at_{};
    std::map<std::int32_t, LeaderEpoch> epochs_before_;
};

Task<> fetch_as_member(Workload& workload, runtime::World world, Queue& queue, std::string name, std::int32_t home,
                       std::shared_ptr<const AssignedPartitions> assigned) {
    ShareFetcher fetcher(workload, world, queue, name, home, std::move(assigned));
    co_await fetcher.run();
}

/// Sends heartbeats until the member leaves or is removed.
Task<> keep_membership(CoordinatorClient& coordinator, Queue& queue, std::string member, AssignedPartitions& assigned) {
    Session& session = coordinator.session();
    for (std::int32_t epoch = 0;;) {
        co_await coordinator.find();
        const bool leaves =
            queue.is_paused || queue.is_over || (!session.workload().converging && session.random().chance(10));
        protocol::ShareGroupHeartbeatRequest request{.group_id = protocol::Text::borrow(queue_group),
                                                     .member_id = protocol::Text(member),
                                                     .member_epoch = leaves ? -1 : epoch};
        // After a lost response the member asks for its whole assignment.
        request.subscribed_topic_names.emplace().emplace_back(queue.topic.name);
        const auto response = co_await coordinator.ask(
            std::move(request), "share heartbeat",
            +[](const protocol::ShareGroupHeartbeatResponse& each) { return each.error_code; },
            {ErrorCode::unknown_member_id, ErrorCode::fenced_member_epoch, ErrorCode::group_id_not_found});
        if (leaves || (response && response->error_code == ErrorCode::unknown_member_id)) co_return;
        if (response && response->error_code == ErrorCode::fenced_member_epoch) epoch = 0;
        if (!response || response->error_code != ErrorCode::none) {
            co_await session.pause(milliseconds(1), milliseconds(200));
            continue;
        }
        epoch = response->member_epoch;
        if (response->assignment) {
            assigned.clear();
            for (const auto& topic : response->assignment->topic_partitions)
                for (const PartitionIndex index : topic.partitions) assigned.insert(index.value());
        }
        const milliseconds interval(response->heartbeat_interval_ms);
        co_await session.pause(interval, interval);
    }
}

}  // namespace

Task<> be_queue_member(Workload& workload, runtime::World world, Queue& queue, std::uint32_t id) {
    const std::string name = fmt::format("worker{}", id);
    const auto assigned = std::make_shared<AssignedPartitions>();
    for (std::int32_t index = 0; index < queue.topic.partitions; ++index)
        runtime::spawn(world.shard(0),
                       fetch_as_member(workload, world, queue, fmt::format("{}-{}", name, index), index, assigned));
    CoordinatorClient coordinator(workload, world, name, std::string(queue_group), queue.topic.name);
    for (unsigned memberships = 0; !queue.is_over;) {
        if (!queue.is_paused) {
            ++queue.active;
            co_await keep_membership(coordinator, queue, fmt::format("{}-{}", name, ++memberships), *assigned);
            assigned->clear();
            --queue.active;
        }
        co_await coordinator.session().pause(milliseconds(1), milliseconds(500));
    }
}

}  // namespace moldau::sim
