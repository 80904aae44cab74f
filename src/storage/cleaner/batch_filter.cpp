#include "cleaner/batch_filter.h"

#include <algorithm>

namespace moldau::storage {
namespace {

using protocol::BatchView;
using protocol::RecordView;

protocol::BatchOptions header_of(const BatchView& batch) {
    protocol::BatchOptions options{.base_offset = batch.base_offset(),
                                   .leader_epoch = batch.partition_leader_epoch(),
                                   .codec = batch.codec().value_or(protocol::Codec::none),
                                   .producer_id = batch.producer_id(),
                                   .producer_epoch = batch.producer_epoch(),
                                   .base_sequence = batch.base_sequence(),
                                   .transactional = batch.is_transactional(),
                                   .control = batch.is_control()};
    if (batch.timestamp_type() == protocol::TimestampType::log_append_time)
        options.log_append_time = batch.max_timestamp();
    return options;
}

}  // namespace

bool BatchFilter::keeps(Offset offset, const RecordView& record, bool horizon_passed) const {
    if (offset >= map_.end()) return true;
    if (!record.key) return false;  // it cannot be superseded: a compacted topic has no place for it
    if (const auto last = map_.find(*record.key); last && offset < *last) return false;
    return record.value || !horizon_passed;
}

bool BatchFilter::is_marked(const BatchView& batch) const {
    return batch.has_producer_id() &&
           std::ranges::binary_search(rules_.marks, ProducerMark{batch.producer_id(), batch.last_offset()});
}

bool BatchFilter::is_fence(const BatchView& batch) const {
    return std::ranges::binary_search(rules_.fences, ProducerFence{batch.producer_id(), batch.producer_epoch()});
}

// A batch may arrive with a horizon that has passed, as when a mirror catches up. The followers and consumers of this
// log still need their time to read it.
std::optional<Timestamp> BatchFilter::own_horizon(const BatchView& batch) const {
    const bool needs_time = batch.last_offset() >= rules_.first_dirty && rules_.delete_retention_ms > 0;
    return needs_time ? std::nullopt : batch.delete_horizon();
}

Timestamp BatchFilter::new_horizon() const {
    const std::int64_t retention_ms = rules_.delete_retention_ms;
    return retention_ms > INT64_MAX - rules_.now.value() ? Timestamp(INT64_MAX) : rules_.now + retention_ms;
}

Result<BatchFilter::Fate> BatchFilter::judge(const Batch& batch) {
    const BatchView& view = batch.view;
    aborted_transaction_.reset();
    if (view.is_control()) return batch.is_held ? judge_control(view, batch.must_stay) : Fate::copy;
    const bool is_aborted = transactions_.note_data(view);
    if (is_aborted || view.count() == 0) return leave_empty(view, batch.must_stay);
    if (batch.is_held) return judge_records(view, batch.must_stay);
    keeps_superseded_ = true;
    return Fate::copy;
}

// A marker stays while a batch of its transaction is there: without it, the batch would belong to the producer's next
// transaction. After that it gets a delete horizon, for readers that have read the batches already.
Result<BatchFilter::Fate> BatchFilter::judge_control(const BatchView& batch, bool must_stay) {
    if (batch.count() == 0) return must_stay ? Fate::copy : Fate::drop;  // Apache Kafka has emptied it
    const auto marker = transaction_marker_of(batch);
    if (!marker) return Fate::copy;
    const TransactionTracker::Ended ended = transactions_.end(batch, *marker);
    const auto horizon = own_horizon(batch);
    if (ended.has_batches) {
        aborted_transaction_ = ended.aborted;
        if (horizon == batch.delete_horizon()) return Fate::copy;
    }
    if (horizon) return must_stay || is_fence(batch) || rules_.now < *horizon ? Fate::copy : Fate::drop;
    MOLDAU_TRY(is_open, content_.load(batch));
    if (!is_open) return Fate::copy;
    kept_.assign(static_cast<std::size_t>(batch.count()), true);
    rebuild(batch, new_horizon());
    return Fate::replace;
}

Result<BatchFilter::Fate> BatchFilter::judge_records(const BatchView& batch, bool must_stay) {
    if (batch.base_offset() >= map_.end()) return Fate::copy;
    MOLDAU_TRY(is_open, content_.load(batch));
    if (!is_open) {
        keeps_superseded_ = true;
        return Fate::copy;
    }
    const auto horizon = own_horizon(batch);
    const bool horizon_passed = horizon && rules_.now >= *horizon && !keeps_superseded_;
    kept_.clear();
    bool all = true;
    bool any = false;
    bool has_tombstone = false;
    protocol::RecordIterator records = content_.records();
    RecordView record;
    while (records.next(record)) {
        const Offset offset = batch.base_offset() + record.offset_delta;
        const bool kept = keeps(offset, record, horizon_passed);
        kept_.push_back(kept);
        all = all && kept;
        any = any || kept;
        has_tombstone = has_tombstone || (kept && !record.value && offset < map_.end());
    }
    const bool sets_horizon = has_tombstone && !horizon;
    if (all && !sets_horizon) return Fate::copy;
    if (!any) return leave_empty(batch, must_stay);
    rebuild(batch, sets_horizon ? new_horizon() : horizon);
    return Fate::replace;
}

BatchFilter::Fate BatchFilter::leave_empty(const BatchView& batch, bool must_stay) {
    if (!must_stay && !is_marked(batch)) return Fate::drop;
    if (batch.count() == 0) return Fate::copy;
    replacement_ = protocol::empty_batch(header_of(batch), batch.last_offset(), batch.max_timestamp());
    return Fate::replace;
}

void BatchFilter::rebuild(const BatchView& batch, std::optional<Timestamp> horizon) {
    protocol::BatchOptions options = header_of(batch);
    options.delete_horizon = horizon;
    protocol::BatchBuilder builder(options);
    protocol::RecordIterator records = content_.records();
    RecordView record;
    std::vector<protocol::HeaderView> headers;
    for (std::size_t i = 0; records.next(record); ++i) {
        if (!kept_[i]) continue;
        headers.clear();
        protocol::HeaderIterator each = record.headers();
        for (protocol::HeaderView header; each.next(header);) headers.push_back(header);
        builder.append_at(batch.base_offset() + record.offset_delta,
                          {.timestamp = protocol::timestamp_of(batch, record),
                           .key = record.key,
                           .value = record.value,
                           .headers = headers});
    }
    replacement_ = builder.finish(compressor_, batch.last_offset());
}

}  // namespace moldau::storage
