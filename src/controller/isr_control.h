#pragma once
// Changes of the in-sync replicas, which a partition's leader proposes (AlterPartition).

#include <moldau/controller/controller.h>

namespace moldau::controller {

Steps alter_partitions(const metadata::Image& image, const metadata::ConfigView& config,
                       const protocol::AlterPartitionRequest& request, protocol::AlterPartitionResponse& response);

}  // namespace moldau::controller
