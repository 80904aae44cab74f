#pragma once
// What a partition's replica decides, without its log: how far records are committed. Pure; owned by the partition's
// driver and touched on the partition's shard alone. How far other replicas are comes from Followers.
//
// An acks=all batch is a barrier (docs/internals/produce.md): the high watermark does not pass the
// first one that is not durable, so that it is neither acknowledged nor seen before it is on disk.

#include <cstdint>
#include <deque>
#include <limits>
#include <optional>

#include <moldau/base/ids.h>

namespace moldau::replication {

class PartitionCore {
 public:
    /// `flush_before_commit`: moldau.durability=disk; otherwise what is written counts as committed, Kafka's rule.
    /// `high_watermark`: that a former process run had noted.
    explicit PartitionCore(bool flush_before_commit, Offset high_watermark = Offset(0))
        : flush_before_commit_(flush_before_commit), high_watermark_(high_watermark) {}

    static constexpr Offset everywhere{std::numeric_limits<std::int64_t>::max()};

    /// The replica leads from now on, with a log of these ends. What a former incarnation wrote and nobody has synced
    /// may hold acks=all batches: all of it is one barrier. `replicated_end`: as on_replicated(), `everywhere` if there
    /// is no other replica. Requires: durable_end <= log_end.
    void become_leader(LeaderEpoch epoch, Offset log_end, Offset durable_end, Offset replicated_end = everywhere);

    /// Another replica leads, which tells how far is committed. `high_watermark` may lie below the last one after a
    /// truncation.
    void follow(Offset high_watermark);

    /// Records in [first, end) were written. Requires: `first` is the log end so far.
    void on_append(Offset first, Offset end, bool acks_all);

    /// Everything below `durable_end` is on disk. Going back is ignored.
    void on_durable(Offset durable_end);

    /// All replicas that may lead next have the records below `end` on disk.
    void on_replicated(Offset end);

    void set_flush_before_commit(bool flush);

    LeaderEpoch leader_epoch() const { return leader_epoch_; }

    /// Records below it are committed: they may be acknowledged and seen. Never goes back while the replica leads.
    Offset high_watermark() const { return high_watermark_; }

    /// acks=all is answered for what lies below it: what is committed and, with moldau.durability=disk, durable. An
    /// acks=1 batch is committed before it is durable, and sent again with acks=all it waits like any other.
    Offset acknowledged_end() const;

    /// True until all is committed that was there when the replica became leader: the high watermark may still lie
    /// below what a former incarnation showed.
    bool is_catching_up() const { return high_watermark_ < epoch_start_; }

    /// True while a barrier waits for the disk.
    bool wants_flush() const { return leading_ && !leading_->barriers.empty(); }

 private:
    struct Barrier {
        Offset first;
        Offset end;
    };
    struct Leading {
        Offset log_end;
        Offset replicated_end;
        std::deque<Barrier> barriers{};  ///< not durable yet, in order of offset
    };
    void advance();

    bool flush_before_commit_;
    std::optional<Leading> leading_;
    LeaderEpoch leader_epoch_ = no_leader_epoch;
    Offset epoch_start_{0};  ///< the log end when it became leader
    Offset durable_end_{0};
    Offset high_watermark_{0};
};

}  // namespace moldau::replication
