#include <algorithm>

#include <moldau/metadata/directories.h>

namespace moldau::metadata {

Uuid directory_of(const Partition& partition, NodeId node) {
    const auto index =
        static_cast<std::size_t>(std::ranges::find(partition.replicas, node) - partition.replicas.begin());
    // Changes of the replicas name no directories below metadata.version 17, so there may be fewer of them.
    return index < partition.directories.size() ? partition.directories[index] : migrating_directory;
}

bool is_online(const BrokerRegistration& broker, const Uuid& directory) {
    if (is_unnamed(directory)) return true;
    if (directory == lost_directory) return false;
    // Registrations name no directories below metadata.version 17.
    return broker.log_dirs.empty() || std::ranges::count(broker.log_dirs, directory) > 0;
}

bool is_cordoned(const BrokerRegistration& broker) {
    if (!broker.cordoned_log_dirs || broker.log_dirs.empty()) return false;
    return std::ranges::all_of(broker.log_dirs, [&](const Uuid& directory) {
        return std::ranges::count(*broker.cordoned_log_dirs, directory) > 0;
    });
}

}  // namespace moldau::metadata
