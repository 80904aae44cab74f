#pragma once
// Applies a topology to the topics of the cluster: the number of tasks of each subtopology, the partition counts of the
// internal topics, and the reason if the application cannot run yet. Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/coordinator/streams_status.h>
#include <moldau/metadata/image.h>
#include <moldau/protocol/messages/create_topics.h>

#include "topology.h"

namespace moldau::coordinator::streams {

/// A topology with more tasks is reported as incorrectly partitioned.
inline constexpr std::int64_t max_tasks = 100'000;

struct Problem {
    StreamsStatus status;
    std::string detail;
};

struct Layout {
    using Counts = std::map<std::string, std::int32_t, std::less<>>;

    /// If it is set, no task is assigned and the counts may be incomplete.
    std::optional<Problem> problem{};
    Counts task_counts{};          ///< by subtopology
    Counts internal_partitions{};  ///< by repartition or changelog topic
    std::vector<protocol::CreateTopicsRequest::CreatableTopic> missing_topics{};

    bool is_ready() const { return !problem; }
};

/// Errors: invalid, if no partition counts fit the topology, whichever topics exist.
Result<Layout> lay_out(const Topology& topology, const metadata::Image& image);

}  // namespace moldau::coordinator::streams
