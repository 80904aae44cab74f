#include "real_broker.h"

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/broker/broker.h>
#include <moldau/metadata/feature_levels.h>
#include <moldau/metadata/tables.h>
#include <moldau/metrics/shard_metrics.h>
#include <moldau/protocol/writer.h>
#include <moldau/raft/format.h>

#include "tiered/store.h"

namespace moldau::sim {
namespace {

using runtime::Task;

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

runtime::World draw_spare_shards(runtime::World world) {
    if (world.shard(0).random().below(2) == 0) world.spare_shards = world.shards.size() / 2;
    return world;
}

/// Lets a shard seem busy and idle in turns of some seconds, so that connections move to spare shards and back.
void feign_load(runtime::Shard& shard, std::int64_t busy_percent) {
    constexpr runtime::Duration step = std::chrono::milliseconds(200);
    if (shard.random().below(20) == 0) busy_percent = shard.random().below(2) == 0 ? 0 : 100;
    shard.metrics().busy.add(step * busy_percent / 100);
    shard.timers().add(shard.now() + step, [&shard, busy_percent] { feign_load(shard, busy_percent); });
}

class RealBroker final : public BrokerProcess, broker::Host {
 public:
    explicit RealBroker(const BrokerStart& start)
        : first_(start.world.shard(0)),
          exited_(start.exited),
          store_(start.store),
          lake_(start.lake),
          world_(draw_spare_shards(start.world)),
          broker_(world_, start.control, options_of(start)) {
        if (world_.spare_shards > 0)
            for (runtime::Shard* shard : world_.shards) shard->post([shard] { feign_load(*shard, 0); });
        if (!start.voters.empty()) format_member(start.world.disk, start);
        if (start.has_second_directory) format_second_directory(start.world.disk, start);
        first_.post([this] { runtime::spawn(first_, live()); });
        static_cast<SimShard&>(start.control).check_regularly([this] { broker_.node().check_invariants(); });
    }

    void stop() override {
        first_.post([this] { broker_.stop(); });
    }

    std::optional<ProcessStatus> status() override {
        if (!broker_.is_serving()) return std::nullopt;
        node::Node& node = broker_.node();
        return ProcessStatus{node.view(first_).image, node.controller().leader().id, node.is_recovering()};
    }

 private:
    static node::NodeOptions node_options_of(const BrokerStart& start) {
        node::NodeOptions options;
        options.id = start.id;
        options.metadata_dir = data_directory;
        if (start.has_second_directory) options.log_dirs = {options.metadata_dir, std::string(second_directory)};
        if (const auto rack = start.settings.find("broker.rack"); rack != start.settings.end())
            options.rack = rack->second;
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
        if (start.store && start.max_pack_bytes == 0) options.file["moldau.remote.backup.interval.ms"] = "0";
        if (start.lake) options.further_features = {std::string(metadata::tables_feature)};
        options.format_if_empty = start.voters.empty();
        return options;
    }

    static broker::Options options_of(const BrokerStart& start) {
        broker::Options options{.node = node_options_of(start),
                                .mirrors = {.round_interval = std::chrono::seconds(1)},
                                .has_balancer = start.settings.contains("moldau.balance.enable"),
                                .abandons_hung_stops = false};
        for (const metadata::Endpoint& each : options.node.controller_endpoints)
            options.listeners.push_back({each.name, {each.host, each.port}, true});
        for (const metadata::Endpoint& each : options.node.advertised)
            options.listeners.push_back({each.name, {each.host, each.port}});
        const metadata::Image no_image;
        options.server.max_connections =
            metadata::ConfigView(no_image, start.id, start.settings).broker().max_connections;
        options.controller_server = options.server;
        if (StoreAccess* store = start.store.get())
            options.remote.emplace(*store, "", *store, *store, piece_bytes, start.max_pack_bytes);
        const auto reader = [last = start.world.shards.back()]() -> runtime::Shard& { return *last; };
        if (LakeAccess* lake = start.lake.get()) options.tables = {lake, lake->surroundings(), lake, 2, reader};
        return options;
    }

    void on_start_failure(const Error& error) override { log::error("the broker does not start: {}", error.message); }

    Task<> live() {
        using Cause = broker::Ending::Cause;
        const broker::Ending ending = co_await broker_.run(*this);
        exited_(ending.cause == Cause::start_failed ? Exit::not_started
                : ending.cause == Cause::failed     ? Exit::failed
                : ending.is_clean                   ? Exit::clean
                                                    : Exit::unclean);
    }

    runtime::Shard& first_;
    const std::function<void(Exit)> exited_;
    const std::shared_ptr<StoreAccess> store_;
    const std::shared_ptr<LakeAccess> lake_;
    const runtime::World world_;
    broker::Broker broker_;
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
    set("log.cleaner.threads", random.between(1, 3));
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
