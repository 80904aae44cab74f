#pragma once
// Copies the files of a replica to another log directory while its log is in use. Owned by the move; runs on the I/O
// pool, one call at a time.

#include <cstdint>
#include <map>
#include <string>

#include <moldau/base/ids.h>
#include <moldau/runtime/disk.h>

namespace moldau::storage {

/// The state of the log before a step. Bytes after the active segment's end may still be taken back.
struct CopyBounds {
    Offset active_base{0};
    std::uint64_t active_bytes = 0;
    Offset recovery_point{0};
};

/// Requires: the log is neither truncated nor compacted from the first call to the last.
class ReplicaCopy {
 public:
    /// `to` is created by the first call.
    ReplicaCopy(runtime::Disk& disk, std::string from, std::string to)
        : disk_(disk), from_(std::move(from)), to_(std::move(to)) {}

    /// Copies about `max_bytes` of the segments, and syncs them. Returns the bytes copied: fewer than `max_bytes` once
    /// the copy has reached `bounds`.
    Result<std::uint64_t> advance(const CopyBounds& bounds, std::uint64_t max_bytes);

    /// Makes the copy equal to the replica's directory, and durable. Requires: the log is no longer written.
    Result<> finish();

    /// Returns the base offset of the last segment that was begun.
    Offset reached() const { return reached_; }

 private:
    /// Appends the file's bytes up to `end` to its copy. Returns their number; 0 if the file is gone.
    Result<std::uint64_t> extend(const std::string& name, std::uint64_t end);

    runtime::Disk& disk_;
    const std::string from_;
    const std::string to_;
    std::map<std::string, std::uint64_t> copied_bytes_;  ///< by file name
    Offset reached_{0};
};

}  // namespace moldau::storage
