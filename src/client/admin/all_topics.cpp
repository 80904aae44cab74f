#include <algorithm>
#include <set>

#include <moldau/client/admin/acls.h>
#include <moldau/client/admin/all_topics.h>
#include <moldau/client/admin/configs.h>
#include <moldau/protocol/messages/list_config_resources.h>
#include <moldau/protocol/messages/metadata.h>

namespace moldau::client {

using runtime::Task;

namespace {

/// Returns whether the user may not describe one of the names. The topics need not exist, because brokers authorize a
/// name before they look it up.
Task<Outcome<bool>> is_any_name_denied(Session& session, std::set<std::string> names) {
    constexpr std::size_t max_batch_size = 1000;
    std::erase_if(names, [&session](const std::string& name) { return session.topic(name) != nullptr; });
    // Each denial is audited, so the first requests are small.
    for (std::size_t batch_size = 1; !names.empty(); batch_size = std::min(batch_size * 4, max_batch_size)) {
        protocol::MetadataRequest request;
        request.allow_auto_topic_creation = false;
        while (!names.empty() && request.topics->size() < batch_size)
            request.topics->emplace_back().name = protocol::Text(names.extract(names.begin()).value());
        MOLDAU_CO_TRY(response, co_await session.call(request));
        for (const auto& topic : response->topics)
            if (topic.error_code == protocol::ErrorCode::topic_authorization_failed) co_return true;
    }
    co_return false;
}

/// Returns whether the user may describe a topic of any name. Needs Describe on the cluster.
Task<Outcome<bool>> may_describe_any_name(Session& session) {
    constexpr std::size_t max_topic_name_bytes = 249;
    std::vector<metadata::AclFilter> filters(1);
    filters.front().resource = metadata::AclResource::topic;
    const Outcome<std::set<metadata::Acl>> acls = co_await fetch_acls(session, std::move(filters));
    if (!acls && are_acls_off(acls.error())) co_return true;
    if (!acls) co_return std::unexpected(acls.error());
    // Each name matches the same ACLs as one of these. No topic has a star, so it stands for any rest of a name.
    std::set<std::string> names{"*"};
    for (const metadata::Acl& acl : *acls)
        if (acl.name.size() <= max_topic_name_bytes)
            names.insert(acl.pattern == metadata::AclPattern::prefixed ? acl.name + "*" : acl.name);
    MOLDAU_CO_TRY(is_denied, co_await is_any_name_denied(session, std::move(names)));
    co_return !is_denied;
}

/// Returns the names of all topics, also of hidden ones. Needs DescribeConfigs on the cluster, and Kafka 4.1.
Task<Outcome<std::set<std::string>>> list_hidden_and_visible_topics(Session& session) {
    protocol::ListConfigResourcesRequest request;
    request.resource_types.push_back(static_cast<std::int8_t>(ConfigEntity::Kind::topic));
    MOLDAU_CO_TRY(response, co_await session.ask(request, "the list of topics", {.min_version = 1}));
    std::set<std::string> names;
    for (const auto& resource : response->config_resources) names.insert(resource.resource_name.str());
    co_return names;
}

}  // namespace

Task<Outcome<>> check_no_topic_is_hidden(Session& session) {
    const Outcome<bool> has_all_rights = co_await may_describe_any_name(session);
    if (!has_all_rights && has_all_rights.error().code != FailureKind::denied)
        co_return std::unexpected(has_all_rights.error());
    if (has_all_rights.value_or(false)) co_return Outcome<>();
    // Narrower rights are enough if they cover the topics that exist.
    Outcome<std::set<std::string>> names = co_await list_hidden_and_visible_topics(session);
    if (names) {
        MOLDAU_CO_TRY(is_denied, co_await is_any_name_denied(session, std::move(*names)));
        if (!is_denied) co_return Outcome<>();
    }
    co_return failed(FailureKind::denied,
                     fmt::format("the cluster {} topics that this user may not describe, so its state is unknown; the "
                                 "user needs Describe on the cluster and on all topics",
                                 names ? "has" : "may have"));
}

Task<Outcome<>> refresh_all_topics(Session& session) {
    MOLDAU_CO_CHECK(co_await session.refresh(std::nullopt));
    co_return co_await check_no_topic_is_hidden(session);
}

}  // namespace moldau::client
