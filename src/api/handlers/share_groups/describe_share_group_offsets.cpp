// DescribeShareGroupOffsets, versions 0 and 1: the start offsets of share groups, from version 1 on with their lag. The
// lag is the number of unfinished offsets between the start offset and the high watermark.

#include <algorithm>
#include <set>

#include <moldau/node/high_watermarks.h>
#include <moldau/node/shares.h>

#include "handlers/answer_room.h"
#include "share_handlers.h"
#include "share_work.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;
using runtime::Task;
using GroupQuery = protocol::DescribeShareGroupOffsetsRequest::DescribeShareGroupOffsetsRequestGroup;
using GroupOffsets = protocol::DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponseGroup;
using PartitionOffset = protocol::DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponsePartition;

/// Adds a topic whose partitions have no offsets yet.
template <class Partitions>
void add_topic(GroupOffsets& group, protocol::Text name, const TopicId& id, const Partitions& partitions,
               ErrorCode error) {
    auto& topic = group.topics.emplace_back();
    topic.topic_name = std::move(name);
    topic.topic_id = id;
    for (const PartitionIndex index : partitions)
        set_share_error(topic.partitions.emplace_back(PartitionOffset{index, no_offset}), error);
}

void add_topics(const Call& call, const GroupQuery& query, const coordinator::ShareTopics& initialized,
                GroupOffsets& group) {
    if (!query.topics) {
        for (const auto& [id, topic] : initialized)
            if (call.image().find_topic(id) &&
                call.allows_quietly(Operation::describe, ResourceType::topic, topic.name))
                add_topic(group, topic.name, id, topic.partitions, ErrorCode::none);
        return;
    }
    for (const auto& topic : *query.topics) {
        const bool may_describe = call.allows(Operation::describe, ResourceType::topic, topic.topic_name);
        const metadata::TopicPtr known = may_describe ? call.image().find_topic(topic.topic_name.view()) : nullptr;
        add_topic(group, topic.topic_name, known == nullptr ? TopicId() : known->id, topic.partitions,
                  may_describe ? ErrorCode::none : ErrorCode::topic_authorization_failed);
    }
}

Task<void> fill_offsets(Call& call, GroupOffsets& group) {
    if (call.image().find_topic(metadata::share_group_state_topic) == nullptr) co_return;
    std::map<share::TopicPartition, std::vector<PartitionOffset*>> entries;  // a request may repeat a partition
    for (auto& topic : group.topics)
        for (PartitionOffset& partition : topic.partitions)
            if (call.image().find_partition(topic.topic_id, partition.partition_index) != nullptr)
                entries[{topic.topic_id, partition.partition_index}].push_back(&partition);
    std::vector<share::StateRequest> requests;
    std::set<share::TopicPartition> names;
    for (const auto& [name, of_name] : entries) {
        requests.push_back({.key = {group.group_id.str(), name.first, name.second}});
        names.insert(name);
    }
    node::Node& node = call.shell.node;
    const auto deadline = runtime::after(call.shard().now(), share_state_timeout);
    const auto summaries = co_await node.shares().state(call.shard()).call_all(requests, deadline);
    // After the summaries, so that the lag cannot be negative.
    node::HighWatermarks ends;
    if (call.version() >= 1) ends = co_await node::find_high_watermarks(node, call.shard(), std::move(names));

    auto summary = summaries.begin();
    for (const auto& [name, of_name] : entries) {
        PartitionOffset result{name.second, no_offset};
        if (summary->error != ErrorCode::none) {
            set_share_error(
                result, share::is_transient(summary->error) ? ErrorCode::coordinator_not_available : summary->error);
        } else {
            result.start_offset = summary->start;
            result.leader_epoch = summary->leader_epoch;
            if (const auto end = ends.find(name); end != ends.end())
                result.lag = share::lag_of(summary->start, summary->finished, end->second);
        }
        for (PartitionOffset* entry : of_name) *entry = result;
        ++summary;
    }
}

Task<GroupOffsets> describe_offsets(Call& call, const GroupQuery& query) {
    GroupOffsets group{.group_id = query.group_id};
    if (!call.allows(Operation::describe, ResourceType::group, query.group_id)) {
        set_share_error(group, ErrorCode::group_authorization_failed);
        co_return group;
    }
    const coordinator::ListShareTopics list{query.group_id.str()};
    const coordinator::ShareWork listed = co_await ask_for_share_work(call, list);
    set_share_error(group, listed.error);
    if (listed.error != ErrorCode::none) co_return group;
    add_topics(call, query, listed.topics, group);
    co_await fill_offsets(call, group);
    co_return group;
}

}  // namespace

Answer<protocol::DescribeShareGroupOffsetsResponse> describe_share_group_offsets(
    Call& call, protocol::DescribeShareGroupOffsetsRequest& request) {
    protocol::DescribeShareGroupOffsetsResponse response;
    RepeatedNames names;
    for (const GroupQuery& query : request.groups) {
        if (!names.admit(query.group_id)) continue;
        response.groups.push_back(co_await describe_offsets(call, query));
        co_await runtime::yield(call.shard());
    }
    co_return response;
}

}  // namespace moldau::api
