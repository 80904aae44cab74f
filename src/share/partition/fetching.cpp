// Reads the log for a fetch. Clients report an acquired offset without bytes as a gap, which archives it. Therefore
// records are acquired last, from whole batches that are verified, and without suspending afterwards.

#include <algorithm>
#include <set>
#include <utility>

#include <moldau/base/log.h>
#include <moldau/share/share_partition.h>
#include <moldau/storage/slice_batches.h>

#include "timeouts.h"

namespace moldau::share {
namespace {

using protocol::ErrorCode;
using storage::SliceBatch;

/// Bounds the headers that one fetch reads on the shard.
constexpr std::size_t max_read_bytes = 4 << 20;

/// Returns the offsets from `from` on, as batches and holes. `aborted`: the transactions whose records are withheld.
std::vector<LogBatch> classify(const std::vector<SliceBatch>& batches, Offset from,
                               std::vector<storage::AbortedTransaction> aborted) {
    std::ranges::sort(aborted, {}, &storage::AbortedTransaction::first_offset);
    auto next_aborted = aborted.begin();
    std::set<ProducerId> aborting;
    std::vector<LogBatch> result;
    for (const SliceBatch& batch : batches) {
        if (batch.first > from) result.push_back({from, batch.first, false});
        for (; next_aborted != aborted.end() && next_aborted->first_offset < batch.end; ++next_aborted)
            aborting.insert(next_aborted->producer_id);
        const bool has_records = !batch.is_control && !batch.is_empty;
        result.push_back({batch.first, batch.end, has_records && !aborting.contains(batch.transaction)});
        if (batch.is_control) aborting.erase(batch.transaction);
        from = batch.end;
    }
    return result;
}

ErrorCode as_fetch_error(ErrorCode error) {
    const bool is_of_epoch = error == ErrorCode::fenced_leader_epoch || error == ErrorCode::unknown_leader_epoch;
    return is_of_epoch ? ErrorCode::not_leader_or_follower : error;
}

}  // namespace

ErrorCode SharePartition::watch_log() {
    const replication::ReadOutcome outcome =
        partition_->read({.offset = partition_->log().log_end(), .current_leader_epoch = leader_epoch_}, log_waiter_);
    if (outcome.error == ErrorCode::none) deliveries_->follow_log_start(outcome.log_start);
    return as_fetch_error(outcome.error);
}

void SharePartition::on_log_change() {
    if (phase_ != Phase::active) return;
    unreadable_from_ = no_offset;
    std::erase_if(waiters_, [](const auto& each) { return each->is_cancelled(); });
    if (waiters_.empty()) return;  // the next fetch arms the log waiter
    if (watch_log() != ErrorCode::none) wake(INT64_MAX);
    after_change();
}

bool SharePartition::is_paused() const {
    return is_writing_ && tools_.shard.now() - write_begun_at_ > write_timeout;
}

std::int64_t SharePartition::available_records() const {
    if (phase_ != Phase::active || waiters_.empty() || is_paused()) return 0;
    if (deliveries_->next_offset() == unreadable_from_) return 0;
    const Offset committed = partition_->high_watermark();
    return deliveries_->available_below(settings_.reads_committed ? partition_->log().last_stable_offset(committed)
                                                                  : committed);
}

runtime::Task<Fetched> SharePartition::fetch(FetchDemand demand, std::shared_ptr<RecordWaiter> waiter) {
    const auto self = shared_from_this();
    if (phase_ != Phase::failed) drop_at_ = runtime::after(tools_.shard.now(), idle_lifetime);
    Fetched fetched{.error = failure_};
    while (phase_ == Phase::active) {
        fetched.error = watch_log();
        const std::optional<Offset> from = deliveries_->next_offset();
        if (fetched.error != ErrorCode::none || !from || *from >= partition_->high_watermark() || is_paused()) break;
        replication::ReadOutcome outcome = partition_->read({.offset = *from,
                                                             .current_leader_epoch = leader_epoch_,
                                                             .max_bytes = std::min(demand.max_bytes, max_read_bytes),
                                                             .at_least_one = demand.at_least_one,
                                                             .isolation = isolation(),
                                                             .replaced_bytes = SIZE_MAX},
                                                            nullptr);
        if (outcome.needs_check()) {
            co_await runtime::run_blocking(tools_.disk, tools_.shard, [&outcome] { outcome.check(); });
            if (phase_ != Phase::active) break;
        }
        fetched.error = as_fetch_error(outcome.error);
        if (!outcome.records) {
            // The end of a download fires the log waiter.
            if (demand.at_least_one || outcome.is_pending) unreadable_from_ = *from;
            break;
        }
        fetched = acquire(outcome, *from, demand);
        if (fetched.error != ErrorCode::none || !fetched.acquired.empty() || deliveries_->next_offset() == from) break;
        // The batches were markers or aborted, or another fetch has taken them during the check.
        after_change();
        co_await runtime::yield(tools_.shard);
    }
    if (fetched.acquired.empty()) queue(waiter, demand.demand.max_records);
    if (phase_ == Phase::active) {
        if (fetched.error != ErrorCode::none) unreadable_from_ = deliveries_->next_offset().value_or(no_offset);
        after_change();
    }
    co_return fetched;
}

Fetched SharePartition::acquire(const replication::ReadOutcome& outcome, Offset from, const FetchDemand& demand) {
    const auto batches = storage::list_batches(*outcome.records, from, demand.demand.max_records);
    if (!batches) {
        log::error("{} cannot read at offset {}: {}", name(), from, batches.error().message);
        return {.error = batches.error().code == Errc::corrupt ? ErrorCode::corrupt_message
                                                               : ErrorCode::kafka_storage_error};
    }
    const auto offsets = classify(*batches, from, outcome.aborted.value_or(std::vector<storage::AbortedTransaction>()));
    Fetched fetched{.acquired = deliveries_->acquire(offsets, demand.demand, now_ms())};
    if (fetched.acquired.empty()) return fetched;
    const auto first = std::ranges::upper_bound(*batches, fetched.acquired.front().first, {}, &SliceBatch::end);
    const auto last = std::ranges::lower_bound(*batches, fetched.acquired.back().end, {}, &SliceBatch::end);
    fetched.file = outcome.records->file;
    fetched.position = first->position;
    fetched.size_bytes = last->position + last->size_bytes - first->position;
    partition_->traffic.sent_bytes += fetched.size_bytes;
    return fetched;
}

}  // namespace moldau::share
