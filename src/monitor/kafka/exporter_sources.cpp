// The shapes of kafka_exporter's series. That program reports a whole cluster; here the brokers share the work, so that
// sums over all nodes count everything once.

#include <utility>

#include <moldau/runtime/endpoint_text.h>

#include "sources.h"

namespace moldau::monitor::kafka {
namespace {

constexpr std::string_view group_key = "consumergroup";

std::size_t count_groups(const Scrape& scrape) {
    return scrape.groups->groups.size();
}

}  // namespace

Source broker_addresses() {
    return in_steps(
        Reporter::first_broker, [](const Scrape& scrape) { return scrape.brokers.size(); },
        [](const Scrape& scrape, std::size_t step, const Samples& samples) {
            const node::ToldNode& broker = scrape.brokers[step];
            const std::string address = runtime::to_text({broker.host, static_cast<std::uint16_t>(broker.port)});
            samples.add(fmt::format("{},id=\"{}\"", metrics::label("address", address), broker.id), 1);
        });
}

Source partition_counts() {
    return in_steps(
        Reporter::first_broker, [](const Scrape& scrape) { return scrape.partitions->topics.size(); },
        [](const Scrape& scrape, std::size_t step, const Samples& samples) {
            const PartitionNumbers::Topic& topic = scrape.partitions->topics[step];
            samples.add(topic.label, topic.partition_count);
        });
}

Source per_served_partition(PartitionValue value) {
    return in_steps(
        Reporter::ready_broker, [](const Scrape& scrape) { return scrape.partitions->partitions.size(); },
        [value = std::move(value)](const Scrape& scrape, std::size_t step, const Samples& samples) {
            const PartitionNumbers::Partition& partition = scrape.partitions->partitions[step];
            if (partition.is_led) samples.add(partition.labels, value(scrape, partition));
        });
}

Source per_cluster_partition(PartitionValue value) {
    return in_steps(
        Reporter::ready_broker,
        [](const Scrape& scrape) { return scrape.partitions->partitions.size() + scrape.partitions->unserved.size(); },
        [value = std::move(value)](const Scrape& scrape, std::size_t step, const Samples& samples) {
            const PartitionNumbers& numbers = *scrape.partitions;
            const bool is_open = step < numbers.partitions.size();
            const auto& partition =
                is_open ? numbers.partitions[step] : numbers.unserved[step - numbers.partitions.size()];
            if (partition.is_led || (!is_open && reports(scrape, Reporter::first_broker)))
                samples.add(partition.labels, value(scrape, partition));
        });
}

Source member_counts() {
    return in_steps(Reporter::ready_broker, count_groups,
                    [](const Scrape& scrape, std::size_t step, const Samples& samples) {
                        const coordinator::GroupStatus& group = scrape.groups->groups[step];
                        samples.add(metrics::label(group_key, group.id), group.members);
                    });
}

Source per_committed_offset(CommittedValue value) {
    return in_steps(
        Reporter::ready_broker, [](const Scrape& scrape) { return scrape.groups->offsets.size(); },
        [value = std::move(value)](const Scrape& scrape, std::size_t step, const Samples& samples) {
            const GroupNumbers::Committed& committed = scrape.groups->offsets[step];
            if (const auto number = value(scrape, *committed.offset)) samples.add(committed.labels(group_key), *number);
        });
}

Source sum_per_group_topic(CommittedValue value) {
    return in_steps(Reporter::ready_broker, count_groups,
                    [value = std::move(value)](const Scrape& scrape, std::size_t step, const Samples& samples) {
                        const coordinator::GroupStatus& group = scrape.groups->groups[step];
                        std::map<std::string_view, std::int64_t> sums;
                        for (const auto& committed : group.offsets)
                            if (const auto number = value(scrape, committed)) sums[committed.topic] += *number;
                        const std::string before = metrics::label(group_key, group.id) + ",";
                        for (const auto& [topic, sum] : sums) samples.add(before + metrics::label("topic", topic), sum);
                    });
}

}  // namespace moldau::monitor::kafka
