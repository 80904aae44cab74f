#include <algorithm>

#include <fmt/format.h>

#include <moldau/client/consumer_protocol.h>
#include <moldau/client/group_info.h>

namespace moldau::client {

namespace {

using ConsumerGroup = protocol::ConsumerGroupDescribeResponse;

std::optional<std::string> string_of(const std::optional<protocol::Text>& text) {
    return text ? std::optional(text->str()) : std::nullopt;
}

TopicPartitionSet partitions_of(const auto& assignment) {
    TopicPartitionSet partitions;
    for (const auto& topic : assignment.topic_partitions)
        for (const PartitionIndex index : topic.partitions) partitions.insert({topic.topic_name.str(), index.value()});
    return partitions;
}

std::string type_of(const ConsumerGroup::Member& member) {
    switch (member.member_type) {
        case 0:
            return "classic";
        case 1:
            return "consumer";
        default:
            return "";
    }
}

using StreamsGroup = protocol::StreamsGroupDescribeResponse;

std::vector<std::string> task_names(const std::vector<StreamsGroup::TaskIds>& tasks) {
    std::vector<std::string> names;
    for (const auto& ids : tasks)
        for (const PartitionIndex index : ids.partitions)
            names.push_back(fmt::format("{}_{}", ids.subtopology_id, index.value()));
    return names;
}

TopicPartitionSet inputs_of(const std::vector<StreamsGroup::TaskIds>& tasks,
                            const StreamsGroup::DescribedGroup& group) {
    TopicPartitionSet partitions;
    if (!group.topology || !group.topology->subtopologies) return partitions;
    const auto& subtopologies = *group.topology->subtopologies;
    for (const auto& ids : tasks) {
        const auto found =
            std::ranges::find(subtopologies, ids.subtopology_id, &StreamsGroup::Subtopology::subtopology_id);
        if (found == subtopologies.end()) continue;
        for (const PartitionIndex index : ids.partitions) {
            for (const protocol::Text& topic : found->source_topics) partitions.insert({topic.str(), index.value()});
            for (const auto& topic : found->repartition_source_topics)
                partitions.insert({topic.name.str(), index.value()});
        }
    }
    return partitions;
}

/// Returns what the groups with epochs have in common. `complete` adds the rest of each member.
GroupInfo info_with_epochs(const auto& group, const char* type, auto complete) {
    GroupInfo info{.id = group.group_id.str(),
                   .type = type,
                   .state = group.group_state.str(),
                   .protocol_type = type,
                   .protocol = string_of(group.assignor_name).value_or(""),
                   .members = {},
                   .epoch = group.group_epoch,
                   .target_epoch = group.assignment_epoch};
    for (const auto& member : group.members) {
        info.members.push_back(
            {member.member_id.str(), std::nullopt, member.client_id.str(), member.client_host.str(), {}});
        complete(member, info.members.back());
    }
    std::ranges::sort(info.members, {}, &MemberInfo::id);
    return info;
}

}  // namespace

GroupInfo info_of(const protocol::DescribeGroupsResponse::DescribedGroup& group) {
    GroupInfo info{.id = group.group_id.str(),
                   .type = "classic",
                   .state = group.group_state.str(),
                   .protocol_type = group.protocol_type.str(),
                   .protocol = group.protocol_data.str(),
                   .members = {}};
    for (const auto& member : group.members) {
        const auto assignment =
            info.protocol_type == "consumer" ? read_assignment(member.member_assignment.view()) : std::nullopt;
        info.members.push_back({.id = member.member_id.str(),
                                .instance_id = string_of(member.group_instance_id),
                                .client_id = member.client_id.str(),
                                .host = member.client_host.str(),
                                .partitions = assignment.value_or(TopicPartitionSet())});
    }
    std::ranges::sort(info.members, {}, &MemberInfo::id);
    return info;
}

GroupInfo info_of(const ConsumerGroup::DescribedGroup& group) {
    return info_with_epochs(group, "consumer", [](const auto& member, MemberInfo& info) {
        info.instance_id = string_of(member.instance_id);
        info.partitions = partitions_of(member.assignment);
        info.consumer = ConsumerMember{type_of(member), member.member_epoch, partitions_of(member.target_assignment)};
    });
}

GroupInfo info_of(const protocol::ShareGroupDescribeResponse::DescribedGroup& group) {
    return info_with_epochs(group, "share", [](const auto& member, MemberInfo& info) {
        info.partitions = partitions_of(member.assignment);
    });
}

GroupInfo info_of(const StreamsGroup::DescribedGroup& group) {
    return info_with_epochs(group, "streams", [&group](const auto& member, MemberInfo& info) {
        info.instance_id = string_of(member.instance_id);
        info.partitions = inputs_of(member.assignment.active_tasks, group);
        info.streams = StreamsMember{.process_id = member.process_id.str(),
                                     .epoch = member.member_epoch,
                                     .active_tasks = task_names(member.assignment.active_tasks),
                                     .standby_tasks = task_names(member.assignment.standby_tasks)};
    });
}

}  // namespace moldau::client
