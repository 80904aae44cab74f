#include "report.h"

#include <cstdio>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace moldau::load {
namespace {

constexpr std::chrono::milliseconds progress_interval{100};

std::string in_quotes(const std::string& text) {
    std::string out = "\"";
    for (const char each : text) {
        if (each == '"' || each == '\\') out += '\\';
        out += static_cast<unsigned char>(each) < ' ' ? ' ' : each;
    }
    return out + '"';
}

}  // namespace

void Progress::advance(std::int32_t partition, Clock::time_point time) {
    times_.at(static_cast<std::size_t>(partition)) = time;
    has_news_ = true;
}

void Progress::print_if_due() {
    const Clock::time_point now = Clock::now();
    if (!has_news_ || now - printed_at_ < progress_interval) return;
    std::string line = "progress";
    for (const Clock::time_point time : times_) line += fmt::format(" {}", nanoseconds(time));
    fmt::print("{}\n", line);
    std::fflush(stdout);
    printed_at_ = now;
    has_news_ = false;
}

std::string json(const std::vector<std::string>& texts) {
    std::vector<std::string> items;
    items.reserve(texts.size());
    for (const std::string& text : texts) items.push_back(in_quotes(text));
    return fmt::format("[{}]", fmt::join(items, ", "));
}

std::string json(const std::vector<std::int64_t>& numbers) {
    return fmt::format("[{}]", fmt::join(numbers, ", "));
}

std::string json(const std::map<std::string, std::int64_t>& counts) {
    std::vector<std::string> items;
    items.reserve(counts.size());
    for (const auto& [name, count] : counts) items.push_back(fmt::format("{}: {}", in_quotes(name), count));
    return fmt::format("{{{}}}", fmt::join(items, ", "));
}

std::string json(const std::vector<Pauses>& pauses) {
    std::vector<std::string> partitions;
    partitions.reserve(pauses.size());
    for (const Pauses& each : pauses) {
        std::vector<std::string> items;
        for (const auto& [begin, end] : each.found())
            items.push_back(fmt::format("[{}, {}]", nanoseconds(begin), nanoseconds(end)));
        partitions.push_back(fmt::format("[{}]", fmt::join(items, ", ")));
    }
    return fmt::format("[{}]", fmt::join(partitions, ", "));
}

}  // namespace moldau::load
