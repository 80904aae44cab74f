#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/replication/partition_core.h>

namespace moldau::replication {

void PartitionCore::become_leader(LeaderEpoch epoch, Offset log_end, Offset durable_end, Offset replicated_end) {
    MOLDAU_ASSERT(durable_end <= log_end);
    leading_ = Leading{log_end, replicated_end};
    leader_epoch_ = epoch;
    epoch_start_ = log_end;
    durable_end_ = durable_end;
    if (durable_end < log_end) leading_->barriers.push_back({durable_end, log_end});
    advance();
}

void PartitionCore::follow(Offset high_watermark) {
    leading_.reset();
    high_watermark_ = high_watermark;
}

void PartitionCore::on_replicated(Offset end) {
    if (leading_) leading_->replicated_end = end;
    advance();
}

void PartitionCore::on_append(Offset first, Offset end, bool acks_all) {
    MOLDAU_ASSERT(leading_ && first == leading_->log_end);
    leading_->log_end = end;
    if (acks_all && flush_before_commit_) leading_->barriers.push_back({first, end});
    advance();
}

void PartitionCore::on_durable(Offset durable_end) {
    if (!leading_) return;
    durable_end_ = std::max(durable_end_, durable_end);
    while (!leading_->barriers.empty() && leading_->barriers.front().end <= durable_end_)
        leading_->barriers.pop_front();
    advance();
}

void PartitionCore::set_flush_before_commit(bool flush) {
    flush_before_commit_ = flush;
    if (!flush && leading_) leading_->barriers.clear();
    advance();
}

Offset PartitionCore::acknowledged_end() const {
    return flush_before_commit_ ? std::min(high_watermark_, durable_end_) : high_watermark_;
}

void PartitionCore::advance() {
    if (!leading_) return;
    const Offset reach = leading_->barriers.empty() ? leading_->log_end : leading_->barriers.front().first;
    high_watermark_ = std::max(high_watermark_, std::min(reach, leading_->replicated_end));
}

}  // namespace moldau::replication
