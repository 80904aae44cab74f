#include "replicas.h"

#include <algorithm>

#include <moldau/base/assert.h>

#include "placement.h"

namespace moldau::controller {

using metadata::Partition;

namespace {

std::size_t position_of(const Partition& partition, NodeId node) {
    return static_cast<std::size_t>(std::ranges::find(partition.replicas, node) - partition.replicas.begin());
}

}  // namespace

bool contains(const std::vector<NodeId>& nodes, NodeId node) {
    return std::ranges::count(nodes, node) > 0;
}

bool contains_all(const std::vector<NodeId>& nodes, const std::vector<NodeId>& others) {
    return std::ranges::all_of(others, [&](NodeId node) { return contains(nodes, node); });
}

std::vector<NodeId> without(std::vector<NodeId> nodes, const std::vector<NodeId>& removed) {
    std::erase_if(nodes, [&](NodeId node) { return contains(removed, node); });
    return nodes;
}

void set_directory(Partition& partition, NodeId node, const Uuid& directory) {
    const std::size_t index = position_of(partition, node);
    MOLDAU_ASSERT(index < partition.replicas.size());
    partition.directories.resize(partition.replicas.size(), metadata::migrating_directory);
    partition.directories[index] = directory;
}

void move_to_present_directory(const metadata::Image& image, Partition& partition, NodeId node) {
    const metadata::BrokerRegistration* broker = image.find_broker(node);
    if (broker == nullptr || broker->log_dirs.size() != 1 || is_online(*broker, directory_of(partition, node))) return;
    set_directory(partition, node, broker->log_dirs.front());
}

void set_replicas(const metadata::Image& image, Partition& partition, std::vector<NodeId> replicas) {
    std::vector<Uuid> directories;
    for (const NodeId node : replicas) {
        directories.push_back(contains(partition.replicas, node) ? directory_of(partition, node)
                                                                 : directory_of_new_replica(image, node));
    }
    partition.replicas = std::move(replicas);
    partition.directories = std::move(directories);
}

}  // namespace moldau::controller
