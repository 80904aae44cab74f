#pragma once
// What connects a node with its tiered storage, which is a later module because it is a client too.

#include <moldau/runtime/shard.h>

namespace moldau::protocol {
struct BackUpRecordsRequest;
struct BackUpRecordsResponse;
struct DescribeRemoteLogsResponse;
}  // namespace moldau::protocol

namespace moldau::node {

class RemotePort {
 public:
    virtual ~RemotePort() = default;
    /// Reports that the views may have changed. On the first shard.
    virtual void on_views() = 0;
    /// Requires: called on `home`.
    virtual runtime::Task<protocol::DescribeRemoteLogsResponse> describe(runtime::Shard& home) = 0;
    /// Requires: called on `home`.
    virtual runtime::Task<protocol::BackUpRecordsResponse> back_up(runtime::Shard& home,
                                                                   const protocol::BackUpRecordsRequest& request) = 0;
};

}  // namespace moldau::node
