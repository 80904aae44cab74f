#pragma once
// Steps that the files below a root and the catalog in that root share.

#include <optional>
#include <string>

#include <moldau/runtime/disk.h>

namespace moldau::lake {

/// Returns the absolute path of a local location, without repeated or final slashes. `nullopt` for other locations,
/// and for those with a part "." or "..".
std::optional<std::string> local_path(std::string_view location);

/// Errc::invalid if the root is missing or is no plain absolute path.
Result<> check_root(runtime::Disk& disk, const std::string& root);

/// Creates `directory`, and makes the names of all directories between the root and it durable.
/// Requires: it is `root` or below it, and both are results of local_path().
Result<> create_directories_durably(runtime::Disk& disk, const std::string& root, const std::string& directory);

}  // namespace moldau::lake
