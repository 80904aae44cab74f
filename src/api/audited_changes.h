#pragma once
// Audit events for the changes that get no line in the node's log. The code that sends a response calls audit_changes()
// if it has an overload for the request.

#include <moldau/protocol/messages/alter_partition_reassignments.h>
#include <moldau/protocol/messages/alter_replica_log_dirs.h>
#include <moldau/protocol/messages/alter_share_group_offsets.h>
#include <moldau/protocol/messages/delete_groups.h>
#include <moldau/protocol/messages/delete_share_group_offsets.h>
#include <moldau/protocol/messages/elect_leaders.h>
#include <moldau/protocol/messages/offset_delete.h>
#include <moldau/protocol/messages/unregister_broker.h>
#include <moldau/protocol/messages/unregister_controller.h>
#include <moldau/protocol/messages/update_features.h>

#include "call.h"

namespace moldau::api {

/// Records one event, and writes nothing to the node's log.
void audit_change(const Call& call, std::string_view resource_type, std::string_view resource, std::string_view change);

void audit_changes(const Call& call, const protocol::AlterPartitionReassignmentsRequest& request,
                   const protocol::AlterPartitionReassignmentsResponse& response);
void audit_changes(const Call& call, const protocol::AlterReplicaLogDirsRequest& request,
                   const protocol::AlterReplicaLogDirsResponse& response);
void audit_changes(const Call& call, const protocol::AlterShareGroupOffsetsRequest& request,
                   const protocol::AlterShareGroupOffsetsResponse& response);
void audit_changes(const Call& call, const protocol::DeleteGroupsRequest& request,
                   const protocol::DeleteGroupsResponse& response);
void audit_changes(const Call& call, const protocol::DeleteShareGroupOffsetsRequest& request,
                   const protocol::DeleteShareGroupOffsetsResponse& response);
void audit_changes(const Call& call, const protocol::ElectLeadersRequest& request,
                   const protocol::ElectLeadersResponse& response);
void audit_changes(const Call& call, const protocol::OffsetDeleteRequest& request,
                   const protocol::OffsetDeleteResponse& response);
void audit_changes(const Call& call, const protocol::UnregisterBrokerRequest& request,
                   const protocol::UnregisterBrokerResponse& response);
void audit_changes(const Call& call, const protocol::UnregisterControllerRequest& request,
                   const protocol::UnregisterControllerResponse& response);
void audit_changes(const Call& call, const protocol::UpdateFeaturesRequest& request,
                   const protocol::UpdateFeaturesResponse& response);

}  // namespace moldau::api
