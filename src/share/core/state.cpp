#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/share/state.h>

namespace moldau::share {

std::string ShareKey::to_string() const {
    return fmt::format("{}:{}:{}", group, topic, partition);
}

StateRanges::Map::iterator StateRanges::split(Offset at) {
    const auto next = by_first_.lower_bound(at);
    if (next == by_first_.begin()) return next;
    StateRange& before = std::prev(next)->second;
    if (before.end <= at) return next;
    StateRange rest = before;
    rest.first = before.end = at;
    return by_first_.emplace_hint(next, at, rest);
}

void StateRanges::merge(const StateRange& range) {
    MOLDAU_ASSERT(range.is_valid());
    split(range.end);
    auto each = split(range.first);
    for (Offset at = range.first; at < range.end; ++each) {
        if (each == by_first_.end() || each->first > at) {
            const Offset end = each == by_first_.end() ? range.end : std::min(each->first, range.end);
            each = by_first_.emplace_hint(each, at, StateRange{at, end, range.state, range.count});
        } else if (StateRange& stored = each->second;
                   std::pair(stored.count, stored.state) < std::pair(range.count, range.state)) {
            stored.count = range.count;
            stored.state = range.state;
        }
        at = each->second.end;
    }
    auto left = by_first_.lower_bound(range.first);
    if (left != by_first_.begin()) --left;
    for (auto right = std::next(left); right != by_first_.end() && right->first <= range.end;) {
        const StateRange& next = right->second;
        if (left->second.end == next.first && left->second.state == next.state && left->second.count == next.count) {
            left->second.end = next.end;
            right = by_first_.erase(right);
        } else {
            left = right++;
        }
    }
}

void StateRanges::remove_before(Offset start) {
    const auto kept = split(start);
    by_first_.erase(by_first_.begin(), kept);
}

std::vector<StateRange> StateRanges::list() const {
    std::vector<StateRange> ranges;
    ranges.reserve(by_first_.size());
    for (const auto& [first, range] : by_first_) ranges.push_back(range);
    return ranges;
}

void StateRanges::check_invariants(Offset start) const {
    const StateRange* previous = nullptr;
    for (const auto& [first, range] : by_first_) {
        MOLDAU_ASSERT(range.is_valid() && first == range.first);
        MOLDAU_ASSERT(first >= (previous == nullptr ? start : previous->end));
        if (previous != nullptr && previous->end == first)
            MOLDAU_ASSERT(previous->state != range.state || previous->count != range.count);
        previous = &range;
    }
}

std::int64_t lag_of(Offset start, std::int32_t finished, Offset high_watermark) {
    if (start < Offset(0) || finished < 0) return -1;
    return std::max<std::int64_t>(std::max<std::int64_t>(high_watermark - start, 0) - finished, 0);
}

bool is_transient(protocol::ErrorCode error) {
    using enum protocol::ErrorCode;
    // UNKNOWN_TOPIC_OR_PARTITION: the coordinator's metadata may be older than the caller's.
    return error == not_coordinator || error == coordinator_not_available || error == coordinator_load_in_progress ||
           error == request_timed_out || error == network_exception || error == unknown_topic_or_partition;
}

}  // namespace moldau::share
