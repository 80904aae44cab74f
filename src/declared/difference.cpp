#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/base/plural.h>
#include <moldau/config/config_def.h>
#include <moldau/config/hints.h>
#include <moldau/declared/difference.h>
#include <moldau/metadata/enforced_settings.h>
#include <moldau/metadata/topic_name.h>

namespace moldau::declared {

using namespace client;

namespace {

using metadata::Acl;
using metadata::ConfigDef;
using metadata::ConfigType;

/// Brokers report a value in their own spelling.
bool is_same_setting(const ConfigDef* def, std::string_view declared, std::string_view present) {
    if (trimmed(declared) == trimmed(present)) return true;
    if (def == nullptr || !check_value(*def, declared) || !check_value(*def, present)) return false;
    switch (def->type) {
        case ConfigType::boolean:
            return metadata::parse_boolean(declared) == metadata::parse_boolean(present);
        case ConfigType::short_integer:
        case ConfigType::integer:
        case ConfigType::long_integer:
            return metadata::parse_integer(declared) == metadata::parse_integer(present);
        case ConfigType::real:
            return metadata::parse_real(declared) == metadata::parse_real(present);
        case ConfigType::list:
            return metadata::parse_list(declared) == metadata::parse_list(present);
        default:
            return false;
    }
}

template <class Key, class State>
const State& state_or_empty(const std::map<Key, State>& states, const Key& key) {
    static const State empty{};
    const auto found = states.find(key);
    return found == states.end() ? empty : found->second;
}

class BrokerComparison {
 public:
    BrokerComparison(const Declaration& declaration, DifferenceReport& report)
        : kept_(declaration.kept), super_users_(declaration.super_users), report_(report) {}

    BrokerChanges compare(const ClusterState& declared, const ClusterState& present) {
        if (declared.config) compare_settings({{ConfigEntity::Kind::broker, ""}}, *declared.config, *present.config);
        if (declared.topics) compare_topics(*declared.topics, *present.topics);
        if (declared.groups) compare_groups(*declared.groups, *present.groups);
        if (declared.users) compare_users(*declared.users, *present.users);
        if (declared.acls) compare_acls(*declared.acls, *present.acls);
        if (declared.quotas) compare_quotas(*declared.quotas, *present.quotas);
        return std::move(changes_);
    }

 private:
    /// Brokers accept any name in the settings of the cluster, and their own message suggests no other.
    void check_known(metadata::ResourceType type, const std::string& name, const SettingState& setting) {
        if (find_config(type, name) != nullptr) return;
        const std::string hint = unknown_config_hint(config_table(type), name);
        // The brokers of other vendors and of Kafka 3 have further settings for topics.
        if ((hint.empty() || metadata::is_removed_config(name)) && type != metadata::ResourceType::broker) return;
        report_.problem(setting.place, fmt::format("there is no setting '{}'{}", name, hint));
    }

    void compare_settings(SettingsChange change, const SettingStates& declared, const SettingStates& present) {
        const auto type = static_cast<metadata::ResourceType>(change.entity.kind);
        const bool is_cluster = type == metadata::ResourceType::broker;
        const char* kind = is_cluster ? "config" : type == metadata::ResourceType::topic ? "topic" : "group";
        for (const auto& [name, setting] : declared) {
            const ConfigDef* def = find_config(type, name);
            const auto old = present.find(name);
            const bool is_set = old != present.end();
            if (is_set && old->second.value && is_same_setting(def, *setting.value, *old->second.value)) continue;
            if (!is_set) check_known(type, name, setting);
            const bool is_secret = (def != nullptr && def->sensitive()) || (is_set && !old->second.value);
            report_.change(
                kind, change.entity.name,
                fmt::format("{} {} -> {}", name, is_set ? old->second.value.value_or("(hidden)") : "(default)",
                            is_secret ? "(hidden)" : *setting.value));
            change.set.emplace(name, setting);
            if (change.place.empty()) change.place = setting.place;
        }
        for (const auto& [name, setting] : present) {
            // The controller needs its min.insync.replicas, and an export cannot contain hidden values.
            if (declared.contains(name) || !setting.value || is_transient_setting(name) ||
                (is_cluster && name == "min.insync.replicas"))
                continue;
            if (name == metadata::protected_key && metadata::parse_boolean(*setting.value)) {
                report_.warn(fmt::format("topic {} stays protected, also with --prune; declare {}: false to end that",
                                         change.entity.name, name));
                continue;
            }
            if (report_.prune(kind, change.entity.name, fmt::format("{} {} -> (default)", name, *setting.value)))
                change.removed.push_back(name);
        }
        if (!change.set.empty() || !change.removed.empty()) changes_.settings.push_back(std::move(change));
    }

    void create_topic(const std::string& name, const TopicState& topic) {
        std::vector<std::string> details;
        if (topic.partitions) details.push_back(fmt::format("partitions {}", *topic.partitions));
        if (topic.replicas) details.push_back(fmt::format("replicas {}", *topic.replicas));
        for (const auto& [key, setting] : topic.config) {
            check_known(metadata::ResourceType::topic, key, setting);
            details.push_back(fmt::format("{} {}", key, *setting.value));
        }
        // The brokers find this only once the first of the two exists.
        if (const auto [other, is_new] = new_names_.emplace(metadata::collision_key(name), name); !is_new)
            report_.problem(
                topic.place,
                fmt::format("topic {} collides with {}, because metric names do not distinguish '.' from '_'", name,
                            other->second));
        report_.create("topic", name, fmt::to_string(fmt::join(details, ", ")));
        changes_.new_topics.push_back({name, topic});
    }

    void compare_topic(const std::string& name, const TopicState& declared, const TopicState& present) {
        if (declared.partitions > present.partitions) {
            report_.change("topic", name,
                           fmt::format("partitions {} -> {}", *present.partitions, *declared.partitions));
            changes_.grown_topics.push_back({name, declared});
        } else if (declared.partitions && declared.partitions != present.partitions) {
            report_.problem(declared.place,
                            fmt::format("topic {} has {}, and the number of partitions cannot be reduced to {}", name,
                                        counted(*present.partitions, "partition"), *declared.partitions));
        }
        if (declared.replicas && present.replicas && declared.replicas != present.replicas)
            report_.problem(declared.place,
                            fmt::format("topic {0} has the replication factor {1}. Changing it copies or deletes data, "
                                        "so run 'moldau topic alter {0} --replication-factor {2} --execute' first",
                                        name, *present.replicas, *declared.replicas));
        compare_settings({.entity = {ConfigEntity::Kind::topic, name}, .place = declared.place}, declared.config,
                         present.config);
    }

    /// The same files may serve both clusters, so what the mirror decides is only a warning.
    void compare_mirrored_topic(const std::string& name, TopicState declared, TopicState present) {
        const auto warn = [&](std::string_view what) {
            report_.warn(fmt::format("topic {} keeps its {}, which mirror {} copies from the source", name, what,
                                     present.mirror));
        };
        if (declared.partitions && declared.partitions != present.partitions) warn("partitions");
        declared.partitions.reset();
        for (const std::string& key : present.mirrored_settings) {
            const auto wanted = declared.config.extract(key);
            const auto found = present.config.extract(key);
            if (wanted && (!found || !is_same_setting(find_config(metadata::ResourceType::topic, key),
                                                      *wanted.mapped().value, found.mapped().value.value_or(""))))
                warn(key);
        }
        compare_topic(name, declared, present);
    }

    void compare_topics(const std::map<std::string, TopicState>& declared,
                        const std::map<std::string, TopicState>& present) {
        for (const auto& [name, topic] : declared) {
            if (!present.contains(name))
                create_topic(name, topic);
            else if (present.at(name).mirror.empty())
                compare_topic(name, topic, present.at(name));
            else
                compare_mirrored_topic(name, topic, present.at(name));
        }
        for (const auto& [name, topic] : present)
            if (!declared.contains(name) && topic.mirror.empty() && !matches_any(kept_.topics, name) &&
                report_.prune("topic", name))
                changes_.deleted_topics.push_back(name);
    }

    void compare_groups(const std::map<std::string, GroupState>& declared,
                        const std::map<std::string, GroupState>& present) {
        for (const auto& [name, group] : declared)
            compare_settings({.entity = {ConfigEntity::Kind::group, name}, .place = group.place}, group.config,
                             state_or_empty(present, name).config);
        for (const auto& [name, group] : present)
            if (!declared.contains(name)) compare_settings({{ConfigEntity::Kind::group, name}}, {}, group.config);
    }

    void compare_user(const std::string& name, const UserState& declared, const UserState& present) {
        const bool exists = !present.mechanisms.empty();
        if (!declared.password) {
            if (!exists)
                report_.problem(
                    declared.place,
                    fmt::format("user {} does not exist and needs a password: passwordFile, "
                                "passwordEnv, or for a KafkaUser its Secret in the files{}",
                                name,
                                declared.has_generated_password ? ". --new-passwords FILE generates that Secret" : ""));
            return;
        }
        const bool is_super_user = super_users_.contains(name);
        if (is_super_user && declared.is_kafka_user) {
            report_.problem(declared.place,
                            fmt::format("user {} is in super.users, so no ACL would limit it; rename the KafkaUser, or "
                                        "declare a super user under 'users'",
                                        name));
            return;
        }
        const bool is_same = declared.password == present.password;
        if (is_same && std::ranges::includes(present.mechanisms, declared.mechanisms)) return;
        if (is_super_user)
            report_.warn(at_place(declared.place,
                                  fmt::format("user {} is in super.users, so this password has all rights at every "
                                              "listener with SCRAM, and --prune does not remove it",
                                              name)));
        PasswordChange change{name, {*declared.password}, {}};
        for (const auto mechanism : declared.mechanisms) change.password.mechanisms.emplace_back(name_of(mechanism));
        // These credentials are removed unless they are replaced, because they hold the old password.
        if (!is_same)
            for (const auto mechanism : present.mechanisms) change.present[mechanism] = 0;
        const std::string mechanisms = fmt::to_string(fmt::join(change.password.mechanisms, ", "));
        if (exists)
            report_.change("user", name, "set the password for " + mechanisms);
        else
            report_.create("user", name, mechanisms);
        changes_.passwords.push_back(std::move(change));
    }

    void compare_users(const std::map<std::string, UserState>& declared,
                       const std::map<std::string, UserState>& present) {
        for (const auto& [name, user] : declared) compare_user(name, user, state_or_empty(present, name));
        for (const auto& [name, user] : present)
            if (!declared.contains(name) && !kept_.has_user(name) && report_.prune("user", name))
                changes_.deleted_users.push_back(name);
    }

    void compare_acls(const std::map<Acl, Place>& declared, const std::map<Acl, Place>& present) {
        for (const auto& [acl, place] : declared) {
            if (present.contains(acl)) continue;
            report_.create("acl", acl.to_string());
            changes_.new_acls.push_back(acl);
        }
        for (const auto& [acl, place] : present) {
            const bool is_user = acl.principal.starts_with("User:");
            const bool is_shared = !is_user || acl.principal == "User:*" || acl.principal == "User:ANONYMOUS";
            const bool is_kept =
                (is_shared && kept_.shared_acls) || (is_user && kept_.has_user(acl.principal.substr(5)));
            if (!declared.contains(acl) && !is_kept && report_.prune("acl", acl.to_string()))
                changes_.deleted_acls.push_back(acl);
        }
        // A run that is interrupted must not leave a grant without the denial that limits it.
        const auto is_denial = [](const Acl& acl) { return acl.permission == metadata::AclPermission::deny; };
        std::ranges::partition(changes_.new_acls, is_denial);
        std::ranges::partition(changes_.deleted_acls, std::not_fn(is_denial));
    }

    void compare_quota(const QuotaEntity& entity, const QuotaState& declared, const QuotaState& present) {
        LimitsChange change{.entity = entity, .place = declared.place};
        for (const auto& [key, value] : declared.limits) {
            const auto old = present.limits.find(key);
            if (old == present.limits.end())
                report_.create("quota", quota_name(entity), fmt::format("{} {}", key, value));
            else if (old->second != value)
                report_.change("quota", quota_name(entity), fmt::format("{} {} -> {}", key, old->second, value));
            else
                continue;
            change.limits[key] = value;
        }
        for (const auto& [key, value] : present.limits)
            if (!declared.limits.contains(key) &&
                report_.prune("quota", quota_name(entity), fmt::format("{} {}", key, value)))
                change.limits[key] = std::nullopt;
        if (!change.limits.empty()) changes_.quotas.push_back(std::move(change));
    }

    void compare_quotas(const std::map<QuotaEntity, QuotaState>& declared,
                        const std::map<QuotaEntity, QuotaState>& present) {
        for (const auto& [entity, quota] : declared) compare_quota(entity, quota, state_or_empty(present, entity));
        for (const auto& [entity, quota] : present) {
            const std::optional<std::string> user = state_or_empty(entity, std::string("user"));
            if (kept_.shared_quotas && (!user || entity.size() > 1)) continue;
            if (!declared.contains(entity) && !(user && kept_.has_user(*user))) compare_quota(entity, {}, quota);
        }
    }

    const KeptNames& kept_;
    const std::set<std::string>& super_users_;
    DifferenceReport& report_;
    BrokerChanges changes_;
    std::map<std::string, std::string> new_names_;  // of topics, by their collision keys
};

}  // namespace

BrokerChanges find_broker_changes(const Declaration& declaration, const ClusterState& present,
                                  DifferenceReport& report) {
    return BrokerComparison(declaration, report).compare(declaration.state, present);
}

}  // namespace moldau::declared
