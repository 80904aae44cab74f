// DescribeAcls, CreateAcls and DeleteAcls, versions 1 to 3. The controller decides on changes.

#include <moldau/api/security.h>
#include <moldau/protocol/messages/describe_acls.h>

#include "../../api_entry.h"
#include "../../change_log.h"
#include "../controller_call.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;

std::optional<protocol::Refusal> check_acl_access(const Call& call, Operation operation) {
    if (!call.allows(operation, ResourceType::cluster, cluster_resource))
        return protocol::Refusal{ErrorCode::cluster_authorization_failed, ""};
    if (!call.shell.security->settings.acls.is_enforced)
        return protocol::Refusal{ErrorCode::security_disabled, "No authorizer is configured."};
    return std::nullopt;
}

runtime::Task<net::Response> describe_acls(Call& call, protocol::DescribeAclsRequest& request) {
    if (const auto refusal = check_acl_access(call, Operation::describe)) co_return refuse(call.request, *refusal);
    const metadata::AclFilter filter = metadata::to_acl_filter(request);
    if (!filter.is_valid())
        co_return refuse(call.request, {ErrorCode::invalid_request, "The filter has an unknown element."});
    protocol::DescribeAclsResponse response;
    const metadata::Acl* previous = nullptr;
    call.image().acl_index.for_each(filter, [&](const Uuid& /*id*/, const metadata::Acl& acl) {
        if (previous == nullptr || previous->resource != acl.resource || previous->pattern != acl.pattern ||
            previous->name != acl.name)
            response.resources.push_back({static_cast<std::int8_t>(acl.resource),
                                          protocol::Text::borrow(acl.name),
                                          static_cast<std::int8_t>(acl.pattern),
                                          {}});
        response.resources.back().acls.push_back(
            {protocol::Text::borrow(acl.principal), protocol::Text::borrow(acl.host),
             static_cast<std::int8_t>(acl.operation), static_cast<std::int8_t>(acl.permission)});
        previous = &acl;
    });
    co_return encode_response(call.request, response);
}

runtime::Task<net::Response> create_acls(Call& call, protocol::CreateAclsRequest& request) {
    if (const auto refusal = check_acl_access(call, Operation::alter)) co_return refuse(call.request, *refusal);
    auto answer = co_await decide(call, request, node::ActiveController::default_patience);
    if (!answer) co_return refuse(call.request, {error_of(answer.error()), answer.error().message});
    std::vector<std::string> changes;
    for (std::size_t i = 0; i < std::min(request.creations.size(), answer->results.size()); ++i)
        if (answer->results[i].error_code == ErrorCode::none)
            changes.push_back(
                metadata::to_acl(request.creations[i], request.creations[i].resource_pattern_type).to_string());
    log_changes(call, "ACLs added", changes);
    co_return encode_response(call.request, *answer);
}

runtime::Task<net::Response> delete_acls(Call& call, protocol::DeleteAclsRequest& request) {
    if (const auto refusal = check_acl_access(call, Operation::alter)) co_return refuse(call.request, *refusal);
    auto answer = co_await decide(call, request, node::ActiveController::default_patience);
    if (!answer) co_return refuse(call.request, {error_of(answer.error()), answer.error().message});
    std::vector<std::string> changes;
    for (const auto& result : answer->filter_results)
        for (const auto& acl : result.matching_acls)
            changes.push_back(metadata::to_acl(acl, acl.pattern_type).to_string());
    log_changes(call, "ACLs removed", changes);
    co_return encode_response(call.request, *answer);
}

}  // namespace

std::vector<ServedApi> acl_apis() {
    return {api<protocol::DescribeAclsRequest, describe_acls>(), api<protocol::CreateAclsRequest, create_acls>(),
            api<protocol::DeleteAclsRequest, delete_acls>()};
}

}  // namespace moldau::api
