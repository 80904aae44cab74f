#pragma once
// Shared state of the operator, its restores and the writers. They use Moldau's own client library.

#include <functional>
#include <string>

#include <moldau/client/net_connector.h>
#include <moldau/client/session.h>

#include "audit.h"
#include "cluster_faults.h"
#include "deployment.h"

namespace moldau::sim {

class SimLake;

/// Outlives all clients.
struct Stage {
    Simulation& simulation;
    Model& model;  ///< only for broken promises
    PlainStore& store;
    SimNode& restorer;                      ///< runs `moldau remote restore`, and is killed to interrupt it
    std::function<void()> replace_cluster;  ///< ends all nodes for good, and starts new ones
    Deployment* deployment = nullptr;
    ClusterFaults* faults = nullptr;
    SimLake* lake = nullptr;  ///< only for tables
    Ledger ledger{};
    bool are_writers_stopped = false;
    Serial last_serial = 0;
    std::uint64_t operations = 0;
    std::string activity{};  ///< of the operator, for reports
    TimePoint step_began{};
    bool is_done = false;

    Timestamp now() const { return SimClock(simulation).wall_time(); }
    /// Reports a broken promise, unless `violation` is empty.
    void expect(const std::string& violation) const {
        if (!violation.empty()) model.broken(violation);
    }
};

/// A client's session with the present cluster.
struct StageClient {
    StageClient(const Stage& stage, const runtime::World& world)
        : connector(world.shard(0), world.transport),
          session(world.shard(0), connector, {stage.deployment->client_endpoints(), std::chrono::seconds(5)}) {}

    runtime::Task<> sleep(Duration time) {
        co_await runtime::sleep_until(session.shard(), session.shard().now() + time);
    }

    client::NetConnector connector;
    client::Session session;
};

/// Writes records and tombstones, and commits the group's offsets.
runtime::Task<> write_records(Stage& stage, runtime::World world);
runtime::Task<> write_in_transactions(Stage& stage, runtime::World world);
/// Reads a whole partition, and compares it with the ledger as of `since`. Fails if it cannot be read yet.
runtime::Task<client::Outcome<>> verify_partition(Stage& stage, client::Session& session, TopicLedger& topic,
                                                  std::int32_t index, Timestamp since);

/// Gives commands among faults, and checks the promises after each. At last it restores a lost cluster.
runtime::Task<> operate(Stage& stage, runtime::World world);
/// Gives topics tables, lets faults happen, and checks that each committed record has one row.
runtime::Task<> operate_tables(Stage& stage, runtime::World world);

}  // namespace moldau::sim
