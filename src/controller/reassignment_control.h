#pragma once
// Reassignments that an administrator starts, cancels and lists.

#include <moldau/controller/controller.h>

namespace moldau::controller {

Steps alter_reassignments(const metadata::Image& image, const metadata::ConfigView& config,
                          const protocol::AlterPartitionReassignmentsRequest& request,
                          protocol::AlterPartitionReassignmentsResponse& response);

Steps list_reassignments(const metadata::Image& image, const protocol::ListPartitionReassignmentsRequest& request,
                         protocol::ListPartitionReassignmentsResponse& response);

}  // namespace moldau::controller
