#include <algorithm>
#include <iterator>
#include <span>
#include <string_view>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/metadata/configs.h>
#include <moldau/metadata/setting_warnings.h>

namespace moldau::metadata {
namespace {

// Prefixes of the settings that only one role reads.
constexpr std::string_view controller_prefixes[] = {"auto.leader.rebalance.", "delete.topic.", "leader.imbalance.",
                                                    "metadata.max.idle.", "unclean.leader.election."};
constexpr std::string_view broker_prefixes[] = {"add.partitions.to.txn.",
                                                "auto.create.topics.",
                                                "compression.",
                                                "cordoned.",
                                                "group.consumer.assign",
                                                "group.consumer.heartbeat.",
                                                "group.consumer.max.size",
                                                "group.consumer.migration.",
                                                "group.consumer.session.",
                                                "group.coordinator.",
                                                "group.initial.",
                                                "group.max.",
                                                "group.min.",
                                                "group.streams.assignment.",
                                                "group.streams.initial.",
                                                "group.streams.max.size",
                                                "group.streams.num.standby.",
                                                "group.streams.rack.",
                                                "log.clean",
                                                "log.index.",
                                                "log.message.",
                                                "log.retention.",
                                                "log.roll.",
                                                "log.segment.",
                                                "max.decompressed.",
                                                "max.incremental.",
                                                "message.max.",
                                                "moldau.durability",
                                                "moldau.remote.",
                                                "offset",
                                                "producer.id.",
                                                "replica.",
                                                "transaction"};
constexpr std::string_view topic_default_keys[] = {"num.partitions"};

std::vector<std::string> effective_keys_with(const Properties& file, std::span<const std::string_view> prefixes) {
    std::vector<std::string> keys;
    for (const auto& [key, value] : file) {
        const ConfigDef* def = find_config(broker_configs(), key);
        if (def == nullptr || def->standing != Standing::works) continue;
        if (std::ranges::any_of(prefixes, [def](std::string_view prefix) { return def->name.starts_with(prefix); }))
            keys.push_back(key);
    }
    return keys;
}

/// Returns the warning if the metadata gives a key of the file another value.
std::optional<std::string> override_warning(const Image& image, NodeId node, const Properties& file,
                                            const std::string& key) {
    const ConfigDef* def = find_config(broker_configs(), key);
    if (def == nullptr || has_no_dynamic_effect(ResourceType::broker, key) || def->sensitive() || is_read_at_start(key))
        return std::nullopt;
    const Image empty;
    const auto value = ConfigView(image, node, file).broker_value(key);
    if (!value || value == ConfigView(empty, node, file).broker_value(key)) return std::nullopt;
    const std::string_view dynamic_key = broker_synonyms(key).front().name;
    const bool is_own = image.find_config({ResourceType::broker, std::to_string(node.value())}, dynamic_key) != nullptr;
    return fmt::format(
        "{}={} in this node's file does not count, because the cluster's metadata has {}={}; "
        "'moldau config alter {}' changes that",
        key, file.at(key), dynamic_key, *value, is_own ? fmt::format("--broker {}", node) : "--brokers");
}

std::string_view resource_noun(ResourceType type) {
    if (type == ResourceType::topic) return "topic";
    return type == ResourceType::group ? "group" : "client metrics subscription";
}

}  // namespace

std::vector<std::string> warnings_about_roles(const Properties& file) {
    std::vector<std::string> warnings;
    const auto found = file.find("process.roles");
    if (found == file.end()) return warnings;
    const std::vector<std::string> roles = parse_list(found->second);
    if (roles.size() != 1) return warnings;
    const auto warn = [&](std::span<const std::string_view> prefixes, std::string_view text) {
        const std::vector<std::string> keys = effective_keys_with(file, prefixes);
        if (!keys.empty()) warnings.push_back(fmt::format("{}: {}", fmt::join(keys, ", "), text));
    };
    if (roles.front() == "broker") {
        warn(controller_prefixes, "only the controllers' files count, and this node is not a controller");
        warn(topic_default_keys,
             "a broker's file counts only for automatically created topics; other topics get the "
             "values in the active controller's file");
    } else {
        warn(broker_prefixes, "only the brokers' files count, and this node is not a broker");
    }
    return warnings;
}

std::vector<std::string> SettingWarnings::update(const Image& image, const std::set<ConfigResource>& changed) {
    std::vector<std::string> warnings;
    bool brokers_changed = false;
    for (const ConfigResource& resource : changed) {
        if (resource.type == ResourceType::broker) {
            brokers_changed = true;
            continue;
        }
        for (const auto& [key, value] : image.configs_of(resource))
            if (has_no_effect(resource.type, key) && reported_keys_.insert(key).second)
                warnings.push_back(fmt::format("{} is set for {} {}, but has no effect in Moldau", key,
                                               resource_noun(resource.type), resource.name));
    }
    if (!brokers_changed) return warnings;
    std::set<std::string> current = broker_warnings(image);
    std::ranges::set_difference(current, broker_warnings_, std::back_inserter(warnings));
    broker_warnings_ = std::move(current);
    return warnings;
}

std::set<std::string> SettingWarnings::broker_warnings(const Image& image) const {
    std::set<std::string> warnings;
    for (const auto& [key, value] : file_)
        if (auto warning = override_warning(image, node_, file_, key)) warnings.insert(std::move(*warning));
    for (const std::string& broker : {std::string(), std::to_string(node_.value())}) {
        for (const auto& [key, value] : image.configs_of({ResourceType::broker, broker})) {
            if (has_no_dynamic_effect(ResourceType::broker, key)) {
                warnings.insert(fmt::format("{} is set in the cluster's metadata, but has no effect in Moldau", key));
            } else if (is_read_at_start(key)) {
                warnings.insert(
                    fmt::format("{} is set in the cluster's metadata, but only this node's file counts", key));
            }
        }
    }
    // The controller checks a change against its own file, which may differ from this node's.
    for (const std::string& error : check_together(ConfigView(image, node_, file_), Occasion::start))
        warnings.insert(fmt::format("the settings in the cluster's metadata do not fit this node: {}", error));
    return warnings;
}

}  // namespace moldau::metadata
