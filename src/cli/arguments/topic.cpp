#include "arguments/definitions.h"
#include "arguments/setting_values.h"
#include "topics/topic_pattern.h"

namespace moldau::cli {

namespace {

void define_create(CLI::App& topic, Plan& plan) {
    auto asked = std::make_shared<TopicCreate>();
    CLI::App& command = *topic.add_subcommand("create", "Create topics");
    add_topic(command, "NAME", asked->names, "Names of the topics")->required();
    command.add_option("-p,--partitions", asked->partitions, "Partitions of each topic (default: the cluster's)")
        ->check(whole_number(1));
    command
        .add_option("-r,--replication-factor", asked->replication_factor,
                    "Replicas of each partition (default: the cluster's)")
        ->check(whole_number(1, std::numeric_limits<std::int16_t>::max()));
    add_parsed<std::vector<BrokerIds>>(
        command, "--replica-assignment", asked->assignment, parse_replica_assignment,
        "The brokers of each partition, such as 1:2,2:3 for two partitions with two replicas each")
        ->excludes("--partitions", "--replication-factor");
    add_repeated(command, "-c,--config", asked->configs, parse_settings,
                 "A topic configuration, key=value; may be repeated");
    command.add_flag("--if-not-exists", asked->if_not_exists, "Do not fail if a topic already exists");
    command.add_flag("--dry-run", asked->dry_run, "Check only, create nothing");
    finish_online(command, plan, asked,
                  "Examples:\n  moldau topic create orders\n"
                  "  moldau topic create refunds returns -p 12 -c retention.ms=7d");
}

void add_exclude_internal(CLI::App& command, bool& target) {
    command.add_flag("--exclude-internal", target, "Leave out internal topics, such as __consumer_offsets");
}

void define_list(CLI::App& topic, Plan& plan) {
    auto asked = std::make_shared<TopicList>();
    CLI::App& command = *topic.add_subcommand("list", "List topics with their retention");
    add_topics(command, "NAME,--topic", asked->names, parse_topics, "Names of the topics (default: all)");
    add_exclude_internal(command, asked->exclude_internal);
    finish_online(
        command, plan, asked,
        "Examples, after 'moldau topic create logs-web logs-app':\n  moldau topic list\n  moldau topic list 'logs-.*'\n"
        "  moldau topic list -o json");
}

void define_describe(CLI::App& topic, Plan& plan) {
    auto asked = std::make_shared<TopicDescribe>();
    CLI::App& command = *topic.add_subcommand("describe", "Show partitions, replicas and non-default configurations");
    add_topics(command, "NAME,--topic", asked->names, parse_topics, "Names of the topics (default: all)");
    add_exclude_internal(command, asked->exclude_internal);
    ReplicationFilters& only = asked->only;
    command.add_flag("--under-replicated-partitions", only.under_replicated,
                     "List only partitions with replicas that are not in sync");
    command.add_flag("--unavailable-partitions", only.unavailable, "List only partitions without an active leader");
    command.add_flag("--under-min-isr-partitions", only.under_min_isr,
                     "List only partitions with fewer replicas in sync than min.insync.replicas");
    command.add_flag("--at-min-isr-partitions", only.at_min_isr,
                     "List only partitions with exactly min.insync.replicas in sync");
    finish_online(
        command, plan, asked,
        "With several of the --…-partitions flags, a partition is listed if one of them applies. STATE names the worst "
        "that\napplies: offline, under-min-isr or under-replicated.\n"
        "\nExamples, after 'moldau topic create orders':\n  moldau topic describe orders\n  moldau topic describe "
        "orders "
        "-o json\n  moldau topic describe --under-replicated-partitions");
}

void define_alter(CLI::App& topic, Plan& plan) {
    auto asked = std::make_shared<TopicAlter>();
    CLI::App& command = *topic.add_subcommand("alter", "Add partitions, or change replicas or configurations");
    add_topics(command, "NAME,--topic", asked->names, parse_topics, "Names of the topics")->required();
    command
        .add_option("-p,--partitions", asked->partitions, "The new total number of partitions; it cannot be lowered")
        ->check(whole_number(1));
    add_changes(command, asked->add, asked->remove);
    command.add_flag("--dry-run", asked->dry_run, "Check only, change nothing");
    add_accept_loss(command, plan,
                    "Turn off the topic's Iceberg table even if retention or compaction may then remove records that "
                    "are not in the table yet");
    auto replication = std::make_shared<TopicReplication>();
    auto* factor = command
                       .add_option("-r,--replication-factor", replication->factor,
                                   "The new number of replicas. Shows a plan, which --execute carries out")
                       ->check(whole_number(1, std::numeric_limits<std::int16_t>::max()))
                       ->excludes("--partitions", "--add", "--add-config", "--delete");
    const auto move_options = add_move_options(command, replication->options);
    for (CLI::Option* option : move_options) option->needs(factor);
    move_options.front()->excludes("--dry-run");
    add_connect_options(command, plan);
    command.footer(
        "Examples, after 'moldau topic create orders':\n  moldau topic alter orders --partitions 24\n"
        "  moldau topic alter orders --add retention.ms=7d --delete segment.bytes");
    command.callback([asked, replication, &plan] {
        if (replication->factor > 0) {
            replication->names = asked->names;
            plan.command = MoveCommand(*replication);
            return;
        }
        if (!asked->partitions && asked->add.empty() && asked->remove.empty())
            throw CLI::RequiredError("nothing to alter: one of --partitions, --replication-factor, --add, --delete");
        plan.command = *asked;
    });
}

void define_delete(CLI::App& topic, Plan& plan) {
    auto asked = std::make_shared<TopicDelete>();
    CLI::App& command = *topic.add_subcommand("delete", "Delete topics with all their records");
    add_topics(command, "NAME,--topic", asked->names, parse_topics, "Names of the topics")->required();
    command.add_flag("--if-exists", asked->if_exists, "Do not fail if a topic does not exist");
    command.add_flag("--internal", asked->internal, "Allow the patterns to match internal topics");
    add_accept_loss(
        command, plan,
        "Delete a topic even if some of its records are not in its Iceberg table yet; those records are lost");
    command.add_flag("--dry-run", asked->dry_run, "List the topics, delete nothing");
    finish_online(
        command, plan, asked,
        "Patterns are regular expressions. They never match _schemas, and match internal topics only with --internal.\n"
        "No client can delete or trim a topic with the setting moldau.protected=true. Internal topics and _schemas\n"
        "have it by default.\n"
        "\nExamples, after 'moldau topic create orders logs-web logs-app':\n  moldau topic delete orders\n"
        "  moldau topic delete 'logs-.*' --dry-run\n  moldau topic delete 'logs-.*'");
}

}  // namespace

void define_topic(CLI::App& root, Plan& plan) {
    CLI::App& topic = add_command_group(
        root, "topic", "Create, list, describe, alter, trim and delete topics; show offsets and sizes");
    define_create(topic, plan);
    define_list(topic, plan);
    define_describe(topic, plan);
    define_alter(topic, plan);
    define_delete(topic, plan);
    define_topic_data(topic, plan);
}

}  // namespace moldau::cli
