#include <algorithm>
#include <vector>

#include <moldau/base/log.h>
#include <moldau/http/server.h>
#include <moldau/runtime/async.h>

#include "connection.h"

namespace moldau::http {

using runtime::Task;

namespace {
/// After an accept that failed because descriptors are used up.
constexpr auto accept_pause = std::chrono::milliseconds(100);
}  // namespace

struct Server::State : std::enable_shared_from_this<Server::State> {
    State(runtime::Transport& by_transport, runtime::Shard& on_shard, const ServerOptions& with)
        : transport(by_transport), shard(on_shard), site{.options = with}, gate(on_shard) {}

    static Task<void> accept_loop(std::shared_ptr<State> self, runtime::Gate::Hold hold);
    static Task<void> serve(std::shared_ptr<State> self, std::shared_ptr<Connection> connection,
                            runtime::Gate::Hold hold);
    /// Makes room for one more connection where it can.
    bool make_room();

    runtime::Transport& transport;
    runtime::Shard& shard;
    Site site;
    std::unique_ptr<runtime::Listener> listener;
    std::vector<std::shared_ptr<Connection>> open;
    runtime::Gate gate;  ///< held by the accept loop and by each connection
};

Server::Server(runtime::Transport& transport, runtime::Shard& shard, ServerOptions options)
    : state_(std::make_shared<State>(transport, shard, options)) {}

Server::~Server() {
    // Connections keep the state alive, which keeps them.
    state_->open.clear();
}

void Server::serve(Method method, std::string pattern, Handler handler) {
    state_->site.routes.push_back({method, std::move(pattern), std::move(handler)});
}

void Server::serve_others(Handler handler) {
    state_->site.others = std::move(handler);
}

Result<runtime::Endpoint> Server::listen(const runtime::Endpoint& endpoint) {
    MOLDAU_TRY(listener, state_->transport.listen(state_->shard, endpoint));
    state_->listener = std::move(listener);
    state_->site.is_on_loopback = is_loopback(state_->listener->local().host);
    runtime::spawn(state_->shard, State::accept_loop(state_, state_->gate.enter()));
    return state_->listener->local();
}

bool Server::State::make_room() {
    if (open.size() < site.options.max_connections) return true;
    const auto idlest = std::ranges::min_element(open, {}, [](const auto& each) { return each->idle_since(); });
    if ((*idlest)->idle_since() == runtime::never) return false;
    (*idlest)->close();
    open.erase(idlest);
    return true;
}

Task<void> Server::State::accept_loop(std::shared_ptr<State> self, runtime::Gate::Hold /*hold*/) {
    while (true) {
        auto stream = co_await self->listener->accept(self->shard);
        if (stream) {
            auto hold = self->gate.enter();
            if (!hold || !self->make_room()) continue;
            auto connection = std::make_shared<Connection>(self->shard, std::move(*stream), self->site);
            self->open.push_back(connection);
            runtime::spawn(self->shard, serve(self, std::move(connection), std::move(hold)));
            continue;
        }
        if (stream.error().code == Errc::closed) break;
        log::warn("the HTTP listener: {}", stream.error().message);
        co_await runtime::sleep_until(self->shard, self->shard.now() + accept_pause);
    }
}

Task<void> Server::State::serve(std::shared_ptr<State> self, std::shared_ptr<Connection> connection,
                                runtime::Gate::Hold /*hold*/) {
    co_await Connection::run(connection);
    std::erase(self->open, connection);
}

Task<void> Server::stop() {
    const auto state = state_;
    if (state->listener) state->listener->close();
    for (const auto& connection : state->open) connection->close();
    co_await state->gate.close();
}

}  // namespace moldau::http
