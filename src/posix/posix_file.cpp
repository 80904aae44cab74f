#include "posix_file.h"

#include <array>
#include <cerrno>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <moldau/base/byte_parts.h>
#include <moldau/base/log.h>
#include <moldau/posix/descriptor.h>

#include "system_error.h"

namespace moldau::posix {

namespace {

constexpr std::size_t max_buffers_a_call = 64;

/// The parts of one pwritev: `parts` from byte `skip` of the first on. Returns how many vectors were filled.
std::size_t fill_vectors(std::span<const ByteView> parts, std::size_t skip, std::span<iovec> vectors) {
    std::size_t count = 0;
    for (const ByteView part : parts) {
        if (count == vectors.size()) break;
        const ByteView rest = part.subspan(skip);
        skip = 0;
        vectors[count++] = {const_cast<std::uint8_t*>(rest.data()), rest.size()};
    }
    return count;
}

}  // namespace

/// The range that waits for the pool's thread. That thread keeps the descriptor open only while it uses it.
struct PosixFile::WriteBack {
    explicit WriteBack(int owned) : descriptor(owned) {}

    void run() {
        is_queued = false;
        const std::uint64_t to = end;
        const std::uint64_t from = std::min(begin.exchange(to), to);
        // Only a hint: where it fails, the sync that follows does the work, and reports.
        if (from < to)
            ::sync_file_range(descriptor.get(), static_cast<off64_t>(from), static_cast<off64_t>(to - from),
                              SYNC_FILE_RANGE_WRITE);
    }

    const Descriptor descriptor;
    std::atomic<std::uint64_t> begin = UINT64_MAX;
    std::atomic<std::uint64_t> end = 0;
    std::atomic<bool> is_queued = false;
};

PosixFile::~PosixFile() {
    const auto call = begin_call();
    if (!std::exchange(write_back_, nullptr)) ::close(descriptor_);
}

Result<> PosixFile::write_at(std::span<const ByteView> parts, std::uint64_t position) {
    const auto call = begin_call();
    if (!is_direct_) return write_parts(parts, position);
    const auto begin = JournalPriority::Clock::now();
    const std::size_t total_bytes = size_of_parts(parts);
    for (std::size_t done = 0; done < total_bytes;) {
        const ByteView piece[] = {direct_buffer_.fill(parts, done, total_bytes)};
        MOLDAU_CHECK(write_parts(piece, position + done));
        done += piece[0].size();
    }
    if (priority_) priority_->on_write(total_bytes, begin, JournalPriority::Clock::now());
    return {};
}

void PosixFile::yield_to_journal(std::size_t size) const {
    if (!priority_ || !IoPool::is_pool_thread()) return;
    const auto asked_at = JournalPriority::Clock::now();
    while (priority_->delays_read(size, asked_at, JournalPriority::Clock::now()))
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
}

bool PosixFile::set_direct(bool is_direct) {
    const int flags = ::fcntl(descriptor_, F_GETFL);
    if (flags < 0 || ::fcntl(descriptor_, F_SETFL, is_direct ? flags | O_DIRECT : flags & ~O_DIRECT) != 0) return false;
    is_direct_ = is_direct;
    return true;
}

bool PosixFile::bypass_cache() {
    return set_direct(true);
}

// File systems that copy on write accept the call too, and may still find no room later.
bool PosixFile::reserve(std::uint64_t position, std::uint64_t size) {
    const auto call = begin_call();
    struct statfs system{};
    if (::fstatfs(descriptor_, &system) != 0) return false;
    if (system.f_type != EXT4_SUPER_MAGIC && system.f_type != XFS_SUPER_MAGIC && system.f_type != TMPFS_MAGIC)
        return false;
    return uninterrupted([&] {
               return ::fallocate(descriptor_, FALLOC_FL_KEEP_SIZE, static_cast<off_t>(position),
                                  static_cast<off_t>(size));
           }) == 0;
}

Result<> PosixFile::write_parts(std::span<const ByteView> parts, std::uint64_t position) {
    std::size_t skip = 0;  // bytes of the first part that are written
    while (true) {
        while (!parts.empty() && skip == parts.front().size()) {
            parts = parts.subspan(1);
            skip = 0;
        }
        if (parts.empty()) return {};
        iovec vectors[max_buffers_a_call];
        const std::size_t count = fill_vectors(parts, skip, vectors);
        const ssize_t written = uninterrupted(
            [&] { return ::pwritev(descriptor_, vectors, static_cast<int>(count), static_cast<off_t>(position)); });
        if (written < 0 && errno == EINVAL && is_direct_ && set_direct(false)) {
            log::info("{}: the file system rejects a direct write, so writes pass through the page cache", path_);
            continue;
        }
        if (written < 0) return system_failure(errno, "write", path_);
        // A full disk gives a short write first and its error at the next call.
        if (written == 0) return system_failure(EIO, "write", path_);
        position += static_cast<std::uint64_t>(written);
        for (auto left = static_cast<std::size_t>(written); left > 0;) {
            const std::size_t step = std::min(left, parts.front().size() - skip);
            left -= step;
            skip += step;
            if (skip == parts.front().size()) {
                parts = parts.subspan(1);
                skip = 0;
            }
        }
    }
}

Result<std::size_t> PosixFile::read_at(MutableBytes into, std::uint64_t position) const {
    yield_to_journal(into.size());
    const auto call = begin_call();
    std::size_t done = 0;
    while (done < into.size()) {
        const ssize_t count = uninterrupted([&] {
            return ::pread(descriptor_, into.data() + done, into.size() - done, static_cast<off_t>(position + done));
        });
        if (count < 0) return system_failure(errno, "read", path_);
        if (count == 0) break;
        done += static_cast<std::size_t>(count);
    }
    return done;
}

Result<std::size_t> PosixFile::try_read_at(MutableBytes into, std::uint64_t position) const {
    if (reads_cannot_try_.load(std::memory_order_relaxed)) return system_failure(EAGAIN, "read", path_);
    const iovec vector{into.data(), into.size()};
    const ssize_t count =
        uninterrupted([&] { return ::preadv2(descriptor_, &vector, 1, static_cast<off_t>(position), RWF_NOWAIT); });
    if (count >= 0) return static_cast<std::size_t>(count);
    if (errno == EOPNOTSUPP) {
        reads_cannot_try_.store(true, std::memory_order_relaxed);
        return system_failure(EAGAIN, "read", path_);
    }
    return system_failure(errno, "read", path_);
}

Result<> PosixFile::load(std::uint64_t position, std::uint64_t size) const {
    // Reading in order costs less processor time than POSIX_FADV_WILLNEED, in spite of the copy: the system's own
    // readahead fills the page cache in larger units.
    std::array<std::uint8_t, 64 * 1024> ignored;
    for (std::uint64_t done = 0; done < size;) {
        const auto wanted = static_cast<std::size_t>(std::min<std::uint64_t>(ignored.size(), size - done));
        MOLDAU_TRY(read, read_at(MutableBytes(ignored).first(wanted), position + done));
        if (read == 0) break;
        done += read;
    }
    return {};
}

Result<> PosixFile::truncate(std::uint64_t size) {
    const auto call = begin_call();
    if (uninterrupted([&] { return ::ftruncate(descriptor_, static_cast<off_t>(size)); }) != 0)
        return system_failure(errno, "truncate", path_);
    return {};
}

Result<std::uint64_t> PosixFile::size() const {
    struct stat status{};
    if (::fstat(descriptor_, &status) != 0) return system_failure(errno, "stat", path_);
    if (S_ISFIFO(status.st_mode)) return fail(Errc::invalid, fmt::format("{} is a FIFO, not a file", path_));
    return static_cast<std::uint64_t>(status.st_size);
}

Result<> PosixFile::sync() {
    const auto call = begin_call();
    if (uninterrupted([&] { return ::fdatasync(descriptor_); }) != 0) return sync_failure(errno, "fdatasync", path_);
    if (activity_) activity_->on_sync();
    return {};
}

void PosixFile::async_sync(runtime::Shard& home, runtime::Handler<Result<>> handler) {
    auto sync_here = [this] { return sync(); };
    pools_.syncs.post(*new runtime::detail::CallWork<decltype(sync_here), Result<>>(sync_here, home, std::move(handler)));
}

// The call sleeps whenever the device's queue is long, so a thread of its own makes it.
void PosixFile::write_back(std::uint64_t position, std::uint64_t size) {
    if (!write_back_) write_back_ = std::make_shared<WriteBack>(descriptor_);
    write_back_->end = position + size;
    if (position < write_back_->begin) write_back_->begin = position;
    if (write_back_->is_queued.exchange(true)) return;
    auto run = [held = std::weak_ptr(write_back_)] {
        if (const auto alive = held.lock()) alive->run();
    };
    pools_.write_backs.post(*new runtime::detail::CallableWork<decltype(run)>(std::move(run)));
}

}  // namespace moldau::posix
