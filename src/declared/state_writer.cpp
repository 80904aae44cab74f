#include <algorithm>
#include <cctype>
#include <ranges>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/base/json.h>
#include <moldau/base/number.h>
#include <moldau/declared/state_writer.h>

namespace moldau::declared {

using namespace client;

namespace {

bool has_control_character(std::string_view text, std::string_view allowed = {}) {
    return std::ranges::any_of(
        text, [allowed](unsigned char c) { return (c < ' ' || c == 0x7F) && !allowed.contains(static_cast<char>(c)); });
}

/// Returns whether every reader of YAML takes the text for a text, also without quotes. The emitter of yaml-cpp does
/// not quote 'no' or '007', and loses the line ends of a block.
bool is_plain_text(std::string_view text) {
    const auto is_safe = [](unsigned char c) {
        return std::isalnum(c) != 0 || std::string_view("._-/=:,").contains(c);
    };
    if (text.empty() || !std::ranges::all_of(text, is_safe) || text.ends_with(':')) return false;
    if (std::isalpha(static_cast<unsigned char>(text.front())) == 0 && text.front() != '_') return false;
    std::string lower(text);
    std::ranges::transform(lower, lower.begin(), [](unsigned char c) { return std::tolower(c); });
    return std::ranges::none_of(std::array{"y", "n", "yes", "no", "on", "off", "true", "false", "null"},
                                [&lower](const char* word) { return lower == word; });
}

std::string yaml_text(std::string_view text) {
    if (is_plain_text(text)) return std::string(text);
    if (has_control_character(text)) return Json().value(text).take();
    std::string quoted = "'";
    for (const char c : text) quoted.append(c == '\'' ? 2 : 1, c);
    return quoted + "'";
}

std::string yaml_setting(std::string_view value) {
    const auto number = parse_number<std::int64_t>(value);
    const bool is_typed = value == "true" || value == "false" || (number && std::to_string(*number) == value);
    return is_typed ? std::string(value) : yaml_text(value);
}

/// Writes a text of several lines as a block, if that keeps it unchanged.
std::string yaml_block(std::string_view text, std::string_view indent) {
    if (!text.ends_with('\n') || text.ends_with("\n\n") || text.starts_with(' ') || text.starts_with('\n') ||
        has_control_character(text, "\n"))
        return yaml_text(text);
    text.remove_suffix(1);
    std::string block = "|";
    for (const auto line : std::views::split(text, '\n'))
        block += fmt::format("\n{}{}", line.empty() ? "" : indent, std::string_view(line));
    return block;
}

class StateWriter {
 public:
    std::string write(const ClusterState& state) {
        if (state.config && !write_settings("", *state.config)) line("config: {{}}");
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
            line("{}  {}: {}", indent, yaml_text(name), yaml_setting(*setting.value));
        }
        return has_key;
    }

    void write_topic(const std::string& name, const TopicState& topic) {
        line("  - name: {}", yaml_text(name));
        if (topic.partitions) line("    partitions: {}", *topic.partitions);
        if (topic.replicas) line("    replicas: {}", *topic.replicas);
        write_settings("    ", topic.config);
    }

    void write_group(const std::string& name, const GroupState& group) {
        line("  - name: {}", yaml_text(name));
        write_settings("    ", group.config);
    }

    void write_acl(const AclKey& key, const Operations& operations) {
        const metadata::Acl& acl = key.second;
        const bool is_prefix = acl.pattern == metadata::AclPattern::prefixed;
        line("  - principal: {}", yaml_text(acl.principal));
        line("    {}: {}", resource_key(acl.resource),
             acl.resource == metadata::AclResource::cluster ? "true" : yaml_text(acl.name));
        if (is_prefix || (acl.name.size() > 1 && acl.name.ends_with('*')))
            line("    pattern: {}", is_prefix ? "prefixed" : "literal");
        line("    operations: [{}]", fmt::join(operations, ", "));
        if (acl.permission == metadata::AclPermission::deny) line("    permission: deny");
        if (acl.host != "*") line("    host: {}", yaml_text(acl.host));
    }

    void write_quota(const QuotaEntity& entity, const QuotaState& quota) {
        std::string_view start = "  - ";
        for (const auto& [type, name] : std::views::reverse(entity))
            line("{}{}: {}", std::exchange(start, "    "), type == "client-id" ? "clientId" : type,
                 yaml_text(name ? *name : default_quota_name));
        line("    limits:");
        for (const auto& [key, value] : quota.limits) line("      {}: {}", yaml_text(key), value);
    }

    void write_subject(const std::string& name, const SubjectState& subject) {
        line("  - subject: {}", yaml_text(name));
        if (subject.compatibility) line("    compatibility: {}", *subject.compatibility);
        line("    versions:");
        for (const VersionState& version : subject.versions) {
            line("      - type: {}", format_name(version.schema.format));
            line("        schema: {}", yaml_block(version.schema.text, "          "));
            if (!version.schema.references.empty()) line("        references:");
            for (const SchemaReference& reference : version.schema.references) {
                line("          - name: {}", yaml_text(reference.name));
                line("            subject: {}", yaml_text(reference.subject));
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

}  // namespace moldau::declared
