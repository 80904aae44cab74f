#pragma once
// Divides a remote segment into pieces of whole batches, and checks a downloaded piece. Pure.
//
// The indexes have no checksum, so they only say where to look. Each piece corrects the marks that it spans.

#include <cstdint>
#include <optional>
#include <vector>

#include <moldau/storage/producer_state.h>
#include <moldau/tiering/manifest.h>

namespace moldau::tiering {

/// Verified batches of a segment.
struct Piece {
    struct Batch {
        Offset first;
        Offset end;
        std::size_t end_position = 0;  ///< in `bytes`
        Timestamp max_timestamp;
        bool is_transactional = false;
    };

    std::uint64_t position = 0;  ///< in the segment
    Bytes bytes;
    std::vector<Batch> batches;  ///< at least one
};

/// Keeps the batches before the first one that is cut or damaged. Errors: corrupt if there are none.
Result<Piece> verify_piece(const RemoteSegment& segment, std::uint64_t position, Bytes bytes);

struct IntactBatch {
    std::uint64_t position = 0;  ///< in the segment
    Offset first;
};

/// Returns the first batch after the damage for which verify_piece() rejects `bytes`. It follows only the batches'
/// sizes and `offset_index`, because a record's value may look like a batch.
std::optional<IntactBatch> find_after_damage(const RemoteSegment& segment, std::uint64_t position, ByteView bytes,
                                             ByteView offset_index);

class SegmentIndex {
 public:
    /// `indexes`: the whole object. Errors: corrupt for a damaged index of transactions.
    static Result<SegmentIndex> parse(const RemoteSegment& segment, const Manifest& manifest, ByteView indexes,
                                      std::size_t piece_bytes);

    /// Returns the piece that holds `offset`, or the one before it. It is empty if the segment has no later batch.
    ObjectPart piece_for(Offset offset) const;
    /// Returns the piece that follows `piece`; an empty one after the last.
    ObjectPart piece_after(const ObjectPart& piece) const;
    /// Corrects the marks. Afterwards piece_for() returns a part of `piece` only for offsets that no other one holds.
    void learn(const Piece& piece);
    /// Lets a piece begin there, unless that contradicts the other marks.
    void split_at(const IntactBatch& batch);

    /// Returns an offset such that all earlier batches have lower timestamps.
    Offset first_candidate(Timestamp target) const;
    /// Returns an offset such that all transactions with earlier records have ended within this segment or before.
    Offset stable_end() const { return stable_end_; }
    std::size_t memory_bytes() const;
    /// In the order of their markers.
    const std::vector<storage::CompletedTransaction>& aborted() const { return aborted_; }

 private:
    struct Mark {
        std::uint64_t position = 0;  ///< of a batch
        Offset offset;               ///< earlier batches have only lower offsets
        bool is_verified = false;
    };
    struct TimeMark {
        Timestamp largest_so_far;
        Offset offset;
    };

    ObjectPart piece_at(std::size_t mark) const;

    std::size_t piece_bytes_ = 0;
    Offset stable_end_{0};
    std::vector<Mark> marks_;  ///< positions and offsets rise; the last is the segment's end
    std::vector<TimeMark> time_marks_;
    std::vector<storage::CompletedTransaction> aborted_;
};

}  // namespace moldau::tiering
