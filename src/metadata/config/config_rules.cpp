// The rules between settings, as Apache Kafka 4.3 applies them: at a start KafkaConfig and LogManager, in a change
// KafkaConfig and DynamicLogConfig, of topics LogConfig.
#include <algorithm>

#include <moldau/base/number.h>
#include <moldau/config/directory_path.h>
#include <moldau/metadata/configs.h>
#include <moldau/metadata/tiered_topics.h>
#include <moldau/metadata/topic_name.h>

namespace moldau::metadata {

namespace {

using Errors = std::vector<std::string>;

/// Requires: a key that has a value.
std::int64_t number(const ConfigView& view, std::string_view key) {
    return parse_integer(*view.broker_value(key));
}

void check_connections(const ConfigView& view, Errors& errors) {
    const std::int64_t idle_ms = number(view, "connections.max.idle.ms");
    const std::int64_t delay_ms = number(view, "connection.failed.authentication.delay.ms");
    if (idle_ms >= 0 && idle_ms <= delay_ms)
        errors.push_back(
            fmt::format("connections.max.idle.ms={}: it must be longer than "
                        "connection.failed.authentication.delay.ms, which is {}, or -1 for never",
                        idle_ms, delay_ms));
    const auto overrides = parse_connection_overrides(*view.broker_value("max.connections.per.ip.overrides"));
    if (!overrides) {
        errors.push_back(overrides.error().message);
    } else if (overrides->empty() && number(view, "max.connections.per.ip") == 0) {
        errors.push_back("max.connections.per.ip=0: nobody could connect without max.connections.per.ip.overrides");
    }
    const std::int64_t queued_bytes = number(view, "queued.max.request.bytes");
    const std::int64_t request_bytes = number(view, "socket.request.max.bytes");
    if (queued_bytes > 0 && queued_bytes < request_bytes)
        errors.push_back(
            fmt::format("queued.max.request.bytes={}: it must be at least socket.request.max.bytes, which is {}, or -1",
                        queued_bytes, request_bytes));
}

void check_replication(const ConfigView& view, Errors& errors) {
    const std::int64_t wait_ms = number(view, "replica.fetch.wait.max.ms");
    for (const std::string_view bound : {"replica.socket.timeout.ms", "replica.lag.time.max.ms"}) {
        if (wait_ms > number(view, bound))
            errors.push_back(fmt::format("replica.fetch.wait.max.ms={}: it must be at most {}, which is {}", wait_ms,
                                         bound, number(view, bound)));
    }
}

void check_directories(const ConfigView& view, Errors& errors) {
    const auto told = view.broker_value("log.dirs");
    const std::vector<std::string> directories = parse_list(told ? *told : *view.broker_value("log.dir"));
    const std::string value = *view.broker_value("cordoned.log.dirs");
    const std::vector<std::string> cordoned = parse_list(value);
    if (cordoned == std::vector<std::string>{"*"}) return;
    const auto is_known = [&](const std::string& each) {
        return std::ranges::any_of(directories, [&](const std::string& path) { return is_same_directory(path, each); });
    };
    if (!std::ranges::all_of(cordoned, is_known))
        errors.push_back(
            fmt::format("cordoned.log.dirs={}: it must be * alone, or name directories of log.dirs", value));
}

void check_cleaner(const ConfigView& view, Errors& errors) {
    constexpr std::int64_t min_bytes = 1024 * 1024;
    const std::int64_t bytes = number(view, "log.cleaner.dedupe.buffer.size");
    const std::int64_t threads = number(view, "log.cleaner.threads");
    if (threads == 0 || bytes / threads <= min_bytes)
        errors.push_back(
            fmt::format("log.cleaner.dedupe.buffer.size={} and log.cleaner.threads={}: there must be a thread, and "
                        "more than {} bytes for each",
                        bytes, threads, min_bytes));
}

/// `local` may be −2, which is as much as `whole`; −1 of `whole` is no bound.
void check_local_part(const ConfigView& view, std::string_view whole, std::string_view local, Errors& errors) {
    const std::int64_t most = number(view, whole);
    const std::int64_t part = number(view, local);
    if (most >= 0 && part != -2 && (part == -1 || part > most))
        errors.push_back(fmt::format("{}={}: it must be at most {}, which is {}, or -2 for the same value", local, part,
                                     whole, most));
}

bool is_true(const ConfigView& view, const std::string& topic, std::string_view key) {
    return parse_boolean(*view.topic_value(topic, key));
}

/// Without its old records the brokers would forget remote segments.
void check_catalogue(const ConfigView& before, const ConfigView& after, const std::string& topic, Errors& errors) {
    for (const auto& [key, safe] : {std::pair("retention.ms", "-1"), {"retention.bytes", "-1"}, {"cleanup.policy", "delete"}})
        if (const auto value = after.topic_value(topic, key); value != safe && value != before.topic_value(topic, key))
            errors.push_back(fmt::format("{}={}: {} must keep all its records, so it must be {}", key, *value, topic, safe));
    // The late request of a former writer of backups would make the cluster look like an old copy of itself.
    const auto reached = before.topic_value(topic, backup_sequence_key);
    const auto sequence = after.topic_value(topic, backup_sequence_key);
    if (reached && (!sequence || parse_integer(*sequence) < parse_integer(*reached)))
        errors.push_back(
            fmt::format("{} has reached {}, and must not fall or be deleted", backup_sequence_key, *reached));
    if (before.topic_value(topic, backup_generation_key) && !after.topic_value(topic, backup_generation_key))
        errors.push_back(fmt::format("{} must not be deleted, because the first generation belongs to another cluster",
                                     backup_generation_key));
}

void check_tiering(const ConfigView& before, const ConfigView& view, const std::string& topic, Errors& errors) {
    if (!parse_boolean(*view.broker_value("remote.log.storage.system.enable"))) {
        errors.push_back(
            "remote.storage.enable=true: the controller has no remote storage; set "
            "remote.log.storage.system.enable=true "
            "and a store on all nodes (docs/operating/tiering.md)");
        return;
    }
    if (is_broker_state(topic)) errors.emplace_back("remote.storage.enable=true: an internal topic cannot be tiered");
    // A tiered topic that has inherited compaction from a later default is not compacted.
    if (view.topic(topic).cleanup_compact && !(before.topic(topic).is_tiered && before.topic(topic).cleanup_compact))
        errors.push_back("remote.storage.enable=true: a compacted topic cannot be tiered");
    for (const std::string_view unit : {"ms", "bytes"}) {
        const std::int64_t whole = parse_integer(*view.topic_value(topic, fmt::format("retention.{}", unit)));
        const std::int64_t local = parse_integer(*view.topic_value(topic, fmt::format("local.retention.{}", unit)));
        if (local == -2 || local == whole) continue;
        if (whole >= 0 && (local == -1 || local > whole)) {
            errors.push_back(fmt::format(
                "local.retention.{0}={1}: it must be at most retention.{0}, which is {2}, or -2 for the same value",
                unit, local, whole));
        } else if (is_true(view, topic, "remote.log.copy.disable")) {
            errors.push_back(fmt::format(
                "local.retention.{}={}: with remote.log.copy.disable=true new records stay local, so it must be -2",
                unit, local));
        }
    }
}

/// Otherwise the records would only seem to be backed up.
void check_record_backup(const ConfigView& view, Errors& errors) {
    if (!parse_boolean(*view.broker_value("remote.log.storage.system.enable"))) {
        errors.emplace_back(
            "moldau.remote.backup.records=true needs remote storage; set remote.log.storage.system.enable=true and a "
            "store on all nodes (docs/operating/backup.md)");
    } else if (number(view, "moldau.remote.backup.interval.ms") == 0) {
        errors.emplace_back("moldau.remote.backup.records=true needs backups, but moldau.remote.backup.interval.ms is 0");
    }
}

}  // namespace

std::vector<std::string> check_together(const ConfigView& broker, Occasion occasion) {
    Errors errors;
    if (number(broker, "log.retention.ms") == 0)
        errors.push_back(
            "log.retention.hours, log.retention.minutes or log.retention.ms is 0: the age at which segments "
            "are deleted must be at least 1, or -1 for never");
    check_connections(broker, errors);
    check_replication(broker, errors);
    check_directories(broker, errors);
    check_cleaner(broker, errors);
    if (parse_boolean(*broker.broker_value("moldau.remote.backup.records"))) check_record_backup(broker, errors);
    const auto node = broker.broker_value("node.id");
    const auto old_name = broker.broker_value("broker.id");
    // −1 is what broker.id has when it is not set.
    if (node && old_name && parse_integer(*old_name) != -1 && parse_integer(*node) != parse_integer(*old_name))
        errors.push_back(fmt::format(
            "node.id={} and broker.id={}: they are one number under two names; leave out broker.id", *node, *old_name));
    if (occasion == Occasion::change) {
        check_local_part(broker, "log.retention.ms", "log.local.retention.ms", errors);
        check_local_part(broker, "log.retention.bytes", "log.local.retention.bytes", errors);
        return errors;
    }
    const std::int64_t min_lag_ms = number(broker, "log.cleaner.min.compaction.lag.ms");
    const std::int64_t max_lag_ms = number(broker, "log.cleaner.max.compaction.lag.ms");
    if (min_lag_ms > max_lag_ms)
        errors.push_back(
            fmt::format("log.cleaner.min.compaction.lag.ms={}: it must be at most log.cleaner.max.compaction.lag.ms, "
                        "which is {}",
                        min_lag_ms, max_lag_ms));
    return errors;
}

std::vector<std::string> check_together(const ConfigView& before, const ConfigView& after, const std::string& topic) {
    Errors errors;
    const std::int64_t min_lag_ms = parse_integer(*after.topic_value(topic, "min.compaction.lag.ms"));
    const std::int64_t max_lag_ms = parse_integer(*after.topic_value(topic, "max.compaction.lag.ms"));
    if (min_lag_ms > max_lag_ms)
        errors.push_back(fmt::format("min.compaction.lag.ms={}: it must be at most max.compaction.lag.ms, which is {}",
                                     min_lag_ms, max_lag_ms));
    if (topic == remote_metadata_topic) check_catalogue(before, after, topic, errors);
    if (is_true(after, topic, "moldau.remote.backup.records") && !is_true(before, topic, "moldau.remote.backup.records"))
        check_record_backup(after, errors);
    if (is_true(after, topic, "remote.storage.enable")) {
        check_tiering(before, after, topic, errors);
    } else if (is_true(before, topic, "remote.storage.enable") &&
               !is_true(after, topic, "remote.log.delete.on.disable")) {
        errors.push_back(
            "remote.storage.enable=false deletes the topic's remote segments; confirm that with "
            "remote.log.delete.on.disable=true");
    }
    return errors;
}

Result<std::map<std::string, std::int32_t>> parse_connection_overrides(std::string_view value) {
    constexpr std::string_view of_hosts = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-%._:";
    std::map<std::string, std::int32_t> overrides;
    value = trimmed(value);
    while (!value.empty()) {
        const std::size_t comma = std::min(value.find(','), value.size());
        const std::string_view each = trimmed(value.substr(0, comma));
        value.remove_prefix(std::min(comma + 1, value.size()));
        const std::size_t colon = each.rfind(':');
        const std::string_view host = trimmed(each.substr(0, colon));
        const auto count = colon == std::string_view::npos
                               ? std::nullopt
                               : parse_number<std::int32_t>(trimmed(each.substr(colon + 1)));
        if (!count || host.find_first_not_of(of_hosts) != std::string_view::npos)
            return fail(Errc::invalid,
                        fmt::format("max.connections.per.ip.overrides: {} is not an address or host name, a colon and "
                                    "a number of connections",
                                    each));
        overrides.insert_or_assign(std::string(host), *count);
    }
    return overrides;
}

}  // namespace moldau::metadata
