#pragma once
// The controller's driver: asks the machine, proposes its records to the metadata log, replays them at once, and holds
// the answer back until they are committed. Owned by the node, on the shard of the metadata log; ask() may be used on
// every shard.

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include <moldau/base/log.h>
#include <moldau/controller/controller.h>
#include <moldau/node/decision_events.h>
#include <moldau/runtime/async.h>

namespace moldau::node {

class RaftDriver;

class ControllerDriver {
 public:
    using Proposal = FunctionRef<Result<Offset>()>;

    ControllerDriver(runtime::Shard& shard, RaftDriver& raft, controller::ControllerOptions options);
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

    /// Returns a callable for ask(), which decides on `request` and fills `response`. `more`: further arguments of the
    /// machine's handle().
    template <class Request, class... More>
    auto proposal_of(const Request& request, Request::Response& response, More... more) {
        return [this, &request, &response, more...]() -> Result<Offset> {
            auto outcome = controller_->handle(request, context(), more...);
            if constexpr (std::is_same_v<Request, protocol::UpdateFeaturesRequest>) {
                upgrade_kraft_version(request, outcome);
                if (!controller_) return fail(Errc::closed, "this node ceased to be the active controller");
            }
            response = std::move(outcome.response);
            return propose(outcome.records, outcome.is_atomic, cause_of(request, controller_->image()));
        };
    }

    /// Proposes what keeps an idle log moving. On the driver's shard.
    void write_no_op();
    /// Fences the brokers whose session has ended. On the driver's shard.
    void fence_stale_brokers();
    /// See Controller::set_moved_brokers(). On the driver's shard.
    void set_moved_brokers(std::set<NodeId> brokers);
    /// Lets the first replicas of some partitions lead them again; false if there are none. On the driver's shard.
    /// The brokers in `waiting` get none.
    bool balance_leaders(const std::set<NodeId>& waiting);
    /// Elects leaders of some partitions that have none; false if there are none. On the driver's shard.
    bool elect_missing_leaders();
    /// Fences a broker whose process is gone. On the driver's shard.
    void fence_dead_broker(NodeId broker, BrokerEpoch epoch);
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
    /// Returns the end of the records that the answer depends on: also when there are none, what was decided before is
    /// part of it.
    Result<Offset> propose(const controller::Records& records, bool is_atomic, const DecisionCause& cause);
    runtime::Task<Result<>> wait_until_committed(Offset end, runtime::Duration timeout);
    /// Whether they were proposed.
    bool note_only(const controller::Records& records, bool is_atomic, const DecisionCause& cause = {});
    void log_committed_events();

    runtime::Shard& shard_;
    RaftDriver& raft_;
    std::atomic<bool> is_active_ = false;
    controller::ControllerOptions options_;
    std::optional<controller::Controller> controller_;
    LeaderEpoch epoch_ = no_leader_epoch;
    Offset proposed_end_{0};
    Offset committed_end_{0};
    runtime::Signal changed_;
    std::map<Offset, std::vector<LogEvent>> uncommitted_events_;  ///< by the end of their records
    EventLog events_;
};

}  // namespace moldau::node
