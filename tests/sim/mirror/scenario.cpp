// Two clusters that mirror one topic to and fro, with the faults of a cluster in each and between them.

#include "../scenario.h"

#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/log.h>
#include <moldau/protocol/record_batch.h>

#include "clients.h"
#include "cluster_faults.h"
#include "deployment.h"
#include "incidents.h"
#include "world/sim_shard.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

/// Mirrors need more connections, and these runs replace no volumes and move no replicas.
ForcedFeatures features_of_mirrors(ForcedFeatures forced, MirrorPlay play) {
    // A mistake of a drill must not arrive after the next switch.
    if (play == MirrorPlay::drills) forced[Feature::late_requests] = false;
    for (const Feature feature :
         {Feature::connection_limit, Feature::lost_volume, Feature::restored_volume, Feature::undeclared_copy,
          Feature::metadata_backlog, Feature::second_disk, Feature::share_group})
        forced[feature] = false;
    return forced;
}

/// Returns the files of a disk whose paths contain `part` and end with `suffix`, one after the other.
std::string concatenated_files(SimDisk& disk, std::string_view part, std::string_view suffix) {
    std::string content;
    for (const auto& [path, bytes] : disk.content())
        if (bytes && path.contains(part) && path.ends_with(suffix)) content += text_of(*bytes);
    return content;
}

class MirrorRun {
 public:
    MirrorRun(const BrokerProgram& program, const RunOptions& options, MirrorPlay play)
        : options_(options),
          play_(play),
          simulation_(options.seed),
          random_(simulation_.split("configuration")),
          network_(simulation_, {}),
          features_(simulation_, features_of_mirrors(options.forced, play)),
          sites_{{Site(*this, program, "a-"), Site(*this, program, "b-")}},
          world_{
              simulation_, model_, {sites_[0].deployment.client_endpoints(), sites_[1].deployment.client_endpoints()}} {
        if (options.on_trace) simulation_.on_trace(options.on_trace);
        if (options.on_log) log::set_sink([this](log::Level, std::string_view line) { show(line); }, log::Level::debug);
    }
    ~MirrorRun() {
        if (options_.on_log) log::set_sink([](log::Level, std::string_view) {}, log::Level::error);
    }
    MirrorRun(const MirrorRun&) = delete;
    MirrorRun& operator=(const MirrorRun&) = delete;

    Report run() {
        start();
        simulation_.run_for(random_.duration(1s, 10s));
        for (Site& site : sites_) site.faults.begin();
        if (random_.coin()) part_sites_later();
        simulation_.run_until([this] { return !model_.violation().empty(); },
                              simulation_.now() + (has_drills() ? 3 : 1) * random_.duration(20s, 90s),
                              most_events_of_cluster);
        world_.are_faults_over = true;
        for (Site& site : sites_) site.faults.heal();
        if (has_drills()) {
            until("the last drill ends", [this] { return world_.is_done; });
            return report();
        }
        until("the copy has all records", [this] { return world_.has_converged; });
        await_equal_replicas();
        may_promote_ = true;
        until("both sites are read", [this] { return world_.is_done; });
        if (model_.violation().empty()) verify();
        return report();
    }

 private:
    struct Site {
        Site(MirrorRun& run, const BrokerProgram& program, const std::string& name)
            : deployment(
                  run.simulation_, run.network_, run.random_,
                  {.program = program,
                   .features = run.features_,
                   .brokers = 3,
                   .shards = run.options_.shards,
                   .exited = [this](SimNode& node, Incarnation life, Exit exit) { faults.exited(node, life, exit); },
                   .site = name}),
              faults(run.simulation_, run.network_, run.model_, deployment, run.features_) {}

        Deployment deployment;
        ClusterFaults faults;
    };

    bool has_drills() const { return play_ == MirrorPlay::drills; }

    void start() {
        const Duration distance = random_.coin() ? Duration(0) : random_.duration(1ms, 50ms);
        for_pairs([&](const std::string& one, const std::string& other) {
            if (distance > Duration(0)) network_.set_distance(one, other, distance);
        });
        for (Site& site : sites_) {
            site.deployment.set("default.replication.factor", 3);
            site.deployment.set_text("moldau.mirror.allowed.hosts", "*-broker*");
            if (has_drills()) site.deployment.set_text("auto.create.topics.enable", "false");
            for (SimNode* node : site.deployment.nodes()) site.deployment.start(*node);
        }
        if (has_drills()) return add_client([this](const runtime::World& world) { return run_drills(world_, world); });
        add_client([this](const runtime::World& world) { return operate_mirrors(world_, world, may_promote_); });
        add_client([this](const runtime::World& world) { return write_to_copy(world_, world); });
        add_client([this](const runtime::World& world) { return read_as_group(world_, world); });
        for (auto number = static_cast<unsigned>(random_.between(1, 3)); number > 0; --number)
            add_client(
                [this, number](const runtime::World& world) { return write_idempotently(world_, world, number); });
        for (auto number = static_cast<unsigned>(random_.below(3)); number > 0; --number)
            add_client(
                [this, number](const runtime::World& world) { return write_transactions(world_, world, number); });
        // Its requests slow a run down.
        if (options_.seed % 4 == 0)
            add_client([this](const runtime::World& world) { return watch_copied_offsets(world_, world); });
    }

    void add_client(const std::function<runtime::Task<>(const runtime::World&)>& act) {
        const std::string host = fmt::format("client{}", clients_.size());
        clients_.push_back(std::make_unique<SimNode>(simulation_, network_, NodeOptions{.host = host}));
        clients_.back()->start([&](const runtime::World& world) {
            runtime::spawn(world.shard(0), act(world));
            return nullptr;
        });
    }

    void for_pairs(const std::function<void(const std::string&, const std::string&)>& act) {
        for (const SimNode* one : sites_[0].deployment.brokers())
            for (const SimNode* other : sites_[1].deployment.brokers()) act(one->host(), other->host());
    }

    /// Cuts the line between the sites now and then, so that a failover leaves a tail behind.
    void part_sites_later() {
        simulation_.schedule_after(random_.duration(1s, 15s), EventKind::world, {}, [this] {
            if (world_.are_faults_over) return;
            simulation_.count("mirror: sites parted");
            for_pairs([this](const std::string& one, const std::string& other) { network_.reject(one, other); });
            simulation_.schedule_after(random_.duration(100ms, 6s), EventKind::world, {}, [this] {
                for_pairs([this](const std::string& one, const std::string& other) { network_.admit(one, other); });
                part_sites_later();
            });
        });
    }

    void show(std::string_view line) const {
        const SimShard* shard = simulation_.current_shard();
        std::string host = "-";
        for (const Site& site : sites_)
            for (const SimNode* node : site.deployment.nodes())
                if (shard != nullptr && node->incarnation() == shard->incarnation()) host = node->host();
        options_.on_log(fmt::format(
            "{:.6f} {} {}", std::chrono::duration<double>(simulation_.now().time_since_epoch()).count(), host, line));
    }

    void until(std::string_view what, const std::function<bool()>& reached) {
        const auto outcome = simulation_.run_until([&] { return reached() || !model_.violation().empty(); },
                                                   simulation_.now() + time_to_recover, most_events_of_cluster);
        if (outcome != Simulation::Outcome::reached)
            model_.broken(
                fmt::format("it did not come to pass that {}; the operator is at {}", what, world_.operator_state));
    }

    /// Compares the batches of all six replicas, apart from those that may have been deleted.
    std::string find_difference() {
        for (std::int32_t index = 0; index < world_.partitions; ++index) {
            std::optional<std::string> first;
            for (Site& site : sites_) {
                for (SimNode* node : site.deployment.brokers()) {
                    const std::string log = concatenated_files(
                        node->disk(), fmt::format("/data/{}-{}/", mirrored_topic_name, index), ".log");
                    std::string kept;
                    protocol::BatchIterator batches(bytes_of(log));
                    for (protocol::BatchView batch; batches.next(batch);)
                        if (batch.base_offset() >= Offset(world_.history.deleted_before[index]))
                            kept += text_of(batch.bytes());
                    if (first && kept != *first)
                        return fmt::format("partition {} has {} bytes on {}, and other {} on a-broker1", index,
                                           kept.size(), node->host(), first->size());
                    first = std::move(kept);
                }
            }
        }
        return {};
    }

    void await_equal_replicas() {
        const TimePoint deadline = simulation_.now() + time_to_recover;
        for (std::string difference = find_difference(); model_.violation().empty() && !difference.empty();
             difference = find_difference()) {
            if (simulation_.now() >= deadline) return model_.broken(difference);
            simulation_.run_for(1s);
        }
    }

    void verify() {
        std::array<std::string, 2> saved;
        for (std::size_t site = 0; site < saved.size(); ++site)
            for (SimNode* node : sites_.at(site).deployment.brokers())
                saved.at(site) += concatenated_files(node->disk(), "moldau-tail-", "");
        if (!saved[0].empty() || !saved[1].empty()) simulation_.count("mirror: runs with saved tails");
        const MirrorHistory& history = world_.history;
        for (std::size_t site = 0; site < saved.size(); ++site) {
            const std::vector<PartitionValues>& committed = world_.committed.at(site);
            for (const std::string& broken :
                 {history.check_records(committed, saved), history.check_transactions(committed),
                  history.check_group(committed, world_.group_offsets.at(site))})
                if (!broken.empty()) model_.broken(fmt::format("site {}: {}", site, broken));
        }
        auto& promoted = world_.group_offsets.at(1 - world_.source);
        const auto& late = world_.unanswered_commits.at(1 - world_.source);
        for (const auto& [partition, offset] : world_.group_offsets.at(world_.source))
            if (promoted[partition] < offset && !late.contains({partition, promoted[partition]}))
                model_.broken(fmt::format("after the promotion the group is at {} in partition {}, not at {}",
                                          promoted[partition], partition, offset));
    }

    Report report() {
        Report report{.violation = model_.violation(),
                      .features = features_.describe(),
                      .trace_hash = simulation_.trace_hash(),
                      .events = simulation_.events_run(),
                      .operations = world_.operations,
                      .virtual_time = simulation_.now().time_since_epoch(),
                      .counters = simulation_.counters()};
        for (const Site& site : sites_)
            for (SimNode* node : site.deployment.nodes())
                report.disk_hash = mix(report.disk_hash, node->disk().state_hash());
        report.counters["records acknowledged"] = world_.history.acknowledged.size();
        return report;
    }

    const RunOptions& options_;
    const MirrorPlay play_;
    Simulation simulation_;
    SimRandom random_;
    Network network_;
    Model model_;
    Features features_;
    std::array<Site, 2> sites_;
    MirrorWorld world_;
    bool may_promote_ = false;
    std::vector<std::unique_ptr<SimNode>> clients_;
};

class MirrorScenario final : public Scenario {
 public:
    MirrorScenario(BrokerProgram program, MirrorPlay play) : program_(std::move(program)), play_(play) {}
    std::string_view name() const override { return "mirror"; }
    Report run(const RunOptions& options) override { return MirrorRun(program_, options, play_).run(); }

 private:
    BrokerProgram program_;
    MirrorPlay play_;
};

}  // namespace

std::unique_ptr<Scenario> mirror_scenario(BrokerProgram program, MirrorPlay play) {
    return std::make_unique<MirrorScenario>(std::move(program), play);
}

}  // namespace moldau::sim
