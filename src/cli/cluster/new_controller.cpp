#include "cluster/new_controller.h"

#include <fmt/format.h>

#include <moldau/storage/meta_properties.h>

#include "storage/node_properties.h"

namespace moldau::cli {

Outcome<NewController> read_new_controller(Environment& environment, const std::string& config) {
    MOLDAU_TRY(node, load_node_properties(environment, config));
    if (!node.is_controller)
        return failed(FailureKind::other,
                      fmt::format("{}: process.roles does not make node {} a controller", config, node.node_id));
    if (node.has_static_voters)
        return failed(FailureKind::other,
                      fmt::format("{}: controller.quorum.voters is set. Once kraft.version is 1, replace it by "
                                  "controller.quorum.bootstrap.servers and restart the node",
                                  config));
    const auto meta = storage::read_meta_properties(environment.disk(), node.metadata_dir);
    if (!meta) return std::unexpected(failure_of(meta.error()));
    if (!*meta || !(*meta)->directory_id)
        return failed(FailureKind::not_found,
                      fmt::format("{} is not formatted. Run 'moldau storage format --no-initial-controllers' on this "
                                  "machine and start the node, then add it",
                                  node.metadata_dir));
    if ((*meta)->node_id != node.node_id)
        return failed(FailureKind::other, fmt::format("{} belongs to node {}, but {} has node.id={}", node.metadata_dir,
                                                      (*meta)->node_id, config, node.node_id));
    return NewController{.cluster_id = (*meta)->cluster_id,
                         .node = node.node_id,
                         .directory_id = *(*meta)->directory_id,
                         .listeners = std::move(node.controller_endpoints)};
}

}  // namespace moldau::cli
