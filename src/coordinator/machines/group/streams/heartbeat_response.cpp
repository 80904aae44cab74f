#include "heartbeat_response.h"

#include <algorithm>
#include <utility>

#include <fmt/ranges.h>

namespace moldau::coordinator::streams {
namespace {

using Response = protocol::StreamsGroupHeartbeatResponse;

constexpr std::int16_t first_version_with_client_tag_status = 1;

/// Returns the input partitions of the tasks. An input may be narrower than its subtopology.
std::vector<Response::TopicPartition> partitions_of(const TaskSet& tasks, const Topology& topology,
                                                    const metadata::Image& image) {
    std::vector<Response::TopicPartition> result;
    for (const auto& [id, partitions] : tasks) {
        const auto subtopology = topology.by_id().find(id);
        if (subtopology == topology.by_id().end()) continue;
        for (const std::string_view name : inputs_of(*subtopology->second)) {
            const metadata::TopicPtr topic = image.find_topic(name);
            if (topic == nullptr) continue;
            Response::TopicPartition& entry = result.emplace_back();
            entry.topic = protocol::Text(topic->name);
            for (const auto& [partition, epoch] : partitions) {
                if (std::cmp_greater_equal(partition.value(), topic->partitions.size())) break;
                entry.partitions.push_back(partition);
            }
        }
    }
    return result;
}

std::vector<Response::EndpointToPartitions> endpoints_of(const MemberUpdate& update, const StreamsGroup& group,
                                                         std::string_view member_id, const metadata::Image& image) {
    std::vector<Response::EndpointToPartitions> endpoints;
    const auto add = [&](const StreamsMember& member) {
        if (!member.metadata.endpoint) return;
        Response::EndpointToPartitions& entry = endpoints.emplace_back();
        entry.user_endpoint.host = protocol::Text(member.metadata.endpoint->host);
        entry.user_endpoint.port = member.metadata.endpoint->port;
        entry.active_partitions = partitions_of(member.progress.assigned[Role::active], update.topology(), image);
        entry.standby_partitions = partitions_of(member.progress.assigned[Role::standby], update.topology(), image);
    };
    // The group still has the member as it was before this heartbeat, a static one perhaps under its former id.
    const auto& instance_id = update.after().metadata.instance_id;
    for (const auto& [id, member] : group.members())
        if (id != member_id && (!instance_id || member.metadata.instance_id != instance_id)) add(member);
    add(update.after());
    return endpoints;
}

std::vector<Response::Status> statuses_of(const MemberUpdate& update, const StreamsGroup& group, std::int16_t version) {
    std::vector<Response::Status> statuses;
    const auto add = [&](StreamsStatus status, std::string_view detail) {
        statuses.push_back({std::to_underlying(status), protocol::error_text(detail)});
    };
    const MemberMetadata& member = update.after().metadata;
    if (member.topology_epoch < update.topology().epoch())
        add(StreamsStatus::stale_topology, fmt::format("The member has topology epoch {}, but the group has {}.",
                                                       member.topology_epoch, update.topology().epoch()));
    if (!update.delay().empty()) add(StreamsStatus::assignment_delayed, update.delay());
    if (const auto& problem = update.layout().problem) add(problem->status, problem->detail);
    if (const auto& requester = group.soft().shutdown_requester)
        add(StreamsStatus::shutdown_application,
            fmt::format("Member {} had a fatal error and asked to shut down the application.", *requester));
    std::vector<std::string_view> missing_tags;
    for (const std::string& tag : update.settings().rack_tags)
        if (!member.client_tags.contains(tag)) missing_tags.emplace_back(tag);
    if (!missing_tags.empty() && version >= first_version_with_client_tag_status)
        add(StreamsStatus::missing_client_tags,
            fmt::format(
                "The member lacks client tags of streams.rack.aware.assignment.tags: {}. Set client.tag.<name>.",
                fmt::join(missing_tags, ", ")));
    return statuses;
}

/// A member that waits for tasks asks again soon, so that they do not lie idle. The interval stays while topics are
/// missing, because Kafka Streams derives from it how long it waits for them.
std::int32_t next_heartbeat_ms(const MemberUpdate& update) {
    const std::int32_t usual_ms = update.settings().heartbeat_interval_ms;
    const bool waits = update.after().progress.state == TaskState::unreleased_tasks || !update.delay().empty();
    return waits && update.layout().is_ready() ? std::min(usual_ms, waiting_heartbeat_interval_ms) : usual_ms;
}

}  // namespace

StreamsHeartbeatAnswer respond(const MemberUpdate& update, StreamsGroup& group,
                               const protocol::StreamsGroupHeartbeatRequest& request, std::int16_t version,
                               const metadata::Image& image) {
    const StreamsMember& before = update.before();
    const StreamsMember& after = update.after();
    Response response;
    response.member_id = request.member_id.owned();
    response.member_epoch = after.progress.epoch;
    response.heartbeat_interval_ms = next_heartbeat_ms(update);
    response.task_offset_interval_ms = update.settings().task_offset_interval_ms;
    response.acceptable_recovery_lag = update.settings().acceptable_recovery_lag;
    response.status = statuses_of(update, group, version);

    const bool tasks_changed = after.progress.assigned != before.progress.assigned;
    // A member that reports other tasks than its own may have missed the response that changed them.
    if (request.member_epoch == join_epoch || tasks_changed || OwnedTasks(request).differ_from(after.progress.assigned))
        set_task_ids<Response::TaskIds>(response, after.progress.assigned);

    std::int32_t& endpoint_epoch = group.soft().endpoint_epoch;
    if (after.metadata.endpoint != before.metadata.endpoint || (tasks_changed && after.metadata.endpoint))
        ++endpoint_epoch;
    if (request.endpoint_information_epoch != endpoint_epoch)
        response.partitions_by_user_endpoint = endpoints_of(update, group, request.member_id, image);
    response.endpoint_information_epoch = endpoint_epoch;
    return {std::move(response), update.layout().missing_topics};
}

}  // namespace moldau::coordinator::streams
