// Users of SCRAM, and ACLs.

#include <moldau/client/admin/acl_patterns.h>
#include <moldau/client/admin/acls.h>
#include <moldau/client/admin/users.h>

#include "api/routes.h"
#include "responses.h"

namespace moldau::console {
namespace {

using metadata::Acl;
using metadata::AclPattern;
using metadata::AclPermission;

client::Outcome<std::vector<Acl>> acls_of(Input& input) {
    std::vector<Acl> acls;
    for (Input& entry : input.objects("acls")) {
        const std::size_t resource =
            entry.choice("resource", {"Topic", "Group", "Cluster", "TransactionalId", "DelegationToken", "User"});
        const std::string operation = entry.text("operation");
        acls.push_back({
            .resource = static_cast<metadata::AclResource>(resource + std::size_t(metadata::AclResource::topic)),
            .pattern =
                entry.choice("pattern", {"literal", "prefixed"}) == 0 ? AclPattern::literal : AclPattern::prefixed,
            .name = entry.text("name"),
            .principal = entry.text("principal"),
            .host = entry.text("host"),
            .operation = metadata::parse_acl_operation(operation).value_or(metadata::AclOperation::unknown),
            .permission =
                entry.choice("permission", {"Allow", "Deny"}) == 0 ? AclPermission::allow : AclPermission::deny,
        });
        if (acls.back().operation <= metadata::AclOperation::any)
            return client::failed(client::FailureKind::invalid, fmt::format("there is no operation '{}'", operation));
    }
    MOLDAU_CHECK(input.check());
    if (acls.empty()) return client::failed(client::FailureKind::invalid, "'acls' must list at least one ACL");
    return acls;
}

/// Brokers store such ACLs too, and a denial would then look as if it applied.
client::Outcome<> check_can_match(const Acl& acl) {
    if (const Result<> checked = client::check_acl_host(acl.host); !checked)
        return client::failed(client::FailureKind::invalid, "the host " + checked.error().message);
    if (client::names_impossible_topic(acl))
        return client::failed(
            client::FailureKind::invalid,
            fmt::format("'{}' is not a valid topic name; name one topic, and use * only at the end", acl.name));
    return {};
}

client::Outcome<http::Response> response_of(const client::AclChanges& changes) {
    if (changes.failure) return std::unexpected(*changes.failure);
    return done_response();
}

}  // namespace

Reply get_users(Call& call) {
    MOLDAU_CO_TRY(users, co_await client::fetch_users(call.session, std::nullopt));
    Json json;
    json.begin_array();
    for (const auto& [name, credentials] : users) {
        json.begin_object().field("name", name).key("mechanisms").begin_array();
        for (const auto& [mechanism, iterations] : credentials) json.value(name_of(mechanism));
        json.end_array().end_object();
    }
    co_return json_response(json.end_array());
}

Reply set_user(Call& call) {
    const std::string name = call.input.text("name");
    client::Password password{call.input.text("password")};
    const bool is_new = call.input.flag("is_new");
    MOLDAU_CO_CHECK(call.input.check());
    MOLDAU_CO_TRY(users, co_await client::fetch_users(call.session, name));
    if (is_new && users.contains(name))
        co_return client::failed(client::FailureKind::exists, fmt::format("user '{}' exists", name));
    if (!is_new && !users.contains(name)) co_return std::unexpected(client::no_such_user(name));
    // A new password keeps the user's mechanisms, and is no weaker than the old one.
    for (const auto& [mechanism, iterations] : users[name]) {
        password.mechanisms.emplace_back(name_of(mechanism));
        password.iterations = std::max(password.iterations, iterations);
    }
    MOLDAU_CO_CHECK(co_await client::set_password(call.session, name, password, users[name]));
    co_return done_response();
}

Reply delete_user(Call& call) {
    const std::string name = call.input.text("name");
    MOLDAU_CO_CHECK(call.input.check());
    MOLDAU_CO_CHECK(co_await client::delete_user(call.session, name));
    co_return done_response();
}

/// Lists all ACLs, or those that apply to `topic`.
Reply get_acls(Call& call) {
    std::vector<metadata::AclFilter> filters(1);
    if (const auto topic = call.input.optional_text("topic"))
        filters.front() = {.resource = metadata::AclResource::topic, .pattern = AclPattern::match, .name = topic};
    MOLDAU_CO_CHECK(call.input.check());
    MOLDAU_CO_TRY(acls, co_await client::fetch_acls(call.session, filters));
    Json json;
    json.begin_array();
    for (const Acl& acl : acls)
        json.begin_object()
            .field("resource", name_of(acl.resource))
            .field("name", acl.name)
            .field("pattern", acl.pattern == AclPattern::prefixed ? "prefixed" : "literal")
            .field("principal", acl.principal)
            .field("host", acl.host)
            .field("operation", name_of(acl.operation))
            .field("permission", acl.permission == AclPermission::allow ? "Allow" : "Deny")
            .end_object();
    co_return json_response(json.end_array());
}

Reply add_acls(Call& call) {
    MOLDAU_CO_TRY(acls, acls_of(call.input));
    for (const Acl& acl : acls) MOLDAU_CO_CHECK(check_can_match(acl));
    const client::AclChanges changes = co_await client::add_acls(call.session, acls);
    if (changes.failure) co_return std::unexpected(*changes.failure);
    Json json;
    co_return json_response(json.begin_object().array_field("warnings", client::pattern_warnings(acls)).end_object());
}

Reply delete_acls(Call& call) {
    MOLDAU_CO_TRY(acls, acls_of(call.input));
    std::vector<metadata::AclFilter> filters;
    for (const Acl& acl : acls) filters.push_back(client::exact_filter(acl));
    co_return response_of(co_await client::remove_acls(call.session, filters));
}

}  // namespace moldau::console
