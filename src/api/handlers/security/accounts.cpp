// AlterUserScramCredentials, version 0, and AlterClientQuotas, versions 0 and 1: decided by the controller.

#include <fmt/ranges.h>

#include <moldau/api/security.h>
#include <moldau/security/scram.h>

#include "../../api_entry.h"
#include "../../change_log.h"
#include "../controller_call.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;

/// Returns whether this node logs in at other nodes with the credential.
bool is_own_login(const Call& call, const auto& credential) {
    const std::string_view mechanism = name_of(static_cast<security::ScramMechanism>(credential.mechanism));
    const std::string principal = "User:" + credential.name.str();
    return (call.image().brokers.size() > 1 || !call.shell.node.options().is_controller) &&
           std::ranges::any_of(call.shell.security->settings.listeners, [&](const auto& each) {
               const security::ListenerSecurity& listener = each.second;
               return listener.login && listener.login->name() == mechanism && listener.own_principal == principal;
           });
}

runtime::Task<net::Response> alter_scram_credentials(Call& call, protocol::AlterUserScramCredentialsRequest& request) {
    std::map<std::string_view, std::string> changes;  // by user
    const auto note = [&changes](const auto& change, std::string_view verb) {
        changes[change.name] = fmt::format(
            "{} of '{}' {}", name_of(static_cast<security::ScramMechanism>(change.mechanism)), change.name, verb);
    };
    for (const auto& change : request.deletions) note(change, "removed");
    for (const auto& change : request.upsertions) note(change, "set");
    // Each user has one result, also if the request names it twice.
    const auto refuse_all = [&](ErrorCode error, std::string_view message) {
        protocol::AlterUserScramCredentialsResponse response;
        for (const auto& [user, change] : changes)
            response.results.push_back({protocol::Text::borrow(user), error, protocol::error_text(message)});
        return encode_response(call.request, response);
    };
    if (!call.allows(Operation::alter, ResourceType::cluster, cluster_resource))
        co_return refuse_all(ErrorCode::cluster_authorization_failed, "Cluster authorization failed.");
    for (const auto& deletion : request.deletions)
        if (is_own_login(call, deletion))
            co_return refuse_all(ErrorCode::policy_violation,
                                 fmt::format("The nodes log in as '{}', and could not reach each other without that "
                                             "user. Give them another login first.",
                                             deletion.name));
    auto answer = co_await decide(call, request, node::ActiveController::default_patience);
    if (!answer) co_return refuse_all(error_of(answer.error()), answer.error().message);
    std::vector<std::string> done;
    for (const auto& result : answer->results)
        if (result.error_code == ErrorCode::none) done.push_back(changes[result.user]);
    log_changes(call, "passwords changed", done);
    co_return encode_response(call.request, *answer);
}

template <class Entry>
std::string describe_entity(const Entry& entry) {
    std::set<std::string> parts;
    for (const auto& part : entry.entity)
        parts.insert(part.entity_name ? fmt::format("{} '{}'", part.entity_type, *part.entity_name)
                                      : fmt::format("default {}", part.entity_type));
    return fmt::format("{}", fmt::join(parts, " and "));
}

runtime::Task<net::Response> alter_client_quotas(Call& call, protocol::AlterClientQuotasRequest& request) {
    if (!call.allows(Operation::alter_configs, ResourceType::cluster, cluster_resource))
        co_return refuse(call.request, {ErrorCode::cluster_authorization_failed, ""});
    auto answer = co_await decide(call, request, node::ActiveController::default_patience);
    if (!answer) co_return refuse(call.request, {error_of(answer.error()), answer.error().message});
    std::set<std::string> changed;
    for (const auto& result : answer->entries)
        if (result.error_code == ErrorCode::none && !request.validate_only) changed.insert(describe_entity(result));
    std::vector<std::string> done;
    for (const auto& entry : request.entries) {
        const std::string entity = describe_entity(entry);
        if (changed.erase(entity) == 0) continue;
        for (const auto& change : entry.ops)
            done.push_back(fmt::format("{} of {} {}", change.key, entity,
                                       change.remove ? "removed" : fmt::format("set to {}", change.value)));
    }
    log_changes(call, "quotas changed", done);
    co_return encode_response(call.request, *answer);
}

}  // namespace

std::vector<ServedApi> account_apis() {
    return {api<protocol::AlterUserScramCredentialsRequest, alter_scram_credentials>(),
            api<protocol::AlterClientQuotasRequest, alter_client_quotas>()};
}

}  // namespace moldau::api
