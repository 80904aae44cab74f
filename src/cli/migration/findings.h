#pragma once
// Judges whether a cluster of Apache Kafka can move to Moldau, and whether one of its nodes may stop. Pure.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <moldau/base/properties.h>
#include <moldau/client/admin/quorum.h>
#include <moldau/client/admin/replication.h>
#include <moldau/client/features.h>

namespace moldau::cli {

struct MigrationFacts {
    std::string bootstrap_server;
    std::map<std::string, Feature> features;
    std::map<NodeId, Properties> broker_files;  ///< of Apache Kafka's brokers, without secrets
    std::vector<std::string> tiered_topics;
    ClusterInfo cluster;
    ReplicationTargets targets;
};

/// Each entry names the fact and its remedy.
struct MigrationFindings {
    std::vector<std::string> obstacles;
    std::vector<std::string> notes;
};

MigrationFindings judge_migration(const MigrationFacts& facts);

/// Returns why the cluster would not serve all clients without `node`; `nullopt` if it would.
std::optional<std::string> reason_to_keep_running(NodeId node, const ClusterInfo& cluster,
                                                  const ReplicationTargets& targets, const Quorum& quorum);

}  // namespace moldau::cli
