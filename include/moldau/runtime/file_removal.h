#pragma once
// Removal of a file that may be gone already.

#include <string>

#include <moldau/runtime/disk.h>

namespace moldau::runtime {

/// Removes the file; a missing one is no error. Does not sync its directory.
inline Result<> remove_if_exists(Disk& disk, const std::string& path) {
    Result<> removed = disk.remove(path);
    if (!removed && removed.error().code == Errc::not_found) return {};
    return removed;
}

/// The same for a shard. The name is gone at once, but the I/O pool frees the blocks, which may wait for the device.
inline Result<> remove_without_waiting(Disk& disk, const std::string& path) {
    auto file = disk.open(path, OpenMode::read);
    Result<> removed = remove_if_exists(disk, path);
    // Among the syncs: checkpoints remove files, and so cannot pile up descriptors while that queue is stuck.
    if (file) post_sync(disk, [last_use = *std::move(file)] { static_cast<void>(last_use); });
    return removed;
}

}  // namespace moldau::runtime
