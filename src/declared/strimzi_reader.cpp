#include "strimzi_reader.h"

#include <algorithm>
#include <array>

#include <fmt/ranges.h>

#include <moldau/base/base64.h>
#include <moldau/base/plural.h>

#include "entries.h"
#include "foreign_formats.h"

namespace moldau::declared {
namespace {

bool has_annotation(const YamlValue& metadata, std::string_view name, std::string_view value) {
    const YamlValue annotation = metadata["annotations"][name];
    return annotation.is_set() && annotation.choice({"true", "false"}) == value;
}

bool is_paused_resource(const YamlValue& metadata) {
    return has_annotation(metadata, "strimzi.io/pause-reconciliation", "true");
}

YamlValue topic_name_of(const YamlValue& metadata, const YamlValue& spec) {
    return spec["topicName"].is_set() ? spec["topicName"] : metadata["name"];
}

std::string principal_of(const YamlValue& metadata, const YamlValue& spec) {
    const YamlValue type = spec["authentication"]["type"];
    return (type.is_set() && type.text().starts_with("tls") ? "CN=" : "") + metadata["name"].name();
}

std::string namespace_of(const YamlValue& metadata) {
    return metadata["namespace"].is_set() ? metadata["namespace"].text() : "";
}

}  // namespace

void StrimziReader::read(const YamlValue& resource) {
    reject_foreign_format(resource);
    const std::string kind = resource["kind"].name();
    const YamlValue metadata = resource["metadata"];
    if (kind.ends_with("List") && resource["items"].is_named()) {
        for (const YamlValue& item : resource["items"].items()) read(item);
    } else if (kind == "KafkaTopic" || kind == "KafkaUser") {
        resource.allow_keys({"apiVersion", "kind", "metadata", "spec", "status"});
        if (!belongs_to_cluster(metadata)) {
            // Its label may be misspelt, and --prune would then delete it.
            keep(kind, metadata, resource["spec"]);
            ++skipped_resources_;
            return;
        }
        if (kind == "KafkaTopic") read_topic(metadata, resource["spec"]);
        if (kind == "KafkaUser") read_user(metadata, resource["spec"]);
    } else if (kind == "Secret") {
        if (chosen_cluster_.empty() || belongs_to_cluster(metadata)) read_secret(resource);
    } else {
        // A misspelt kind must not pass, because --prune would delete its topic.
        constexpr std::array<std::string_view, 7> other_kinds{
            "Kafka",       "KafkaNodePool",  "KafkaConnect",     "KafkaConnector",
            "KafkaBridge", "KafkaRebalance", "KafkaMirrorMaker2"};
        const std::string version = resource["apiVersion"].name();
        if (version.contains("kafka.strimzi.io") && std::ranges::count(other_kinds, kind) == 0)
            resource["kind"].reject(
                fmt::format("unknown kind '{}'; this command reads KafkaTopic and KafkaUser", kind));
        declaration_.notes.push_back(at_place(resource["kind"].place(), fmt::format("the kind {} is skipped", kind)));
    }
}

bool StrimziReader::belongs_to_cluster(const YamlValue& metadata) {
    const YamlValue label = metadata["labels"]["strimzi.io/cluster"];
    if (!label.is_set()) return true;
    clusters_.insert(label.text());
    if (chosen_cluster_.empty() && clusters_.size() > 1)
        label.reject(
            fmt::format("the resources belong to the clusters '{}' and '{}'; choose one with --strimzi-cluster",
                        *clusters_.begin(), *clusters_.rbegin()));
    return chosen_cluster_.empty() || label.text() == chosen_cluster_;
}

void StrimziReader::keep(std::string_view kind, const YamlValue& metadata, const YamlValue& spec) {
    if (kind == "KafkaTopic") {
        declaration_.kept.topics.push_back(topic_name_of(metadata, spec).name());
    } else {
        foreign_users_.insert(principal_of(metadata, spec));
    }
}

void StrimziReader::read_topic(const YamlValue& metadata, const YamlValue& spec) {
    spec.allow_keys({"topicName", "partitions", "replicas", "config"});
    const YamlValue name = topic_name_of(metadata, spec);
    if (has_annotation(metadata, "strimzi.io/managed", "false") || is_paused_resource(metadata))
        declaration_.kept.topics.push_back(name.name());
    else
        declare_topic(name, spec, declaration_);
}

void StrimziReader::read_user(const YamlValue& metadata, const YamlValue& spec) {
    spec.allow_keys({"authentication", "authorization", "quotas", "template"});
    std::string user = metadata["name"].name();
    if (is_paused_resource(metadata)) {
        declaration_.kept.users.push_back(principal_of(metadata, spec));
        return;
    }
    own_users_.insert(principal_of(metadata, spec));
    ClusterState& state = declaration_.state;
    // A right that was removed from the last user who had one must still be pruned.
    declare_section(state.users);
    declare_section(state.acls);
    declare_section(state.quotas);

    if (const YamlValue login = spec["authentication"]; login.is_set()) {
        login.allow_keys({"type", "password", "validityDays", "renewalDays"});
        if (login["type"].choice({"scram-sha-512", "tls", "tls-external"}) == "scram-sha-512") {
            const YamlValue source = login["password"]["valueFrom"]["secretKeyRef"];
            password_keys_[user] = login["password"].is_set() ? SecretKey(source["name"].name(), source["key"].name())
                                                              : SecretKey(user, "password");
            declare_once(state.users, user,
                         UserState{.mechanisms = {security::ScramMechanism::sha512},
                                   .is_kafka_user = true,
                                   .has_generated_password = !login["password"].is_set(),
                                   .secret_namespace = namespace_of(metadata)},
                         metadata["name"], "user " + user);
        } else {
            user = "CN=" + user;
        }
    }
    if (const YamlValue rights = spec["authorization"]; rights.is_set()) {
        rights.allow_keys({"type", "acls"});
        rights["type"].choice({"simple"});
        for (const YamlValue& rule : rights["acls"].items()) read_rule(rule, user);
    }
    if (spec["quotas"].is_set()) read_quotas(spec["quotas"], user);
}

void StrimziReader::read_rule(const YamlValue& rule, const std::string& user) {
    using metadata::AclResource;
    rule.allow_keys({"resource", "operations", "operation", "host", "type"});
    const YamlValue resource = rule["resource"];
    resource.allow_keys({"type", "name", "patternType"});
    const std::string_view type = resource["type"].choice({"topic", "group", "cluster", "transactionalId"});
    metadata::Acl acl{
        .resource = AclResource::cluster, .name = std::string(metadata::cluster_resource), .principal = "User:" + user};
    if (type != "cluster") {
        acl.resource = type == "topic"   ? AclResource::topic
                       : type == "group" ? AclResource::group
                                         : AclResource::transactional_id;
        acl.name = resource["name"].name();
        if (resource["patternType"].is_named() && resource["patternType"].choice({"literal", "prefix"}) == "prefix")
            acl.pattern = metadata::AclPattern::prefixed;
    }
    if (rule["type"].is_named() && rule["type"].choice({"allow", "deny"}) == "deny")
        acl.permission = metadata::AclPermission::deny;
    const bool is_single = rule["operation"].is_named();
    if (is_single && rule["operations"].is_named()) rule["operation"].reject("use either operation or operations");
    declare_acls(std::move(acl), resource["name"], rule[is_single ? "operation" : "operations"], rule["host"], rule,
                 declaration_);
}

void StrimziReader::read_quotas(const YamlValue& quotas, const std::string& user) {
    quotas.allow_keys({"producerByteRate", "consumerByteRate", "requestPercentage", "controllerMutationRate"});
    QuotaState quota;
    // Kafka's names differ only in case and underscores.
    for (const char* key :
         {"producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate"})
        if (quotas[key].is_named()) quota.limits[key] = quotas[key].positive_number();
    declare_once(declaration_.state.quotas, QuotaEntity{{"user", user}}, std::move(quota), quotas,
                 "the quota of user " + user);
}

void StrimziReader::read_secret(const YamlValue& resource) {
    const std::string name = resource["metadata"]["name"].name();
    std::map<std::string, SecretValue> values;
    for (const YamlValue& entry : resource["data"].entries())
        if (entry.is_set()) values[entry.key()] = {decode_base64(entry.text()), entry.place()};
    for (const YamlValue& entry : resource["stringData"].entries())
        if (entry.is_set()) values[entry.key()] = {entry.text(), entry.place()};
    for (auto& [key, value] : values) {
        value.secret_namespace = namespace_of(resource["metadata"]);
        secrets_[{name, key}].push_back(std::move(value));
    }
}

Result<> StrimziReader::finish() {
    if (!chosen_cluster_.empty() && !clusters_.contains(chosen_cluster_))
        return fail(Errc::invalid, fmt::format("no resource has the label strimzi.io/cluster: {}; the files have [{}]",
                                               chosen_cluster_, fmt::join(clusters_, ", ")));
    if (skipped_resources_ > 0)
        declaration_.notes.push_back(fmt::format(
            "the labels name the clusters [{}]; {} neither applied nor pruned", fmt::join(clusters_, ", "),
            counted(skipped_resources_, "resource of another cluster is", "resources of other clusters are")));
    std::ranges::set_difference(foreign_users_, own_users_, std::back_inserter(declaration_.kept.users));
    for (const auto& [name, key] : password_keys_) {
        UserState& user = declaration_.state.users->at(name);
        Place first;
        for (const auto& [text, place, secret_namespace] : secrets_[key]) {
            if (!secret_namespace.empty() && !user.secret_namespace.empty() &&
                secret_namespace != user.secret_namespace)
                continue;
            const std::string mistake = user.password && user.password != text
                                            ? "differs in another Secret of this name, at " + place
                                        : !text         ? "is not base64"
                                        : text->empty() ? "is empty"
                                                        : "";
            if (first.empty()) first = place;
            if (!mistake.empty())
                return fail(Errc::invalid, at_place(first, fmt::format("the password of user {} {}", name, mistake)));
            user.password = text;
        }
    }
    return {};
}

}  // namespace moldau::declared
