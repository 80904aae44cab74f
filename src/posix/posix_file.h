#pragma once
// A real file: one descriptor.

#include <atomic>
#include <memory>
#include <string>

#include <moldau/runtime/disk.h>
#include <moldau/runtime/disk_activity.h>

#include "direct_buffer.h"
#include "io_pool.h"
#include "journal_priority.h"

namespace moldau::posix {

class PosixFile final : public runtime::File {
 public:
    /// They must outlive the calls of async_sync() and write_back(), not the file.
    struct Pools {
        IoPool& syncs;
        IoPool& write_backs;
    };

    /// Takes `descriptor`. The pointers may be null.
    PosixFile(int descriptor, std::string path, Pools pools, std::shared_ptr<runtime::DiskActivity> activity,
              std::shared_ptr<JournalPriority> priority)
        : descriptor_(descriptor), path_(std::move(path)), pools_(pools), activity_(std::move(activity)), priority_(std::move(priority)) {}
    PosixFile(const PosixFile&) = delete;
    PosixFile& operator=(const PosixFile&) = delete;
    ~PosixFile() override;

    Result<> write_at(std::span<const ByteView> parts, std::uint64_t position) override;
    Result<std::size_t> read_at(MutableBytes into, std::uint64_t position) const override;
    Result<std::size_t> try_read_at(MutableBytes into, std::uint64_t position) const override;
    Result<> load(std::uint64_t position, std::uint64_t size) const override;
    Result<> truncate(std::uint64_t size) override;
    Result<std::uint64_t> size() const override;
    Result<> sync() override;
    void async_sync(runtime::Shard& home, runtime::Handler<Result<>> handler) override;
    void write_back(std::uint64_t position, std::uint64_t size) override;
    bool bypass_cache() override;
    bool reserve(std::uint64_t position, std::uint64_t size) override;
    int descriptor() const override { return descriptor_; }

 private:
    struct WriteBack;

    runtime::DiskActivity::Call begin_call() const { return runtime::DiskActivity::Call(activity_.get()); }
    Result<> write_parts(std::span<const ByteView> parts, std::uint64_t position);
    /// On the I/O pool, delays a read of `size` bytes while the device is too busy for the journal.
    void yield_to_journal(std::size_t size) const;
    bool set_direct(bool is_direct);

    const int descriptor_;
    const std::string path_;
    const Pools pools_;
    const std::shared_ptr<runtime::DiskActivity> activity_;
    const std::shared_ptr<JournalPriority> priority_;
    mutable std::atomic<bool> reads_cannot_try_ = false;  // this file system knows no RWF_NOWAIT
    bool is_direct_ = false;
    DirectBuffer direct_buffer_;
    std::shared_ptr<WriteBack> write_back_;  // from the first write_back() on; it then owns the descriptor
};

}  // namespace moldau::posix
