#include <ranges>

#include <moldau/base/json.h>
#include <moldau/config/config_def.h>
#include <moldau/config/supported.h>
#include <moldau/metadata/acl_index.h>
#include <moldau/protocol/messages/create_acls.h>
#include <moldau/protocol/messages/delete_acls.h>
#include <moldau/protocol/messages/describe_acls.h>
#include <moldau/protocol/messages/describe_configs.h>

#include "../output/table.h"
#include "commands.h"

namespace moldau::cli {
namespace {

using metadata::Acl;
using metadata::AclFilter;
using metadata::AclPattern;
using metadata::AclPermission;

Failure acl_failure(protocol::ErrorCode error, const std::optional<protocol::Text>& message) {
    if (error != protocol::ErrorCode::security_disabled) return failure_of(error, "the ACLs", message);
    return {ExitCode::failed,
            fmt::format("ACLs are off; all nodes need authorizer.class.name={}", metadata::standard_authorizer)};
}

template <class Message>
void copy_filter(const AclFilter& filter, Message& message) {
    const auto text = [](const std::optional<std::string>& field) {
        return field ? std::optional<protocol::Text>(*field) : std::nullopt;
    };
    message.resource_type_filter = static_cast<std::int8_t>(filter.resource);
    message.resource_name_filter = text(filter.name);
    message.pattern_type_filter = static_cast<std::int8_t>(filter.pattern);
    message.principal_filter = text(filter.principal);
    message.host_filter = text(filter.host);
    message.operation = static_cast<std::int8_t>(filter.operation);
    message.permission_type = static_cast<std::int8_t>(filter.permission);
}

runtime::Task<Outcome<std::set<Acl>>> fetch_acls(Session& session, std::vector<AclFilter> filters) {
    std::set<Acl> acls;
    for (const AclFilter& filter : filters) {
        protocol::DescribeAclsRequest request;
        copy_filter(filter, request);
        CLI_CO_TRY(answer, co_await session.call(request));
        if (answer->error_code != protocol::ErrorCode::none)
            co_return std::unexpected(acl_failure(answer->error_code, answer->error_message));
        for (const auto& resource : answer->resources)
            for (const auto& entry : resource.acls)
                acls.insert({static_cast<metadata::AclResource>(resource.resource_type),
                             static_cast<AclPattern>(resource.pattern_type), resource.resource_name.str(),
                             entry.principal.str(), entry.host.str(),
                             static_cast<metadata::AclOperation>(entry.operation),
                             static_cast<AclPermission>(entry.permission_type)});
    }
    co_return acls;
}

CommandTask add_acls(const Context& context, const std::vector<Acl>& acls) {
    protocol::CreateAclsRequest request;
    for (const Acl& acl : acls) {
        auto& creation = request.creations.emplace_back();
        metadata::copy_acl(acl, creation, creation.resource_pattern_type);
    }
    const auto answer = co_await context.session.call(request);
    if (!answer) co_return context.report(answer.error());
    std::optional<Failure> failure;
    for (std::size_t i = 0; i < std::min(acls.size(), (*answer)->results.size()); ++i) {
        const auto& result = (*answer)->results[i];
        if (result.error_code == protocol::ErrorCode::none)
            context.print(visible(fmt::format("Added: {}\n", acls[i].to_string())));
        else
            failure = acl_failure(result.error_code, result.error_message);
    }
    co_return failure ? context.report(*failure) : ExitCode::ok;
}

CommandTask remove_acls(const Context& context, const std::vector<Acl>& acls) {
    protocol::DeleteAclsRequest request;
    for (const Acl& acl : acls)
        copy_filter({acl.resource, acl.pattern, acl.name, acl.principal,
                     acl.host == "*" ? std::nullopt : std::optional(acl.host), acl.operation, acl.permission},
                    request.filters.emplace_back());
    const auto answer = co_await context.session.call(request);
    if (!answer) co_return context.report(answer.error());
    std::optional<Failure> failure;
    bool has_removed = false;
    for (const auto& result : (*answer)->filter_results) {
        if (result.error_code != protocol::ErrorCode::none)
            failure = acl_failure(result.error_code, result.error_message);
        for (const auto& acl : result.matching_acls)
            context.print(visible(fmt::format("Removed: {}\n", metadata::to_acl(acl, acl.pattern_type).to_string())));
        has_removed |= !result.matching_acls.empty();
    }
    if (!failure && !has_removed)
        failure = Failure{ExitCode::not_found,
                          "there is no such ACL; 'moldau acl list' shows all. Name a prefix as it was granted, and "
                          "remove a denial with --denials"};
    co_return failure ? context.report(*failure) : ExitCode::ok;
}

struct AuthorizerSettings {
    std::string super_users;
    bool allows_unprotected = false;
};

/// Returns `nullopt` if the broker does not tell. Apache Kafka hides both settings.
runtime::Task<std::optional<AuthorizerSettings>> fetch_authorizer_settings(Session& session) {
    const Outcome<> refreshed = co_await session.refresh(std::vector<std::string>());
    if (!refreshed || session.cluster().brokers.empty()) co_return std::nullopt;
    const NodeId broker = session.cluster().brokers.begin()->first;
    protocol::DescribeConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = static_cast<std::int8_t>(metadata::ResourceType::broker);
    resource.resource_name = fmt::to_string(broker);
    resource.configuration_keys = {"super.users", "allow.everyone.if.no.acl.found"};
    const auto answer = co_await session.call(request, {.node = broker});
    if (!answer || (*answer)->results.empty() || (*answer)->results.front().error_code != protocol::ErrorCode::none)
        co_return std::nullopt;
    AuthorizerSettings settings;
    for (const auto& config : (*answer)->results.front().configs) {
        if (!config.value) co_return std::nullopt;
        if (config.name == "super.users") settings.super_users = config.value->str();
        if (config.name != "super.users") settings.allows_unprotected = metadata::parse_boolean(*config.value);
    }
    co_return settings;
}

bool is_super_user(std::string_view users, std::string_view principal) {
    return std::ranges::any_of(std::views::split(users, ';'), [principal](const auto& user) {
        return metadata::trimmed(std::string_view(user.begin(), user.end())) == principal;
    });
}

}  // namespace

CommandTask run_command(const Context& context, const AclList& asked) {
    const auto acls = co_await fetch_acls(context.session, asked.filters);
    if (!acls) co_return context.report(acls.error());
    Table table({{"RESOURCE"}, {"NAME"}, {"PATTERN"}, {"PRINCIPAL"}, {"HOST"}, {"OPERATION"}, {"PERMISSION"}});
    Json json;
    json.begin_array();
    for (const Acl& acl : *acls) {
        const char* pattern = acl.pattern == AclPattern::prefixed ? "prefixed" : "literal";
        const char* permission = acl.permission == AclPermission::allow ? "Allow" : "Deny";
        table.add({std::string(name_of(acl.resource)), acl.name, pattern, acl.principal, acl.host,
                   std::string(name_of(acl.operation)), permission});
        json.begin_object()
            .field("resource", name_of(acl.resource))
            .field("name", acl.name)
            .field("pattern", pattern)
            .field("principal", acl.principal)
            .field("host", acl.host)
            .field("operation", name_of(acl.operation))
            .field("permission", permission)
            .end_object();
    }
    context.print(context.json() ? json.end_array().take() + "\n" : table.text());
    co_return ExitCode::ok;
}

CommandTask run_command(const Context& context, const AclChange& asked) {
    return asked.is_removal ? remove_acls(context, asked.acls) : add_acls(context, asked.acls);
}

CommandTask run_command(const Context& context, const AclExplain& asked) {
    const auto acls = co_await fetch_acls(context.session, std::vector<AclFilter>(1));
    if (!acls) co_return context.report(acls.error());
    metadata::AclIndex index;
    for (const Acl& acl : *acls) index.add(Uuid(), acl);
    const auto known = co_await fetch_authorizer_settings(context.session);
    if (!known)
        context.note(
            "moldau: the broker does not tell super.users and allow.everyone.if.no.acl.found, which come on top");
    const AuthorizerSettings settings = known.value_or(AuthorizerSettings());
    if (asked.accesses.front().host == "*" &&
        std::ranges::any_of(*acls, [](const Acl& acl) { return acl.host != "*"; }))
        context.note("moldau: ACLs for certain hosts count only with --host ADDRESS");

    ExitCode code = ExitCode::ok;
    for (const Acl& access : asked.accesses) {
        const metadata::AclVerdict verdict =
            index.decide({access.principal, access.host, access.operation, access.resource, access.name});
        const bool is_super = is_super_user(settings.super_users, access.principal);
        const bool is_allowed = is_super || verdict.is_allowed(settings.allows_unprotected);
        const std::string reason = is_super                 ? "it is in super.users"
                                   : verdict.acl != nullptr ? verdict.acl->to_string()
                                   : is_allowed ? "the resource has no ACL, and allow.everyone.if.no.acl.found is true"
                                                : "no ACL allows it; 'moldau acl grant' with the same arguments does";
        context.print(visible(fmt::format("{} {} {} {} '{}': {}\n", access.principal, is_allowed ? "may" : "may not",
                                          name_of(access.operation), name_of(access.resource), access.name, reason)));
        if (!is_allowed) code = ExitCode::denied;
    }
    co_return code;
}

}  // namespace moldau::cli
