#include <algorithm>
#include <utility>

#include <fmt/ranges.h>

#include <moldau/base/plural.h>
#include <moldau/node/event_log.h>

namespace moldau::node {
namespace {

constexpr std::size_t max_names = 5;

}  // namespace

void EventLog::add(LogEvent event) {
    if (!event.partition.empty()) log::debug("{}: {}", event.partition, event.text);
    Entry& entry = entries_[std::move(event.text)];
    entry.level = event.level;
    if (entry.count++ == 0) entry.sequence = next_sequence_++;
    if (!event.partition.empty() && entry.partitions.size() < max_names &&
        std::ranges::find(entry.partitions, event.partition) == entry.partitions.end())
        entry.partitions.push_back(std::move(event.partition));
}

std::string EventLog::line_of(const std::string& text, const Entry& entry) {
    std::string line = fmt::format("{}", fmt::join(entry.partitions, ", "));
    if (!line.empty()) {
        const std::size_t unnamed = entry.count - entry.partitions.size();
        // Events that were held back may repeat a partition, so their number is not one of partitions.
        if (entry.is_held_back && entry.partitions.size() == max_names && unnamed > 0) line += ", …";
        line += unnamed > 0 && !entry.is_held_back ? fmt::format(" and {} more: ", unnamed) : ": ";
    }
    line += text;
    if (entry.is_held_back) line += fmt::format(" ({} in the last {} s)", entry.count, window.count());
    return line;
}

void EventLog::flush(runtime::TimePoint now) {
    std::erase_if(entries_,
                  [now](const auto& each) { return each.second.count == 0 && each.second.window_end <= now; });
    std::map<std::uint64_t, std::pair<const std::string, Entry>*> due;
    for (auto& each : entries_) {
        Entry& entry = each.second;
        if (entry.count == 0) continue;
        if (entry.window_end <= now) {
            entry.window_end = runtime::after(now, window);
            // A flood that goes on gets one line per window.
            entry.lines = entry.is_held_back ? lines_per_window - 1 : 0;
        }
        if (entry.lines < lines_per_window) {
            due.emplace(entry.sequence, &each);
        } else {
            entry.is_held_back = true;
        }
    }
    int lines = 0;
    if (window_end_ <= now) {
        window_end_ = runtime::after(now, window);
        partition_lines_ = 0;
    }
    const bool was_flooded = is_flooded();
    for (const auto& [sequence, each] : due) {
        auto& [text, entry] = *each;
        const bool is_limited = entry.level < log::Level::warn && !entry.partitions.empty();
        if (!is_limited || (!was_flooded && ++lines <= lines_per_flush)) {
            log::write(entry.level, line_of(text, entry));
            if (is_limited) ++partition_lines_;
        } else {
            omitted_ += entry.count;
            entry.window_end = now;  // no line has to be remembered, and a large cluster has thousands of texts
        }
        ++entry.lines;
        entry.count = 0;
        entry.partitions.clear();
        entry.is_held_back = false;
    }
    if (omitted_ > 0 && !was_flooded)
        log::info("{} shown only at the log level DEBUG",
                  counted(std::exchange(omitted_, 0), "more partition change is", "more partition changes are"));
}

runtime::TimePoint EventLog::next_flush() const {
    runtime::TimePoint next = omitted_ > 0 ? window_end_ : runtime::never;
    for (const auto& [text, entry] : entries_)
        if (entry.count > 0) next = std::min(next, entry.window_end);
    return next;
}

}  // namespace moldau::node
