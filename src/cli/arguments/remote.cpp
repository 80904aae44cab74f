// The commands for a store of tiered segments.

#include <moldau/metadata/topic_name.h>

#include "arguments/definitions.h"
#include "arguments/setting_values.h"
#include "arguments/times.h"
#include "topics/topic_pattern.h"

namespace moldau::cli {
namespace {

CLI::Option* add_stored_topics(CLI::App& command, RemoteCommand& asked) {
    return add_repeated(command, "--topics", asked.topics, parse_topics,
                        "Only these topics: names or regular expressions such as 'logs-.*', separated by commas");
}

void add_list_options(CLI::App& command, RemoteCommand& asked) {
    CLI::Option* topics = add_stored_topics(command, asked);
    CLI::Option* partitions = command.add_flag("--partitions", asked.shows_partitions,
                                               "Read all manifests, and show the offsets of each partition");
    command.add_flag("--backups", asked.shows_backups, "List the cluster backups instead of the topics")
        ->excludes(topics)
        ->excludes(partitions);
}

Result<std::string> parse_new_topic_name(std::string_view name) {
    MOLDAU_CHECK(metadata::check_topic_name(name));
    return std::string(name);
}

bool needs_cluster(RemoteCommand::Verb verb) {
    return verb == RemoteCommand::Verb::orphans || verb == RemoteCommand::Verb::restore ||
           verb == RemoteCommand::Verb::forget;
}

void add_backup_option(CLI::App& command, RemoteCommand& asked) {
    command
        .add_option("--backup", asked.backup,
                    "The backup's name from 'remote list --backups'. Omit the time, or give a cluster id, to get the "
                    "newest backup")
        ->type_name("NAME");
}

void add_forget_options(CLI::App& command, RemoteCommand& asked) {
    command
        .add_option("OWNER", asked.backup,
                    "The cluster whose objects are deleted: the part before the slash in its backups' names ('remote "
                    "list --backups')")
        ->required()
        ->transform(without_carriage_return)
        ->option_text(" ");
    command.add_flag("--accept-loss", asked.accepts_loss,
                     "Remove the objects even if they are the last copy of records or schemas, or if their cluster may "
                     "still be running");
    command.add_flag("--execute", asked.executes, "Remove the objects; without it, only show them");
}

void add_restore_options(CLI::App& command, RemoteCommand& asked) {
    CLI::Option* topics = add_stored_topics(command, asked);
    add_parsed<std::string>(command, "--as", asked.new_name, parse_new_topic_name,
                            "Restore under this new name and keep the existing topic; --topics must name one topic")
        ->type_name("NAME")
        ->needs(topics);
    add_parsed<Moment>(
        command, "--at", asked.at, parse_moment,
        "Restore up to the newest complete backup before this time (UTC unless you add a zone; 2h means two hours ago)")
        ->type_name("TIME");
    add_repeated(command, "--set", asked.settings, parse_settings, "Replace a setting of the restored topics")
        ->type_name("KEY=VALUE");
    add_backup_option(command, asked);
    command.add_flag(
        "--after-gaps", asked.begins_after_gaps,
        "If segments are missing, restore the records after the last gap instead of those before the first gap");
    command.add_flag("--all-segments", asked.takes_all_segments,
                     "Also take remote segments that the backup does not list. A clone may have written them");
    command.add_flag("--accept-loss", asked.accepts_loss,
                     "Restore even if the backup is incomplete or damaged; the plan lists what is lost");
    command.add_flag("--execute", asked.executes, "Restore; without it, only show what would be restored");
    add_wait(command, asked.wait, "How long the replicas may take for each step (default 10m)");
}

}  // namespace

void define_remote(CLI::App& root, Plan& plan) {
    CLI::App& group =
        add_command_group(root, "remote", "Inspect the bucket or directory of tiered topics, and restore from it");
    const auto define = [&](RemoteCommand::Verb verb, const char* name, const char* help, const char* remark) {
        const auto asked = std::make_shared<RemoteCommand>(verb);
        CLI::App& command = *group.add_subcommand(name, help);
        command.add_option("-c,--config", asked->config, "A server.properties with the store's settings")
            ->required()
            ->type_name("FILE");
        if (verb == RemoteCommand::Verb::list) add_list_options(command, *asked);
        if (verb == RemoteCommand::Verb::restore) add_restore_options(command, *asked);
        if (verb == RemoteCommand::Verb::forget) add_forget_options(command, *asked);
        if (verb == RemoteCommand::Verb::verify) {
            add_stored_topics(command, *asked);
            add_backup_option(command, *asked);
        }
        if (needs_cluster(verb)) {
            add_connect_options(command, plan);
        } else {
            add_output_option(command, plan);
        }
        finish_command(command, plan, asked,
                       fmt::format("{}\n\nExamples:\n  moldau remote {}{} --config server.properties", remark, name,
                                   verb == RemoteCommand::Verb::forget ? " lr7z_0A1T7-rB_TesGAw1g" : ""));
    };
    define(RemoteCommand::Verb::check, "check", "Test the store's address, credentials and permissions",
           "It writes two small objects and deletes them again.");
    define(RemoteCommand::Verb::list, "list", "List the topics in the store; needs no running cluster",
           "With --partitions the exit code is 1 if a segment cannot be used.");
    define(RemoteCommand::Verb::orphans, "orphans",
           "Find objects that the cluster no longer tracks, and objects that are missing from the store",
           "It changes nothing. The exit code is 1 if it finds any.");
    define(
        RemoteCommand::Verb::restore, "restore",
        "Restore from the store the topics, settings, ACLs, group offsets and schemas that a running cluster lacks",
        "The command adds only what the cluster lacks, so you can repeat it. If the backup is incomplete or damaged,\n"
        "the exit code is 1, unless you accept the loss with --accept-loss or --after-gaps.");
    define(RemoteCommand::Verb::verify, "verify",
           "Read all objects of a backup and check them; needs no running cluster",
           "The exit code is 1 if the backup is incomplete, or an object is missing or damaged.");
    define(
        RemoteCommand::Verb::forget, "forget",
        "Delete from the store the backups and segments of a cluster that no longer exists",
        "The command connects to a running cluster that uses the same store. It never removes that cluster's objects.");

    const auto asked = std::make_shared<RemoteCommand>(RemoteCommand::Verb::new_generation);
    CLI::App& command = *group.add_subcommand(
        "new-generation", "Let a cluster that is locked out of its store continue with backups of its own");
    command.add_flag("--execute", asked->executes, "Begin the generation; without it, only show what would happen");
    finish_online(
        command, plan, asked,
        "A cluster is locked out when another copy of its disks has written a later backup. The command deletes\n"
        "nothing, and needs AlterConfigs on the cluster.\n\nExamples:\n  moldau remote new-generation --execute");
}

}  // namespace moldau::cli
