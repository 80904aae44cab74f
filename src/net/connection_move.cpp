// How a connection moves to another shard (ADR 0026).

#include <utility>

#include <moldau/metrics/shard_metrics.h>

#include "connection.h"

namespace moldau::net {
namespace {

/// A connection reads nothing while it waits for the responses to its requests. If they take longer, it stays.
constexpr runtime::Duration longest_wait_to_move = std::chrono::milliseconds(100);
/// After a move or a failed try. Otherwise a connection that fills any shard by itself would move in every round.
constexpr runtime::Duration shortest_stay = std::chrono::seconds(3);

}  // namespace

void Connection::stay_a_while() {
    stays_until_ = shared_->shard.now() + shortest_stay;
}

// A shard's open connections of a listener are the difference of its two counts.
void Connection::count_end() {
    if (!admission_.has_moved()) {
        ++shared_->shard.metrics().listeners[peer_.listener].closed;
        return;
    }
    admission_.accepted_by->post(
        [shard = admission_.accepted_by, listener = peer_.listener] { ++shard->metrics().listeners[listener].closed; });
}

// Nodes and connections on trial are known to the first shard by their place. `on_lost` belongs to this shard's
// service.
bool Connection::is_movable() const {
    return !is_node_ && !core_.awaits_first_header() && admission_.exceeded_limit.empty() &&
           core_.framing() == Framing::requests && !peer_.on_lost && !is_throttled_;
}

bool Connection::is_chosen_to_move() {
    if (!is_movable()) return false;
    LoadRound& round = shared_->load_round;
    if (std::exchange(active_round_, round.number) != round.number) ++round.active_connections;
    return shared_->departures > 0 && shared_->shard.now() >= stays_until_;
}

runtime::Task<void> Connection::move_away() {
    const auto is_settled = [this] { return core_.is_idle() && !begins_later_; };
    const std::shared_ptr<ShardConnections> destination = shared_->destination.lock();
    --shared_->departures;
    stay_a_while();
    const runtime::TimePoint deadline = shared_->shard.now() + longest_wait_to_move;
    reader_paused_ = true;
    while (!is_settled() && core_.input_is_open() && shared_->shard.now() < deadline)
        co_await reader_wake_.wait(deadline);
    reader_paused_ = false;
    if (!is_settled() || !is_movable() || !destination) co_return;
    if (const Result<> moved = stream_->move_to(destination->shard); !moved) co_return close(moved.error().message);

    shared_->shard.metrics().connections_moved.add();
    leave_shard("it has moved to another shard");
    peer_.shard = &destination->shard;
    if (!admission_.has_moved()) admission_.accepted_by = &shared_->shard;
    destination->shard.post([destination, stream = std::move(stream_), peer = std::move(peer_),
                             admission = std::exchange(admission_, {})]() mutable {
        start(destination, std::move(stream), std::move(peer), std::move(admission));
    });
}

}  // namespace moldau::net
