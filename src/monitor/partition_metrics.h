#pragma once
// Offsets, sizes and traffic of this node's partitions at the time of a scrape.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/metadata/configs.h>
#include <moldau/node/view.h>
#include <moldau/runtime/async.h>

#include "page.h"

namespace moldau::monitor {

struct PartitionNumbers {
    struct Topic {
        std::string name;
        std::string label;
        replication::PartitionTraffic traffic{};  ///< of its partitions together
    };
    struct Partition {
        std::size_t topic = 0;  ///< which of the topics
        PartitionIndex index;
        bool is_led = false;
        std::size_t replicas = 0;
        std::size_t in_sync = 0;
        Offset log_start{};
        Offset high_watermark{};
        Offset log_end{};
        std::uint64_t size_bytes = 0;
        replication::PartitionTraffic traffic{};
    };

    /// Null when the partition is not open here.
    const Partition* find(std::string_view topic, PartitionIndex index) const;

    std::vector<Topic> topics;          ///< in order of name
    std::vector<Partition> partitions;  ///< in order of topic and index
    std::size_t offline = 0;            ///< replicas of this node that could not be opened
    std::size_t leaderless = 0;         ///< partitions of the cluster without leader
    std::size_t led = 0;                ///< partitions that this node leads
    std::size_t under_replicated = 0;   ///< of those, the ones with replicas that are not in sync
    std::size_t under_min_isr = 0;      ///< of those, the ones with fewer in sync than min.insync.replicas
    std::size_t at_min_isr = 0;         ///< of those, the ones with exactly so many
    std::size_t not_preferred = 0;      ///< of those, the ones whose preferred leader is another node
};

/// Reads some partitions a turn of their shards. Requires: on `home`.
runtime::Task<std::shared_ptr<const PartitionNumbers>> read_partitions(runtime::Shard& home, node::View view,
                                                                       NodeId self, metadata::ConfigView config);

void add_partition_metrics(Page& page, const std::shared_ptr<const PartitionNumbers>& numbers);

}  // namespace moldau::monitor
