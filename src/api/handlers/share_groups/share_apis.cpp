// The registry's entries for the clients of share groups. As in Apache Kafka they are always listed, and refused while
// share.version is 0.

#include <moldau/share/settings.h>

#include "api_entry.h"
#include "share_handlers.h"

namespace moldau::api {
namespace {

template <class Request, auto handle>
void serve_if_enabled(Shell& shell, net::Request request, runtime::Handler<net::Response> done) {
    if (share::serves_share_groups(*shell.node.view(shell.shard).image))
        return serve<Request, handle>(shell, std::move(request), std::move(done));
    std::move(done)(refuse(request, {protocol::ErrorCode::unsupported_version,
                                     "Share groups are off. Turn them on with 'moldau cluster features upgrade "
                                     "share.version=2'."}));
}

template <class Request, auto handle>
ServedApi share_api() {
    return api(Request::api_key, serve_if_enabled<Request, handle>);
}

}  // namespace

std::vector<ServedApi> share_apis() {
    return {share_api<protocol::ShareGroupHeartbeatRequest, share_group_heartbeat>(),
            share_api<protocol::ShareGroupDescribeRequest, share_group_describe>(),
            share_api<protocol::ShareFetchRequest, share_fetch>(),
            share_api<protocol::ShareAcknowledgeRequest, share_acknowledge>(),
            share_api<protocol::DescribeShareGroupOffsetsRequest, describe_share_group_offsets>(),
            share_api<protocol::AlterShareGroupOffsetsRequest, alter_share_group_offsets>(),
            share_api<protocol::DeleteShareGroupOffsetsRequest, delete_share_group_offsets>()};
}

}  // namespace moldau::api
