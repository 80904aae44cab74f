#pragma once
// The segments and snapshots in a log's directory, and what the disk still lacks of them. The log owns this, and shares
// it with its jobs. Only const access leaves the module.

#include <array>
#include <memory>

#include <moldau/storage/snapshot_set.h>

namespace moldau::storage {

class Log;
class OpenFiles;
class Segment;
struct LocatedBatch;

struct LogFiles {
    struct RecentBatch {
        Offset base = no_offset;
        Offset last = no_offset;
        std::uint64_t position = 0;
        std::uint32_t size_bytes = 0;
    };

    LogFiles(runtime::Disk& device, std::string path);
    ~LogFiles();

    std::uint64_t size_bytes() const;
    std::size_t segment_count() const { return segments.size(); }
    Offset first_segment_base() const { return segment_base(Offset(0)); }
    Offset active_segment_base() const;
    std::uint64_t active_segment_bytes() const;
    /// Returns the base of the segment that holds `offset`, or of the first one.
    Offset segment_base(Offset offset) const;
    /// Returns the size of the segments that begin at `offset` or later.
    std::uint64_t bytes_from(Offset offset) const;
    /// Returns the number of bytes at the end of the active segment that no flush has covered.
    std::uint64_t unflushed_bytes() const;

    Segment& active() const { return *segments.back(); }
    std::size_t index_of(Offset offset) const;
    Offset end_of(std::size_t segment, Offset log_end) const;
    std::string path_of(std::string_view file) const { return runtime::join_path(directory, file); }
    /// Returns the first batch that ends after `offset`.
    Result<std::optional<LocatedBatch>> locate(Offset offset) const;
    /// Applies the batches from `from` on to `producers`, and adds the aborts that the segment's index lacks.
    Result<> replay_segment(Segment& segment, Offset from, ProducerState& producers, LeaderEpoch foreign_end);
    /// Records a failure of the device, which is final.
    std::unexpected<Error> broken(Error error);
    /// The same for an I/O error. After a lack of room the log stays usable.
    std::unexpected<Error> not_done(Error error);
    void check_invariants(Offset log_end) const;

    runtime::Disk& disk;
    const std::string directory;
    std::vector<std::unique_ptr<Segment>> segments;  ///< at least one; bases rise; the last is active
    SnapshotSet snapshots{disk, directory};
    std::optional<Error> failure;
    bool directory_dirty = false;        ///< the next flush must sync segments and directory
    bool settled = false;                ///< a start after a clean stop finds on disk all that it needs
    bool job_in_flight = false;          ///< a FlushJob syncs these files
    std::array<RecentBatch, 32> recent;  ///< of the active segment, so that reads at the end search nothing
    std::size_t recent_next = 0;
    mutable Bytes scratch;  ///< for scans
    OpenFiles* open_files = nullptr;
};

}  // namespace moldau::storage
