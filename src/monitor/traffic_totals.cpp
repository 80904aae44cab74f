#include "traffic_totals.h"

#include <array>

namespace moldau::monitor {

void TrafficTotals::update(const TopicId& topic, const std::weak_ptr<const void>& replica, const Traffic& counters) {
    static constexpr std::array fields{
        &Traffic::received_bytes,       &Traffic::received_records,        &Traffic::sent_bytes,
        &Traffic::produce_requests,     &Traffic::failed_produce_requests, &Traffic::fetch_requests,
        &Traffic::failed_fetch_requests};
    // The time of commits is no metric.
    static_assert(offsetof(Traffic, commit_time) == fields.size() * sizeof(std::uint64_t));
    Topic& entry = topics_[topic];
    Traffic& last = entry.replicas[replica];
    for (const auto field : fields) {
        if (counters.*field <= last.*field) continue;
        const std::uint64_t growth = counters.*field - last.*field;
        last.*field += growth;
        entry.total.*field += growth;
        all_.*field += growth;
    }
}

void TrafficTotals::forget_destroyed() {
    for (auto& [id, topic] : topics_)
        std::erase_if(topic.replicas, [](const auto& replica) { return replica.first.expired(); });
    std::erase_if(topics_, [](const auto& topic) { return topic.second.replicas.empty(); });
}

TrafficTotals::Traffic TrafficTotals::of_topic(const TopicId& topic) const {
    const auto found = topics_.find(topic);
    return found == topics_.end() ? Traffic() : found->second.total;
}

}  // namespace moldau::monitor
