// ConsumerGroupDescribe: epochs, members and their partitions in groups of the consumer protocol.

#include <algorithm>
#include <string_view>

#include "authorized_operations.h"
#include "consumer_group_handlers.h"
#include "group_call.h"
#include "handlers/answer_room.h"

namespace moldau::api {
namespace {

using coordinator::DescribedConsumerGroup;
using protocol::ErrorCode;

std::size_t size_of(const protocol::ConsumerGroupDescribeResponse::Assignment& assignment) {
    std::size_t bytes = 0;
    for (const auto& topic : assignment.topic_partitions)
        bytes += sizeof(topic) + topic.topic_name.size() + topic.partitions.size() * sizeof(PartitionIndex);
    return bytes;
}

std::size_t size_of(const DescribedConsumerGroup& group) {
    std::size_t bytes = sizeof(group) + group.group_id.size();
    for (const auto& member : group.members) {
        bytes += sizeof(member) + member.member_id.size() + member.client_id.size() + member.client_host.size() +
                 size_of(member.assignment) + size_of(member.target_assignment);
        for (const protocol::Text& topic : member.subscribed_topic_names) bytes += sizeof(topic) + topic.size();
    }
    return bytes;
}

DescribedConsumerGroup refused(std::string_view id, ErrorCode error) {
    return {.error_code = error, .group_id = protocol::Text(std::string(id))};
}

bool may_see_topics(const Call& call, const DescribedConsumerGroup& group) {
    const auto may_see = [&](const auto& assignment) {
        return std::ranges::all_of(assignment.topic_partitions, [&](const auto& topic) {
            return call.allows(Operation::describe, ResourceType::topic, topic.topic_name);
        });
    };
    return std::ranges::all_of(group.members, [&](const auto& member) {
        return may_see(member.assignment) && may_see(member.target_assignment);
    });
}

runtime::Task<DescribedConsumerGroup> describe(Call& call, std::string_view id, std::size_t room_bytes) {
    if (!serves_consumer_groups(call)) co_return refused(id, ErrorCode::unsupported_version);
    if (!call.allows(Operation::describe, ResourceType::group, id))
        co_return refused(id, ErrorCode::group_authorization_failed);
    if (id.empty()) co_return refused(id, ErrorCode::invalid_group_id);
    const coordinator::DescribeConsumerGroup wanted{.group_id = std::string(id), .room_bytes = room_bytes};
    auto described = co_await ask_group<DescribedConsumerGroup>(call, id, wanted);
    if (!described) co_return refused(id, described.error());
    if (!may_see_topics(call, *described)) co_return refused(id, ErrorCode::topic_authorization_failed);
    co_return std::move(*described);
}

}  // namespace

Answer<protocol::ConsumerGroupDescribeResponse> consumer_group_describe(
    Call& call, protocol::ConsumerGroupDescribeRequest& request) {
    protocol::ConsumerGroupDescribeResponse response;
    AnswerRoom room;
    RepeatedNames names;
    unsigned asked_count = 0;
    for (const protocol::Text& id : request.group_ids) {
        if (!names.admit(id)) continue;
        if (++asked_count % groups_a_turn == 0) co_await runtime::yield(call.shard());
        DescribedConsumerGroup group = co_await describe(call, id, room.left_bytes());
        room.take(size_of(group));
        if (request.include_authorized_operations && group.error_code == ErrorCode::none)
            group.authorized_operations = authorized_operations(call, ResourceType::group, id);
        response.groups.push_back(std::move(group));
    }
    co_return response;
}

}  // namespace moldau::api
