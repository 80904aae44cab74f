// kafka-acls: lists, adds and removes ACLs, with the output and the prompts of Kafka's tool.

#include <cctype>

#include <moldau/client/admin/acls.h>
#include <moldau/client/admin/brokers.h>
#include <moldau/config/config_def.h>

#include "arguments/values.h"
#include "kafka_tools/tools.h"

namespace moldau::cli {
namespace {

using AclSet = std::set<metadata::Acl>;

/// Turns "DescribeConfigs" into "DESCRIBE_CONFIGS".
std::string java_constant_of(std::string_view name) {
    return upper_case(snake_case(name));
}

std::string place_text(const AclPlace& place) {
    constexpr std::string_view patterns[] = {"UNKNOWN", "ANY", "MATCH", "LITERAL", "PREFIXED"};
    const auto index = static_cast<std::size_t>(place.pattern);
    return fmt::format("ResourcePattern(resourceType={}, name={}, patternType={})",
                       java_constant_of(name_of(place.resource)), visible(place.name),
                       patterns[index < std::size(patterns) ? index : 0]);
}

std::string entry_text(const metadata::Acl& acl) {
    return visible(fmt::format("(principal={}, host={}, operation={}, permissionType={})", acl.principal, acl.host,
                               java_constant_of(name_of(acl.operation)),
                               acl.permission == metadata::AclPermission::allow ? "ALLOW" : "DENY"));
}

std::string entry_lines(const AclSet& acls) {
    std::string lines;
    for (const metadata::Acl& acl : acls) lines += fmt::format("\t{}\n", entry_text(acl));
    return lines;
}

metadata::AclFilter filter_of(const AclPlace& place) {
    return {.resource = place.resource, .pattern = place.pattern, .name = place.name};
}

/// `principal`: empty for all.
void print_acls(const Context& context, const AclSet& acls, std::string_view principal) {
    std::map<AclPlace, AclSet> places;
    for (const metadata::Acl& acl : acls)
        if (principal.empty() || acl.principal == principal) places[{acl.resource, acl.pattern, acl.name}].insert(acl);
    for (const auto& [place, entries] : places)
        context.print(fmt::format("Current ACLs for resource `{}`:\n{}\n", place_text(place), entry_lines(entries)));
}

ToolTask list_tool_acls(const Context& context, const AclsTool& asked) {
    std::vector<metadata::AclFilter> filters(asked.places.empty() ? 1 : 0);
    for (const auto& [place, none] : asked.places) filters.push_back(filter_of(place));
    CLI_CO_TRY(acls, co_await fetch_acls(context.session, filters));
    if (asked.principals.empty()) print_acls(context, acls, "");
    for (const std::string& principal : asked.principals) {
        context.print(fmt::format("ACLs for principal `{}`\n", visible(principal)));
        print_acls(context, acls, principal);
    }
    co_return Outcome<>();
}

ToolTask add_tool_acls(const Context& context, const AclPlace& place, const AclSet& acls) {
    const std::vector filters{filter_of(place)};
    CLI_CO_TRY(present, co_await fetch_acls(context.session, filters));
    AclSet missing;
    for (const metadata::Acl& acl : acls) {
        if (present.contains(acl))
            context.print(
                fmt::format("Acl (pattern={}, entry={}) already exists.\n", place_text(place), entry_text(acl)));
        else
            missing.insert(acl);
    }
    if (missing.empty()) co_return Outcome<>();
    context.print(fmt::format("Adding ACLs for resource `{}`: \n {}\n", place_text(place), entry_lines(missing)));
    const AclChanges changes = co_await add_acls(context.session, std::vector(missing.begin(), missing.end()));
    if (changes.failure) co_return std::unexpected(*changes.failure);
    co_return Outcome<>();
}

/// Reads byte by byte, because the next line answers the next question. Blocks.
Outcome<bool> read_consent(Terminal& terminal) {
    constexpr std::size_t max_answer_bytes = 1024;
    std::string line;
    for (Bytes byte(1); !line.ends_with('\n') && line.size() < max_answer_bytes; line += text_of(byte))
        if (terminal.read_input(byte).value_or(0) == 0) break;
    if (line.empty())
        return failed(FailureKind::other,
                      "standard input ended without a confirmation; add --force to remove without asking");
    return is_same_word(trimmed(line), "y");
}

ToolTask remove_tool_acls(const Context& context, const AclPlace& place, const AclSet& acls, bool asks) {
    if (asks) {
        context.print(
            acls.empty() ? fmt::format("Are you sure you want to delete all ACLs for resource filter `{}`? (y/n)\n",
                                       place_text(place))
                         : fmt::format("Are you sure you want to remove ACLs: \n {} from resource filter `{}`? (y/n)\n",
                                       entry_lines(acls), place_text(place)));
        OnlineWorld& world = context.world;
        CLI_CO_TRY(consents, co_await runtime::run_blocking(world.disk, world.shard,
                                                            [&world] { return read_consent(world.terminal); }));
        if (!consents) co_return Outcome<>();
    }
    std::vector<metadata::AclFilter> filters;
    for (const metadata::Acl& acl : acls) filters.push_back(exact_filter(acl));
    if (acls.empty()) filters.push_back(filter_of(place));
    const AclChanges changes = co_await remove_acls(context.session, filters);
    if (changes.failure && changes.failure->code != FailureKind::not_found) co_return std::unexpected(*changes.failure);
    co_return Outcome<>();
}

}  // namespace

ToolTask run_tool(const Context& context, const AclsTool& asked) {
    for (const std::string& word : asked.ignored)
        context.note("moldau: warning: '{}' is not a flag or a flag's value, and is ignored", word);
    CLI_CO_CHECK(co_await connect_to_active_controller(context.session));
    if (asked.action == AclsTool::Action::list) co_return co_await list_tool_acls(context, asked);
    for (const auto& [place, acls] : asked.places) {
        ToolTask change = asked.action == AclsTool::Action::add ? add_tool_acls(context, place, acls)
                                                                : remove_tool_acls(context, place, acls, asked.asks);
        CLI_CO_CHECK(co_await std::move(change));
    }
    co_return Outcome<>();
}

}  // namespace moldau::cli
