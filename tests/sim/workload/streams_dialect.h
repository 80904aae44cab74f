#pragma once
// Lets the member of a consumer group be one of a streams group. Its topology has one stateless subtopology that reads
// the plan's topic, so tasks and partitions are the same and both protocols keep the same promises. Pure.

#include <moldau/protocol/messages/consumer_group_describe.h>
#include <moldau/protocol/messages/consumer_group_heartbeat.h>
#include <moldau/protocol/messages/streams_group_describe.h>
#include <moldau/protocol/messages/streams_group_heartbeat.h>

#include "clients.h"

namespace moldau::sim {

protocol::StreamsGroupHeartbeatRequest as_streams(const protocol::ConsumerGroupHeartbeatRequest& request,
                                                  const ConsumerMemberPlan& plan);
/// `topic` is the id of the plan's topic.
protocol::ConsumerGroupHeartbeatResponse as_consumer(const protocol::StreamsGroupHeartbeatResponse& response,
                                                     const TopicId& topic);
protocol::ConsumerGroupDescribeResponse as_consumer(const protocol::StreamsGroupDescribeResponse& response,
                                                    const TopicId& topic);

}  // namespace moldau::sim
