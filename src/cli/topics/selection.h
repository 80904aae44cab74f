#pragma once
// From names and patterns to the topics and partitions of the cluster. On the command's shard.

#include <string>
#include <vector>

#include <moldau/client/session.h>
#include <moldau/client/topic_partition.h>

#include "plans.h"

namespace moldau::cli {

/// Whether patterns stand for topics that the cluster keeps for itself, too. Names always do.
enum class InternalTopics { excluded, included };

/// Returns `topics` with each pattern replaced by the topics that it matches, each topic once. Names stay, also those
/// of topics that do not exist. ExitCode::not_found where a pattern matches nothing.
runtime::Task<Outcome<std::vector<std::string>>> find_topics(Session& session, std::vector<std::string> topics,
                                                             InternalTopics internal);

/// Returns the partitions that the filters stand for (none: all partitions of all topics). ExitCode::not_found names
/// the filter that matches nothing.
runtime::Task<Outcome<TopicPartitionSet>> find_partitions(Session& session, std::vector<PartitionFilter> filters,
                                                          InternalTopics internal);

/// Returns the `candidates` that the names and patterns select; all if there are none. Fails for one that selects
/// nothing, and describes the candidates by `what`.
Outcome<std::vector<std::string>> select_matching(const std::vector<std::string>& patterns,
                                                  std::vector<std::string> candidates, std::string_view what);

}  // namespace moldau::cli
