// ShareGroupDescribe, version 1: epochs, members and their partitions in share groups.

#include "authorized_operations.h"
#include "handlers/answer_room.h"
#include "share_handlers.h"
#include "share_work.h"

namespace moldau::api {
namespace {

using coordinator::DescribedShareGroup;
using protocol::ErrorCode;

runtime::Task<DescribedShareGroup> describe_share_group(Call& call, std::string_view id, std::size_t room_bytes) {
    const auto refused = [id](ErrorCode error) {
        return DescribedShareGroup{.error_code = error, .group_id = protocol::Text::borrow(id)};
    };
    if (!call.allows(Operation::describe, ResourceType::group, id))
        co_return refused(ErrorCode::group_authorization_failed);
    if (id.empty()) co_return refused(ErrorCode::invalid_group_id);
    const coordinator::DescribeShareGroup wanted{.group_id = std::string(id), .room_bytes = room_bytes};
    auto described = co_await ask_group<DescribedShareGroup>(call, id, wanted);
    if (!described) co_return refused(described.error());
    for (const auto& member : described->members)
        for (const auto& topic : member.assignment.topic_partitions)
            if (!call.allows(Operation::describe, ResourceType::topic, topic.topic_name))
                co_return refused(ErrorCode::topic_authorization_failed);
    co_return std::move(*described);
}

}  // namespace

Answer<protocol::ShareGroupDescribeResponse> share_group_describe(Call& call,
                                                                  protocol::ShareGroupDescribeRequest& request) {
    protocol::ShareGroupDescribeResponse response;
    AnswerRoom room;
    RepeatedNames names;
    unsigned asked_count = 0;
    for (const protocol::Text& id : request.group_ids) {
        if (!names.admit(id)) continue;
        if (++asked_count % groups_a_turn == 0) co_await runtime::yield(call.shard());
        DescribedShareGroup group = co_await describe_share_group(call, id, room.left_bytes());
        room.take(coordinator::size_in_memory(group));
        if (request.include_authorized_operations && group.error_code == ErrorCode::none)
            group.authorized_operations = authorized_operations(call, ResourceType::group, id);
        response.groups.push_back(std::move(group));
    }
    co_return response;
}

}  // namespace moldau::api
