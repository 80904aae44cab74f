#pragma once
// Partitions as the user names them. Pure.

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

namespace moldau::cli {

/// Partitions from one on and below another.
struct PartitionRange {
    std::int64_t from = 0;
    std::int64_t below = std::numeric_limits<std::int64_t>::max();
    friend bool operator==(const PartitionRange&, const PartitionRange&) = default;
};

/// Partitions of the topics that a name or a pattern stands for.
struct PartitionFilter {
    std::string topic;
    std::vector<PartitionRange> ranges;  ///< none: all
    friend bool operator==(const PartitionFilter&, const PartitionFilter&) = default;
};

}  // namespace moldau::cli
