#pragma once
// Asks the active controller while that is another node. Owned by ActiveController, on the first shard.

#include <functional>
#include <map>
#include <memory>

#include <moldau/net/channel.h>
#include <moldau/node/controller_refusal.h>
#include <moldau/protocol/messages/alter_partition.h>
#include <moldau/protocol/messages/broker_heartbeat.h>

namespace moldau::node {

class RemoteController {
 public:
    /// The leader of the metadata quorum, as this node knows it.
    struct Leader {
        NodeId id = no_node;  ///< no_node: not known
        runtime::Endpoint endpoint = {};

        friend bool operator==(const Leader&, const Leader&) = default;
    };

    RemoteController(runtime::Transport& transport, runtime::Shard& shard, NodeId self,
                     std::shared_ptr<net::RemoteNodes> nodes)
        : transport_(transport), shard_(shard), self_(self), nodes_(std::move(nodes)), changed_(shard), gate_(shard) {}

    void on_leader(Leader leader);
    const Leader& leader() const { return leader_; }

    /// Asks until a controller has answered or `deadline` has come: a request may be made more than once. Errors:
    /// would_block if this node leads now: ask it instead; timed_out; closed when this node stops; unsupported; denied.
    /// `origin`: the client whose request it is; null for this node's own.
    template <class Request>
    runtime::Task<Result<typename Request::Response>> ask(const Request& request, runtime::TimePoint deadline,
                                                          const net::Origin* origin = nullptr);

    /// Tells those who wait that there is no answer.
    void give_up();
    /// The same; completes when nobody waits any more.
    runtime::Task<void> close();

 private:
    /// Answers come in the order of the requests, and some take long: those that must not wait have their own line.
    enum class Line : std::uint8_t { heartbeats, partitions, others };
    template <class Request>
    static constexpr Line line_of() {
        if (std::is_same_v<Request, protocol::BrokerHeartbeatRequest>) return Line::heartbeats;
        return std::is_same_v<Request, protocol::AlterPartitionRequest> ? Line::partitions : Line::others;
    }
    std::shared_ptr<net::Channel> channel(Line line);
    static runtime::TimePoint end_of_attempt(runtime::TimePoint now, runtime::TimePoint deadline);
    /// Waits for news of the leader, but not long: it may have been gone for a moment only.
    runtime::Task<void> pause(runtime::TimePoint deadline);
    /// `reason`: why the leader has not answered; empty if there is none that runs.
    std::unexpected<Error> in_vain(const std::string& reason) const;

    runtime::Transport& transport_;
    runtime::Shard& shard_;
    const NodeId self_;
    const std::shared_ptr<net::RemoteNodes> nodes_;
    Leader leader_;
    std::map<Line, std::shared_ptr<net::Channel>> channels_;
    bool closed_ = false;
    runtime::Signal changed_;
    runtime::Gate gate_;
};

template <class Request>
runtime::Task<Result<typename Request::Response>> RemoteController::ask(const Request& request,
                                                                        runtime::TimePoint deadline,
                                                                        const net::Origin* origin) {
    const auto hold = gate_.enter();
    std::string reason;
    while (hold && !closed_) {
        reason.clear();
        if (leader_.id == self_) co_return fail(Errc::would_block, "this node is the active controller");
        if (leader_.id != no_node) {
            const auto via = channel(line_of<Request>());
            const runtime::TimePoint end = end_of_attempt(shard_.now(), deadline);
            auto attempt = origin != nullptr ? via->forward(request, *origin, end) : via->call(request, end);
            auto reply = co_await std::move(attempt);
            if (reply && !is_refused_by_former_controller(reply->message)) co_return std::move(reply->message);
            if (!reply && (reply.error().code == Errc::unsupported || reply.error().code == Errc::denied))
                co_return std::unexpected(reply.error());
            // This node takes the last leader for the next one as long as no other is elected.
            const bool is_gone = !reply && (via->is_refused() || !via->was_connected());
            if (!is_gone) reason = reply ? "it is not the active controller any more" : reply.error().message;
        }
        if (closed_ || shard_.now() >= deadline) break;
        co_await pause(deadline);
    }
    if (!hold || closed_) co_return fail(Errc::closed, "this node stops");
    co_return in_vain(reason);
}

}  // namespace moldau::node
