#pragma once
// The topics, settings, users, ACLs, quotas and schemas of a cluster, as files declare them or as the cluster has
// them. Pure data.

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/client/admin/quotas.h>
#include <moldau/client/registry_client.h>
#include <moldau/metadata/acl.h>
#include <moldau/security/scram.h>

namespace moldau::declared {

/// "cluster.yaml:12". Empty for everything that was read from a cluster.
using Place = std::string;

/// Returns the message with its place in front.
inline std::string at_place(const Place& place, std::string_view message) {
    return place + ": " + std::string(message);
}

struct SettingState {
    std::optional<std::string> value;  ///< `nullopt` if the cluster hides it
    Place place{};
};
using SettingStates = std::map<std::string, SettingState>;

struct TopicState {
    std::optional<std::int32_t> partitions{};  ///< `nullopt`: the cluster's default, or as many as the topic has
    std::optional<std::int32_t> replicas{};
    SettingStates config{};
    Place place{};
    std::string mirror{};                       ///< of a present topic that a mirror or a switch keeps read-only
    std::set<std::string> mirrored_settings{};  ///< only that mirror changes these
};

struct GroupState {
    SettingStates config{};
    Place place{};
};

struct UserState {
    std::optional<std::string> password{};  ///< `nullopt`: the user must exist, and keeps the password
    std::set<security::ScramMechanism> mechanisms{};
    bool is_kafka_user = false;           ///< a resource of Strimzi, which lists all rights of the user
    bool has_generated_password = false;  ///< such a resource that names no Secret
    std::string secret_namespace{};       ///< of such a resource; empty: any
    Place place{};
};

struct QuotaState {
    std::map<std::string, double> limits{};
    Place place{};
};

/// A reference has the version `latest_version`, a position in `versions` if its subject is a history, or a number of
/// the registry.
struct VersionState {
    client::SchemaText schema;
    Place place{};
};

struct SubjectState {
    std::vector<VersionState> versions{};  ///< oldest first
    bool is_history = false;               ///< declared as a list, not as one schema
    std::optional<std::string> compatibility{};
    Place place{};
};

struct SchemaStates {
    std::optional<std::string> compatibility{};  ///< of subjects without their own
    std::optional<std::map<std::string, SubjectState>> subjects{};
};

/// A section that is `nullopt` is not declared, or was not read. It is neither changed nor pruned.
struct ClusterState {
    std::optional<SettingStates> config{};
    std::optional<std::map<std::string, TopicState>> topics{};
    std::optional<std::map<std::string, GroupState>> groups{};
    std::optional<std::map<std::string, UserState>> users{};
    std::optional<std::map<metadata::Acl, Place>> acls{};
    std::optional<std::map<client::QuotaEntity, QuotaState>> quotas{};
    SchemaStates schemas{};
};

/// Names, and prefixes that end with a star.
using NamePatterns = std::vector<std::string>;

bool matches_any(const NamePatterns& patterns, std::string_view name);

/// Objects that --prune leaves alone although no file declares them.
struct KeptNames {
    NamePatterns topics{};
    NamePatterns users{};  ///< with their ACLs and quotas
    NamePatterns subjects{};
    std::set<std::string> privileged_users{};  ///< like `users`, but a star is no wildcard
    /// Those that no KafkaUser can declare. Only a section in Moldau's own format prunes them.
    bool shared_acls = true;
    bool shared_quotas = true;

    bool has_user(const std::string& name) const { return privileged_users.contains(name) || matches_any(users, name); }
};

struct Declaration {
    ClusterState state{};
    KeptNames kept{};
    std::set<std::string> super_users{};  ///< of the cluster; filled in before the comparison
    std::vector<std::string> notes{};     ///< about parts of the files that are skipped
};

/// Stands for the name of a default quota, as in Kafka's tools.
inline constexpr std::string_view default_quota_name = "<default>";

/// Returns the name for messages, such as "user alice, client-id <default>".
std::string quota_name(const client::QuotaEntity& entity);

/// Returns the key that names such a resource in an ACL of a file, such as "transactionalId".
std::string resource_key(metadata::AclResource resource);

/// Returns whether the cluster or its registry owns the topic. Such a topic is never exported, changed or pruned.
bool is_cluster_topic(std::string_view name);

/// Moves and maintenance set these for a while, so they are neither exported nor pruned.
bool is_transient_setting(std::string_view name);

/// Returns the section, which is declared from then on.
template <class Section>
Section& declare_section(std::optional<Section>& section) {
    return section ? *section : section.emplace();
}

}  // namespace moldau::declared
