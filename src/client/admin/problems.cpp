#include <algorithm>
#include <ranges>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/base/plural.h>
#include <moldau/base/utc.h>
#include <moldau/client/admin/problems.h>
#include <moldau/runtime/endpoint_text.h>

namespace moldau::client {

namespace {

using Nodes = std::set<NodeId>;

constexpr std::string_view standalone_advice =
    "Each node that was formatted with --standalone is a cluster of its own. Keep one; save the records of the others, "
    "format them again with --no-initial-controllers, and add them.";

/// "1 partition has", "3 partitions have"
std::string count_of(const std::vector<TopicPartition>& partitions) {
    return counted(partitions.size(), "partition has", "partitions have");
}

/// "broker 3", "brokers 3, 5"
std::string named(std::string_view role, const Nodes& nodes) {
    return fmt::format("{}{} {}", role, nodes.size() == 1 ? "" : "s", fmt::join(nodes, ", "));
}

/// Returns how many voters have to fail to leave no majority: "2 of its 3 voters".
std::string fatal_loss(std::size_t voters) {
    return voters == 1 ? "its only voter" : fmt::format("{} of its {} voters", (voters + 1) / 2, voters);
}

std::string capitalised(std::string text) {
    if (!text.empty() && text.front() >= 'a' && text.front() <= 'z')
        text.front() = static_cast<char>(text.front() - 'a' + 'A');
    return text;
}

std::vector<NodeId> list_of(const Nodes& nodes) {
    return {nodes.begin(), nodes.end()};
}

/// Partitions that share a problem, with the brokers that the remedy is about.
struct Affected {
    std::vector<TopicPartition> partitions;
    Nodes brokers;
};

/// Finds the topics that one lost disk would destroy. With min.insync.replicas=1 the operator has accepted a single
/// copy; `are_unaccepted` chooses the other topics.
std::optional<Problem> find_unreplicated_topics(const ClusterState& state, bool are_unaccepted) {
    constexpr std::size_t most_names = 50;
    if (state.brokers.by_id.size() < 2) return std::nullopt;
    Problem problem{.kind = "topic-unreplicated", .message = "", .remedy = ""};
    std::vector<std::string_view> names;
    Nodes brokers;
    for (const auto& [topic, info] : state.metadata.topics) {
        const bool has_own_kind = topic == "__consumer_offsets" || topic == "__transaction_state";
        if (has_own_kind && state.brokers.by_id.size() > 2) continue;
        const bool is_accepted = value_at(state.targets.min_insync_replicas, topic) == 1;
        if (is_accepted == are_unaccepted) continue;
        for (const auto& [index, partition] : info.partitions) {
            if (partition.replicas.size() != 1) continue;
            if (names.empty() || names.back() != topic) names.emplace_back(topic);
            problem.partitions.push_back({topic, index});
            brokers.insert(partition.replicas.front());
        }
    }
    if (names.empty()) return std::nullopt;
    problem.nodes = list_of(brokers);
    problem.message = fmt::format("{} a single replica, so one lost disk destroys records: {}{}.",
                                  counted(names.size(), "topic has", "topics have"),
                                  fmt::join(names | std::views::take(most_names), ", "),
                                  names.size() > most_names ? ", and more; -o json lists all" : "");
    problem.remedy = fmt::format(
        "Add replicas with 'moldau topic alter TOPIC --replication-factor {0} --execute', or to all "
        "topics with 'moldau cluster balance --replication-factor {0} --execute'.{1}",
        std::min<std::size_t>(state.brokers.by_id.size(), 3),
        are_unaccepted ? " If you can afford to lose a topic, say so with 'moldau topic alter "
                         "TOPIC --add min.insync.replicas=1'."
                       : "");
    return problem;
}

class Search {
 public:
    explicit Search(const ClusterState& state) : state_(state) {}

    std::vector<Problem> run() && {
        check_disks();
        problems_.insert(problems_.end(), state_.tail_problems.begin(), state_.tail_problems.end());
        problems_.insert(problems_.end(), state_.certificate_problems.begin(), state_.certificate_problems.end());
        check_controllers();
        check_addresses();
        check_brokers();
        check_partitions();
        problems_.insert(problems_.end(), state_.mirror_problems.begin(), state_.mirror_problems.end());
        problems_.insert(problems_.end(), state_.remote_problems.begin(), state_.remote_problems.end());
        problems_.insert(problems_.end(), state_.table_problems.begin(), state_.table_problems.end());
        check_internal_topic("__consumer_offsets", "offsets-unreplicated",
                             "the offsets that consumer groups have committed", "groups");
        check_internal_topic("__transaction_state", "transactions-unreplicated", "the state of transactions",
                             "transactions");
        if (auto problem = find_unreplicated_topics(state_, true)) problems_.push_back(std::move(*problem));
        check_moves();
        check_balancer();
        check_transactions();
        report_failed_checks();
        return std::move(problems_);
    }

 private:
    bool is_active(NodeId broker) const { return state_.metadata.brokers.contains(broker); }

    bool follows_metadata(NodeId node) const {
        constexpr std::int64_t two_fetches_ms = 1'000;
        const QuorumReplica* replica = state_.quorum ? state_.quorum->find(node) : nullptr;
        return replica != nullptr &&
               (node == state_.quorum->leader || replica->last_fetch_age_ms.value_or(two_fetches_ms) < two_fetches_ms);
    }

    void check_disks() {
        for (const UnusableDisk& disk : state_.unusable_disks) {
            if (disk.still_has_room) continue;
            if (disk.has_failed) {
                problems_.push_back(
                    {.kind = "disk-failed",
                     .message = fmt::format("The log directory {} of broker {} has failed. Its replicas are offline.",
                                            disk.directory, disk.broker),
                     .remedy = "Stop the broker. Replace the disk and run 'moldau storage format --ignore-formatted', "
                               "or take the directory out of log.dirs. After the restart, the broker copies the lost "
                               "replicas from their leaders.",
                     .nodes = {disk.broker}});
                continue;
            }
            problems_.push_back(
                {.kind = "disk-full",
                 .message = fmt::format("The disk of broker {} is full: {} bytes are free in {}. Clients "
                                        "cannot write there.",
                                        disk.broker, disk.free_bytes, disk.directory),
                 .remedy = "Add space, or delete old records. 'moldau topic sizes' shows the largest topics, and "
                           "'moldau topic trim TOPIC --to-time 7d' shows what a trim would delete. A trim works "
                           "without an active controller.",
                 .nodes = {disk.broker}});
        }
    }

    void check_controllers() {
        if (!state_.quorum && state_.quorum.error().code == FailureKind::denied) {
            problems_.push_back(
                {.kind = "check-failed",
                 .message = fmt::format("Could not check the controllers: {}", state_.quorum.error().message),
                 .remedy = "Run the command as a user with Describe on the cluster and the topics. A super user must "
                           "be in super.users on the controllers too."});
            return;
        }
        if (!state_.quorum) {
            problems_.push_back(
                {.kind = "no-active-controller",
                 .message = fmt::format("There is no active controller, so nothing can be created or changed, and no "
                                        "partition gets a new leader: {}",
                                        state_.quorum.error().message),
                 .remedy =
                     "Start controllers until a majority of them runs. Their logs say which controllers they cannot "
                     "reach, and whether a disk has no room for metadata. A controller with a new or restored volume "
                     "waits for all other controllers; if most controllers have such a volume, see 'moldau storage "
                     "skip-recovery --help'. If a majority is running, the broker that answered may be cut off and out "
                     "of date: check from another machine before you repair anything."});
            return;
        }
        constexpr std::int64_t long_behind_ms = 10'000;
        Nodes silent;
        Nodes behind;
        Nodes observing;
        std::size_t voters = 0;
        for (const QuorumReplica& replica : state_.quorum->replicas) {
            if (!replica.is_voter()) {
                const bool was_formatted_anew = state_.quorum->find(replica.node)->is_voter();
                if (replica.is_controller() && !replica.is_silent() && !was_formatted_anew)
                    observing.insert(replica.node);
                continue;
            }
            ++voters;
            if (replica.node == state_.quorum->leader) continue;
            if (replica.is_silent()) {
                silent.insert(replica.node);
            } else if (replica.lag > 0 && replica.caught_up_age_ms.value_or(long_behind_ms) >= long_behind_ms) {
                behind.insert(replica.node);
            }
        }
        if (!silent.empty())
            problems_.push_back(
                {.kind = "controller-silent",
                 .message = fmt::format("{} of {} controllers are left: the active controller has no contact with {}.",
                                        voters - silent.size(), voters, named("controller", silent)),
                 .remedy = "Start the node again, or read its log. If it is lost or has a new directory id, replace "
                           "it: run 'moldau cluster quorum remove-controller', then 'add-controller'.",
                 .nodes = list_of(silent)});
        if (!behind.empty())
            problems_.push_back({.kind = "controller-behind",
                                 .message = fmt::format("More than {} s behind the active controller: {}.",
                                                        long_behind_ms / 1000, named("controller", behind)),
                                 .remedy = "If 'moldau cluster quorum' shows that the lag does not shrink, check the "
                                           "disk and network of that node.",
                                 .nodes = list_of(behind)});
        if (!observing.empty() && state_.can_add_voters) {
            problems_.push_back(
                {.kind = "controller-not-voter",
                 .message = fmt::format("Running, but not a voter: {}. The controller quorum stops if it loses {}.",
                                        named("controller", observing), fatal_loss(voters)),
                 .remedy = "Run 'moldau cluster quorum add-controller --config server.properties' on that node.",
                 .nodes = list_of(observing)});
        } else {
            check_voter_count(voters);
        }
    }

    void check_voter_count(std::size_t voters) {
        if (voters == 2)
            problems_.push_back(
                {.kind = "two-voters",
                 .message = "The quorum has two voters and needs both. No controller is active if either fails.",
                 .remedy = fmt::format(
                     "Add a third controller with 'moldau cluster quorum add-controller'{}.",
                     state_.can_add_voters ? "" : ", after 'moldau cluster features upgrade kraft.version=1'")});
        if (voters == 1 && state_.configured_controllers > 1)
            problems_.push_back(
                {.kind = "single-voter",
                 .message = fmt::format(
                     "Controller {} is the only voter, but controller.quorum.bootstrap.servers names {} controllers.",
                     state_.quorum->leader, state_.configured_controllers),
                 .remedy = fmt::format(
                     "Start the other controllers and add them as voters, or remove them from the setting. {}",
                     standalone_advice),
                 .nodes = {state_.quorum->leader}});
    }

    void check_addresses() {
        for (const runtime::Endpoint& address : state_.other_clusters)
            problems_.push_back(
                {.kind = "separate-cluster",
                 .message = fmt::format("The node at {} belongs to another quorum.", runtime::to_text(address)),
                 .remedy = fmt::format("Check the addresses in --bootstrap. {}", standalone_advice)});
        for (const auto& [broker, error] : state_.unreachable)
            problems_.push_back(
                {.kind = "broker-unreachable",
                 .message = fmt::format("Broker {} cannot be reached at its advertised address {}: {}.", broker,
                                        runtime::to_text(state_.brokers.by_id.at(broker).endpoint), error),
                 .remedy = "If it runs, check name resolution, firewalls and its advertised.listeners. The DNS name of "
                           "a restarted pod may point to its old address for a minute.",
                 .nodes = {broker}});
    }

    void check_brokers() {
        if (state_.brokers.by_id.empty())
            problems_.push_back(
                {.kind = "no-brokers",
                 .message = "The node that was asked lists no brokers.",
                 .remedy = "Start the brokers. If they run, name one in --bootstrap: a controller without a quorum may "
                           "not know them, and Apache Kafka's controllers never list them."});
        Nodes fenced;
        for (const auto& [id, broker] : state_.brokers.by_id)
            if (broker.is_fenced) fenced.insert(id);
        Nodes running = fenced;
        std::erase_if(running, [this](NodeId id) { return !follows_metadata(id); });
        const std::string hint = running.empty() ? ""
                                                 : fmt::format(
                                                       " Still in contact with the controllers: {}. Such a broker is "
                                                       "probably starting, or has a disk that hangs or is full.",
                                                       named("broker", running));
        if (!fenced.empty())
            problems_.push_back(
                {.kind = "broker-fenced",
                 .message = fmt::format("Fenced: {}. A fenced broker has stopped, or does not reach the controllers.{}",
                                        named("broker", fenced), hint),
                 .remedy =
                     running == fenced
                         ? "Read the node's log, and check its disks."
                         : "Start the node again, or read its log. If it is lost, start a new node with its id, or run "
                           "'moldau cluster decommission'.",
                 .nodes = list_of(fenced)});
        Affected missing;
        Affected without_files;
        for_each_partition([&](const TopicPartition& name, const PartitionInfo& partition) {
            for (const NodeId replica : partition.replicas)
                if (!state_.brokers.by_id.contains(replica) && !is_active(replica)) add(missing, name, {replica});
            for (const NodeId replica : partition.offline)
                if (is_active(replica)) add(without_files, name, {replica});
        });
        report(
            missing, "broker-missing",
            fmt::format("{} replicas on {}, which the cluster does not know.", count_of(missing.partitions),
                        named("broker", missing.brokers)),
            "Start each missing broker, or move these replicas to other brokers with 'moldau cluster decommission'.");
        report(without_files, "replica-offline",
               fmt::format("{} files that {} cannot use.", count_of(without_files.partitions),
                           named("broker", without_files.brokers)),
               "The broker's log names the file and the cause.");
    }

    void check_partitions() {
        Affected leaderless;
        Affected under_min_isr;
        Affected under_replicated;
        for_each_partition([&](const TopicPartition& name, const PartitionInfo& partition) {
            const ReplicationState state = replication_state(state_.metadata, state_.targets, name, partition);
            Nodes behind(partition.replicas.begin(), partition.replicas.end());
            for (const NodeId replica : partition.isr)
                if (!state_.targets.silent_brokers.contains(replica)) behind.erase(replica);
            if (state.is_unavailable) {
                // Only these can lead without a loss of records.
                const Nodes in_sync(partition.isr.begin(), partition.isr.end());
                add(leaderless, name, in_sync.empty() ? behind : in_sync);
            } else if (state.is_under_replicated) {
                add(state.is_under_min_isr ? under_min_isr : under_replicated, name, behind);
            }
        });
        report(leaderless, "partition-offline",
               fmt::format("{} no leader and can be neither written nor read.", count_of(leaderless.partitions)),
               advice_on_leaderless(leaderless.brokers));
        report(under_min_isr, "partition-under-min-isr",
               fmt::format("{} fewer replicas in sync than min.insync.replicas, so records with acks=all are refused.",
                           count_of(under_min_isr.partitions)),
               advice_on_lagging(under_min_isr.brokers));
        report(under_replicated, "partition-under-replicated",
               fmt::format("{} replicas that are not in sync.", count_of(under_replicated.partitions)),
               advice_on_lagging(under_replicated.brokers));
    }

    /// The topic keeps the replicas that it got at its first use, perhaps on a single node.
    void check_internal_topic(std::string_view topic, std::string_view kind, std::string_view content,
                              std::string_view users) {
        constexpr std::size_t usual_replicas = 3;
        if (state_.brokers.by_id.size() < usual_replicas) return;
        Affected unreplicated;
        for_each_partition([&](const TopicPartition& name, const PartitionInfo& partition) {
            if (name.topic == topic && partition.replicas.size() == 1)
                add(unreplicated, name, {partition.replicas.front()});
        });
        report(unreplicated, kind,
               fmt::format("{} a single copy of {}. If {} fails, {} stop.", count_of(unreplicated.partitions), content,
                           (unreplicated.brokers.size() > 1 ? "one of " : "") + named("broker", unreplicated.brokers),
                           users),
               "Give them more replicas with 'moldau cluster balance --replication-factor 3'.");
    }

    void check_moves() {
        for (const auto& [broker, partitions] : state_.stuck_moves) {
            const Affected moves{{partitions.begin(), partitions.end()}, {broker}};
            report(moves, "move-stuck",
                   fmt::format("{} a move to broker {}, which {}.", count_of(moves.partitions), broker,
                               is_active(broker) ? "copies nothing" : "does not run"),
                   fmt::format("{}, or cancel the move with 'moldau partition cancel'.",
                               is_active(broker) ? "Read the broker's log, raise the throttle" : "Start the broker"));
        }
    }

    void check_balancer() {
        if (!state_.balancer || !*state_.balancer || (*state_.balancer)->state != "blocked") return;
        problems_.push_back({.kind = "balancer-blocked",
                             .message = fmt::format("The balancer is blocked: {}.", (*state_.balancer)->reason),
                             .remedy = "Remove the cause, for example by adding brokers or space; the balancer then "
                                       "goes on. To leave the cluster as it is, run 'moldau balancer pause'."});
    }

    void check_transactions() {
        if (state_.hanging_transactions.empty()) return;
        Affected hanging;
        for (const OpenTransaction& each : state_.hanging_transactions) add(hanging, each.partition, {});
        const auto& [partition, producer] = state_.hanging_transactions.front();
        report(hanging, "transaction-hanging",
               fmt::format("{} an open transaction that no coordinator will end. Consumers with "
                           "isolation.level=read_committed cannot read past it.",
                           count_of(hanging.partitions)),
               fmt::format("'moldau txn abort {} --partition {} --start-offset {}' ends the first of them.",
                           partition.topic, partition.partition, producer.transaction_start.value_or(no_offset)));
    }

    void report_failed_checks() {
        if (!state_.all_topics)
            problems_.push_back(
                {.kind = "check-failed",
                 .message = fmt::format("Could not check all topics: {}.", state_.all_topics.error().message),
                 .remedy = "Run the command again, as a user with Describe and DescribeConfigs on all topics."});
        for (const auto& [subject, error] : state_.failed_checks)
            problems_.push_back(
                {.kind = "check-failed",
                 .message = fmt::format("Could not check {}: {}", subject, error),
                 .remedy = error.contains("AUTHORIZATION_FAILED")
                               ? "Run the command as a user with Describe on the cluster."
                               : "Run the command again. If the error stays, read the logs of the brokers."});
    }

    Nodes stopped_of(const Nodes& brokers) const {
        Nodes stopped;
        for (const NodeId broker : brokers)
            if (!is_active(broker)) stopped.insert(broker);
        return stopped;
    }

    std::string advice_on_leaderless(const Nodes& brokers) const {
        // A broker that is cut off names no leaders, although it may have the only whole replica.
        if (!state_.quorum && state_.quorum.error().code != FailureKind::denied)
            return "Do not change or replace any volume. Bring a majority of the controllers back, then check again.";
        const Nodes stopped = stopped_of(brokers);
        if (stopped.empty())
            return fmt::format(
                "Running, but perhaps without the latest data: {}. If a node is cut off or has just started, check "
                "again in a minute. Check that log.dirs names all its directories. If the partition stays offline, "
                "keep the node's volume, and start the node from a copy of the volume that has the partition. If the "
                "topic is tiered or backed up, 'moldau remote restore --config FILE --topics TOPIC --as NEW_NAME' "
                "restores its "
                "records into a new topic (docs/operating/backup.md). If other replicas exist, 'moldau partition elect "
                "TOPIC:PARTITION --unclean' makes one of them the leader, and the records that it lacks are lost.",
                named("broker", brokers));
        return fmt::format(
            "Start {}, where the data is complete. Only if that data is lost for good, 'moldau partition elect "
            "TOPIC:PARTITION --unclean' lets another replica lead, and the records that it lacks are lost.",
            named("broker", stopped));
    }

    std::string advice_on_lagging(const Nodes& brokers) const {
        Nodes stopped = stopped_of(brokers);
        std::erase_if(stopped, [this](NodeId id) { return follows_metadata(id); });
        if (!stopped.empty()) return fmt::format("Start {}; the replicas then catch up.", named("broker", stopped));
        return fmt::format(
            "{} should catch up without help. If not, check the disk, the network and the broker's log there.",
            capitalised(named("broker", brokers)));
    }

    template <class Visit>
    void for_each_partition(Visit visit) const {
        for (const auto& [topic, info] : state_.metadata.topics)
            for (const auto& [index, partition] : info.partitions) visit(TopicPartition{topic, index}, partition);
    }

    static void add(Affected& affected, const TopicPartition& name, const Nodes& brokers) {
        if (affected.partitions.empty() || affected.partitions.back() != name) affected.partitions.push_back(name);
        affected.brokers.insert(brokers.begin(), brokers.end());
    }

    void report(const Affected& affected, std::string_view kind, std::string message, std::string remedy) {
        if (affected.partitions.empty()) return;
        problems_.push_back({.kind = kind,
                             .message = std::move(message),
                             .remedy = std::move(remedy),
                             .nodes = list_of(affected.brokers),
                             .partitions = affected.partitions});
    }

    const ClusterState& state_;
    std::vector<Problem> problems_;
};

Problem future_timestamp_notice(const ClusterState& state) {
    const auto& [first, segment] = *state.future_segments.begin();
    Problem notice{
        .kind = "future-timestamp",
        .message = fmt::format("A record in {} has the timestamp {}. That is in the future, and until then "
                               "retention.ms deletes nothing there.{}",
                               to_text(first), utc(segment.timestamp),
                               state.future_segments.size() > 1
                                   ? fmt::format(" {} partitions have such a record.", state.future_segments.size())
                                   : ""),
        .remedy = "Correct the producer's clock or unit; message.timestamp.after.max.ms rejects such records. "};
    // A trim leaves the active segment with its timestamp.
    notice.remedy += segment.end == no_offset ? "Once its segment is full, this note names the command that deletes it."
                                              : fmt::format(
                                                    "'moldau topic trim {}:{} --before {}' shows a plan to delete its "
                                                    "segment, whatever the age of the other records in it.",
                                                    first.topic, first.partition, segment.end);
    for (const auto& [partition, each] : state.future_segments) notice.partitions.push_back(partition);
    return notice;
}

}  // namespace

std::vector<Problem> find_problems(const ClusterState& state) {
    return Search(state).run();
}

std::vector<Problem> find_notices(const ClusterState& state) {
    std::vector<Problem> notices = state.table_notices;
    const auto add_unknown = [&notices](std::string_view subject, const Failure& failure) {
        notices.push_back({.kind = "unknown",
                           .message = fmt::format("Could not check {}: {}", subject, failure.message),
                           .remedy = "Run the command again, with Describe and DescribeConfigs on the cluster."});
    };
    if (!state.drained) {
        add_unknown("whether brokers are drained", state.drained.error());
    } else if (!state.drained->empty()) {
        notices.push_back(
            {.kind = "broker-drained",
             .message = fmt::format("Drained: {}. A drained broker leads only where no other replica can.",
                                    named("broker", *state.drained)),
             .remedy =
                 fmt::format("After the maintenance, run 'moldau cluster drain {} --undo'.", *state.drained->begin()),
             .nodes = list_of(*state.drained)});
    }
    for (const UnusableDisk& disk : state.unusable_disks)
        if (disk.still_has_room)
            notices.push_back(
                {.kind = "disk-almost-full",
                 .message = fmt::format("The disk of broker {} is more than 90 % full: {} MiB are free in {}.",
                                        disk.broker, disk.free_bytes >> 20, disk.directory),
                 .remedy = "Add space, or lower a topic's retention. 'moldau topic sizes' shows the largest topics.",
                 .nodes = {disk.broker}});
    if (auto notice = find_unreplicated_topics(state, false)) notices.push_back(std::move(*notice));
    if (!state.future_segments.empty()) notices.push_back(future_timestamp_notice(state));
    if (state.balancer && !*state.balancer) {
        add_unknown("the balancer", state.balancer->error());
    } else if (state.balancer && (*state.balancer)->state == "paused") {
        notices.push_back(
            {.kind = "balancer-paused",
             .message = "The balancer is paused, so it does not move replicas away from lost brokers or full disks.",
             .remedy = "'moldau balancer resume' resumes it."});
    }
    return notices;
}

}  // namespace moldau::client
