#pragma once
// A disk that reads another one and keeps all changes in memory, so that recovery can run without altering a file.
// For one thread. Writes of bytes that a file already has take no memory.

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <moldau/runtime/disk.h>

namespace moldau::storage {

class DryRunDisk final : public runtime::Disk {
 public:
    /// `real` outlives this disk, which outlives its files.
    explicit DryRunDisk(runtime::Disk& real) : real_(real) {}

    /// Fails as the real disk does if an existing file may not be opened in that mode.
    Result<std::unique_ptr<runtime::File>> open(const std::string& path, runtime::OpenMode mode) override;
    Result<std::vector<runtime::DirectoryEntry>> list(const std::string& directory) override;
    Result<bool> exists(const std::string& path) override;
    Result<> create_directories(const std::string& path) override;
    /// Requires: `from` is no directory.
    Result<> rename(const std::string& from, const std::string& to) override;
    /// Requires: `path` is no directory.
    Result<> remove(const std::string& path) override;
    Result<> sync_directory(const std::string&) override { return {}; }
    /// Counts the changes as if all were on one file system. Writes never fail for lack of space.
    Result<runtime::DiskSpace> space(const std::string& directory) override;
    /// Locks nothing.
    Result<std::unique_ptr<runtime::DirectoryLock>> lock(const std::string& directory) override;
    void post_blocking(runtime::Work& work) override { work.run(); }

 private:
    struct Content;
    class File;

    /// Returns the content of an existing file. Errors: not_found; io.
    Result<std::shared_ptr<Content>> find(const std::string& path);

    runtime::Disk& real_;
    std::map<std::string, std::shared_ptr<Content>> files_;  ///< null: removed
    std::set<std::string> new_directories_;
    std::int64_t added_bytes_ = 0;
};

}  // namespace moldau::storage
