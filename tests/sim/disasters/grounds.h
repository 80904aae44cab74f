#pragma once
// The clusters that share one store, and the machine on which restores run. Owned by the scenario.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cluster_faults.h"
#include "deployment.h"
#include "operator/store.h"

namespace moldau::sim {

using Volumes = std::vector<SimDisk::Content>;  ///< of a cluster's nodes

class Grounds;

/// One cluster of three nodes. All calls that change it come between two events.
struct Site {
    Site(Grounds& grounds, const std::string& name);

    /// Ends all nodes until start().
    void halt();
    void start();
    /// These require that it is halted.
    Volumes copy_volumes() const;
    void replace_volumes(const Volumes& volumes);
    /// Returns the newest metadata that a node has; null if none serves.
    std::shared_ptr<const metadata::Image> image() const;

    Deployment deployment;
    ClusterFaults faults;
};

class Grounds {
 public:
    Grounds(const BrokerProgram& program, const RunOptions& options);

    /// The site does not run yet.
    Site& add_site();
    /// Returns the host of the shard's process, or "-".
    std::string host_of(const SimShard* shard) const;
    Timestamp now() const { return SimClock(simulation).wall_time(); }
    /// Reports a broken promise unless it holds.
    void expect(bool holds, const std::string& violation) {
        if (!holds) model.broken(violation);
    }

    Simulation simulation;
    Network network{simulation, {}};
    Model model;
    PlainStore store{simulation};
    std::string activity{};  ///< of the operator, for reports
    TimePoint step_began{};
    std::uint64_t operations = 0;
    bool is_done = false;

 private:
    friend struct Site;

    BrokerProgram program_;
    const std::optional<unsigned> shards_;
    SimRandom random_ = simulation.split("configuration");
    const std::uint64_t delay_ms_ = random_.coin() ? 120'000 : 3'600'000;
    Features features_;
    std::vector<std::unique_ptr<Site>> sites_;

 public:
    SimNode restorer{simulation, network, NodeOptions{.host = "restorer"}};  ///< is killed to interrupt a restore
};

/// Loses clusters, restores them with second thoughts, and checks each result.
runtime::Task<> survive_disasters(Grounds& grounds, runtime::World world);

}  // namespace moldau::sim
