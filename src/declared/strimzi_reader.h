#pragma once
// Reads Strimzi's KafkaTopic and KafkaUser, and the Secrets with the passwords of such users. Pure.

#include <moldau/declared/state.h>

#include "yaml_value.h"

namespace moldau::declared {

class StrimziReader {
 public:
    /// Requires: `declaration` outlives the reader.
    StrimziReader(Declaration& declaration, std::string chosen_cluster)
        : declaration_(declaration), chosen_cluster_(std::move(chosen_cluster)) {}

    /// Returns whether the document is an object of Kubernetes.
    static bool is_resource(const YamlValue& document) {
        return document["kind"].is_named() || document["apiVersion"].is_named();
    }

    /// Reads an object or a list of objects. Skips other kinds with a note. Mistakes are recorded through `resource`.
    void read(const YamlValue& resource);

    /// Gives the users their passwords. Call it after the last document, because a Secret may follow its user.
    Result<> finish();

 private:
    using SecretKey = std::pair<std::string, std::string>;  // the name of the Secret, and a key in it

    struct SecretValue {
        std::optional<std::string> text;  // `nullopt` if it is not base64
        Place place;
        std::string secret_namespace{};  // empty: any
    };

    bool belongs_to_cluster(const YamlValue& metadata);
    void keep(std::string_view kind, const YamlValue& metadata, const YamlValue& spec);
    void read_topic(const YamlValue& metadata, const YamlValue& spec);
    void read_user(const YamlValue& metadata, const YamlValue& spec);
    void read_rule(const YamlValue& rule, const std::string& user);
    void read_quotas(const YamlValue& quotas, const std::string& user);
    void read_secret(const YamlValue& resource);

    Declaration& declaration_;
    const std::string chosen_cluster_;                // may be empty
    std::set<std::string> clusters_;                  // of all labels so far
    std::map<std::string, SecretKey> password_keys_;  // by user
    std::map<SecretKey, std::vector<SecretValue>> secrets_;
    std::set<std::string> own_users_;
    std::set<std::string> foreign_users_;  // of other clusters
    std::size_t skipped_resources_ = 0;
};

}  // namespace moldau::declared
