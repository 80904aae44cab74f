#pragma once
// Elections that an administrator asks for (ElectLeaders).

#include <moldau/controller/controller.h>

namespace moldau::controller {

/// Preferred: the first replica leads again. Unclean: a partition without a leader gets any living replica.
/// The `moved` brokers take no partition from its leader.
Steps elect_leaders(const metadata::Image& image, const metadata::ConfigView& config,
                    const protocol::ElectLeadersRequest& request, std::set<NodeId> moved,
                    protocol::ElectLeadersResponse& response);

}  // namespace moldau::controller
