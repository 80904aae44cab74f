#pragma once
// The APIs of share groups (KIP-932).

#include <string_view>
#include <vector>

#include <moldau/protocol/messages/alter_share_group_offsets.h>
#include <moldau/protocol/messages/delete_share_group_offsets.h>
#include <moldau/protocol/messages/describe_share_group_offsets.h>
#include <moldau/protocol/messages/share_acknowledge.h>
#include <moldau/protocol/messages/share_fetch.h>
#include <moldau/protocol/messages/share_group_describe.h>
#include <moldau/protocol/messages/share_group_heartbeat.h>

#include "handlers.h"
#include "registry.h"

namespace moldau::api {

/// Returns the APIs of clients, which need share.version 1.
std::vector<ServedApi> share_apis();
/// Returns the APIs with which other brokers reach the share coordinator.
std::vector<ServedApi> share_state_apis();

Answer<net::Response> share_fetch(Call& call, protocol::ShareFetchRequest& request);
Answer<protocol::ShareAcknowledgeResponse> share_acknowledge(Call& call, protocol::ShareAcknowledgeRequest& request);
Answer<protocol::ShareGroupHeartbeatResponse> share_group_heartbeat(Call& call,
                                                                    protocol::ShareGroupHeartbeatRequest& request);
Answer<protocol::ShareGroupDescribeResponse> share_group_describe(Call& call,
                                                                  protocol::ShareGroupDescribeRequest& request);
Answer<protocol::DescribeShareGroupOffsetsResponse> describe_share_group_offsets(
    Call& call, protocol::DescribeShareGroupOffsetsRequest& request);
Answer<protocol::AlterShareGroupOffsetsResponse> alter_share_group_offsets(
    Call& call, protocol::AlterShareGroupOffsetsRequest& request);
Answer<protocol::DeleteShareGroupOffsetsResponse> delete_share_group_offsets(
    Call& call, protocol::DeleteShareGroupOffsetsRequest& request);

/// Deletes the state of all share partitions of a group, which must precede the deletion of the group. Does nothing for
/// a group of another kind.
runtime::Task<protocol::ErrorCode> delete_share_state_of(Call& call, std::string_view group_id);

}  // namespace moldau::api
