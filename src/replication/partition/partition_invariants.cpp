// The invariants of a partition.

#include <moldau/base/assert.h>
#include <moldau/replication/partition.h>

namespace moldau::replication {

void Partition::check_invariants() const {
    MOLDAU_ASSERT(!is_telling_);
    MOLDAU_ASSERT(is_leading() || ack_waiters_.empty());
    if (is_closed() || log_->failure()) return;

    log_->check_invariants();
    MOLDAU_ASSERT(!detached_ && tools_.by_log.contains(log_.get()));
    MOLDAU_ASSERT(Offset(0) <= core_.high_watermark());
    MOLDAU_ASSERT(is_leading() || !is_cut_off());
    // Only a replica that copies another log is ever asked to remove records.
    MOLDAU_ASSERT(!copying.has_unsaved_tail() || as<role::Leader>() == nullptr);
    // An empty follower that moves back to the start of a batch may end below its high watermark until it appends.
    if (!is_leading()) return;

    MOLDAU_ASSERT(core_.high_watermark() <= log_->log_end());
    const std::optional<LeaderEpoch> latest = log_->epochs().latest_epoch();
    if (const auto* leader = as<role::Leader>()) {
        MOLDAU_ASSERT(core_.leader_epoch() <= leader->stamped_epoch && latest == leader->stamped_epoch);
    } else {
        MOLDAU_ASSERT(latest < core_.leader_epoch());
    }
    // acks=all promises that the records are on disk.
    if (config_.flush_before_commit) MOLDAU_ASSERT(core_.acknowledged_end() <= log_->durable_end());
    // No request waits for progress that was made already, or for records that do not exist.
    MOLDAU_ASSERT(told_committed_ == core_.high_watermark());
    for (const auto& [end, waiter] : ack_waiters_)
        MOLDAU_ASSERT(core_.acknowledged_end() < end && end <= log_->log_end());
    // Without other replicas only the disk holds the high watermark back.
    if (followers().is_alone() && !core_.wants_flush()) MOLDAU_ASSERT(core_.high_watermark() == log_->log_end());
}

}  // namespace moldau::replication
