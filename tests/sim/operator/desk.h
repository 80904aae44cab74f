#pragma once
// The operator's means: a session, commands that are repeated until they succeed, and the checks after each step. On
// the operator's shard.

#include <functional>
#include <memory>
#include <set>

#include <moldau/client/admin/topics.h>

#include "stage.h"

namespace moldau::sim {

class Desk {
 public:
    Desk(Stage& stage, const runtime::World& world) : stage_(stage), world_(world) { connect(); }

    /// Opens a session with the present cluster. Requires: no call is in flight.
    void connect() { client_ = std::make_unique<StageClient>(stage_, world_); }
    client::Session& session() { return client_->session; }
    runtime::Task<> sleep(Duration time) { return client_->sleep(time); }

    void begin_step(std::string step);
    runtime::Task<> insist(std::function<runtime::Task<client::Outcome<>>()> attempt);
    /// Waits until `obstacle` returns an empty text.
    runtime::Task<> await(std::function<std::string()> obstacle);

    /// Lets `fault` happen after `wait`, between two events.
    void strike(Duration wait, std::function<void()> fault);
    /// Waits until all faults have happened, all nodes agree on the metadata, and all replicas are in sync.
    runtime::Task<> settle();
    /// Returns the newest metadata that a node has; null if none serves.
    std::shared_ptr<const metadata::Image> image() const;

    /// Succeeds also if the topic exists.
    runtime::Task<client::Outcome<>> try_to_create(const client::NewTopic& topic);
    /// Enters an existing topic into the ledger, without records. Requires: after settle().
    TopicLedger& enter(const std::string& name, Timestamp since);
    /// Takes the settings and partitions that are in force, and opens the topic to writers. Requires: after settle().
    void take_changes(TopicLedger& topic);
    /// Also takes a topic that the ledger lacks.
    runtime::Task<> delete_topic(std::string name);
    const std::map<TopicId, Timestamp>& deletions() const { return deletions_; }

    runtime::Task<> verify(TopicLedger& topic);
    /// Checks all topics, the new backups and the store.
    runtime::Task<> check_promises();

 private:
    Stage& stage_;
    const runtime::World world_;
    std::unique_ptr<StageClient> client_;
    std::string step_;
    unsigned pending_faults_ = 0;
    std::map<TopicId, Timestamp> deletions_;
    std::set<backup::BackupName> checked_;
};

/// Runs `moldau remote restore` until it succeeds or cannot, perhaps interrupted, and checks its result. Deletes a
/// topic that it leaves unfinished. Without `options.topics` it must succeed.
runtime::Task<> restore_and_check(Stage& stage, Desk& desk, SimRandom& random, backup::RestoreOptions options);

}  // namespace moldau::sim
