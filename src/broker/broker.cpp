#include <moldau/balance/balancer.h>
#include <moldau/base/log.h>
#include <moldau/broker/broker.h>
#include <moldau/runtime/holding.h>

namespace moldau::broker {

using runtime::Endpoint;
using runtime::Task;

namespace {

/// How long requests in flight may take to be answered once a stop was asked for.
constexpr runtime::Duration drain_time = std::chrono::seconds(5);

std::vector<net::Service*> of_each_shard(api::ApiServices& apis, std::size_t shards) {
    std::vector<net::Service*> all;
    for (unsigned i = 0; i < shards; ++i) all.push_back(&apis.on_shard(i));
    return all;
}

}  // namespace

/// Reaches this node's own listeners at their bound addresses. An advertised address may work only from outside, as a
/// container's published port does.
class Broker::LocalShortcut final : public runtime::Transport {
 public:
    explicit LocalShortcut(runtime::Transport& inner) : inner_(inner) {}

    void add(const Endpoint& advertised, Endpoint bound) {
        if (bound.host.empty() || bound.host == "0.0.0.0" || bound.host == "::") bound.host = "127.0.0.1";
        local_.emplace(advertised, std::move(bound));
    }

    Result<std::unique_ptr<runtime::Listener>> listen(runtime::Shard& shard, const Endpoint& endpoint) override {
        return inner_.listen(shard, endpoint);
    }
    void async_connect(runtime::Shard& shard, const Endpoint& endpoint, runtime::TimePoint deadline,
                       runtime::Handler<Result<std::unique_ptr<runtime::Stream>>> handler) override {
        const auto local = local_.find(endpoint);
        inner_.async_connect(shard, local == local_.end() ? endpoint : local->second, deadline, std::move(handler));
    }

 private:
    runtime::Transport& inner_;
    std::map<Endpoint, Endpoint> local_;  // complete before anything connects
};

Broker::Broker(const runtime::World& world, runtime::Shard& control, Options options)
    : first_(world.shard(0)),
      control_{&control},
      listeners_(std::move(options.listeners)),
      abandons_hung_stops_(options.abandons_hung_stops),
      local_(std::make_unique<LocalShortcut>(world.transport)),
      node_(world, std::move(options.node), &control),
      apis_(node_, world.shards, authorizer_, options.security, world.spare_shards),
      server_(world, of_each_shard(apis_, world.shards.size()), std::move(options.server)),
      controller_apis_(node_, control_, authorizer_, options.security),
      controller_server_({world.disk, world.transport, control_}, of_each_shard(controller_apis_, 1),
                         std::move(options.controller_server)) {
    node_.set_server(server_);
    services_.push_back(mirror::make_mirrors(world, node_, std::move(options.mirrors)));
    if (options.has_balancer) services_.push_back(balance::make_balancer(first_, node_, apis_));
    if (options.tables) services_.push_back(tables::make_tables(first_, node_, apis_, std::move(*options.tables)));
    if (options.remote) {
        services_.push_back(remote::make_remote_storage(world, node_, std::move(*options.remote)));
    } else if (node_.options().is_broker) {
        services_.push_back(remote::make_missing_store(world, node_));
    }
}

Broker::~Broker() = default;

runtime::Transport& Broker::local_transport() {
    return *local_;
}

Task<Ending> Broker::run(Host& host) {
    node_.on_failure([this](const Error& error) {
        log::error("the broker cannot go on: {}", error.message);
        if (ending_.cause == Ending::Cause::asked) ending_.cause = Ending::Cause::failed;
        stop();
    });
    const Result<> started = co_await start(host);
    ending_.was_ready = started.has_value();
    if (!started && !std::exchange(is_stopping_, true)) {
        ending_.cause = Ending::Cause::start_failed;
        host.on_start_failure(started.error());
    }
    while (!is_stopping_) co_await stop_.wait();
    co_await shut_down(host);
    co_return ending_;
}

void Broker::stop() {
    is_stopping_ = true;
    node_.interrupt();
    stop_.notify_all();
}

Task<Result<>> Broker::start(Host& host) {
    if (auto prepared = host.before_start(); !prepared) co_return prepared;
    if (auto started = co_await node_.start(); !started) co_return started;
    host.on_directories_open();
    // Other nodes need the controller's listeners to elect a leader.
    const Result<> has_controller = co_await runtime::call_on(first_, *control_[0], [this] {
        Result<> open = listen(Role::controller);
        controller_server_.accept();
        return open;
    });
    if (!has_controller) co_return has_controller;
    if (auto joined = co_await node_.join(); !joined) co_return joined;
    const bool is_broker = node_.options().is_broker;
    if (is_broker)
        for (const auto& service : services_) service->prepare();
    co_await host.before_listening();
    // Clients find the port open as soon as the cluster sends them here. Earlier ones wait, because a client that
    // learns of a cluster without brokers may give up.
    if (auto open = listen(Role::broker); !open) co_return open;
    for (const metadata::Endpoint& each : node_.options().advertised)
        local_->add({each.host, each.port}, bound(each.name));
    if (auto unfenced = co_await node_.unfence(); !unfenced) co_return unfenced;
    server_.accept();
    if (auto accepting = co_await host.on_accepting(); !accepting) co_return accepting;
    if (is_broker)
        for (const auto& service : services_) service->start(*local_);
    host.on_ready();
    co_return Result<>();
}

Result<> Broker::listen(Role role) {
    net::Server& server = role == Role::controller ? controller_server_ : server_;
    for (const Listener& listener : listeners_) {
        if (listener.is_controller != (role == Role::controller)) continue;
        const Result<Endpoint> address = server.listen(listener.name, listener.bind, listener.tls);
        if (!address) {
            const Error& error = address.error();
            const bool is_taken = error.code == Errc::exists;
            return fail(error.code, error.message + (is_taken ? "; 'listeners' names another port" : ""));
        }
        bound_[listener.name] = *address;
    }
    return {};
}

Task<void> Broker::shut_down(Host& host) {
    co_await host.before_stop();
    for (const auto& service : services_)
        if (!service->stop_rule().follows_leave) co_await stop_service(*service);
    co_await node_.leave();
    for (const auto& service : services_)
        if (service->stop_rule().follows_leave) co_await stop_service(*service);
    co_await host.after_leaving();
    co_await node_.stop_coordinating();
    const bool is_drained = co_await server_.stop(runtime::after(first_.now(), drain_time));
    if (!is_drained) log::warn("some connections were cut before their requests were answered");
    ending_.is_clean = co_await node_.stop();
    const runtime::TimePoint deadline = runtime::after(first_.now(), drain_time);
    co_await runtime::run_on(first_, *control_[0], [this, deadline] { return controller_server_.stop(deadline); });
}

Task<void> Broker::stop_service(background::Service& service) {
    const std::string_view part = service.stop_rule().hanging_part;
    if (part.empty() || !abandons_hung_stops_) co_return co_await service.stop();
    runtime::Gate& stopping = limited_stops_.emplace_back(first_);
    runtime::spawn(first_, runtime::run_holding(service.stop(), stopping.enter()));
    const bool has_stopped = co_await stopping.close(runtime::after(first_.now(), background::storage_timeout));
    if (has_stopped) co_return;
    ending_.has_hung_threads = true;
    log::warn("stopping without waiting for {}: a call to the storage has not ended within {} s; check its mount", part,
              background::storage_timeout.count());
}

Task<std::string> Broker::metrics() {
    std::string text;
    for (const auto& service : services_) text += co_await service->metrics();
    co_return text;
}

}  // namespace moldau::broker
