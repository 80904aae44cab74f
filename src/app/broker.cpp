#include "broker.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <memory>
#include <signal.h>
#include <unistd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fmt/ranges.h>

#include <moldau/base/log.h>
#include <moldau/broker/broker.h>
#include <moldau/cli/exit_code.h>
#include <moldau/config/config_def.h>
#include <moldau/monitor/monitor.h>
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
#include "table_service.h"
#include "tiered_storage.h"

namespace moldau::app {
namespace {

using runtime::Task;

/// The process around a broker: its threads, signals, files and HTTP services. Parts are torn down in reverse order.
class Process final : broker::Host {
 public:
    Process(BrokerOptions options, std::unique_ptr<runtime::Disk> disk, std::unique_ptr<NodeSecurity> security,
            std::unique_ptr<TieredStorage> tiered, std::unique_ptr<TableService> tables)
        : options_(std::move(options)),
          security_(std::move(security)),
          shards_({.count = shard_count(options_.shards, processors_) + spare_shard_count(options_.shards, processors_),
                   .with_control = true}),
          disk_(std::move(disk)),
          transport_(options_.sockets),
          world_{*disk_, transport_, shards_.all(), spare_shard_count(options_.shards, processors_)},
          tiered_(std::move(tiered)),
          tables_(std::move(tables)),
          broker_(world_, shards_.control(), broker_options()),
          monitor_(world_, shards_.control(), broker_.node(), security_->for_monitor(broker_.apis())),
          http_services_(options_, *security_, broker_, shards_.all()) {
        monitor_.add_metrics([this] { return further_metrics(); });
    }

    int run();

 private:
    Task<std::string> further_metrics() {
        const std::string text = co_await http_services_.metrics();
        co_return text + co_await broker_.metrics();
    }

    broker::Options broker_options();
    Task<void> live();

    Result<> before_start() override;
    void on_directories_open() override;
    Task<void> before_listening() override { return security_->refresh(broker_.node(), shards_[0]); }
    Task<Result<>> on_accepting() override;
    void on_ready() override;
    void on_start_failure(const Error& error) override { tell(fmt::format("moldau: {}", error.message)); }
    Task<void> before_stop() override;
    Task<void> after_leaving() override { return http_services_.stop_validation(); }

    Result<> start_monitor();
    std::string bound_listeners() const;
    /// On the main thread, which no disk can block.
    void watch_for_stalls();
    void wait_for_signals();
    /// Another signal means it.
    void end_on_signals(runtime::TimePoint from);

    BrokerOptions options_;
    std::unique_ptr<NodeSecurity> security_;
    const unsigned processors_ = posix::available_processors();
    posix::Shards shards_;
    std::unique_ptr<runtime::Disk> disk_;
    posix::PosixTransport transport_;
    runtime::World world_;
    std::unique_ptr<TieredStorage> tiered_;  ///< null without tiered storage
    std::unique_ptr<TableService> tables_;
    broker::Broker broker_;
    monitor::Monitor monitor_;
    Services http_services_;

    const runtime::TimePoint began_ = shards_[0].now();
    boost::asio::io_context signals_{1};
    boost::asio::signal_set stop_signals_{signals_, SIGTERM, SIGINT};
    boost::asio::steady_timer stall_timer_{signals_};
    runtime::Guarded<bool> is_serving_{};
    runtime::Signal stop_{shards_[0]};
    runtime::Gate upkeep_{shards_[0]};
    bool stopping_ = false;  // on the first shard
    std::atomic<bool> has_hung_threads_ = false;
    std::atomic<int> status_ = 0;
};

broker::Options Process::broker_options() {
    broker::Options options{
        .node = options_.node,
        .server = options_.server,
        .controller_server = options_.controller_server,
        .security = &security_->for_services(),
        .mirrors = mirror_options(options_.node.file, security_->host(), security_->for_services().workers),
        .tables = tables_->make_options()};
    for (const ListenerOptions& each : options_.listeners.all)
        options.listeners.push_back({each.name, each.bind, each.controller, security_->tls_of(each.name)});
    if (tiered_) options.remote.emplace(tiered_->options());
    return options;
}

int Process::run() {
    shards_[0].post([this] { runtime::spawn(shards_[0], live()); });
    shards_.start();
    wait_for_signals();
    watch_for_stalls();
    signals_.run();
    http_services_.join();
    if (!has_hung_threads_) tables_->join();
    shards_.stop();
    shards_.join();
    security_->finish();
    if (has_hung_threads_) ::_exit(status_);
    if (tiered_) {
        tiered_->uploads.reset();
        tiered_->requests.reset();
    }
    // The default action of a late signal would change the exit code.
    stop_signals_.clear();
    for (const int number : {SIGTERM, SIGINT, SIGHUP}) ::signal(number, SIG_IGN);
    return status_;
}

void Process::watch_for_stalls() {
    stall_timer_.expires_after(std::chrono::seconds(1));
    stall_timer_.async_wait([this](boost::system::error_code error) {
        if (error) return;
        is_serving_.with([this](bool is_serving) {
            if (is_serving) broker_.node().check_for_stall(shards_[0].now());
        });
        watch_for_stalls();
    });
}

void Process::wait_for_signals() {
    if (!posix::is_ignored(SIGHUP)) stop_signals_.add(SIGHUP);
    stop_signals_.async_wait([this](boost::system::error_code error, int number) {
        if (error) return;
        log::info("stopping on signal {}; a second signal ends the process at once", number);
        shards_[0].post([this] { broker_.stop(); });
        end_on_signals(runtime::after(shards_[0].now(), posix::same_end_time));
    });
}

void Process::end_on_signals(runtime::TimePoint from) {
    stop_signals_.async_wait([this, from](boost::system::error_code error, int number) {
        if (error) return;
        if (shards_[0].now() >= from) ::_exit(128 + number);
        end_on_signals(from);
    });
}

Task<void> Process::live() {
    runtime::spawn(shards_[0], security_->run(broker_.node(), shards_[0], upkeep_.enter(), stop_, stopping_));
    runtime::spawn(shards_[0], watch_shard_loads(world_.shards, world_.spare_shards, processors_));
    const broker::Ending ending = co_await broker_.run(*this);
    co_await monitor_.stop();
    stop_.notify_all();
    co_await upkeep_.close();
    const bool is_unclean = ending.was_ready && !ending.is_clean;
    if (ending.was_ready && ending.is_clean) log::info("stopped");
    if (is_unclean) log::warn("the stop was not clean: the next start checks the logs");
    status_ = is_unclean || ending.cause != broker::Ending::Cause::asked ? 1 : 0;
    has_hung_threads_ = ending.has_hung_threads;
    signals_.stop();
}

Result<> Process::before_start() {
    // Before anything that may fail: it may be why.
    for (const std::string& warning : options_.warnings) log::warn("{}", warning);
    for (const std::string& note : options_.notes) log::info("{}", note);
    log::info("shards: {} for partitions, {} more for connections (moldau.shards)", world_.partition_shards().size(),
              world_.spare_shards);
    return start_monitor();
}

void Process::on_directories_open() {
    // Apache Kafka and earlier versions have left their files readable for everybody.
    for (const std::string& directory : options_.node.directories()) posix::hide_from_others(directory);
}

Task<Result<>> Process::on_accepting() {
    const Result<> started = co_await http_services_.start();
    if (started) http_services_.start_validation(broker_.node());
    co_return started;
}

void Process::on_ready() {
    monitor_.set_phase(monitor::Phase::serving);
    const auto took = std::chrono::duration_cast<std::chrono::microseconds>(shards_[0].now() - began_);
    for (const auto& [key, value] : options_.node.file) {
        const metadata::ConfigDef* def = metadata::find_broker_config(key);
        log::debug("setting {}={}", key, def == nullptr || def->sensitive() ? "(hidden)" : value);
    }
    tell(fmt::format("moldau ready on {}; data in {}; node {} of cluster {}; {:.1f} ms", bound_listeners(),
                     fmt::join(options_.node.directories(), ", "), options_.node.id, broker_.node().cluster_id(),
                     static_cast<double>(took.count()) / 1000),
         log::Level::info);
    announce_like_kafka(options_.node.id);
    is_serving_.with([](bool& is_serving) { is_serving = true; });
}

Task<void> Process::before_stop() {
    stopping_ = true;
    stop_.notify_all();
    is_serving_.with([](bool& is_serving) { is_serving = false; });
    monitor_.set_phase(monitor::Phase::stopping);
    return http_services_.stop();
}

std::string Process::bound_listeners() const {
    std::string text;
    for (const ListenerOptions& listener : options_.listeners.all)
        text += fmt::format("{}{}://{}", text.empty() ? "" : ", ", listener.name,
                            runtime::to_text(broker_.bound(listener.name)));
    return text;
}

/// Before the node starts, which may take long: /readyz tells of it.
Result<> Process::start_monitor() {
    if (!options_.http.listener) return {};
    monitor_.show_client_metrics(broker_.apis().client_metrics());
    auto bound = monitor_.listen(*options_.http.listener);
    if (bound) {
        const bool has_tls = security_->tls_of(security_->for_services().settings.http_listener) != nullptr;
        log::info("metrics on http{}://{}/metrics", has_tls ? "s" : "", runtime::to_text(*bound));
    } else if (!options_.http.is_optional) {
        return std::unexpected(std::move(bound).error().within("moldau.http.listener"));
    } else {
        log::warn("no metrics: {}; to serve them, set moldau.http.listener to another address", bound.error().message);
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
    return std::make_unique<Process>(std::move(options), std::move(disk), std::move(*security), std::move(tiered),
                                     std::move(*tables))
        ->run();
}

}  // namespace moldau::app
