// Several clusters on one store, under an operator with second thoughts (docs/internals/testing.md).

#include "../scenario.h"

#include <moldau/base/log.h>

#include "grounds.h"
#include "incidents.h"

namespace moldau::sim {
namespace {

ForcedFeatures without_features() {
    ForcedFeatures forced;
    for (const Feature feature : features_named("all")) forced[feature] = false;
    return forced;
}

Report report_of(Grounds& grounds) {
    const Simulation& simulation = grounds.simulation;
    Report report{.violation = grounds.model.violation(),
                  .features = "",
                  .trace_hash = simulation.trace_hash(),
                  .events = simulation.events_run(),
                  .operations = grounds.operations,
                  .virtual_time = simulation.now().time_since_epoch(),
                  .counters = simulation.counters()};
    if (!report.violation.empty()) report.violation += "; the operator is at " + grounds.activity;
    std::erase_if(report.counters, [](const auto& each) { return each.second == 0; });
    return report;
}

class DisasterScenario final : public Scenario {
 public:
    explicit DisasterScenario(BrokerProgram program) : program_(std::move(program)) {}
    std::string_view name() const override { return "disasters"; }

    Report run(const RunOptions& options) override {
        Grounds grounds(program_, options);
        Simulation& simulation = grounds.simulation;
        if (options.on_trace) simulation.on_trace(options.on_trace);
        const auto show = [&](log::Level, std::string_view line) {
            options.on_log(fmt::format("{:.6f} {} {}",
                                       std::chrono::duration<double>(simulation.now().time_since_epoch()).count(),
                                       grounds.host_of(simulation.current_shard()), line));
        };
        if (options.on_log) log::set_sink(show, log::Level::debug);
        SimNode desk(simulation, grounds.network, NodeOptions{.host = "operator"});
        desk.start([&grounds](const runtime::World& world) {
            runtime::spawn(world.shard(0), survive_disasters(grounds, world));
            return nullptr;
        });
        const auto is_broken = [&grounds] { return !grounds.model.violation().empty(); };
        while (!grounds.is_done && !is_broken()) {
            grounds.expect(simulation.now() < grounds.step_began + time_to_recover, "the step does not end");
            simulation.run_until(is_broken, simulation.now() + std::chrono::milliseconds(250), most_events_of_cluster);
        }
        if (grounds.restorer.is_running()) grounds.restorer.stop();
        if (options.on_log) log::set_sink([](log::Level, std::string_view) {}, log::Level::error);
        return report_of(grounds);
    }

 private:
    BrokerProgram program_;
};

}  // namespace

Site::Site(Grounds& grounds, const std::string& name)
    : deployment(grounds.simulation, grounds.network, grounds.random_,
                 {.program = grounds.program_,
                  .features = grounds.features_,
                  .brokers = 3,
                  .shards = grounds.shards_,
                  .exited = [this](SimNode& node, Incarnation life, Exit exit) { faults.exited(node, life, exit); },
                  .site = name}),
      faults(grounds.simulation, grounds.network, grounds.model, deployment, grounds.features_) {
    SimRandom& random = grounds.random_;
    deployment.set_text("auto.create.topics.enable", "false");
    deployment.set("broker.session.timeout.ms", random.between(2'000, 4'000));
    deployment.set("log.segment.bytes", 2'000'000);
    deployment.set("metadata.max.idle.interval.ms", 500);
    deployment.set("offsets.topic.num.partitions", 2);
    deployment.set_text("remote.log.storage.system.enable", "true");
    deployment.set("remote.log.manager.task.interval.ms", random.between(200, 2'000));
    deployment.set("rlmm.config.remote.log.metadata.topic.num.partitions", 1);
    deployment.set("rlmm.config.remote.log.metadata.topic.replication.factor", 3);
    deployment.set("moldau.remote.backup.interval.ms", random.between(400, 2'000));
    deployment.set_text("moldau.remote.backup.records", "true");
    deployment.set("moldau.remote.delete.delay.ms", grounds.delay_ms_);
    // The operator's --at is by the simulation's clock.
    for (SimNode* node : deployment.nodes()) node->clock().set_drift(0);
}

void Site::halt() {
    for (SimNode* node : deployment.nodes()) {
        faults.hold(*node);
        faults.kill(*node, SimNode::End::process_killed);
    }
}

void Site::start() {
    for (SimNode* node : deployment.nodes()) faults.release(*node);
}

Volumes Site::copy_volumes() const {
    Volumes volumes;
    for (SimNode* node : deployment.nodes()) volumes.push_back(node->disk().content());
    return volumes;
}

// NOLINTNEXTLINE(readability-make-member-function-const): it changes the disks.
void Site::replace_volumes(const Volumes& volumes) {
    for (std::size_t i = 0; i < volumes.size(); ++i) deployment.nodes()[i]->disk().replace(volumes[i]);
}

std::shared_ptr<const metadata::Image> Site::image() const {
    std::shared_ptr<const metadata::Image> newest;
    for (const SimNode* node : deployment.nodes())
        if (const auto status = deployment.status(*node))
            if (!newest || status->image->provenance.last_offset > newest->provenance.last_offset)
                newest = status->image;
    return newest;
}

Grounds::Grounds(const BrokerProgram& program, const RunOptions& options)
    : simulation(options.seed), program_(program), shards_(options.shards), features_(simulation, without_features()) {
    program_.start = [this, start = program.start, pack_bytes = random_.between(2'000, 50'000)](BrokerStart broker) {
        broker.store = store.connect(static_cast<SimShard&>(broker.control).incarnation());
        broker.max_pack_bytes = pack_bytes;
        return start(broker);
    };
}

Site& Grounds::add_site() {
    return *sites_.emplace_back(std::make_unique<Site>(*this, fmt::format("site{}-", sites_.size() + 1)));
}

std::string Grounds::host_of(const SimShard* shard) const {
    for (const auto& site : sites_)
        for (const SimNode* node : site->deployment.nodes())
            if (shard != nullptr && node->incarnation() == shard->incarnation()) return node->host();
    return "-";
}

std::unique_ptr<Scenario> disaster_scenario(BrokerProgram program) {
    return std::make_unique<DisasterScenario>(std::move(program));
}

}  // namespace moldau::sim
