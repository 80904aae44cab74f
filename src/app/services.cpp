#include "services.h"

#include <ranges>

#include <moldau/background/duty.h>
#include <moldau/base/log.h>
#include <moldau/console/console.h>
#include <moldau/posix/shards.h>
#include <moldau/posix/workers.h>
#include <moldau/registry/registry.h>
#include <moldau/runtime/endpoint_text.h>

#include "http_listener.h"
#include "logging.h"
#include "node_users.h"

namespace moldau::app {

using runtime::Endpoint;
using runtime::Task;

struct Services::Kind {
    std::string_view name;
    std::string_view setting;
};

/// A turn may compare large schemas or search records, and delays no Kafka client.
constexpr posix::ShardsOptions service_thread{.count = 1, .slow_turn_limit = std::chrono::seconds(1)};

struct Services::Running {
    posix::Shards thread{service_thread};
    std::optional<NodeUsers> users;
    std::optional<http::Host> host;
    std::unique_ptr<http::Service> service;
};

Services::Services(const BrokerOptions& options, NodeSecurity& security, broker::Broker& broker,
                   std::span<runtime::Shard* const> shards)
    : options_(options),
      security_(security),
      apis_(broker.apis()),
      first_(*shards.front()),
      transport_(broker.local_transport()) {
    if (!options.node.is_broker) return;
    const auto start_thread = [this]() -> runtime::Shard& {
        schemas_thread_.emplace(service_thread).start();
        return (*schemas_thread_)[0];
    };
    // A user occupies at most one for each shard, so the system shares the processors among so many users.
    constexpr unsigned concurrent_users = 4;
    content_workers_ = posix::make_workers("check", concurrent_users * static_cast<unsigned>(shards.size()));
    validation_ =
        validation::make_validation(shards, {start_thread, transport_, own_brokers(), content_workers_.get()});
    for (const runtime::Shard* shard : shards)
        apis_.set_record_checker(shard->index(), validation_->on_shard(shard->index()));
}

Services::~Services() {
    join();
    // The console refers to the registry.
    while (!running_.empty()) running_.pop_back();
}

registry::Brokers Services::own_brokers() const {
    return {background::own_endpoint(options_.node), options_.node.broker_credentials};
}

http::KafkaListener Services::describe(const std::string& listener) const {
    const auto found = std::ranges::find(options_.listeners.all, listener, &ListenerOptions::name);
    MOLDAU_ASSERT(found != options_.listeners.all.end());
    const Endpoint advertised{found->advertised.host, found->advertised.port};
    http::KafkaListener described{listener, advertised, security_.anonymous_tls_of(listener)};
    if (const security::ListenerSecurity* settings = security_.for_services().settings.find(listener))
        for (const auto& [name, mechanism] : settings->mechanisms) described.mechanisms.push_back(name);
    return described;
}

Task<Result<>> Services::start() {
    registry::Registry* registry = nullptr;
    const Make make_registry = [&](const http::Host& host) {
        auto made = registry::make_registry(host, own_brokers());
        registry = made.get();
        return made;
    };
    MOLDAU_CO_CHECK(co_await start({"schema registry", registry_listener_key}, options_.registry, make_registry));
    const Make make_console = [&](const http::Host& host) {
        return console::make_console(host,
                                     {.registry = registry,
                                      .is_read_only = options_.is_console_read_only,
                                      .identity_provider = security_.identity_provider(),
                                      .provider_workers = security_.provider_workers(),
                                      .cluster_name = options_.cluster_name},
                                     own_brokers());
    };
    const Result<> has_console = co_await start({"console", console_listener_key}, options_.console, make_console);
    is_started_ = true;
    co_return has_console;
}

Task<Result<>> Services::start(const Kind& kind, const ServiceOptions& options, Make make) {
    if (!options.listener) co_return Result<>();
    Running& running = *running_.emplace_back(std::make_unique<Running>());
    runtime::Shard& shard = running.thread[0];
    running.users.emplace(shard, first_, apis_, security_.for_services(), options.security);
    running.host.emplace(http::Host{shard, transport_, options_.node.id, security_.tls_of(options.security),
                                    options_.max_service_connections, describe(options.security), *running.users,
                                    security_.for_services().workers, security_.browser_hosts_of(options.security)});
    running.thread.start();
    Result<Endpoint> bound = co_await runtime::call_on(first_, shard, [&] {
        running.service = make(*running.host);
        return running.service->listen(*options.listener);
    });
    if (bound) {
        log::info("{} on http{}://{}", kind.name, running.host->tls ? "s" : "", runtime::to_text(*bound));
    } else if (options.is_optional) {
        log::warn("no {}: {}; to serve it, set {} to another address", kind.name, bound.error().message, kind.setting);
    } else {
        co_return std::unexpected(std::move(bound).error().within(kind.setting));
    }
    co_return Result<>();
}

Task<void> Services::stop() {
    is_started_ = false;
    for (const auto& running : std::views::reverse(running_))
        co_await runtime::run_on(first_, running->thread[0], [&] { return running->service->stop(); });
}

void Services::start_validation(const node::Node& node) {
    if (validation_) validation_->start([this, &node]() -> const metadata::Image& { return *node.view(first_).image; });
}

Task<void> Services::stop_validation() {
    if (validation_) co_await validation_->stop();
}

void Services::join() {
    if (schemas_thread_) {
        schemas_thread_->stop();
        schemas_thread_->join();
    }
    for (const auto& running : running_) {
        running->thread.stop();
        running->thread.join();
    }
}

Task<std::string> Services::metrics() {
    std::string text;
    if (!is_started_) co_return text;
    for (const auto& running : running_)
        co_await runtime::call_on(first_, running->thread[0], [&] { running->service->write_metrics(text); });
    if (validation_) text += co_await validation_->metrics();
    co_return text;
}

}  // namespace moldau::app
