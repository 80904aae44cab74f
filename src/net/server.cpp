#include <map>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/metrics/shard_metrics.h>
#include <moldau/net/server.h>
#include <moldau/runtime/async.h>

#include "connection.h"
#include "connection_slots.h"
#include "shard_connections.h"
#include "spreader.h"

namespace moldau::net {

using runtime::Endpoint;
using runtime::Shard;
using runtime::Task;
using runtime::TimePoint;

namespace {

/// After an accept that failed, since descriptors are used up: let connections end.
constexpr auto accept_pause = std::chrono::milliseconds(100);
/// What was cut ends in a few turns; a service that holds a request longer is not waited for.
constexpr auto cut_patience = std::chrono::seconds(1);

void drain_all(ShardConnections& shard) {
    shard.is_draining = true;
    // A drained connection may end, and leave the map, at once.
    std::vector<Connection*> open;
    open.reserve(shard.open.size());
    for (const auto& [id, connection] : shard.open) open.push_back(connection);
    for (Connection* connection : open) connection->drain();
}

void cut_all(ShardConnections& shard) {
    while (!shard.open.empty()) {
        // A shard that has ended drops what closing wakes, the connection's owners among it.
        const auto connection = shard.open.begin()->second->shared_from_this();
        connection->close("the server stops");
    }
}

/// Reports some connections from the id `from` on. Returns the next id, if any.
std::optional<std::uint64_t> describe_some(ShardConnections& shard, std::uint64_t from,
                                           std::vector<ConnectionReport>& reports) {
    constexpr runtime::Chore describing{"describing clients", std::chrono::microseconds(1)};
    constexpr std::chrono::seconds throttle_memory{30};
    for (auto at = shard.open.lower_bound(from); at != shard.open.end(); ++at) {
        const Peer& peer = at->second->peer();
        if (!at->second->is_node() && peer.framing == Framing::requests && peer.api_key >= 0)
            reports.push_back({peer.principal, peer.address.host,
                               std::string(Activity::kept_part(peer.client_software_name)),
                               std::string(Activity::kept_part(peer.client_software_version)),
                               peer.paused_until > shard.shard.now() - throttle_memory, peer.activity});
        if (shard.shard.charge(describing, 1 + peer.activity.topics().size())) return at->first + 1;
    }
    return std::nullopt;
}

Task<bool> close_gate(std::shared_ptr<ShardConnections> shard, TimePoint deadline) {
    co_return co_await shard->gate.close(deadline);
}

}  // namespace

/// Touched on the first shard.
struct Server::State : std::enable_shared_from_this<Server::State> {
    State(runtime::World in_world, const std::vector<Service*>& services, const ServerOptions& with)
        : world(in_world), options(with), accepting(home()), counts(in_world.partition_shards().size()) {
        MOLDAU_ASSERT(services.size() == world.shards.size());
        // With less than a quarter, a few unfinished requests of 1 MB would spend a shard's part.
        const std::size_t budget_bytes = options.request_budget_bytes / std::min<std::size_t>(counts.size(), 4);
        for (std::size_t i = 0; i < services.size(); ++i) {
            shards.push_back(
                std::make_shared<ShardConnections>(world.shard(i), world.disk, *services[i], options, budget_bytes));
        }
        if (world.spare_shards > 0) spreader.emplace(shards, world.spare_shards);
    }

    Shard& home() const { return world.shard(0); }

    std::size_t least_loaded() const {
        return static_cast<std::size_t>(std::ranges::min_element(counts) - counts.begin());
    }

    static Task<void> accept_loop(std::shared_ptr<State> self, runtime::Gate::Hold hold, std::size_t listener);
    void admit(std::unique_ptr<runtime::Stream> stream, std::size_t target, const std::string& listener,
               std::shared_ptr<runtime::Tls> tls);
    void on_node(std::uint64_t id);
    void on_connection_end(std::uint64_t id);
    /// Runs `action` on the connection's shard, unless the connection has closed by then.
    void on_connection(std::uint64_t id, void (*action)(Connection&));
    Task<bool> close_gates(TimePoint deadline);

    /// Runs on the shard of each, `begin` being quick.
    Task<void> on_every_shard(void (*begin)(ShardConnections&));

    struct Listening {
        std::string name;
        std::unique_ptr<runtime::Listener> listener;
        std::shared_ptr<runtime::Tls> tls;
        bool is_served = false;
    };

    runtime::World world;
    const ServerOptions options;
    std::vector<std::shared_ptr<ShardConnections>> shards;
    std::vector<Listening> listeners;
    runtime::Gate accepting;
    // Both go by the shard on which a connection began.
    std::vector<std::size_t> counts;                // of each partition shard
    std::map<std::uint64_t, std::size_t> shard_of;  // by connection id
    std::optional<Spreader> spreader;
    bool is_spreading = false;
    ConnectionSlots slots{options};
    std::uint64_t next_id = 1;
};

Server::Server(runtime::World world, std::vector<Service*> services, ServerOptions options)
    : state_(std::make_shared<State>(world, services, options)) {}

Server::~Server() {
    // A connection's coroutines wait in signals that the connection owns: who never wakes them leaks all of it.
    for (const auto& shard : state_->shards) cut_all(*shard);
}

std::size_t Server::connections() const {
    return state_->shard_of.size();
}

Task<std::vector<ConnectionReport>> Server::describe_clients(Shard& home) const {
    std::vector<ConnectionReport> reports;
    for (const auto& each : state_->shards) {
        for (std::optional<std::uint64_t> next = 0; next;) {
            next = co_await runtime::call_on(home, each->shard, [&] { return describe_some(*each, *next, reports); });
            if (next) co_await runtime::next_slice(home);
        }
    }
    co_return reports;
}

Result<Endpoint> Server::listen(const std::string& listener_name, const Endpoint& endpoint,
                                std::shared_ptr<runtime::Tls> tls) {
    State& state = *state_;
    auto listener = state.world.transport.listen(state.home(), endpoint);
    if (!listener) return std::unexpected(std::move(listener.error()).within("listener " + listener_name));
    Endpoint local = (*listener)->local();
    state.listeners.push_back({listener_name, std::move(*listener), std::move(tls)});
    return local;
}

void Server::accept() {
    State& state = *state_;
    for (std::size_t i = 0; i < state.listeners.size(); ++i) {
        if (std::exchange(state.listeners[i].is_served, true)) continue;
        if (auto hold = state.accepting.enter())
            runtime::spawn(state.home(), State::accept_loop(state_, std::move(hold), i));
    }
    if (!state.spreader || std::exchange(state.is_spreading, true)) return;
    if (auto hold = state.accepting.enter()) runtime::spawn(state.home(), state.spreader->run(state_, std::move(hold)));
}

Task<void> Server::State::accept_loop(std::shared_ptr<State> self, runtime::Gate::Hold /*hold*/, std::size_t listener) {
    while (true) {
        const std::size_t target = self->least_loaded();
        auto stream = co_await self->listeners[listener].listener->accept(self->world.shard(target));
        if (stream) {
            self->admit(std::move(*stream), target, self->listeners[listener].name, self->listeners[listener].tls);
            continue;
        }
        if (stream.error().code == Errc::closed) break;
        log::warn("listener {}: {}", self->listeners[listener].name, stream.error().message);
        co_await runtime::sleep_until(self->home(), self->home().now() + accept_pause);
    }
}

void Server::State::admit(std::unique_ptr<runtime::Stream> stream, std::size_t target, const std::string& listener,
                          std::shared_ptr<runtime::Tls> tls) {
    Shard& owner = world.shard(target);
    const Endpoint address = stream->peer();
    std::string exceeded_limit = slots.exceeded_limit(address.host);
    ShardConnections& first = *shards.front();
    const bool may_be_node =
        first.service.kind_of(listener) != ListenerKind::clients_only && !slots.is_banned(address.host);
    if (!exceeded_limit.empty() && !may_be_node) {
        const auto line = first.refusals.admit(
            home().now(),
            fmt::format("listener {}: a connection of {} is closed: {}", listener, address.host, exceeded_limit));
        if (line) log::info("{}", *line);
        home().metrics().connections_refused.add();
        owner.post([refused = std::move(stream)]() mutable { refused.reset(); });
        return;
    }
    const std::uint64_t id = next_id++;
    shard_of.emplace(id, target);
    ++counts[target];
    if (exceeded_limit.empty()) {
        slots.add_client(id, address.host);
    } else if (const auto oldest = slots.add_trial(id)) {
        on_connection(*oldest, [](Connection& connection) {
            if (!connection.is_node()) connection.reject();
        });
    }
    Peer peer;
    peer.listener = listener;
    peer.address = address;
    peer.id = id;
    peer.shard = &owner;
    peer.activity.on_open(home().now());
    const auto self = shared_from_this();
    Admission admission{.tls = std::move(tls),
                        .exceeded_limit = std::move(exceeded_limit),
                        .on_node = [self, id] { self->home().post([self, id] { self->on_node(id); }); },
                        .on_end = [self, id] { self->home().post([self, id] { self->on_connection_end(id); }); }};
    owner.post([shared = shards[target], stream = std::move(stream), peer = std::move(peer),
                admission = std::move(admission)]() mutable {
        Connection::start(std::move(shared), std::move(stream), std::move(peer), std::move(admission));
    });
}

void Server::State::on_node(std::uint64_t id) {
    if (!slots.promote(id)) on_connection(id, [](Connection& connection) { connection.reject(); });
}

void Server::State::on_connection_end(std::uint64_t id) {
    --counts[shard_of.at(id)];
    shard_of.erase(id);
    slots.remove(id);
}

void Server::State::on_connection(std::uint64_t id, void (*action)(Connection&)) {
    const auto& owner = shards[shard_of.at(id)];
    owner->shard.post([owner, id, action] {
        if (const auto found = owner->open.find(id); found != owner->open.end()) action(*found->second);
    });
}

Task<void> Server::State::on_every_shard(void (*begin)(ShardConnections&)) {
    for (const auto& shard : shards) {
        co_await runtime::call_on(home(), shard->shard, [begin, shard] { begin(*shard); });
    }
}

Task<bool> Server::State::close_gates(TimePoint deadline) {
    bool all = true;
    for (const auto& shard : shards) {
        const bool closed =
            co_await runtime::run_on(home(), shard->shard, [shard, deadline] { return close_gate(shard, deadline); });
        all = all && closed;
    }
    co_return all;
}

Task<bool> Server::stop(TimePoint deadline) {
    const auto state = state_;
    for (auto& listening : state->listeners) listening.listener->close();
    if (state->spreader) state->spreader->stop();
    co_await state->accepting.close();
    co_await state->on_every_shard(drain_all);
    const bool all_answered = co_await state->close_gates(deadline);
    if (!all_answered) {
        co_await state->on_every_shard(cut_all);
        co_await state->close_gates(state->home().now() + cut_patience);
    }
    co_return all_answered;
}

}  // namespace moldau::net
