#pragma once
// A run of the simulator: brokers, clients and faults drawn from a seed, then everything is healed and must converge.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/config/properties.h>
#include <moldau/lake/catalog.h>
#include <moldau/lake/surroundings.h>
#include <moldau/metadata/image.h>
#include <moldau/runtime/workers.h>

#include "cluster_features.h"
#include "world/sim_node.h"

namespace moldau::sim {

class StoreAccess;

/// How one process reaches the catalog of tables.
class LakeAccess : public lake::Catalog, public runtime::Workers {
 public:
    virtual lake::Surroundings surroundings() = 0;
};

/// Of every broker. In it a partition has a directory of its name.
inline constexpr std::string_view data_directory = "/data";
/// Of brokers with two disks.
inline constexpr std::string_view second_directory = "/second";

/// How a broker's process ends by itself.
enum class Exit {
    clean,        ///< after an orderly stop: everything is durable
    unclean,      ///< after an orderly stop in which something could not be written
    not_started,  ///< it could not start
    failed,       ///< it could not go on
};

/// The cluster as one node sees it.
struct ProcessStatus {
    std::shared_ptr<const metadata::Image> image;
    NodeId controller = no_node;  ///< the active one
    bool is_recovering = false;
};

/// A running broker; destroying it is killing it.
class BrokerProcess {
 public:
    virtual ~BrokerProcess() = default;
    /// Asks for an orderly stop, at the end of which the process exits.
    virtual void stop() = 0;
    /// Returns `nullopt` while the process starts or stops.
    virtual std::optional<ProcessStatus> status() { return std::nullopt; }
};

struct BrokerStart {
    runtime::World world;
    runtime::Shard& control;     ///< beside the world's shards
    runtime::Endpoint endpoint;  ///< where clients find it
    metadata::Properties settings;
    std::function<void(Exit)> exited;  ///< called once, on one of its shards; it may be destroyed soon after
    NodeId id{1};
    /// The listeners of all controllers of the cluster; empty: the broker is a cluster of its own.
    std::map<NodeId, runtime::Endpoint> voters = {};
    bool has_dynamic_voters = false;  ///< `voters` are --initial-controllers, not controller.quorum.voters
    bool is_broker = true;
    std::optional<std::uint16_t> internal_port = std::nullopt;  ///< of a second listener, for other brokers
    std::uint64_t replaced_volumes = 0;                         ///< of this machine so far
    bool has_second_directory = false;
    std::shared_ptr<StoreAccess> store = nullptr;  ///< for tiered storage
    std::size_t max_pack_bytes = 0;                ///< 0: it writes no backups
    std::shared_ptr<LakeAccess> lake = nullptr;    ///< for tables

    bool is_controller() const { return voters.empty() || voters.contains(id); }
};

struct BrokerProgram {
    std::function<std::shared_ptr<BrokerProcess>(const BrokerStart& start)> start;
    std::function<metadata::Properties(SimRandom& random)> draw_settings;
    bool bears_device_failures = false;  ///< syncs and reads that fail
    bool deletes_topics = false;
    bool deletes_records = false;
    bool configures_topics = false;  ///< retention included
    bool serves_groups = false;
};

struct RunOptions {
    std::uint64_t seed = 1;
    std::optional<unsigned> shards;  ///< of every broker; none: drawn, anew for each life
    std::function<void(std::string_view)> on_trace;
    /// Gets the lines of the brokers' logs, with time and host. Only for clusters.
    std::function<void(std::string_view)> on_log = nullptr;
    ForcedFeatures forced = {};  ///< only for clusters
    bool is_tiered = false;      ///< likewise
    bool is_balanced = false;    ///< likewise
};

struct Report {
    std::string violation;  ///< empty: every promise held
    std::string features;   ///< of a cluster, separated by commas
    std::uint64_t trace_hash = 0;
    std::uint64_t disk_hash = 0;
    std::uint64_t events = 0;
    std::uint64_t operations = 0;
    Duration virtual_time{};
    std::map<std::string, std::uint64_t, std::less<>> counters;
};

class Scenario {
 public:
    virtual ~Scenario() = default;
    virtual std::string_view name() const = 0;
    virtual Report run(const RunOptions& options) = 0;
};

/// One broker under produce, fetch and admin load with every fault that a single node can promise to bear.
std::unique_ptr<Scenario> single_broker_scenario(BrokerProgram program);

/// `brokers` of them in one cluster, with the features and faults of cluster_features.h.
std::unique_ptr<Scenario> cluster_scenario(BrokerProgram program, unsigned brokers);

/// Twelve brokers and three controllers in three racks, one of which is lost. Work costs as much as in a large cluster.
std::unique_ptr<Scenario> zones_scenario(BrokerProgram program);

enum class MirrorPlay : std::uint8_t {
    load,    ///< clients go on during the commands
    drills,  ///< the operator makes mistakes, and checks both clusters after each command
};
/// Two clusters of three brokers that mirror topics, under an operator who switches, fails over and restores.
std::unique_ptr<Scenario> mirror_scenario(BrokerProgram program, MirrorPlay play);

enum class OperatorPlay : std::uint8_t {
    backups,  ///< the operator makes mistakes and restores
    tables,   ///< topics with a short retention have tables, among faults
};
/// Three brokers with a store.
std::unique_ptr<Scenario> operator_scenario(BrokerProgram program, OperatorPlay play);

/// Clusters on one store are lost, cloned and put back from copies, and an operator restores with second thoughts.
std::unique_ptr<Scenario> disaster_scenario(BrokerProgram program);

}  // namespace moldau::sim
