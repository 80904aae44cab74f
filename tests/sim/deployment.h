#pragma once
// The machines of a simulated cluster: their roles, settings, volumes and processes. Owned by the scenario.

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "scenario.h"

namespace moldau::sim {

class SimStore;

inline constexpr std::string_view metadata_directory = "/data/__cluster_metadata-0";
inline constexpr std::size_t min_insync_replicas = 2;

/// Returns the offset after the last batch of a log that survives any power cut.
std::int64_t safe_log_end(const SimDisk& disk, std::string_view directory);

class Deployment {
 public:
    struct Plan {
        const BrokerProgram& program;
        const Features& features;
        unsigned brokers;
        std::optional<unsigned> shards;  ///< drawn if absent
        /// Called between two events, after a process has ended by itself.
        std::function<void(SimNode&, Incarnation, Exit)> exited;
        std::string site = {};  ///< begins the names of its hosts, if there are several clusters
        unsigned racks = 0;     ///< over which the brokers, and then the separate controllers, are spread in turn
    };

    /// Draws machines and settings from `random`. Starts nothing.
    Deployment(Simulation& simulation, Network& network, SimRandom& random, Plan plan);

    /// Returns the brokers, followed by the separate controllers.
    const std::vector<SimNode*>& nodes() const { return nodes_; }
    std::vector<SimNode*> brokers() const { return {nodes_.begin(), nodes_.begin() + plan_.brokers}; }
    std::vector<runtime::Endpoint> client_endpoints() const;
    std::uint16_t replication_port() const;
    NodeId id_of(const SimNode& node) const;
    /// Requires: there are racks.
    std::size_t rack_of(const SimNode& node) const { return index_of(node) % plan_.racks; }
    bool is_broker(const SimNode& node) const { return index_of(node) < plan_.brokers; }
    bool is_controller(const SimNode& node) const { return nodes_.size() == plan_.brokers || !is_broker(node); }

    /// Changes a setting of all nodes, from their next start on.
    void set(std::string_view key, std::uint64_t value) { settings_[std::string(key)] = std::to_string(value); }
    void set_text(std::string_view key, std::string value) { settings_[std::string(key)] = std::move(value); }
    void use_store(SimStore& store) { store_ = &store; }
    const std::string& site() const { return plan_.site; }
    std::uint64_t setting(const std::string& key) const { return std::stoull(settings_.at(key)); }

    /// Formats the volume if it is empty, and starts the process.
    void start(SimNode& node);
    /// Begins an orderly stop. Requires: the node runs.
    void stop(const SimNode& node) { machines_[index_of(node)].process->stop(); }

    /// Gives the node a new volume with `content`. Requires: the node does not run.
    void replace_volume(SimNode& node, const SimDisk::Content& content);
    /// Wipes the second directory. Requires: the node does not run.
    void replace_second_disk(SimNode& node);
    /// Returns how far the node has ever made a partition durable on its present volume or on a replaced one.
    std::int64_t written_end(SimNode& node, const std::string& directory) const;

    /// Returns `nullopt` unless the node runs and has completed its start.
    std::optional<ProcessStatus> status(const SimNode& node) const;
    /// Returns an empty text if all nodes serve, agree on the metadata and have all replicas in sync. Looks into the
    /// processes, so it works while clients cannot connect.
    std::string find_problem() const;

 private:
    struct Machine {
        std::unique_ptr<SimNode> node;
        BrokerProcess* process = nullptr;  ///< valid while the node runs
        std::uint64_t replaced_volumes = 0;
        std::map<std::string, std::int64_t> replaced_ends = {};  ///< of the logs on those volumes, by directory
    };

    void add_machine(const std::string& host, SimRandom& random);
    void draw_timing(SimRandom& random);
    void draw_limits();
    void draw_distances();
    void delete_quorum_state(SimDisk& disk);
    std::size_t index_of(const SimNode& node) const;

    Simulation& simulation_;
    Network& network_;
    Plan plan_;
    SimRandom random_;
    metadata::Properties settings_;
    SimStore* store_ = nullptr;
    std::vector<SimNode*> nodes_;
    std::vector<Machine> machines_;  ///< in the same order
};

}  // namespace moldau::sim
