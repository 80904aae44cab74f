#include "kafka_tools/translation.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/ranges.h>

#include "kafka_tools/tool_flags.h"

namespace moldau::cli {
namespace {

/// The values of --property and its like.
class ToolProperties {
 public:
    explicit ToolProperties(const Words& entries) {
        for (const std::string& entry : entries) {
            const std::size_t equals = entry.find('=');
            values_[entry.substr(0, equals)] = equals == std::string::npos ? "" : entry.substr(equals + 1);
        }
    }

    std::string take(const std::string& key, std::string otherwise = "") {
        auto entry = values_.extract(key);
        return entry ? std::move(entry.mapped()) : std::move(otherwise);
    }

    bool take_switch(const std::string& key, bool otherwise = false) {
        const std::string value = take(key);
        return value.empty() ? otherwise : value == "true" || value == "True" || value == "TRUE";
    }

    /// Hands the value on, if there is one.
    void rename(const std::string& key, ToolFlags& flags, std::string_view flag, std::string_view unit = "") {
        if (const std::string value = take(key); !value.empty()) flags.add(flag, value + std::string(unit));
    }

    Result<> finish() const {
        if (values_.empty()) return {};
        return fail(Errc::invalid, fmt::format("the property {} is not supported", values_.begin()->first));
    }

 private:
    std::map<std::string, std::string> values_;
};

/// Returns text that stands for itself where each of `specials` must be doubled.
std::string doubled(std::string_view text, std::string_view specials) {
    std::string result;
    for (const char each : text) result.append(specials.contains(each) ? 2 : 1, each);
    return result;
}

Result<Words> translate_topics(ToolFlags flags) {
    MOLDAU_TRY(action, flags.take_action({"--create", "--list", "--describe", "--alter", "--delete"}));
    flags.pass({"--topic"});
    if (action == "create") flags.pass({"--replication-factor", "--replica-assignment", "--config", "--if-not-exists"});
    if (action == "create" || action == "alter") flags.pass({"--partitions"});
    if (action == "delete") flags.pass({"--if-exists"});
    if (action == "list" || action == "describe") flags.pass({"--exclude-internal"});
    if (action == "describe")
        flags.pass({"--under-replicated-partitions", "--unavailable-partitions", "--under-min-isr-partitions",
                    "--at-min-isr-partitions"});
    return flags.finish({"topic", action});
}

Result<Words> translate_groups(ToolFlags flags) {
    MOLDAU_TRY(action, flags.take_action({"--list", "--describe", "--reset-offsets", "--delete", "--delete-offsets"}));
    flags.take({"--timeout"});
    if (action != "list") flags.pass({"--group", "--all-groups"});
    if (action == "describe") flags.pass({"--offsets", "--members", "--state"});
    if (action.ends_with("-offsets")) flags.pass({"--topic"});
    if (action == "reset-offsets")
        flags.pass({"--all-topics", "--to-earliest", "--to-latest", "--to-current", "--to-offset", "--shift-by",
                    "--to-datetime", "--by-duration", "--from-file", "--execute", "--dry-run", "--export"});
    return flags.finish({"group", action});
}

Result<Words> translate_configs(ToolFlags flags) {
    MOLDAU_TRY(action, flags.take_action({"--describe", "--alter"}));
    flags.pass({"--entity-type", "--entity-name", "--entity-default", "--topic", "--broker", "--broker-defaults",
                "--broker-logger", "--group"});
    if (action == "describe") flags.pass({"--all"});
    if (action == "alter") flags.pass({"--add-config", "--add-config-file", "--delete-config"});
    return flags.finish({"config", action});
}

Result<Words> translate_producer(ToolFlags flags) {
    ToolProperties client(flags.take({"--producer-property", "--command-property"}));
    // As in Kafka's tool, a flag wins over its property.
    if (flags.has({"--request-required-acks"})) client.take("acks");
    if (flags.has({"--compression-codec"})) client.take("compression.type");
    if (flags.has({"--batch-size"})) client.take("batch.size");
    if (flags.has({"--timeout"})) client.take("linger.ms");
    flags.pass({"--topic", "--batch-size"});
    flags.rename({"--producer.config"}, "--command-config");
    flags.rename({"--request-required-acks"}, "--acks");
    flags.take({"--sync"});  // the command ends only after all records are acknowledged anyway
    for (const std::string& codec : flags.take({"--compression-codec"}))
        flags.add("--compression", codec.empty() ? "gzip" : codec);
    for (const std::string& linger : flags.take({"--timeout"})) flags.add("--linger", linger + "ms");

    ToolProperties reader(flags.take({"--property", "--reader-property"}));
    const std::string key_separator = reader.take("key.separator", "\t");
    if (reader.take_switch("parse.key")) flags.add("--key-separator", doubled(key_separator, "\\"));
    if (reader.take_switch("parse.headers"))
        return fail(Errc::invalid, "the property parse.headers is not supported; see 'moldau produce --help'");
    if (const std::string marker = reader.take("null.marker"); !marker.empty())
        flags.add("--null", doubled(marker, "\\"));
    MOLDAU_CHECK(reader.finish());

    client.rename("acks", flags, "--acks");
    client.rename("compression.type", flags, "--compression");
    client.rename("batch.size", flags, "--batch-size");
    client.rename("linger.ms", flags, "--linger", "ms");
    client.take("client.id");
    if (!client.take_switch("enable.idempotence", true)) flags.add("--no-idempotent");
    MOLDAU_CHECK(client.finish());
    return flags.finish({"produce"});
}

Result<> add_record_format(ToolFlags& flags) {
    ToolProperties formatter(flags.take({"--property", "--formatter-property"}));
    Words fields;
    if (formatter.take_switch("print.timestamp")) fields.emplace_back("CreateTime:%T");
    if (formatter.take_switch("print.partition")) fields.emplace_back("Partition:%p");
    if (formatter.take_switch("print.offset")) fields.emplace_back("Offset:%o");
    if (formatter.take_switch("print.key")) fields.emplace_back("%k");
    if (formatter.take_switch("print.value", true)) fields.emplace_back("%v");
    const std::string separator = doubled(formatter.take("key.separator", "\t"), "%\\");
    const std::string line_end = doubled(formatter.take("line.separator", "\n"), "%\\");
    flags.add("--format", fmt::format("{}{}", fmt::join(fields, separator), line_end));
    flags.add("--null", formatter.take("null.literal", "null"));
    for (const char* key : {"key.deserializer", "value.deserializer"})
        if (const std::string type = formatter.take(key); !type.empty() && !type.ends_with(".StringDeserializer"))
            return fail(Errc::invalid, fmt::format("{}={} is not supported", key, type));
    return formatter.finish();
}

Result<Words> translate_consumer(ToolFlags flags) {
    flags.pass({"--topic", "--partition", "--offset", "--group", "--max-messages", "--isolation-level"});
    flags.rename({"--consumer.config"}, "--command-config");
    for (const std::string& timeout : flags.take({"--timeout-ms"})) flags.add("--idle-timeout", timeout + "ms");
    MOLDAU_CHECK(add_record_format(flags));
    ToolProperties client(flags.take({"--consumer-property", "--command-property"}));
    client.rename("group.id", flags, "--group");
    client.rename("isolation.level", flags, "--isolation-level");
    client.take("client.id");
    const bool resets_to_earliest = client.take("auto.offset.reset") == "earliest";
    if (!flags.take({"--from-beginning"}).empty() || resets_to_earliest) flags.add("--from-beginning");
    MOLDAU_CHECK(client.finish());
    return flags.finish({"consume"});
}

Result<Words> translate_api_versions(ToolFlags flags) {
    return flags.finish({"cluster", "api-versions"});
}

Result<Words> translate_cluster(ToolFlags flags) {
    const Words actions = flags.take({"cluster-id"});
    if (actions != Words{""}) return fail(Errc::invalid, "only 'cluster-id --bootstrap-server …' is supported");
    flags.rename({"--config"}, "--command-config");
    return flags.finish({"cluster", "id"});
}

struct KafkaTool {
    std::string_view name;
    std::string_view command;  ///< of `moldau`, for --help
    Result<Words> (*translate)(ToolFlags);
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

Result<Words> translate_kafka_tool(std::string_view tool, const Words& arguments) {
    const auto* found = std::ranges::find(kafka_tools, tool, &KafkaTool::name);
    if (found == std::end(kafka_tools))
        return fail(Errc::invalid, "Moldau does not stand in for this tool; see 'moldau --help'");
    if (std::ranges::count(arguments, "--version") > 0) return Words{"--version"};
    if (found->translate == nullptr) {
        Words words{std::string(found->command)};
        words.insert(words.end(), arguments.begin(), arguments.end());
        return words;
    }
    if (std::ranges::count(arguments, "--help") > 0) return Words{std::string(found->command), "--help"};
    return found->translate(ToolFlags(arguments));
}

}  // namespace moldau::cli
