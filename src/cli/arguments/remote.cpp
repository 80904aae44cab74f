// The commands for a store of tiered segments.

#include "arguments/definitions.h"
#include "topics/topic_pattern.h"

namespace moldau::cli {

void define_remote(CLI::App& root, Plan& plan) {
    CLI::App& group =
        *root.add_subcommand("remote", "Inspect the bucket or directory of a tiered Apache Kafka cluster");
    group.require_subcommand(1);
    const auto define = [&](RemoteCommand::Verb verb, const char* name, const char* help, const char* remark) {
        const auto asked = std::make_shared<RemoteCommand>(verb);
        CLI::App& command = *group.add_subcommand(name, help);
        command.add_option("-c,--config", asked->config, "A server.properties with the store's settings")
            ->required()
            ->type_name("FILE");
        if (verb == RemoteCommand::Verb::list) {
            add_repeated(command, "--topics", asked->topics, parse_topics,
                         "Only these: names and patterns, with commas between");
            command.add_flag("--partitions", asked->shows_partitions,
                             "Read all manifests, and show the offsets of each partition");
        }
        verb == RemoteCommand::Verb::orphans ? add_connect_options(command, plan) : add_output_option(command, plan);
        command.footer(fmt::format("{}\n\nExamples:\n  moldau remote {} --config server.properties", remark, name));
        command.callback([asked, &plan] { plan.command = *asked; });
    };
    define(RemoteCommand::Verb::check, "check", "Try the store's address, credentials and rights",
           "It writes two small objects and deletes them again.");
    define(RemoteCommand::Verb::list, "list", "List the topics in the store, without a cluster",
           "With --partitions the exit code is 1 if a segment cannot be used.");
    define(RemoteCommand::Verb::orphans, "orphans",
           "Find objects that the cluster has forgotten, and those that it misses",
           "It changes nothing. The exit code is 1 if it finds any.");
}

}  // namespace moldau::cli
