#pragma once
// Decides which requests bring the brokers to a declared state. Pure. Schemas are in schema_difference.h.

#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/users.h>
#include <moldau/declared/report.h>
#include <moldau/declared/state.h>

namespace moldau::declared {

struct TopicChange {
    std::string name;
    TopicState topic;
};

struct SettingsChange {
    client::ConfigEntity entity;
    SettingStates set{};
    std::vector<std::string> removed{};
    Place place{};
};

struct LimitsChange {
    client::QuotaEntity entity;
    std::map<std::string, std::optional<double>> limits{};  ///< `nullopt` removes one
    Place place{};
};

struct PasswordChange {
    std::string user;
    client::Password password;
    client::UserCredentials present;
};

struct BrokerChanges {
    std::vector<SettingsChange> settings{};
    std::vector<TopicChange> new_topics{};
    std::vector<TopicChange> grown_topics{};
    std::vector<std::string> deleted_topics{};
    std::vector<LimitsChange> quotas{};
    std::vector<metadata::Acl> new_acls{};      ///< denials first
    std::vector<metadata::Acl> deleted_acls{};  ///< denials last
    std::vector<PasswordChange> passwords{};
    std::vector<std::string> deleted_users{};
};

/// Requires: `present` has each section that is declared. A present user has a password only if it is known to be the
/// declared one.
BrokerChanges find_broker_changes(const Declaration& declaration, const ClusterState& present,
                                  DifferenceReport& report);

}  // namespace moldau::declared
