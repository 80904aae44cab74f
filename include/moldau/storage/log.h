#pragma once
// One replica's log in one directory, in Apache Kafka's files (docs/internals/formats). Opening recovers it and waits
// for the device: do it on the I/O pool; afterwards the log is touched on one shard alone. Its partition owns it.
//
// A log has an end, behind the last batch appended, and a durable end, before which all survives a crash. What makes it
// durable are flush jobs: begin_flush() on the shard, FlushJob::run() on the I/O pool, finish_flush() on the shard
// (flush_scheduler.h does it). A few new bytes become durable by a copy in the journal instead (journal.h).
//
// The log alone changes its offsets, epochs and producers. Its other jobs are the public members at its end, which
// share its files and see the rest as every caller does. docs/internals/log.md explains the order of the offsets.

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <moldau/base/bytes.h>
#include <moldau/base/ids.h>
#include <moldau/base/result.h>
#include <moldau/protocol/compression.h>
#include <moldau/runtime/disk.h>
#include <moldau/storage/checkpoint_file.h>
#include <moldau/storage/flush_job.h>
#include <moldau/storage/leader_epoch_cache.h>
#include <moldau/storage/log_compaction.h>
#include <moldau/storage/log_config.h>
#include <moldau/storage/log_files.h>
#include <moldau/storage/log_journal.h>
#include <moldau/storage/log_retention.h>
#include <moldau/storage/log_tiering.h>
#include <moldau/storage/producer_state.h>
#include <moldau/storage/slice_check.h>
#include <moldau/storage/unread_search.h>

namespace moldau::storage {

struct LogOptions {
    runtime::Disk& disk;    ///< outlives the log
    std::string directory;  ///< of the partition; made when missing
    TopicPartition name;
    std::optional<TopicId> topic_id =
        std::nullopt;  ///< checked against partition.metadata, written when that is missing
    LogConfig config = {};
    Timestamp now{0};                 ///< wall time
    Offset recovery_point{0};         ///< checkpointed; all before it must be there
    Offset log_start{0};              ///< checkpointed
    Offset first_dirty = no_offset;   ///< checkpointed: below it the log was compacted
    bool log_start_is_exact = false;  ///< it was noted before any segment went
    Offset high_watermark{0};         ///< checkpointed; 0 in a directory that Kafka wrote last
    bool clean_shutdown = false;      ///< nothing is scanned
    bool written_by_kafka = false;    ///< last; gaps between segments are then Kafka's own
    bool* sync_failed = nullptr;      ///< set when opening fails of that: the directory is not to be trusted any more
    /// Set if prepare_partitions() has just created the log, with this token.
    std::optional<JournalToken> prepared_token = std::nullopt;
};

/// Bytes of one segment, which begin with a batch.
struct LogSlice {
    std::shared_ptr<const runtime::File> file;  ///< null when empty
    std::uint64_t position = 0;
    std::size_t size_bytes = 0;       ///< may end inside a batch
    Offset first_offset = no_offset;  ///< of the first batch, at most what was asked for
    Offset segment_base = no_offset;
    bool first_batch_incomplete = false;      ///< it is larger than was asked for
    std::uint64_t readable_bytes = 0;         ///< from `position` to ReadRequest::up_to, or to the segment's end
    bool later_segment_follows = false;       ///< ReadRequest::up_to is behind the segment
    std::shared_ptr<const SliceCheck> check;  ///< to be run before it is sent; null: it is intact
};

struct ReadRequest {
    Offset from;
    std::size_t max_bytes = 0;
    Offset up_to;               ///< exclusive: no batch from here on
    bool at_least_one = false;  ///< the first batch in full even where it is larger than max_bytes
    bool reads_deleted = false;  ///< `from` may be below the log start, as long as a segment holds it
};

/// Returns the first record from `from` on with at least that timestamp. `batch`: a whole one, of any format.
Result<std::optional<TimestampAndOffset>> find_in_batch(ByteView batch, Offset from, Timestamp target,
                                                        protocol::Decompressor& decompressor);

/// What a truncation would do.
struct TruncationPoint {
    Offset end;  ///< of the log afterwards: batches are removed whole
    std::uint64_t removed_bytes = 0;
    bool replaces_all_segments = false;
};

class Log {
 public:
    /// Errors: corrupt, naming file and position, when what must be there is damaged or missing; invalid when the
    /// directory is another topic's; io. Waits for the device.
    static Result<std::unique_ptr<Log>> open(const LogOptions& options);
    Log(const Log&) = delete;
    Log& operator=(const Log&) = delete;

    const TopicPartition& name() const { return name_; }
    const std::string& directory() const { return files_.directory; }
    const std::optional<TopicId>& topic_id() const { return topic_id_; }
    const LogConfig& config() const { return config_; }
    /// Keeps table_end while the topic has a table.
    void set_config(const LogConfig& config);
    void set_table_end(Offset end) { config_.table_end = end; }

    Offset log_start() const { return log_start_; }
    Offset log_end() const { return log_end_; }
    Offset durable_end() const { return durable_end_; }
    /// What the recovery point checkpoint may say.
    Offset recovery_point() const { return recovery_point_; }
    /// Returns the log start, or the first segment's base if earlier records are only in remote storage.
    Offset local_start() const;
    std::uint64_t size_bytes() const { return files_.size_bytes(); }
    const LogFiles& files() const { return files_; }
    /// Returns the number of truncations since the log was opened.
    std::uint64_t truncations() const { return truncations_; }
    /// Returns the offset at which the segment that holds `offset` ends.
    Offset segment_end(Offset offset) const { return end_of(files_.index_of(offset)); }
    const LeaderEpochCache& epochs() const { return epochs_; }
    const ProducerState& producers() const { return producers_; }
    /// Set once the device failed: nothing is appended any more, the directory is to be taken offline.
    const std::optional<Error>& failure() const { return files_.failure; }

    /// Appends batches, each one whole batch whose offsets and epoch are set, in order; producers() has checked them
    /// where clients sent them. One write for all that go into a segment. `now`: wall time. On failure log_end() tells
    /// how far it came: whole batches, and nothing of the others is left. Errors: invalid when offsets do not rise;
    /// would_block while has_unsynced_truncation(); no_space; io. Messages of formats v0 and v1 count as batches.
    ///
    /// With the `owner` of a single batch, the log may *gather* it if its segment has reserved room: the batch stays in its
    /// buffer until it is read, or at the latest until it becomes durable. Requires: a flush of it is asked for next.
    Result<> append(std::span<const ByteView> batches, Timestamp now, const BufferOwner& owner = {});
    /// Lets the segment have all batches, so that they survive the end of the process. Sets failure() if it cannot.
    void write_gathered();

    /// Notes that `epoch` begins at the log's end, before its first batch does.
    void assign_epoch(LeaderEpoch epoch, Offset start_offset);
    /// Forgets the epoch that begins at the log's end, if there is one.
    void drop_empty_epoch();

    /// Finds the bytes to send. Empty when `from` is not below `up_to`.
    /// Errors: not_found when `from` is outside of [local start, log end]; corrupt; io.
    Result<LogSlice> read(const ReadRequest& request) const;
    /// The aborted transactions that concern what `request` has given, and perhaps some behind it.
    /// Errors: corrupt, naming file and position; io.
    Result<std::vector<AbortedTransaction>> aborted_in(const LogSlice& slice, const ReadRequest& request) const;

    /// The first record at or behind the log start with at least that timestamp.
    Result<std::optional<TimestampAndOffset>> find_by_timestamp(Timestamp target,
                                                                protocol::Decompressor& decompressor) const;
    /// The first record with the largest timestamp.
    Result<std::optional<TimestampAndOffset>> find_max_timestamp(protocol::Decompressor& decompressor) const;
    EpochEnd end_offset_for_epoch(LeaderEpoch epoch) const { return epochs_.end_offset_for(epoch, log_end_); }

    // Transactions and producers.
    /// Before it all is decided, and each marker that did so below `high_watermark`.
    Offset last_stable_offset(Offset high_watermark) const;
    void on_high_watermark(Offset high_watermark) { producers_.on_high_watermark(high_watermark); }

    // Durability. A FlushJob overlaps with no other flush. Journal flushes may overlap, and end in their order.
    /// Also when a write was taken back, and may be there again after a crash.
    bool needs_flush() const;
    bool needs_checkpoint() const { return recovery_point_ < log_end_; }
    bool flush_in_flight() const { return files_.job_in_flight || journal.is_flushing(); }
    /// `checkpoint`: also leaves the indexes and, where much was appended since the last, a producer snapshot on disk,
    /// so that recovery_point() may advance. `next_token`: a new one, if later flushes should be able to use the
    /// journal.
    Result<FlushJob> begin_flush(FlushKind kind = FlushKind::data, JournalToken next_token = JournalToken::none);
    /// `outcome`: of FlushJob::run(). A failure is final.
    void finish_flush(FlushJob job, const Result<FlushOutcome>& outcome);
    std::uint64_t bytes_since_checkpoint() const { return bytes_since_checkpoint_; }
    /// `outcome`: of Journal::submit(). After a shortage the log needs a FlushJob; any other failure is final.
    void finish_journal_flush(const JournalFlush& flush, const Result<>& outcome);

    // Truncation.

    /// Returns what begin_truncation() would do. Errors: would_block while segments that it would cut are replaced.
    Result<TruncationPoint> find_truncation_point(Offset offset) const;
    /// Removes all batches from the one that holds `offset` on. If no segment holds it, removes all, and the next batch
    /// is at `offset`, or at the log start if `offset` is in remote storage. Syncs nothing: the next flush makes it
    /// durable. Errors: as find_truncation_point(); io.
    /// Requires: no checkpoint on disk names a record that is removed.
    Result<> begin_truncation(Offset offset, Timestamp now);
    /// Appends fail until a flush has synced a truncation. Otherwise removed bytes, index entries or snapshots could
    /// reappear among new ones after a power cut.
    bool has_unsynced_truncation() const { return truncation_unsynced_; }
    /// Lets a log without batches begin at an earlier offset. Appends may follow at once.
    Result<> rebase_empty(Offset offset, Timestamp now);
    /// As begin_truncation() up to the log's end, but waits for the device. Returns the new end.
    Result<Offset> truncate_to(Offset offset, Timestamp now);
    /// Removes all and waits for the device; the next batch is at `offset`. Requires: as begin_truncation().
    Result<> truncate_fully_and_start_at(Offset offset, Timestamp now);
    /// Moves the log start up; false when it is there already. Requires: not above the log end.
    bool advance_log_start(Offset offset);
    /// Begins a new segment, unless the active one is empty.
    Result<> roll(Timestamp now);

    /// Lets an empty log go on at `state.end`. Waits for the device. Errors: would_block while it is not empty and
    /// checkpointed; corrupt; io.
    Result<> restart_at(const LogState& state, Timestamp now);

    /// Leaves everything durable, with a snapshot: a clean start scans nothing. Waits for the device, unless nothing
    /// changed since the last time.
    Result<> close();

    /// The files that it holds open count among `files`, those of its shard; null: nowhere, as at first and before
    /// close().
    void join(OpenFiles* files);

    /// Asserts that offsets, segments, epochs and producers agree. Reads no file. For tests.
    void check_invariants() const;

 private:
    friend class LogLoader;
    struct Pending;

    explicit Log(const LogOptions& options);

    Segment& active() { return files_.active(); }

    // append
    bool fits(const protocol::BatchView& batch, const Pending& pending, Timestamp now);
    Result<> append_to_active(std::span<const ByteView> batches, std::uint64_t bytes, Timestamp now, const BufferOwner& owner);
    Result<> write_to_active(std::span<const ByteView> batches, std::uint64_t bytes);
    void note_appended(const protocol::BatchView& batch, std::uint64_t position, Timestamp now);
    Result<> roll_at(Offset base, Timestamp now, bool precedes_append = false);
    void write_back_if_due();
    void note_aborted(const CompletedTransaction& transaction);
    Result<> write_transaction_indexes();
    /// Moves what the segments lack into the job. `with_indexes`: also those of closed segments and of transactions.
    Result<> add_dirty_segments(FlushJob& job, bool with_indexes);
    void advance_durable_end(Offset offset, SegmentPosition end);

    // read
    /// Behind all offsets that the segment may hold.
    Offset end_of(std::size_t segment) const { return files_.end_of(segment, log_end_); }
    Result<std::uint64_t> end_position(std::size_t segment, Offset up_to) const;
    /// No offset in the slice, which is of that segment, is there or behind it. May be too much: the index tells.
    Result<Offset> offset_behind(std::size_t segment, const LogSlice& slice) const;
    Result<> add_check(LogSlice& slice, std::size_t segment, Offset from) const;
    Result<std::optional<TimestampAndOffset>> search_segment(Segment& segment, Offset from, Timestamp target,
                                                             protocol::Decompressor& decompressor) const;

    // truncation
    /// `indexed_end`: before it each aborted transaction is in its segment's index.
    Result<> rebuild_producers(Timestamp now, bool replay_without_snapshot, Offset indexed_end);
    Result<> replay_producers(Offset from);
    void set_deleted_transactions_aside();
    Result<> remove_segments_from(std::size_t index);
    Result<> remove_all_batches(Offset start, Timestamp now);
    Result<> remove_batches_from(std::size_t segment, std::uint64_t position, Offset end, Timestamp now);
    /// Writes the truncated indexes, and marks all files that a truncation changes for the next flush.
    Result<> prepare_truncation_flush();
    Result<> write_epochs();
    Result<> make_truncation_durable();

    LogFiles files_;
    TopicPartition name_;
    std::optional<TopicId> topic_id_;
    LogConfig config_;

    Offset log_start_{0};
    Offset log_end_{0};
    Offset durable_end_{0};     // ≤ log_end_
    Offset recovery_point_{0};  // ≤ durable_end_

    LeaderEpochCache epochs_;
    bool epochs_dirty_ = false;  // differs from the file, or from what a flush in flight writes
    ProducerState producers_;
    std::uint64_t bytes_since_checkpoint_ = 0;

    bool truncation_unsynced_ = false;
    std::uint64_t truncations_ = 0;  // a flush that began before one proves nothing about the end

 public:
    LogJournal journal{*this, files_};
    LogCompaction compaction;
    LogRetention retention{*this, files_, producers_};
    LogTiering tiering{*this, files_};
    UnreadSearch unread{*this, files_};
};

}  // namespace moldau::storage
