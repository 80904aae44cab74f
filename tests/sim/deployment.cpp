#include "deployment.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/protocol/record_batch.h>
#include <moldau/storage/journal_bytes.h>
#include <moldau/storage/journal_format.h>

#include "../support/same_content.h"
#include "tiered/store.h"

namespace moldau::sim {
namespace {

constexpr unsigned separate_controllers = 3;
constexpr std::uint16_t client_port = 9092;
constexpr std::uint16_t controller_port = 9093;
constexpr std::uint16_t internal_port = 9094;

std::string find_replica_problem(const metadata::Image& image) {
    for (const auto& [id, broker] : image.brokers)
        if (!broker.active()) return fmt::format("broker {} is fenced or stopping", id);
    for (const auto& [name, topic] : image.topics_by_name)
        for (const auto& [index, partition] : topic->partitions)
            if (partition.leader == no_node || partition.isr.size() != partition.replicas.size())
                return fmt::format("{}-{} is led by {}, {} of {} replicas are in sync", name, index, partition.leader,
                                   partition.isr.size(), partition.replicas.size());
    return "";
}

/// Returns the end of the batches that the journal keeps for a partition; 0 without any.
std::int64_t journaled_end(SimDisk& disk, const std::string& directory) {
    const auto files = disk.list(directory);
    if (!files) return 0;
    std::set<storage::JournalToken> tokens;
    for (const runtime::DirectoryEntry& file : *files) tokens.insert(storage::token_of_marker(file.name));
    std::int64_t end = 0;
    for (const std::string_view name : storage::journal_file_names) {
        const Bytes file = disk.safe_content(runtime::parent_path(directory), name);
        storage::JournalBytes bytes(file);
        const auto content = storage::parse_journal(bytes).value_or(std::nullopt);
        if (!content) continue;
        storage::for_each_entry(bytes, *content, [&](const storage::JournalEntry& entry) -> Result<> {
            if (!tokens.contains(entry.token)) return {};
            protocol::BatchIterator batches(entry.bytes);
            for (protocol::BatchView batch; batches.next(batch);) end = std::max(end, batch.next_offset().value());
            return {};
        }).value();
    }
    return end;
}

}  // namespace

std::int64_t safe_log_end(const SimDisk& disk, std::string_view directory) {
    const Bytes content = disk.safe_content(std::string(directory), ".log");
    protocol::BatchIterator batches(content);
    std::int64_t end = 0;
    for (protocol::BatchView batch; batches.next(batch);) end = batch.next_offset().value();
    return end;
}

Deployment::Deployment(Simulation& simulation, Network& network, SimRandom& random, Plan plan)
    : simulation_(simulation),
      network_(network),
      plan_(std::move(plan)),
      random_(simulation.split(plan_.site + "deployment")),
      settings_(plan_.program.draw_settings(random)) {
    for (unsigned i = 1; i <= plan_.brokers; ++i) add_machine(fmt::format("broker{}", i), random);
    if (plan_.features.has(Feature::separate_controllers))
        for (unsigned i = 1; i <= separate_controllers; ++i)
            add_machine(fmt::format("controller{}", plan_.brokers + i), random_);
    set("min.insync.replicas", min_insync_replicas);
    set("offsets.topic.replication.factor", 3);
    set("transaction.state.log.replication.factor", 3);
    set("transaction.state.log.num.partitions", 2);
    // Batches of any size fit.
    set("log.segment.bytes", random.coin() ? random.between(20'000, 60'000) : 2'000'000);
    draw_timing(random);
    draw_limits();
    draw_distances();
    if (plan_.features.has(Feature::heavy_work))
        simulation.set_work_weight(static_cast<std::int64_t>(simulation.split("weight").between(50, 1'000)));
}

void Deployment::add_machine(const std::string& host, SimRandom& random) {
    DiskOptions disk;
    if (random.chance(200)) disk.sync.longest = std::chrono::milliseconds(20);
    const unsigned shards = plan_.shards.value_or(1 + static_cast<unsigned>(random.below(2)));
    auto node = std::make_unique<SimNode>(simulation_, network_,
                                          NodeOptions{.host = plan_.site + host, .shards = shards, .disk = disk});
    if (random.coin()) node->clock().set_drift(static_cast<std::int64_t>(random.below(100'000)) - 50'000);
    nodes_.push_back(node.get());
    machines_.push_back({.node = std::move(node)});
}

void Deployment::draw_timing(SimRandom& random) {
    set("transaction.abort.timed.out.transaction.cleanup.interval.ms", 1'000);
    // A replica that is away for longer misses the deletions: no promise covers that.
    set("log.cleaner.delete.retention.ms", 86'400'000);
    set("replica.lag.time.max.ms", random.coin() ? 30'000 : random.between(1'000, 10'000));
    set("broker.session.timeout.ms", random.coin() ? 9'000 : random.between(2'000, 9'000));
    set("broker.heartbeat.interval.ms", random.between(200, 1'000));
    if (plan_.features.has(Feature::blocked_fetches)) set("replica.lag.time.max.ms", random_.between(1'000, 4'000));
}

void Deployment::draw_limits() {
    const Features& features = plan_.features;
    // Enough for the workload's own clients.
    if (features.has(Feature::connection_limit)) set("max.connections", random_.between(100, 130));
    if (features.has(Feature::session_limit)) set("max.incremental.fetch.session.cache.slots", random_.below(6));
    if (features.has(Feature::second_disk) && random_.coin())
        set("replica.alter.log.dirs.io.max.bytes.per.second", random_.between(100'000, 1'000'000));
    // A snapshot would replace the backlog.
    if (features.has(Feature::metadata_backlog)) set("metadata.log.max.record.bytes.between.snapshots", 20 << 20);
    if (!features.has(Feature::fetch_sizes)) return;
    const auto draw_size = [this](std::string_view key, std::uint64_t smallest) {
        const std::uint64_t sizes[] = {smallest, random_.between(smallest, 20'000), 1 << 30, INT32_MAX};
        set(key, sizes[random_.below(std::size(sizes))]);
    };
    // With one batch in each round trip, a distant follower is slower than the clients.
    const std::uint64_t smallest_fetch = features.has(Feature::distance) ? 4'096 : 1;
    draw_size("replica.fetch.max.bytes", smallest_fetch);
    draw_size("replica.fetch.response.max.bytes", smallest_fetch);
    draw_size("fetch.max.bytes", std::max<std::uint64_t>(smallest_fetch, 1'024));
    // A backlog needs fetches that the link carries within their timeout.
    if (features.has(Feature::metadata_backlog)) return;
    // With less, a distant follower is slower than the leader's NoOp records.
    draw_size("controller.quorum.fetch.max.bytes", 1'024);
    draw_size("controller.quorum.fetch.snapshot.max.bytes", 1'024);
}

void Deployment::draw_distances() {
    const bool has_backlog = plan_.features.has(Feature::metadata_backlog);
    if (!has_backlog && !plan_.features.has(Feature::distance)) return;
    for (std::size_t i = 0; i < nodes_.size(); ++i)
        for (std::size_t j = 0; j < i; ++j)
            network_.set_distance(nodes_[i]->host(), nodes_[j]->host(),
                                  std::chrono::milliseconds(has_backlog ? 20 : random_.between(1, 40)));
}

std::size_t Deployment::index_of(const SimNode& node) const {
    return static_cast<std::size_t>(std::ranges::find(nodes_, &node) - nodes_.begin());
}

NodeId Deployment::id_of(const SimNode& node) const {
    return NodeId(static_cast<std::int32_t>(index_of(node)) + 1);
}

std::vector<runtime::Endpoint> Deployment::client_endpoints() const {
    std::vector<runtime::Endpoint> endpoints;
    for (const SimNode* node : brokers()) endpoints.push_back({node->host(), client_port});
    return endpoints;
}

std::uint16_t Deployment::replication_port() const {
    return plan_.features.has(Feature::internal_listener) ? internal_port : client_port;
}

void Deployment::start(SimNode& node) {
    Machine& machine = machines_[index_of(node)];
    std::map<NodeId, runtime::Endpoint> voters;
    for (const SimNode* voter : nodes_)
        if (is_controller(*voter)) voters.emplace(id_of(*voter), runtime::Endpoint{voter->host(), controller_port});
    metadata::Properties settings = settings_;
    settings["node.id"] = fmt::format("{}", id_of(node));
    if (plan_.racks > 0) settings["broker.rack"] = fmt::format("rack{}", rack_of(node));
    if (is_broker(node) != is_controller(node)) settings["process.roles"] = is_broker(node) ? "broker" : "controller";
    if (plan_.features.has(Feature::deleted_quorum_state) && random_.chance(800)) delete_quorum_state(node.disk());
    node.start([&](const runtime::World& world) {
        const auto exited = [this, &node, life = node.incarnation()](Exit exit) {
            simulation_.run_next([this, &node, life, exit] {
                if (node.incarnation() == life) plan_.exited(node, life, exit);
            });
        };
        auto process = plan_.program.start(
            {.world = world,
             .control = node.control_shard(),
             .endpoint = {node.host(), client_port},
             .settings = settings,
             .exited = exited,
             .id = id_of(node),
             .voters = voters,
             .has_dynamic_voters = plan_.features.has(Feature::dynamic_voters),
             .is_broker = is_broker(node),
             .internal_port = replication_port() == internal_port ? std::optional(internal_port) : std::nullopt,
             .replaced_volumes = machine.replaced_volumes,
             .has_second_directory = is_broker(node) && plan_.features.has(Feature::second_disk),
             .store = store_ != nullptr && is_broker(node) ? store_->connect(node.incarnation()) : nullptr});
        machine.process = process.get();
        return process;
    });
}

void Deployment::delete_quorum_state(SimDisk& disk) {
    if (disk.remove(runtime::join_path(metadata_directory, "quorum-state"))) simulation_.count("quorum-state deleted");
}

void Deployment::replace_volume(SimNode& node, const SimDisk::Content& content) {
    Machine& machine = machines_[index_of(node)];
    ++machine.replaced_volumes;
    for (const std::string& file : node.disk().files()) {
        const std::string directory = runtime::parent_path(file);
        if (file.ends_with(".log")) machine.replaced_ends[directory] = written_end(node, directory);
    }
    node.disk().set_capacity(DiskOptions().capacity_bytes);
    node.disk().replace(content);
}

void Deployment::replace_second_disk(SimNode& node) {
    SimDisk::Content content = node.disk().content();
    std::erase_if(content, [](const auto& file) { return file.first.starts_with(second_directory); });
    replace_volume(node, content);
}

std::int64_t Deployment::written_end(SimNode& node, const std::string& directory) const {
    const auto& ends = machines_[index_of(node)].replaced_ends;
    const auto replaced = ends.find(directory);
    return std::max({safe_log_end(node.disk(), directory), journaled_end(node.disk(), directory),
                     replaced == ends.end() ? 0 : replaced->second});
}

std::optional<ProcessStatus> Deployment::status(const SimNode& node) const {
    return node.is_running() ? machines_[index_of(node)].process->status() : std::nullopt;
}

std::string Deployment::find_problem() const {
    std::optional<ProcessStatus> first;
    for (SimNode* node : nodes_) {
        const std::optional<ProcessStatus> own = status(*node);
        if (!own) return node->host() + " does not serve";
        if (own->controller == no_node) return node->host() + " knows no controller";
        if (own->is_recovering) return node->host() + " has not recovered its metadata log";
        if (!first) first = own;
        if (own->controller != first->controller || !metadata::same_content(*own->image, *first->image))
            return fmt::format("{} and {} differ in their metadata", nodes_.front()->host(), node->host());
    }
    MOLDAU_ASSERT(first.has_value());
    return find_replica_problem(*first->image);
}

}  // namespace moldau::sim
