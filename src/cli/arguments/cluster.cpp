#include "arguments/definitions.h"

namespace moldau::cli {

namespace {

template <class Asked>
CLI::App& define_cluster_command(CLI::App& cluster, Plan& plan, const char* name, const char* help,
                                 const char* examples) {
    CLI::App& command = *cluster.add_subcommand(name, help);
    finish_online(command, plan, std::make_shared<Asked>(), examples);
    return command;
}

void define_health(CLI::App& cluster, Plan& plan) {
    auto asked = std::make_shared<ClusterHealth>();
    CLI::App& command = *cluster.add_subcommand("health", "Find problems of nodes and partitions, and say what to do");
    add_wait(command, asked->wait, "Check again until there are no problems, at most for this long (default 10m)");
    finish_online(command, plan, asked,
                  "The exit code is 0 if there are no problems, otherwise 1.\n"
                  "\nExamples:\n  moldau cluster health\n  moldau cluster health --wait 2m");
}

void define_add_controller(CLI::App& quorum, Plan& plan) {
    auto asked = std::make_shared<AddController>();
    CLI::App& command = *quorum.add_subcommand("add-controller", "Add a running controller to the quorum's voters");
    command
        .add_option("-c,--config", asked->config,
                    "The controller's server.properties; run the command on the controller's machine")
        ->required()
        ->type_name("FILE");
    command.add_flag("--dry-run", asked->dry_run, "Show what would be added, change nothing");
    finish_online(
        command, plan, asked,
        "The controller must have been formatted with 'moldau storage format --no-initial-controllers', and must have "
        "caught up.\n"
        "\nExamples:\n  moldau cluster quorum add-controller --config server.properties -b node1:9092");
}

void define_remove_controller(CLI::App& quorum, Plan& plan) {
    auto asked = std::make_shared<RemoveController>();
    CLI::App& command = *quorum.add_subcommand("remove-controller", "Remove a controller from the quorum's voters");
    add_node_id(command, "NODE,-i,--controller-id", asked->node,
                "Id of the controller, as the first argument or with --controller-id")
        ->required()
        ->option_text(" ");
    add_parsed<DirectoryId>(command, "-d,--controller-directory-id", asked->directory_id, parse_directory_id,
                            "Id of its metadata directory (default: the one that the quorum knows)");
    command.add_flag("--dry-run", asked->dry_run, "Show what would be removed, change nothing");
    finish_online(command, plan, asked, "Examples:\n  moldau cluster quorum remove-controller 3");
}

/// Shows the quorum unless one of its commands is named.
void define_quorum(CLI::App& cluster, Plan& plan) {
    CLI::App& quorum = define_cluster_command<ClusterQuorum>(cluster, plan, "quorum",
                                                             "Show the voters and observers of the metadata log",
                                                             "Examples:\n  moldau cluster quorum");
    quorum.callback([&quorum, &plan] {
        if (quorum.get_subcommands().empty()) plan.command = ClusterQuorum{};
    });
    define_add_controller(quorum, plan);
    define_remove_controller(quorum, plan);
}

/// Shows the features unless its command is named.
void define_features(CLI::App& cluster, Plan& plan) {
    CLI::App& features = define_cluster_command<ClusterFeatures>(
        cluster, plan, "features", "Show finalized and supported feature levels",
        "SUPPORTED shows the levels that the brokers announce. A Moldau broker announces the same levels as Apache\n"
        "Kafka, so that both can run in one cluster. It refuses to finalize a level that it does not implement yet.\n\n"
        "Examples:\n"
        "  moldau cluster features");
    features.callback([&features, &plan] {
        if (features.get_subcommands().empty()) plan.command = ClusterFeatures{};
    });
    auto asked = std::make_shared<UpgradeFeatures>();
    CLI::App& command = *features.add_subcommand("upgrade", "Raise the levels of features");
    add_list(command, "LEVEL,--feature", "--feature", asked->levels, parse_feature_level,
             "The new level as feature=level, as an argument or with --feature; may be repeated")
        ->required()
        ->option_text(" ");
    command.add_flag("--dry-run", asked->dry_run, "Check the upgrade, change nothing");
    finish_online(command, plan, asked,
                  "metadata.version and kraft.version cannot be lowered again.\n"
                  "\nExamples:\n  moldau cluster features upgrade kraft.version=1");
}

void define_unregister(CLI::App& cluster, Plan& plan) {
    auto asked = std::make_shared<UnregisterBroker>();
    CLI::App& command = *cluster.add_subcommand("unregister",
                                                "Remove the registration of a broker that has stopped permanently. Its "
                                                "replicas are not moved; 'cluster decommission' does that");
    add_node_id(command, "BROKER,-i,--id", asked->broker, "Id of the broker, as the first argument or with --id")
        ->required()
        ->option_text(" ");
    finish_online(command, plan, asked, "Examples:\n  moldau cluster unregister 4");
}

}  // namespace

void define_clients(CLI::App& root, Plan& plan) {
    CLI::App& client = add_command_group(root, "client", "Show who is connected");
    CLI::App& command = *client.add_subcommand("list", "List the connected clients with their topics and rates");
    finish_online(
        command, plan, std::make_shared<ClientList>(),
        "Each row sums the connections to all brokers that have the same user, address, client id and software.\n"
        "IN and OUT are the bytes of records that the client produces and consumes. Use -o json to see all of its\n"
        "topics. You need the Describe permission on the cluster.\n"
        "\nExamples:\n  moldau client list\n  moldau client list -o json");
}

void define_cluster(CLI::App& root, Plan& plan) {
    CLI::App& cluster = add_command_group(
        root, "cluster", "Show the cluster's health, quorum and features; balance, drain and remove brokers");
    define_cluster_command<ClusterId>(cluster, plan, "id", "Show the cluster's id",
                                      "Examples:\n  moldau cluster id -b 127.0.0.1:9092");
    define_cluster_command<ClusterDescribe>(cluster, plan, "describe", "Show the nodes",
                                            "LAG counts the records of the metadata log that a node lacks.\n"
                                            "\nExamples:\n  moldau cluster describe -o json");
    define_health(cluster, plan);
    define_quorum(cluster, plan);
    define_features(cluster, plan);
    define_cluster_command<ClusterApiVersions>(cluster, plan, "api-versions", "Show the APIs that each broker serves",
                                               "Examples:\n  moldau cluster api-versions");
    define_cluster_moves(cluster, plan);
    define_cluster_tails(cluster, plan);
    define_unregister(cluster, plan);
}

}  // namespace moldau::cli
