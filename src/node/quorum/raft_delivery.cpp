// Hands committed records to the listener: at once if they are few, else in slices (ADR 0025).

#include <utility>
#include <vector>

#include <moldau/node/raft_driver.h>

#include "log_batches.h"

namespace moldau::node {

void RaftDriver::deliver(raft::CommittedRange range) {
    committed_end_ = range.end;
    const Offset recovered = std::exchange(recovered_end_, Offset(0));
    if (range.begin < recovered && recovered <= range.end) {
        rehearsed_end_ = recovered;
        listener_.on_recovered_committed(recovered);
    }
    // A stop ends the slices midway, and later records must not pass the rest.
    if (is_delivering_ || (closing_ && applied_.end_offset < range.begin)) return;
    const auto count = static_cast<std::size_t>(range.end - range.begin);
    if (count > options_.shard.slice_items(applying_metadata)) {
        is_delivering_ = true;
        return runtime::spawn(options_.shard, deliver_in_slices());
    }
    options_.shard.charge(applying_metadata, count);
    end_delivery(for_each_batch(*log_, range.begin, range.end, [this](const protocol::BatchView& batch) -> Result<> {
        if (batch.base_offset() >= rehearsed_end_) MOLDAU_CHECK(listener_.on_commit(batch));
        note_delivered(batch);
        return {};
    }));
}

runtime::Task<void> RaftDriver::deliver_in_slices() {
    const auto hold = gate_.enter();
    if (hold) co_await runtime::next_slice(options_.shard);
    Result<> delivered;
    while (hold && delivered && !failed_ && !closing_ && applied_.end_offset < committed_end_) {
        delivered = co_await deliver_piece();
        if (delivered) snapshot_if_due();
    }
    is_delivering_ = false;
    delivered_.notify_all();
    if (failed_ || closing_) co_return;
    end_delivery(std::move(delivered));
    if (!failed_) announce_leadership();
}

runtime::Task<Result<>> RaftDriver::deliver_piece() {
    runtime::Shard& shard = options_.shard;
    std::vector<Bytes> batches;
    const auto copy = [&batches](const protocol::BatchView& batch) -> Result<> {
        batches.emplace_back(batch.bytes().begin(), batch.bytes().end());
        return {};
    };
    MOLDAU_CO_CHECK(for_each_batch(*log_, applied_.end_offset, committed_end_, copy, Extent::one_piece));
    for (const Bytes& bytes : batches) {
        const protocol::BatchView batch(bytes);
        const bool is_known = batch.base_offset() < rehearsed_end_;
        const std::size_t count = is_known ? 1 : static_cast<std::size_t>(batch.count());
        const bool is_large = count > shard.slice_items(applying_metadata) && !batch.is_control();
        if (is_large) {
            MOLDAU_CO_CHECK(co_await listener_.on_large_commit(batch));
        } else if (!is_known) {
            MOLDAU_CO_CHECK(listener_.on_commit(batch));
        }
        note_delivered(batch);
        // Those who wait for the end of a large batch run before the next one begins.
        if (is_large || shard.charge(applying_metadata, count)) co_await runtime::next_slice(shard);
        if (failed_ || closing_) break;
    }
    co_return Result<>{};
}

void RaftDriver::note_delivered(const protocol::BatchView& batch) {
    applied_ = {.end_offset = batch.next_offset(), .epoch = batch.partition_leader_epoch()};
    applied_timestamp_ = batch.max_timestamp();
    bytes_since_snapshot_ += static_cast<std::int64_t>(batch.size_bytes());
}

void RaftDriver::end_delivery(Result<> outcome) {
    if (outcome) {
        log_->on_high_watermark(applied_.end_offset);
        return snapshot_if_due();
    }
    if (outcome.error().code == Errc::corrupt && !core_.voters().is_only_voter(options_.core.self))
        outcome.error().message +=
            "; if volumes were lost or restored, see 'Conflicting metadata' in docs/operating/recovery.md";
    fail_with(std::move(outcome).error());
}

// A new controller needs all earlier records. The loss of the leadership must not wait.
void RaftDriver::announce_leadership() {
    if (!unannounced_leadership_ || (is_delivering_ && unannounced_leadership_->epoch_start != no_offset)) return;
    listener_.on_leader_change(*std::exchange(unannounced_leadership_, std::nullopt));
}

}  // namespace moldau::node
