#pragma once
// Asking the coordinator of a group: finds it among this node's, hops to its shard.

#include <string>
#include <string_view>
#include <utility>

#include <moldau/coordinator/driver.h>
#include <moldau/coordinator/errors.h>
#include <moldau/coordinator/group_machine.h>
#include <moldau/metadata/topic_name.h>

#include "call.h"

namespace moldau::api {

using coordinator::coordinator_error;

/// Null where this node does not coordinate the group.
inline std::shared_ptr<node::GroupDriver> find_coordinator_of(const Call& call, std::string_view group_id) {
    const node::View& view = call.shell.node.view(call.shard());
    const metadata::TopicPtr topic = view.image->find_topic(metadata::consumer_offsets_topic);
    if (topic == nullptr || topic->partitions.empty()) return nullptr;
    const auto partitions = static_cast<std::int32_t>(topic->partitions.size());
    const auto* driver = view.groups.find(coordinator::partition_of(group_id, partitions));
    return driver == nullptr ? nullptr : *driver;
}

/// Asks it; the error is one to answer with. Requires: `request` outlives the call.
template <class Response, class Request>
runtime::Task<coordinator::Answered<Response>> ask_group(Call& call, std::string_view group_id,
                                                         const Request& request) {
    const auto driver = find_coordinator_of(call, group_id);
    if (!driver) co_return std::unexpected(protocol::ErrorCode::not_coordinator);
    const Authorizer::Filter may_describe =
        call.shell.authorizer.filter(call.peer(), Operation::describe, ResourceType::topic);
    const coordinator::Caller caller{.client_id = call.request.client_id,
                                     .host = call.peer().address.host,
                                     .api_version = call.version(),
                                     .may_describe = may_describe ? &may_describe : nullptr};
    auto answered = co_await driver->template call<Response>(call.shard(), request, caller, nullptr, call.began_at);
    if (!answered) co_return std::unexpected(coordinator_error(answered.error()));
    co_return answered;
}

/// Of a request that is answered by the group's coordinator alone, and by its error code where there is none.
template <class Request>
runtime::Task<typename Request::Response> answer_by_group(Call& call, const Request& request) {
    using protocol::ErrorCode;
    using Response = typename Request::Response;
    Response refusal;
    if (!call.allows(Operation::read, ResourceType::group, request.group_id)) {
        refusal.error_code = ErrorCode::group_authorization_failed;
        co_return refusal;
    }
    auto answered = co_await ask_group<Response>(call, request.group_id, request);
    if (answered) co_return std::move(*answered);
    refusal.error_code = answered.error();
    co_return refusal;
}

}  // namespace moldau::api
