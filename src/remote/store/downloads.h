#pragma once
// The indexes and pieces of remote segments that the readers of one shard use, in memory. No call waits: a miss starts
// a download, and the partition is notified when it should ask again.
//
// Pieces that readers ask for get memory in the order of their requests, and keep it until they are read. So every
// reader advances, however many share the budget. Such a piece is no larger than the request, so that it is read at
// once and not evicted half-read. Pieces are read ahead at each reader's pace, and only within half of the budget.

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>

#include <moldau/background/scheduler.h>
#include <moldau/tiering/chain.h>

#include "store/bucket.h"
#include "store/paces.h"
#include "store/piece_file.h"

namespace moldau::remote {

class Downloads {
 public:
    struct Ports {
        std::function<void(const tiering::PartitionKey&)> notify;
        std::function<void(const std::string&)> warn;
    };

    Downloads(runtime::Shard& shard, Bucket& bucket, std::size_t budget_bytes, Ports ports);

    /// Both return null while the download lasts, or fails for a reason that may pass. Errors: corrupt; io for a
    /// missing object.
    Result<std::shared_ptr<tiering::SegmentIndex>> index(const tiering::SegmentPtr& segment);
    /// Returns a piece that holds `from`, or else the one at index.piece_for(from). Requires: that part is not empty.
    Result<std::shared_ptr<const PieceFile>> piece(const tiering::SegmentPtr& segment,
                                                   const tiering::SegmentIndex& index, Offset from,
                                                   std::size_t wanted_bytes);
    /// Starts to download about `ahead_bytes` between `from` and `end`, for a reader that takes `request_bytes` at a
    /// time. `links`: from the one that holds `from` on.
    void read_ahead(std::span<const tiering::Link> links, Offset from, Offset end, std::uint64_t ahead_bytes,
                    std::size_t request_bytes);
    /// Reports that batches of a piece were served.
    void on_read(const tiering::RemoteSegment& segment, std::uint64_t position, bool is_consumed);
    Paces& paces() { return paces_; }

    std::size_t used_bytes() const { return piece_bytes_used_ + index_bytes_used_; }
    runtime::Task<void> close();

 private:
    using PieceKey = std::pair<Uuid, std::uint64_t>;
    struct IndexEntry {
        std::shared_ptr<tiering::SegmentIndex> index{};
        std::optional<Error> failure{};
        std::size_t bytes = 0;
        runtime::TimePoint used_at{};
        std::set<std::uint64_t> isolated{};  ///< the positions of damage that was searched to its end
    };
    struct PieceEntry {
        tiering::SegmentPtr segment;
        tiering::ObjectPart part;
        std::shared_ptr<const PieceFile> file{};
        std::optional<Error> failure{};
        std::size_t bytes = 0;  ///< of the budget; 0 while it is queued
        runtime::TimePoint used_at{};
        bool is_owed = false;  ///< a reader has asked for it, and got nothing yet
        bool is_consumed = false;

        std::uint64_t end() const { return part.position + (file ? file->piece().bytes.size() : part.size_bytes); }
    };
    using Pieces = std::map<PieceKey, PieceEntry>;

    /// Returns the piece that begins at the position, or else one that spans it and has not failed.
    Pieces::iterator find_piece(const PieceKey& key);
    /// Joins consecutive parts of the index up to `wanted_bytes`, and up to the next piece. Takes at least one.
    tiering::ObjectPart plan_piece(const PieceKey& key, const tiering::SegmentIndex& index,
                                   std::size_t wanted_bytes) const;
    /// Returns the piece at `position`, which may be new; null if it has failed or cannot be read ahead now.
    const PieceEntry* piece_ahead(const tiering::SegmentPtr& segment, const tiering::SegmentIndex& index,
                                  std::uint64_t position, std::size_t wanted_bytes);

    runtime::Task<void> load_index(tiering::SegmentPtr segment);
    runtime::Task<void> load_piece(PieceKey key);
    /// Ends a damaged piece before its next intact batch, so that the later records stay readable.
    runtime::Task<void> isolate_damage(const tiering::RemoteSegment& segment, tiering::ObjectPart damaged);
    /// Sets `failure` for an error that readers should get. Completes when the download may be tried again.
    runtime::Task<void> hold_failure(const tiering::RemoteSegment& segment, const Error& error,
                                     std::optional<Error>& failure);
    void admit_queued();
    void begin_download(const PieceKey& key, PieceEntry& entry);
    std::size_t weight_of(std::uint64_t size_bytes) const;
    /// Evicts consumed and idle pieces until `bytes` more fit.
    bool make_room(std::size_t bytes, bool is_for_reader);
    void drop_idle();
    void start_upkeep();
    runtime::Task<void> run_upkeep();

    runtime::Shard& shard_;
    Bucket& bucket_;
    const std::size_t budget_bytes_;
    const std::size_t piece_bytes_;
    const Ports ports_;
    std::map<Uuid, IndexEntry> indexes_;
    Pieces pieces_;
    Paces paces_;
    std::deque<PieceKey> queue_;
    std::size_t piece_bytes_used_ = 0;
    std::size_t index_bytes_used_ = 0;
    bool has_upkeep_ = false;
    background::Scheduler scheduler_{shard_};
};

}  // namespace moldau::remote
