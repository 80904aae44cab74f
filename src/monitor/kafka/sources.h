#pragma once
// The shapes of the series with Kafka's names: which nodes report them, and with which labels. The table in names.cpp
// combines a shape with a name and a value. Pure.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "scrape.h"

namespace moldau::monitor::kafka {

/// The rules of the JMX exporter that a name follows.
enum class Spelling : std::uint8_t { strimzi, confluent };

/// Writes the samples of one name.
struct Samples {
    std::string& out;
    std::string_view name;
    Spelling spelling;

    template <class Value>
    void add(std::string_view labels, Value value) const {
        metrics::write_sample(out, name, labels, value);
    }
};

/// Samples are written in steps, so that the shard can do other work between them.
struct Source {
    std::function<std::size_t(const Scrape&)> count_steps;
    std::function<void(const Scrape&, std::size_t step, const Samples&)> write;
};

enum class Reporter : std::uint8_t {
    every_node,
    broker,
    controller,
    informed_controller,  ///< a controller that has read the metadata
    quorum_member,        ///< a node whose metadata log is open; brokers are observers
    ready_broker,
    first_broker,  ///< the unfenced broker with the lowest id, for what must appear once in a cluster
};

using NodeValue = std::function<double(const Scrape&)>;
using PartitionValue = std::function<std::int64_t(const Scrape&, const PartitionNumbers::Partition&)>;
using CommittedValue =
    std::function<std::optional<std::int64_t>(const Scrape&, const coordinator::GroupStatus::Committed&)>;

// Values.

/// Returns a counter of the shards, by its name in /metrics.
NodeValue total_of(std::string_view metric);
/// Returns the recent growth per second of such a counter.
NodeValue rate_of(std::string_view metric);
/// Returns the share of the recent time, from 0 to 1, in which the threads that serve requests had no work.
double idle_share(const Scrape& scrape);

// Series of the JMX exporter.

/// One sample without labels.
Source single(Reporter reporter, NodeValue value);
/// `topic` for each topic with a replica here, and one sample without that label for all topics.
Source per_topic(std::uint64_t replication::PartitionTraffic::* counter);
/// `topic` and `partition` for each open replica.
Source per_replica(PartitionValue value);
/// The same; followers report 0.
Source per_replica_if_leader(PartitionValue value);
/// `listener`, and the shard in place of the network processor. `earlier` is as of the start of the recent time.
using ListenerValue = std::function<double(const Scrape&, const metrics::ListenerConnections& earlier,
                                           const metrics::ListenerConnections& current)>;
Source per_listener(ListenerValue value);
/// `request`.
Source request_counts();
/// `request` and `error`, which is NONE for the responses without one.
Source response_counts();
/// `request` and `quantile`.
Source request_time_quantiles();
/// 1, with the label `current_state`.
Source quorum_role();

// Series of kafka_exporter. Each appears on one node of the cluster. A node that is not ready reports none, because it
// may have been replaced as a leader or coordinator.

/// `id` and `address`, from the first broker.
Source broker_addresses();
/// `topic`, from the first broker.
Source partition_counts();
/// `topic` and `partition`, from the leader. `value` may use the offsets.
Source per_served_partition(PartitionValue value);
/// The same, and from the first broker for partitions without a leader. `value` must use only the metadata.
Source per_cluster_partition(PartitionValue value);
/// `consumergroup`, from the coordinator.
Source member_counts();
/// `consumergroup`, `topic` and `partition`, from the coordinator.
Source per_committed_offset(CommittedValue value);
/// `consumergroup` and `topic`, from the coordinator.
Source sum_per_group_topic(CommittedValue value);

// Shared by the two files that implement the above.

bool reports(const Scrape& scrape, Reporter reporter);
/// Returns a source of `count` steps on the nodes of `reporter`.
Source in_steps(Reporter reporter, std::function<std::size_t(const Scrape&)> count,
                std::function<void(const Scrape&, std::size_t step, const Samples&)> write);

}  // namespace moldau::monitor::kafka
