#pragma once
// Tables in a directory, in the layout of Iceberg's Hadoop catalog (docs/internals/formats/tables.md). Several
// processes may share the directory.
//
// `root` is an absolute path. It is never created, because a lost mount must look neither empty nor writable: calls
// fail with Errc::invalid while it is missing. `disk` must outlive the results.

#include <memory>
#include <string>

#include <moldau/lake/catalog.h>
#include <moldau/lake/surroundings.h>

namespace moldau::runtime {
class Disk;
}

namespace moldau::lake {

/// Keeps each table in `root`/`name_space`/TABLE. Calls fail with Errc::invalid for a name that is no file name.
std::unique_ptr<Catalog> open_directory_catalog(runtime::Disk& disk, std::string root, std::string name_space,
                                                Surroundings surroundings);

/// Reaches the locations /path, file:/path and file:///path. Calls fail with Errc::denied unless that is below `root`.
std::shared_ptr<Files> local_files(runtime::Disk& disk, std::string root);

}  // namespace moldau::lake
