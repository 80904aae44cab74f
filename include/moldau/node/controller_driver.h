#pragma once
// The controller's driver: asks the machine, proposes its records to the metadata log, replays them at once, and holds
// the answer back until they are committed. Owned by the node, on the shard of the metadata log; ask() may be used on
// every shard.
//
// Decisions are taken one at a time, in the order of their arrival. A large one takes many turns of the shard, so that
// raft and the routine heartbeats go on meanwhile (ADR 0025).

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <type_traits>
#include <utility>
#include <vector>

#include <moldau/base/log.h>
#include <moldau/controller/controller.h>
#include <moldau/node/decision_events.h>
#include <moldau/runtime/async.h>
#include <moldau/runtime/disk.h>

namespace moldau::node {

class RaftDriver;

class ControllerDriver {
 public:
    struct Decision {
        controller::Steps steps;
        DecisionCause cause;
    };
    struct Proposal {
        /// Called when it is the proposal's turn, while the controller is active.
        FunctionRef<Decision()> begin;
        NodeId subject = no_node;  ///< the broker whose state it may change; its heartbeats wait for the decision
        const protocol::BrokerHeartbeatRequest* heartbeat = nullptr;  ///< if it is one
        bool is_urgent = false;  ///< passes the requests of clients, as all proposals with a subject do
    };

    ControllerDriver(runtime::Disk& disk, runtime::Shard& shard, RaftDriver& raft,
                     controller::ControllerOptions options);
    ~ControllerDriver();

    /// This node leads the quorum from now on; `state`: all that is committed. Writes what a new leader writes.
    void activate(LeaderEpoch epoch, metadata::ImageBuilder state);
    void deactivate();
    /// On every shard.
    bool is_active() const { return is_active_.load(std::memory_order_acquire); }

    /// The metadata log has no room: who waits for a change is told so.
    void on_lack_of_room() { changed_.notify_all(); }

    /// Records below `end` are committed, and belong to no open transaction.
    void on_committed(Offset end);

    /// Answers once the decision is committed. Errc::closed when this node is not the active controller, or ceases to
    /// be before; no_space when the disk is full; timed_out when it is not committed after `timeout`: in both cases
    /// the change may still happen. Returns the end of the metadata that the response is based on.
    /// Requires: called on `home`.
    runtime::Task<Result<Offset>> ask(runtime::Shard& home, Proposal proposal, runtime::Duration timeout);

    /// Owns the callable of a Proposal.
    template <class Begin>
    struct OwnedProposal {
        Begin begin;
        NodeId subject = no_node;
        const protocol::BrokerHeartbeatRequest* heartbeat = nullptr;

        operator Proposal() const { return {begin, subject, heartbeat}; }  // NOLINT(google-explicit-constructor)
    };

    /// Returns a proposal for ask(), which decides on `request` and fills `response`. `more`: further arguments of the
    /// machine's handle() or decide().
    template <class Request, class... More>
    auto proposal_of(const Request& request, Request::Response& response, More... more) {
        const auto begin = [this, &request, &response, more...]() -> Decision {
            DecisionCause cause = cause_of(request, controller_->image());
            response = {};
            if constexpr (requires { controller_->decide(request, response, context(), more...); }) {
                return {controller_->decide(request, response, context(), more...), std::move(cause)};
            } else {
                auto outcome = controller_->handle(request, context(), more...);
                if constexpr (std::is_same_v<Request, protocol::UpdateFeaturesRequest>)
                    upgrade_kraft_version(request, outcome);
                response = std::move(outcome.response);
                using enum controller::Grouping;
                return {controller::Steps::of(std::move(outcome.records), outcome.is_atomic ? atomic : together),
                        std::move(cause)};
            }
        };
        OwnedProposal<decltype(begin)> proposal{begin};
        if constexpr (std::is_same_v<Request, protocol::BrokerHeartbeatRequest>) proposal.heartbeat = &request;
        if constexpr (std::is_same_v<Request, protocol::BrokerHeartbeatRequest> ||
                      std::is_same_v<Request, protocol::BrokerRegistrationRequest> ||
                      std::is_same_v<Request, protocol::UnregisterBrokerRequest>)
            proposal.subject = request.broker_id;
        return proposal;
    }

    /// Proposes what keeps an idle log moving. On the driver's shard.
    void write_no_op();
    /// Returns when the next session ends; `never` if there is none. On the driver's shard.
    runtime::TimePoint next_session_end() const;
    /// Fences the brokers whose session had ended at `checked_at`, when their heartbeats had been read. On the driver's
    /// shard.
    runtime::Task<void> fence_stale_brokers(runtime::TimePoint checked_at);
    /// See Controller::set_moved_brokers(). On the driver's shard.
    void set_moved_brokers(std::set<NodeId> brokers);
    /// Lets the first replicas of partitions lead them again. The brokers that `waiting` returns right before an
    /// election get none. On the driver's shard.
    runtime::Task<void> balance_leaders(FunctionRef<std::set<NodeId>()> waiting);
    /// Elects leaders of partitions that have none. On the driver's shard.
    runtime::Task<void> elect_missing_leaders();
    /// Fences a broker whose process is gone. On the driver's shard.
    runtime::Task<void> fence_dead_broker(NodeId broker, BrokerEpoch epoch);
    /// Writes the events that were held back, which must not wait for the next commit. On the driver's shard.
    void flush_events() { events_.flush(shard_.now()); }
    /// A heartbeat has arrived, which may have to wait for its answer: the broker lives. On the driver's shard.
    void on_heartbeat(NodeId broker, BrokerEpoch epoch);

    /// Checks the controller, if it is active. For tests.
    void check_invariants() const;

 private:
    runtime::Task<Result<Offset>> decide(Proposal proposal, runtime::Duration timeout);
    /// Has raft raise kraft.version if the accepted request asks for it. Turns `outcome` into a rejection if it cannot.
    void upgrade_kraft_version(const protocol::UpdateFeaturesRequest& request,
                               controller::Outcome<protocol::UpdateFeaturesResponse>& outcome);
    controller::Context context();
    /// Waits for the proposal's turn and carries it out. Returns the end of the records that the answer depends on:
    /// also when there are none, what was decided before is part of it.
    runtime::Task<Result<Offset>> take_turn(Proposal proposal, runtime::TimePoint deadline);
    /// The same for a decision of the controller itself. Logs a failure, and returns false then.
    runtime::Task<bool> decide_alone(Proposal proposal);
    /// Calls `some` in turns of their own until its scan is complete.
    runtime::Task<void> scan_partitions(FunctionRef<controller::Records(controller::Scan&)> some, std::string reason);
    struct Progress;
    runtime::Task<Result<>> carry_out(Decision decision, Progress& progress);
    runtime::Task<Result<>> propose(controller::Records records, controller::Grouping grouping, Progress& progress);
    /// Lets other work run. Fails if this controller is not the active one of `epoch` afterwards.
    runtime::Task<Result<>> pause(LeaderEpoch epoch);
    /// Returns the offset of the first record.
    Result<Offset> append(const controller::Records& records, bool is_atomic);
    void replay(std::span<const controller::VersionedRecord> records, Offset first);
    /// For a few records that need no turn and no log line.
    void propose_at_once(const controller::Records& records);
    runtime::Task<Result<>> wait_until_committed(Offset end, runtime::TimePoint deadline);
    void add_events(Offset end, std::vector<LogEvent> events);
    void log_committed_events();

    runtime::Disk& disk_;
    runtime::Shard& shard_;
    RaftDriver& raft_;
    std::atomic<bool> is_active_ = false;
    controller::ControllerOptions options_;
    std::optional<controller::Controller> controller_;
    LeaderEpoch epoch_ = no_leader_epoch;
    Offset proposed_end_{0};
    Offset committed_end_{0};
    runtime::Mutex turns_;
    std::multiset<NodeId> subjects_;  ///< of the decisions that run or wait
    bool is_inside_batch_ = false;    ///< the controller has replayed only a part of a proposal
    runtime::Signal changed_;
    std::multimap<Offset, std::vector<LogEvent>> uncommitted_events_;  ///< by the end of their records
    EventLog events_;
};

}  // namespace moldau::node
