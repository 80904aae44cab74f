// The invariants of a log.

#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/storage/log.h>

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
    if (files_.failure) return;  // the device may have failed in the middle of a change
    MOLDAU_ASSERT(Offset(0) <= log_start_ && log_start_ <= log_end_);
    MOLDAU_ASSERT(recovery_point_ <= durable_end_ && durable_end_ <= log_end_);
    files_.check_invariants(log_end_);
    journal.check_invariants();
    compaction.check_invariants();
    retention.check_invariants();
    tiering.check_invariants();
    assert_epochs_rise(epochs_);
    assert_producers_within(producers_, log_end_);
}

}  // namespace moldau::storage
