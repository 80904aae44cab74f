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
    replication::Partition* from;
    Partition* into;
};

void read(const Reading& reading) {
    const storage::Log& log = reading.from->log();
    reading.into->log_start = log.log_start();
    reading.into->high_watermark = reading.from->high_watermark();
    reading.into->log_end = log.log_end();
    reading.into->size_bytes = log.size_bytes();
    reading.into->traffic = reading.from->traffic();
}

Task<void> read_all(runtime::Shard& home, std::vector<Reading> readings) {
    co_await runtime::by_shard(
        home, std::move(readings), [](const Reading& each) -> runtime::Shard& { return each.from->shard(); },
        [](const std::vector<Reading>& of_shard) {
            for (const Reading& each : of_shard) read(each);
        });
    co_await runtime::yield(home);
}

void count_led(PartitionNumbers& numbers, const metadata::Partition& partition, std::int64_t min_insync_replicas) {
    ++numbers.led;
    if (partition.leader != partition.replicas.front()) ++numbers.not_preferred;
    if (partition.isr.size() < partition.replicas.size()) ++numbers.under_replicated;
    const auto minimum =
        std::min<std::size_t>(std::max<std::int64_t>(min_insync_replicas, 1), partition.replicas.size());
    if (partition.isr.size() < minimum) ++numbers.under_min_isr;
    if (partition.isr.size() == minimum) ++numbers.at_min_isr;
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
                 fmt::format_to(std::back_inserter(out), "{}{{{},partition=\"{}\"}} {}\n", name,
                                numbers->topics[partition.topic].label, partition.index, get(partition));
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

Task<Numbers> read_partitions(runtime::Shard& home, node::View view, NodeId self, metadata::ConfigView config) {
    const auto numbers = std::make_shared<PartitionNumbers>();
    numbers->partitions.reserve(view.partitions.size());  // what is read into must stay in its place
    std::vector<Reading> due;
    for (const auto& [name, topic] : view.image->topics_by_name) {
        numbers->topics.push_back({.name = name, .label = metrics::label("topic", name)});
        const std::int64_t min_insync_replicas =
            metadata::parse_integer(config.topic_value(name, "min.insync.replicas").value());
        auto open = view.partitions.lower_bound(std::pair(topic->id, PartitionIndex(0)));
        for (const auto& [index, registered] : topic->partitions) {
            if (registered.leader == no_node) ++numbers->leaderless;
            if (registered.leader == self) count_led(*numbers, registered, min_insync_replicas);
            const std::pair key(topic->id, index);
            while (open != view.partitions.end() && open->first < key) ++open;
            if (open != view.partitions.end() && open->first == key) {
                numbers->partitions.push_back({.topic = numbers->topics.size() - 1,
                                               .index = index,
                                               .is_led = registered.leader == self,
                                               .replicas = registered.replicas.size(),
                                               .in_sync = registered.isr.size()});
                due.push_back({open->second.get(), &numbers->partitions.back()});
            } else if (std::ranges::find(registered.replicas, self) != registered.replicas.end()) {
                ++numbers->offline;
            }
            if (due.size() >= partitions_a_turn) co_await read_all(home, std::exchange(due, {}));
        }
    }
    co_await read_all(home, std::move(due));
    for (const Partition& partition : numbers->partitions) {
        replication::PartitionTraffic& sum = numbers->topics[partition.topic].traffic;
        sum.received_bytes += partition.traffic.received_bytes;
        sum.received_records += partition.traffic.received_records;
        sum.sent_bytes += partition.traffic.sent_bytes;
    }
    co_return numbers;
}

void add_partition_metrics(Page& page, const Numbers& numbers) {
    using replication::PartitionTraffic;
    page.add("moldau_topics", Type::gauge, "Topics of the cluster.", numbers->topics.size());
    page.add("moldau_partitions", Type::gauge, "Partitions that are open on this node.", numbers->partitions.size());
    page.add("moldau_offline_partitions", Type::gauge, "Partitions of this node that could not be opened.",
             numbers->offline);
    page.add("moldau_leaderless_partitions", Type::gauge, "Partitions of the cluster that have no leader.",
             numbers->leaderless);
    page.add("moldau_led_partitions", Type::gauge, "Partitions that this node leads.", numbers->led);
    page.add("moldau_under_replicated_partitions", Type::gauge,
             "Partitions that this node leads and that have replicas which are not in sync.",
             numbers->under_replicated);
    page.add("moldau_under_min_isr_partitions", Type::gauge,
             "Partitions that this node leads and that have fewer replicas in sync than min.insync.replicas.",
             numbers->under_min_isr);
    page.add("moldau_at_min_isr_partitions", Type::gauge,
             "Partitions that this node leads and that have exactly min.insync.replicas in sync.", numbers->at_min_isr);
    page.add("moldau_not_preferred_led_partitions", Type::gauge,
             "Partitions that this node leads in place of their preferred leader.", numbers->not_preferred);
    add_for_topics(page, numbers, "moldau_topic_received_bytes_total", "Bytes of record batches that were appended.",
                   [](const PartitionTraffic& traffic) { return traffic.received_bytes; });
    add_for_topics(page, numbers, "moldau_topic_received_records_total", "Records that were appended.",
                   [](const PartitionTraffic& traffic) { return traffic.received_records; });
    add_for_topics(page, numbers, "moldau_topic_sent_bytes_total", "Bytes of record batches that clients have fetched.",
                   [](const PartitionTraffic& traffic) { return traffic.sent_bytes; });
    add_for_partitions(page, numbers, "moldau_partition_log_start_offset", "Offset of the first record.",
                       [](const Partition& partition) { return partition.log_start; });
    add_for_partitions(page, numbers, "moldau_partition_high_watermark", "Offset after the last committed record.",
                       [](const Partition& partition) { return partition.high_watermark; });
    add_for_partitions(page, numbers, "moldau_partition_log_end_offset", "Offset after the last record.",
                       [](const Partition& partition) { return partition.log_end; });
    add_for_partitions(page, numbers, "moldau_partition_size_bytes", "Size of the partition's segments.",
                       [](const Partition& partition) { return partition.size_bytes; });
    add_for_partitions(
        page, numbers, "moldau_partition_replicas", "Replicas; only the leader reports them.",
        [](const Partition& partition) { return partition.replicas; }, ReportedBy::leader);
    add_for_partitions(
        page, numbers, "moldau_partition_in_sync_replicas", "In-sync replicas; only the leader reports them.",
        [](const Partition& partition) { return partition.in_sync; }, ReportedBy::leader);
}

}  // namespace moldau::monitor
