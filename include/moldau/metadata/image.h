#pragma once
// Image: what the metadata log says, up to one offset. A plain value whose parts share their structure, so that a copy
// costs a few pointers; published as std::shared_ptr<const Image> and read on any shard. Only replay (image_builder.h)
// changes one.

#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/bytes.h>
#include <moldau/base/ids.h>
#include <moldau/base/persistent_map.h>
#include <moldau/base/uuid.h>
#include <moldau/config/endpoint.h>
#include <moldau/config/resource_type.h>
#include <moldau/metadata/acl_index.h>

namespace moldau::metadata {

/// Which part of the log an image or snapshot stands for.
struct Provenance {
    Offset last_offset = no_offset;  ///< of the last record that is in it
    LeaderEpoch last_epoch = no_leader_epoch;
    Timestamp last_timestamp = no_timestamp;

    bool operator==(const Provenance&) const = default;
};

enum class LeaderRecoveryState : std::int8_t { recovered = 0, recovering = 1 };

struct Partition {
    std::vector<NodeId> replicas;   ///< the first is the preferred leader
    std::vector<Uuid> directories;  ///< one a replica, in their order
    std::vector<NodeId> isr;
    std::vector<NodeId> removing_replicas;
    std::vector<NodeId> adding_replicas;
    std::vector<NodeId> elr;             ///< eligible leader replicas (KIP-966)
    std::vector<NodeId> last_known_elr;  ///< (KIP-966)
    NodeId leader = no_node;             ///< no_node while there is none
    LeaderRecoveryState leader_recovery_state = LeaderRecoveryState::recovered;
    LeaderEpoch leader_epoch{0};
    std::int32_t partition_epoch = 0;  ///< grows with every change

    bool operator==(const Partition&) const = default;
};

/// Directory ids that stand for no directory (KIP-858).
inline constexpr Uuid unassigned_directory{};
inline constexpr Uuid lost_directory = Uuid::from_halves(0, 1);
inline constexpr Uuid migrating_directory = Uuid::from_halves(0, 2);
/// Moldau's own: the replica was on a volume that is lost or restored. Other controllers see an offline directory.
inline constexpr Uuid replaced_directory = Uuid::from_halves(0x6d6f6c646175, 1);

struct Topic;
using TopicPtr = std::shared_ptr<const Topic>;

/// The index by which the controller finds the partitions of one broker, or in a rare state, without visiting the
/// others. Brokers may share a mark, so a match must be checked.
struct PartitionMarks {
    std::uint64_t low = 0;
    std::uint64_t high = 0;

    static constexpr PartitionMarks leaderless() { return {1}; }
    /// The first replica is not the leader.
    static constexpr PartitionMarks displaced() { return {2}; }
    /// `elr` or `last_known_elr` is not empty.
    static constexpr PartitionMarks with_eligible_leaders() { return {4}; }
    static constexpr PartitionMarks moving() { return {8}; }
    /// The broker is in `isr` or `elr`.
    static PartitionMarks candidate(NodeId broker);

    static PartitionMarks of(const Partition& partition);
    static PartitionMarks of(const TopicPtr& topic);
    constexpr PartitionMarks operator|(PartitionMarks other) const { return {low | other.low, high | other.high}; }
    constexpr bool intersects(PartitionMarks other) const { return ((low & other.low) | (high & other.high)) != 0; }
};

struct Topic {
    std::string name;
    TopicId id;
    PersistentMap<PartitionIndex, Partition, PartitionMarks> partitions;

    bool operator==(const Topic&) const = default;
};

struct SupportedFeature {
    std::string name;
    std::int16_t min_version = 0;
    std::int16_t max_version = 0;

    bool operator==(const SupportedFeature&) const = default;
};

/// Returns whether the features of a node's registration include `name`.
bool announces(const std::vector<SupportedFeature>& features, std::string_view name);

struct BrokerRegistration {
    NodeId id;
    BrokerEpoch epoch;
    Uuid incarnation_id;
    std::vector<Endpoint> endpoints;
    std::vector<SupportedFeature> features;
    std::optional<std::string> rack;
    bool fenced = true;
    bool in_controlled_shutdown = false;
    bool is_migrating_zk_broker = false;
    std::vector<Uuid> log_dirs;
    std::optional<std::vector<Uuid>> cordoned_log_dirs;  ///< nothing until the broker says which (from level 30)

    /// Alive, and not about to leave.
    bool active() const { return !fenced && !in_controlled_shutdown; }
    const Endpoint* find_endpoint(std::string_view listener) const;
    bool operator==(const BrokerRegistration&) const = default;
};

struct ControllerRegistration {
    NodeId id;
    Uuid incarnation_id;
    bool zk_migration_ready = false;
    std::vector<Endpoint> endpoints;
    std::vector<SupportedFeature> features;

    bool operator==(const ControllerRegistration&) const = default;
};

struct ConfigResource {
    ResourceType type = ResourceType::unknown;
    std::string name;  ///< of a broker: its id in decimal; empty: the defaults of all brokers

    friend auto operator<=>(const ConfigResource&, const ConfigResource&) = default;
};
using ConfigMap = PersistentMap<std::string, std::string>;

/// Records that only their own part of the broker understands, framed as in the log: snapshots write them back as they
/// came. The key tells which record replaces or removes which.
using RawRecords = PersistentMap<std::string, Bytes>;

struct Image {
    Provenance provenance;
    PersistentMap<std::string, std::int16_t> features;  ///< finalised levels above 0, metadata.version among them
    PersistentMap<NodeId, BrokerRegistration> brokers;
    PersistentMap<NodeId, ControllerRegistration> controllers;
    PersistentMap<std::string, TopicPtr> topics_by_name;  ///< the same topics as by id
    PersistentMap<TopicId, TopicPtr, PartitionMarks> topics_by_id;
    /// Topics with '.' or '_' in their names: the collision key, a space and the name. The values mean nothing.
    PersistentMap<std::string, bool> similar_names;
    PersistentMap<ConfigResource, ConfigMap> configs;  ///< no empty maps
    ProducerId next_producer_id = no_producer_id;      ///< −1 before the first block was given away
    RawRecords client_quotas;
    RawRecords acls;
    AclIndex acl_index;  ///< derived from `acls`
    RawRecords scram_credentials;
    /// How often each user has lost the last credential, which tells a recreated user from the former one. Snapshots
    /// do not keep it, because only open connections need it.
    PersistentMap<std::string, std::int64_t> user_deletions;
    RawRecords delegation_tokens;

    /// 0 when not finalised.
    std::int16_t feature_level(std::string_view name) const;
    std::int16_t metadata_version() const;

    /// Null when there is none.
    TopicPtr find_topic(std::string_view name) const;
    TopicPtr find_topic(const TopicId& id) const;
    /// Returns the name of a topic that differs from `name` at most in '.' and '_', if `name` has either.
    std::optional<std::string_view> find_similar_name(std::string_view name) const;
    const Partition* find_partition(const TopicId& id, PartitionIndex index) const;
    const BrokerRegistration* find_broker(NodeId id) const { return brokers.find(id); }
    /// Empty when nothing is set.
    const ConfigMap& configs_of(const ConfigResource& resource) const;
    /// Null when not set.
    const std::string* find_config(const ConfigResource& resource, std::string_view key) const;
};

}  // namespace moldau::metadata
