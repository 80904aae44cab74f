#include "records/scan.h"

#include <algorithm>

#include <moldau/base/assert.h>

namespace moldau::console {
namespace {

constexpr std::int64_t max_window_growth = 8;
constexpr std::int64_t max_window_offsets = std::int64_t{1} << 56;
constexpr std::int64_t min_read_bytes = 32 << 10;

std::int32_t bounded_read_bytes(std::int64_t bytes) {
    return static_cast<std::int32_t>(std::clamp<std::int64_t>(bytes, min_read_bytes, Scan::max_read_bytes));
}

}  // namespace

Scan::Scan(Order order, std::size_t limit, const OffsetRanges& ranges) : order_(order), limit_(limit) {
    MOLDAU_ASSERT(limit > 0);
    for (const auto& [index, range] : ranges) {
        if (range.size() == 0) continue;
        Partition& partition = partitions_[index];
        partition.range = range;
        queue_.emplace(partition.rank, index);
    }
}

std::optional<Scan::Read> Scan::next_read() {
    if (read_) return read_;
    if (queue_.empty() || taken_ == limit_) return std::nullopt;
    const auto [rank, index] = *queue_.begin();
    if (matches() == limit_ && rank >= held_.rbegin()->first) return std::nullopt;
    queue_.erase(queue_.begin());
    const Partition& partition = partitions_.at(index);
    read_ = {index, partition.range, partition.read_bytes};
    if (order_ == Order::newest_first) {
        read_->range.begin = partition.range.end - std::min(partition.window_offsets, partition.range.size());
        window_ = Window{.begin = read_->range.begin};
    }
    return read_;
}

bool Scan::add(Offset offset, Timestamp time, std::string line) {
    MOLDAU_ASSERT(read_ && offset >= read_->range.begin && offset < read_->range.end);
    Match match{read_->partition, offset, time, std::move(line)};
    if (!window_) return offer(std::move(match));
    window_->matches.push_back(std::move(match));
    if (window_->matches.size() > limit_) {
        window_->matches.pop_front();
        window_->has_dropped = true;
    }
    return true;
}

bool Scan::offer(Match match) {
    Partition& own = partitions_.at(match.partition);
    own.rank = std::max(own.rank, rank_of(match.time));
    held_.emplace(own.rank, std::move(match));
    if (matches() <= limit_) return true;
    const auto last = held_.extract(std::prev(held_.end()));
    Partition& partition = partitions_.at(last.mapped().partition);
    if (order_ == Order::oldest_first) {
        partition.range.begin = last.mapped().offset;
    } else {
        partition.range.end = last.mapped().offset + 1;
    }
    partition.is_cut = true;
    queue_.erase({partition.rank, last.mapped().partition});
    return !own.is_cut;
}

void Scan::end_read(Offset reached, std::size_t bytes) {
    MOLDAU_ASSERT(read_ && reached > read_->range.begin);
    Partition& partition = partitions_.at(read_->partition);
    if (window_) return end_window_read(partition, reached, bytes);
    if (!partition.is_cut) partition.range.begin = reached;
    partition.read_bytes = bounded_read_bytes(std::int64_t{partition.read_bytes} * 4);
    finish_read();
}

void Scan::end_window_read(Partition& partition, Offset reached, std::size_t bytes) {
    window_->bytes += bytes;
    const std::int64_t advance = reached - read_->range.begin;
    read_->range.begin = reached;
    const std::int64_t left = read_->range.size();
    if (left == 0) return complete_window(partition);
    read_->max_bytes = bounded_read_bytes(std::int64_t{read_->max_bytes} * 4);
    if (window_->bytes < max_read_bytes || left / 4 <= advance) return;
    // The window has grown over a gap and is far too large for the records before it.
    partition.window_offsets = left / 2;
    edge_time_.reset();
    finish_read();
}

void Scan::complete_window(Partition& partition) {
    const Offset end = window_->has_dropped ? window_->matches.front().offset : window_->begin;
    for (auto match = window_->matches.rbegin(); match != window_->matches.rend(); ++match)
        if (!offer(std::move(*match))) break;
    if (!partition.is_cut) partition.range.end = end;
    if (window_->has_dropped) edge_time_.reset();

    const auto bytes = std::max<std::int64_t>(static_cast<std::int64_t>(window_->bytes), 1);
    const std::int64_t growth = std::clamp<std::int64_t>(max_read_bytes / bytes, 1, max_window_growth);
    partition.window_offsets = std::min(partition.window_offsets * growth, max_window_offsets);
    partition.read_bytes = bounded_read_bytes(bytes * growth);
    finish_read();
}

void Scan::skip_to(Offset log_start) {
    MOLDAU_ASSERT(read_ && log_start > read_->range.begin);
    partitions_.at(read_->partition).range.begin = log_start;
    edge_time_.reset();
    finish_read();
}

void Scan::finish_read() {
    Partition& partition = partitions_.at(read_->partition);
    if (edge_time_) partition.rank = std::max(partition.rank, rank_of(*edge_time_));
    if (!partition.is_cut && partition.range.size() > 0) queue_.emplace(partition.rank, read_->partition);
    read_.reset();
    window_.reset();
    edge_time_.reset();
}

std::string Scan::take_ready() {
    if (read_) return {};
    return queue_.empty() ? take_all() : take_up_to(queue_.begin()->first);
}

std::string Scan::take_all() {
    return take_up_to(std::numeric_limits<Rank>::max());
}

std::string Scan::take_up_to(Rank rank) {
    std::string lines;
    for (; !held_.empty() && held_.begin()->first <= rank; ++taken_)
        lines += held_.extract(held_.begin()).mapped().line;
    return lines;
}

OffsetRanges Scan::rest() const {
    OffsetRanges ranges;
    for (const auto& [index, partition] : partitions_)
        if (partition.range.size() > 0) ranges[index] = partition.range;
    return ranges;
}

}  // namespace moldau::console
