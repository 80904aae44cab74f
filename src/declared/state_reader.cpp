#include "state_reader.h"

#include <algorithm>
#include <limits>

#include <moldau/schema/guess_format.h>

#include "entries.h"
#include "spelling.h"

namespace moldau::declared {

using namespace client;

namespace {

using metadata::AclResource;

/// Returns whether the value declares its section. A key without a value does not, because it remains when all entries
/// are commented out.
bool declares_section(const YamlValue& value, std::string_view empty_value) {
    if (value.is_named() && !value.is_set())
        value.warn(fmt::format("{0} has no value and is skipped; to let --prune remove all entries, write '{0}: {1}'",
                               value.key(), empty_value));
    return value.is_set();
}

template <class Section>
std::vector<YamlValue> section_entries(const YamlValue& list, std::optional<Section>& section) {
    if (declares_section(list, "[]")) declare_section(section);
    return list.items();
}

void read_cluster_settings(const YamlValue& config, ClusterState& state) {
    if (!declares_section(config, "{}")) return;
    declare_section(state.config);
    const SettingStates settings = read_settings(config);
    for (const YamlValue& entry : config.entries())
        declare_once(state.config, entry.key(), settings.at(entry.key()), entry, entry.key());
}

void read_group(const YamlValue& entry, ClusterState& state) {
    entry.allow_keys({"name", "config"});
    const std::string name = entry["name"].name();
    declare_once(state.groups, name, GroupState{read_settings(entry["config"])}, entry, "group " + name);
}

void read_user(const YamlValue& entry, const DocumentSources& sources, ClusterState& state) {
    if (entry["password"].is_named())
        entry["password"].reject("a password does not belong in this file; use passwordFile or passwordEnv");
    entry.allow_keys({"name", "passwordFile", "passwordEnv", "mechanisms"});
    const YamlValue file = entry["passwordFile"];
    const YamlValue variable = entry["passwordEnv"];
    const YamlValue mechanisms = entry["mechanisms"];
    UserState user;
    if (file.is_named() && variable.is_named()) variable.reject("use either passwordFile or passwordEnv");
    if (file.is_named()) {
        Outcome<std::string> password = sources.password_file(file.name());
        if (!password) return file.reject(password.error().message);
        user.password = std::move(*password);
    } else if (variable.is_named()) {
        user.password = sources.variable(variable.name()).value_or("");
        // The name is not shown, because it may be the password itself.
        if (user.password->empty()) variable.reject("the environment variable of passwordEnv is empty or not set");
    }
    if (mechanisms.is_named())
        for (const YamlValue& name : mechanisms.is_list() ? mechanisms.items() : std::vector{mechanisms})
            user.mechanisms.insert(*security::parse_scram_mechanism(name.choice({"SCRAM-SHA-256", "SCRAM-SHA-512"})));
    if (user.mechanisms.empty())
        user.mechanisms.insert(std::begin(security::scram_mechanisms), std::end(security::scram_mechanisms));
    const std::string name = entry["name"].name();
    declare_once(state.users, name, std::move(user), entry, "user " + name);
}

std::string read_principal(const YamlValue& value) {
    const std::string name = value.name();
    const std::optional<std::string> principal = value.is_exact() ? name : principal_meant_by(name);
    if (!principal) value.reject(fmt::format("'{}' is not a principal; write it as User:alice", name));
    return principal.value_or(name);
}

void read_acl(const YamlValue& entry, Declaration& declaration) {
    entry.allow_keys({"principal", "topic", "group", "transactionalId", "cluster", "delegationToken", "user", "pattern",
                      "operations", "permission", "host"});
    metadata::Acl acl{.name = {}, .principal = read_principal(entry["principal"])};
    for (const AclResource type : {AclResource::topic, AclResource::group, AclResource::cluster,
                                   AclResource::transactional_id, AclResource::delegation_token, AclResource::user}) {
        const YamlValue resource = entry[resource_key(type)];
        if (!resource.is_named()) continue;
        if (acl.resource != AclResource::unknown) resource.reject("an ACL has one resource; write an entry for each");
        acl.resource = type;
        if (type == AclResource::cluster) resource.choice({"true"});
        acl.name = type == AclResource::cluster ? std::string(metadata::cluster_resource) : resource.name();
    }
    if (acl.resource == AclResource::unknown)
        return entry.reject("an ACL needs a topic, group, transactionalId or cluster");
    if (entry["pattern"].is_named() && entry["pattern"].choice({"literal", "prefixed"}) == "prefixed")
        acl.pattern = metadata::AclPattern::prefixed;
    if (entry["permission"].is_named() && entry["permission"].choice({"allow", "deny"}) == "deny")
        acl.permission = metadata::AclPermission::deny;
    const YamlValue name = entry[resource_key(acl.resource)];
    // `moldau acl` reads the star as a prefix. A denial that silently matches nothing would let somebody in.
    if (acl.name.size() > 1 && acl.name.ends_with('*') && !entry["pattern"].is_named() && !name.is_exact())
        entry.reject(
            fmt::format("'{}' is not read as a prefix here; remove the star and add 'pattern: prefixed'", acl.name));
    declare_acls(std::move(acl), name, entry["operations"], entry["host"], entry, declaration);
}

void read_quota(const YamlValue& entry, ClusterState& state) {
    entry.allow_keys({"user", "clientId", "ip", "limits"});
    QuotaEntity entity;
    for (const char* type : {"user", "client-id", "ip"}) {
        const YamlValue value = entry[type];
        if (!value.is_named()) continue;
        const bool may_have_type = type == std::string_view("user") && !value.is_exact();
        const std::string name = may_have_type ? user_meant_by(value.name()) : value.name();
        entity[type] = name == default_quota_name && !value.is_marked_exact() ? std::nullopt : std::optional(name);
    }
    if (entity.empty()) entry.reject("a quota needs a user, clientId or ip");
    if (!entry["limits"].is_set()) entry.reject("limits is missing");
    QuotaState quota;
    for (const YamlValue& limit : entry["limits"].entries()) quota.limits[limit.key()] = limit.positive_number();
    declare_once(state.quotas, entity, std::move(quota), entry, "the quota of " + quota_name(entity));
}

std::string read_compatibility(const YamlValue& value) {
    return std::string(value.choice(
        {"BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE", "NONE"}));
}

VersionState read_version(const YamlValue& entry, const DocumentSources& sources) {
    VersionState version{.schema = {}, .place = entry.place()};
    std::optional<schema::Format> format;
    if (entry["type"].is_named()) format = schema::parse_format(entry["type"].choice({"AVRO", "PROTOBUF", "JSON"}));
    if (const YamlValue file = entry["file"]; file.is_named()) {
        if (entry["schema"].is_named()) file.reject("use either schema or file");
        Outcome<SchemaText> schema = sources.schema_file(file.name(), format);
        if (!schema)
            file.reject(schema.error().code == FailureKind::invalid
                            ? "the format of the schema is unclear; add its type"
                            : schema.error().message);
        version.schema = schema.value_or(SchemaText());
    } else {
        version.schema.text = entry["schema"].text();
        if (!format) format = schema::guess_format("", version.schema.text);
        if (!format) entry.reject("the format of the schema is unclear; add its type");
        version.schema.format = format.value_or(schema::Format::avro);
    }
    for (const YamlValue& reference : entry["references"].items()) {
        reference.allow_keys({"name", "subject", "version"});
        const YamlValue number = reference["version"];
        const bool is_latest = !number.is_named() || number.text() == "latest";
        version.schema.references.push_back(
            {reference["name"].name(), reference["subject"].name(),
             is_latest ? latest_version : number.positive_integer(std::numeric_limits<std::int32_t>::max())});
    }
    return version;
}

void read_subject(const YamlValue& entry, const DocumentSources& sources, SchemaStates& schemas) {
    SubjectState subject{.is_history = entry["versions"].is_named()};
    if (subject.is_history) {
        entry.allow_keys({"subject", "compatibility", "versions"});
        for (const YamlValue& version : entry["versions"].items()) {
            version.allow_keys({"type", "schema", "file", "references"});
            subject.versions.push_back(read_version(version, sources));
        }
        if (subject.versions.empty()) entry["versions"].reject("versions is empty");
    } else {
        entry.allow_keys({"subject", "compatibility", "versions", "type", "schema", "file", "references"});
        subject.versions.push_back(read_version(entry, sources));
    }
    if (entry["compatibility"].is_named()) subject.compatibility = read_compatibility(entry["compatibility"]);
    const std::string name = entry["subject"].name();
    declare_once(schemas.subjects, name, std::move(subject), entry, "subject " + name);
}

/// Rejects a pattern that would match nothing, because --prune would delete the objects that it was meant to protect.
std::string read_kept_pattern(const YamlValue& list, std::string_view pattern, bool is_topic) {
    // A regular expression "logs.*" matches more than the prefix "logs." does, so that reading is the safe one.
    const std::size_t wildcard_bytes = pattern.ends_with(".*") ? 2 : pattern.ends_with('*') ? 1 : 0;
    const std::string stem(pattern.substr(0, pattern.size() - wildcard_bytes));
    if (stem.find_first_of(is_topic ? "*?^[|\\+$({, " : "*?^[|") != std::string::npos || stem.contains(".+") ||
        stem.contains("\\.") || stem.ends_with('\\'))
        list.reject(fmt::format("'{}' is neither a name nor a prefix such as 'logs-*'", pattern));
    return wildcard_bytes > 0 ? stem + "*" : stem;
}

void read_kept_names(const YamlValue& keep, KeptNames& kept) {
    keep.allow_keys({"topics", "users", "subjects"});
    for (const auto& [key, patterns] :
         {std::pair("topics", &kept.topics), std::pair("users", &kept.users), std::pair("subjects", &kept.subjects)}) {
        if (!keep[key].is_set()) continue;
        for (const std::string& text : keep[key].names()) {
            const std::string pattern = read_kept_pattern(keep[key], text, patterns == &kept.topics);
            patterns->push_back(patterns == &kept.users ? user_meant_by(pattern) : pattern);
        }
    }
}

}  // namespace

void read_state_document(const YamlValue& document, const DocumentSources& sources, Declaration& declaration) {
    document.allow_keys(
        {"config", "topics", "groups", "users", "acls", "quotas", "schemaCompatibility", "schemas", "keep"});
    ClusterState& state = declaration.state;
    read_cluster_settings(document["config"], state);
    for (const YamlValue& entry : section_entries(document["topics"], state.topics)) {
        entry.allow_keys({"name", "partitions", "replicas", "config"});
        declare_topic(entry["name"], entry, declaration);
    }
    for (const YamlValue& entry : section_entries(document["groups"], state.groups)) read_group(entry, state);
    for (const YamlValue& entry : section_entries(document["users"], state.users)) read_user(entry, sources, state);
    for (const YamlValue& entry : section_entries(document["acls"], state.acls)) read_acl(entry, declaration);
    for (const YamlValue& entry : section_entries(document["quotas"], state.quotas)) read_quota(entry, state);
    if (const YamlValue level = document["schemaCompatibility"]; level.is_set()) {
        if (state.schemas.compatibility) level.reject("schemaCompatibility is also declared in an earlier document");
        state.schemas.compatibility = read_compatibility(level);
    }
    for (const YamlValue& entry : section_entries(document["schemas"], state.schemas.subjects))
        read_subject(entry, sources, state.schemas);
    if (document["acls"].is_set()) declaration.kept.shared_acls = false;
    if (document["quotas"].is_set()) declaration.kept.shared_quotas = false;
    read_kept_names(document["keep"], declaration.kept);
}

}  // namespace moldau::declared
