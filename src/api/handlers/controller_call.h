#pragma once
// Requests that the active controller decides.

#include "../audited_changes.h"
#include "../call.h"
#include "refusals.h"

namespace moldau::api {

/// Has the active controller decide. Clients are answered once this node's views show the change. Requests on a
/// controller's listener come from other nodes, which have views of their own and look for the controller themselves.
/// Requires: `request` outlives the call.
template <class Request, class... More>
runtime::Task<Result<typename Request::Response>> decide(Call& call, const Request& request, runtime::Duration patience,
                                                         More... more) {
    node::ActiveController& controller = call.shell.node.controller();
    if (call.shell.node.is_controller_listener(call.peer().listener))
        co_return co_await controller.decide_here(call.shard(), request, patience, more...);
    const net::Origin origin = call.origin();
    co_return co_await controller.call(call.shard(), request, patience, &origin, more...);
}

/// Answers a request that is decided as a whole if the client has `right` on the cluster. Requires: as decide().
template <class Request>
runtime::Task<net::Response> answer_by_controller(Call& call, const Request& request, runtime::Duration patience,
                                                  Operation right = Operation::alter) {
    if (!call.allows(right, ResourceType::cluster, cluster_resource))
        co_return refuse(call.request, {protocol::ErrorCode::cluster_authorization_failed, ""});
    auto answer = co_await decide(call, request, patience);
    if (!answer) co_return refuse(call.request, {error_of(answer.error()), answer.error().message});
    if constexpr (requires { audit_changes(call, request, *answer); }) audit_changes(call, request, *answer);
    co_return encode_response(call.request, *answer);
}

}  // namespace moldau::api
