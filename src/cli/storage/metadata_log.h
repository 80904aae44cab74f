#pragma once
// The metadata of a log directory, read without changing anything there. Waits for the disk.

#include <cstdint>
#include <string>

#include <moldau/base/result.h>
#include <moldau/metadata/image.h>
#include <moldau/raft/voter_set.h>
#include <moldau/runtime/disk.h>

namespace moldau::cli {

struct StoredMetadata {
    metadata::Image image;
    bool has_run = false;             ///< otherwise `image` is what the directory was formatted with
    std::int16_t formatted_with = 0;  ///< metadata.version of bootstrap.checkpoint; 0 without that file
    raft::VoterSet voters;            ///< empty if they are static or not known yet
    Offset snapshot_end{0};           ///< of the newest whole snapshot
    Offset intact_end{0};             ///< of the snapshot and the intact batches after it
};

/// Reads the newest whole snapshot and the log behind it, up to where it ends or is damaged. Errors: io; corrupt,
/// naming the file.
Result<StoredMetadata> read_stored_metadata(runtime::Disk& disk, const std::string& directory);

}  // namespace moldau::cli
