// The shapes of the series that Prometheus' JMX exporter makes of Kafka's beans.

#include <algorithm>
#include <array>
#include <utility>

#include "sources.h"

namespace moldau::monitor::kafka {
namespace {

constexpr std::string_view requests_metric = "moldau_request_duration_seconds";
constexpr std::string_view errors_metric = "moldau_request_errors_total";
constexpr std::string_view busy_metric = "moldau_shard_busy_seconds_total";

Source in_one_step(Reporter reporter, std::function<void(const Scrape&, const Samples&)> write) {
    return in_steps(
        reporter, [](const Scrape&) { return 1U; },
        [write = std::move(write)](const Scrape& scrape, std::size_t, const Samples& samples) {
            write(scrape, samples);
        });
}

/// Returns Moldau's labels of a series, with Kafka's `request` in place of the leading `api`.
std::string request_labels(const Scrape& scrape, std::string_view metric, std::uint32_t key) {
    return "request" + scrape.counted().labels(metric, key).substr(std::string_view("api").size());
}

metrics::ListenerConnections earlier_connections(const Scrape& scrape, unsigned shard, const std::string& listener) {
    if (!scrape.recent.from.counted) return {};
    const metrics::ConnectionsByListener& listeners = scrape.recent.from.counted->listeners().at(shard);
    const auto found = listeners.find(listener);
    return found == listeners.end() ? metrics::ListenerConnections() : found->second;
}

}  // namespace

bool reports(const Scrape& scrape, Reporter reporter) {
    switch (reporter) {
        case Reporter::every_node:
            break;
        case Reporter::broker:
            return scrape.is_broker;
        case Reporter::controller:
            return scrape.is_controller;
        case Reporter::informed_controller:
            return scrape.is_controller && scrape.image().metadata_version() != 0;
        case Reporter::quorum_member:
            return scrape.quorum.has_value();
        case Reporter::ready_broker:
            return scrape.is_broker && scrape.is_ready;
        case Reporter::first_broker:
            return scrape.is_ready && !scrape.brokers.empty() && scrape.brokers.front().id == scrape.self;
    }
    return true;
}

Source in_steps(Reporter reporter, std::function<std::size_t(const Scrape&)> count,
                std::function<void(const Scrape&, std::size_t step, const Samples&)> write) {
    return {[reporter, count = std::move(count)](const Scrape& scrape) {
                return reports(scrape, reporter) ? count(scrape) : 0;
            },
            std::move(write)};
}

NodeValue total_of(std::string_view metric) {
    return
        [metric](const Scrape& scrape) { return static_cast<double>(scrape.counted().series(metric).at(0).front()); };
}

NodeValue rate_of(std::string_view metric) {
    return [metric](const Scrape& scrape) { return scrape.recent.per_second(scrape.recent.of(metric).front()); };
}

double idle_share(const Scrape& scrape) {
    constexpr double ns_per_second = 1e9;
    std::uint64_t busy_ns = 0;
    double threads = 0;
    for (const auto& [shard, total] : scrape.counted().series(busy_metric)) {
        // The control thread serves the requests of a node that is no broker.
        if ((shard == metrics::control_shard) == scrape.is_broker) continue;
        // Idle spare shards would hide full ones.
        if (scrape.is_broker && shard >= scrape.partition_shards) continue;
        busy_ns += scrape.recent.of(busy_metric, shard).front();
        ++threads;
    }
    return std::clamp(1 - (scrape.recent.per_second(busy_ns) / ns_per_second / threads), 0.0, 1.0);
}

Source single(Reporter reporter, NodeValue value) {
    return in_one_step(reporter, [value = std::move(value)](const Scrape& scrape, const Samples& samples) {
        samples.add({}, value(scrape));
    });
}

Source per_topic(std::uint64_t replication::PartitionTraffic::* counter) {
    return in_steps(
        Reporter::broker, [](const Scrape& scrape) { return scrape.partitions->topics.size() + 1; },
        [counter](const Scrape& scrape, std::size_t step, const Samples& samples) {
            const PartitionNumbers& numbers = *scrape.partitions;
            if (step == 0) {
                samples.add({}, numbers.traffic.*counter);
            } else if (const PartitionNumbers::Topic& topic = numbers.topics[step - 1]; topic.has_open_replica) {
                samples.add(topic.label, topic.traffic.*counter);
            }
        });
}

Source per_replica(PartitionValue value) {
    return in_steps(
        Reporter::broker, [](const Scrape& scrape) { return scrape.partitions->partitions.size(); },
        [value = std::move(value)](const Scrape& scrape, std::size_t step, const Samples& samples) {
            const PartitionNumbers::Partition& partition = scrape.partitions->partitions[step];
            samples.add(partition.labels, value(scrape, partition));
        });
}

Source per_replica_if_leader(PartitionValue value) {
    return per_replica([value = std::move(value)](const Scrape& scrape, const PartitionNumbers::Partition& partition) {
        return partition.is_led ? value(scrape, partition) : 0;
    });
}

Source per_listener(ListenerValue value) {
    return in_one_step(Reporter::every_node, [value = std::move(value)](const Scrape& scrape, const Samples& samples) {
        const std::string_view key = samples.spelling == Spelling::strimzi ? "networkProcessor" : "network_processor";
        for (const auto& [shard, listeners] : scrape.counted().listeners()) {
            // The listeners of the control thread are on no other shard.
            const unsigned processor = shard == metrics::control_shard ? 0 : shard;
            for (const auto& [name, current] : listeners)
                samples.add(fmt::format("{},{}=\"{}\"", metrics::label("listener", name), key, processor),
                            value(scrape, earlier_connections(scrape, shard, name), current));
        }
    });
}

Source request_counts() {
    return in_one_step(Reporter::every_node, [](const Scrape& scrape, const Samples& samples) {
        for (const auto& [api, histogram] : scrape.counted().series(requests_metric))
            samples.add(request_labels(scrape, requests_metric, api), event_count(histogram));
    });
}

Source response_counts() {
    return in_one_step(Reporter::every_node, [](const Scrape& scrape, const Samples& samples) {
        std::map<std::string, std::uint64_t> errors_by_request;
        for (const auto& [key, count] : scrape.counted().series(errors_metric)) {
            const std::string labels = request_labels(scrape, errors_metric, key);
            samples.add(labels, count.front());
            errors_by_request[labels.substr(0, labels.find(','))] += count.front();
        }
        for (const auto& [api, histogram] : scrape.counted().series(requests_metric)) {
            const std::string request = request_labels(scrape, requests_metric, api);
            samples.add(request + R"(,error="NONE")", event_count(histogram) - errors_by_request[request]);
        }
    });
}

Source request_time_quantiles() {
    using Quantile = std::pair<std::string_view, double>;
    // The exporter's rules write the median as "0.50".
    static constexpr std::array<Quantile, 6> quantiles{
        {{"0.50", 0.5}, {"0.75", 0.75}, {"0.95", 0.95}, {"0.98", 0.98}, {"0.99", 0.99}, {"0.999", 0.999}}};
    return in_one_step(Reporter::every_node, [](const Scrape& scrape, const Samples& samples) {
        for (const auto& [api, totals] : scrape.counted().series(requests_metric)) {
            const std::string request = request_labels(scrape, requests_metric, api);
            const std::vector<std::uint64_t> histogram = scrape.recent.of(requests_metric, api);
            for (const auto& [text, quantile] : quantiles)
                samples.add(request + "," + metrics::label("quantile", text), quantile_ms(histogram, quantile));
        }
    });
}

Source quorum_role() {
    return in_one_step(Reporter::quorum_member, [](const Scrape& scrape, const Samples& samples) {
        if (scrape.quorum) samples.add(metrics::label("current_state", scrape.quorum->own.role), 1);
    });
}

}  // namespace moldau::monitor::kafka
