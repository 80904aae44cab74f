#pragma once
// Asking for configurations and changing them.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <moldau/client/session.h>
#include <moldau/config/config_def.h>
#include <moldau/metadata/image.h>
#include <moldau/protocol/messages/describe_configs.h>
#include <moldau/protocol/messages/incremental_alter_configs.h>

namespace moldau::cli {

using KeyValues = std::vector<std::pair<std::string, std::string>>;

struct ConfigEntity {
    enum class Kind : std::int8_t { topic = 2, broker = 4, logger = 8, client_metrics = 16, group = 32 };
    Kind kind = Kind::topic;
    std::string name;  ///< of a topic or group, or a node's id; empty: the defaults of all brokers
};

struct ConfigEntry {
    std::string name;
    std::optional<std::string> value;  ///< none: sensitive, or nothing is set and there is no default
    std::string source;  ///< "topic", "group", "broker", "brokers", "startup" (file or --override), "default"
    bool read_only = false;
    bool is_default = false;
    bool is_sensitive = false;
};

/// Returns the entry of a setting that brokers describe only when it is set, such as a throttle rate.
ConfigEntry default_entry(const metadata::ConfigDef& def);

/// Returns whether all settings of a topic or broker come from a broker of Moldau.
bool has_own_settings(const std::vector<ConfigEntry>& entries);

/// Its value for people.
std::string shown(const ConfigEntry& config);

/// "topic 'orders'", "group 'readers'", "broker 1", "the defaults of all brokers".
std::string name_of(const ConfigEntity& entity);

/// Returns a request for `keys` of each named entity; without keys, for all.
protocol::DescribeConfigsRequest configs_request(ConfigEntity::Kind kind, const std::vector<std::string>& names,
                                                 const std::vector<std::string_view>& keys);

/// Returns the values of `keys` by topic, without the topics that the brokers do not describe.
runtime::Task<Outcome<std::map<std::string, metadata::ConfigMap>>> fetch_topic_settings(
    Session& session, std::vector<std::string> topics, std::vector<std::string_view> keys);

/// Sorted by name. `keys` empty: all.
runtime::Task<Outcome<std::vector<ConfigEntry>>> fetch_configs(Session& session, ConfigEntity entity,
                                                               std::vector<std::string> keys);

struct UnknownKey {
    std::string name;
    std::optional<std::string> suggestion;  ///< one that there is
};

/// "; did you mean retention.ms?"; empty without a suggestion.
std::string suggested(const UnknownKey& key);

std::unexpected<Failure> no_such_key(const ConfigEntity& entity, const UnknownKey& key);

/// Those of `keys` that the entity does not have. Brokers take whatever there may be: a typing error would go
/// unnoticed.
runtime::Task<Outcome<std::vector<UnknownKey>>> find_unknown_keys(Session& session, ConfigEntity entity,
                                                                  std::vector<std::string> keys);

/// Keys with their new values; `nullopt` removes one.
using ConfigChanges = std::vector<std::pair<std::string, std::optional<std::string>>>;

void add_changes(protocol::IncrementalAlterConfigsRequest& request, const ConfigEntity& entity,
                 const ConfigChanges& changes);

/// Keys to `remove` that there are not are FailureKind::not_found, and nothing is changed.
runtime::Task<Outcome<>> change_configs(Session& session, ConfigEntity entity, KeyValues add,
                                        std::vector<std::string> remove, bool dry_run);

}  // namespace moldau::cli
