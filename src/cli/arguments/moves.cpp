#include <fmt/ranges.h>

#include "arguments/definitions.h"
#include "topics/topic_pattern.h"

namespace moldau::cli {
namespace {

constexpr const char* plan_footer =
    "Without --execute the plan is only shown. An interrupted command leaves its moves running; run it again to\n"
    "wait for them to finish and to remove the throttle.\n\nExamples:\n";

CLI::Option* add_partition_filters(CLI::App& command, std::vector<PartitionFilter>& filters, const std::string& help) {
    return add_topics(command, "TOPIC,--topic", filters, parse_partition_filters, help);
}

CLI::Option* add_broker_id(CLI::App& command, const char* flag, NodeId& target, const char* help) {
    return add_node_id(command, flag, target, help)->type_name("ID");
}

void define_move(CLI::App& partition, Plan& plan) {
    auto asked = std::make_shared<PartitionMove>();
    CLI::App& command = *partition.add_subcommand("move", "Move replicas to other brokers or log directories");
    auto* topics = add_partition_filters(command, asked->filters, "Topics, or partitions such as orders:0,1");
    auto* replicas =
        add_parsed<BrokerIds>(
            command, "--replicas", asked->replicas, [](std::string_view text) { return parse_broker_ids(text); },
            "The new brokers of each partition, separated by commas; the first is the preferred leader")
            ->needs(topics);
    auto* from =
        add_broker_id(command, "--from", asked->from, "Move the replicas off this broker; needs --to")->needs(topics);
    auto* to = add_broker_id(command, "--to", asked->to, "The broker that receives the replicas of --from");
    from->needs(to)->excludes(replicas);
    to->needs(from);
    command
        .add_option("--from-file,--reassignment-json-file", asked->file,
                    "Read the moves from a JSON file in the format of kafka-reassign-partitions")
        ->type_name("FILE")
        ->excludes(topics);
    command.add_flag("--fewer-replicas", asked->allows_fewer_replicas,
                     "Let a list of brokers be shorter than the partition's present one");
    auto within = std::make_shared<DirectoryMove>();
    auto* broker = add_broker_id(command, "--broker", within->broker,
                                 "Move replicas between the log directories of this broker; needs --log-dir");
    auto* directory = command.add_option("--log-dir", within->directory,
                                         "The directory in that broker's log.dirs that receives the replicas");
    broker->needs(topics, directory)->excludes(replicas, from);
    directory->type_name("DIR")->needs(broker);
    add_move_options(command, asked->options);
    finish_online(command, plan, asked,
                  std::string(plan_footer) +
                      "  moldau partition move orders:0 --replicas 2,3,4\n"
                      "  moldau partition move 'logs-.*' --from 2 --to 4 --throttle 50MiB --execute\n"
                      "  moldau partition move orders --broker 2 --log-dir /mnt/disk2 --execute\n"
                      "  moldau partition move --from-file plan.json --execute");
    command.callback([asked, within, &plan] {
        if (within->broker != no_node) {
            plan.command =
                MoveCommand(DirectoryMove{asked->filters, within->broker, within->directory, asked->options});
            return;
        }
        if (asked->file.empty() && asked->replicas.empty() && asked->from == no_node)
            throw CLI::RequiredError("--replicas, --from with --to, --broker with --log-dir, or --from-file");
        plan.command = MoveCommand(*asked);
    });
}

void define_moves(CLI::App& partition, Plan& plan) {
    auto asked = std::make_shared<PartitionMoves>();
    CLI::App& command = *partition.add_subcommand("moves", "Show the running replica moves (partition reassignments)");
    command.add_flag("--wait", asked->waits,
                     "Wait for the moves to finish, then remove their throttle and elect the preferred leaders");
    finish_online(command, plan, asked, "Examples:\n  moldau partition moves\n  moldau partition moves --wait");
}

void define_cancel(CLI::App& partition, Plan& plan) {
    auto asked = std::make_shared<PartitionCancel>();
    CLI::App& command = *partition.add_subcommand(
        "cancel", "Cancel the running moves of the named topics, or all moves with --all, and remove their throttle");
    auto* topics = add_partition_filters(command, asked->filters, "Topics, or partitions such as orders:0,1");
    auto* all = command.add_flag_callback("--all", [] {}, "Cancel the running moves of all topics")->excludes(topics);
    finish_online(command, plan, asked, "Examples:\n  moldau partition cancel --all");
    command.callback([asked, all, &plan] {
        if (asked->filters.empty() && all->empty()) throw CLI::RequiredError("TOPIC, or --all,");
        plan.command = MoveCommand(*asked);
    });
}

void define_elect(CLI::App& partition, Plan& plan) {
    auto asked = std::make_shared<PartitionElect>();
    CLI::App& command = *partition.add_subcommand("elect", "Elect the preferred replicas as leaders");
    auto* topics = add_partition_filters(command, asked->filters, "Topics, or partitions (default: all)");
    command
        .add_flag(
            "--unclean", asked->is_unclean,
            "Elect an out-of-sync replica for partitions that have no leader. Records that this replica lacks are lost")
        ->needs(topics);
    finish_online(command, plan, asked, "Examples:\n  moldau partition elect");
}

}  // namespace

std::array<CLI::Option*, 3> add_move_options(CLI::App& command, MoveOptions& options) {
    return {command.add_flag("--execute", options.execute, "Start the moves; without it, only the plan is shown"),
            add_parsed<std::size_t>(command, "--throttle", options.throttle_bytes, parse_rate,
                                    "Bytes per second that each broker may copy (default: no limit)")
                ->type_name("N(KiB|MiB|GiB)"),
            command.add_flag_callback(
                "--no-wait", [&options] { options.waits = false; },
                "Exit as soon as the moves have started. A throttle stays until 'partition moves --wait' removes it")};
}

void define_partition(CLI::App& root, Plan& plan) {
    CLI::App& partition = add_command_group(root, "partition", "Move replicas between brokers, and elect leaders");
    define_move(partition, plan);
    define_moves(partition, plan);
    define_cancel(partition, plan);
    define_elect(partition, plan);
}

void define_balancer(CLI::App& root, Plan& plan) {
    CLI::App& group = add_command_group(root, "balancer", "Let the cluster move replicas and leaders by itself");
    const auto define = [&](BalancerVerb verb, const char* name, const char* help) {
        finish_online(*group.add_subcommand(name, help), plan, std::make_shared<BalancerVerb>(verb),
                      fmt::format("Examples:\n  moldau balancer {}", name));
    };
    define(BalancerVerb::status, "status", "Show the balancer's state, and its latest moves with their reasons");
    define(BalancerVerb::enable, "enable", "Turn the balancer on (sets moldau.balance.enable for all brokers)");
    define(BalancerVerb::disable, "disable", "Turn the balancer off; running moves continue");
    define(BalancerVerb::pause, "pause", "Stop the balancer from starting new moves; running moves continue");
    define(BalancerVerb::resume, "resume", "Let a paused balancer start moves again");
}

void define_cluster_moves(CLI::App& cluster, Plan& plan) {
    auto balance = std::make_shared<ClusterBalance>();
    CLI::App& balancing = *cluster.add_subcommand("balance", "Even out replicas, leaders and bytes among the brokers");
    balancing
        .add_option(
            "-r,--replication-factor", balance->min_replication_factor,
            "Give all topics at least this many replicas. With 3 or more, a min.insync.replicas of 1 is raised to 2")
        ->check(whole_number(1, std::numeric_limits<std::int16_t>::max()));
    add_move_options(balancing, balance->options);
    finish_online(balancing, plan, balance,
                  std::string(plan_footer) +
                      "  moldau cluster balance\n"
                      "  moldau cluster balance --throttle 50MiB --execute");

    auto drain = std::make_shared<ClusterDrain>();
    CLI::App& draining = *cluster.add_subcommand(
        "drain", "Move partition leadership off a broker until you run this with --undo; its replicas stay");
    add_broker_id(draining, "BROKER", drain->broker, "The broker's id")->required()->option_text(" ");
    draining.add_flag("--undo", drain->is_undone, "Let the broker lead partitions again");
    finish_online(
        draining, plan, drain,
        "The broker keeps its replicas, and stays drained across restarts. The exit code is 1 if it still leads\n"
        "a partition.\n\nExamples:\n  moldau cluster drain 2\n  moldau cluster drain 2 --undo");

    auto decommission = std::make_shared<ClusterDecommission>();
    CLI::App& emptying = *cluster.add_subcommand(
        "decommission", "Move all replicas off brokers that you want to remove, and unregister those that are stopped");
    emptying
        .add_option_function<std::vector<std::string>>(
            "BROKER",
            [decommission](const std::vector<std::string>& texts) {
                decommission->brokers = or_throw("BROKER", parse_broker_ids(fmt::to_string(fmt::join(texts, ","))));
            },
            "Ids of the brokers; they may be running or lost")
        ->required()
        ->option_text(" ");
    add_move_options(emptying, decommission->options);
    finish_online(emptying, plan, decommission,
                  std::string(plan_footer) + "  moldau cluster decommission 4 5 --throttle 50MiB --execute");
}

}  // namespace moldau::cli
