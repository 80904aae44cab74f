#include "streams_dialect.h"

namespace moldau::sim {
namespace {

void add_partitions_of_tasks(auto& topics, const auto& tasks, const TopicId& topic_id) {
    for (const auto& ids : tasks) {
        auto& topic = topics.emplace_back();
        topic.topic_id = topic_id;
        topic.partitions = ids.partitions;
    }
}

}  // namespace

protocol::StreamsGroupHeartbeatRequest as_streams(const protocol::ConsumerGroupHeartbeatRequest& request,
                                                  const ConsumerMemberPlan& plan) {
    protocol::StreamsGroupHeartbeatRequest result;
    result.group_id = request.group_id;
    result.member_id = request.member_id;
    result.member_epoch = request.member_epoch;
    result.instance_id = request.instance_id;
    result.rebalance_timeout_ms = request.rebalance_timeout_ms;
    if (request.member_epoch == 0) {
        result.process_id = protocol::Text(std::to_string(plan.id));
        auto& subtopology = result.topology.emplace().subtopologies.emplace_back();
        subtopology.subtopology_id = "0";
        subtopology.source_topics.emplace_back(plan.topic);
    }
    if (!request.topic_partitions) return result;
    result.active_tasks.emplace();
    result.standby_tasks.emplace();
    result.warmup_tasks.emplace();
    for (const auto& topic : *request.topic_partitions) result.active_tasks->push_back({"0", topic.partitions});
    return result;
}

protocol::ConsumerGroupHeartbeatResponse as_consumer(const protocol::StreamsGroupHeartbeatResponse& response,
                                                     const TopicId& topic) {
    protocol::ConsumerGroupHeartbeatResponse result;
    result.error_code = response.error_code;
    result.member_epoch = response.member_epoch;
    result.heartbeat_interval_ms = response.heartbeat_interval_ms;
    if (response.active_tasks)
        add_partitions_of_tasks(result.assignment.emplace().topic_partitions, *response.active_tasks, topic);
    return result;
}

protocol::ConsumerGroupDescribeResponse as_consumer(const protocol::StreamsGroupDescribeResponse& response,
                                                    const TopicId& topic) {
    protocol::ConsumerGroupDescribeResponse result;
    for (const auto& group : response.groups) {
        auto& described = result.groups.emplace_back();
        described.error_code = group.error_code;
        described.group_state = group.group_state;
        described.group_epoch = group.group_epoch;
        for (const auto& member : group.members) {
            auto& entry = described.members.emplace_back();
            entry.member_id = member.member_id;
            add_partitions_of_tasks(entry.assignment.topic_partitions, member.assignment.active_tasks, topic);
        }
    }
    return result;
}

}  // namespace moldau::sim
