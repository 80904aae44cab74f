#include <algorithm>
#include <array>
#include <set>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>

#include "cluster_faults.h"
#include "deployment.h"
#include "incidents.h"
#include "queue_setup.h"
#include "scenario.h"
#include "tiered/tiers.h"
#include "workload/clients.h"
#include "world/sim_shard.h"

namespace moldau::sim {
namespace {

using runtime::World;
using std::chrono::milliseconds;
using std::chrono::seconds;

/// The content of a replica's log, whose segments may end elsewhere than those of the other replicas.
Bytes log_content(SimDisk& disk, const std::string& directory) {
    Bytes content;
    for (const runtime::DirectoryEntry& entry : disk.list(directory).value_or(std::vector<runtime::DirectoryEntry>{})) {
        if (!entry.name.ends_with(".log")) continue;
        const auto file = disk.open(runtime::join_path(directory, entry.name), runtime::OpenMode::read);
        Bytes segment(entry.size);
        MOLDAU_ASSERT(file && (*file)->read_at(segment, 0) == segment.size());
        content.insert(content.end(), segment.begin(), segment.end());
    }
    return content;
}

/// The replicas of a tiered partition begin at different offsets.
void keep_common_tails(std::vector<Bytes>& contents) {
    const auto size = std::ssize(*std::ranges::min_element(contents, {}, &Bytes::size));
    for (Bytes& content : contents) content.erase(content.begin(), content.end() - size);
}

/// Returns where a broker may keep its replica.
std::array<std::string, 2> directories_of(const Model::Partition& partition) {
    return {fmt::format("{}/{}-{}", data_directory, partition.topic, partition.index),
            fmt::format("{}/{}-{}", second_directory, partition.topic, partition.index)};
}

class ClusterRun {
 public:
    ClusterRun(const BrokerProgram& program, unsigned brokers, const RunOptions& options)
        : options_(options),
          simulation_(options.seed),
          random_(simulation_.split("configuration")),
          network_(simulation_, draw_network()),
          features_(simulation_, options.forced),
          deployment_(
              simulation_, network_, random_,
              {.program = program,
               .features = features_,
               .brokers = brokers,
               .shards = options.shards,
               .exited = [this](SimNode& node, Incarnation life, Exit exit) { faults_.exited(node, life, exit); }}),
          workload_{.simulation = simulation_,
                    .model = model_,
                    .brokers = deployment_.client_endpoints(),
                    .disk_refused = [this](Model::Life life) { return disk_refused(life); },
                    .segment_bytes = [this](Model::Life) { return deployment_.setting("log.segment.bytes"); },
                    .on_committed = [this](const auto& partition, std::int64_t end) { check_copies(partition, end); },
                    .is_cluster = true,
                    .has_few_fetch_sessions = features_.has(Feature::session_limit),
                    .has_few_connections = features_.has(Feature::connection_limit)},
          faults_(simulation_, network_, model_, deployment_, features_),
          incidents_({.features = features_,
                      .network = network_,
                      .deployment = deployment_,
                      .faults = faults_,
                      .workload = workload_,
                      .add_client = [this](const auto& act) { spawn_client(act); },
                      .add_load = [this] { add_load(); }}) {
        if (options.on_trace) simulation_.on_trace(options.on_trace);
        if (options.on_log) log::set_sink([this](log::Level, std::string_view line) { tell(line); }, log::Level::debug);
        draw_group_settings();
        if (options.is_tiered) tiers_.emplace(workload_, deployment_, features_);
        if (options.is_balanced) draw_balancer_settings();
    }

    ~ClusterRun() {
        if (options_.on_log) log::set_sink([](log::Level, std::string_view) {}, log::Level::error);
    }
    ClusterRun(const ClusterRun&) = delete;
    ClusterRun& operator=(const ClusterRun&) = delete;

    Report run() {
        draw_clients();
        for (SimNode* node : deployment_.nodes()) deployment_.start(*node);
        incidents_.run_alone();
        if (features_.has(Feature::second_disk)) add_mover();
        faults_.begin();
        if (tiers_) begin_tiering();
        incidents_.run_among_faults(random_.duration(seconds(10), seconds(60)));
        faults_.heal();
        if (tiers_) tiers_->store().heal();
        until("the work is done", [this] { return done_ == expected_; });
        workload_.converging = true;
        until("every consumer has read what is committed", [this] { return caught_up_ == consumers_; });
        await_health();
        await_equal_replicas();
        verify();
        if (queue_) verify_queue();
        if (tiers_) verify_tiers();
        incidents_.await_quiet_metadata();
        incidents_.await_whole("at the end");
        return report();
    }

 private:
    NetworkOptions draw_network() {
        NetworkOptions options;
        if (random_.chance(300)) options.delay.spike_per_mille = 0;
        if (random_.chance(200)) options.delay.longest = milliseconds(20);
        return options;
    }

    bool disk_refused(Model::Life life) const {
        // A new replica is offline until the controller has recorded its directory.
        if (features_.has(Feature::second_disk)) return true;
        return std::ranges::any_of(deployment_.nodes(), [life](const auto& node) {
            const SimDisk::Refusals refusals = node->disk().refusals(life);
            return refusals.any() || refusals.told_of_little_space;
        });
    }

    void draw_group_settings() {
        const std::string prefix = has_streams_group_ ? "group.streams." : "group.consumer.";
        deployment_.set(prefix + "min.session.timeout.ms", 1);
        deployment_.set(prefix + "session.timeout.ms", static_cast<std::uint64_t>(member_session_.count()));
        deployment_.set(prefix + "min.heartbeat.interval.ms", 1);
        deployment_.set(prefix + "heartbeat.interval.ms", sharing_random_.between(100, 1'000));
        deployment_.set(prefix + "assignment.interval.ms",
                        sharing_random_.coin() ? 0 : sharing_random_.between(1, 1'000));
    }

    /// The times are so short that ordinary faults count as lost brokers, and interrupt the moves.
    void draw_balancer_settings() {
        SimRandom random = simulation_.split("balancer");
        deployment_.set_text("moldau.balance.enable", "true");
        deployment_.set("moldau.balance.interval.ms", random.between(200, 1'000));
        deployment_.set("moldau.balance.settle.ms", random.between(0, 2'000));
        deployment_.set("moldau.balance.lost.broker.ms", random.between(500, 6'000));
        deployment_.set("moldau.balance.max.moves", random.between(2, 8));
        deployment_.set("moldau.balance.bytes.per.second", random.between(200'000, 5'000'000));
    }

    /// Prefixes a line of a broker's log with the time and the host.
    void tell(std::string_view line) const {
        const SimShard* shard = simulation_.current_shard();
        std::string host = "-";
        for (const auto& node : deployment_.nodes())
            if (shard != nullptr && node->incarnation() == shard->incarnation()) host = node->host();
        const auto now = std::chrono::duration_cast<std::chrono::microseconds>(simulation_.now().time_since_epoch());
        options_.on_log(fmt::format("{:.6f} {} {}", static_cast<double>(now.count()) / 1e6, host, line));
    }

    /// Runs a client on a machine that nothing happens to.
    void add_client(const std::function<void(const World&)>& begin) {
        const std::string host = fmt::format("client{}", clients_.size());
        clients_.push_back(std::make_unique<SimNode>(simulation_, network_, NodeOptions{.host = host}));
        clients_.back()->start([&](const World& world) {
            begin(world);
            return nullptr;
        });
    }

    /// Runs a client that the run waits for. `act` takes the workload, the client's world and what it counts up.
    void add_worker(const std::function<runtime::Task<>(const World&)>& act) {
        ++expected_;
        spawn_client(act);
    }

    void spawn_client(const std::function<runtime::Task<>(const World&)>& act) {
        add_client([&](const World& world) { runtime::spawn(world.shard(0), act(world)); });
    }

    void add_load() {
        for (int i = 0; i < 2; ++i) {
            const ProducerPlan plan{.id = 50'000 + static_cast<std::uint32_t>(clients_.size()),
                                    .partitions = {partitions_[random_.below(partitions_.size())].first},
                                    .batches = random_.between(20, 60),
                                    .longest_pause = milliseconds(500)};
            add_worker([&](const World& world) { return produce(workload_, world, plan, done_); });
        }
    }

    void add_mover() {
        MoverPlan plan{.directories = {std::string(data_directory), std::string(second_directory)},
                       .partitions = {{"__consumer_offsets", 0}, {"__transaction_state", 0}, {"transfers", 0}},
                       .moves = 60};
        for (const auto& [partition, replicas] : partitions_) plan.partitions.push_back(partition);
        add_worker([&](const World& world) { return move_replicas(workload_, world, plan, done_); });
    }

    void draw_clients() {
        std::vector<TopicPlan> topics;
        for (std::uint64_t i = 0, count = random_.between(1, 3); i < count; ++i)
            topics.push_back({.name = fmt::format("topic{}", i),
                              .partitions = static_cast<std::int32_t>(random_.between(1, 3)),
                              .replication_factor = draw_replication()});
        for (const TopicPlan& topic : topics) {
            health_.topics.push_back(topic.name);
            for (std::int32_t i = 0; i < topic.partitions; ++i)
                partitions_.emplace_back(Model::Partition{topic.name, i}, topic.replication_factor);
        }
        health_.brokers = workload_.brokers.size();
        std::vector<TopicPlan> created = topics;
        if (transactions_random_.coin()) {
            transfers_ = TopicPlan{.name = "transfers",
                                   .partitions = static_cast<std::int32_t>(transactions_random_.between(1, 3)),
                                   .replication_factor = 3};
            created.push_back(*transfers_);
        }
        if (sharing_random_.coin()) {
            shares_ = TopicPlan{.name = "shares",
                                .partitions = static_cast<std::int32_t>(sharing_random_.between(1, 6)),
                                .replication_factor = 3};
            created.push_back(*shares_);
        }
        if (features_.has(Feature::share_group)) {
            add_queue(created);
        } else {
            add_worker([&](const World& world) { return create_topics(workload_, world, created, done_); });
        }
        std::uint32_t id = 1;
        for (std::uint64_t i = 0, count = random_.between(2, 5); i < count; ++i) {
            const bool is_like_librdkafka = librdkafka_random_.coin();
            const ProducerPlan plan{.id = id++,
                                    .partitions = {partitions_[random_.below(partitions_.size())].first},
                                    .is_like_librdkafka = is_like_librdkafka,
                                    .overtakes = !is_like_librdkafka && features_.has(Feature::overtaking_producers),
                                    .in_flight = static_cast<unsigned>(random_.between(1, 5)),
                                    .batches = random_.between(50, 300),
                                    .longest_pause = milliseconds(random_.coin() ? 50 : 500)};
            add_worker([&](const World& world) { return produce(workload_, world, plan, done_); });
        }
        if (random_.coin()) {
            const ChurnPlan plan{.id = 10'000,
                                 .generations = static_cast<unsigned>(random_.between(2, 4)),
                                 .replication_factor = draw_replication()};
            add_worker([&](const World& world) { return churn(workload_, world, plan, done_); });
        }
        for (const auto& [partition, replicas] : partitions_) {
            const ConsumerPlan plan{.id = id++, .partitions = {partition}};
            ++consumers_;
            add_client([&](const World& world) {
                runtime::spawn(world.shard(0), consume(workload_, world, plan, caught_up_));
            });
        }
        if (random_.coin()) draw_members(topics[random_.below(topics.size())]);
        if (transfers_) draw_transactors();
        if (shares_) draw_consumer_members();
        if (features_.has(Feature::cut_off) && !group_) draw_members(topics.front());
        add_auditors();
        if (features_.has(Feature::late_requests))
            add_worker([&](const World& world) { return recreate_topics(workload_, world, health_.topics, done_); });
    }

    void add_auditors() {
        for (const auto* group : {&group_, &sharing_group_})
            for (const runtime::Endpoint& broker : *group ? workload_.brokers : std::vector<runtime::Endpoint>())
                spawn_client([&](const World& world) { return audit_offsets(workload_, world, **group, broker); });
        if (features_.has(Feature::cut_off))
            spawn_client([&](const World& world) { return probe_coordinators(workload_, world, *group_); });
    }

    /// `topics`: those of the other clients, which are created after the group's settings.
    void add_queue(std::vector<TopicPlan> topics) {
        SimRandom random = simulation_.split("share groups");
        const TopicPlan jobs{.name = "jobs",
                             .partitions = static_cast<std::int32_t>(random.between(1, 3)),
                             .replication_factor = draw_replication()};
        Queue& queue = queue_.emplace(draw_queue(random, deployment_, features_, jobs, transfers_));
        topics.insert(
            topics.begin(),
            {{.name = std::string(dead_letter_topic), .replication_factor = 3, .takes_dead_letters = true}, jobs});
        add_worker([&](const World& world) { return prepare_queue(workload_, world, queue, topics, done_); });
        for (std::int32_t i = 0; i < jobs.partitions && !queue.reads_committed; ++i) {
            const ProducerPlan plan{.id = 60'000 + static_cast<std::uint32_t>(i),
                                    .partitions = {{jobs.name, i}},
                                    .batches = random.between(50, 200),
                                    .largest_record_bytes = 300,
                                    .longest_pause = seconds(1)};
            add_worker([&](const World& world) { return produce(workload_, world, plan, done_); });
        }
        if (!queue.reads_committed && random.coin())
            add_worker(
                [&](const World& world) { return produce_unsafely(workload_, world, {jobs.name, 0}, 61'000, done_); });
        if (random.chance(250))
            add_worker([&](const World& world) { return reset_queue(workload_, world, queue, done_); });
        for (auto id = static_cast<std::uint32_t>(random.between(2, 4)); id > 0; --id)
            spawn_client([&](const World& world) { return be_queue_member(workload_, world, queue, id); });
    }

    void verify_queue() {
        add_worker(
            [&](const World& world) { return drain_queue(workload_, world, *queue_, committed_, complaint_, done_); });
        until("the queue is empty", [this] { return done_ == expected_; });
    }

    void begin_tiering() {
        tiers_->store().begin_faults();
        for (const Tiers::Client& client : tiers_->workers(partitions_.front().first, done_)) add_worker(client);
        ++consumers_;
        spawn_client(tiers_->reader(caught_up_));
    }

    void verify_tiers() {
        std::vector<std::string> topics;
        for (const auto& [partition, replicas] : partitions_)
            if (partition.index == 0) topics.push_back(partition.topic);
        if (transfers_) topics.push_back(transfers_->name);
        add_worker(tiers_->auditor(topics, complaint_, done_));
        until("both tiers are in order", [this] { return done_ == expected_; });
        for (const auto& [partition, replicas] : partitions_) tiers_->compare_producers(directories_of(partition));
        // The first reading had most transactions from local segments.
        committed_ = {};
        for (std::int32_t i = 0; transfers_ && i < transfers_->partitions; ++i)
            add_worker([&](const World& world) {
                return read_transactions(workload_, world, {transfers_->name, i}, 100 + static_cast<std::uint32_t>(i),
                                         committed_, done_);
            });
        until("the transactions are read from the store", [this] { return done_ == expected_; });
        verify();
    }

    void draw_transactors() {
        std::vector<Model::Partition> partitions;
        for (std::int32_t i = 0; i < transfers_->partitions; ++i) partitions.push_back({transfers_->name, i});
        for (std::uint64_t i = 0, count = transactions_random_.between(1, 3); i < count; ++i) {
            const TransactorPlan plan{.id = 30'000 + static_cast<std::uint32_t>(i),
                                      .partitions = partitions,
                                      .transactions = transactions_random_.between(10, 40)};
            transactors_.push_back(plan);
            add_worker([&](const World& world) { return transact(workload_, world, plan, done_); });
        }
        for (const Model::Partition& partition : partitions) {
            ++consumers_;
            const auto id = static_cast<std::uint32_t>(partition.index);
            add_client([&](const World& world) {
                runtime::spawn(world.shard(0),
                               read_transactions(workload_, world, partition, id, committed_, caught_up_));
            });
        }
    }

    std::int16_t draw_replication() {
        const std::uint64_t fewest = features_.replaces_volumes() ? 2 : 1;
        return random_.chance(700) ? std::int16_t{3} : static_cast<std::int16_t>(random_.between(fewest, 2));
    }

    void draw_members(const TopicPlan& topic) {
        group_ = MemberPlan{.id = 20'000, .group = "counting", .topic = topic.name, .partitions = topic.partitions};
        for (std::uint64_t i = 0, count = random_.between(1, 3); i < count; ++i) {
            MemberPlan plan = *group_;
            plan.id += static_cast<std::uint32_t>(i) + 1;
            ++consumers_;
            add_client([&](const World& world) {
                runtime::spawn(world.shard(0), be_member(workload_, world, plan, caught_up_));
            });
        }
    }

    void draw_consumer_members() {
        sharing_group_ =
            MemberPlan{.id = 40'000, .group = "sharing", .topic = shares_->name, .partitions = shares_->partitions};
        for (std::uint64_t i = 0, count = sharing_random_.between(2, 4); i < count; ++i) {
            ConsumerMemberPlan plan{.id = sharing_group_->id + static_cast<std::uint32_t>(i) + 1,
                                    .group = sharing_group_->group,
                                    .topic = shares_->name,
                                    .partitions = shares_->partitions,
                                    .session_timeout = member_session_,
                                    .rebalance_timeout = milliseconds(sharing_random_.between(1'000, 5'000)),
                                    .uses_expression = sharing_random_.chance(250),
                                    .is_streams_member = has_streams_group_};
            if (sharing_random_.chance(250)) plan.instance = fmt::format("instance{}", i);
            ++consumers_;
            add_client([&](const World& world) {
                runtime::spawn(world.shard(0), be_consumer_member(workload_, world, plan, caught_up_));
            });
        }
    }

    void until(std::string_view what, const std::function<bool()>& reached) {
        // Heavy work outlasts the faults, and makes the machines up to 1,000 times slower.
        const auto time_limit = time_to_recover * (1 + simulation_.work_weight() / 200);
        const auto outcome = simulation_.run_until([&] { return reached() || !model_.violation().empty(); },
                                                   simulation_.now() + time_limit, most_events_of_cluster);
        if (outcome != Simulation::Outcome::reached)
            model_.broken(
                fmt::format("it did not come to pass that {}: {} of {} clients are done, {} of {} consumers, {} "
                            "operations; {} {} {}",
                            what, done_, expected_, caught_up_, consumers_, workload_.operations,
                            complaint_.empty() ? deployment_.find_problem() : complaint_, find_difference(),
                            shares_ ? workload_.ownerships["sharing"].describe() : ""));
    }

    void await_health() {
        add_worker([&](const World& world) { return sim::await_health(workload_, world, health_, complaint_, done_); });
        until("the cluster is whole", [this] { return done_ == expected_; });
    }

    /// Records that were acknowledged with acks=all outlive a power cut of all machines on min.insync.replicas disks.
    /// Only some acknowledgements are checked, because each check reads whole logs.
    void check_copies(const Model::Partition& partition, std::int64_t end) {
        const auto found = std::ranges::find(partitions_, partition, [](const auto& each) { return each.first; });
        if (found == partitions_.end() || !copies_random_.chance(250)) return;
        if (tiers_ && tiers_->store().copied_end(partition) >= end) return;
        const auto has_copy = [&](SimNode* node) {
            return std::ranges::any_of(directories_of(partition), [&](const std::string& directory) {
                return deployment_.written_end(*node, directory) >= end;
            });
        };
        const auto copies = static_cast<std::size_t>(std::ranges::count_if(deployment_.nodes(), has_copy));
        if (copies < std::min<std::size_t>(min_insync_replicas, static_cast<std::size_t>(found->second)))
            model_.broken(fmt::format("{}-{}: the records before {} are acknowledged, and on {} disks", partition.topic,
                                      partition.index, end, copies));
    }

    /// Names a partition whose replicas differ; empty if there is none.
    std::string find_difference() const {
        for (const auto& [partition, replicas] : partitions_) {
            const std::string directory = directories_of(partition).front();
            std::vector<Bytes> contents;
            for (const auto& node : deployment_.nodes())
                for (const std::string& path : directories_of(partition))
                    if (node->disk().exists(path).value_or(false)) contents.push_back(log_content(node->disk(), path));
            if (contents.size() != static_cast<std::size_t>(replicas))
                return fmt::format("{} has {} replicas, not {}", directory, contents.size(), replicas);
            if (tiers_) keep_common_tails(contents);
            for (const Bytes& content : contents)
                if (content != contents.front())
                    return fmt::format("{}: a replica has {} bytes, another one {}", directory, contents.front().size(),
                                       content.size());
        }
        return "";
    }

    /// A comparison reads all logs. If it followed each event, replicas that stay different would not be reported.
    void await_equal_replicas() {
        TimePoint next = simulation_.now();
        until("all replicas hold the same", [&] {
            if (simulation_.now() < next) return false;
            next = simulation_.now() + milliseconds(500);
            return find_difference().empty();
        });
    }

    void verify() {
        std::uint32_t id = 1000;
        for (const auto& [partition, replicas] : partitions_) {
            const ConsumerPlan plan{.id = id++, .partitions = {partition}};
            add_worker([&](const World& world) { return sim::verify(workload_, world, plan, done_); });
        }
        for (const TransactorPlan& plan : transactors_)
            add_worker([&](const World& world) { return check_transactional_offset(workload_, world, plan, done_); });
        if (auto broken = workload_.transactions.check_whole(committed_); !broken.empty())
            model_.broken(std::move(broken));
        for (const auto* group : {&group_, &sharing_group_})
            if (*group)
                add_worker(
                    [&](const World& world) { return check_committed_offsets(workload_, world, **group, done_); });
        until("everything is read again", [this] { return done_ == expected_; });
    }

    Report report() {
        Report report;
        report.violation = model_.violation();
        report.features = features_.describe();
        report.trace_hash = simulation_.trace_hash();
        for (const auto& node : deployment_.nodes())
            report.disk_hash = mix(report.disk_hash, node->disk().state_hash());
        report.events = simulation_.events_run();
        report.operations = workload_.operations;
        report.virtual_time = simulation_.now().time_since_epoch();
        report.counters = simulation_.counters();
        report.counters["client operations"] = workload_.operations;
        report.counters["records acknowledged"] = model_.records_acknowledged();
        report.counters["records read"] = model_.records_observed();
        return report;
    }

    const RunOptions& options_;
    Simulation simulation_;
    SimRandom random_;
    Network network_;
    SimRandom copies_random_ = simulation_.split("copies");
    SimRandom librdkafka_random_ = simulation_.split("librdkafka");
    SimRandom transactions_random_ = simulation_.split("transactions");
    SimRandom sharing_random_ = simulation_.split("consumer groups");
    const milliseconds member_session_{sharing_random_.between(1'500, 5'000)};        ///< of consumer groups
    const bool has_streams_group_ = simulation_.split("streams groups").chance(350);  ///< in place of a consumer group
    Model model_;
    Features features_;
    Deployment deployment_;
    Workload workload_;
    ClusterFaults faults_;
    Incidents incidents_;
    std::optional<Tiers> tiers_;
    std::vector<std::pair<Model::Partition, std::int16_t>> partitions_;  ///< with their replication factors
    HealthPlan health_;
    std::string complaint_;
    unsigned done_ = 0;
    unsigned expected_ = 0;
    unsigned consumers_ = 0;
    unsigned caught_up_ = 0;  ///< of them
    std::optional<MemberPlan> group_;
    std::optional<TopicPlan> transfers_;  ///< only transactions write to it
    std::vector<TransactorPlan> transactors_;
    TransactionModel::Reading committed_;
    std::optional<TopicPlan> shares_;  ///< the members of a consumer group share its partitions
    std::optional<MemberPlan> sharing_group_;
    std::optional<Queue> queue_;
    std::vector<std::unique_ptr<SimNode>> clients_;
};

class Cluster final : public Scenario {
 public:
    Cluster(BrokerProgram program, unsigned brokers) : program_(std::move(program)), brokers_(brokers) {}
    std::string_view name() const override { return "cluster"; }
    Report run(const RunOptions& options) override { return ClusterRun(program_, brokers_, options).run(); }

 private:
    BrokerProgram program_;
    unsigned brokers_;
};

}  // namespace

std::unique_ptr<Scenario> cluster_scenario(BrokerProgram program, unsigned brokers) {
    return std::make_unique<Cluster>(std::move(program), brokers);
}

}  // namespace moldau::sim
