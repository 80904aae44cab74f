#pragma once
// What goes wrong in a cluster: drawn from the seed, on events of the world. Owned by the scenario. These faults lose
// no synced data; Incidents replaces volumes.

#include <set>
#include <string>
#include <vector>

#include "deployment.h"
#include "workload/model.h"
#include "world/sim_node.h"

namespace moldau::sim {

class ClusterFaults {
 public:
    ClusterFaults(Simulation& simulation, Network& network, Model& model, Deployment& deployment, Features& features);

    /// Lets faults happen until heal().
    void begin() { schedule_next(); }
    /// Mends everything, restarts what is down, and causes nothing more.
    void heal();
    /// The process on `node` has ended by itself; it will be started again.
    void exited(SimNode& node, Incarnation life, Exit exit);

    /// Ends the process, if it runs; it will be started again.
    void kill(SimNode& node, SimNode::End end);
    /// Keeps the node from being started until release().
    void hold(const SimNode& node) { held_.insert(&node); }
    /// Starts the node unless it runs.
    void release(SimNode& node);
    /// Keeps a broker from reaching other brokers. It still reaches the controllers.
    void block_fetches(const SimNode& node);

 private:
    void schedule_next();
    void strike();
    void strike(Feature kind, SimNode& node);
    void exchange_addresses();
    void start(SimNode& node);
    void lose_power_in_turn();
    void isolate(const SimNode& node, Duration time);
    /// Isolates the node for longer than a session, by a firewall that drops or rejects. Clients still reach it.
    void cut_off(const SimNode& node);
    void hang_disk(SimNode& node);
    void part(const SimNode& one, const SimNode& other, Duration time);
    void block(const std::string& from, const std::string& to, Duration time);
    void restart_later(SimNode& node);
    void later(Duration wait, std::function<void()> act);
    /// Mostly short; now and then long enough for a session to end.
    Duration lasting();
    SimNode& any_node() { return *nodes_[random_.below(nodes_.size())]; }

    Simulation& simulation_;
    Network& network_;
    Model& model_;
    Deployment& deployment_;
    const std::vector<SimNode*>& nodes_;
    std::set<const SimNode*> held_;
    SimRandom random_;
    std::vector<Feature> kinds_;  ///< of this run: some weaknesses show only while nothing else happens
    Duration longest_gap_;
    TimePoint cut_off_until_{};
    bool healed_ = false;
};

}  // namespace moldau::sim
