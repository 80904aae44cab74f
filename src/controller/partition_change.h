#pragma once
// Builds the PartitionChange record for one partition. All changes of existing partitions go through here, because each
// may also elect a leader, complete a reassignment or raise the leader epoch.

#include <optional>

#include <moldau/controller/controller.h>
#include <moldau/metadata/directories.h>

namespace moldau::controller {

using metadata::metadata_version_with_directories;

/// Whether eligible leader replicas (ELR, KIP-966) are on. Below min.insync.replicas no records are committed. A
/// replica that leaves the in-sync replicas then still has all committed records, and may lead once no replica is in
/// sync. These replicas are kept in `Partition::elr`, and the in-sync replicas may become none.
bool uses_eligible_leaders(const metadata::Image& image);

/// Returns the first of `replicas` that is not drained, or else the first.
NodeId preferred_leader(const metadata::Image& image, const std::vector<NodeId>& replicas);

/// How a partition gets its leader. Drained brokers come last. A replica may lead if it is in sync, or eligible while none is in sync, its broker
/// active and its directory online.
enum class Election : std::uint8_t {
    clean,      ///< keeps the leader if it may lead, else elects the first replica that may
    preferred,  ///< elects the first replica if it may lead, else as clean
    unclean,    ///< as clean, but if no replica may lead, one that is not in sync is elected, and records may be lost
};

/// What the settings of its topic say about a partition's changes.
struct ElectionRules {
    Election election = Election::clean;
    /// min.insync.replicas, but no more than the topic has replicas. Matters only with eligible leader replicas.
    std::size_t min_in_sync = 1;
    /// Applies Moldau's two additions to Kafka's rules for eligible leaders (docs/reference/deviations.md). The golden
    /// test of Kafka's records runs without them.
    bool extends_kafka = false;
};

/// A broker that is about to change its state. The image still shows the old one.
struct BrokerChange {
    NodeId leaves = no_node;          ///< must not be elected
    NodeId arrives = no_node;         ///< may be elected although it is still fenced
    bool may_have_lost_data = false;  ///< `leaves` ended without a clean shutdown, so it is no eligible leader
    /// These brokers succeed a leader only if no other can; may be null.
    const std::set<NodeId>* avoided = nullptr;
};

/// Returns the record that changes the partition to `target`, or nullopt if nothing changes. The leader and the
/// eligible leaders in `target` are the present ones. Requires: the partition exists.
std::optional<VersionedRecord> change_partition(const metadata::Image& image, const TopicId& topic,
                                                PartitionIndex index, metadata::Partition target, ElectionRules rules,
                                                BrokerChange change = {});

/// Appends `change` to `records` and applies it to `state`. A request may name a partition twice, and a record holds
/// only the difference to the state before it.
void add_change(VersionedRecord change, metadata::ImageBuilder& state, Records& records);
/// Of deciding on a change and applying it so.
inline constexpr Effort change_effort{2};

}  // namespace moldau::controller
