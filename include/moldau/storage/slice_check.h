#pragma once
// Verifies batches before a Fetch sends them. Each process verifies a segment that an earlier one wrote once, as far as
// it is read, and remembers it (docs/internals/adr/0005). Log::read() says what is to be verified (LogSlice::check).

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include <moldau/base/ids.h>
#include <moldau/base/result.h>
#include <moldau/runtime/disk.h>
#include <moldau/runtime/guarded.h>

namespace moldau::storage {

struct LogSlice;

/// Batches of a segment, one behind the other, that are intact.
struct VerifiedRange {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
    Offset next;        ///< behind the last batch: the one at `end` has this base offset, or a higher one
    LeaderEpoch epoch;  ///< of the last batch
};

/// What this process has verified of one segment. Shared by the segment with the checks on the I/O pool; any thread.
class VerifiedRanges {
 public:
    bool covers(std::uint64_t begin, std::uint64_t end) const;
    /// Returns the range that holds `position` or ends there.
    std::optional<VerifiedRange> at(std::uint64_t position) const;
    /// Adds a range, and joins it with those that it touches.
    void add(VerifiedRange range);

    /// One is taken while a range is verified, so that others who want the same find it done.
    runtime::Turns turns;

 private:
    using ByBegin = std::map<std::uint64_t, VerifiedRange>;  // they do not touch each other
    runtime::Guarded<ByBegin> ranges_;
};

/// Facts about a segment with which a slice of it is compared.
struct SliceCheck {
    std::string path;                 ///< of the segment's log file
    std::uint64_t segment_bytes = 0;  ///< its size
    Offset segment_base;
    Offset segment_end;        ///< all offsets in it are lower
    LeaderEpoch latest_epoch;  ///< of the log
    Offset from;               ///< the offset that was asked for
    std::uint64_t begin = 0;   ///< where a batch begins before the slice, if there is one: it tells what must follow
    std::shared_ptr<VerifiedRanges> verified;

    /// Ends `slice` before the first damaged batch, or after a few MiB. Base offsets and leader epochs, which no
    /// checksum covers, are compared with those of the batches around. Waits for the device; any thread.
    /// Errors: corrupt, naming file and position, when nothing is left; io.
    Result<> run(LogSlice& slice) const;

    /// Returns from where on batches must be verified before a slice at `position` may be sent. If the offset that was
    /// asked for is missing there, the batch before the slice counts, too: it may have held that offset.
    static std::uint64_t anchor_of(std::uint64_t position, bool is_behind_gap) {
        return is_behind_gap && position > 0 ? position - 1 : position;
    }

 private:
    struct Outcome {
        std::uint64_t end = 0;    ///< all before it is intact
        std::string damage = {};  ///< found at `end`; empty also at the segment's end
    };
    /// Verifies batches from `position` on, until `wanted_end` is reached, and remembers them.
    Result<Outcome> verify(const runtime::File& file, std::uint64_t position, std::uint64_t wanted_end) const;
};

}  // namespace moldau::storage
