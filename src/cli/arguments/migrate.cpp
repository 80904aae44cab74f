#include "arguments/definitions.h"

namespace moldau::cli {

void define_migrate(CLI::App& root, Plan& plan) {
    CLI::App& migrate = add_command_group(
        root, "migrate", "Check and monitor the replacement of an Apache Kafka cluster's nodes by Moldau");

    auto checked = std::make_shared<MigrateCheck>();
    CLI::App& check = *migrate.add_subcommand("check", "List the obstacles to migrating the cluster to Moldau");
    check
        .add_option("-c,--config", checked->configs, "The server.properties of a node on this machine; may be repeated")
        ->type_name("FILE");
    finish_online(check, plan, checked,
                  "It changes nothing. The exit code is 1 if there are obstacles.\n\nExamples:\n"
                  "  moldau migrate check -b kafka1:9092 --config /etc/kafka/server.properties");

    auto asked = std::make_shared<MigrateStatus>();
    CLI::App& status = *migrate.add_subcommand(
        "status", "Show which nodes run Kafka or Moldau, and whether each can be stopped safely");
    add_node_id(status, "-n,--node", asked->node,
                "Check whether this node can be stopped safely; the command does not stop it");
    add_wait(status, asked->wait, "Check again until the node can be stopped, at most for this long (default 10m)");
    finish_online(
        status, plan, asked,
        "The exit code is 0 if the node can be stopped safely. Without --node, it is 0 if you can stop any single "
        "node.\n\n"
        "Examples:\n"
        "  moldau migrate status\n  moldau migrate status --node 2 --wait");
}

}  // namespace moldau::cli
