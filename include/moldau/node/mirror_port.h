#pragma once
// What connects a node with its mirrors, which are a later module because they are clients too.

#include <memory>
#include <string>

#include <moldau/replication/partition.h>

namespace moldau::protocol {
struct DescribeMirrorsRequest;
struct DescribeMirrorsResponse;
}  // namespace moldau::protocol

namespace moldau::node {

class MirrorPort {
 public:
    virtual ~MirrorPort() = default;
    /// Reports that the views may have changed. On the first shard.
    virtual void on_views() = 0;
    /// Requires: called on `home`.
    virtual runtime::Task<protocol::DescribeMirrorsResponse> describe(
        runtime::Shard& home, const protocol::DescribeMirrorsRequest& request) = 0;
};

/// Records from `end` on are to be removed from a copy that this node leads in `epoch`.
struct MirrorTruncation {
    std::shared_ptr<replication::Partition> partition;
    LeaderEpoch epoch;
    Offset end;
    std::string reason;  ///< for the log
};

}  // namespace moldau::node
