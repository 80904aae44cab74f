#include "broker.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <signal.h>
#include <unistd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fmt/ranges.h>

#include <moldau/api/api_service.h>
#include <moldau/balance/balancer.h>
#include <moldau/base/log.h>
#include <moldau/cli/exit_code.h>
#include <moldau/config/config_def.h>
#include <moldau/monitor/monitor.h>
#include <moldau/net/server.h>
#include <moldau/node/node.h>
#include <moldau/posix/limits.h>
#include <moldau/posix/memory.h>
#include <moldau/posix/private_files.h>
#include <moldau/posix/shards.h>
#include <moldau/posix/signals.h>
#include <moldau/posix/transport.h>
#include <moldau/runtime/endpoint_text.h>
#include <moldau/runtime/guarded.h>

#include "logging.h"
#include "mirror_files.h"
#include "node_security.h"
#include "services.h"
#include "shard_count.h"
#include "storage_stop.h"
#include "table_service.h"
#include "tiered_storage.h"

namespace moldau::app {
namespace {

using runtime::Task;

/// How long requests in flight may take to be answered once a stop was asked for.
constexpr runtime::Duration drain_time = std::chrono::seconds(5);

/// A broker's parts in the order in which they are made; torn down in reverse.
class Broker {
 public:
    Broker(BrokerOptions options, std::unique_ptr<runtime::Disk> disk, std::unique_ptr<NodeSecurity> security,
           std::unique_ptr<TieredStorage> tiered, std::unique_ptr<TableService> tables)
        : options_(std::move(options)),
          security_(std::move(security)),
          shards_({.count = shard_count(options_.shards, posix::available_processors()), .with_control = true}),
          disk_(std::move(disk)),
          transport_(options_.sockets),
          world_{*disk_, transport_, shards_.all()},
          node_(world_, options_.node, &shards_.control()),
          services_(node_, shards_.all(), authorizer_, &security_->for_services()),
          server_(world_, services(), options_.server),
          controller_services_(node_, control_, authorizer_, &security_->for_services()),
          controller_server_({*disk_, transport_, control_}, {&controller_services_.on_shard(0)},
                             options_.controller_server),
          monitor_(world_, shards_.control(), node_, security_->for_monitor(services_)),
          http_services_(options_, *security_, services_, shards_.all(), transport_),
          mirrors_(mirror::make_mirrors(
              world_, node_, mirror_options(options_.node.file, security_->host(), security_->for_services().workers))),
          tiered_(std::move(tiered)),
          remote_(tiered_ ? remote::make_remote_storage(world_, node_, tiered_->options()) : nullptr),
          tables_(std::move(tables)) {
        services_.set_balancer(*balancer_);
        monitor_.add_metrics([this] { return further_metrics(); });
    }

    int run();

 private:
    std::vector<net::Service*> services() {
        std::vector<net::Service*> all;
        all.reserve(shards_.size());
        for (unsigned i = 0; i < shards_.size(); ++i) all.push_back(&services_.on_shard(i));
        return all;
    }

    Task<std::string> further_metrics() {
        std::string text = co_await http_services_.metrics();
        text += co_await mirrors_->metrics();
        if (remote_) text += co_await remote_->metrics();
        co_return text + balancer_->metrics() + tables_->metrics();
    }

    Task<void> live();
    Task<Result<>> start();
    Result<> start_monitor();
    enum class Role : std::uint8_t { controller, broker };
    /// Opens the listeners of one role.
    Result<> listen(Role role);
    /// Other nodes need the controller's listeners to elect a leader.
    Task<Result<>> open_controller();
    std::string bound_listeners() const;
    /// On the main thread, which no disk can block.
    void watch_for_stalls();
    void wait_for_signals();
    /// Another signal means it.
    void end_on_signals(runtime::TimePoint from);
    void end(int status);

    BrokerOptions options_;
    std::unique_ptr<NodeSecurity> security_;
    posix::Shards shards_;
    std::unique_ptr<runtime::Disk> disk_;
    posix::PosixTransport transport_;
    runtime::World world_;
    api::AllowAll authorizer_;
    node::Node node_;
    api::ApiServices services_;
    net::Server server_;
    /// The control thread serves the controller's listeners, so that no busy shard costs an election.
    const std::array<runtime::Shard*, 1> control_{&shards_.control()};
    api::ApiServices controller_services_;
    net::Server controller_server_;
    monitor::Monitor monitor_;
    Services http_services_;
    std::unique_ptr<mirror::Mirrors> mirrors_;
    std::unique_ptr<TieredStorage> tiered_;          ///< null without tiered storage
    std::unique_ptr<remote::RemoteStorage> remote_;  ///< likewise
    std::unique_ptr<balance::Balancer> balancer_ = balance::make_balancer(shards_[0], node_);
    std::unique_ptr<TableService> tables_;

    std::map<std::string, runtime::Endpoint> bound_;  ///< by the listener's name

    const runtime::TimePoint began_ = shards_[0].now();
    boost::asio::io_context signals_{1};
    boost::asio::signal_set stop_signals_{signals_, SIGTERM, SIGINT};
    boost::asio::steady_timer stall_timer_{signals_};
    runtime::Guarded<bool> is_serving_{};
    runtime::Signal stop_{shards_[0]};
    runtime::Gate upkeep_{shards_[0]};
    StorageStop tables_stop_{shards_[0], "the tables"};
    StorageStop remote_stop_{shards_[0], "remote storage"};
    bool stopping_ = false;  // on the first shard
    std::atomic<int> status_ = 0;
};

int Broker::run() {
    shards_[0].post([this] { runtime::spawn(shards_[0], live()); });
    shards_.start();
    wait_for_signals();
    watch_for_stalls();
    signals_.run();
    http_services_.join();
    const bool has_hung_threads = tables_stop_.is_abandoned() || remote_stop_.is_abandoned();
    if (!has_hung_threads) tables_->join();
    shards_.stop();
    shards_.join();
    security_->finish();
    if (has_hung_threads) ::_exit(status_);
    if (tiered_) {
        tiered_->uploads.reset();
        tiered_->requests.reset();
    }
    // The default action of a late signal would change the exit code.
    stop_signals_.clear();
    for (const int number : {SIGTERM, SIGINT, SIGHUP}) ::signal(number, SIG_IGN);
    return status_;
}

void Broker::watch_for_stalls() {
    stall_timer_.expires_after(std::chrono::seconds(1));
    stall_timer_.async_wait([this](boost::system::error_code error) {
        if (error) return;
        is_serving_.with([this](bool is_serving) {
            if (is_serving) node_.check_for_stall(shards_[0].now());
        });
        watch_for_stalls();
    });
}

void Broker::wait_for_signals() {
    if (!posix::is_ignored(SIGHUP)) stop_signals_.add(SIGHUP);
    stop_signals_.async_wait([this](boost::system::error_code error, int number) {
        if (error) return;
        log::info("stopping on signal {}; another one ends at once", number);
        shards_[0].post([this] {
            stopping_ = true;
            node_.interrupt();
            stop_.notify_all();
        });
        end_on_signals(runtime::after(shards_[0].now(), posix::same_end_time));
    });
}

void Broker::end_on_signals(runtime::TimePoint from) {
    stop_signals_.async_wait([this, from](boost::system::error_code error, int number) {
        if (error) return;
        if (shards_[0].now() >= from) ::_exit(128 + number);
        end_on_signals(from);
    });
}

Task<void> Broker::live() {
    node_.on_failure([this](const Error& error) {
        log::error("the broker cannot go on: {}", error.message);
        status_ = 1;
        stopping_ = true;
        stop_.notify_all();
    });
    runtime::spawn(shards_[0], security_->run(node_, shards_[0], upkeep_.enter(), stop_, stopping_));
    runtime::spawn(shards_[0], watch_shard_loads(shards_.all(), posix::available_processors()));
    const Result<> started = co_await start();
    if (!started && !stopping_) {
        tell(fmt::format("moldau: {}", started.error().message));
        status_ = 1;
        stopping_ = true;
    }
    is_serving_.with([&](bool& is_serving) { is_serving = started.has_value(); });
    while (!stopping_) co_await stop_.wait();
    is_serving_.with([](bool& is_serving) { is_serving = false; });
    monitor_.set_phase(monitor::Phase::stopping);
    co_await http_services_.stop();
    co_await mirrors_->stop();
    co_await balancer_->stop();
    co_await tables_stop_.await(tables_->stop());
    co_await node_.leave();
    if (remote_) co_await remote_stop_.await(remote_->stop());
    co_await http_services_.stop_validation();
    co_await node_.stop_coordinating();
    const bool drained = co_await server_.stop(runtime::after(shards_[0].now(), drain_time));
    if (!drained) log::warn("some connections were cut before their requests were answered");
    const bool clean = co_await node_.stop();
    co_await runtime::run_on(shards_[0], *control_[0], [this, until = runtime::after(shards_[0].now(), drain_time)] {
        return controller_server_.stop(until);
    });
    co_await monitor_.stop();
    stop_.notify_all();
    co_await upkeep_.close();
    if (started && clean) log::info("stopped");
    if (started && !clean) {
        log::warn("the stop was not clean: the next start checks the logs");
        status_ = 1;
    }
    signals_.stop();
}

Task<Result<>> Broker::start() {
    // Before anything that may fail: it may be why.
    for (const std::string& warning : options_.warnings) log::warn("{}", warning);
    for (const std::string& note : options_.notes) log::info("{}", note);
    if (auto monitored = start_monitor(); !monitored) co_return monitored;
    if (auto started = co_await node_.start(); !started) co_return started;
    // They may hold SCRAM credentials and passwords of stores. A node that does not own them still starts.
    for (const std::string& directory : options_.node.directories())
        for (const char* name : {"__cluster_metadata-0", "bootstrap.checkpoint"})
            (void)posix::hide_from_others(runtime::join_path(directory, name));
    if (auto open = co_await open_controller(); !open) co_return open;
    if (auto joined = co_await node_.join(); !joined) co_return joined;
    if (remote_) remote_->start();
    co_await security_->refresh(node_, shards_[0]);
    // Clients find the port open as soon as the cluster sends them here. Who comes earlier waits: a client that is told
    // of a cluster without brokers may give up.
    if (auto open = listen(Role::broker); !open) co_return open;
    if (auto unfenced = co_await node_.unfence(); !unfenced) co_return unfenced;
    server_.accept();
    if (auto started = co_await http_services_.start(bound_); !started) co_return started;
    http_services_.start_validation(node_);
    if (options_.node.is_broker) mirrors_->start(http_services_.local_transport());
    if (options_.node.is_broker) balancer_->start(http_services_.local_transport());
    if (options_.node.is_broker)
        tables_->start(shards_[0], node_, http_services_.local_transport(), http_services_.own_brokers());
    if (remote_) remote_->start_backups({http_services_.local_transport()});
    monitor_.set_phase(monitor::Phase::serving);
    const auto took = std::chrono::duration_cast<std::chrono::microseconds>(shards_[0].now() - began_);
    for (const auto& [key, value] : options_.node.file) {
        const metadata::ConfigDef* def = metadata::find_broker_config(key);
        log::debug("setting {}={}", key, def == nullptr || def->sensitive() ? "(hidden)" : value);
    }
    tell(fmt::format("moldau ready on {}; data in {}; node {} of cluster {}; {:.1f} ms", bound_listeners(),
                     fmt::join(options_.node.directories(), ", "), options_.node.id, node_.cluster_id(),
                     static_cast<double>(took.count()) / 1000),
         log::Level::info);
    announce_like_kafka(options_.node.id);
    co_return Result<>{};
}

Task<Result<>> Broker::open_controller() {
    return runtime::call_on(shards_[0], *control_[0], [this] {
        Result<> open = listen(Role::controller);
        controller_server_.accept();
        return open;
    });
}

Result<> Broker::listen(Role role) {
    for (const ListenerOptions& listener : options_.listeners.all) {
        if (listener.controller != (role == Role::controller)) continue;
        const auto bound = (listener.controller ? controller_server_ : server_)
                               .listen(listener.name, listener.bind, security_->tls_of(listener.name));
        if (!bound) {
            const bool taken = bound.error().code == Errc::exists;
            return fail(bound.error().code, bound.error().message + (taken ? "; 'listeners' names another port" : ""));
        }
        bound_[listener.name] = *bound;
    }
    return {};
}

std::string Broker::bound_listeners() const {
    std::string text;
    for (const ListenerOptions& listener : options_.listeners.all)
        text += fmt::format("{}{}://{}", text.empty() ? "" : ", ", listener.name,
                            runtime::to_text(bound_.at(listener.name)));
    return text;
}

/// Before the node starts, which may take long: /readyz tells of it.
Result<> Broker::start_monitor() {
    if (!options_.http.listener) return {};
    monitor_.show_client_metrics(services_.client_metrics());
    auto bound = monitor_.listen(*options_.http.listener);
    if (bound) {
        const bool has_tls = security_->tls_of(security_->for_services().settings.http_listener) != nullptr;
        log::info("metrics on http{}://{}/metrics", has_tls ? "s" : "", runtime::to_text(*bound));
    } else if (!options_.http.is_optional) {
        return std::unexpected(std::move(bound).error().within("moldau.http.listener"));
    } else {
        log::warn("no metrics: {}; moldau.http.listener names another address", bound.error().message);
    }
    return {};
}

/// Gives three eighths of the descriptors to clients and three eighths to logs. The rest is for links between nodes,
/// files that are open for a moment, and files that are still sent from after the logs gave them back.
Result<> share_files(BrokerOptions& options) {
    constexpr std::size_t own = 64;  // of shards, listeners and the metadata log
    constexpr std::size_t least = 2 * own;
    constexpr std::size_t plenty = 10'000;
    const std::size_t all = posix::raise_file_limit();
    if (all < least)
        return fail(Errc::no_descriptors,
                    fmt::format("the system allows {} open files (ulimit -n); a broker needs at least {}", all, least));
    const std::size_t shared = all - own;
    options.node.max_open_files = shared / 8 * 3;
    options.server.max_connections = std::min(options.server.max_connections, shared / 8 * 3);
    options.server.max_node_connections = shared / 8;
    options.server.max_trial_connections = std::min(options.server.max_trial_connections, shared / 64);
    options.max_service_connections = std::min(options.max_service_connections, shared / 16);
    options.controller_server = options.server;
    // Both servers share the descriptors. The only clients of a controller are admin tools.
    if (options.node.is_broker)
        options.controller_server.max_connections = std::min(options.server.max_connections, shared / 32);
    if (all < plenty)
        options.warnings.push_back(fmt::format(
            "the system allows {} open files (ulimit -n): at most {} connections, and {} files of logs open at once",
            all, options.server.max_connections, options.node.max_open_files));
    return {};
}

}  // namespace

int run_broker(BrokerOptions options, std::unique_ptr<runtime::Disk> disk) {
    posix::give_memory_back();
    auto security = NodeSecurity::load(options);
    if (!security) {
        tell(fmt::format("moldau: {}", security.error().message));
        return static_cast<int>(cli::ExitCode::usage);
    }
    if (const Result<> shared = share_files(options); !shared) {
        log::error("the broker does not start: {}", shared.error().message);
        return 1;
    }
    auto tiered = open_tiered_storage(options, *disk, (*security)->host());
    auto tables = TableService::open(options, *disk, (*security)->host());
    if (!tables) {
        tell(fmt::format("moldau: {}", tables.error().message));
        return static_cast<int>(cli::ExitCode::usage);
    }
    return std::make_unique<Broker>(std::move(options), std::move(disk), std::move(*security), std::move(tiered),
                                    std::move(*tables))
        ->run();
}

}  // namespace moldau::app
