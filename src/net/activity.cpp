#include <algorithm>

#include <moldau/base/utf8.h>
#include <moldau/net/activity.h>

namespace moldau::net {
namespace {

constexpr std::chrono::seconds counting_period{10};
constexpr std::chrono::minutes unused_topic_time{5};

}  // namespace

void RecentBytes::begin_period(runtime::TimePoint now) {
    const bool follows = now < period_end_ + counting_period;
    previous_ = follows ? current_ : 0;
    current_ = 0;
    period_end_ = (follows ? period_end_ : now) + counting_period;
}

double RecentBytes::per_second(runtime::TimePoint since, runtime::TimePoint now) const {
    RecentBytes present = *this;
    present.add(0, now);
    const runtime::TimePoint begin = std::max(since, present.period_end_ - 2 * counting_period);
    const double seconds = std::chrono::duration<double>(now - begin).count();
    return static_cast<double>(present.previous_ + present.current_) / std::max(seconds, 1.0);
}

std::string_view Activity::kept_part(std::string_view text) {
    return utf8_prefix(text, 255);
}

TopicUse* Activity::use(const TopicId& topic, runtime::TimePoint now) {
    auto found = topics_.find(topic);
    if (found == topics_.end()) {
        if (topics_.size() == max_topics && now >= next_sweep_at_) {
            std::erase_if(topics_, [now](const auto& each) { return now - each.second.used_at > unused_topic_time; });
            next_sweep_at_ = now + unused_topic_time;
        }
        if (topics_.size() == max_topics) return nullptr;
        found = topics_.try_emplace(topic).first;
    }
    found->second.used_at = now;
    return &found->second;
}

void Activity::on_write(const TopicId& topic, std::uint64_t bytes) {
    written_.add(bytes, requested_at_);
    if (TopicUse* entry = use(topic, requested_at_)) entry->is_written = true;
}

void Activity::on_read(const TopicId& topic, std::uint64_t partitions, std::uint64_t bytes, runtime::TimePoint now,
                       bool reads_committed) {
    read_.add(bytes, now);
    if (TopicUse* entry = use(topic, now)) {
        entry->is_read = true;
        entry->reads_committed = reads_committed;
        entry->fetched_partitions |= partitions;
    }
}

}  // namespace moldau::net
