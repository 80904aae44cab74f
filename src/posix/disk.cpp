#include <algorithm>
#include <cerrno>
#include <csignal>
#include <dirent.h>
#include <fcntl.h>
#include <filesystem>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <moldau/posix/descriptor.h>
#include <moldau/posix/disk.h>
#include <moldau/runtime/wakeup.h>

#include "io_pool.h"
#include "posix_file.h"
#include "system_error.h"

namespace moldau::posix {

using runtime::DirectoryEntry;
using runtime::OpenMode;
using DiskCall = runtime::DiskActivity::Call;

namespace {

// Files hold users' records, so other local users get no rights. The usual umask leaves 0640 and 0750. One that lets
// the group write keeps a directory usable for nodes that run as different users.
constexpr mode_t file_mode = 0640;
constexpr mode_t directory_mode = 0770;
/// syncfs also waits for what other programs have written, so it pays only for many files.
constexpr std::size_t min_paths_for_syncfs = 128;

int flags_of(OpenMode mode) {
    switch (mode) {
        case OpenMode::read:
            return O_RDONLY;
        case OpenMode::read_write:
            return O_RDWR;
        case OpenMode::create:
            return O_RDWR | O_CREAT;
        case OpenMode::create_new:
            return O_RDWR | O_CREAT | O_EXCL;
    }
    return O_RDONLY;
}

int open_file(const std::string& path, int flags) {
    // O_NONBLOCK: a FIFO in place of a file would have us wait for its other end; it means nothing to files.
    return uninterrupted([&] { return ::open(path.c_str(), flags | O_CLOEXEC | O_NONBLOCK, file_mode); });
}

/// Returns 0 or the error number. std::filesystem takes no mode for the directories on the way.
int make_directories(const std::filesystem::path& path) {
    const auto make = [&path] { return ::mkdir(path.c_str(), directory_mode) == 0 ? 0 : errno; };
    int error = make();
    if (error == ENOENT && path.has_parent_path() && path.has_relative_path()) {
        error = make_directories(path.parent_path());
        if (error == 0) error = make();
    }
    std::error_code ignored;
    if (error == 0 || std::filesystem::is_directory(path, ignored)) return 0;
    return error == EEXIST ? ENOTDIR : error;
}

/// A lock of the open file description. It conflicts with the process-wide record locks that the JVM takes, as they do
/// with it; but it is not lost when another descriptor of the file is closed, and it excludes this process too.
class PosixDirectoryLock final : public runtime::DirectoryLock {
 public:
    explicit PosixDirectoryLock(int descriptor) : descriptor_(descriptor) {}

 private:
    Descriptor descriptor_;
};

}  // namespace

PosixDisk::PosixDisk(DiskOptions options)
    : syncs_(std::make_unique<IoPool>("sync", options.sync_threads)),
      journals_(std::make_unique<IoPool>("journal", options.journal_threads)),
      write_backs_(std::make_unique<IoPool>("writeback", 1, IoPool::OnDemand{})),
      pool_(std::make_unique<IoPool>("io", options.io_threads)) {
    std::signal(SIGXFSZ, SIG_IGN);
}
PosixDisk::~PosixDisk() = default;

Result<std::unique_ptr<runtime::File>> PosixDisk::open(const std::string& path, OpenMode mode) {
    auto activity = activity_of(path);
    const DiskCall call(activity.get());
    const int descriptor = open_file(path, flags_of(mode));
    if (descriptor < 0) return system_failure(errno, "open", path);
    const Watched* watched = find_watched(path);
    return std::make_unique<PosixFile>(descriptor, path, PosixFile::Pools{*syncs_, *write_backs_}, activity,
                                       watched == nullptr ? nullptr : watched->priority);
}

Result<std::vector<DirectoryEntry>> PosixDisk::list(const std::string& directory) {
    const DiskCall call(activity_of(directory).get());
    const std::unique_ptr<DIR, int (*)(DIR*)> handle(::opendir(directory.c_str()),
                                                     [](DIR* dir) { return ::closedir(dir); });
    if (handle == nullptr) return system_failure(errno, "list", directory);
    std::vector<DirectoryEntry> entries;
    while (true) {
        errno = 0;
        const dirent* entry = ::readdir(handle.get());
        if (entry == nullptr && errno != 0) return system_failure(errno, "list", directory);
        if (entry == nullptr) break;
        const std::string name = entry->d_name;
        if (name == "." || name == "..") continue;
        struct stat status{};
        if (::fstatat(::dirfd(handle.get()), name.c_str(), &status, 0) != 0) {
            const bool leads_nowhere = errno == ENOENT || errno == ELOOP;
            if (!leads_nowhere) return system_failure(errno, "stat", runtime::join_path(directory, name));
            if (::fstatat(::dirfd(handle.get()), name.c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0)
                continue;  // removed meanwhile
            status.st_size = 0;
        }
        const bool is_directory = S_ISDIR(status.st_mode);
        entries.push_back(
            {.name = name,
             .is_directory = is_directory,
             .size = is_directory ? 0 : static_cast<std::uint64_t>(status.st_size),
             .modified_at = Timestamp(status.st_mtim.tv_sec * 1000 + status.st_mtim.tv_nsec / 1'000'000)});
    }
    std::ranges::sort(entries, {}, &DirectoryEntry::name);
    return entries;
}

Result<bool> PosixDisk::exists(const std::string& path) {
    const DiskCall call(activity_of(path).get());
    struct stat status{};
    if (::stat(path.c_str(), &status) == 0) return true;
    if (errno == ENOENT || errno == ENOTDIR) return false;
    return system_failure(errno, "stat", path);
}

Result<bool> PosixDisk::is_link(const std::string& path) {
    struct stat status{};
    if (::lstat(path.c_str(), &status) != 0) return system_failure(errno, "stat", path);
    return S_ISLNK(status.st_mode);
}

Result<> PosixDisk::create_directories(const std::string& path) {
    const DiskCall call(activity_of(path).get());
    if (const int error = make_directories(path); error != 0) return system_failure(error, "create directory", path);
    return {};
}

Result<> PosixDisk::rename(const std::string& from, const std::string& to) {
    const DiskCall call(activity_of(to).get());
    if (uninterrupted([&] { return ::rename(from.c_str(), to.c_str()); }) != 0)
        return system_failure(errno, "rename", fmt::format("{} to {}", from, to));
    return {};
}

// A link is exclusive on NFS too, which lacks RENAME_NOREPLACE.
Result<> PosixDisk::rename_exclusively(const std::string& from, const std::string& to) {
    {
        const DiskCall call(activity_of(to).get());
        if (uninterrupted([&] { return ::link(from.c_str(), to.c_str()); }) != 0)
            return system_failure(errno, "link", fmt::format("{} to {}", from, to));
    }
    static_cast<void>(remove(from));
    return {};
}

Result<> PosixDisk::remove(const std::string& path) {
    const DiskCall call(activity_of(path).get());
    if (uninterrupted([&] { return ::remove(path.c_str()); }) != 0) return system_failure(errno, "remove", path);
    return {};
}

Result<> PosixDisk::sync_directory(const std::string& directory) {
    const DiskCall call(activity_of(directory).get());
    const Descriptor descriptor(open_file(directory, O_RDONLY | O_DIRECTORY));
    if (descriptor.get() < 0) return system_failure(errno, "open", directory);
    if (uninterrupted([&] { return ::fsync(descriptor.get()); }) != 0) return sync_failure(errno, "fsync", directory);
    return {};
}

Result<> PosixDisk::sync_together(const std::string& root, std::span<const std::string> files,
                                  std::span<const std::string> directories) {
    if (files.size() + directories.size() < min_paths_for_syncfs) return Disk::sync_together(root, files, directories);
    const DiskCall call(activity_of(root).get());
    const Descriptor descriptor(open_file(root, O_RDONLY | O_DIRECTORY));
    if (descriptor.get() < 0) return system_failure(errno, "open", root);
    // The failure may be that of another program's file. Our own files tell.
    if (::syncfs(descriptor.get()) != 0) return Disk::sync_together(root, files, directories);
    // Some file systems flush the device's cache only in fsync.
    return sync_directory(root);
}

Result<runtime::DiskSpace> PosixDisk::space(const std::string& directory) {
    const DiskCall call(activity_of(directory).get());
    struct statvfs status{};
    if (::statvfs(directory.c_str(), &status) != 0) return system_failure(errno, "statvfs", directory);
    const std::uint64_t unit_bytes = status.f_frsize;
    return runtime::DiskSpace{status.f_bavail * unit_bytes, status.f_blocks * unit_bytes};
}

Result<std::unique_ptr<runtime::DirectoryLock>> PosixDisk::lock(const std::string& directory) {
    const std::string path = runtime::join_path(directory, ".lock");
    Descriptor descriptor(open_file(path, O_RDWR | O_CREAT));
    if (descriptor.get() < 0) return system_failure(errno, "open", path);
    struct flock whole_file{};
    whole_file.l_type = F_WRLCK;
    whole_file.l_whence = SEEK_SET;
    if (::fcntl(descriptor.get(), F_OFD_SETLK, &whole_file) == 0)
        return std::make_unique<PosixDirectoryLock>(descriptor.release());
    if (errno == EAGAIN || errno == EACCES)
        return fail(Errc::exists,
                    fmt::format("{} is locked: another process uses this directory; stop it first", path));
    return system_failure(errno, "lock", path);
}

void PosixDisk::watch(const std::string& directory, const std::shared_ptr<runtime::DiskActivity>& activity) {
    watched_.push_back({directory, activity, std::make_shared<JournalPriority>()});
    std::ranges::sort(watched_, std::greater<>(), [](const Watched& each) { return each.directory.size(); });
}

const PosixDisk::Watched* PosixDisk::find_watched(const std::string& path) const {
    for (const Watched& each : watched_) {
        const std::string& directory = each.directory;
        if (path.starts_with(directory) &&
            (path.size() == directory.size() || directory.ends_with('/') || path[directory.size()] == '/'))
            return &each;
    }
    return nullptr;
}

std::shared_ptr<runtime::DiskActivity> PosixDisk::activity_of(const std::string& path) const {
    const Watched* watched = find_watched(path);
    return watched == nullptr ? nullptr : watched->activity;
}

void PosixDisk::post_blocking(runtime::Work& work) {
    pool_->post(work);
}

void PosixDisk::post_journal_write(runtime::Work& work) {
    journals_->post(work);
}

void PosixDisk::pause_journal_write(runtime::Wakeup& wakeup, runtime::Duration limit) {
    wakeup.wait_for(limit);
}

void PosixDisk::post_sync(runtime::Work& work) {
    syncs_->post(work);
}

}  // namespace moldau::posix
