// ShareGroupHeartbeat, version 1: a member of a share group joins, stays or leaves, and learns its partitions. If the
// group has partitions without state, this request initializes them, and the next one assigns them.

#include <algorithm>

#include "share_handlers.h"
#include "share_work.h"

namespace moldau::api {

Answer<protocol::ShareGroupHeartbeatResponse> share_group_heartbeat(Call& call,
                                                                    protocol::ShareGroupHeartbeatRequest& request) {
    using protocol::ErrorCode;
    using Response = protocol::ShareGroupHeartbeatResponse;
    if (!call.allows(Operation::read, ResourceType::group, request.group_id))
        co_return Response{.error_code = ErrorCode::group_authorization_failed};
    const auto may_describe = [&call](const protocol::Text& topic) {
        return call.allows(Operation::describe, ResourceType::topic, topic);
    };
    if (request.subscribed_topic_names && !std::ranges::all_of(*request.subscribed_topic_names, may_describe))
        co_return Response{.error_code = ErrorCode::topic_authorization_failed};
    auto decided = co_await ask_group<coordinator::ShareHeartbeat>(call, request.group_id, request);
    if (!decided) co_return Response{.error_code = decided.error()};
    if (!decided->initialization.topics.empty()) {
        const StartOffsets by_settings;
        co_await initialize_share_state(call, request.group_id, decided->initialization, by_settings);
    }
    co_return std::move(decided->response);
}

}  // namespace moldau::api
