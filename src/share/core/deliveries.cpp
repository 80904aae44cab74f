// The ranges of a share partition, and all changes except acquisitions.

#include <algorithm>
#include <iterator>

#include <moldau/base/assert.h>
#include <moldau/share/deliveries.h>

namespace moldau::share {

using protocol::ErrorCode;

MemberId::MemberId(std::string_view text) : size_(static_cast<std::uint8_t>(text.size())) {
    MOLDAU_ASSERT(text.size() <= max_bytes);
    std::ranges::copy(text, bytes_.begin());
}

AckResult check_ack_batches(std::span<const AckBatch> batches, bool may_renew) {
    const auto invalid = [](std::string_view why) { return AckResult{ErrorCode::invalid_request, why}; };
    const auto highest_type = static_cast<std::int8_t>(may_renew ? AckType::renew : AckType::reject);
    Offset previous = no_offset;
    for (const AckBatch& batch : batches) {
        if (batch.first <= previous || batch.first > batch.last || batch.last == Offset(INT64_MAX))
            return invalid("The offsets of acknowledgements must ascend.");
        if (batch.types.size() != 1 && std::ssize(batch.types) != batch.last - batch.first + 1)
            return invalid("A batch of acknowledgements needs one type, or one for each offset.");
        if (std::ranges::any_of(batch.types, [&](std::int8_t type) { return type < 0 || type > highest_type; }))
            return invalid("An acknowledgement has an unknown type, or is a renewal without IsRenewAck.");
        previous = batch.last;
    }
    return {};
}

Deliveries::Deliveries(Offset start, std::span<const StateRange> stored, const DeliveryRules& rules,
                       DeliveryCounters& counters)
    : rules_(rules), counters_(counters), start_(start), end_(start), taken_start_(start) {
    StateRanges merged;  // Kafka's ranges may overlap
    for (const StateRange& range : stored)
        if (range.is_valid()) merged.merge(range);
    merged.remove_before(start);
    for (const StateRange& range : merged.list()) {
        if (range.first > end_) assign(end_, range.first, {});
        const RecordState state = range.state == RecordState::acquired ? RecordState::available : range.state;
        // The reason for a dead letter is not stored.
        const bool was_rejected = state == RecordState::archiving && range.count < rules.count_limit;
        assign(range.first, range.end, {.state = state, .count = range.count, .was_rejected = was_rejected});
    }
    advance_start();
}

// Ranges

Deliveries::Ranges::iterator Deliveries::insert(Offset first, const Range& range) {
    const RecordState state = range.status.state;
    if (state == RecordState::available) {
        available_.insert(first);
        available_offsets_ += range.end - first;
    }
    if (state == RecordState::acquired) locks_.emplace(range.status.deadline_ms, first);
    if (state == RecordState::archiving) archiving_.insert(first);
    if (is_finished(state)) finished_ += range.end - first;
    return ranges_.emplace(first, range).first;
}

Deliveries::Ranges::iterator Deliveries::erase(Ranges::iterator range) {
    const auto& [first, erased] = *range;
    const RecordState state = erased.status.state;
    if (state == RecordState::available) {
        available_.erase(first);
        available_offsets_ -= erased.end - first;
    }
    if (state == RecordState::acquired) locks_.erase({erased.status.deadline_ms, first});
    if (state == RecordState::archiving) archiving_.erase(first);
    if (is_finished(state)) finished_ -= erased.end - first;
    return ranges_.erase(range);
}

void Deliveries::assign(Offset first, Offset end, Status status) {
    MOLDAU_ASSERT(start_ <= first && first < end && first <= end_);
    if (first == end_) {
        end_ = end;
    } else {
        const auto found = std::prev(ranges_.upper_bound(first));
        const auto [old_first, old] = *found;
        MOLDAU_ASSERT(end <= old.end);
        erase(found);
        if (old_first < first) insert(old_first, {first, old.status});
        if (end < old.end) insert(end, old);
    }
    auto next = ranges_.lower_bound(end);
    if (next != ranges_.end() && next->second.status == status) {
        end = next->second.end;
        next = erase(next);
    }
    if (next != ranges_.begin() && std::prev(next)->second.status == status) {
        first = std::prev(next)->first;
        erase(std::prev(next));
    }
    insert(first, {end, status});
}

void Deliveries::store(Offset first, Offset end, const Status& status) {
    changed_.merge({first, end, status.state, status.count});
    assign(first, end, status);
}

void Deliveries::advance_start() {
    while (!ranges_.empty() && is_finished(ranges_.begin()->second.status.state)) {
        start_ = ranges_.begin()->second.end;
        erase(ranges_.begin());
    }
}

void Deliveries::follow_log_start(Offset log_start) {
    if (log_start <= start_) return;
    while (!ranges_.empty() && ranges_.begin()->first < log_start) {
        const Range range = ranges_.begin()->second;
        erase(ranges_.begin());
        if (range.end > log_start) insert(log_start, range);
    }
    start_ = log_start;
    end_ = std::max(end_, start_);
    advance_start();
}

Changes Deliveries::take_changes() {
    changed_.remove_before(start_);
    taken_start_ = start_;
    return {.start = start_,
            .finished = static_cast<std::int32_t>(std::min<std::int64_t>(finished_, INT32_MAX)),
            .ranges = std::exchange(changed_, {}).list()};
}

// The end of locks

void Deliveries::settle(Offset first, Offset end, AckType type, std::int64_t now_ms) {
    Status status = find(first)->second.status;
    MOLDAU_ASSERT(status.state == RecordState::acquired);
    if (type == AckType::renew) {
        status.deadline_ms = now_ms + rules_.lock_duration_ms;
        return assign(first, end, status);
    }
    const std::int16_t count = status.count;
    if (type == AckType::accept) return store(first, end, {.state = RecordState::acknowledged, .count = count});
    if (type == AckType::release) {
        if (count < rules_.count_limit) return store(first, end, {.state = RecordState::available, .count = count});
        counters_.exhausted += static_cast<std::uint64_t>(end - first);
    }
    if (type == AckType::gap || !rules_.has_dead_letters)
        return store(first, end, {.state = RecordState::archived, .count = count});
    store(first, end, {.state = RecordState::archiving, .count = count, .was_rejected = type == AckType::reject});
}

AckResult Deliveries::check_held(const MemberId& member, const AckBatch& batch) const {
    const AckResult not_held{ErrorCode::invalid_record_state,
                             "The member does not hold the record. Its lock may have expired."};
    if (batch.last < start_) return {};
    if (ranges_.empty()) return not_held;
    if (batch.last >= end_) return {ErrorCode::invalid_request, "An acknowledged offset was never acquired."};
    for (auto range = find(std::max(batch.first, start_)); range != ranges_.end() && range->first <= batch.last;
         ++range) {
        const Status& status = range->second.status;
        if (status.state != RecordState::acquired || status.owner != member) return not_held;
    }
    if (!rules_.allows_renewal && std::ranges::count(batch.types, static_cast<std::int8_t>(AckType::renew)) > 0)
        return {ErrorCode::invalid_record_state, "share.renew.acknowledge.enable is false for this group."};
    return {};
}

AckResult Deliveries::acknowledge(const MemberId& member, std::span<const AckBatch> batches, std::int64_t now_ms) {
    for (const AckBatch& batch : batches)
        if (const AckResult result = check_held(member, batch); result.error != ErrorCode::none) return result;
    for (const AckBatch& batch : batches) {
        const auto type_at = [&batch](Offset offset) {
            const std::int64_t index = batch.types.size() == 1 ? 0 : offset - batch.first;
            return static_cast<AckType>(batch.types[static_cast<std::size_t>(index)]);
        };
        for (Offset first = std::max(batch.first, start_); first <= batch.last;) {
            const AckType type = type_at(first);
            const Offset limit = std::min(find(first)->second.end, batch.last + 1);
            Offset end = batch.types.size() == 1 ? limit : first + 1;
            while (end < limit && type_at(end) == type) ++end;
            const auto records = static_cast<std::uint64_t>(end - first);
            if (type == AckType::accept) counters_.accepted += records;
            if (type == AckType::release) counters_.released += records;
            if (type == AckType::reject) counters_.rejected += records;
            settle(first, end, type, now_ms);
            first = end;
        }
    }
    advance_start();
    return {};
}

void Deliveries::release(const MemberId& member) {
    std::vector<std::pair<Offset, Offset>> held;
    for (const auto& [deadline_ms, first] : locks_)
        if (const Range& range = ranges_.at(first); range.status.owner == member) held.emplace_back(first, range.end);
    for (const auto& [first, end] : held) {
        counters_.released += static_cast<std::uint64_t>(end - first);
        settle(first, end, AckType::release, 0);
    }
    advance_start();
}

void Deliveries::expire_locks(std::int64_t now_ms) {
    while (next_deadline_ms() <= now_ms) {
        const Offset first = locks_.begin()->second;
        const Offset end = ranges_.at(first).end;
        counters_.expired += static_cast<std::uint64_t>(end - first);
        settle(first, end, AckType::release, now_ms);
    }
    advance_start();
}

// Dead letters

std::vector<DeadRange> Deliveries::dead_ranges(std::int64_t max_records) const {
    std::vector<DeadRange> dead;
    for (const Offset first : archiving_) {
        if (max_records <= 0) break;
        const Range& range = ranges_.at(first);
        const std::int64_t records = std::min(range.end - first, max_records);
        dead.push_back({first, first + records, range.status.count, range.status.was_rejected});
        max_records -= records;
    }
    return dead;
}

void Deliveries::archive(const DeadRange& range) {
    // Only the log start can have changed the range since.
    if (range.end <= start_) return;
    store(std::max(range.first, start_), range.end, {.state = RecordState::archived, .count = range.count});
    advance_start();
}

void Deliveries::check_invariants() const {
    Offset next = start_;
    const Status* previous = nullptr;
    std::size_t indexed = 0;
    std::int64_t available_offsets = 0;
    std::int64_t finished = 0;
    for (const auto& [first, range] : ranges_) {
        const Status& status = range.status;
        MOLDAU_ASSERT(first == next && first < range.end);
        MOLDAU_ASSERT(previous == nullptr ? !is_finished(status.state) : *previous != status);
        MOLDAU_ASSERT(available_.contains(first) == (status.state == RecordState::available));
        MOLDAU_ASSERT(archiving_.contains(first) == (status.state == RecordState::archiving));
        MOLDAU_ASSERT(locks_.contains({status.deadline_ms, first}) == (status.state == RecordState::acquired));
        MOLDAU_ASSERT(status.state != RecordState::acquired || status.count > 0);
        if (status.state == RecordState::available) available_offsets += range.end - first;
        if (is_finished(status.state)) {
            finished += range.end - first;
        } else {
            ++indexed;
        }
        next = range.end;
        previous = &status;
    }
    MOLDAU_ASSERT(next == end_ && taken_start_ <= start_);
    MOLDAU_ASSERT(indexed == available_.size() + archiving_.size() + locks_.size());
    MOLDAU_ASSERT(available_offsets == available_offsets_ && finished == finished_);
}

}  // namespace moldau::share
