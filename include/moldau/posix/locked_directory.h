#pragma once
// Directories that belong to a running process. The system releases their locks however that process ends.

#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/posix/descriptor.h>

namespace moldau::posix {

class LockedDirectory {
 public:
    /// Creates the directory if it is missing. Errors: would_block if another process has it; those of the disk.
    static Result<LockedDirectory> lock(const std::string& path);
    /// Creates a directory in $TMPDIR that only this user can enter. Its name is `prefix` and 20 random hex digits.
    static Result<LockedDirectory> create_temporary(std::string_view prefix);

    /// Returns the absolute path.
    const std::string& path() const { return path_; }

 private:
    LockedDirectory(Descriptor lock, std::string path) : lock_(std::move(lock)), path_(std::move(path)) {}

    Descriptor lock_;
    std::string path_;
};

/// Returns whether create_temporary() gives such names.
bool is_temporary_name(std::string_view name, std::string_view prefix);

/// Returns the paths of this user's temporary directories with this prefix.
std::vector<std::string> list_temporary_directories(std::string_view prefix);

/// Removes those of them whose process has ended.
void remove_abandoned_directories(std::string_view prefix);

}  // namespace moldau::posix
