#pragma once
// The job of a replica whose batches come from another log: as a follower from its leader's, and as the leader of a
// copy from a mirror's source or a backup. Batches keep their offsets and epochs, and the epochs in the log never fall.
// Only this job removes records from the log's end.

#include <atomic>
#include <functional>

#include <moldau/replication/partition_events.h>
#include <moldau/runtime/time.h>
#include <moldau/storage/log.h>

namespace moldau::replication {

class Partition;
class PartitionTools;

struct DivergingEpoch {
    LeaderEpoch epoch;
    Offset end_offset;
};

/// What a follower asks its leader for.
struct FollowerPosition {
    Offset next;             ///< behind the last record
    LeaderEpoch last_epoch;  ///< of the last record; no_leader_epoch if there is none
    Offset log_start;
    Offset high_watermark;
    /// All before `next` counts as kept, so that the leader may be told of it.
    bool is_kept = true;
    /// Set while it may fetch ahead of its disk: records wait for their sync, but not many.
    Offset durable_end = no_offset;
};

/// A leader as the commands for mirrors see it.
struct MirrorPosition {
    LeaderEpoch leader_epoch;
    Offset log_start;
    Offset log_end;
    Offset high_watermark;
    /// All in-sync replicas have confirmed in this epoch that their logs agree up to there; no_offset until then.
    Offset replicated_end = no_offset;
    Offset own_start = no_offset;  ///< of a promoted topic: where its own records begin, or the log start
    std::int32_t open_transactions = 0;
    Offset follower_start = no_offset;  ///< the highest log start of a follower, if that is above the leader's
};

class PartitionCopying {
 public:
    PartitionCopying(const Partition& partition, PartitionEvents& events, PartitionTools& tools, storage::Log& log)
        : partition_(partition), events_(events), tools_(tools), log_(log) {}

    // As a follower.

    FollowerPosition position() const;
    /// Appends what the leader of `epoch` sent for this log's end. A batch of a later epoch is left out, with all
    /// behind it: the leader was replaced while it read. Errors: corrupt; no_space; io.
    Result<> append_fetched(ByteView records, LeaderEpoch epoch, const LeaderState& leader);
    /// Where to cut the log, whose last epoch ends before `leaders` in the leader's log, or is not known there.
    Offset divergence(const DivergingEpoch& leaders) const;
    /// A leader forgets the epochs of deleted records, so it cannot tell that the logs part before its start. Returns
    /// the offset of the first batch in `records` if that batch shows it, by overlapping this log's end.
    std::optional<Offset> hidden_divergence(ByteView records, Offset leader_start) const;
    /// Removes the records from `end` on, unless may_truncate_in(epoch) has ended: then the next leader tells where to
    /// cut. An `end` after the log restarts it there. position().is_kept is false until this is on disk.
    /// Requires: no checkpoint names a record that is removed. Errors: would_block; io.
    Result<> truncate(Offset end, LeaderEpoch epoch);
    bool follows_in(LeaderEpoch epoch) const;
    bool may_truncate_in(LeaderEpoch epoch) const { return follows_in(epoch) || copies_in(epoch); }
    /// Whether the replica has stopped following, because it cannot save the committed records that it must remove.
    /// Ends with the truncation or the leader epoch. Thread-safe.
    bool has_unsaved_tail() const { return has_unsaved_tail_; }
    /// Returns true if it was not marked yet.
    bool mark_tail_unsaved() { return !has_unsaved_tail_.exchange(true); }
    void on_role_change() { has_unsaved_tail_ = false; }
    /// How long the follower must not fetch, because it lags and its throttle is used up. Zero if it may.
    runtime::Duration throttle_time() const;
    /// Calls `on_kept` whenever more of the log has become durable, or its start has moved.
    void notify_when_kept(std::function<void()> on_kept) { on_kept_ = std::move(on_kept); }
    void on_kept() const;

    // As the leader of a copy in a mirror. Its log has the leader epochs of the source, all below its own.

    /// Returns whether it leads in `epoch`, and the topic's state lets it fetch from the source.
    bool copies_in(LeaderEpoch epoch) const;
    /// Appends the source's batches unchanged, and follows its log start. Requires: copies_in(). Errors: as
    /// append_fetched().
    Result<> append_mirrored(ByteView records, Offset source_start);
    /// Appends batches of a backup that continue the log at `from`, and lets it begin at `start`. Errors: would_block;
    /// invalid unless the topic is being restored and the log reaches `from`; others as append_fetched().
    Result<> append_restored(ByteView records, Offset from, Offset start);
    /// Returns the log's epochs, without one that has no records, which the source cannot know.
    const storage::LeaderEpochCache& epochs_to_compare();
    /// Returns `nullopt` unless it leads.
    std::optional<MirrorPosition> mirror_position() const;

 private:
    /// Appends batches of another log, up to the first one with a later epoch than allowed.
    Result<> append_copies(ByteView records, LeaderEpoch last_allowed_epoch);
    /// Appends batches of another cluster as their leader, and follows that cluster's log start.
    Result<> append_foreign(ByteView records, Offset source_start);
    bool is_throttled() const;

    const Partition& partition_;
    PartitionEvents& events_;
    PartitionTools& tools_;
    storage::Log& log_;
    std::atomic<bool> has_unsaved_tail_ = false;
    std::function<void()> on_kept_;
};

}  // namespace moldau::replication
