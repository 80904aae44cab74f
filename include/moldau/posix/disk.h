#pragma once
// The real file system. Owned by main; used from every shard. Three pools of threads run what may wait for a device:
// journals, other syncs, and the rest; all but the first thread of each are started when there is something for them to
// do.

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <moldau/runtime/disk.h>

namespace moldau::posix {

class IoPool;
class JournalPriority;

struct DiskOptions {
    /// How many syncs run at once. Files that are synced in parallel gain up to about eight.
    unsigned sync_threads = 8;
    /// How many other waits for devices do.
    unsigned io_threads = 8;
    /// Each log directory's journal uses one at a time.
    unsigned journal_threads = 64;
};

/// Destroy it after Shards::join() and before the Shards: what its pool still holds is dropped then.
class PosixDisk final : public runtime::Disk {
 public:
    /// Ignores SIGXFSZ in this process: a file that reaches a limit (ulimit -f) fails its write with Errc::no_space.
    explicit PosixDisk(DiskOptions options = {});
    ~PosixDisk() override;

    Result<std::unique_ptr<runtime::File>> open(const std::string& path, runtime::OpenMode mode) override;
    Result<std::vector<runtime::DirectoryEntry>> list(const std::string& directory) override;
    Result<bool> exists(const std::string& path) override;
    Result<bool> is_link(const std::string& path) override;
    Result<> create_directories(const std::string& path) override;
    Result<> rename(const std::string& from, const std::string& to) override;
    Result<> rename_exclusively(const std::string& from, const std::string& to) override;
    Result<> remove(const std::string& path) override;
    Result<> sync_directory(const std::string& directory) override;
    Result<> sync_together(const std::string& root, std::span<const std::string> files,
                           std::span<const std::string> directories) override;
    Result<runtime::DiskSpace> space(const std::string& directory) override;
    Result<std::unique_ptr<runtime::DirectoryLock>> lock(const std::string& directory) override;
    void watch(const std::string& directory, const std::shared_ptr<runtime::DiskActivity>& activity) override;
    void post_blocking(runtime::Work& work) override;
    void post_sync(runtime::Work& work) override;
    void post_journal_write(runtime::Work& work) override;
    void pause_journal_write(runtime::Wakeup& wakeup, runtime::Duration limit) override;

 private:
    struct Watched {
        std::string directory;
        std::shared_ptr<runtime::DiskActivity> activity;
        std::shared_ptr<JournalPriority> priority;
    };

    /// Returns the innermost watched directory that holds `path`; null if there is none.
    const Watched* find_watched(const std::string& path) const;
    std::shared_ptr<runtime::DiskActivity> activity_of(const std::string& path) const;

    std::vector<Watched> watched_;  // longer paths first
    std::unique_ptr<IoPool> syncs_;
    std::unique_ptr<IoPool> journals_;
    std::unique_ptr<IoPool> write_backs_;
    std::unique_ptr<IoPool> pool_;
};

}  // namespace moldau::posix
