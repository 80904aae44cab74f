// The invariants of a log.

#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/storage/log.h>

#include "segment.h"

namespace moldau::storage {
namespace {

void assert_epochs_rise(const LeaderEpochCache& epochs) {
    EpochStart previous{no_leader_epoch, no_offset};
    for (const EpochStart& entry : epochs.entries()) {
        MOLDAU_ASSERT(previous.epoch < entry.epoch && previous.start_offset < entry.start_offset);
        previous = entry;
    }
}

void assert_producers_within(const ProducerState& state, Offset log_end) {
    MOLDAU_ASSERT(state.end_offset() <= log_end);
    const std::optional<Offset> first_unstable = state.first_unstable_offset();
    MOLDAU_ASSERT(!first_unstable || *first_unstable < log_end);
    for (const auto& [id, producer] : state.producers()) {
        Offset previous = no_offset;
        for (const ProducerBatch& batch : producer.batches()) {
            MOLDAU_ASSERT(previous < batch.first_offset() && batch.last_offset < log_end);
            previous = batch.last_offset;
        }
        // An open transaction holds the last stable offset back.
        if (producer.in_transaction())
            MOLDAU_ASSERT(first_unstable && *first_unstable <= producer.current_txn_first_offset);
    }
}

}  // namespace

void Log::check_invariants() const {
    if (failure_) return;  // the device may have failed in the middle of a change
    MOLDAU_ASSERT(Offset(0) <= log_start_ && log_start_ <= log_end_);
    MOLDAU_ASSERT(recovery_point_ <= durable_end_ && durable_end_ <= log_end_);
    MOLDAU_ASSERT(!has_journal_entries_ || (journal_token_ != JournalToken::none && !settled_));

    MOLDAU_ASSERT(!segments_.empty());
    MOLDAU_ASSERT(segments_.front()->base() <= log_start_ || has_remote_part(config_.tiering));
    MOLDAU_ASSERT(std::ranges::adjacent_find(segments_, std::greater_equal(), &Segment::base) == segments_.end());
    const Segment& last = *segments_.back();
    MOLDAU_ASSERT(last.size_bytes() == 0 ? last.base() <= log_end_ : last.base() < log_end_);
    if (replacing_) MOLDAU_ASSERT(replacing_->begin < replacing_->end && replacing_->end <= last.base());
    for (const RecentBatch& batch : recent_) {
        if (batch.base == no_offset) continue;
        MOLDAU_ASSERT(last.base() <= batch.base && batch.last < log_end_);
        MOLDAU_ASSERT(batch.position + batch.size_bytes <= last.size_bytes());
    }

    assert_epochs_rise(epochs_);
    assert_producers_within(producers_, log_end_);
}

}  // namespace moldau::storage
