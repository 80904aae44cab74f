#pragma once
// Builds the response to a heartbeat that was accepted.

#include "member_update.h"

namespace moldau::coordinator::streams {

/// Raises the group's endpoint epoch if the update has changed an endpoint or its partitions.
StreamsHeartbeatAnswer respond(const MemberUpdate& update, StreamsGroup& group,
                               const protocol::StreamsGroupHeartbeatRequest& request, std::int16_t version,
                               const metadata::Image& image);

}  // namespace moldau::coordinator::streams
