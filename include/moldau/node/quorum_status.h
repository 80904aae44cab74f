#pragma once
// One node's own state in the metadata quorum, for the metrics.

#include <cstddef>
#include <string_view>

#include <moldau/base/ids.h>

namespace moldau::node {

struct QuorumStatus {
    std::string_view role;  ///< raft's role; "observer" for a follower that is no voter
    bool is_leader = false;
    NodeId voted_for = no_node;  ///< in the current epoch
    Offset log_end{0};
    Offset high_watermark{0};
    std::size_t voters = 0;
};

}  // namespace moldau::node
