// ListGroups: the groups that this broker coordinates.

#include "group_call.h"
#include "handlers.h"

namespace moldau::api {

Answer<protocol::ListGroupsResponse> list_groups(Call& call, protocol::ListGroupsRequest& request) {
    using protocol::ErrorCode;
    protocol::ListGroupsResponse response;
    const auto filter = coordinator::ListGroups::matching(request.states_filter, request.types_filter);
    const bool may_see_all = call.allows_quietly(Operation::describe, ResourceType::cluster, cluster_resource);
    const node::GroupTable coordinators = call.shell.node.view(call.shard()).groups;
    for (const auto& [index, driver] : coordinators) {
        auto listed = co_await driver->call<coordinator::ListedGroups>(call.shard(), filter, {});
        if (!listed) {
            const bool is_away = listed.error() == ErrorCode::not_coordinator;
            // The partition's next leader lists its groups. A broker that is only cut off may have no successor.
            if (is_away && call.shell.node.view(call.shard()).groups.find(index) == nullptr) continue;
            // A damaged partition must not hide the groups of all others.
            if (is_away)
                if (co_await driver->has_failed(call.shard())) continue;
            response.groups.clear();
            response.error_code = is_away ? ErrorCode::coordinator_not_available : coordinator_error(listed.error());
            co_return response;
        }
        for (auto& group : *listed)
            if (may_see_all || call.allows_quietly(Operation::describe, ResourceType::group, group.group_id))
                response.groups.push_back(std::move(group));
        if (call.shard().charge({"ListGroups", std::chrono::microseconds(2)}, listed->size()))
            co_await runtime::next_slice(call.shard());
    }
    co_return response;
}

}  // namespace moldau::api
