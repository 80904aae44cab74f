#pragma once
// The log directories of replicas, as the metadata records them (KIP-858). Pure.

#include <moldau/metadata/image.h>

namespace moldau::metadata {

inline constexpr std::int16_t metadata_version_with_directories = 17;  // 3.7-IV2
inline constexpr std::int16_t metadata_version_with_cordoning = 30;    // 4.3-IV0

/// Returns the log directory of the replica on `node`; `migrating_directory` if it is not known.
Uuid directory_of(const Partition& partition, NodeId node);

/// Returns whether the id stands for a directory that the broker has yet to name.
inline bool is_unnamed(const Uuid& directory) {
    return directory == unassigned_directory || directory == migrating_directory;
}

/// Returns whether the id stands for a replica that its broker has given up.
inline bool is_given_up(const Uuid& directory) {
    return directory == lost_directory || directory == replaced_directory;
}

/// Returns whether a replica in this directory can be read and written. As in Kafka, a directory that is not known yet
/// counts as online.
bool is_online(const BrokerRegistration& broker, const Uuid& directory);

/// Returns whether the broker takes no new replicas, because all of its log directories are cordoned.
bool is_cordoned(const BrokerRegistration& broker);

}  // namespace moldau::metadata
