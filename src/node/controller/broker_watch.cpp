#include "broker_watch.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include <moldau/base/log.h>
#include <moldau/node/brokers.h>

namespace moldau::node {
namespace {

using namespace std::chrono_literals;
using runtime::Task;

/// Between two looks for brokers that have come.
constexpr runtime::Duration look_interval = 250ms;
constexpr runtime::Duration probe_timeout = 200ms;
constexpr runtime::Duration probe_interval = 100ms;
/// Refusals in a row that prove that a process is gone whose port is known to have been open.
constexpr int refusals_of_known_port = 2;
/// The same for another port. A broker that lives sends its heartbeat by a new connection long before.
constexpr int refusals_of_unknown_port = 10;
/// While the port still is open.
constexpr int needless_probes = 3;
/// For brokers to turn to a new controller.
constexpr runtime::Duration time_to_turn = 50ms;
/// The same where nothing is known of their ports, as after a crash of all nodes. Apache Kafka's brokers send a
/// heartbeat at this interval, and the refusals take another second.
constexpr runtime::Duration time_to_report = 2s;
/// If two brokers are refused within that time, the fault may be on this side.
constexpr runtime::Duration doubtful_time = 1s;

}  // namespace

BrokerWatch::BrokerWatch(runtime::Transport& transport, runtime::Shard& shard, NodeId self, std::string listener,
                         Ports ports)
    : transport_(transport),
      shard_(shard),
      self_(self),
      listener_(std::move(listener)),
      ports_(std::move(ports)),
      changed_(shard) {}

void BrokerWatch::on_heartbeat(NodeId broker, BrokerEpoch epoch, net::Peer& peer) {
    Watched& watched = watched_[broker];
    if (watched.epoch != epoch) watched = {.epoch = epoch};
    watched.heard_at = shard_.now();
    watched.is_awaited = false;
    watched.examine_at = runtime::never;
    if (std::exchange(watched.connection, peer.id) == peer.id && peer.on_lost) return;
    peer.on_lost = [this, broker, connection = peer.id] {
        const auto lost = watched_.find(broker);
        if (closing_ || lost == watched_.end() || lost->second.connection != connection) return;
        lost->second.connection = 0;
        lost->second.examine_at = shard_.now();
        changed_.notify_all();
    };
}

void BrokerWatch::on_controller_gone(NodeId node) {
    const auto found = watched_.find(node);
    if (found != watched_.end()) found->second.has_accepted = true;
}

void BrokerWatch::on_successor(NodeId broker) {
    const auto found = watched_.find(broker);
    const bool had_time_to_turn = shard_.now() - activated_at_ > doubtful_time;
    if (found == watched_.end() || found->second.connection != 0 || !had_time_to_turn) return;
    if (std::exchange(found->second.has_successor, true)) return;
    found->second.examine_at = shard_.now();
    changed_.notify_all();
}

void BrokerWatch::on_activation() {
    activated_at_ = shard_.now();
    update();
    for (auto& [id, watched] : watched_) {
        watched.is_awaited = false;
        watched.examine_at = runtime::after(shard_.now(), needed_refusals(watched) > 0 ? time_to_turn : time_to_report);
        watched.is_awaited = true;
    }
    changed_.notify_all();
}

std::set<NodeId> BrokerWatch::unsettled_brokers(runtime::Duration cache_time) {
    using enum BrokerAddresses::State;
    update();
    std::set<NodeId> unsettled;
    for (auto& [id, watched] : watched_) {
        const BrokerAddresses::State state = addresses_.state_of(id, cache_time, shard_.now());
        const bool is_serving = is_alive(ports_.image(), id);
        // A broker whose heartbeats have lost their connection may be dead, and fenced in a moment.
        if (state != settled || !is_serving || watched.connection == 0) unsettled.insert(id);
        if (!is_serving || state == watched.logged_address_state) continue;
        watched.logged_address_state = state;
        if (state == unreached)
            log::info("leadership returns to broker {} once this controller reaches it at {}:{}", id,
                      watched.endpoint.host, watched.endpoint.port);
        if (state == moved)
            log::info("broker {} has a new address, so leadership returns to it after moldau.address.cache.ms", id);
    }
    return unsettled;
}

void BrokerWatch::close() {
    closing_ = true;
    changed_.notify_all();
}

Task<void> BrokerWatch::run(runtime::Gate::Hold hold) {
    while (hold && !closing_) {
        update();
        co_await examine_suspects();
        co_await look_at_new_ports();
        if (!closing_) co_await changed_.wait(next_look());
    }
}

runtime::TimePoint BrokerWatch::next_look() const {
    runtime::TimePoint next = runtime::after(shard_.now(), look_interval);
    for (const auto& [id, watched] : watched_) next = std::min(next, watched.examine_at);
    return next;
}

void BrokerWatch::update() {
    const metadata::Image& image = ports_.image();
    std::erase_if(watched_, [&image](const auto& each) { return image.find_broker(each.first) == nullptr; });
    for (const auto& [id, broker] : image.brokers) {
        const metadata::Endpoint* endpoint = broker.find_endpoint(listener_);
        // A node that is only a controller may not know what the brokers call theirs. Any port tells of the process.
        if (endpoint == nullptr && !broker.endpoints.empty()) endpoint = &broker.endpoints.front();
        if (id == self_ || endpoint == nullptr) continue;
        if (broker.fenced) {
            const auto known = watched_.find(id);
            if (known != watched_.end() && known->second.state == State::fenced_here)
                known->second.state = State::fenced;
            continue;
        }
        Watched& watched = watched_[id];
        if (watched.epoch != broker.epoch) watched = {.epoch = broker.epoch, .examine_at = watched.examine_at};
        watched.endpoint = {endpoint->host, endpoint->port};
        addresses_.on_registration(id, broker.epoch, watched.endpoint, shard_.now());
        if (watched.state == State::fenced) {
            watched.state = State::exempt;
            log::warn(
                "broker {} is alive although its port refused connections; from now on it is fenced only when its "
                "heartbeats stop",
                id);
        }
    }
}

Task<BrokerWatch::Port> BrokerWatch::probe(NodeId id, Watched watched) {
    const auto stream =
        co_await transport_.connect(shard_, watched.endpoint, runtime::after(shard_.now(), probe_timeout));
    if (!stream) co_return stream.error().code == Errc::closed ? Port::refuses : Port::silent;
    addresses_.on_contact(id, watched.epoch, (*stream)->peer().host, shard_.now());
    co_return Port::open;
}

Task<void> BrokerWatch::look_at_new_ports() {
    std::vector<NodeId> unknown;
    for (const auto& [id, watched] : watched_) {
        const bool needs_proof = !watched.has_accepted && watched.state == State::watched;
        const bool needs_contact = addresses_.needs_contact(id) && is_alive(ports_.image(), id);
        if (!watched.endpoint.host.empty() && (needs_proof || needs_contact)) unknown.push_back(id);
    }
    for (const NodeId id : unknown) {
        const auto before = watched_.find(id);
        if (closing_ || before == watched_.end()) continue;
        const BrokerEpoch epoch = before->second.epoch;
        const Port port = co_await probe(id, before->second);
        if (const auto found = watched_.find(id); found != watched_.end() && found->second.epoch == epoch)
            found->second.has_accepted |= port == Port::open;
    }
}

Task<void> BrokerWatch::examine_suspects() {
    std::vector<NodeId> due;
    for (auto& [id, watched] : watched_)
        if (watched.examine_at <= shard_.now()) {
            watched.examine_at = runtime::never;
            if (needed_refusals(watched) > 0 && watched.state == State::watched) due.push_back(id);
        }
    for (const NodeId id : due) {
        if (closing_ || !ports_.is_active()) co_return;
        const bool gone = co_await is_gone(id);
        const auto found = watched_.find(id);
        if (!gone || closing_ || found == watched_.end() || !ports_.is_active()) continue;
        found->second.state = State::fenced_here;
        // A broker that has stopped in order is fenced already.
        if (is_alive(ports_.image(), id))
            log::info("broker {} is gone: nobody listens at {}:{} any more", id, found->second.endpoint.host,
                      found->second.endpoint.port);
        ports_.fence(id, found->second.epoch);
    }
}

int BrokerWatch::needed_refusals(const Watched& watched) {
    if (watched.endpoint.host.empty()) return 0;
    if (watched.has_accepted || watched.has_successor) return refusals_of_known_port;
    const bool has_lost_connection = watched.heard_at != runtime::TimePoint{} && watched.connection == 0;
    return has_lost_connection || watched.is_awaited ? refusals_of_unknown_port : 0;
}

// A process that is killed closes its port only a moment after its connections.
Task<bool> BrokerWatch::is_gone(NodeId id) {
    const Watched before = watched_.at(id);
    const int needed = needed_refusals(before);
    if (needed == 0) co_return false;  // it has registered again while others were examined
    int refusals = 0;
    for (int probes = 0; probes < needed + needless_probes && refusals < needed; ++probes) {
        if (probes > 0) co_await runtime::sleep_until(shard_, runtime::after(shard_.now(), probe_interval));
        const Port port = co_await probe(id, before);
        const auto found = watched_.find(id);
        const bool has_returned =
            found == watched_.end() || found->second.epoch != before.epoch || found->second.heard_at != before.heard_at;
        if (has_returned || port == Port::silent) co_return false;
        refusals = port == Port::refuses ? refusals + 1 : 0;
        if (port == Port::refuses) found->second.refused_at = shard_.now();
    }
    co_return refusals == needed && !another_was_refused(id);
}

bool BrokerWatch::another_was_refused(NodeId id) const {
    return std::ranges::any_of(watched_, [&](const auto& each) {
        const runtime::TimePoint refused_at = each.second.refused_at;
        return each.first != id && refused_at != runtime::TimePoint::min() && shard_.now() - refused_at < doubtful_time;
    });
}

}  // namespace moldau::node
