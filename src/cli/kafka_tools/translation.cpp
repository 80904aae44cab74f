#include "kafka_tools/translation.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace moldau::cli {
namespace {

Result<Translation> translate_topics(ToolFlags flags) {
    MOLDAU_TRY(action, flags.take_action({"--create", "--list", "--describe", "--alter", "--delete"}));
    flags.pass({"--topic"});
    if (action == "create") flags.pass({"--replication-factor", "--replica-assignment", "--config", "--if-not-exists"});
    if (action == "create" || action == "alter") flags.pass({"--partitions"});
    if (action == "delete") flags.pass({"--if-exists"});
    if (action == "list" || action == "describe") flags.pass({"--exclude-internal"});
    if (action == "describe") {
        flags.pass({"--under-replicated-partitions", "--unavailable-partitions", "--under-min-isr-partitions",
                    "--at-min-isr-partitions"});
        flags.take({"--partition-size-limit-per-response"});
    }
    const bool only_overrides = action == "describe" && flags.take_switch("--topics-with-overrides");
    const bool if_exists = (action == "describe" || action == "alter") && flags.take_switch("--if-exists");
    return translated(flags, {"topic", action}, [=](Plan& plan) {
        if (auto* alter = std::get_if<TopicAlter>(&plan.command)) alter->if_exists = if_exists;
        if (auto* describe = std::get_if<TopicDescribe>(&plan.command)) {
            describe->if_exists = if_exists;
            describe->only_overrides = only_overrides;
        }
    });
}

/// With --list, these flags add a column, and their values choose groups. Returns whether the flag is given.
bool take_list_filter(ToolFlags& flags, std::string_view name) {
    const Words values = flags.take({name});
    for (const std::string& value : values)
        for (const auto part : std::views::split(value, ',')) flags.add(name, std::string_view(part));
    return !values.empty();
}

Result<Translation> translate_groups(ToolFlags flags) {
    MOLDAU_TRY(action, flags.take_action({"--list", "--describe", "--reset-offsets", "--delete", "--delete-offsets"}));
    flags.take({"--timeout"});
    if (action != "list") flags.pass({"--group", "--all-groups"});
    if (action == "describe") flags.pass({"--offsets", "--members", "--state"});
    if (action.ends_with("-offsets")) flags.pass({"--topic"});
    if (action == "reset-offsets")
        flags.pass({"--all-topics", "--to-earliest", "--to-latest", "--to-current", "--to-offset", "--shift-by",
                    "--to-datetime", "--by-duration", "--from-file", "--execute", "--dry-run", "--export"});
    const bool shows_state = action == "list" && take_list_filter(flags, "--state");
    const bool shows_type = action == "list" && take_list_filter(flags, "--type");
    const bool is_verbose = action == "describe" && flags.take_switch("--verbose");
    return translated(flags, {"group", action}, [=](Plan& plan) {
        if (auto* describe = std::get_if<GroupDescribe>(&plan.command)) describe->verbose = is_verbose;
        if (auto* list = std::get_if<GroupList>(&plan.command)) {
            list->shows_state = shows_state;
            list->shows_type = shows_type;
        }
    });
}

Result<Translation> translate_configs(ToolFlags flags) {
    MOLDAU_TRY(action, flags.take_action({"--describe", "--alter"}));
    bool is_of_all = false;
    if (action == "describe" && !flags.has({"--entity-name", "--entity-default"}))
        for (const std::string& type : flags.take({"--entity-type"})) {
            is_of_all = type == "topics" || type == "brokers";
            flags.add("--entity-type", type);
            // The parser needs a name, which the command then replaces by each entity's.
            if (is_of_all) flags.add("--entity-name", "0");
        }
    flags.pass({"--entity-type", "--entity-name", "--entity-default", "--topic", "--broker", "--broker-defaults",
                "--broker-logger", "--group", "--client-metrics"});
    if (action == "describe") flags.pass({"--all"});
    if (action == "alter") flags.pass({"--add-config", "--add-config-file", "--delete-config"});
    return translated(flags, {"config", action}, [is_of_all](Plan& plan) {
        if (auto* describe = std::get_if<ConfigDescribe>(&plan.command)) describe->is_of_all_entities = is_of_all;
    });
}

Result<Translation> translate_api_versions(ToolFlags flags) {
    return translated(flags, {"cluster", "api-versions"});
}

Result<Translation> translate_cluster(ToolFlags flags) {
    flags.rename({"--config"}, "--command-config");
    if (flags.take({"cluster-id"}) == Words{""}) return translated(flags, {"cluster", "id"});
    if (flags.take({"unregister"}) != Words{""})
        return fail(Errc::invalid, "only 'cluster-id' and 'unregister --id BROKER' are supported");
    flags.pass({"--id"});
    return translated(flags, {"cluster", "unregister"});
}

struct KafkaTool {
    std::string_view name;
    Result<Translation> (*translate)(ToolFlags);  ///< null for kafka-storage, whose flags `moldau storage` has
    std::string_view usage;
};

constexpr KafkaTool kafka_tools[] = {
    {"kafka-broker-api-versions", translate_api_versions, "  Prints the APIs and versions that each broker serves.\n"},
    {"kafka-cluster", translate_cluster,
     "  cluster-id --bootstrap-server HOST:PORT [--config FILE]\n"
     "  unregister --id BROKER --bootstrap-server HOST:PORT [--config FILE]\n"},
    {"kafka-configs", translate_configs,
     "  --describe ENTITY [--all]\n"
     "  --alter ENTITY [--add-config KEY=VALUE,... | --add-config-file FILE] [--delete-config KEY,...]\n\n"
     "ENTITY: --entity-type TYPE [--entity-name NAME | --entity-default]\n"
     "  or --topic NAME, --broker ID, --broker-defaults, --broker-logger ID, --group NAME, --client-metrics NAME,\n"
     "  --user NAME, --user-defaults, --client ID, --client-defaults, --ip ADDRESS, --ip-defaults\n"
     "TYPE: topics, brokers, broker-loggers, groups, client-metrics, users, clients or ips\n"},
    {"kafka-console-consumer", translate_consumer,
     "  --topic NAME or --include PATTERN\n"
     "  [--from-beginning] [--group NAME] [--partition N] [--offset earliest|latest|OFFSET]\n"
     "  [--max-messages N] [--timeout-ms MILLISECONDS] [--isolation-level read_committed|read_uncommitted]\n"
     "  [--formatter CLASS] [--formatter-config FILE] [--formatter-property KEY=VALUE]    such as print.key=true\n"
     "  [--key-deserializer CLASS] [--value-deserializer CLASS] [--skip-message-on-error]\n"
     "  [--command-property KEY=VALUE]\n\n"
     "CLASS must be one of Kafka's own formatters or deserializers. With --group, only one topic can be read.\n"
     "The older flags --whitelist, --property, --consumer-property and --consumer.config work too.\n"},
    {"kafka-console-producer", translate_producer,
     "  --topic NAME\n"
     "  [--request-required-acks all|1|0] [--compression-codec none|gzip|snappy|lz4|zstd]\n"
     "  [--batch-size BYTES] [--timeout MILLISECONDS]    --timeout sets linger.ms\n"
     "  [--reader-config FILE] [--reader-property KEY=VALUE]    such as parse.key=true and key.separator=:\n"
     "  [--command-property KEY=VALUE]\n\n"
     "The older flags --broker-list, --property, --producer-property and --producer.config work too.\n"
     "--sync and the flags for buffers and retries are accepted, but have no effect.\n"},
    {"kafka-consumer-groups", translate_groups,
     "  --list [--state [STATES]] [--type [TYPES]]\n"
     "  --describe GROUPS [--offsets | --members | --state] [--verbose]\n"
     "  --reset-offsets GROUPS TOPICS POSITION [--dry-run | --execute] [--export]\n"
     "  --reset-offsets GROUPS --from-file FILE [--dry-run | --execute] [--export]\n"
     "  --delete GROUPS\n"
     "  --delete-offsets --group NAME --topic NAME[:0,1]\n\n"
     "GROUPS: --group NAME or --all-groups\n"
     "TOPICS: --topic NAME[:0,1] or --all-topics\n"
     "POSITION: --to-earliest, --to-latest, --to-current, --to-offset OFFSET, --shift-by N,\n"
     "  --to-datetime 2026-01-31T10:20:30.000 or --by-duration PT1H30M\n"},
    {"kafka-storage", nullptr,
     "  random-uuid\n"
     "  info --config FILE\n"
     "  format --config FILE --cluster-id ID [--ignore-formatted]\n"
     "    [--standalone | --no-initial-controllers | --initial-controllers ID@HOST:PORT:DIRECTORY-ID,...]\n"
     "    [--release-version VERSION] [--feature NAME=LEVEL] [--add-scram "
     "'SCRAM-SHA-512=[name=NAME,password=TEXT]']\n"},
    {"kafka-topics", translate_topics,
     "  --create --topic NAME [--partitions N] [--replication-factor N] [--replica-assignment 1:2,2:3]\n"
     "    [--config KEY=VALUE] [--if-not-exists]\n"
     "  --list [--topic PATTERN] [--exclude-internal]\n"
     "  --describe [--topic PATTERN] [--exclude-internal] [--if-exists] [--topics-with-overrides]\n"
     "    [--under-replicated-partitions] [--unavailable-partitions] [--under-min-isr-partitions]\n"
     "    [--at-min-isr-partitions]\n"
     "  --alter --topic PATTERN --partitions N [--if-exists]\n"
     "  --delete --topic PATTERN [--if-exists]\n"}};

}  // namespace

std::string_view translated_tool_usage(std::string_view tool) {
    const auto* found = std::ranges::find(kafka_tools, tool, &KafkaTool::name);
    return found == std::end(kafka_tools) ? std::string_view() : found->usage;
}

Result<Translation> translate_kafka_tool(std::string_view tool, const Words& arguments) {
    const auto* found = std::ranges::find(kafka_tools, tool, &KafkaTool::name);
    if (found == std::end(kafka_tools))
        return fail(Errc::invalid, "Moldau does not provide this Kafka tool; see 'moldau --help'");
    if (std::ranges::count(arguments, "--version") > 0) return Translation{{"--version"}};
    if (found->translate == nullptr) {
        Words words{std::string("storage")};
        words.insert(words.end(), arguments.begin(), arguments.end());
        return Translation{std::move(words)};
    }
    return found->translate(ToolFlags(arguments));
}

}  // namespace moldau::cli
