#pragma once
// Brokers tell in which of their log directories they keep their replicas (AssignReplicasToDirs).

#include <moldau/controller/controller.h>

namespace moldau::controller {

Steps assign_replicas_to_directories(const metadata::Image& image, const metadata::ConfigView& config,
                                     const protocol::AssignReplicasToDirsRequest& request,
                                     protocol::AssignReplicasToDirsResponse& response);

}  // namespace moldau::controller
