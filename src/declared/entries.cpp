#include "entries.h"

#include <cmath>
#include <limits>
#include <ranges>

#include <fmt/ranges.h>

#include <moldau/base/number.h>
#include <moldau/client/admin/acl_patterns.h>
#include <moldau/client/admin/setting_units.h>
#include <moldau/config/config_def.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/protocol/text.h>

namespace moldau::declared {

using namespace client;

namespace {

/// Helm prints 604800000 as 6.048e+08, which Kubernetes reads as a whole number again.
std::string without_exponent(const std::string& key, std::string value) {
    constexpr double largest_exact = 0x1p53;
    const auto number = value.contains("e+") ? parse_number<double>(value) : std::nullopt;
    if (!number || std::abs(*number) > largest_exact || std::trunc(*number) != *number) return value;
    using metadata::ConfigType;
    using metadata::ResourceType;
    for (const ResourceType type : {ResourceType::topic, ResourceType::broker, ResourceType::group})
        if (const metadata::ConfigDef* def = metadata::find_config(type, key);
            def != nullptr && (def->type == ConfigType::integer || def->type == ConfigType::long_integer))
            return std::to_string(static_cast<std::int64_t>(*number));
    return value;
}

}  // namespace

SettingStates read_settings(const YamlValue& config) {
    SettingStates settings;
    for (const YamlValue& entry : config.entries()) {
        std::string value = entry.is_list() ? fmt::to_string(fmt::join(entry.names(), ",")) : entry.text();
        if (std::max(entry.key().size(), value.size()) > protocol::max_text_bytes)
            entry.reject(fmt::format("a setting is longer than {} bytes", protocol::max_text_bytes));
        Result<std::string> plain = client::apply_unit(entry.key(), without_exponent(entry.key(), std::move(value)));
        if (!plain) entry.reject(plain.error().message);
        settings[entry.key()] = {std::move(plain).value_or(""), entry.place()};
    }
    return settings;
}

void declare_topic(const YamlValue& name, const YamlValue& spec, Declaration& declaration) {
    const std::string topic_name = name.name();
    if (const Result<> valid = metadata::check_topic_name(topic_name); !valid) name.reject(valid.error().message);
    if (is_cluster_topic(topic_name)) {
        declaration.notes.push_back(
            at_place(name.place(), fmt::format("topic {} is skipped, because the cluster manages it", topic_name)));
        return;
    }
    TopicState topic{.config = read_settings(spec["config"])};
    if (const YamlValue count = spec["partitions"]; count.is_named())
        topic.partitions = count.positive_integer(std::numeric_limits<std::int32_t>::max());
    if (const YamlValue count = spec["replicas"]; count.is_named())
        topic.replicas = count.positive_integer(std::numeric_limits<std::int16_t>::max());
    declare_once(declaration.state.topics, topic_name, std::move(topic), name, "topic " + topic_name);
}

void declare_acls(metadata::Acl acl, const YamlValue& name, const YamlValue& operations, const YamlValue& host,
                  const YamlValue& entry, Declaration& declaration) {
    if (host.is_named()) acl.host = host.name();
    if (const Result<> valid = check_acl_host(acl.host); !valid && !host.is_exact())
        host.reject(fmt::format("{}. To store it anyway, write {{exact: '{}'}}", valid.error().message, acl.host));
    if (names_impossible_topic(acl) && !name.is_exact())
        entry.reject(fmt::format(
            "'{0}' is not a valid topic name; write an entry for each topic, and a prefix as a pattern without a "
            "star. To store it anyway, write {{exact: '{0}'}}",
            acl.name));
    const std::vector<std::string> names = operations.names();
    if (names.empty()) operations.reject(operations.key() + " is empty");
    for (const std::string& list : names) {
        for (const std::string& word : metadata::parse_list(list)) {
            const auto operation = metadata::parse_acl_operation(word);
            if (!operation || *operation <= metadata::AclOperation::any)
                return operations.reject(fmt::format("there is no operation '{}'", word));
            acl.operation = *operation;
            declare_section(declaration.state.acls).emplace(acl, entry.place());
        }
    }
}

}  // namespace moldau::declared
