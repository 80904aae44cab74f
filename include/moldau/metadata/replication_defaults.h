#pragma once
// The replication of topics where an operator has set nothing (ADR 0037). Pure.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/config/properties.h>
#include <moldau/metadata/image.h>

namespace moldau::metadata {

/// With three replicas, two in sync let one node fail without a loss and without an outage.
inline constexpr std::int16_t safe_replicas = 3;
inline constexpr std::int32_t safe_min_in_sync = 2;

inline constexpr std::string_view min_in_sync_key = "min.insync.replicas";
/// Set for all brokers while their min.insync.replicas is 1 because an operator has asked for that.
inline constexpr std::string_view min_in_sync_chosen_key = "moldau.min.insync.replicas.chosen";

/// Returns the feature by which a broker announces the settings for replication in its file.
std::string announce_replication_defaults(const Properties& file);

/// A view of one image, which must outlive it.
class ReplicationDefaults {
 public:
    /// `file`: of this node. `voters`: of the metadata quorum, if the caller knows them.
    ReplicationDefaults(const Image& image, const Properties& file, std::span<const NodeId> voters = {});

    /// Returns the replicas of a topic that is created without a number.
    std::int16_t factor() const;
    /// Returns the replicas that the cluster can give, or will soon, whatever default.replication.factor says.
    std::int16_t safe_factor() const;

    /// Returns whether new topics need three brokers even if fewer have registered. That holds with three or more
    /// controllers, unless a setting or an older broker suggests that the cluster is meant to be smaller.
    bool expects_three_brokers() const;
    /// Returns the voters that have never started and may get replicas already. They count as brokers only if all
    /// voters that have started are brokers.
    std::vector<NodeId> expected_brokers() const;

    /// Returns whether the cluster needs only one replica in sync, although nobody chose that and it can have three.
    bool is_min_in_sync_too_low() const;

 private:
    const Image& image_;
    std::vector<NodeId> voters_;
    std::size_t controllers_ = 0;
    Properties set_;               ///< by this node's file, or else by that of the first broker that sets the key
    bool knows_all_files_ = true;  ///< false while a broker runs Apache Kafka or an older release
};

}  // namespace moldau::metadata
