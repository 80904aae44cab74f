// The command token.

#include <algorithm>

#include <moldau/base/utc.h>
#include <moldau/protocol/messages/describe_delegation_token.h>
#include <moldau/protocol/messages/expire_delegation_token.h>

#include "../output/flat_list.h"
#include "commands.h"

namespace moldau::cli {
namespace {

struct DelegationToken {
    std::string id;
    std::string owner;
    std::string requester;
    Timestamp expires_at;
    Timestamp renewable_until;
    protocol::Blob hmac;
};

Failure token_failure(protocol::ErrorCode error, const std::string& subject) {
    using enum protocol::ErrorCode;
    if (error == delegation_token_auth_disabled)
        return {FailureKind::other, "delegation tokens are off; all nodes need the same delegation.token.secret.key"};
    if (error == delegation_token_request_not_allowed)
        return {FailureKind::denied,
                "to manage tokens, log in with a password, a certificate or the like; an anonymous connection or a "
                "token is not enough"};
    if (error == delegation_token_owner_mismatch)
        return {FailureKind::denied,
                fmt::format("{} is another user's; expiring it needs Alter on the cluster", subject)};
    return failure_of(error, subject);
}

/// Returns the tokens that the caller may describe; with `owner` only those that this principal owns.
runtime::Task<Outcome<std::vector<DelegationToken>>> fetch_tokens(Session& session, std::string owner) {
    protocol::DescribeDelegationTokenRequest request;
    request.owners.reset();
    CLI_CO_TRY(response, co_await session.call(request));
    if (response->error_code != protocol::ErrorCode::none)
        co_return std::unexpected(token_failure(response->error_code, "the delegation tokens"));
    std::vector<DelegationToken> tokens;
    for (const auto& entry : response->tokens) {
        DelegationToken token{.id = entry.token_id.str(),
                              .owner = fmt::format("{}:{}", entry.principal_type, entry.principal_name),
                              .requester = fmt::format("{}:{}", entry.token_requester_principal_type,
                                                       entry.token_requester_principal_name),
                              .expires_at = entry.expiry_timestamp,
                              .renewable_until = entry.max_timestamp,
                              .hmac = entry.hmac.owned()};
        if (owner.empty() || token.owner == owner) tokens.push_back(std::move(token));
    }
    co_return tokens;
}

runtime::Task<Outcome<>> expire_token(Session& session, const DelegationToken& token) {
    protocol::ExpireDelegationTokenRequest request;
    request.hmac = token.hmac;
    request.expiry_time_period_ms = -1;
    CLI_CO_TRY(response, co_await session.call(request));
    if (response->error_code != protocol::ErrorCode::none)
        co_return std::unexpected(token_failure(response->error_code, "token " + token.id));
    co_return Outcome<>();
}

}  // namespace

CommandTask run_command(const Context& context, const TokenList& asked) {
    CLI_CO_TRY(tokens, co_await fetch_tokens(context.session, asked.owner));
    FlatList list({{"TOKEN", "token"},
                   {"OWNER", "owner"},
                   {"REQUESTER", "requester"},
                   {"EXPIRES", "expiry_timestamp"},
                   {"RENEWABLE-UNTIL", "max_timestamp"}});
    for (const DelegationToken& token : tokens)
        list.add({token.id,
                  token.owner,
                  token.requester,
                  {token.expires_at.value(), utc(token.expires_at)},
                  {token.renewable_until.value(), utc(token.renewable_until)}});
    context.print(list.text(context.json()));
    co_return ExitCode::ok;
}

CommandTask run_command(const Context& context, const TokenExpire& asked) {
    CLI_CO_TRY(tokens, co_await fetch_tokens(context.session, asked.owner));
    const auto report_missing = [&context](const std::string& which) {
        return context.report({FailureKind::not_found,
                               fmt::format("there is no token {}, or you lack DescribeTokens on its owner", which)});
    };
    if (asked.ids.empty() && tokens.empty()) co_return report_missing("of " + asked.owner);
    ExitCode code = ExitCode::ok;
    for (const std::string& id : asked.ids)
        if (std::ranges::count(tokens, id, &DelegationToken::id) == 0) code = report_missing(id);
    for (const DelegationToken& token : tokens) {
        if (!asked.ids.empty() && std::ranges::count(asked.ids, token.id) == 0) continue;
        if (const Outcome<> expired = co_await expire_token(context.session, token); expired) {
            context.print(visible(fmt::format("Expired token {} of {}.\n", token.id, token.owner)));
        } else {
            code = first_failure(code, context.report(expired.error()));
        }
    }
    co_return code;
}

}  // namespace moldau::cli
