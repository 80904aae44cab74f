#include <algorithm>

#include <fmt/format.h>

#include <moldau/client/admin/acls.h>
#include <moldau/config/supported.h>
#include <moldau/protocol/messages/create_acls.h>
#include <moldau/protocol/messages/delete_acls.h>
#include <moldau/protocol/messages/describe_acls.h>

namespace moldau::client {

using metadata::Acl;
using metadata::AclFilter;
using metadata::AclPattern;
using metadata::AclPermission;

namespace {

constexpr std::string_view acls_are_off = "ACLs are off";

Failure acl_failure(protocol::ErrorCode error, const std::optional<protocol::Text>& message) {
    if (error != protocol::ErrorCode::security_disabled) return failure_of(error, "the ACLs", message);
    return {FailureKind::other,
            fmt::format("{}; all nodes need authorizer.class.name={}", acls_are_off, metadata::standard_authorizer)};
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

}  // namespace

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

runtime::Task<AclChanges> add_acls(Session& session, std::vector<Acl> acls) {
    protocol::CreateAclsRequest request;
    for (const Acl& acl : acls) {
        auto& creation = request.creations.emplace_back();
        metadata::copy_acl(acl, creation, creation.resource_pattern_type);
    }
    const auto answer = co_await session.call(request);
    if (!answer) co_return AclChanges{.failure = answer.error()};
    AclChanges changes;
    for (std::size_t i = 0; i < std::min(acls.size(), (*answer)->results.size()); ++i) {
        const auto& result = (*answer)->results[i];
        if (result.error_code == protocol::ErrorCode::none)
            changes.done.push_back(acls[i]);
        else
            changes.failure = acl_failure(result.error_code, result.error_message);
    }
    co_return changes;
}

runtime::Task<AclChanges> remove_acls(Session& session, std::vector<AclFilter> filters) {
    protocol::DeleteAclsRequest request;
    for (const AclFilter& filter : filters) copy_filter(filter, request.filters.emplace_back());
    const auto answer = co_await session.call(request);
    if (!answer) co_return AclChanges{.failure = answer.error()};
    AclChanges changes;
    for (const auto& result : (*answer)->filter_results) {
        if (result.error_code != protocol::ErrorCode::none)
            changes.failure = acl_failure(result.error_code, result.error_message);
        for (const auto& acl : result.matching_acls) changes.done.push_back(metadata::to_acl(acl, acl.pattern_type));
    }
    if (!changes.failure && changes.done.empty())
        changes.failure =
            Failure{FailureKind::not_found, "there is no such ACL" + session.advice(Cause::no_matching_acl)};
    co_return changes;
}

bool are_acls_off(const Failure& failure) {
    return failure.message.starts_with(acls_are_off);
}

AclFilter exact_filter(const Acl& acl) {
    return {acl.resource, acl.pattern, acl.name, acl.principal, acl.host, acl.operation, acl.permission};
}

}  // namespace moldau::client
