#pragma once
// The handlers of streams groups (KIP-1071), as handlers.h has the others.

#include <set>
#include <string_view>

#include <moldau/protocol/messages/streams_group_describe.h>
#include <moldau/protocol/messages/streams_group_heartbeat.h>
#include <moldau/protocol/messages/streams_group_topology_description_update.h>

#include "handlers.h"

namespace moldau::api {

Answer<protocol::StreamsGroupHeartbeatResponse> streams_group_heartbeat(
    Call& call, protocol::StreamsGroupHeartbeatRequest& request);
Answer<protocol::StreamsGroupDescribeResponse> streams_group_describe(Call& call,
                                                                      protocol::StreamsGroupDescribeRequest& request);
Answer<protocol::StreamsGroupTopologyDescriptionUpdateResponse> streams_group_topology_description_update(
    Call& call, protocol::StreamsGroupTopologyDescriptionUpdateRequest& request);

/// Returns why this broker does not serve streams groups, with the remedy; empty if it does.
std::string_view why_streams_groups_are_off(const Call& call);

/// Returns all topics that the subtopologies of a heartbeat or a description name. Borrows from them.
std::set<std::string_view> topics_of_subtopologies(const auto& subtopologies) {
    std::set<std::string_view> topics;
    for (const auto& subtopology : subtopologies) {
        for (const auto* names : {&subtopology.source_topics, &subtopology.repartition_sink_topics})
            for (const protocol::Text& name : *names) topics.insert(name.view());
        for (const auto* internal : {&subtopology.repartition_source_topics, &subtopology.state_changelog_topics})
            for (const auto& topic : *internal) topics.insert(topic.name.view());
    }
    return topics;
}

}  // namespace moldau::api
