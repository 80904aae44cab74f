// The command lines of kafka-console-producer and kafka-console-consumer.

#include <algorithm>

#include <moldau/base/properties.h>
#include <moldau/posix/private_files.h>

#include "kafka_tools/formatters.h"
#include "kafka_tools/line_reader.h"
#include "kafka_tools/translation.h"
#include "security/commands.h"

namespace moldau::cli {
namespace {

/// Hands the value on, if there is one.
void rename(ToolProperties& properties, const std::string& key, ToolFlags& flags, std::string_view flag,
            std::string_view unit = "") {
    if (const std::string value = properties.take(key).value_or(""); !value.empty())
        flags.add(flag, value + std::string(unit));
}

struct ClientProperties {
    ToolProperties all;
    std::string id{};
    std::string security{};  ///< the lines of those on the command line that decide on TLS and the login
};

/// Settings that only tune a Java client are accepted and have no effect.
Result<ClientProperties> take_client_properties(ToolFlags& flags, std::string_view role) {
    const Words entries = flags.take({fmt::format("--{}-property", role), "--command-property"});
    const Words files = flags.take({fmt::format("--{}.config", role), "--command-config"});
    for (const std::string& file : files) flags.add("--command-config", file);
    MOLDAU_TRY(all, ToolProperties::read(files, entries));
    MOLDAU_TRY(given, ToolProperties::read({}, entries));
    ClientProperties client{std::move(all)};
    for (const char* key : {"partitioner.class", "interceptor.classes"})
        if (!client.all.take(key).value_or("").empty())
            return fail(Errc::invalid,
                        fmt::format("{} is not supported, because this program runs no Java classes", key));
    client.id = client.all.take("client.id").value_or("");
    for (const auto& [key, value] : given.rest())
        if (key == "security.protocol" || key.starts_with("ssl.") || key.starts_with("sasl."))
            client.security += property_line(key, value);
    return client;
}

}  // namespace

Result<ToolProperties> ToolProperties::read(const Words& files, const Words& entries) {
    constexpr std::size_t max_file_bytes = 1 << 20;
    ToolProperties properties;
    for (const std::string& file : files) {
        MOLDAU_TRY(text, posix::read_small_file(file, max_file_bytes));
        auto parsed = parse_properties(text);
        if (!parsed) return std::unexpected(std::move(parsed).error().within(file));
        for (const auto& [key, value] : *parsed) properties.set(key, value);
    }
    for (const std::string& entry : entries) {
        const std::size_t equals = entry.find('=');
        properties.set(entry.substr(0, equals), equals == std::string::npos ? "" : entry.substr(equals + 1));
    }
    return properties;
}

Result<Translation> translate_producer(ToolFlags flags) {
    MOLDAU_TRY(client, take_client_properties(flags, "producer"));
    // As in Kafka's tool, a flag wins over its property.
    if (flags.has({"--request-required-acks"})) client.all.take("acks");
    if (flags.has({"--compression-codec"})) client.all.take("compression.type");
    if (flags.has({"--batch-size", "--max-partition-memory-bytes"})) client.all.take("batch.size");
    if (flags.has({"--timeout"})) client.all.take("linger.ms");
    if (flags.has({"--max-partition-memory-bytes"})) flags.take({"--batch-size"});
    flags.pass({"--topic", "--batch-size"});
    flags.rename({"--max-partition-memory-bytes"}, "--batch-size");
    flags.rename({"--request-required-acks"}, "--acks");
    // The command ends only after all records are acknowledged anyway, and has its own buffers and retries.
    flags.take({"--sync", "--max-block-ms", "--max-memory-bytes", "--message-send-max-retries", "--metadata-expiry-ms",
                "--request-timeout-ms", "--retry-backoff-ms", "--socket-buffer-size"});
    for (const std::string& codec : flags.take({"--compression-codec"}))
        flags.add("--compression", codec.empty() ? "gzip" : codec);
    for (const std::string& linger : flags.take({"--timeout"})) flags.add("--linger", linger + "ms");
    for (const std::string& name : flags.take({"--line-reader"}))
        if (!name.ends_with("LineMessageReader"))
            return fail(Errc::invalid,
                        "--line-reader: this program runs no Java classes, and has only LineMessageReader");
    MOLDAU_TRY(properties,
               ToolProperties::read(flags.take({"--reader-config"}), flags.take({"--property", "--reader-property"})));
    MOLDAU_TRY(reader, make_line_reader(std::move(properties)));

    rename(client.all, "acks", flags, "--acks");
    rename(client.all, "compression.type", flags, "--compression");
    rename(client.all, "batch.size", flags, "--batch-size");
    rename(client.all, "linger.ms", flags, "--linger", "ms");
    rename(client.all, "delivery.timeout.ms", flags, "--delivery-timeout", "ms");
    if (!client.all.take_switch("enable.idempotence", true)) flags.add("--no-idempotent");
    return translated(flags, {"produce"}, [reader, security = client.security, id = client.id](Plan& plan) {
        std::get<Produce>(plan.command).tool_reader = reader;
        plan.connect.further_settings = security;
        plan.connect.client_id = id;
    });
}

Result<Translation> translate_consumer(ToolFlags flags) {
    MOLDAU_TRY(client, take_client_properties(flags, "consumer"));
    if (flags.has({"--group"})) client.all.take("group.id");
    if (flags.has({"--isolation-level"})) client.all.take("isolation.level");
    // Kafka's tool reads a single partition without a group's offsets.
    if (flags.has({"--partition"})) client.all.take("group.id");
    const bool has_group = flags.has({"--group"}) || client.all.rest().contains("group.id");
    // Scripts write -1 for no limit.
    for (const std::string& count : flags.take({"--max-messages"}))
        if (count != "-1") flags.add("--max-messages", count);
    flags.pass({"--topic", "--partition", "--offset", "--group", "--isolation-level"});
    // A dot alone would not make it a pattern. A group reads one topic, so there a dot stands for itself.
    for (const std::string& pattern : flags.take({"--include", "--whitelist"}))
        flags.add("--topic", has_group ? pattern : "(" + pattern + ")");
    for (const std::string& timeout : flags.take({"--timeout-ms"})) flags.add("--idle-timeout", timeout + "ms");
    rename(client.all, "group.id", flags, "--group");
    rename(client.all, "isolation.level", flags, "--isolation-level");
    const std::string reset = client.all.take("auto.offset.reset").value_or("");
    if (reset.starts_with("by_duration"))
        return fail(Errc::invalid, "auto.offset.reset=by_duration is not supported; use 'moldau consume --since'");
    if (flags.take_switch("--from-beginning") || reset == "earliest") flags.add("--from-beginning");

    MOLDAU_TRY(properties, ToolProperties::read(flags.take({"--formatter-config"}),
                                                flags.take({"--property", "--formatter-property"})));
    for (const std::string_view part : {"key", "value"})
        for (const std::string& name : flags.take({fmt::format("--{}-deserializer", part)}))
            properties.set(fmt::format("{}.deserializer", part), name);
    MOLDAU_TRY(formatter, make_formatter(flags.take_one({"--formatter"}).value_or(""), std::move(properties)));
    const bool skips_errors = flags.take_switch("--skip-message-on-error");
    const bool commits = client.all.take_switch("enable.auto.commit", true);
    return translated(flags, {"consume"}, [=, security = client.security, id = client.id](Plan& plan) {
        auto& asked = std::get<Consume>(plan.command);
        asked.tool_formatter = formatter;
        asked.skips_unprintable = skips_errors;
        asked.commits = commits;
        plan.connect.further_settings = security;
        plan.connect.client_id = id;
    });
}

}  // namespace moldau::cli
