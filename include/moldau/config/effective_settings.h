#pragma once
// The settings that the records of a topic take along into another cluster.

#include <array>
#include <string_view>

namespace moldau::metadata {

/// Mirrors and restores copy these also where the topic takes them from its brokers, because the clusters' defaults may
/// differ.
inline constexpr std::array<std::string_view, 9> effective_topic_keys{
    "cleanup.policy",        "delete.retention.ms",    "max.compaction.lag.ms",
    "max.message.bytes",     "message.timestamp.type", "min.cleanable.dirty.ratio",
    "min.compaction.lag.ms", "retention.bytes",        "retention.ms"};

}  // namespace moldau::metadata
