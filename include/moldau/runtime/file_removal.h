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

}  // namespace moldau::runtime
