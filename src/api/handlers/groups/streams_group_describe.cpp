// StreamsGroupDescribe 0-1: the topology, the members and their tasks. Like Apache Kafka without a plugin for topology
// descriptions, the broker has none stored.

#include <algorithm>
#include <string_view>

#include "authorized_operations.h"
#include "group_call.h"
#include "handlers/answer_room.h"
#include "streams_group_handlers.h"

namespace moldau::api {
namespace {

using coordinator::DescribedStreamsGroup;
using protocol::ErrorCode;

constexpr std::int8_t topology_description_not_stored = 1;

DescribedStreamsGroup undescribed(std::string_view id, ErrorCode error) {
    return {.error_code = error, .group_id = protocol::Text(std::string(id))};
}

bool may_see_topology(const Call& call, const DescribedStreamsGroup& group) {
    if (!group.topology || !group.topology->subtopologies) return true;
    return std::ranges::all_of(topics_of_subtopologies(*group.topology->subtopologies), [&](std::string_view topic) {
        return call.allows(Operation::describe, ResourceType::topic, topic);
    });
}

runtime::Task<DescribedStreamsGroup> describe_streams_group(Call& call, std::string_view id, AnswerRoom& room) {
    if (!call.allows(Operation::describe, ResourceType::group, id))
        co_return undescribed(id, ErrorCode::group_authorization_failed);
    if (id.empty()) co_return undescribed(id, ErrorCode::invalid_group_id);
    if (room.is_spent()) co_return undescribed(id, ErrorCode::invalid_request);
    const coordinator::DescribeStreamsGroup wanted{.group_id = std::string(id)};
    auto described = co_await ask_group<DescribedStreamsGroup>(call, id, wanted);
    if (!described) co_return undescribed(id, described.error());
    if (!may_see_topology(call, *described)) co_return undescribed(id, ErrorCode::topic_authorization_failed);
    protocol::Writer encoded;
    described->encode(encoded, call.version());
    room.take(encoded.take().size());
    co_return std::move(*described);
}

}  // namespace

Answer<protocol::StreamsGroupDescribeResponse> streams_group_describe(Call& call,
                                                                      protocol::StreamsGroupDescribeRequest& request) {
    protocol::StreamsGroupDescribeResponse response;
    const bool is_off = !why_streams_groups_are_off(call).empty();
    AnswerRoom room;
    RepeatedNames names;
    unsigned asked_count = 0;
    for (const protocol::Text& id : request.group_ids) {
        if (!names.admit(id)) continue;
        if (++asked_count % groups_a_turn == 0) co_await runtime::yield(call.shard());
        DescribedStreamsGroup group = undescribed(id, ErrorCode::unsupported_version);
        if (!is_off) group = co_await describe_streams_group(call, id, room);
        if (group.error_code == ErrorCode::none && request.include_authorized_operations)
            group.authorized_operations = authorized_operations(call, ResourceType::group, id);
        if (group.error_code == ErrorCode::none && request.include_topology_description)
            group.topology_description_status = topology_description_not_stored;
        response.groups.push_back(std::move(group));
    }
    co_return response;
}

}  // namespace moldau::api
