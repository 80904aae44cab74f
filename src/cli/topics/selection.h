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

/// For a change, patterns leave out the registry's topic, and one that is meant as a glob is FailureKind::invalid.
enum class Purpose : std::uint8_t { reading, change };

/// Returns `topics` with each pattern replaced by the topics that it matches, each topic once. Names stay, also those
/// of topics that do not exist. ExitCode::not_found where a pattern matches nothing.
runtime::Task<Outcome<std::vector<std::string>>> find_topics(Session& session, std::vector<std::string> topics,
                                                             InternalTopics internal,
                                                             Purpose purpose = Purpose::reading);

/// Returns the partitions that the filters stand for (none: all partitions of all topics). ExitCode::not_found names
/// the filter that matches nothing.
runtime::Task<Outcome<TopicPartitionSet>> find_partitions(Session& session, std::vector<PartitionFilter> filters,
                                                          InternalTopics internal, Purpose purpose = Purpose::reading);

/// Returns the `candidates` that the names and patterns select; all if there are none. Fails for one that selects
/// nothing, and describes the candidates by `what`.
Outcome<std::vector<std::string>> select_matching(const std::vector<std::string>& patterns,
                                                  std::vector<std::string> candidates, std::string_view what,
                                                  Purpose purpose = Purpose::reading);

}  // namespace moldau::cli
