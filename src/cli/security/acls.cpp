#include <ranges>

#include <moldau/client/admin/acl_patterns.h>
#include <moldau/client/admin/acls.h>
#include <moldau/client/admin/configs.h>
#include <moldau/config/config_def.h>
#include <moldau/metadata/acl_index.h>

#include "../output/flat_list.h"
#include "commands.h"

namespace moldau::cli {
namespace {

using metadata::Acl;
using metadata::AclFilter;
using metadata::AclPattern;
using metadata::AclPermission;

struct AuthorizerSettings {
    std::vector<std::string> super_users;
    bool allows_unprotected = false;
};

/// Returns `nullopt` if the broker does not tell. Apache Kafka hides both settings.
runtime::Task<std::optional<AuthorizerSettings>> fetch_authorizer_settings(Session& session) {
    const Outcome<> refreshed = co_await session.refresh(std::vector<std::string>());
    if (!refreshed || session.cluster().brokers.empty()) co_return std::nullopt;
    const NodeId broker = session.cluster().brokers.begin()->first;
    const auto request = configs_request(ConfigEntity::Kind::broker, {fmt::to_string(broker)},
                                         {"super.users", "allow.everyone.if.no.acl.found"});
    const auto answer = co_await session.call(request, {.node = broker});
    if (!answer || (*answer)->results.empty() || (*answer)->results.front().error_code != protocol::ErrorCode::none)
        co_return std::nullopt;
    AuthorizerSettings settings;
    for (const auto& config : (*answer)->results.front().configs) {
        if (!config.value) co_return std::nullopt;
        if (config.name == "super.users")
            for (const auto user : std::views::split(config.value->view(), ';'))
                settings.super_users.emplace_back(trimmed(std::string_view(user)));
        if (config.name != "super.users") settings.allows_unprotected = metadata::parse_boolean(*config.value);
    }
    co_return settings;
}

}  // namespace

runtime::Task<std::vector<std::string>> fetch_super_users(Session& session) {
    const auto settings = co_await fetch_authorizer_settings(session);
    co_return settings.value_or(AuthorizerSettings()).super_users;
}

CommandTask run_command(const Context& context, const AclList& asked) {
    CLI_CO_TRY(acls, co_await fetch_acls(context.session, asked.filters));
    FlatList list({{"RESOURCE", "resource"},
                   {"NAME", "name"},
                   {"PATTERN", "pattern"},
                   {"PRINCIPAL", "principal"},
                   {"HOST", "host"},
                   {"OPERATION", "operation"},
                   {"PERMISSION", "permission"}});
    for (const Acl& acl : acls) {
        const char* pattern = acl.pattern == AclPattern::prefixed ? "prefixed" : "literal";
        const char* permission = acl.permission == AclPermission::allow ? "Allow" : "Deny";
        list.add(
            {name_of(acl.resource), acl.name, pattern, acl.principal, acl.host, name_of(acl.operation), permission});
    }
    context.print(list.text(context.json()));
    co_return ExitCode::ok;
}

CommandTask run_command(const Context& context, const AclChange& asked) {
    std::vector<AclFilter> filters;
    for (const Acl& acl : asked.acls) {
        filters.push_back(exact_filter(acl));
        if (acl.host == "*") filters.back().host.reset();
    }
    auto change = asked.is_removal ? remove_acls(context.session, filters) : add_acls(context.session, asked.acls);
    const AclChanges changes = co_await std::move(change);
    for (const Acl& acl : changes.done)
        context.print(visible(fmt::format("{}: {}\n", asked.is_removal ? "Removed" : "Added", acl.to_string())));
    if (!asked.is_removal)
        for (const std::string& warning : pattern_warnings(changes.done)) context.note("moldau: warning: {}", warning);
    co_return changes.failure ? context.report(*changes.failure) : ExitCode::ok;
}

CommandTask run_command(const Context& context, const AclClear& asked) {
    std::vector<AclFilter> filters(1);
    filters.front().principal = asked.principal;
    AclChanges changes = co_await remove_acls(context.session, filters);
    for (const Acl& acl : changes.done) context.print(visible(fmt::format("Removed: {}\n", acl.to_string())));
    if (changes.failure && changes.failure->code == FailureKind::not_found)
        changes.failure->message = fmt::format("no ACL names {}; 'moldau acl list' shows all", asked.principal);
    co_return changes.failure ? context.report(*changes.failure) : ExitCode::ok;
}

CommandTask run_command(const Context& context, const AclExplain& asked) {
    CLI_CO_TRY(acls, co_await fetch_acls(context.session, std::vector<AclFilter>(1)));
    metadata::AclIndex index;
    for (const Acl& acl : acls) index.add(Uuid(), acl);
    const auto known = co_await fetch_authorizer_settings(context.session);
    if (!known)
        context.note(
            "moldau: the broker does not report super.users and allow.everyone.if.no.acl.found, so they may allow more "
            "than is shown here");
    const AuthorizerSettings settings = known.value_or(AuthorizerSettings());
    if (asked.accesses.front().host == "*" && std::ranges::any_of(acls, [](const Acl& acl) { return acl.host != "*"; }))
        context.note("moldau: ACLs for specific hosts are considered only with --host ADDRESS");
    const auto is_of_group = [](const Acl& acl) { return acl.principal.starts_with("Group:"); };
    if (asked.groups.empty() && !is_of_group(asked.accesses.front()) && std::ranges::any_of(acls, is_of_group))
        context.note("moldau: ACLs for the groups in a token are considered only with --member-of NAME");

    ExitCode code = ExitCode::ok;
    for (const Acl& access : asked.accesses) {
        const metadata::AclVerdict verdict =
            index.decide({access.principal, access.host, access.operation, access.resource, access.name, asked.groups});
        const bool is_super = std::ranges::count(settings.super_users, access.principal) > 0 ||
                              std::ranges::find_first_of(asked.groups, settings.super_users) != asked.groups.end();
        const bool is_allowed = is_super || verdict.is_allowed(settings.allows_unprotected);
        const std::string reason = is_super                 ? "it is in super.users"
                                   : verdict.acl != nullptr ? verdict.acl->to_string()
                                   : is_allowed
                                       ? "the resource has no ACL, and allow.everyone.if.no.acl.found is true"
                                       : "no ACL allows it; 'moldau acl grant' with the same arguments adds one";
        context.print(visible(fmt::format("{} {} {} {} '{}': {}\n", access.principal, is_allowed ? "may" : "may not",
                                          name_of(access.operation), name_of(access.resource), access.name, reason)));
        if (!is_allowed) code = ExitCode::denied;
    }
    co_return code;
}

}  // namespace moldau::cli
