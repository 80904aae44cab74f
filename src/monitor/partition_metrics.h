#pragma once
// Offsets, sizes and traffic of this node's partitions at the time of a scrape.

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/metadata/configs.h>
#include <moldau/node/directory_report.h>
#include <moldau/node/view.h>
#include <moldau/runtime/async.h>

#include "page.h"
#include "traffic_totals.h"

namespace moldau::monitor {

struct PartitionNumbers {
    struct Topic {
        std::string name;
        std::string label;
        TopicId id;
        std::size_t partition_count = 0;
        bool has_open_replica = false;
        replication::PartitionTraffic traffic{};
    };
    struct Partition {
        std::size_t topic = 0;  ///< which of the topics
        PartitionIndex index;
        std::string labels;
        const metadata::Partition* state = nullptr;  ///< in `image`
        bool is_led = false;
        std::size_t min_in_sync = 0;  ///< min.insync.replicas, but at most the number of replicas

        // Of the replica here.
        Offset log_start{};
        Offset last_stable{};
        Offset high_watermark{};
        Offset log_end{};
        std::uint64_t size_bytes = 0;
        std::size_t segments = 0;
        replication::PartitionTraffic traffic{};

        /// As in Kafka, the replicas that a move adds are not expected in sync.
        bool is_under_replicated() const {
            return state->isr.size() + state->adding_replicas.size() < state->replicas.size();
        }
        bool is_at_minimum() const { return state->isr.size() == min_in_sync; }
        bool is_under_minimum() const { return state->isr.size() < min_in_sync; }
    };

    /// Null when the partition is not open here.
    const Partition* find(std::string_view topic, PartitionIndex index) const;

    std::shared_ptr<const metadata::Image> image;
    std::vector<Topic> topics;          ///< in order of name
    std::vector<Partition> partitions;  ///< those that are open here, in order of topic and index
    /// Partitions without a leader, and those that this node leads but could not open. Only their metadata is set.
    std::vector<Partition> unserved;
    replication::PartitionTraffic traffic{};               ///< of all topics, including deleted ones
    std::map<std::string, std::uint64_t> directory_bytes;  ///< of the segments, by the path of the log directory

    std::size_t in_cluster = 0;                ///< partitions of the cluster
    std::size_t leaderless = 0;                ///< of those, the ones without leader
    std::size_t not_preferred_in_cluster = 0;  ///< of those, the ones that their preferred leader does not lead

    std::size_t offline = 0;           ///< replicas of this node that could not be opened
    std::size_t led = 0;               ///< partitions that this node leads
    std::size_t under_replicated = 0;  ///< of those, the ones with replicas that are not in sync
    std::size_t under_min_isr = 0;     ///< of those, the ones with fewer in sync than min.insync.replicas
    std::size_t at_min_isr = 0;        ///< of those, the ones with exactly so many
    std::size_t not_preferred = 0;     ///< of those, the ones whose preferred leader is another node
    std::size_t moving = 0;            ///< of those, the ones that are being reassigned
};

/// Reads some partitions a turn of their shards, and updates `totals`. Requires: on `home`.
runtime::Task<std::shared_ptr<const PartitionNumbers>> read_partitions(
    runtime::Shard& home, node::View view, NodeId self, metadata::ConfigView config,
    std::span<const node::DirectoryReport> directories, TrafficTotals& totals);

void add_partition_metrics(Page& page, const std::shared_ptr<const PartitionNumbers>& numbers, bool is_broker);

}  // namespace moldau::monitor
