#pragma once
// The snapshots in the metadata log's directory, as files. All of it waits for the device; the raft driver runs it on
// the I/O pool, or before its shard turns.

#include <optional>
#include <string>
#include <vector>

#include <moldau/base/bytes.h>
#include <moldau/base/result.h>
#include <moldau/node/raft_driver.h>
#include <moldau/raft/snapshot.h>
#include <moldau/runtime/disk.h>

namespace moldau::node {

struct LoadedSnapshot {
    raft::SnapshotId id;
    raft::SnapshotHeader header;
    Bytes content;  ///< whole and checked
};

using raft::walk_snapshot;

/// Finished snapshots, oldest first. What was left half written is removed.
Result<std::vector<raft::SnapshotId>> list_snapshots(runtime::Disk& disk, const std::string& directory);

struct NewestSnapshot {
    std::optional<LoadedSnapshot> whole;
    std::vector<std::string> damaged;  ///< paths of later ones, passed over
};

/// The newest that is whole, if any is. Damaged ones are logged.
Result<NewestSnapshot> load_newest_snapshot(runtime::Disk& disk, const std::string& directory);

/// So that they do not count among those that are kept: whole ones would go before them. For a log that opens without
/// them.
Result<> put_aside(runtime::Disk& disk, const std::vector<std::string>& damaged);

/// Writes a snapshot so that its name is there only when all of it is durable.
Result<> write_snapshot(runtime::Disk& disk, const std::string& directory, raft::SnapshotId id, ByteView content);

/// Removes those before the one before the newest: the newest may turn out to be damaged. Returns the oldest kept.
Result<std::optional<raft::SnapshotId>> remove_old_snapshots(runtime::Disk& disk, const std::string& directory);

/// What the core is to know of the snapshots, for a log that starts at `log_start`. That of the formatting is left out.
Result<raft::StoredSnapshots> stored_snapshots(runtime::Disk& disk, const std::string& directory, Offset log_start);

/// Gives the listener the batches of a snapshot, but not its end. Errors: corrupt; the listener's.
Result<> give_snapshot(const LoadedSnapshot& snapshot, MetadataListener& listener);

// A leader's snapshot replaces a log that has fallen behind, or went another way. A file says so until the log is
// empty: after a crash in between, the old records must not follow the snapshot
// (docs/internals/formats/checkpoints.md).

/// Before the snapshot is written.
Result<> begin_replacement(runtime::Disk& disk, const std::string& directory, raft::SnapshotId id);
/// At a start, before the log is opened: removes the log if `newest`, the newest snapshot, is to replace it.
Result<> finish_replacement(runtime::Disk& disk, const std::string& directory, raft::SnapshotId newest);
Result<> end_replacement(runtime::Disk& disk, const std::string& directory);

}  // namespace moldau::node
