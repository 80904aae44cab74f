#pragma once
// Decides in which log directory a replica belongs, on a broker with several (ADR 0014). Pure.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include <moldau/metadata/image.h>

namespace moldau::metadata {

struct DirectoryState {
    Uuid id;
    bool takes_replicas = true;  ///< false for a separate metadata.log.dir
    bool is_online = true;
    bool is_avoided = false;  ///< cordoned or full
    std::size_t replicas = 0;
};

/// A replica that has no directory yet in this process run. Directories are named by their index.
struct UnplacedReplica {
    Uuid recorded;                           ///< its directory in the metadata
    std::vector<std::size_t> found_in{};     ///< the directories that have its files
    std::optional<std::size_t> preferred{};  ///< by AlterReplicaLogDirs
    bool has_moved_away = false;             ///< from the recorded directory
    bool has_leader = true;
    bool is_leader = false;
    bool has_successor = false;  ///< another replica is eligible, or the last known leader
};

struct ReplicaPlacement {
    enum class Action : std::uint8_t {
        open,      ///< in `directory`, which creates it if it is not there
        assign,    ///< the same, once the controller has recorded `directory`
        give_up,   ///< its files are gone: it must leave the in-sync and eligible sets first
        wait,      ///< its files may come back
        conflict,  ///< several directories have it, and the metadata names none of them
    };
    Action action;
    std::size_t directory = 0;
    bool operator==(const ReplicaPlacement&) const = default;
};

/// Returns whether the metadata's entry `recorded` allows for a replica in `directory`. Otherwise a copy there counts
/// only if it has records.
bool may_be_recorded_in(const Uuid& recorded, const Uuid& directory);

/// `has_unreadable`: some directory of log.dirs could not be read at the start.
ReplicaPlacement place_replica(const UnplacedReplica& replica, std::span<const DirectoryState> directories,
                               bool has_unreadable);

/// Returns whether the broker `self` should report that its replica is in `actual`.
/// `is_open`: the replica works. `has_several`: log.dirs has more than one entry.
bool should_report_directory(const Partition& partition, NodeId self, const DirectoryState& actual, bool is_open,
                             bool has_several);

}  // namespace moldau::metadata
