#include <fmt/format.h>

#include <moldau/base/number.h>
#include <moldau/config/config_def.h>
#include <moldau/config/rule_keys.h>
#include <moldau/metadata/configs.h>
#include <moldau/metadata/enforced_settings.h>
#include <moldau/metadata/mirrors.h>
#include <moldau/metadata/node_kind.h>
#include <moldau/metadata/topic_name.h>

namespace moldau::metadata {

std::set<NodeId> drained_brokers(const Image& image) {
    std::set<NodeId> brokers;
    if (const std::string* list = image.find_config({ResourceType::broker, ""}, drained_brokers_key))
        for (const std::string& each : parse_list(*list))
            if (const auto id = parse_number<std::int32_t>(each)) brokers.emplace(*id);
    return brokers;
}

bool is_cluster_state(std::string_view key) {
    return is_rule_key(key) || key == drained_brokers_key;
}

bool is_protected_by_default(std::string_view topic) {
    return topic == registry_topic || is_broker_state(topic);
}

bool is_protected(const Image& image, std::string_view topic) {
    const std::string* value = image.find_config({ResourceType::topic, std::string(topic)}, protected_key);
    return (value != nullptr ? parse_boolean(*value) : is_protected_by_default(topic)) &&
           mirror_topic_of(image, topic).state != MirrorState::adopting;
}

std::string find_loss(std::string_view topic, const TopicConfig& before, const TopicConfig& after) {
    const auto is_lower = [&](std::int64_t TopicConfig::* limit) {
        return after.cleanup_delete && after.*limit >= 0 &&
               (!before.cleanup_delete || before.*limit < 0 || after.*limit < before.*limit);
    };
    if (is_lower(&TopicConfig::retention_ms))
        return fmt::format("retention would delete records older than {} ms", after.retention_ms);
    if (is_lower(&TopicConfig::retention_bytes))
        return fmt::format("retention would cut each partition to {} bytes", after.retention_bytes);
    if (before.is_tiered && !after.is_tiered) return "turning off its tiered storage would delete its remote segments";
    // Only the last record of each key counts in these topics, so compaction loses nothing.
    if (topic == registry_topic || topic == consumer_offsets_topic || topic == transaction_state_topic) {
        const auto only_compacts = [](const TopicConfig& each) { return each.cleanup_compact && !each.cleanup_delete; };
        return only_compacts(before) && !only_compacts(after) ? "it would lose the cleanup.policy=compact that it needs"
                                                              : "";
    }
    if (after.cleanup_compact && !before.cleanup_compact) return "compaction would remove the older values of keys";
    if (after.cleanup_compact && (after.min_compaction_lag_ms < before.min_compaction_lag_ms ||
                                  after.delete_retention_ms < before.delete_retention_ms))
        return "compaction would remove records earlier";
    return "";
}

Result<> check_all_nodes_enforce(const Image& image, std::string_view key, std::string_view value) {
    const bool checks_records = key == "confluent.key.schema.validation" || key == "confluent.value.schema.validation";
    const bool protects = key == protected_key && parse_boolean(value);
    if (!checks_records && !protects && !is_cluster_state(key)) return {};
    const std::optional<NodeId> node = find_kafka_node(image);
    if (!node) return {};
    return fail(Errc::unsupported,
                fmt::format("{}: node {} runs Apache Kafka, and would ignore it. Migrate or unregister that node first",
                            key, *node));
}

}  // namespace moldau::metadata
