#pragma once
// The JSON file of kafka-reassign-partitions. Pure.

#include <map>
#include <string>
#include <string_view>

#include <moldau/base/result.h>
#include <moldau/client/admin/disk_layout.h>

namespace moldau::cli {

struct BrokerReplica {
    NodeId broker = no_node;
    TopicPartition name;
    friend auto operator<=>(const BrokerReplica&, const BrokerReplica&) = default;
};
using ReplicaDirectories = std::map<BrokerReplica, std::string>;

struct Reassignment {
    std::map<TopicPartition, BrokerIds> replicas;
    ReplicaDirectories directories;  ///< without those that are "any"
};

/// Reads {"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[1,2]}]} in UTF-8 or UTF-16.
/// Errc::invalid names the line or the entry.
Result<std::map<TopicPartition, BrokerIds>> parse_move_file(std::string_view text);
/// The same for a file whose "log_dirs" may name a directory for each replica.
Result<Reassignment> parse_reassignment(std::string_view text);

/// Returns such a file. Each entry also has `current_replicas` and `size_bytes`, which readers ignore. Any `disk_moves`
/// are a further member.
std::string move_file_of(const Moves& moves, const std::vector<DiskMove>& disk_moves = {});

}  // namespace moldau::cli
