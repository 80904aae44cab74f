// A cluster with a store and backups, under an operator who makes mistakes and undoes them (docs/internals/testing.md).

#include "../scenario.h"

#include <moldau/base/log.h>

#include "incidents.h"
#include "lake.h"
#include "stage.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

/// With backups, the operator causes all faults itself.
ForcedFeatures absent_features(OperatorPlay play) {
    ForcedFeatures forced;
    for (const Feature feature : features_named(play == OperatorPlay::tables ? "deployment" : "all"))
        forced[feature] = false;
    if (play == OperatorPlay::tables) forced.erase(Feature::cut_off);
    return forced;
}

class OperatorRun {
 public:
    OperatorRun(const BrokerProgram& program, const RunOptions& options, OperatorPlay play)
        : options_(options), play_(play), simulation_(options.seed), program_(program) {
        if (play == OperatorPlay::tables) stage_.lake = &lake_.emplace(simulation_);
        program_.start = [this, start = program.start](BrokerStart broker) {
            const Incarnation process = static_cast<SimShard&>(broker.control).incarnation();
            broker.store = store_.connect(process);
            broker.max_pack_bytes = lake_ ? 0 : max_pack_bytes_;
            if (lake_) broker.lake = lake_->connect(process);
            return start(broker);
        };
        if (options.on_trace) simulation_.on_trace(options.on_trace);
        if (options.on_log) log::set_sink([this](log::Level, std::string_view line) { show(line); }, log::Level::debug);
    }
    ~OperatorRun() {
        if (options_.on_log) log::set_sink([](log::Level, std::string_view) {}, log::Level::error);
    }
    OperatorRun(const OperatorRun&) = delete;
    OperatorRun& operator=(const OperatorRun&) = delete;

    Report run() {
        stage_.ledger.backs_up_by_default = random_.chance(300);
        stage_.ledger.delay_ms = random_.chance(150) ? 0 : static_cast<std::int64_t>(random_.between(3'000, 40'000));
        start_cluster("old-");
        for (const auto act : {lake_ ? operate_tables : operate, write_records, write_in_transactions}) add_client(act);
        while (!stage_.is_done && model_.violation().empty()) {
            if (simulation_.now() >= stage_.step_began + time_to_recover) model_.broken("the step does not end");
            simulation_.run_until([this] { return !model_.violation().empty(); }, simulation_.now() + 250ms,
                                  most_events_of_cluster);
            stage_.ledger.age(stage_.now());
        }
        if (restorer_.is_running()) restorer_.stop();
        return report();
    }

 private:
    struct Cluster {
        Cluster(OperatorRun& run, const std::string& site)
            : deployment(
                  run.simulation_, run.network_, run.random_,
                  {.program = run.program_,
                   .features = run.features_,
                   .brokers = 3,
                   .shards = run.options_.shards,
                   .exited = [this](SimNode& node, Incarnation life, Exit exit) { faults.exited(node, life, exit); },
                   .site = site}),
              faults(run.simulation_, run.network_, run.model_, deployment, run.features_) {}

        Deployment deployment;
        ClusterFaults faults;
    };

    void start_cluster(const std::string& site) {
        Cluster& cluster = *clusters_.emplace_back(std::make_unique<Cluster>(*this, site));
        Deployment& deployment = cluster.deployment;
        stage_.deployment = &deployment;
        stage_.faults = &cluster.faults;
        deployment.set_text("auto.create.topics.enable", "false");
        deployment.set("broker.session.timeout.ms", random_.between(2'000, 4'000));
        deployment.set("log.segment.bytes", 2'000'000);
        deployment.set("log.cleaner.backoff.ms", random_.between(200, 2'000));
        deployment.set("metadata.max.idle.interval.ms", 500);
        deployment.set_text("remote.log.storage.system.enable", "true");
        deployment.set_text("follower.fetch.last.tiered.offset.enable", random_.coin() ? "true" : "false");
        deployment.set("remote.log.manager.task.interval.ms", random_.between(200, 2'000));
        deployment.set("rlmm.config.remote.log.metadata.topic.num.partitions", random_.between(1, 2));
        deployment.set("rlmm.config.remote.log.metadata.topic.replication.factor", 3);
        deployment.set("moldau.remote.backup.interval.ms", random_.between(400, 3'000));
        deployment.set_text("moldau.remote.backup.records", stage_.ledger.backs_up_by_default ? "true" : "false");
        deployment.set("moldau.remote.delete.delay.ms", static_cast<std::uint64_t>(stage_.ledger.delay_ms));
        for (SimNode* node : deployment.nodes()) {
            // The ledger compares the times of all machines.
            node->clock().set_drift(0);
            deployment.start(*node);
        }
    }

    void replace_cluster() {
        for (SimNode* node : stage_.deployment->nodes()) {
            stage_.faults->hold(*node);
            stage_.faults->kill(*node, SimNode::End::power_lost);
        }
        start_cluster("new-");
    }

    void add_client(runtime::Task<> (*act)(Stage&, runtime::World)) {
        const std::string host = fmt::format("client{}", clients_.size());
        clients_.push_back(std::make_unique<SimNode>(simulation_, network_, NodeOptions{.host = host}));
        clients_.back()->start([&](const runtime::World& world) {
            runtime::spawn(world.shard(0), act(stage_, world));
            return nullptr;
        });
    }

    void show(std::string_view line) const {
        const SimShard* shard = simulation_.current_shard();
        std::string host = "-";
        for (const auto& cluster : clusters_)
            for (const SimNode* node : cluster->deployment.nodes())
                if (shard != nullptr && node->incarnation() == shard->incarnation()) host = node->host();
        options_.on_log(fmt::format(
            "{:.6f} {} {}", std::chrono::duration<double>(simulation_.now().time_since_epoch()).count(), host, line));
    }

    Report report() {
        Report report{.violation = model_.violation(),
                      .features = "",
                      .trace_hash = simulation_.trace_hash(),
                      .events = simulation_.events_run(),
                      .operations = stage_.operations,
                      .virtual_time = simulation_.now().time_since_epoch(),
                      .counters = simulation_.counters()};
        if (!report.violation.empty()) report.violation += "; the operator is at " + stage_.activity;
        std::erase_if(report.counters, [](const auto& each) { return each.second == 0; });
        for (SimNode* node : stage_.deployment->nodes())
            report.disk_hash = mix(report.disk_hash, node->disk().state_hash());
        return report;
    }

    const RunOptions& options_;
    const OperatorPlay play_;
    Simulation simulation_;
    BrokerProgram program_;
    SimRandom random_ = simulation_.split("configuration");
    const std::size_t max_pack_bytes_ =
        random_.coin() ? random_.between(2'000, 8'000) : random_.between(8'000, 100'000);
    Network network_{simulation_, {}};
    Model model_;
    Features features_{simulation_, absent_features(play_)};
    PlainStore store_{simulation_};
    std::optional<SimLake> lake_;
    std::vector<std::unique_ptr<Cluster>> clusters_;
    SimNode restorer_{simulation_, network_, NodeOptions{.host = "restorer"}};
    Stage stage_{simulation_, model_, store_, restorer_, [this] { replace_cluster(); }};
    std::vector<std::unique_ptr<SimNode>> clients_;
};

class OperatorScenario final : public Scenario {
 public:
    OperatorScenario(BrokerProgram program, OperatorPlay play) : program_(std::move(program)), play_(play) {}
    std::string_view name() const override { return "operator"; }
    Report run(const RunOptions& options) override { return OperatorRun(program_, options, play_).run(); }

 private:
    BrokerProgram program_;
    OperatorPlay play_;
};

}  // namespace

std::unique_ptr<Scenario> operator_scenario(BrokerProgram program, OperatorPlay play) {
    return std::make_unique<OperatorScenario>(std::move(program), play);
}

}  // namespace moldau::sim
