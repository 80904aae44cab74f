#include <algorithm>

#include <moldau/storage/arrival_marks.h>

namespace moldau::storage {

void ArrivalMarks::add(Offset offset, Timestamp now) {
    constexpr std::size_t max_marks = 10;
    // After a truncation, or a step of the clock.
    while (!marks_.empty() && (marks_.back().offset >= offset || marks_.back().time > now)) marks_.pop_back();
    marks_.reserve(max_marks);
    if (marks_.size() == max_marks) {
        const auto gap_without = [this, now](std::size_t i) {
            return static_cast<double>(marks_[i + 1].time - marks_[i - 1].time) /
                   static_cast<double>(now - marks_[i + 1].time + spacing_ms);
        };
        std::size_t least = 1;
        for (std::size_t i = 2; i + 1 < max_marks; ++i)
            if (gap_without(i) < gap_without(least)) least = i;
        marks_.erase(marks_.begin() + static_cast<std::ptrdiff_t>(least));
    }
    marks_.push_back({offset, now});
}

Timestamp ArrivalMarks::estimate(Offset offset, Timestamp timestamp, Timestamp now) const {
    const auto later = std::ranges::upper_bound(marks_, offset, {}, &Mark::offset);
    if (later != marks_.begin()) {
        if (std::prev(later)->offset == offset) return std::min(std::prev(later)->time, now);
        timestamp = std::max(timestamp, std::prev(later)->time);
    }
    return std::min({timestamp, later == marks_.end() ? now : later->time, now});
}

}  // namespace moldau::storage
