// StreamsGroupDescribe: the topology, the members and their tasks.

#include <algorithm>

#include "../machine_state.h"
#include "sticky_assignor.h"
#include "streams_group.h"

namespace moldau::coordinator {
namespace streams {
namespace {

using Description = protocol::StreamsGroupDescribeResponse;

std::vector<protocol::Text> sorted_names(std::vector<protocol::Text> names) {
    std::ranges::sort(names);
    return names;
}

/// `layout` is null while the partition counts are not decided.
std::vector<Description::TopicInfo> describe_topics(const std::vector<InternalTopic>& topics, const Layout* layout) {
    std::vector<Description::TopicInfo> result;
    for (const InternalTopic& topic : topics) {
        Description::TopicInfo& info = result.emplace_back();
        info.name = topic.name.owned();
        info.partitions = layout == nullptr ? topic.partitions : layout->internal_partitions.at(topic.name.str());
        info.replication_factor = topic.replication_factor;
        for (const auto& config : topic.topic_configs)
            info.topic_configs.push_back({config.key.owned(), config.value.owned()});
    }
    std::ranges::sort(result, {}, &Description::TopicInfo::name);
    return result;
}

Description::Topology describe_topology(const StreamsGroup& group) {
    const CachedLayout& cached = group.soft().cached;
    const Layout* layout = cached.topology == group.topology() && cached.layout.is_ready() ? &cached.layout : nullptr;
    Description::Topology result;
    result.epoch = group.topology()->epoch();
    result.subtopologies.emplace();
    for (const auto& [id, subtopology] : group.topology()->by_id()) {
        Description::Subtopology& entry = result.subtopologies->emplace_back();
        entry.subtopology_id = subtopology->subtopology_id.owned();
        entry.source_topics = sorted_names(subtopology->source_topics);
        entry.repartition_sink_topics = sorted_names(subtopology->repartition_sink_topics);
        entry.state_changelog_topics = describe_topics(subtopology->state_changelog_topics, layout);
        entry.repartition_source_topics = describe_topics(subtopology->repartition_source_topics, layout);
    }
    return result;
}

std::vector<Description::TaskOffset> describe_offsets(const ByTask<Offset>& offsets) {
    std::vector<Description::TaskOffset> result;
    for (const auto& [id, partitions] : offsets)
        for (const auto& [partition, offset] : partitions) result.push_back({protocol::Text(id), partition, offset});
    return result;
}

Description::Member describe_member(const StreamsGroup& group, const std::string& id, const StreamsMember& member) {
    const MemberMetadata& metadata = member.metadata;
    Description::Member result;
    result.member_id = protocol::Text(id);
    result.member_epoch = member.progress.epoch;
    if (metadata.instance_id) result.instance_id = protocol::Text(*metadata.instance_id);
    if (metadata.rack_id) result.rack_id = protocol::Text(*metadata.rack_id);
    result.client_id = protocol::Text(metadata.client_id);
    result.client_host = protocol::Text(metadata.client_host);
    result.topology_epoch = metadata.topology_epoch;
    result.process_id = protocol::Text(metadata.process_id);
    if (metadata.endpoint)
        result.user_endpoint = Description::Endpoint{protocol::Text(metadata.endpoint->host), metadata.endpoint->port};
    for (const auto& [key, value] : metadata.client_tags)
        result.client_tags.push_back({protocol::Text(key), protocol::Text(value)});
    if (const auto offsets = group.soft().task_offsets.find(id); offsets != group.soft().task_offsets.end()) {
        result.task_offsets = describe_offsets(offsets->second.positions);
        result.task_end_offsets = describe_offsets(offsets->second.ends);
    }
    set_task_ids<Description::TaskIds>(result.assignment, member.progress.assigned);
    if (const Tasks* target = group.target_of(id))
        set_task_ids<Description::TaskIds>(result.target_assignment, *target);
    return result;
}

DescribedStreamsGroup describe(const StreamsGroup& group) {
    DescribedStreamsGroup result;
    result.group_state = protocol::Text(std::string(group.state_name()));
    result.group_epoch = group.epoch().epoch;
    result.assignment_epoch = group.target_epoch();
    result.assignor_name = protocol::Text(std::string(sticky_assignor_name));
    if (group.topology() != nullptr) result.topology = describe_topology(group);
    for (const auto& [id, member] : group.members()) result.members.push_back(describe_member(group, id, member));
    return result;
}

}  // namespace
}  // namespace streams

void GroupMachine::handle(Ticket ticket, const DescribeStreamsGroup& request, const Caller& /*caller*/,
                          const Context& /*context*/, GroupOutput& out) {
    const Group* group = state_->find(request.group_id);
    DescribedStreamsGroup result;
    if (group != nullptr && group->is(GroupType::streams)) {
        result = streams::describe(*group->as<streams::StreamsGroup>());
    } else {
        result.error_code = protocol::ErrorCode::group_id_not_found;
        result.error_message = protocol::error_text(fmt::format("Streams group {} not found.", request.group_id));
    }
    result.group_id = protocol::Text(request.group_id);
    out.answer(ticket, std::move(result));
}

}  // namespace moldau::coordinator
