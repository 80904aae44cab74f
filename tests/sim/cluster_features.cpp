#include "cluster_features.h"

#include <algorithm>

#include <fmt/format.h>

namespace moldau::sim {
namespace {

struct FeatureRow {
    Feature feature;
    std::string_view name;
    unsigned per_mille = 0;  ///< of the runs; 0 for the basic faults, which ClusterFaults draws

    std::string_view group() const { return per_mille == 0 ? "basic" : "deployment"; }
};

constexpr FeatureRow feature_rows[] = {
    {Feature::kill, "kill"},
    {Feature::lose_power, "lose-power"},
    {Feature::lose_power_in_turn, "lose-power-in-turn"},
    {Feature::lose_all_power, "lose-all-power"},
    {Feature::lose_power_in_call, "lose-power-in-call"},
    {Feature::stop, "stop"},
    {Feature::pause, "pause"},
    {Feature::cut_connections, "cut-connections"},
    {Feature::isolate, "isolate"},
    {Feature::part_two, "part-two"},
    {Feature::block_one_way, "block-one-way"},
    {Feature::slow_disk, "slow-disk"},
    {Feature::full_disk, "full-disk"},
    {Feature::jump_clock, "jump-clock"},
    {Feature::separate_controllers, "separate-controllers", 300},
    {Feature::dynamic_voters, "dynamic-voters", 500},
    {Feature::internal_listener, "internal-listener", 500},
    {Feature::lost_volume, "lost-volume", 250},
    {Feature::restored_volume, "restored-volume", 200},
    {Feature::full_stop, "full-stop", 500},
    {Feature::undeclared_copy, "undeclared-copy", 100},
    {Feature::deleted_quorum_state, "deleted-quorum-state", 200},
    {Feature::exchanged_addresses, "exchanged-addresses", 200},
    {Feature::distance, "distance", 200},
    {Feature::metadata_backlog, "metadata-backlog", 10},
    {Feature::connection_limit, "connection-limit", 100},
    {Feature::session_limit, "session-limit", 200},
    {Feature::fetch_sizes, "fetch-sizes", 200},
    {Feature::blocked_fetches, "blocked-fetches", 150},
    {Feature::second_disk, "second-disk", 250},
    {Feature::failing_disk, "failing-disk", 500},
    {Feature::share_group, "share-group", 400},
    {Feature::foreign_releases, "foreign-releases", 500},
    {Feature::cut_off, "cut-off", 350},
    {Feature::hung_disk, "hung-disk", 250},
    {Feature::late_requests, "late-requests", 300},
    {Feature::heavy_work, "heavy-work", 300},
    {Feature::overtaking_producers, "overtaking-producers", 500},
};

std::string_view feature_name(Feature feature) {
    return std::ranges::find(feature_rows, feature, &FeatureRow::feature)->name;
}

}  // namespace

std::vector<std::string> feature_names() {
    std::vector<std::string> names{"all", "basic", "deployment"};
    for (const FeatureRow& row : feature_rows) names.emplace_back(row.name);
    return names;
}

std::vector<Feature> features_named(std::string_view name) {
    std::vector<Feature> features;
    for (const FeatureRow& row : feature_rows)
        if (name == "all" || name == row.group() || name == row.name) features.push_back(row.feature);
    return features;
}

Features::Features(Simulation& simulation, ForcedFeatures forced)
    : simulation_(simulation), forced_(std::move(forced)) {
    for (const FeatureRow& row : feature_rows) {
        if (row.feature == Feature::full_stop && !has(Feature::lost_volume) && !has(Feature::restored_volume)) continue;
        if (row.feature == Feature::failing_disk && !has(Feature::second_disk)) continue;
        if (row.feature == Feature::foreign_releases && !has(Feature::share_group)) continue;
        if (row.per_mille > 0) decide(row.feature, simulation.split(row.name).chance(row.per_mille));
    }
}

bool Features::decide(Feature feature, bool drawn) {
    const auto forced = forced_.find(feature);
    const bool is_on = forced == forced_.end() ? drawn : forced->second;
    if (is_on) chosen_.insert(feature);
    simulation_.count(fmt::format("runs with {}", feature_name(feature)), is_on ? 1 : 0);
    return is_on;
}

bool Features::replaces_volumes() const {
    return has(Feature::lost_volume) || has(Feature::restored_volume) || has(Feature::undeclared_copy) ||
           has(Feature::failing_disk);
}

std::string Features::describe() const {
    std::string names;
    for (const Feature feature : chosen_) names += fmt::format("{}{}", names.empty() ? "" : ",", feature_name(feature));
    return names;
}

}  // namespace moldau::sim
