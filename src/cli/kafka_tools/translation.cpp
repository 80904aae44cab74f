#include "kafka_tools/translation.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include <fmt/ranges.h>

namespace moldau::cli {
namespace {

using Words = std::vector<std::string>;
using Names = std::initializer_list<std::string_view>;

/// The flags of a command line. A translation takes those that it knows, and the rest is reported.
class ToolFlags {
 public:
    explicit ToolFlags(const Words& arguments) {
        for (const std::string& word : arguments) {
            const std::size_t equals = word.find('=');
            if (!word.starts_with("--") && !flags_.empty() && !flags_.back().second) {
                flags_.back().second = word;
            } else if (equals == std::string::npos) {
                flags_.emplace_back(word, std::nullopt);
            } else {
                flags_.emplace_back(word.substr(0, equals), word.substr(equals + 1));
            }
        }
    }

    /// Returns the values of all these flags in their order; an empty one for a flag without a value.
    Words take(Names names) {
        Words values;
        std::erase_if(flags_, [&](const auto& flag) {
            if (std::ranges::count(names, flag.first) == 0) return false;
            values.push_back(flag.second.value_or(""));
            return true;
        });
        return values;
    }

    /// Hands on flags with a value under another name.
    void rename(Names names, std::string_view to) {
        for (const std::string& value : take(names)) add(to, value);
    }

    /// Hands on flags that `moldau` has too.
    void pass(Names names) {
        for (const std::string_view name : names)
            for (const std::string& value : take({name})) value.empty() ? add(name) : add(name, value);
    }

    /// Takes the one action that is given, such as --create, as the command.
    Result<std::string> take_action(Names actions) {
        Words given;
        for (const std::string_view action : actions)
            if (!take({action}).empty()) given.emplace_back(action.substr(2));
        if (given.size() != 1)
            return fail(Errc::invalid, fmt::format("exactly one of {} is required", fmt::join(actions, ", ")));
        return given.front();
    }

    void add(std::string_view word) { words_.emplace_back(word); }
    void add(std::string_view flag, std::string_view value) {
        words_.emplace_back(flag);
        words_.emplace_back(value);
    }

    Result<Words> finish(Words command) {
        // Set-up scripts rely on the tools to wait a minute for a broker that is starting.
        add("--timeout", "60s");
        // Kafka's clients accept a listener's name before an address.
        for (std::string servers : take({"--bootstrap-server", "--broker-list", "--bootstrap-controller"})) {
            for (std::size_t at = servers.find("://"); at != std::string::npos; at = servers.find("://")) {
                const std::size_t begin = servers.rfind(',', at) + 1;  // npos + 1 is 0
                servers.erase(begin, at + 3 - begin);
            }
            add("--bootstrap", servers);
        }
        rename({"--command-config"}, "--command-config");
        if (!take({"--zookeeper"}).empty())
            return fail(Errc::invalid, "--zookeeper is not supported; name a broker with --bootstrap-server");
        if (!flags_.empty())
            return fail(Errc::invalid, fmt::format("{} is not supported; see 'moldau {} --help'", flags_.front().first,
                                                   fmt::join(command, " ")));
        command.insert(command.end(), words_.begin(), words_.end());
        return command;
    }

 private:
    std::vector<std::pair<std::string, std::optional<std::string>>> flags_;
    Words words_;
};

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
    for (const std::string& type : flags.take({"--entity-type"})) {
        if (type == "users" || type == "clients" || type == "ips")
            return fail(Errc::invalid,
                        fmt::format("--entity-type {} is not supported; see 'moldau user' and 'moldau quota'", type));
        flags.add("--entity-type", type);
    }
    flags.pass({"--entity-name", "--entity-default", "--topic", "--broker", "--broker-defaults", "--broker-logger",
                "--group"});
    if (action == "describe") flags.pass({"--all"});
    if (action == "alter") flags.pass({"--add-config", "--add-config-file", "--delete-config"});
    return flags.finish({"config", action});
}

Result<Words> translate_producer(ToolFlags flags) {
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

    ToolProperties client(flags.take({"--producer-property", "--command-property"}));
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
    if (tool.ends_with(".sh")) tool.remove_suffix(3);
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
