#pragma once
// The directories of a node, from log.dirs and metadata.log.dir: formats, opens and closes them, and recognises a
// volume that is new, lost or restored (ADR 0011). Owned by the node, on the first shard.

#include <optional>
#include <span>
#include <string>
#include <vector>

#include <moldau/node/node.h>

#include "controller/control.h"
#include "directory_format.h"
#include "partitions/node_directory.h"

namespace moldau::node {

/// Returns whether the configuration names a controller beside this node.
bool has_other_controllers(const NodeOptions& options);

/// Records that the next start must find the metadata log's records before `committed`.
void note_metadata_log(storage::Checkpoints& checkpoints, Offset committed);

class Volumes {
 public:
    Volumes(const runtime::World& world, const NodeOptions& options)
        : world_(world), shard_(world.shard(0)), options_(options) {}

    // In this order.

    /// Locks the directories, and checks that they belong together. Skips failed ones that the node can do without.
    runtime::Task<Result<>> open();
    /// Marks the directories as in use, replays their journals and acts on the operator's markers. Requires: `control`
    /// is open, and not started.
    runtime::Task<Result<>> begin_writing(Control& control);
    /// Ends the recovery of lost or restored volumes. Requires: their replicas were given up.
    runtime::Task<Result<>> remove_stale_markers();
    /// Returns whether all directories that work are marked as clean now. `checkpoints`: of each open directory.
    runtime::Task<bool> close(std::vector<std::optional<storage::Checkpoints>> checkpoints, Offset metadata_end,
                              BrokerEpoch epoch);

    /// Returns the directories. None is added or removed after begin_writing().
    NodeDirectories& directories() { return directories_; }
    /// Returns the directory of the metadata log; null until it is open.
    storage::LogDirectory* metadata_directory() { return metadata_directory_; }
    const std::string& cluster_id() const { return cluster_id_; }
    Control::Declarations declarations() const { return declarations_; }
    bool has_stale_replicas() const;
    /// Returns the epoch of the last registration if all directories were closed cleanly in it.
    BrokerEpoch clean_broker_epoch() const;
    std::vector<Uuid> replica_directory_ids() const;
    /// Returns the ids of the directories that cordoned.log.dirs names.
    std::vector<Uuid> cordoned_ids(const metadata::Image& image) const;
    /// Returns a working directory that has no room for the records of clients, or null.
    const NodeDirectory* find_full() const;

 private:
    /// Formats the empty directories of a node without a configuration file. Waits for the disk.
    Result<> format_directories(std::span<const DirectoryIdentity> identities);
    /// Calls LogDirectory::begin_writing() for each. Waits for the disk.
    Result<> mark_in_use();
    /// Records a directory that the node starts without; returns `error` if it cannot.
    Result<> skip_directory(const std::string& path, const Error& error);

    // Markers: volume_adoption.cpp. These wait for the disk.
    /// Reads the markers of the metadata log's directory.
    Result<> inspect_volume();
    /// Turns the operator's markers, or an empty directory, into durable state.
    Result<> adopt_volume(Control& control);
    Result<> adopt_replicas(NodeDirectory& directory, const Control& control);

    runtime::World world_;
    runtime::Shard& shard_;
    const NodeOptions& options_;
    std::string cluster_id_;
    NodeDirectories directories_;
    storage::LogDirectory* metadata_directory_ = nullptr;  ///< among them
    Control::Declarations declarations_;
};

}  // namespace moldau::node
