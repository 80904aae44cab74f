#include <fmt/format.h>

#include <moldau/base/number.h>
#include <moldau/config/config_def.h>
#include <moldau/config/rule_keys.h>
#include <moldau/metadata/enforced_settings.h>
#include <moldau/metadata/mirrors.h>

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

bool is_protected(const Image& image, std::string_view topic) {
    const std::string* value = image.find_config({ResourceType::topic, std::string(topic)}, protected_key);
    return value != nullptr && parse_boolean(*value) && mirror_topic_of(image, topic).state != MirrorState::adopting;
}

Result<> check_all_nodes_enforce(const Image& image, std::string_view key, std::string_view value) {
    const bool checks_records = key == "confluent.key.schema.validation" || key == "confluent.value.schema.validation";
    const bool protects = key == protected_key && parse_boolean(value);
    if (!checks_records && !protects && !is_cluster_state(key)) return {};
    const auto check = [key, feature = protects ? protection_feature : teams_feature](const auto& nodes) -> Result<> {
        for (const auto& [id, node] : nodes)
            if (!announces(node.features, feature))
                return fail(Errc::unsupported,
                            fmt::format("{}: node {} runs Apache Kafka or an older Moldau, and would ignore it. "
                                        "Upgrade or unregister that node first",
                                        key, id));
        return {};
    };
    MOLDAU_CHECK(check(image.brokers));
    return check(image.controllers);
}

}  // namespace moldau::metadata
