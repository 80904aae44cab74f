#pragma once
// The features and faults that a run of a cluster may have. The seed draws them unless the command line decides.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "world/simulation.h"

namespace moldau::sim {

/// docs/internals/testing.md describes them.
enum class Feature : std::uint8_t {
    // The group "basic".
    kill,
    lose_power,
    lose_power_in_turn,
    lose_all_power,
    lose_power_in_call,
    stop,
    pause,
    cut_connections,
    isolate,
    part_two,
    block_one_way,
    slow_disk,
    full_disk,
    jump_clock,
    // The group "deployment".
    separate_controllers,
    dynamic_voters,
    internal_listener,
    lost_volume,
    restored_volume,
    full_stop,
    undeclared_copy,
    deleted_quorum_state,
    exchanged_addresses,
    distance,
    metadata_backlog,
    connection_limit,
    session_limit,
    fetch_sizes,
    blocked_fetches,
    second_disk,
    failing_disk,
    share_group,
    foreign_releases,
    cut_off,
    hung_disk,
    late_requests,
    heavy_work,
    overtaking_producers,
};

/// Turns features on or off, whatever the seed draws.
using ForcedFeatures = std::map<Feature, bool>;

/// Returns the names of all features and groups of features.
std::vector<std::string> feature_names();
/// Returns the feature of that name, or the members of that group.
std::vector<Feature> features_named(std::string_view name);

/// The features of one run. Owned by the scenario.
class Features {
 public:
    /// Draws the group "deployment". Each feature has its own random numbers, so forcing one changes no other.
    Features(Simulation& simulation, ForcedFeatures forced);

    /// Returns whether the run has `feature`: as `drawn`, unless it is forced.
    bool decide(Feature feature, bool drawn);
    bool has(Feature feature) const { return chosen_.contains(feature); }
    bool replaces_volumes() const;
    /// Returns the names, separated by commas.
    std::string describe() const;

 private:
    Simulation& simulation_;
    ForcedFeatures forced_;
    std::set<Feature> chosen_;
};

}  // namespace moldau::sim
