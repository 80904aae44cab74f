// Creates, renews and expires delegation tokens (KIP-48). The metadata holds no secret: a token's HMAC follows from its
// id and delegation.token.secret.key.

#include <fmt/format.h>

#include <moldau/controller/controller.h>
#include <moldau/metadata/security_records.h>
#include <moldau/security/crypto.h>
#include <moldau/security/scram.h>

namespace moldau::controller {
namespace {

using protocol::DelegationTokenRecord;

constexpr std::int16_t metadata_version_with_tokens = 14;  // 3.6-IV2
constexpr std::size_t max_renewers = 100;

struct TokenSettings {
    TokenSettings(const metadata::ConfigView& config, const metadata::Image& image)
        : secret(config.broker_value("delegation.token.secret.key").value_or("")),
          max_lifetime_ms(metadata::parse_integer(*config.broker_value("delegation.token.max.lifetime.ms"))),
          max_renewal_ms(metadata::parse_integer(*config.broker_value("delegation.token.expiry.time.ms"))) {
        if (image.metadata_version() < metadata_version_with_tokens)
            obstacle = protocol::ErrorCode::unsupported_version;
        if (secret.empty()) obstacle = protocol::ErrorCode::delegation_token_auth_disabled;
    }

    std::string secret;
    std::int64_t max_lifetime_ms;
    std::int64_t max_renewal_ms;
    protocol::ErrorCode obstacle = protocol::ErrorCode::none;
};

Timestamp later_by(Timestamp time, std::int64_t ms) {
    return time + std::min(ms, std::numeric_limits<std::int64_t>::max() - time.value());
}

/// Returns `wanted_ms` if that is positive and shorter than the limit.
std::int64_t limited(std::int64_t wanted_ms, std::int64_t limit_ms) {
    return wanted_ms > 0 ? std::min(wanted_ms, limit_ms) : limit_ms;
}

/// Finds the token that the caller may renew or expire. The record owns its texts.
std::expected<DelegationTokenRecord, protocol::ErrorCode> find_own_token(const metadata::Image& image,
                                                                         const TokenSettings& settings, ByteView hmac,
                                                                         const TokenCaller& caller) {
    if (settings.obstacle != protocol::ErrorCode::none) return std::unexpected(settings.obstacle);
    for (const auto& [id, bytes] : image.delegation_tokens) {
        if (!security::is_same_secret(security::token_hmac(settings.secret, id), text_of(hmac))) continue;
        DelegationTokenRecord token = *metadata::find_token(image, id);
        if (!metadata::has_part_in(token, caller.principal))
            return std::unexpected(protocol::ErrorCode::delegation_token_owner_mismatch);
        for (protocol::Text* text : {&token.owner, &token.requester, &token.token_id}) *text = text->owned();
        for (protocol::Text& renewer : token.renewers) renewer = renewer.owned();
        return token;
    }
    return std::unexpected(protocol::ErrorCode::delegation_token_not_found);
}

}  // namespace

Outcome<protocol::CreateDelegationTokenResponse> Controller::handle(
    const protocol::CreateDelegationTokenRequest& request, const Context& context, const TokenCaller& caller) {
    const TokenSettings settings(config(), image());
    Outcome<protocol::CreateDelegationTokenResponse> outcome;
    auto& response = outcome.response;
    response.error_code = settings.obstacle;
    DelegationTokenRecord token;
    const std::string owner = token_owner(request, caller.principal);
    std::size_t longest = owner.size();
    for (const auto& renewer : request.renewers) {
        if (renewer.principal_type != "User") response.error_code = protocol::ErrorCode::invalid_principal_type;
        longest = std::max(longest, token.renewers.emplace_back("User:" + renewer.principal_name.str()).size());
    }
    if (token.renewers.size() > max_renewers || longest > protocol::max_text_bytes)
        response.error_code = protocol::ErrorCode::invalid_request;
    if (response.error_code != protocol::ErrorCode::none) return outcome;

    // Without the top bit the id cannot begin with a hyphen, which a command line would take for a flag.
    const std::uint64_t high = context.random() >> 1;
    token.token_id = Uuid::from_halves(high, context.random()).to_string();
    token.owner = owner;
    token.requester = caller.principal;
    token.issue_timestamp = caller.now;
    token.max_timestamp = later_by(caller.now, limited(request.max_lifetime_ms, settings.max_lifetime_ms));
    token.expiration_timestamp = std::min(token.max_timestamp, later_by(caller.now, settings.max_renewal_ms));

    metadata::split_principal(owner, response.principal_type, response.principal_name);
    metadata::split_principal(caller.principal, response.token_requester_principal_type,
                              response.token_requester_principal_name);
    response.issue_timestamp_ms = token.issue_timestamp;
    response.expiry_timestamp_ms = token.expiration_timestamp;
    response.max_timestamp_ms = token.max_timestamp;
    response.token_id = token.token_id;
    response.hmac = protocol::Blob::borrow(bytes_of(security::token_hmac(settings.secret, token.token_id))).owned();

    // Expired tokens are useless. They go whenever one is added, which keeps their number bounded without a timer.
    for (const DelegationTokenRecord& each : metadata::all_tokens(image()))
        if (each.expiration_timestamp < caller.now)
            outcome.records.push_back({protocol::RemoveDelegationTokenRecord{each.token_id.owned()}, 0});
    outcome.records.push_back({std::move(token), 0});
    outcome.is_atomic = false;
    return outcome;
}

Outcome<protocol::RenewDelegationTokenResponse> Controller::handle(const protocol::RenewDelegationTokenRequest& request,
                                                                   const Context& /*context*/,
                                                                   const TokenCaller& caller) {
    const TokenSettings settings(config(), image());
    Outcome<protocol::RenewDelegationTokenResponse> outcome;
    auto token = find_own_token(image(), settings, request.hmac, caller);
    if (!token || token->expiration_timestamp < caller.now) {
        outcome.response.error_code = token ? protocol::ErrorCode::delegation_token_expired : token.error();
        return outcome;
    }
    token->expiration_timestamp =
        std::min(token->max_timestamp, later_by(caller.now, limited(request.renew_period_ms, settings.max_renewal_ms)));
    outcome.response.expiry_timestamp_ms = token->expiration_timestamp;
    outcome.records.push_back({std::move(*token), 0});
    return outcome;
}

Outcome<protocol::ExpireDelegationTokenResponse> Controller::handle(
    const protocol::ExpireDelegationTokenRequest& request, const Context& /*context*/, const TokenCaller& caller) {
    Outcome<protocol::ExpireDelegationTokenResponse> outcome;
    auto token = find_own_token(image(), TokenSettings(config(), image()), request.hmac, caller);
    if (!token) {
        outcome.response.error_code = token.error();
    } else if (request.expiry_time_period_ms < 0) {
        outcome.response.expiry_timestamp_ms = caller.now;
        outcome.records.push_back({protocol::RemoveDelegationTokenRecord{token->token_id}, 0});
    } else if (token->expiration_timestamp < caller.now) {
        outcome.response.error_code = protocol::ErrorCode::delegation_token_expired;
    } else {
        token->expiration_timestamp =
            std::min(token->max_timestamp, later_by(caller.now, request.expiry_time_period_ms));
        outcome.response.expiry_timestamp_ms = token->expiration_timestamp;
        outcome.records.push_back({std::move(*token), 0});
    }
    return outcome;
}

std::string token_owner(const protocol::CreateDelegationTokenRequest& request, const std::string& caller) {
    if (!request.owner_principal_name || request.owner_principal_name->empty()) return caller;
    return fmt::format("{}:{}", request.owner_principal_type.value_or("User"), *request.owner_principal_name);
}

}  // namespace moldau::controller
