// DescribeMirrors, version 0: Moldau's own. A report needs Describe on the cluster, and contacting the source Alter.

#include <moldau/protocol/messages/describe_mirrors.h>
#include <moldau/protocol/mirror_codes.h>

#include "mirror_rules.h"

namespace moldau::api {

Answer<protocol::DescribeMirrorsResponse> describe_mirrors(Call& call, protocol::DescribeMirrorsRequest& request) {
    using enum protocol::MirrorAction;
    const auto action = static_cast<protocol::MirrorAction>(request.action);
    const bool is_report = action == report || action == list_tails;
    protocol::DescribeMirrorsResponse response;
    if (!call.allows(is_report ? Operation::describe : Operation::alter, ResourceType::cluster, cluster_resource)) {
        response.error_code = protocol::ErrorCode::cluster_authorization_failed;
        co_return response;
    }
    if (action == list_tails || action == read_tail || action == discard_tail)
        co_return co_await serve_saved_tails(call, request);
    node::MirrorPort* mirrors = call.shell.node.mirrors();
    if (mirrors == nullptr) co_return response;
    co_return co_await mirrors->describe(call.shard(), request);
}

}  // namespace moldau::api
