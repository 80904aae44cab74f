#include "arguments/definitions.h"

namespace moldau::cli {

namespace {

/// What an unset variable of a shell gives is not what the user meant.
CLI::Validator not_empty() {
    return CLI::Validator([](const std::string& text) { return text.empty() ? "it must not be empty" : ""; }, "");
}

CLI::Option* add_config_file(CLI::App& command, const char* names, std::string& path,
                             const char* help = "The node's server.properties") {
    return command.add_option(names, path, help)->required()->check(not_empty())->type_name("FILE");
}

void define_tails(CLI::App& storage, Plan& plan) {
    using Action = StorageTails::Action;
    CLI::App& tails = add_command_group(
        storage, "tails",
        "Manage this node's saved tails: committed records that it cut from its logs because the leader lacked them");
    auto asked = std::make_shared<StorageTails>();
    const auto add = [&](Action action, const std::string& name, const std::string& help, std::string_view example) {
        CLI::App* command = tails.add_subcommand(name, help);
        add_config_file(*command, "-c,--config", asked->config);
        command->footer(
            fmt::format("The broker may be running.\n\nExamples:\n  moldau storage tails {} -c server.properties{}",
                        name, example));
        command->callback([asked, action, &plan] {
            asked->action = action;
            plan.command = *asked;
        });
        return command;
    };
    add(Action::list, "list", "List the saved tails of this node", "");
    CLI::App* copy = add(Action::export_to, "export",
                         "Copy saved tails to segment files, which 'moldau log dump' reads", " --to rescued");
    copy->add_option("ID", asked->ids, "The ids of the tails (default: all)");
    copy->add_option("--to", asked->target, "The directory that gets the saved tails, each as a segment file")
        ->required()
        ->check(not_empty())
        ->type_name("DIR");
    CLI::App* discard = add(Action::discard, "discard",
                            "Delete saved tails, which may be the last copy of their records", " 5c1f09a27be4d310");
    discard->add_option("ID", asked->ids, "The tails, as 'moldau storage tails list' names them")->required();
}

void define_declaration(CLI::App& storage, Plan& plan, StorageDeclare::Statement statement, const std::string& name,
                        const std::string& help, std::string_view details) {
    auto asked = std::make_shared<StorageDeclare>(StorageDeclare{.statement = statement, .config = {}});
    CLI::App& command = *storage.add_subcommand(name, help);
    add_config_file(command, "-c,--config", asked->config);
    finish_command(command, plan, asked,
                   fmt::format("{}\n\nExamples:\n  moldau storage {} -c server.properties", details, name));
}

void define_format(CLI::App& storage, Plan& plan) {
    auto asked = std::make_shared<StorageFormat>();
    CLI::App& command = *storage.add_subcommand("format", "Prepare the log directories of a new node");
    add_config_file(command, "-c,--config", asked->config);
    command.add_option("-t,--cluster-id", asked->cluster_id, "The cluster's id, from 'moldau storage random-uuid'")
        ->required()
        ->check(not_empty());
    command.add_flag("-s,--standalone", asked->standalone, "This controller is the only voter of a new quorum");
    command.add_flag("-N,--no-initial-controllers", asked->no_initial_controllers,
                     "This node joins a quorum that exists or is formatted elsewhere");
    command.add_option("-I,--initial-controllers", asked->initial_controllers,
                       "The first voters, id@host:port:directory-id, separated by commas; the same for every node");
    command
        .add_option("-r,--release-version", asked->release_version,
                    "The release of Apache Kafka whose metadata version to use, such as 4.4 or 4.3.1")
        ->check(not_empty());
    add_list(command, "-f,--feature", "--feature", asked->features, parse_feature_level,
             "A feature's level, feature=level; may be repeated")
        ->allow_extra_args(false);
    command
        .add_option("-S,--add-scram", asked->scram_users,
                    "A first user, as 'SCRAM-SHA-512=[name=alice,password=secret]'; may be repeated. To keep the "
                    "password off the command line, use password.file or password.env instead of password")
        ->allow_extra_args(false);
    command.add_flag("-g,--ignore-formatted", asked->ignore_formatted,
                     "Skip directories that are already formatted, instead of failing");
    finish_command(
        command, plan, asked,
        "All nodes of a cluster get the same --cluster-id and the same --initial-controllers. A directory id comes "
        "from\n"
        "'moldau storage random-uuid'; each controller needs its own.\n"
        "\nExamples:\n"
        "  moldau storage format --standalone -t $(moldau storage random-uuid) -c config/server.properties\n"
        "  moldau storage format -t $CLUSTER -I 1@node1:9093:$A,2@node2:9093:$B,3@node3:9093:$C -c server.properties");
}

void define_repair(CLI::App& storage, Plan& plan) {
    auto asked = std::make_shared<StorageRepair>();
    CLI::App& command = *storage.add_subcommand("repair", "Remove damaged records from the segments of a stopped node");
    add_config_file(command, "CONFIG,-c,--config", asked->config)->option_text(" ");
    command
        .add_option("--partition", asked->partitions,
                    "Check and repair only this partition, such as orders-0; may be repeated")
        ->allow_extra_args(false);
    command.add_flag("--ignore-replicas", asked->ignores_replicas,
                     "Discard damaged records instead of recovering them from other replicas; use it only if those are "
                     "lost or damaged too");
    command.add_flag("--execute", asked->executes, "Make the repair; without it, only the plan is shown");
    finish_command(
        command, plan, asked,
        "It reads all records, and lists the offsets that would be lost. All other records keep their offsets.\n"
        "If another replica is in sync, nothing is lost: the node copies the partition again after its start.\n\n"
        "Examples:\n  moldau storage repair config/server.properties");
}

}  // namespace

void define_storage(CLI::App& root, Plan& plan) {
    CLI::App& storage = add_command_group(root, "storage", "Format and inspect the log directories of this machine");
    define_format(storage, plan);

    auto asked = std::make_shared<StorageInfo>();
    CLI::App& info = *storage.add_subcommand("info", "Show what is in the log directories");
    add_config_file(info, "-c,--config", asked->config);
    finish_command(info, plan, asked, "Examples:\n  moldau storage info -c config/server.properties");

    auto checked = std::make_shared<StorageCheck>();
    CLI::App& check = *storage.add_subcommand(
        "check",
        "Check whether this version can open the log directories and partitions, and show how to fix problems");
    add_config_file(check, "CONFIG,-c,--config", checked->config,
                    "The node's server.properties, as the first argument or with --config")
        ->option_text(" ");
    finish_command(check, plan, checked, "Examples:\n  moldau storage check config/server.properties");

    define_repair(storage, plan);
    define_tails(storage, plan);
    define_declaration(
        storage, plan, StorageDeclare::Statement::restored, "declare-restored",
        "Mark the log directories as restored from an old copy; run it before you start the node",
        "The node then catches up with the others before it votes or leads. Do not use it if all nodes are\n"
        "restored: no node would be left to catch up with.");
    define_declaration(
        storage, plan, StorageDeclare::Statement::skip_recovery, "skip-recovery",
        "Let a controller that has lost its data vote without recovering first; committed metadata may be lost",
        "A controller with an empty or restored volume waits for all other voters. Use this command only if one\n"
        "of them will never return, or if most voters have lost their data. Then restart the node. Metadata that was\n"
        "only on the missing or lost volumes is lost.");

    auto setup = std::make_shared<ContainerSetup>();
    CLI::App& configure = *storage.add_subcommand(
        "configure", "Write a server.properties from KAFKA_* variables, and format its directory if needed");
    add_config_file(configure, "-c,--config", setup->config, "The file to write");
    configure.add_option("--base", setup->base, "A file with settings that the variables override")->type_name("FILE");
    configure.add_option("--default-log-dir", setup->default_data, "The log directory to use if no setting names one")
        ->type_name("DIR");
    configure.add_flag_callback("--no-format", [setup] { setup->formats = false; }, "Only write the file");
    finish_command(
        configure, plan, setup,
        "The container's entry point runs this before the broker.\n\nExamples:\n"
        "  KAFKA_NODE_ID=1 KAFKA_LOG_DIRS=/var/lib/moldau/data moldau storage configure -c /tmp/server.properties");

    CLI::App& random = *storage.add_subcommand("random-uuid", "Print a new random id");
    finish_command(random, plan, std::make_shared<StorageRandomUuid>(), "Examples:\n  moldau storage random-uuid");
}

}  // namespace moldau::cli
