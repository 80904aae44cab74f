#include <chrono>

#include <fmt/format.h>

#include <moldau/node/remote_controller.h>
#include <moldau/protocol/messages/alter_partition.h>
#include <moldau/protocol/messages/broker_heartbeat.h>
#include <moldau/runtime/backoff.h>

namespace moldau::node {
namespace {

/// An attempt that takes longer is given up, since the controller may be gone without a word.
constexpr runtime::Duration attempt_time = std::chrono::seconds(5);
/// The first pause is short, because a controller becomes active a few milliseconds after its election.
constexpr runtime::Backoff controller_retries(std::chrono::milliseconds(5), std::chrono::milliseconds(50));

}  // namespace

void RemoteController::on_leader(Leader leader) {
    if (leader == leader_) return;
    leader_ = std::move(leader);
    // Calls to the former leader end: they would wait for a node that may be dead.
    for (const auto& [line, channel] : std::exchange(channels_, {})) channel->close();
    changed_.notify_all();
}

runtime::Task<Result<>> RemoteController::ask(RemoteCall call, runtime::TimePoint deadline, const net::Origin* origin) {
    const auto hold = gate_.enter();
    std::string reason;
    runtime::Backoff backoff = controller_retries;
    while (hold && !closed_) {
        reason.clear();
        if (leader_.id == self_) co_return fail(Errc::would_block, "this node is the active controller");
        if (leader_.id != no_node) {
            const auto via = channel(line_of(call.request().api_key()));
            const runtime::TimePoint end = end_of_attempt(shard_.now(), deadline);
            const Result<net::RawResponse> exchange = co_await via->exchange(call.request(), origin, end);
            const Result<bool> reply = exchange ? call.take(*exchange) : std::unexpected(exchange.error());
            if (reply && *reply) co_return Result<>();
            if (!reply && (reply.error().code == Errc::unsupported || reply.error().code == Errc::denied))
                co_return std::unexpected(reply.error());
            // This node takes the last leader for the next one as long as no other is elected.
            const bool is_gone = !reply && (via->is_refused() || !via->was_connected());
            if (!is_gone) reason = reply ? "it is not the active controller any more" : reply.error().message;
        }
        if (closed_ || shard_.now() >= deadline) break;
        co_await changed_.wait(std::min(deadline, runtime::after(shard_.now(), backoff.next())));
    }
    if (!hold || closed_) co_return fail(Errc::closed, "this node stops");
    co_return in_vain(reason);
}

RemoteController::Line RemoteController::line_of(std::int16_t api_key) {
    if (api_key == protocol::BrokerHeartbeatRequest::api_key) return Line::heartbeats;
    return api_key == protocol::AlterPartitionRequest::api_key ? Line::partitions : Line::others;
}

std::shared_ptr<net::Channel> RemoteController::channel(Line line) {
    std::shared_ptr<net::Channel>& channel = channels_[line];
    if (!channel)
        channel = std::make_shared<net::Channel>(
            transport_, shard_, nodes_, net::RemoteNode{net::NodeRole::controller, leader_.id, leader_.endpoint});
    return channel;
}

runtime::TimePoint RemoteController::end_of_attempt(runtime::TimePoint now, runtime::TimePoint deadline) {
    return std::min(deadline, runtime::after(now, attempt_time));
}

std::unexpected<Error> RemoteController::in_vain(const std::string& reason) const {
    if (leader_.id == no_node || reason.empty())
        return fail(
            Errc::timed_out,
            "the cluster has no active controller: a majority of the controllers must run and reach each other");
    return fail(Errc::timed_out, fmt::format("controller {} has not answered in time: {}", leader_.id, reason));
}

void RemoteController::give_up() {
    closed_ = true;
    for (const auto& [line, channel] : channels_) channel->close();
    changed_.notify_all();
}

runtime::Task<void> RemoteController::close() {
    give_up();
    co_await gate_.close();
}

}  // namespace moldau::node
