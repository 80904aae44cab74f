// AlterUserScramCredentials.

#include <fmt/format.h>

#include <moldau/controller/controller.h>
#include <moldau/metadata/security_records.h>
#include <moldau/security/scram.h>

#include "api_error.h"

namespace moldau::controller {
namespace {

constexpr std::int16_t metadata_version_with_scram = 11;  // 3.5-IV2

/// `times`: how often the request names the user.
template <class Change>
ApiError check_scram_change(const metadata::Image& image, const Change& change, int times) {
    using enum protocol::ErrorCode;
    if (times > 1) return {duplicate_resource, "A user credential cannot be altered twice in the same request"};
    if (image.metadata_version() < metadata_version_with_scram)
        return {unsupported_version, "SCRAM credentials need metadata.version 3.5-IV2."};
    if (change.name.empty()) return {unacceptable_credential, "Username must not be empty"};
    const auto mechanism = static_cast<security::ScramMechanism>(change.mechanism);
    if (std::ranges::count(security::scram_mechanisms, mechanism) == 0)
        return {unsupported_sasl_mechanism, "Unknown SCRAM mechanism"};
    if constexpr (requires { change.iterations; }) {
        if (change.iterations < security::min_scram_iterations || change.iterations > security::max_scram_iterations)
            return {unacceptable_credential,
                    fmt::format("The iterations must be from {} to {}.", security::min_scram_iterations,
                                security::max_scram_iterations)};
        constexpr std::size_t max_secret_bytes = 1024;
        if (change.salt.size() > max_secret_bytes || change.salted_password.empty())
            return {unacceptable_credential, "The salt is too long, or the salted password is empty."};
    } else if (!metadata::find_scram_credential(image, change.name, change.mechanism)) {
        return {resource_not_found, "Attempt to delete a user credential that does not exist"};
    }
    return {};
}

/// Adds the removal of the delegation tokens of a user who loses the last credential. The user may know the secrets of
/// those that were requested for others too.
void remove_tokens_of_deleted_user(const metadata::Image& image, std::string_view user, std::int8_t removed_mechanism,
                                   Records& records) {
    for (const security::ScramMechanism each : security::scram_mechanisms) {
        const auto mechanism = static_cast<std::int8_t>(each);
        if (mechanism != removed_mechanism && metadata::find_scram_credential(image, user, mechanism)) return;
    }
    const std::string principal = fmt::format("User:{}", user);
    for (const protocol::DelegationTokenRecord& token : metadata::all_tokens(image))
        if (token.owner == principal || token.requester == principal)
            records.push_back({protocol::RemoveDelegationTokenRecord{token.token_id.owned()}, 0});
}

}  // namespace

Outcome<protocol::AlterUserScramCredentialsResponse> Controller::handle(
    const protocol::AlterUserScramCredentialsRequest& request, const Context& /*context*/) {
    std::map<std::string_view, int> times;
    for (const auto& change : request.deletions) ++times[change.name];
    for (const auto& change : request.upsertions) ++times[change.name];

    Outcome<protocol::AlterUserScramCredentialsResponse> outcome;
    outcome.is_atomic = false;
    const auto accept = [&](const auto& change) {
        const int count = std::exchange(times[change.name], 0);
        if (count == 0) return false;  // it has its result
        const ApiError error = check_scram_change(image(), change, count);
        outcome.response.results.push_back({change.name.owned(), error.code, error_text(error)});
        return !error.is_error();
    };
    for (const auto& change : request.deletions) {
        if (!accept(change)) continue;
        // Tokens go first: if the controller fails in between, the user still exists and can be deleted again.
        remove_tokens_of_deleted_user(image(), change.name, change.mechanism, outcome.records);
        outcome.records.push_back(
            {protocol::RemoveUserScramCredentialRecord{change.name.owned(), change.mechanism}, 0});
    }
    for (const auto& change : request.upsertions) {
        if (!accept(change)) continue;
        const auto mechanism = static_cast<security::ScramMechanism>(change.mechanism);
        const security::ScramCredential credential = security::make_credential(
            mechanism, text_of(change.salted_password), std::string(text_of(change.salt)), change.iterations);
        outcome.records.push_back({security::to_record(change.name.str(), mechanism, credential), 0});
    }
    return outcome;
}

}  // namespace moldau::controller
