#include "partition_metrics.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include <moldau/config/config_def.h>
#include <moldau/runtime/by_shard.h>

namespace moldau::monitor {

using metrics::Type;
using runtime::Task;
using Numbers = std::shared_ptr<const PartitionNumbers>;
using Topic = PartitionNumbers::Topic;
using Partition = PartitionNumbers::Partition;

namespace {

/// A shard reads so many before it does other work.
constexpr std::size_t partitions_a_turn = 100;

struct Reading {
    const std::shared_ptr<replication::Partition>* from;  ///< in the view
    Partition* into;
};

void read(const Reading& reading) {
    replication::Partition& partition = **reading.from;
    const storage::Log& log = partition.log();
    reading.into->log_start = log.log_start();
    reading.into->high_watermark = partition.high_watermark();
    reading.into->last_stable = log.last_stable_offset(partition.high_watermark());
    reading.into->log_end = log.log_end();
    reading.into->size_bytes = log.size_bytes();
    reading.into->segments = log.files().segment_count();
    reading.into->traffic = partition.traffic;
}

Task<void> read_all(runtime::Shard& home, std::vector<Reading> readings, PartitionNumbers& numbers,
                    std::span<const node::DirectoryReport> directories, TrafficTotals& totals) {
    co_await runtime::by_shard(
        home, scraping, readings, [](const Reading& each) -> runtime::Shard& { return (*each.from)->shard(); },
        [](const std::vector<Reading>& of_shard) {
            for (const Reading& each : of_shard) read(each);
        });
    for (const auto& [from, partition] : readings) {
        const TopicId& topic = numbers.topics[partition->topic].id;
        totals.update(topic, *from, partition->traffic);
        for (const node::DirectoryReport& directory : directories)
            if (directory.partitions.find(std::pair(topic, partition->index)) != nullptr)
                numbers.directory_bytes[directory.path] += partition->size_bytes;
    }
    co_await runtime::yield(home);
}

void count_partition(PartitionNumbers& numbers, const Partition& partition) {
    const metadata::Partition& state = *partition.state;
    const bool is_preferred = state.leader == state.replicas.front();
    ++numbers.in_cluster;
    if (state.leader == no_node) ++numbers.leaderless;
    if (!is_preferred) ++numbers.not_preferred_in_cluster;
    if (!partition.is_led) return;
    ++numbers.led;
    if (!is_preferred) ++numbers.not_preferred;
    if (partition.is_under_replicated()) ++numbers.under_replicated;
    if (partition.is_under_minimum()) ++numbers.under_min_isr;
    if (partition.is_at_minimum()) ++numbers.at_min_isr;
    if (!state.adding_replicas.empty() || !state.removing_replicas.empty()) ++numbers.moving;
}

std::size_t min_in_sync_of(const metadata::ConfigView& config, const metadata::ConfigMap& topic_settings) {
    const auto value = config.topic_value(topic_settings, "min.insync.replicas");
    return static_cast<std::size_t>(std::max<std::int64_t>(metadata::parse_integer(value.value_or("1")), 1));
}

Partition& add_with_labels(std::vector<Partition>& partitions, const Topic& topic, const Partition& partition) {
    Partition& added = partitions.emplace_back(partition);
    added.labels = fmt::format("{},partition=\"{}\"", topic.label, partition.index);
    return added;
}

enum class ReportedBy : std::uint8_t { replicas, leader };

template <class Get>
void add_for_topics(Page& page, const Numbers& numbers, std::string_view name, std::string_view help, Get get) {
    page.add(name, Type::counter, help, numbers->topics.size(), [name, numbers, get](std::string& out, std::size_t at) {
        const Topic& topic = numbers->topics[at];
        metrics::write_sample(out, name, topic.label, get(topic.traffic));
    });
}

template <class Get>
void add_for_partitions(Page& page, const Numbers& numbers, std::string_view name, std::string_view help, Get get,
                        ReportedBy by = ReportedBy::replicas) {
    page.add(name, Type::gauge, help, numbers->partitions.size(),
             [name, numbers, get, by](std::string& out, std::size_t at) {
                 const Partition& partition = numbers->partitions[at];
                 if (by == ReportedBy::leader && !partition.is_led) return;
                 metrics::write_sample(out, name, partition.labels, get(partition));
             });
}

}  // namespace

const Partition* PartitionNumbers::find(std::string_view topic, PartitionIndex index) const {
    const auto named = std::ranges::lower_bound(topics, topic, {}, &Topic::name);
    if (named == topics.end() || named->name != topic) return nullptr;
    const auto place = std::pair(static_cast<std::size_t>(named - topics.begin()), index);
    const auto place_of = [](const Partition& each) { return std::pair(each.topic, each.index); };
    const auto found = std::ranges::lower_bound(partitions, place, {}, place_of);
    return found == partitions.end() || place_of(*found) != place ? nullptr : &*found;
}

Task<Numbers> read_partitions(runtime::Shard& home, node::View view, NodeId self, metadata::ConfigView config,
                              std::span<const node::DirectoryReport> directories, TrafficTotals& totals) {
    const auto numbers = std::make_shared<PartitionNumbers>();
    numbers->image = view.image;
    numbers->partitions.reserve(view.partitions.size());  // what is read into must stay in its place
    for (const node::DirectoryReport& directory : directories)
        if (directory.takes_replicas && !directory.is_offline) numbers->directory_bytes[directory.path] = 0;
    // Resolved once, because that is slow for thousands of topics.
    const std::size_t default_min_in_sync = min_in_sync_of(config, {});
    std::vector<Reading> due;
    for (const auto& [name, topic] : view.image->topics_by_name) {
        Topic& entry = numbers->topics.emplace_back(name, metrics::label("topic", name), topic->id);
        entry.partition_count = topic->partitions.size();
        const metadata::ConfigMap& own = view.image->configs_of({metadata::ResourceType::topic, name});
        const std::size_t min_in_sync = own.empty() ? default_min_in_sync : min_in_sync_of(config, own);
        auto open = view.partitions.lower_bound(std::pair(topic->id, PartitionIndex(0)));
        for (const auto& [index, state] : topic->partitions) {
            if (home.charge(scraping)) co_await runtime::next_slice(home);
            const Partition partition{
                .topic = numbers->topics.size() - 1,
                .index = index,
                .labels = {},
                .state = &state,
                .is_led = state.leader == self,
                .min_in_sync = std::min(min_in_sync, state.replicas.size() - state.adding_replicas.size())};
            count_partition(*numbers, partition);
            const std::pair key(topic->id, index);
            while (open != view.partitions.end() && open->first < key) ++open;
            const bool is_open = open != view.partitions.end() && open->first == key;
            if (is_open) {
                entry.has_open_replica = true;
                due.push_back({&open->second, &add_with_labels(numbers->partitions, entry, partition)});
            } else if (std::ranges::find(state.replicas, self) != state.replicas.end()) {
                ++numbers->offline;
            }
            if (state.leader == no_node || (partition.is_led && !is_open))
                add_with_labels(numbers->unserved, entry, partition);
            if (due.size() >= partitions_a_turn)
                co_await read_all(home, std::exchange(due, {}), *numbers, directories, totals);
        }
    }
    co_await read_all(home, std::move(due), *numbers, directories, totals);
    totals.forget_destroyed();
    for (Topic& topic : numbers->topics) topic.traffic = totals.of_topic(topic.id);
    numbers->traffic = totals.of_all_topics();
    co_return numbers;
}

void add_partition_metrics(Page& page, const Numbers& numbers, bool is_broker) {
    using replication::PartitionTraffic;
    page.add("moldau_topics", Type::gauge, "Topics of the cluster.", numbers->topics.size());
    page.add("moldau_partitions", Type::gauge, "Partitions that are open on this node.", numbers->partitions.size());
    page.add("moldau_offline_partitions", Type::gauge, "Partitions of this node that could not be opened.",
             numbers->offline);
    page.add("moldau_leaderless_partitions", Type::gauge, "Partitions of the cluster that have no leader.",
             numbers->leaderless);
    page.add("moldau_led_partitions", Type::gauge, "Partitions that this node leads.", numbers->led);
    page.add("moldau_under_replicated_partitions", Type::gauge,
             "Partitions that this node leads and that have too few replicas in sync, not counting those a move adds.",
             numbers->under_replicated);
    page.add("moldau_under_min_isr_partitions", Type::gauge,
             "Partitions that this node leads and that have fewer replicas in sync than min.insync.replicas.",
             numbers->under_min_isr);
    page.add("moldau_at_min_isr_partitions", Type::gauge,
             "Partitions that this node leads and that have exactly min.insync.replicas in sync.", numbers->at_min_isr);
    page.add("moldau_not_preferred_led_partitions", Type::gauge,
             "Partitions that this node leads in place of their preferred leader.", numbers->not_preferred);
    page.add("moldau_moving_partitions", Type::gauge, "Partitions that this node leads and that are being reassigned.",
             numbers->moving);
    // A controller has no traffic, and may have no listener with a login that would guard the names of topics.
    if (!is_broker) return;
    add_for_topics(page, numbers, "moldau_topic_received_bytes_total", "Bytes of record batches that were appended.",
                   [](const PartitionTraffic& traffic) { return traffic.received_bytes; });
    add_for_topics(page, numbers, "moldau_topic_received_records_total", "Records that were appended.",
                   [](const PartitionTraffic& traffic) { return traffic.received_records; });
    add_for_topics(page, numbers, "moldau_topic_sent_bytes_total", "Bytes of record batches that clients have fetched.",
                   [](const PartitionTraffic& traffic) { return traffic.sent_bytes; });
    add_for_partitions(page, numbers, "moldau_partition_log_start_offset", "Offset of the first record.",
                       [](const Partition& partition) { return partition.log_start.value(); });
    add_for_partitions(page, numbers, "moldau_partition_high_watermark", "Offset after the last committed record.",
                       [](const Partition& partition) { return partition.high_watermark.value(); });
    add_for_partitions(page, numbers, "moldau_partition_log_end_offset", "Offset after the last record.",
                       [](const Partition& partition) { return partition.log_end.value(); });
    add_for_partitions(page, numbers, "moldau_partition_size_bytes", "Size of the partition's segments.",
                       [](const Partition& partition) { return partition.size_bytes; });
    add_for_partitions(
        page, numbers, "moldau_partition_replicas", "Replicas; only the leader reports them.",
        [](const Partition& partition) { return partition.state->replicas.size(); }, ReportedBy::leader);
    add_for_partitions(
        page, numbers, "moldau_partition_in_sync_replicas", "In-sync replicas; only the leader reports them.",
        [](const Partition& partition) { return partition.state->isr.size(); }, ReportedBy::leader);
}

}  // namespace moldau::monitor
