// The invariants of a partition.

#include <moldau/base/assert.h>
#include <moldau/replication/partition.h>

namespace moldau::replication {

void Partition::check_invariants() const {
    MOLDAU_ASSERT(!is_telling_);
    MOLDAU_ASSERT(leading_ || ack_waiters_.empty());
    if (closed_ != protocol::ErrorCode::none || log_->failure()) return;

    log_->check_invariants();
    MOLDAU_ASSERT(!detached_ && tools_.by_log.contains(log_.get()));
    MOLDAU_ASSERT(Offset(0) <= core_.high_watermark());
    // An empty follower that moves back to the start of a batch may end below its high watermark until it appends.
    if (!leading_) return;

    MOLDAU_ASSERT(core_.high_watermark() <= log_->log_end());
    MOLDAU_ASSERT(followed_epoch_ == no_leader_epoch && !lags_);
    MOLDAU_ASSERT(core_.leader_epoch() <= stamped_epoch_);
    const std::optional<LeaderEpoch> latest = log_->epochs().latest_epoch();
    MOLDAU_ASSERT(leads_copy_ ? latest < stamped_epoch_ : latest == stamped_epoch_);
    // acks=all promises that the records are on disk.
    if (config_.flush_before_commit) MOLDAU_ASSERT(core_.acknowledged_end() <= log_->durable_end());
    // No request waits for progress that was made already, or for records that do not exist.
    MOLDAU_ASSERT(told_committed_ == core_.high_watermark());
    for (const auto& [end, waiter] : ack_waiters_)
        MOLDAU_ASSERT(core_.acknowledged_end() < end && end <= log_->log_end());
    // Without other replicas only the disk holds the high watermark back.
    if (followers_.is_alone() && !core_.wants_flush()) MOLDAU_ASSERT(core_.high_watermark() == log_->log_end());
}

}  // namespace moldau::replication
