#pragma once
// The file by which brokers recognize a directory for tables. All calls wait for the device.

#include <memory>
#include <string>

#include <moldau/base/uuid.h>
#include <moldau/lake/catalog.h>

namespace moldau::runtime {
class Disk;
}

namespace moldau::lake {

/// Returns the marker, which the first broker creates. Brokers with the same marker share the directory.
Result<std::string> mark_directory(runtime::Disk& disk, const std::string& directory, const Uuid& new_marker);

/// Lets each call of the catalog and of its files fail with Errc::invalid unless the directory has the marker before
/// and after it. The mount point of an unmounted share looks empty and takes files, which the share then lacks.
/// `disk` must outlive the result.
std::unique_ptr<Catalog> require_marker(std::unique_ptr<Catalog> catalog, runtime::Disk& disk, std::string directory,
                                        std::string marker);

/// Returns local_files() with the same check, for a catalog elsewhere. The first call that finds `root` marks it.
std::shared_ptr<Files> marked_local_files(runtime::Disk& disk, const std::string& root, const Uuid& new_marker);

}  // namespace moldau::lake
