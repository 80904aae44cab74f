#pragma once
// One replica: its disk, which survives, and a process with the core and what drives it. The world around it delivers
// messages, and calls it back later.

#include <functional>
#include <optional>
#include <string>

#include <moldau/raft/core.h>

#include "checker.h"
#include "disk.h"

namespace moldau::quorum_sim {

class Node;

/// What a node needs of the world.
class Surroundings {
 public:
    virtual ~Surroundings() = default;

    virtual raft::Now now() const = 0;
    virtual Chance& chance() = 0;
    virtual Checker& checker() = 0;
    /// Calls `then` in `delay_us`, unless the process has ended by then.
    virtual void later(Node& node, std::int64_t delay_us, std::function<void()> then) = 0;
    virtual void send(Node& from, raft::Message message) = 0;
    virtual std::int64_t sync_time_us(const Node& node) = 0;
    /// `node` knows which voters decide what is committed now: while they change, only the leader does.
    virtual bool knows_deciding_voters(const Node& node) const = 0;
    virtual std::vector<const Disk*> disks_of(const raft::VoterSet& voters) const = 0;
    virtual void trace(const Node& node, const std::string& event) = 0;
    [[noreturn]] virtual void fail(const std::string& what) = 0;
};

struct NodeSetup {
    raft::Options options;
    raft::ControlHistory control;      ///< before there is a log
    std::int64_t snapshot_one_in = 0;  ///< batches applied; 0: never
};

class Node {
 public:
    Node(Surroundings& world, NodeSetup setup) : world_(world), setup_(std::move(setup)) {}

    NodeId id() const { return setup_.options.self.id; }
    const raft::ReplicaKey& key() const { return setup_.options.self; }
    bool is_up() const { return core_.has_value(); }
    std::uint64_t process() const { return process_; }
    const raft::Core& core() const { return *core_; }
    const Disk& disk() const { return disk_; }
    const State& state() const { return state_; }
    /// The epoch in which it was told that it leads; nothing if it does not.
    std::optional<LeaderEpoch> leads() const { return leads_; }

    void start();
    void crash();
    /// Requires: the node is down.
    void replace_disk(Disk disk) { disk_ = std::move(disk); }
    /// Whether the node runs, and has durably ended any recovery.
    bool has_recovered() const { return is_up() && saved_recovery_ == raft::RecoveryState::none; }

    // Requires: is_up().
    void receive(const raft::Message& message);
    void fail_request(NodeId peer, std::uint64_t correlation, bool is_refused);
    void resign();
    void step_down();
    void upgrade_kraft_version();
    /// A record of that many bytes.
    void propose(std::size_t size_bytes, std::uint64_t id);

 private:
    void obey();
    void take_piece(const raft::SnapshotPiece& piece);
    void install(raft::SnapshotId id);
    void fill(raft::Message& message, const raft::LogRead& read) const;
    void fill(raft::Message& message, const raft::SnapshotRead& read) const;
    void apply(raft::CommittedRange range);
    void make_snapshot();
    void sync();
    void tick_at(raft::MonotonicMs deadline);
    void observe();

    Surroundings& world_;
    NodeSetup setup_;
    Disk disk_;

    std::uint64_t process_ = 0;
    std::optional<raft::Core> core_;
    State state_;
    std::optional<LeaderEpoch> leads_;
    LeaderEpoch last_epoch_{0};
    Offset voters_offset_ = no_offset;
    bool syncing_ = false;
    raft::RecoveryState saved_recovery_ = raft::RecoveryState::none;
    std::uint64_t ticks_ = 0;  ///< only the last that was ordered counts
    std::optional<raft::MonotonicMs> next_tick_;
    Bytes incoming_;  ///< of a leader's snapshot
};

}  // namespace moldau::quorum_sim
