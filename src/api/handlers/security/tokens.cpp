// The four APIs of delegation tokens. The controller decides on changes.

#include <moldau/api/security.h>
#include <moldau/base/utc.h>
#include <moldau/metadata/security_records.h>
#include <moldau/protocol/messages/describe_delegation_token.h>
#include <moldau/security/crypto.h>

#include "../../api_entry.h"
#include "../../change_log.h"
#include "../controller_call.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;

/// A token must not lead to further tokens, or it would never expire.
ErrorCode check_token_access(const Call& call) {
    if (call.peer().has_token_login || call.peer().principal == metadata::anonymous_principal)
        return ErrorCode::delegation_token_request_not_allowed;
    return call.shell.security->settings.token_secret.empty() ? ErrorCode::delegation_token_auth_disabled
                                                              : ErrorCode::none;
}

std::optional<protocol::DelegationTokenRecord> find_token_by_hmac(const Call& call, ByteView hmac) {
    for (const auto& [id, bytes] : call.image().delegation_tokens)
        if (security::is_same_secret(security::token_hmac(call.shell.security->settings.token_secret, id),
                                     text_of(hmac)))
            return metadata::find_token(call.image(), id);
    return std::nullopt;
}

template <class Request>
runtime::Task<net::Response> change_token(Call& call, Request& request) {
    constexpr bool is_creation = std::is_same_v<Request, protocol::CreateDelegationTokenRequest>;
    if (const ErrorCode error = check_token_access(call); error != ErrorCode::none)
        co_return refuse(call.request, {error, ""});
    std::string subject;  // for the log
    controller::TokenCaller caller{call.peer().principal, call.shard().clock().wall_time()};
    if constexpr (is_creation) {
        const std::string owner = controller::token_owner(request, caller.principal);
        // A login by the token would have no groups, and escape their Deny.
        if (owner == caller.principal && !call.peer().groups.empty())
            co_return refuse(call.request, {ErrorCode::delegation_token_request_not_allowed, ""});
        if (owner != caller.principal && !call.allows(Operation::create_tokens, ResourceType::user, owner))
            co_return refuse(call.request, {ErrorCode::delegation_token_authorization_failed, ""});
    } else if (const auto token = find_token_by_hmac(call, request.hmac)) {
        subject = fmt::format("{} for {}", token->token_id, token->owner);
        // The right to delete users includes expiring any token in its owner's name. A later end would be a renewal.
        if constexpr (std::is_same_v<Request, protocol::ExpireDelegationTokenRequest>)
            if (!metadata::has_part_in(*token, caller.principal) &&
                (request.expiry_time_period_ms < 0 ||
                 request.expiry_time_period_ms <= token->expiration_timestamp - caller.now) &&
                call.allows(Operation::alter, ResourceType::cluster, cluster_resource))
                caller.principal = token->owner.str();
    }
    auto answer = co_await decide(call, request, node::ActiveController::default_patience, caller);
    if (!answer) co_return refuse(call.request, {error_of(answer.error()), ""});
    if (answer->error_code == ErrorCode::none) {
        if constexpr (is_creation)
            subject = fmt::format("{} for {}:{}", answer->token_id, answer->principal_type, answer->principal_name);
        log_changes(call, is_creation ? "delegation token created" : "delegation token changed",
                    {fmt::format("{}, valid until {}", subject, utc(answer->expiry_timestamp_ms))});
    }
    co_return encode_response(call.request, *answer);
}

runtime::Task<net::Response> describe_tokens(Call& call, protocol::DescribeDelegationTokenRequest& request) {
    if (const ErrorCode error = check_token_access(call); error != ErrorCode::none)
        co_return refuse(call.request, {error, ""});
    protocol::DescribeDelegationTokenResponse response;
    const Timestamp now = call.shard().clock().wall_time();
    for (const protocol::DelegationTokenRecord& token : metadata::all_tokens(call.image())) {
        const auto is_wanted = [&token](const auto& owner) {
            return metadata::has_part_in(token, fmt::format("{}:{}", owner.principal_type, owner.principal_name));
        };
        if (token.expiration_timestamp < now || (request.owners && std::ranges::none_of(*request.owners, is_wanted)))
            continue;
        if (!metadata::has_part_in(token, call.peer().principal) &&
            !call.allows_quietly(Operation::describe, ResourceType::delegation_token, token.token_id) &&
            !call.allows_quietly(Operation::describe_tokens, ResourceType::user, token.owner))
            continue;
        auto& entry = response.tokens.emplace_back();
        metadata::split_principal(token.owner, entry.principal_type, entry.principal_name);
        metadata::split_principal(token.requester, entry.token_requester_principal_type,
                                  entry.token_requester_principal_name);
        entry.issue_timestamp = token.issue_timestamp;
        entry.expiry_timestamp = token.expiration_timestamp;
        entry.max_timestamp = token.max_timestamp;
        entry.token_id = token.token_id;
        const std::string hmac = security::token_hmac(call.shell.security->settings.token_secret, token.token_id);
        entry.hmac = protocol::Blob::borrow(bytes_of(hmac)).owned();
        for (const protocol::Text& renewer : token.renewers) {
            auto& named = entry.renewers.emplace_back();
            metadata::split_principal(renewer, named.principal_type, named.principal_name);
        }
    }
    co_return encode_response(call.request, response);
}

}  // namespace

std::vector<ServedApi> token_apis() {
    return {api<protocol::CreateDelegationTokenRequest, change_token<protocol::CreateDelegationTokenRequest>>(),
            api<protocol::RenewDelegationTokenRequest, change_token<protocol::RenewDelegationTokenRequest>>(),
            api<protocol::ExpireDelegationTokenRequest, change_token<protocol::ExpireDelegationTokenRequest>>(),
            api<protocol::DescribeDelegationTokenRequest, describe_tokens>()};
}

}  // namespace moldau::api
