#include "node_users.h"

#include <moldau/security/crypto.h>

namespace moldau::app {

using runtime::Task;

namespace {

/// A password check takes milliseconds. A changed password or an expired token works for this much longer.
constexpr runtime::Duration login_cache_time = std::chrono::seconds(5);
constexpr std::size_t max_cached_logins = 4096;

api::Operation acl_operation(http::Operation operation) {
    constexpr api::Operation operations[] = {api::Operation::describe, api::Operation::write, api::Operation::remove,
                                             api::Operation::alter_configs};
    return operations[static_cast<std::size_t>(operation)];
}

}  // namespace

NodeUsers::NodeUsers(runtime::Shard& home, runtime::Shard& first, api::ApiServices& services,
                     const api::Security& security, std::string listener)
    : home_(home), first_(first), services_(services), security_(security), listener_(std::move(listener)) {}

Task<std::optional<http::Principal>> NodeUsers::log_in(http::Caller caller) {
    const std::string host = caller.address.host;
    if (security_.settings.find(listener_) == nullptr) co_return http::Principal{.host = host};
    const std::string key = security::hash(
        security::Digest::sha256, fmt::format("{}\n{}\n{}", host, caller.authorization, caller.subject.value_or("")));
    if (const auto known = logins_.find(key); known != logins_.end() && home_.now() < known->second.expires_at) {
        const Login cached = known->second;
        const std::optional<std::int64_t> generation = co_await find_generation(cached.principal);
        if (generation == cached.generation) co_return cached.principal;
    }
    const auto identity = co_await runtime::run_on(home_, first_, [&] {
        return services_.identify_http(listener_, {caller.address, caller.subject, caller.authorization});
    });
    if (!identity) co_return std::nullopt;
    const http::Principal principal{identity->principal, host, identity->mechanism, identity->groups};
    const std::optional<std::int64_t> generation = co_await find_generation(principal);
    if (logins_.size() >= max_cached_logins) logins_.clear();
    if (generation) logins_[key] = {principal, home_.now() + login_cache_time, *generation};
    co_return principal;
}

Task<std::optional<std::int64_t>> NodeUsers::find_generation(http::Principal principal) {
    if (!security::parse_scram_mechanism(principal.mechanism)) co_return 0;
    co_return co_await runtime::call_on(home_, first_, [&] { return services_.user_generation(principal.name); });
}

std::shared_ptr<net::Peer> NodeUsers::peer_of(http::Principal principal) const {
    auto peer = std::make_shared<net::Peer>();
    peer->listener = listener_;
    peer->address.host = std::move(principal.host);
    peer->principal = std::move(principal.name);
    peer->groups = std::move(principal.groups);
    return peer;
}

Task<bool> NodeUsers::allows(http::Principal principal, http::Operation operation, std::optional<std::string> topic) {
    if (!security_.settings.acls.is_enforced && !security_.audit.is_enabled()) co_return true;
    const auto peer = peer_of(std::move(principal));
    co_return co_await runtime::call_on(home_, first_, [&] {
        return services_.first_authorizer().allows(*peer, acl_operation(operation),
                                                   topic ? api::ResourceType::topic : api::ResourceType::cluster,
                                                   topic ? std::string_view(*topic) : api::cluster_resource);
    });
}

Task<http::Users::TopicFilter> NodeUsers::visible_topics(http::Principal principal) {
    if (!security_.settings.acls.is_enforced) co_return nullptr;
    const auto peer = peer_of(std::move(principal));
    TopicFilter filter = co_await runtime::call_on(home_, first_, [&] {
        return services_.first_authorizer().filter(*peer, api::Operation::describe, api::ResourceType::topic);
    });
    // The filter refers to the peer.
    co_return [peer, filter = std::move(filter)](std::string_view topic) { return filter(topic); };
}

}  // namespace moldau::app
