#include <ranges>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/base/number.h>
#include <moldau/client/admin/acl_patterns.h>
#include <moldau/declared/state_writer.h>
#include <moldau/metadata/replication_defaults.h>

#include "spelling.h"
#include "yaml_text.h"

namespace moldau::declared {

using namespace client;

namespace {

/// `is_misread`: a rule for this kind of name would reject or change it.
std::string yaml_name(std::string_view name, bool is_misread = false) {
    const bool needs_mark = is_misread || name.empty() || has_typographic_edge(name);
    if (!needs_mark) return yaml_text(name);
    // In braces, a comma or a colon may end a text without quotes.
    const std::string text = yaml_text(name);
    return fmt::format("{{{}: {}}}", exact_key, text == name ? "'" + text + "'" : text);
}

std::string yaml_quota_name(const std::string& type, const std::optional<std::string>& name) {
    if (!name) return yaml_text(default_quota_name);
    return yaml_name(*name, *name == default_quota_name || (type == "user" && user_meant_by(*name) != *name));
}

std::string yaml_setting(std::string_view value) {
    const auto number = parse_number<std::int64_t>(value);
    const bool is_typed = value == "true" || value == "false" || (number && std::to_string(*number) == value);
    return is_typed ? std::string(value) : yaml_text(value);
}

/// A small cluster has min.insync.replicas=1 by itself. In a file, that would lower the value of a larger one.
SettingStates without_automatic_minimum(SettingStates settings) {
    const auto minimum = settings.find(std::string(metadata::min_in_sync_key));
    if (minimum != settings.end() && minimum->second.value == "1" &&
        !settings.contains(std::string(metadata::min_in_sync_chosen_key)))
        settings.erase(minimum);
    return settings;
}

class StateWriter {
 public:
    std::string write(const ClusterState& state) {
        if (state.config && !write_settings("", without_automatic_minimum(*state.config))) line("config: {{}}");
        write_list("topics", state.topics, &StateWriter::write_topic);
        write_list("groups", state.groups, &StateWriter::write_group);
        write_list("acls", group_operations(state.acls), &StateWriter::write_acl);
        write_list("quotas", state.quotas, &StateWriter::write_quota);
        if (state.schemas.compatibility) line("schemaCompatibility: {}", *state.schemas.compatibility);
        write_list("schemas", state.schemas.subjects, &StateWriter::write_subject);
        return std::move(text_);
    }

 private:
    using AclKey = std::pair<std::string, metadata::Acl>;  // the principal, and the ACL without its operation
    using Operations = std::vector<std::string_view>;

    static std::optional<std::map<AclKey, Operations>> group_operations(
        const std::optional<std::map<metadata::Acl, Place>>& acls) {
        if (!acls) return std::nullopt;
        std::map<AclKey, Operations> grouped;
        for (const auto& [acl, place] : *acls) {
            AclKey key(acl.principal, acl);
            key.second.operation = metadata::AclOperation::any;
            grouped[key].push_back(name_of(acl.operation));
        }
        return grouped;
    }

    template <class... Args>
    void line(fmt::format_string<Args...> format, Args&&... args) {
        text_ += fmt::format(format, std::forward<Args>(args)...) + "\n";
    }

    template <class Section, class Write>
    void write_list(std::string_view key, const std::optional<Section>& section, Write write) {
        if (!section) return;
        line("{}:{}", key, section->empty() ? " []" : "");
        for (const auto& [name, entry] : *section) (this->*write)(name, entry);
    }

    /// Returns whether there was a setting to write.
    bool write_settings(std::string_view indent, const SettingStates& settings) {
        bool has_key = false;
        for (const auto& [name, setting] : settings) {
            if (!setting.value || is_transient_setting(name)) continue;
            if (!std::exchange(has_key, true)) line("{}config:", indent);
            line("{}", yaml_entry(fmt::format("{}  ", indent), yaml_text(name), yaml_setting(*setting.value)));
        }
        return has_key;
    }

    void write_topic(const std::string& name, const TopicState& topic) {
        line("  - name: {}", yaml_name(name));
        if (topic.partitions) line("    partitions: {}", *topic.partitions);
        if (topic.replicas) line("    replicas: {}", *topic.replicas);
        write_settings("    ", topic.config);
    }

    void write_group(const std::string& name, const GroupState& group) {
        line("  - name: {}", yaml_name(name));
        write_settings("    ", group.config);
    }

    void write_acl(const AclKey& key, const Operations& operations) {
        const metadata::Acl& acl = key.second;
        const bool is_prefix = acl.pattern == metadata::AclPattern::prefixed;
        line("  - principal: {}", yaml_name(acl.principal, principal_meant_by(acl.principal) != acl.principal));
        line(
            "    {}: {}", resource_key(acl.resource),
            acl.resource == metadata::AclResource::cluster ? "true" : yaml_name(acl.name, names_impossible_topic(acl)));
        if (is_prefix || (acl.name.size() > 1 && acl.name.ends_with('*')))
            line("    pattern: {}", is_prefix ? "prefixed" : "literal");
        line("    operations: [{}]", fmt::join(operations, ", "));
        if (acl.permission == metadata::AclPermission::deny) line("    permission: deny");
        if (acl.host != "*") line("    host: {}", yaml_name(acl.host, !check_acl_host(acl.host)));
    }

    void write_quota(const QuotaEntity& entity, const QuotaState& quota) {
        std::string_view start = "  - ";
        for (const auto& [type, name] : std::views::reverse(entity))
            line("{}{}: {}", std::exchange(start, "    "), type == "client-id" ? "clientId" : type,
                 yaml_quota_name(type, name));
        line("    limits:");
        for (const auto& [key, value] : quota.limits) line("      {}: {}", yaml_text(key), value);
    }

    void write_subject(const std::string& name, const SubjectState& subject) {
        line("  - subject: {}", yaml_name(name));
        if (subject.compatibility) line("    compatibility: {}", *subject.compatibility);
        line("    versions:");
        for (const VersionState& version : subject.versions) {
            line("      - type: {}", format_name(version.schema.format));
            line("        schema: {}", yaml_block(version.schema.text, "          "));
            if (!version.schema.references.empty()) line("        references:");
            for (const SchemaReference& reference : version.schema.references) {
                line("          - name: {}", yaml_name(reference.name));
                line("            subject: {}", yaml_name(reference.subject));
                line("            version: {}", reference.version);
            }
        }
    }

    std::string text_;
};

}  // namespace

std::string write_state(const ClusterState& state) {
    return StateWriter().write(state);
}

std::string write_secret(std::string_view name, const UserState& user) {
    const std::string space = user.secret_namespace.empty() ? "" : "\n  namespace: " + yaml_text(user.secret_namespace);
    return fmt::format("---\napiVersion: v1\nkind: Secret\nmetadata:\n  name: {}{}\nstringData:\n  password: {}\n",
                       yaml_text(name), space, yaml_text(user.password.value_or("")));
}

}  // namespace moldau::declared
