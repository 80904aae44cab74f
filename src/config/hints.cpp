#include <algorithm>

#include <fmt/format.h>

#include <moldau/config/hints.h>

namespace moldau::metadata {
namespace {

constexpr std::string_view timestamp_difference_key = "message.timestamp.difference.max.ms";

/// A similar name would mislead: local.retention.ms is nearer to log.retention.ms than retention.ms is.
std::string hint_for_broker_key(std::span<const ConfigDef> table, std::string_view name) {
    const auto broker_key_of =
        table.data() == topic_configs().data() ? broker_key_of_topic_key : broker_key_of_group_key;
    for (const ConfigDef& def : table)
        for (const ConfigSynonym& synonym : broker_synonyms(broker_key_of(def.name)))
            if (synonym.name == name)
                return fmt::format("; did you mean {}{}?", def.name, synonym.factor == 1 ? "" : ", in milliseconds");
    return "; only brokers have this setting";
}

}  // namespace

bool is_removed_config(std::string_view name) {
    constexpr std::string_view removed[] = {"auto.include.jmx.reporter",
                                            "broker.id.generation.enable",
                                            "control.plane.listener.name",
                                            "controlled.shutdown.max.retries",
                                            "controlled.shutdown.retry.backoff.ms",
                                            "inter.broker.protocol.version",
                                            "leader.imbalance.per.broker.percentage",
                                            "message.downconversion.enable",
                                            "message.format.version",
                                            timestamp_difference_key,
                                            "offsets.commit.required.acks",
                                            "reserved.broker.max.id"};
    if (name.starts_with("log.message.")) name.remove_prefix(4);
    return std::ranges::count(removed, name) > 0 || name.starts_with("password.encoder.");
}

std::string unknown_config_hint(std::span<const ConfigDef> table, std::string_view name) {
    const bool is_for_brokers = table.data() == broker_configs().data();
    if (name.ends_with(timestamp_difference_key))
        return fmt::format(
            "; Kafka 4 has replaced it by {0}message.timestamp.before.max.ms and {0}message.timestamp.after.max.ms",
            is_for_brokers ? "log." : "");
    if (name == "advertised.host.name" || name == "advertised.port" || name == "port")
        return "; listeners and advertised.listeners have replaced it";
    if (is_removed_config(name)) return "; Kafka 4 has removed it, so you can delete the line";
    if (!is_for_brokers && find_broker_config(name) != nullptr) return hint_for_broker_key(table, name);
    if (const std::string_view key = broker_key_of_topic_key(name); is_for_brokers && !key.empty())
        return fmt::format("; did you mean {}?", key);
    const auto nearest = nearest_config(table, name);
    return nearest ? fmt::format("; did you mean {}?", *nearest) : "";
}

}  // namespace moldau::metadata
