#include "real_broker.h"

#include <array>

#include <fmt/format.h>

#include <moldau/api/api_service.h>
#include <moldau/balance/balancer.h>
#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/metadata/feature_levels.h>
#include <moldau/metadata/tables.h>
#include <moldau/mirror/mirrors.h>
#include <moldau/net/server.h>
#include <moldau/node/node.h>
#include <moldau/protocol/writer.h>
#include <moldau/raft/format.h>
#include <moldau/remote/remote_storage.h>
#include <moldau/tables/tables.h>

#include "tiered/store.h"

namespace moldau::sim {
namespace {

using runtime::Task;

constexpr runtime::Duration drain_time = std::chrono::seconds(5);
constexpr std::uint16_t controller_port = 9093;
/// Several make a segment, and some batches are larger.
constexpr std::size_t piece_bytes = 6'000;
constexpr std::string_view cluster_id = "4L6g3nShT-eMCtK--X86sw";

DirectoryId directory_id_of(NodeId id, std::uint64_t volume) {
    return Uuid::from_halves(id.value() + 1, 0x6d6f6c646175 + volume);
}

raft::VoterSet initial_controllers(const BrokerStart& start) {
    std::vector<raft::Voter> voters;
    voters.reserve(start.voters.size());
    for (const auto& [id, endpoint] : start.voters)
        voters.push_back(
            {.key = {id, directory_id_of(id, 0)}, .endpoints = {{"CONTROLLER", endpoint.host, endpoint.port}}});
    return raft::VoterSet(std::move(voters));
}

/// Does what `moldau storage format --ignore-formatted` does before each start of a container. An initial controller
/// gets the same directory id each time, any other node a new one.
void format_member(runtime::Disk& disk, const BrokerStart& start) {
    const bool is_initial = start.has_dynamic_voters && start.is_controller();
    const std::string directory(data_directory);
    if (disk.exists(runtime::join_path(directory, "meta.properties")).value_or(false)) return;
    raft::FormatOptions options{.cluster_id = std::string(cluster_id),
                                .node_id = start.id,
                                .directory_id = directory_id_of(start.id, is_initial ? 0 : start.replaced_volumes),
                                .voters = is_initial ? initial_controllers(start) : raft::VoterSet(),
                                .bootstrap_records = {},
                                .now = Timestamp(0)};
    for (const auto& [record, version] : metadata::bootstrap_records()) {
        protocol::Writer writer;
        protocol::encode_metadata_record(record, version, writer);
        options.bootstrap_records.push_back(writer.take());
    }
    bool written = disk.create_directories(directory).has_value() && disk.sync_directory("/").has_value();
    for (const raft::FileToWrite& file : raft::format_plan(options))
        written = written && runtime::write_below(disk, directory, file.path, file.content).has_value();
    MOLDAU_ASSERT(written);
}

void format_second_directory(runtime::Disk& disk, const BrokerStart& start) {
    constexpr std::uint64_t first_number = 1'000'000;
    const std::string directory(second_directory);
    if (disk.exists(runtime::join_path(directory, "meta.properties")).value_or(false)) return;
    const raft::FileToWrite file = raft::meta_properties(
        std::string(cluster_id), start.id, directory_id_of(start.id, first_number + start.replaced_volumes), Timestamp(0));
    const bool written = disk.create_directories(directory) && disk.sync_directory("/") &&
                         runtime::write_below(disk, directory, file.path, file.content);
    MOLDAU_ASSERT(written);
}

class RealBroker final : public BrokerProcess {
 public:
    explicit RealBroker(const BrokerStart& start)
        : world_(start.world),
          endpoint_(start.endpoint),
          exited_(start.exited),
          node_(world_, options_of(start), &start.control),
          services_(node_, world_.shards, authorizer_),
          server_(world_, services(), server_options()),
          control_{&start.control},
          controller_services_(node_, control_, authorizer_),
          controller_server_({world_.disk, world_.transport, control_}, {&controller_services_.on_shard(0)},
                             server_options()),
          mirrors_(mirror::make_mirrors(world_, node_, {.round_interval = std::chrono::seconds(1)})),
          store_(start.store),
          writes_backups_(start.max_pack_bytes > 0),
          lake_(start.lake),
          stop_(world_.shard(0)) {
        if (store_)
            remote_ = remote::make_remote_storage(world_, node_,
                                                  {*store_, "", *store_, *store_, piece_bytes, start.max_pack_bytes});
        if (!start.voters.empty()) format_member(world_.disk, start);
        if (start.has_second_directory) format_second_directory(world_.disk, start);
        world_.shard(0).post([this] { runtime::spawn(world_.shard(0), live(*this)); });
        static_cast<SimShard&>(start.control).check_regularly([this] { node_.check_invariants(); });
    }

    void stop() override {
        world_.shard(0).post([this] { begin_stop(); });
    }

    std::optional<ProcessStatus> status() override {
        if (!serving_ || stopping_) return std::nullopt;
        return ProcessStatus{node_.view(world_.shard(0)).image, node_.controller().leader().id, node_.is_recovering()};
    }

 private:
    static node::NodeOptions options_of(const BrokerStart& start) {
        node::NodeOptions options;
        options.id = start.id;
        options.metadata_dir = data_directory;
        if (start.has_second_directory) options.log_dirs = {options.metadata_dir, std::string(second_directory)};
        options.is_broker = start.is_broker;
        options.is_controller = start.is_controller();
        if (options.is_broker) options.advertised = {{"PLAINTEXT", start.endpoint.host, start.endpoint.port, 0}};
        if (options.is_broker && start.internal_port) {
            options.advertised.push_back({"INTERNAL", start.endpoint.host, *start.internal_port, 0});
            options.inter_broker_listener = "INTERNAL";
        }
        if (options.is_controller)
            options.controller_endpoints = {{"CONTROLLER", start.endpoint.host, controller_port, 0}};
        for (const auto& [id, endpoint] : start.voters) {
            const metadata::Endpoint voter{"CONTROLLER", endpoint.host, endpoint.port, 0};
            if (start.has_dynamic_voters) {
                options.bootstrap_servers.push_back(voter);
            } else {
                options.static_voters.emplace(id, voter);
            }
        }
        options.file = start.settings;
        if (start.lake) options.further_features.emplace_back(metadata::tables_feature);
        options.format_if_empty = start.voters.empty();
        return options;
    }

    net::ServerOptions server_options() const {
        const metadata::Image no_image;
        return {.max_connections = static_cast<std::size_t>(node_.config(no_image).broker().max_connections)};
    }

    std::vector<net::Service*> services() {
        std::vector<net::Service*> all;
        all.reserve(world_.shards.size());
        for (unsigned i = 0; i < world_.shards.size(); ++i) all.push_back(&services_.on_shard(i));
        return all;
    }

    void begin_stop() {
        stopping_ = true;
        node_.interrupt();
        stop_.notify_all();
    }

    Task<Result<>> open_controller() {
        return runtime::call_on(world_.shard(0), *control_[0], [this]() -> Result<> {
            if (!node_.options().is_controller) return {};
            const auto bound = controller_server_.listen("CONTROLLER", {endpoint_.host, controller_port});
            if (!bound) return std::unexpected(bound.error());
            controller_server_.accept();
            return {};
        });
    }

    Task<Result<>> start() {
        if (auto started = co_await node_.start(); !started) co_return started;
        if (auto open = co_await open_controller(); !open) co_return open;
        if (auto joined = co_await node_.join(); !joined) co_return joined;
        if (remote_) remote_->start();
        for (const metadata::Endpoint& listener : node_.options().advertised)
            if (auto bound = server_.listen(listener.name, {listener.host, listener.port}); !bound)
                co_return std::unexpected(std::move(bound).error());
        if (auto unfenced = co_await node_.unfence(); !unfenced) co_return unfenced;
        server_.accept();
        if (writes_backups_) remote_->start_backups({world_.transport});
        if (node_.options().is_broker) mirrors_->start(world_.transport);
        if (node_.options().is_broker && node_.options().file.contains("moldau.balance.enable"))
            balancer_->start(world_.transport);
        if (lake_ && node_.options().is_broker) start_tables();
        serving_ = true;
        co_return Result<>{};
    }

    void start_tables() {
        const auto reader = [this]() -> runtime::Shard& { return *world_.shards.back(); };
        tables_ = tables::start_tables(
            world_.shard(0), node_,
            {lake_.get(), lake_->surroundings(), lake_.get(), 2, reader, world_.transport, {endpoint_, {}}});
    }

    static Task<> live(RealBroker& self) {
        self.node_.on_failure([&self](const Error& error) {
            log::error("the broker cannot go on: {}", error.message);
            self.failed_ = true;
            self.begin_stop();
        });
        if (const Result<> started = co_await self.start(); !started && !self.stopping_) {
            log::error("the broker does not start: {}", started.error().message);
            self.started_ = false;
            self.stopping_ = true;
        }
        while (!self.stopping_) co_await self.stop_.wait();
        co_await self.mirrors_->stop();
        co_await self.balancer_->stop();
        if (self.tables_) co_await self.tables_->stop();
        co_await self.node_.leave();
        if (self.remote_) co_await self.remote_->stop();
        co_await self.node_.stop_coordinating();
        co_await self.server_.stop(runtime::after(self.world_.shard(0).now(), drain_time));
        const bool clean = co_await self.node_.stop();
        runtime::Shard& first = self.world_.shard(0);
        co_await runtime::run_on(first, *self.control_[0], [&self, until = runtime::after(first.now(), drain_time)] {
            return self.controller_server_.stop(until);
        });
        self.exited_(!self.started_ ? Exit::not_started
                     : self.failed_ ? Exit::failed
                     : clean        ? Exit::clean
                                    : Exit::unclean);
    }

    runtime::World world_;
    const runtime::Endpoint endpoint_;
    std::function<void(Exit)> exited_;
    api::AllowAll authorizer_;
    node::Node node_;
    api::ApiServices services_;
    net::Server server_;
    const std::array<runtime::Shard*, 1> control_;
    api::ApiServices controller_services_;
    net::Server controller_server_;
    std::unique_ptr<mirror::Mirrors> mirrors_;
    std::shared_ptr<StoreAccess> store_;
    const bool writes_backups_;
    std::unique_ptr<remote::RemoteStorage> remote_;
    std::unique_ptr<balance::Balancer> balancer_ = balance::make_balancer(world_.shard(0), node_);
    std::shared_ptr<LakeAccess> lake_;
    std::unique_ptr<tables::Tables> tables_;
    runtime::Signal stop_;
    bool serving_ = false;
    bool stopping_ = false;
    bool failed_ = false;
    bool started_ = true;
};

}  // namespace

metadata::Properties draw_settings(SimRandom& random) {
    metadata::Properties settings{{"node.id", "1"},
                                  {"process.roles", "broker,controller"},
                                  {"controller.listener.names", "CONTROLLER"},
                                  {"log.dirs", std::string(data_directory)},
                                  {"log.retention.ms", "-1"},
                                  {"moldau.durability", "disk"}};
    const auto set = [&](std::string_view key, std::uint64_t value) {
        settings[std::string(key)] = std::to_string(value);
    };
    set("log.segment.bytes", random.coin() ? random.between(4'000, 20'000) : random.between(20'000, 2'000'000));
    set("log.index.interval.bytes", random.coin() ? random.between(1, 500) : 4096);
    set("log.index.size.max.bytes", random.chance(200) ? 120 : 10'485'760);
    // Also what closes the segments of __consumer_offsets, so that they are compacted.
    if (random.chance(400)) set("log.roll.ms", random.between(200, 5'000));
    set("log.cleaner.backoff.ms", random.between(10, 2'000));
    set("log.cleaner.delete.retention.ms", random.coin() ? 0 : random.between(1, 5'000));
    settings["log.cleaner.min.cleanable.ratio"] = random.coin() ? "0" : "0.3";
    set("metadata.log.max.record.bytes.between.snapshots", random.coin() ? random.between(200, 3'000) : 20'971'520);
    set("replica.high.watermark.checkpoint.interval.ms", random.between(100, 5'000));
    set("log.retention.check.interval.ms", random.between(100, 5'000));
    set("log.initial.task.delay.ms", random.between(10, 2'000));
    settings["offsets.topic.replication.factor"] = "1";
    set("offsets.topic.num.partitions", random.between(1, 3));
    set("offsets.retention.check.interval.ms", random.between(100, 5'000));
    set("group.min.session.timeout.ms", 1);
    set("group.initial.rebalance.delay.ms", random.coin() ? 0 : random.between(1, 500));
    set("metadata.max.idle.interval.ms", random.coin() ? 500 : random.between(20, 500));
    // Mostly so small that it is reused and overflows.
    if (random.chance(850)) set("moldau.journal.bytes", random.chance(150) ? 0 : random.between(2'000, 100'000));
    if (random.chance(500)) settings["moldau.replica.fetch.ahead"] = "always";
    return settings;
}

std::shared_ptr<BrokerProcess> start_real_broker(const BrokerStart& start) {
    return std::make_shared<RealBroker>(start);
}

}  // namespace moldau::sim
