// A cluster in three racks loses one, gets it back, and is restarted broker by broker. All timeouts have their
// defaults, and each partition costs as much work as hundreds.

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/base/log.h>

#include "deployment.h"
#include "incidents.h"
#include "scenario.h"
#include "workload/clients.h"
#include "world/sim_shard.h"

namespace moldau::sim {
namespace {

using runtime::World;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr unsigned broker_count = 12;
constexpr unsigned rack_count = 3;
constexpr std::int32_t topic_count = 8;
constexpr std::int32_t partitions_of_topic = 24;
constexpr milliseconds session_timeout{9'000};
constexpr milliseconds longest_turn{200};

ForcedFeatures features_of_zones() {
    ForcedFeatures forced;
    for (const Feature feature : features_named("all")) forced[feature] = false;
    forced.erase(Feature::dynamic_voters);
    forced.erase(Feature::internal_listener);
    forced[Feature::separate_controllers] = true;
    return forced;
}

class ZonesRun {
 public:
    ZonesRun(const BrokerProgram& program, const RunOptions& options)
        : options_(options),
          simulation_(options.seed),
          random_(simulation_.split("configuration")),
          network_(simulation_, {}),
          features_(simulation_, features_of_zones()),
          deployment_(simulation_, network_, random_,
                      {.program = program,
                       .features = features_,
                       .brokers = broker_count,
                       .shards = options.shards,
                       .exited = [this](SimNode& node, Incarnation, Exit exit) { exited(node, exit); },
                       .racks = rack_count}),
          workload_{.simulation = simulation_,
                    .model = model_,
                    .brokers = deployment_.client_endpoints(),
                    .disk_refused = [](Model::Life) { return false; },
                    .segment_bytes = [this](Model::Life) { return deployment_.setting("log.segment.bytes"); },
                    .is_cluster = true} {
        if (options.on_trace) simulation_.on_trace(options.on_trace);
        if (options.on_log) log::set_sink([this](log::Level, std::string_view line) { tell(line); }, log::Level::debug);
        simulation_.set_work_weight(static_cast<std::int64_t>(random_.between(300, 1'000)));
        deployment_.set("broker.session.timeout.ms", session_timeout.count());
        deployment_.set("broker.heartbeat.interval.ms", 2'000);
        deployment_.set("replica.lag.time.max.ms", 30'000);
        deployment_.set("metadata.max.idle.interval.ms", 500);
        deployment_.set("metadata.log.max.record.bytes.between.snapshots", random_.between(5'000, 100'000));
        deployment_.set("replica.high.watermark.checkpoint.interval.ms", 5'000);
        deployment_.set("log.retention.check.interval.ms", 30'000);
        deployment_.set("log.cleaner.backoff.ms", 15'000);
    }
    ~ZonesRun() {
        if (options_.on_log) log::set_sink([](log::Level, std::string_view) {}, log::Level::error);
    }
    ZonesRun(const ZonesRun&) = delete;
    ZonesRun& operator=(const ZonesRun&) = delete;

    Report run() {
        for (SimNode* node : deployment_.nodes()) deployment_.start(*node);
        await_whole();
        create_topics();
        start_clients();
        simulation_.run_for(random_.duration(seconds(1), seconds(5)));
        lose_rack(random_.below(rack_count));
        for (SimNode* node : deployment_.nodes())
            if (!node->is_running()) deployment_.start(*node);
        await_whole();
        for (int i = 0; i < 3; ++i) restart(*deployment_.nodes()[random_.below(broker_count)]);
        verify();
        return report();
    }

 private:
    void tell(std::string_view line) const {
        const SimShard* shard = simulation_.current_shard();
        std::string host = "-";
        for (const SimNode* node : deployment_.nodes())
            if (shard != nullptr && node->incarnation() == shard->incarnation()) host = node->host();
        const std::chrono::duration<double> now = simulation_.now().time_since_epoch();
        options_.on_log(fmt::format("{:.6f} {} {}", now.count(), host, line));
    }

    void exited(SimNode& node, Exit exit) {
        if (exit != Exit::clean) model_.broken(node.host() + " has ended with an error");
        node.stop();
    }

    void spawn_client(const std::function<runtime::Task<>(const World&)>& act) {
        const std::string host = fmt::format("client{}", clients_.size());
        clients_.push_back(std::make_unique<SimNode>(simulation_, network_, NodeOptions{.host = host}));
        clients_.back()->start([&](const World& world) {
            runtime::spawn(world.shard(0), act(world));
            return nullptr;
        });
        ++expected_;
    }

    void create_topics() {
        std::vector<TopicPlan> topics;
        topics.reserve(topic_count);
        for (std::int32_t i = 0; i < topic_count; ++i)
            topics.push_back(
                {.name = fmt::format("topic{}", i), .partitions = partitions_of_topic, .replication_factor = 3});
        spawn_client([&](const World& world) { return sim::create_topics(workload_, world, topics, done_); });
        until("the topics are there", [this] { return done_ == expected_; });
        await_whole();
    }

    void start_clients() {
        for (std::uint32_t id = 1; id <= 6; ++id) {
            written_.push_back(
                {fmt::format("topic{}", id), static_cast<std::int32_t>(random_.below(partitions_of_topic))});
            const ProducerPlan plan{.id = id,
                                    .partitions = {written_.back()},
                                    .overtakes = random_.coin(),
                                    .in_flight = 5,
                                    .batches = 300,
                                    .longest_pause = seconds(1)};
            spawn_client([&](const World& world) { return produce(workload_, world, plan, done_); });
        }
    }

    /// Returns the active controller in its own view; null if there is none.
    SimNode* active_controller() const {
        for (SimNode* node : deployment_.nodes())
            if (const auto status = deployment_.status(*node); status && status->controller == deployment_.id_of(*node))
                return node;
        return nullptr;
    }

    /// Returns how many partitions have no running leader; `nullopt` without an active controller.
    std::optional<std::size_t> count_orphans() const {
        const SimNode* controller = active_controller();
        const auto status = controller == nullptr ? std::nullopt : deployment_.status(*controller);
        if (!status) return std::nullopt;
        std::size_t count = 0;
        for (const auto& [name, topic] : status->image->topics_by_name)
            for (const auto& [index, partition] : topic->partitions)
                if (partition.leader == no_node || !node_of(partition.leader).is_running()) ++count;
        return count;
    }

    SimNode& node_of(NodeId id) const { return *deployment_.nodes()[static_cast<std::size_t>(id.value() - 1)]; }

    void kill(SimNode& node) {
        serving_.erase(deployment_.id_of(node));
        if (&node == controller_) controller_ = nullptr;
        node.kill(SimNode::End::power_lost);
    }

    void lose_rack(std::size_t rack) {
        for (SimNode* node : deployment_.nodes())
            if (deployment_.rack_of(*node) == rack) kill(*node);
        const bool changes_controller = controller_ != nullptr && random_.coin();
        const TimePoint lost_at = simulation_.now();
        if (changes_controller) {
            const std::size_t left = random_.between(1, count_orphans().value_or(1));
            until("the fencing begins", [&] { return count_orphans().value_or(left) < left; });
            if (!model_.violation().empty()) return;
            if (count_orphans() > 0) simulation_.count("controller killed during the fencing");
            SimNode& controller = *controller_;
            kill(controller);
            deployment_.start(controller);
        }
        until("each partition has a living leader", [this] { return count_orphans() == 0; });
        // A new controller begins all sessions again.
        if (simulation_.now() - lost_at > session_timeout * 4)
            model_.broken("the new leaders came after four sessions");
        simulation_.count("rack lost");
        simulation_.run_for(random_.duration(seconds(0), seconds(10)));
    }

    void restart(SimNode& node) {
        if (!node.is_running()) return;
        serving_.erase(deployment_.id_of(node));
        deployment_.stop(node);
        until(node.host() + " has stopped", [&node] { return !node.is_running(); });
        if (count_orphans() > 0) model_.broken(node.host() + " has stopped before it handed over its partitions");
        deployment_.start(node);
        await_whole();
    }

    /// From then on, nobody may be fenced or voted out without a cause.
    void await_whole() {
        until("the cluster is whole", [this] { return deployment_.find_problem().empty(); });
        for (const SimNode* node : deployment_.brokers()) serving_.insert(deployment_.id_of(*node));
        controller_ = active_controller();
    }

    void verify() {
        until("the producers are done", [this] { return done_ == expected_; });
        std::uint32_t id = 1'000;
        for (const Model::Partition& partition : written_) {
            const ConsumerPlan plan{.id = id++, .partitions = {partition}};
            spawn_client([&](const World& world) { return sim::verify(workload_, world, plan, done_); });
        }
        until("everything is read again", [this] { return done_ == expected_; });
    }

    void check_promises() {
        const SimNode* controller = active_controller();
        if (controller_ != nullptr && controller != controller_)
            model_.broken(controller_->host() + " is no longer the active controller");
        if (const auto status = controller == nullptr ? std::nullopt : deployment_.status(*controller))
            for (const auto& [id, broker] : status->image->brokers)
                if (serving_.contains(id) && !broker.active())
                    model_.broken(fmt::format("broker {} lives, and is fenced", id));
        if (const runtime::Turn& turn = simulation_.longest_turn(); turn.cost > longest_turn)
            model_.broken(
                fmt::format("a turn took {} ms: {}", turn.cost / milliseconds(1), fmt::join(turn.names, "; ")));
    }

    /// Looks every ten milliseconds, because a look visits all partitions.
    void until(const std::string& what, const std::function<bool()>& reached) {
        const TimePoint deadline = simulation_.now() + time_to_recover;
        for (check_promises(); model_.violation().empty() && !reached(); check_promises()) {
            if (simulation_.now() > deadline)
                model_.broken(fmt::format("it did not come to pass that {}: {}", what, deployment_.find_problem()));
            simulation_.run_for(milliseconds(10));
        }
    }

    Report report() const {
        Report report{.violation = model_.violation(),
                      .features = features_.describe(),
                      .trace_hash = simulation_.trace_hash(),
                      .events = simulation_.events_run(),
                      .operations = workload_.operations,
                      .virtual_time = simulation_.now().time_since_epoch(),
                      .counters = simulation_.counters()};
        for (SimNode* node : deployment_.nodes()) report.disk_hash = mix(report.disk_hash, node->disk().state_hash());
        report.counters["records acknowledged"] = model_.records_acknowledged();
        return report;
    }

    const RunOptions& options_;
    Simulation simulation_;
    SimRandom random_;
    Network network_;
    Model model_;
    Features features_;
    Deployment deployment_;
    Workload workload_;
    std::set<NodeId> serving_;       // the brokers that must stay unfenced
    SimNode* controller_ = nullptr;  // that must stay active
    std::vector<Model::Partition> written_;
    unsigned done_ = 0;
    unsigned expected_ = 0;
    std::vector<std::unique_ptr<SimNode>> clients_;
};

class Zones final : public Scenario {
 public:
    explicit Zones(BrokerProgram program) : program_(std::move(program)) {}
    std::string_view name() const override { return "zones"; }
    Report run(const RunOptions& options) override { return ZonesRun(program_, options).run(); }

 private:
    BrokerProgram program_;
};

}  // namespace

std::unique_ptr<Scenario> zones_scenario(BrokerProgram program) {
    return std::make_unique<Zones>(std::move(program));
}

}  // namespace moldau::sim
