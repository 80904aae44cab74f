#pragma once
// The rights that mirrors need. AlterConfigs would be too weak, because a mirror reads its source with the broker's
// login and may write ACLs.

#include <algorithm>
#include <string_view>

#include <moldau/metadata/mirrors.h>

#include "handlers.h"

namespace moldau::api {

inline constexpr std::string_view mirrors_need_alter = "The settings moldau.mirror.* need Alter on the cluster.";

inline bool may_manage_mirrors(const Call& call) {
    return call.allows(Operation::alter, ResourceType::cluster, cluster_resource);
}

bool may_set_mirror_keys(const Call& call, const auto& configs) {
    const auto is_of_mirrors = [](const auto& config) { return metadata::is_mirror_key(config.name.view()); };
    return std::ranges::none_of(configs, is_of_mirrors) || may_manage_mirrors(call);
}

/// Returns whether the client calls itself a mirror. That gives it no right.
inline bool is_of_mirror(const Call& call) {
    return call.request.client_id == metadata::mirror_client_id;
}

/// Serves the actions for saved tails. The caller has checked the right on the cluster.
runtime::Task<protocol::DescribeMirrorsResponse> serve_saved_tails(Call& call,
                                                                   const protocol::DescribeMirrorsRequest& request);

Answer<protocol::DescribeMirrorsResponse> describe_mirrors(Call& call, protocol::DescribeMirrorsRequest& request);

}  // namespace moldau::api
