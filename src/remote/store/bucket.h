#pragma once
// The objects of remote segments, as the tasks of a broker use them. One for the node. Its calls may be made on any
// shard, which they name as `home`, and run on worker threads.

#include <array>
#include <atomic>
#include <string>
#include <vector>

#include <moldau/remote/remote_storage.h>
#include <moldau/storage/segment_export.h>
#include <moldau/tiering/segment_index.h>

namespace moldau::remote {

enum class Operation : std::uint8_t { upload, download, removal, backup };

struct BucketTraffic {
    std::atomic<std::uint64_t> uploaded_bytes = 0;
    std::atomic<std::uint64_t> downloaded_bytes = 0;
    std::array<std::atomic<std::uint64_t>, 4> failures{};  ///< by Operation
    replication::Throttle uploads;
    replication::Throttle downloads;
};

/// Errors: not_found for a missing object, corrupt or unsupported for one that cannot be used. All others may pass.
class Bucket {
 public:
    Bucket(runtime::Disk& disk, NodeId self, RemoteOptions options)
        : disk_(disk), self_(self), options_(std::move(options)) {}

    const RemoteOptions& options() const { return options_; }
    BucketTraffic& traffic() { return traffic_; }
    void cancel();
    /// While it is set, nothing is written or removed, because the store belongs to another copy of this cluster.
    void set_locked_out(bool is_locked_out) { is_locked_out_ = is_locked_out; }
    bool is_locked_out() const { return is_locked_out_; }

    /// Checks the CRCs of the local segment.
    runtime::Task<Result<>> verify(runtime::Shard& home, const storage::SegmentExport& local) const;
    /// Writes the three objects, the manifest last.
    runtime::Task<Result<>> upload(runtime::Shard& home, const tiering::RemoteSegment& segment,
                                   const storage::SegmentExport& local);
    /// Removes them, the manifest first.
    runtime::Task<Result<>> remove(runtime::Shard& home, const tiering::RemoteSegment& segment);
    /// Succeeds if this broker can read all three objects, and they have their sizes.
    runtime::Task<Result<>> confirm(runtime::Shard& home, const tiering::RemoteSegment& segment);
    /// Returns those of `segments` that lack an object, or whose records are cut short, in the same order. It lists
    /// their folders, and reads nothing.
    runtime::Task<Result<std::vector<tiering::SegmentPtr>>> find_missing(
        runtime::Shard& home, const std::vector<tiering::SegmentPtr>& segments);
    /// Returns true if any of them exists. A copy's id is unique, so no other store has one.
    runtime::Task<Result<bool>> has_any_object(runtime::Shard& home, const tiering::RemoteSegment& segment);

    runtime::Task<Result<tiering::SegmentIndex>> load_index(runtime::Shard& home, const tiering::RemoteSegment& segment,
                                                            std::size_t piece_bytes);
    /// Returns at least one batch, even if that is larger than `part`.
    runtime::Task<Result<tiering::Piece>> load_piece(runtime::Shard& home, const tiering::RemoteSegment& segment,
                                                     tiering::ObjectPart part);
    /// `damaged`: a part that load_piece() rejects as corrupt.
    runtime::Task<Result<std::optional<tiering::IntactBatch>>> find_after_damage(runtime::Shard& home,
                                                                                 const tiering::RemoteSegment& segment,
                                                                                 tiering::ObjectPart damaged);
    runtime::Task<Result<storage::LogState>> load_state(runtime::Shard& home, const tiering::RemoteSegment& segment);

    /// Removes the temporary files that were last changed before `limit`, and counts them. It walks the whole prefix.
    runtime::Task<Result<std::size_t>> remove_temporary(runtime::Shard& home, Timestamp limit);

    /// A broker's marker shows that it uses this store. A missing one counts as no failure in the metrics.
    runtime::Task<Result<>> find_marker(runtime::Shard& home, TopicId owner, NodeId broker);
    runtime::Task<Result<>> write_marker(runtime::Shard& home, TopicId owner);

    /// Fails if the store has no backup of `owner`.
    runtime::Task<Result<>> find_backups(runtime::Shard& home, TopicId owner);
    /// Writes the only object that a cluster writes while it is locked out. It keeps the cluster that has locked it out
    /// from removing their common segments.
    runtime::Task<Result<>> announce_generation(runtime::Shard& home, TopicId owner);
    /// Returns another generation of the cluster of `owner` that has any object, if there is one.
    runtime::Task<Result<std::optional<TopicId>>> find_other_generation(runtime::Shard& home, TopicId owner);
    /// `key` lacks the prefix.
    runtime::Task<Result<>> write_pack(runtime::Shard& home, std::string key, ByteView bytes);

 private:
    struct Indexes {
        tiering::Manifest manifest;
        Bytes bytes;
    };

    /// Runs `call` on a worker, and counts a failure.
    template <class Call>
    runtime::Task<std::invoke_result_t<Call&>> run(runtime::Shard& home, Operation operation, Call call);
    std::string key_of(const tiering::RemoteSegment& segment, tiering::ObjectKind kind) const;
    std::string marker_key(TopicId owner, NodeId broker) const;

    // These wait for the store or the disk.
    Result<bool> exists(const std::string& key);
    Result<Bytes> get_exactly(const std::string& key, tiering::ObjectPart part);
    Result<tiering::Manifest> get_manifest(const tiering::RemoteSegment& segment);
    Result<Indexes> get_indexes(const tiering::RemoteSegment& segment);
    Result<Indexes> read_local_indexes(const tiering::RemoteSegment& segment, const storage::SegmentExport& local);
    Result<> put(const std::string& key, const objects::Content& content, bool is_short_lived = false);

    runtime::Disk& disk_;
    const NodeId self_;
    const RemoteOptions options_;
    BucketTraffic traffic_;
    std::atomic<bool> is_cancelled_ = false;
    std::atomic<bool> is_locked_out_ = false;
};

}  // namespace moldau::remote
