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
    std::string_view command;  ///< of `moldau`, for --help
    Result<Translation> (*translate)(ToolFlags);
};

constexpr KafkaTool kafka_tools[] = {{"kafka-broker-api-versions", "cluster", translate_api_versions},
                                     {"kafka-cluster", "cluster", translate_cluster},
                                     {"kafka-configs", "config", translate_configs},
                                     {"kafka-console-consumer", "consume", translate_consumer},
                                     {"kafka-console-producer", "produce", translate_producer},
                                     {"kafka-consumer-groups", "group", translate_groups},
                                     {"kafka-storage", "storage", nullptr},
                                     {"kafka-topics", "topic", translate_topics}};

}  // namespace

Result<Translation> translate_kafka_tool(std::string_view tool, const Words& arguments) {
    const auto* found = std::ranges::find(kafka_tools, tool, &KafkaTool::name);
    if (found == std::end(kafka_tools))
        return fail(Errc::invalid, "Moldau does not provide this Kafka tool; see 'moldau --help'");
    if (std::ranges::count(arguments, "--version") > 0) return Translation{{"--version"}};
    if (found->translate == nullptr) {
        Words words{std::string(found->command)};
        words.insert(words.end(), arguments.begin(), arguments.end());
        return Translation{std::move(words)};
    }
    if (std::ranges::count(arguments, "--help") > 0) return Translation{{std::string(found->command), "--help"}};
    return found->translate(ToolFlags(arguments));
}

}  // namespace moldau::cli
