// Chooses the records of one fetch. Redeliveries come first, because the log is read from the lowest available offset.
// Records that have failed several times go out in ever smaller groups, so that a record which ends its consumer does
// not take its neighbours along to the count limit.

#include <algorithm>

#include <moldau/share/deliveries.h>

namespace moldau::share {

class Deliveries::Acquisition {
 public:
    Acquisition(Deliveries& deliveries, const Demand& demand, std::int64_t now_ms)
        : deliveries_(deliveries),
          rules_(deliveries.rules_),
          demand_(demand),
          deadline_ms_(now_ms + rules_.lock_duration_ms) {}

    /// Returns false if later batches are not to be offered.
    bool offer(const LogBatch& batch) {
        if (batch.is_deliverable && taken_ >= demand_.max_records) return false;
        begins_batch_ = true;
        for (Offset at = std::max(batch.first, deliveries_.start_); at < std::min(batch.end, deliveries_.end_);) {
            const Range range = deliveries_.find(at)->second;
            const Offset end = std::min(range.end, batch.end);
            if (range.status.state == RecordState::available) {
                if (!batch.is_deliverable) {
                    deliveries_.store(at, end, {.state = RecordState::archived, .count = range.status.count});
                } else if (!redeliver(at, end, range, batch)) {
                    return false;
                }
            }
            at = end;
        }
        if (batch.end <= deliveries_.end_) return true;
        return batch.first <= deliveries_.end_ && extend(batch);
    }

    std::vector<AcquiredRange> finish() {
        deliveries_.counters_.acquired += static_cast<std::uint64_t>(taken_);
        deliveries_.advance_start();
        return std::move(acquired_);
    }

 private:
    /// Returns how many records with this count may go out together; nullopt if they are not suspect yet.
    std::optional<std::int64_t> group_size(std::int16_t count, std::int64_t neighbours) const {
        const int limit = rules_.count_limit;
        const int threshold = std::max(2, (limit + 1) / 2);
        if (count < threshold) return std::nullopt;
        if (count >= limit - 1) return 1;
        return std::max<std::int64_t>(neighbours >> (count - threshold + 1), 1);
    }

    bool redeliver(Offset first, Offset end, const Range& range, const LogBatch& batch) {
        const std::int16_t count = range.status.count;
        if (taken_ == 0) {
            suspects_left_ = group_size(count, std::max(batch.end - batch.first, range.end - first));
        } else if (suspects_left_ ? count != acquired_.back().count - 1 : group_size(count, 0).has_value()) {
            return false;
        }
        std::int64_t records = std::min(end - first, suspects_left_.value_or(INT64_MAX));
        if (demand_.is_strict) records = std::min(records, demand_.max_records - taken_);
        if (records <= 0) return false;
        if (suspects_left_) *suspects_left_ -= records;
        take(first, first + records, count);
        return records == end - first;
    }

    /// Handles the part of a batch that was never offered.
    bool extend(const LogBatch& batch) {
        const Offset first = deliveries_.end_;
        if (!batch.is_deliverable) {
            if (deliveries_.ranges_.size() >= max_delivery_ranges) return false;
            deliveries_.store(first, batch.end, {.state = RecordState::archived});
            return true;
        }
        const std::int64_t room = deliveries_.room();
        if (suspects_left_ || room == 0) return false;
        const std::int64_t most =
            demand_.is_strict ? std::min(room, demand_.max_records - taken_) : room + max_excess_locks;
        const std::int64_t records = std::min(batch.end - first, most);
        if (records <= 0) return false;
        take(first, first + records, 0);
        return first + records == batch.end;
    }

    void take(Offset first, Offset end, std::int16_t count_before) {
        const auto count = static_cast<std::int16_t>(std::min(count_before + 1, int{INT16_MAX}));
        deliveries_.assign(
            first, end,
            {.state = RecordState::acquired, .count = count, .owner = demand_.member, .deadline_ms = deadline_ms_});
        taken_ += end - first;
        const bool may_split = std::exchange(begins_batch_, false) && !demand_.is_strict;
        if (!acquired_.empty()) {
            AcquiredRange& last = acquired_.back();
            const bool is_full = may_split && last.end - last.first >= demand_.batch_size;
            if (last.end == first && last.count == count && !is_full) {
                last.end = end;
                return;
            }
        }
        acquired_.push_back({first, end, count});
    }

    Deliveries& deliveries_;
    const DeliveryRules& rules_;
    const Demand& demand_;
    const std::int64_t deadline_ms_;
    std::vector<AcquiredRange> acquired_;
    std::int64_t taken_ = 0;
    std::optional<std::int64_t> suspects_left_;  ///< set if the first record has failed several times
    bool begins_batch_ = false;                  ///< nothing of the current batch was taken yet
};

std::vector<AcquiredRange> Deliveries::acquire(std::span<const LogBatch> batches, const Demand& demand,
                                               std::int64_t now_ms) {
    Acquisition acquisition(*this, demand, now_ms);
    for (const LogBatch& batch : batches)
        if (!acquisition.offer(batch)) break;
    return acquisition.finish();
}

std::optional<Offset> Deliveries::next_offset() const {
    if (!available_.empty()) return *available_.begin();
    if (room() == 0) return std::nullopt;
    return end_;
}

std::int64_t Deliveries::available_below(Offset log_end) const {
    const bool has_redeliveries = !available_.empty() && *available_.begin() < log_end;
    return (has_redeliveries ? available_offsets_ : 0) + std::clamp<std::int64_t>(log_end - end_, 0, room());
}

}  // namespace moldau::share
