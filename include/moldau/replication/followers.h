#pragma once
// What a leader knows of the other replicas of its partition: how far each has copied the log, which of them are in
// sync, and the change of that set that the controller was asked for. Pure; owned by the partition, on its shard.

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include <moldau/base/ids.h>
#include <moldau/protocol/error_code.h>
#include <moldau/runtime/time.h>

namespace moldau::replication {

/// A partition's replicas, as the metadata has them.
struct Assignment {
    LeaderEpoch leader_epoch{0};
    std::int32_t partition_epoch = 0;
    NodeId leader = no_node;
    std::vector<NodeId> replicas = {};
    std::vector<NodeId> isr = {};
    /// Replicas that a move is adding. 0 once the controller regards a replica outside `isr` as able to lead, because
    /// it then relies on a high watermark that stands still.
    std::size_t awaited_replicas = 0;
};

/// Brokers that may join the in-sync replicas: alive, and not about to stop.
using ActiveBrokers = std::map<NodeId, BrokerEpoch>;

/// When a follower's fetch session was used last. A session leaves out partitions without news, whose followers are
/// alive all the same. Written on the session's shard, read on any.
struct FetchPulse {
    std::atomic<runtime::TimePoint> last{};
    /// Another session has fetched one of its partitions since. It may be a request of a former connection that was
    /// late, with an old position: the follower must begin anew and tell all its positions.
    std::atomic<bool> is_overtaken = false;
};

/// Who fetches as a follower.
struct ReplicaFetch {
    NodeId replica = no_node;
    BrokerEpoch broker_epoch = no_broker_epoch;
    std::shared_ptr<FetchPulse> pulse = nullptr;
    Offset log_start = no_offset;  ///< of its log
    /// The follower has built the request after this time, by the leader's clock.
    runtime::TimePoint built_after = runtime::TimePoint::min();
    Offset durable_end = no_offset;  ///< no_offset: all before the fetch offset is on its disk
    std::uint64_t connection = 0;
    std::uint64_t number = 0;  ///< among the fetches of that connection
};

/// A follower has synced more of the records that it had at its last fetch.
struct SyncReport {
    NodeId replica;
    std::uint64_t connection = 0;
    std::uint64_t after_fetch = 0;  ///< the number of the connection's last fetch before the report
    LeaderEpoch leader_epoch;
    Offset durable_end;
};

/// Asks the controller for other in-sync replicas.
struct IsrChange {
    LeaderEpoch leader_epoch;
    std::int32_t partition_epoch = 0;
    std::vector<std::pair<NodeId, BrokerEpoch>> isr;
    std::vector<NodeId> previous_isr = {};  ///< for the log
};

struct IsrAnswer {
    std::int32_t asked_partition_epoch = 0;  ///< of the change that is answered
    protocol::ErrorCode error = protocol::ErrorCode::none;
    std::int32_t partition_epoch = 0;
    std::vector<NodeId> isr = {};
};

class Followers {
 public:
    /// This replica leads from now on; nothing is known of where the others are. Records of its epoch begin at
    /// `epoch_start`.
    void lead(const Assignment& assignment, Offset epoch_start, runtime::TimePoint now);
    /// The metadata has changed within the leader epoch. States that are not newer than the controller's last answer
    /// are ignored: another change may have been asked for since.
    void update(const Assignment& assignment);

    /// The leader has truncated its own log to `log_end`. The followers must report their positions again.
    void restart(Offset log_end);

    /// There is no other replica.
    bool is_alone() const { return others_.empty(); }

    /// The log grows. Requires: called before, with its end until then.
    void on_append(Offset log_end);
    /// A follower has all records before `offset` and asks for the next ones.
    void on_fetch(const ReplicaFetch& fetch, Offset offset, Offset log_end, runtime::TimePoint now);
    /// Counts only after the follower's last fetch on the same connection, and up to its offset. That fetch has shown
    /// that the logs agree so far.
    void on_synced(const SyncReport& report);

    /// Records before it are on every replica that may lead next. The largest offset if there is no other one.
    /// As in Apache Kafka, a replica that has caught up and is about to join the set is waited for, too.
    Offset replicated_end(const ActiveBrokers& brokers, Offset log_end, runtime::TimePoint now,
                          runtime::Duration max_lag) const;

    /// Whether min.insync.replicas is reached; a partition cannot have more than its replicas. Those that a move is
    /// adding do not count, so that a partition with one replica takes records while it is copied.
    bool has_enough(std::int32_t min_insync) const;

    /// No replica that is alive has records before it. The largest offset if there is no other one.
    Offset lowest_log_start(const ActiveBrokers& brokers) const;
    /// Of the followers that have fetched in this epoch; no_offset if there is none.
    Offset highest_log_start() const;

    /// Whether each replica that may lead next still followed at `since`. Then none of them had begun to lead.
    bool have_confirmed(runtime::TimePoint since) const;
    /// Whether have_confirmed() lacks a fetch of that replica.
    bool awaits_confirmation(NodeId id, runtime::TimePoint since) const;
    /// Whether the last fetch of each in-sync follower, or else the election, came after `since`.
    bool have_fetched(runtime::TimePoint since) const;

    bool is_in_sync(NodeId id) const;
    /// Returns whether the in-sync replicas may differ from those that the metadata has at `partition_epoch` or later.
    bool is_ahead_of(std::int32_t partition_epoch) const { return asked_ || partition_epoch_ > partition_epoch; }
    /// Returns the replica among `candidates` that has copied most, if it is in sync and has the records at `offset` or
    /// all before it; no_node if there is none.
    NodeId most_advanced(std::span<const NodeId> candidates, Offset offset) const;

    /// Returns the change that is due, if any, and waits for its answer then.
    std::optional<IsrChange> take_change(const ActiveBrokers& brokers, Offset high_watermark, Offset log_end,
                                         runtime::TimePoint now, runtime::Duration max_lag);
    void on_answer(const IsrAnswer& answer);

 private:
    struct Follower {
        NodeId id;
        Offset position = no_offset;  ///< all before it is on its disk; no_offset: not known
        BrokerEpoch broker_epoch = no_broker_epoch;
        runtime::TimePoint caught_up_at = runtime::TimePoint::min();
        runtime::TimePoint fetched_at = runtime::TimePoint::min();
        Offset end_at_fetch = no_offset;  ///< of the log, at `end_seen_at`
        std::shared_ptr<FetchPulse> pulse = nullptr;
        Offset log_start = no_offset;
        runtime::TimePoint confirmed_at = runtime::TimePoint::min();  ///< it still followed in this epoch then
        runtime::TimePoint end_seen_at = runtime::TimePoint::min();
        Offset fetch_offset = no_offset;  ///< of its last fetch, as are the next two
        std::uint64_t connection = 0;
        std::uint64_t fetch_number = 0;
    };

    void set_replicas(const Assignment& assignment);
    void forget_fetches_outside_isr();
    /// In the set, or on its way into it: the controller may have put it there already.
    bool may_be_in_sync(NodeId id) const;
    static bool is_eligible(const Follower& follower, const ActiveBrokers& brokers);
    static bool is_caught_up(const Follower& follower, Offset log_end, runtime::TimePoint now,
                             runtime::Duration max_lag);

    NodeId self_ = no_node;
    LeaderEpoch leader_epoch_ = no_leader_epoch;
    std::int32_t partition_epoch_ = -1;
    Offset epoch_start_{0};
    runtime::TimePoint elected_at_{};
    std::vector<NodeId> isr_;
    std::vector<Follower> others_;
    std::size_t awaited_replicas_ = 0;  ///< as in Assignment
    std::optional<IsrChange> asked_;    ///< not answered yet, or perhaps in force
};

}  // namespace moldau::replication
