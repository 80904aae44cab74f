#pragma once
// One replica's log in one directory, in Apache Kafka's files (docs/internals/formats). Opening recovers it and waits
// for the device: do it on the I/O pool; afterwards the log is touched on one shard alone. Its partition owns it.
//
// A log has an end, behind the last batch appended, and a durable end, before which all survives a crash. What makes it
// durable are flush jobs: begin_flush() on the shard, FlushJob::run() on the I/O pool, finish_flush() on the shard
// (flush_scheduler.h does it). A few new bytes become durable by a copy in the journal instead (journal.h).

#include <array>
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
#include <moldau/storage/arrival_marks.h>
#include <moldau/storage/checkpoint_file.h>
#include <moldau/storage/cleaning_job.h>
#include <moldau/storage/flush_job.h>
#include <moldau/storage/leader_epoch_cache.h>
#include <moldau/storage/log_config.h>
#include <moldau/storage/producer_state.h>
#include <moldau/storage/segment_export.h>
#include <moldau/storage/slice_check.h>
#include <moldau/storage/snapshot_set.h>

namespace moldau::storage {

struct CleanSource;
class OpenFiles;
class Segment;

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

struct TimestampAndOffset {
    Timestamp timestamp;
    Offset offset;
    LeaderEpoch leader_epoch = no_leader_epoch;
    friend bool operator==(const TimestampAndOffset&, const TimestampAndOffset&) = default;
};

/// Returns the first record from `from` on with at least that timestamp. `batch`: a whole one, of any format.
Result<std::optional<TimestampAndOffset>> find_in_batch(ByteView batch, Offset from, Timestamp target,
                                                        protocol::Decompressor& decompressor);

/// The record that a reader gets next.
struct UnreadRecord {
    Offset offset;
    Timestamp timestamp;  ///< the largest of its batch
    Timestamp arrival;    ///< the same, as far as the times of the appends allow it
    Offset segment_end;
    /// Until retention deletes its segment. Set once that has used up four fifths of retention.ms or retention.bytes.
    std::optional<std::int64_t> deleted_in_ms{};
};

/// What a truncation would do.
struct TruncationPoint {
    Offset end;  ///< of the log afterwards: batches are removed whole
    std::uint64_t removed_bytes = 0;
    bool replaces_all_segments = false;
};

/// Segments that retention lets go of.
struct Expiry {
    Offset new_start;                ///< the log's, behind them
    Offset snapshot_at = no_offset;  ///< of the snapshot to be made durable, if any
    std::string snapshot_path = {};
    std::string directory = {};  ///< of the log, whose first segment may be new
    std::string reason = {};     ///< for the log: the limit and the time or size that decided

    /// Without a snapshot the producers of what goes would be forgotten after a crash. Waits for the device. The log
    /// may have been deleted meanwhile.
    Result<> make_durable(runtime::Disk& disk) const;
};

class Log {
 public:
    /// Errors: corrupt, naming file and position, when what must be there is damaged or missing; invalid when the
    /// directory is another topic's; io. Waits for the device.
    static Result<std::unique_ptr<Log>> open(const LogOptions& options);
    ~Log();
    Log(const Log&) = delete;
    Log& operator=(const Log&) = delete;

    const TopicPartition& name() const { return name_; }
    const std::string& directory() const { return directory_; }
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
    std::uint64_t size_bytes() const;
    std::size_t segment_count() const { return segments_.size(); }
    /// Memory that is kept for scans.
    std::size_t scratch_bytes() const { return scratch_.capacity(); }
    Offset active_segment_base() const;
    std::uint64_t active_segment_bytes() const;
    /// Returns the number of truncations since the log was opened.
    std::uint64_t truncations() const { return truncations_; }
    /// Returns the offset at which the segment that holds `offset` ends.
    Offset segment_end(Offset offset) const { return end_of(segment_index_of(offset)); }
    const LeaderEpochCache& epochs() const { return epochs_; }
    const ProducerState& producers() const { return producers_; }
    /// Set once the device failed: nothing is appended any more, the directory is to be taken offline.
    const std::optional<Error>& failure() const { return failure_; }

    /// Appends batches, each one whole batch whose offsets and epoch are set, in order; producers() has checked them
    /// where clients sent them. One write for all that go into a segment. `now`: wall time. On failure log_end() tells
    /// how far it came: whole batches, and nothing of the others is left. Errors: invalid when offsets do not rise;
    /// would_block while has_unsynced_truncation(); no_space; io. Messages of formats v0 and v1 count as batches.
    Result<> append(std::span<const ByteView> batches, Timestamp now);

    /// Notes that `epoch` begins at the log's end, before its first batch does.
    void assign_epoch(LeaderEpoch epoch, Offset start_offset);
    /// Forgets the epoch that begins at the log's end, if there is one.
    void drop_empty_epoch();

    /// Finds the bytes to send. Empty when `from` is not below `up_to`.
    /// Errors: not_found when `from` is outside of [local start, log end]; corrupt; io.
    Result<LogSlice> read(const ReadRequest& request);
    /// The aborted transactions that concern what `request` has given, and perhaps some behind it.
    /// Errors: corrupt, naming file and position; io.
    Result<std::vector<AbortedTransaction>> aborted_in(const LogSlice& slice, const ReadRequest& request);

    /// The first record at or behind the log start with at least that timestamp.
    Result<std::optional<TimestampAndOffset>> find_by_timestamp(Timestamp target, protocol::Decompressor& decompressor);
    /// The first record with the largest timestamp.
    Result<std::optional<TimestampAndOffset>> find_max_timestamp(protocol::Decompressor& decompressor);
    /// Returns the first local record in [from, end) that is neither a marker nor aborted, or the one after 100 such
    /// batches.
    Result<std::optional<UnreadRecord>> find_unread(Offset from, Offset end, Timestamp now);
    /// Describes a record below the local start. `copy`: the newest time and the end of its segment.
    UnreadRecord describe_remote(Offset offset, TimestampAndOffset copy, Timestamp now) const;
    /// Returns the newest time and the end of the oldest segment, if retention.ms waits for that time. The active
    /// segment has no end.
    Result<std::optional<TimestampAndOffset>> find_next_to_expire();
    EpochEnd end_offset_for_epoch(LeaderEpoch epoch) const { return epochs_.end_offset_for(epoch, log_end_); }

    // Transactions and producers.
    /// Before it all is decided, and each marker that did so below `high_watermark`.
    Offset last_stable_offset(Offset high_watermark) const;
    void on_high_watermark(Offset high_watermark) { producers_.on_high_watermark(high_watermark); }
    void remove_expired_producers(Timestamp now);

    // Durability. A FlushJob overlaps with no other flush. Journal flushes may overlap, and end in their order.
    /// Also when a write was taken back, and may be there again after a crash.
    bool needs_flush() const;
    bool needs_checkpoint() const { return recovery_point_ < log_end_; }
    bool flush_in_flight() const { return flush_in_flight_ || journal_flushes_ > 0; }
    /// `checkpoint`: also leaves the indexes and, where much was appended since the last, a producer snapshot on disk,
    /// so that recovery_point() may advance. `next_token`: a new one, if later flushes should be able to use the
    /// journal.
    Result<FlushJob> begin_flush(FlushKind kind = FlushKind::data, JournalToken next_token = JournalToken::none);
    /// `outcome`: of FlushJob::run(). A failure is final.
    void finish_flush(FlushJob job, const Result<FlushOutcome>& outcome);
    /// Returns the number of bytes at the end of the active segment that no flush has covered.
    std::uint64_t unflushed_bytes() const;
    std::uint64_t bytes_since_checkpoint() const { return bytes_since_checkpoint_; }
    /// Returns true if a flush since the last checkpoint went to the journal.
    bool uses_journal() const { return has_journal_entries_; }
    /// Returns true if a copy of at most `max_bytes` in the journal makes the log's end durable.
    bool can_journal(std::size_t max_bytes) const;
    /// Adds that copy to `entries`; nullopt if it cannot be read. Requires: can_journal().
    /// `appended`: the batches of the last append, if they are at hand, which saves a read.
    std::optional<JournalFlush> begin_journal_flush(Bytes& entries, std::span<const ByteView> appended = {});
    /// Returns whether the next flush by the journal would cover exactly `appended`, and have to read them.
    bool would_read_back(std::span<const ByteView> appended) const;
    /// `outcome`: of Journal::submit(). After a shortage the log needs a FlushJob; any other failure is final.
    void finish_journal_flush(const JournalFlush& flush, const Result<>& outcome);

    // Compaction: cleaning_job.h tells the order of the calls.

    /// What the cleaner's checkpoint may say; no_offset where nothing was compacted yet.
    Offset first_dirty() const { return first_dirty_; }
    /// What there is to compact, where cleanup.policy has that and enough of it is due: closed and durable segments
    /// below the last stable offset, by min.cleanable.dirty.ratio and the lags. May read from the disk.
    Result<std::optional<Cleanable>> find_cleanable(Timestamp now, Offset high_watermark);
    std::unique_ptr<CleaningJob> begin_cleaning(const Cleanable& what, const CleaningOptions& options);
    /// Whether the job's log is still this one: nothing was cut since.
    bool is_current(const CleaningJob& job) const;
    /// False when the sources are no longer what they were: the job is over. Else they stay as they are, and are
    /// neither cut nor deleted, until finish_replacement() or abandon_replacement().
    bool begin_replacement(const CleaningJob& job);
    void adopt_replacement(CleaningJob& job);
    /// `retired`: what retire() gave. A shortage changes nothing: both are to be tried again, or it is left. Where the
    /// device failed nothing is appended any more, and the next start completes it.
    Result<> finish_replacement(CleaningJob& job, Result<> retired);
    /// For a log that is closed or deleted next: a start completes it.
    void leave_replacement(CleaningJob& job) const;
    /// Requires: the job has discarded it.
    void abandon_replacement() { replacing_.reset(); }
    void finish_cleaning(const CleaningJob& job);

    // Truncation and deletion.

    /// Returns what begin_truncation() would do. Errors: would_block while segments that it would cut are replaced.
    Result<TruncationPoint> find_truncation_point(Offset offset);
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
    /// Retention by time and size: what is due, never above the high watermark nor what a crash leaves as it is;
    /// nothing when nothing is. The caller makes it durable, lets it go, notes the log start on disk, and calls
    /// delete_expired(). Errors: no_space, also where a checkpoint must come first and found none.
    Result<std::optional<Expiry>> find_expired(Timestamp now, Offset high_watermark);
    /// Moves the log start up. Requires: `expiry` was made durable.
    void let_go(const Expiry& expiry);
    /// Deletes the segments behind the log start, so many of them. Returns the files, which the caller removes after
    /// file.delete.delay.ms. Requires: the log start is noted on disk, since after a crash some of them may be there
    /// again and others not.
    Result<std::vector<std::string>> delete_expired(std::size_t most_segments = SIZE_MAX);
    /// Begins a new segment, unless the active one is empty.
    Result<> roll(Timestamp now);

    // Tiering (ADR 0020). The records from the log start to the local start are only in remote storage.

    Offset local_start() const;
    Offset first_segment_base() const { return segment_base(Offset(0)); }
    /// Returns the base of the segment that holds `offset`, or of the first one.
    Offset segment_base(Offset offset) const;
    /// Returns the size of the segments that begin at `offset` or later.
    std::uint64_t bytes_from(Offset offset) const;
    /// Returns true if the active segment should be rolled, so that it can be copied.
    Result<bool> is_idle_for_too_long(Timestamp now);
    /// Returns the segment that holds `offset`, if it is closed, checkpointed, below `stable_end` and due.
    Result<std::optional<SegmentExport>> export_segment(Offset offset, Offset stable_end, Timestamp now);
    /// Returns the end of the segments that local retention no longer wants.
    Result<Offset> locally_expired_end(Timestamp now);
    /// Returns the step that releases the first segment, if that ends by `end`. The caller makes it durable, calls
    /// begin_release(), syncs the directory and calls finish_release().
    Result<std::optional<Expiry>> prepare_release(Offset end);
    Result<> begin_release(const Expiry& prepared);
    bool has_unfinished_release() const { return released_ != nullptr; }
    /// Returns the files to remove.
    std::vector<std::string> finish_release();
    /// Lets an empty log go on at `state.end`. Waits for the device. Errors: would_block while it is not empty and
    /// checkpointed; corrupt; io.
    Result<> restart_at(const LogState& state, Timestamp now);
    /// Adds the transactions with records in [from, end) whose abort markers are in local segments.
    Result<> collect_aborted(Offset from, Offset end, std::vector<AbortedTransaction>& found);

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
    struct RecentBatch {
        Offset base = no_offset;
        Offset last = no_offset;
        std::uint64_t position = 0;
        std::uint32_t size_bytes = 0;
    };
    struct Place;

    explicit Log(const LogOptions& options);

    Segment& active() { return *segments_.back(); }
    std::size_t segment_index_of(Offset offset) const;
    std::string path_of(std::string_view file) const { return runtime::join_path(directory_, file); }
    std::unexpected<Error> broken(Error error);
    /// An error of the device is the end; without room the log stays as it is.
    std::unexpected<Error> not_done(Error error);

    // append
    bool fits(const protocol::BatchView& batch, const Pending& pending, Timestamp now);
    Result<> append_to_active(std::span<const ByteView> batches, std::uint64_t bytes, Timestamp now);
    void note_appended(const protocol::BatchView& batch, std::uint64_t position, Timestamp now);
    Result<> roll_at(Offset base, Timestamp now, bool precedes_append = false);
    void write_back_if_due();
    void note_aborted(const CompletedTransaction& transaction);

    // journal
    void keep_journal_copy(std::span<const ByteView> batches, std::uint64_t bytes);
    void advance_durable_end(Offset offset, SegmentPosition end);
    std::optional<FlushJob::MarkerChange> plan_marker_change(FlushKind kind, JournalToken next) const;
    Result<> remove_unused_marker();

    // read
    Result<std::optional<Place>> locate(Offset offset);
    /// Behind all offsets that the segment may hold.
    Offset end_of(std::size_t segment) const;
    Result<std::uint64_t> end_position(std::size_t segment, Offset up_to);
    /// No offset in the slice, which is of that segment, is there or behind it. May be too much: the index tells.
    Result<Offset> offset_behind(std::size_t segment, const LogSlice& slice);
    Result<> add_check(LogSlice& slice, std::size_t segment, Offset from);
    Result<std::optional<TimestampAndOffset>> search_segment(Segment& segment, Offset from, Timestamp target,
                                                             protocol::Decompressor& decompressor);

    Result<std::optional<std::int64_t>> time_until_deletion(std::size_t segment, Timestamp now);

    // truncation
    /// `indexed_end`: before it each aborted transaction is in its segment's index.
    Result<> rebuild_producers(Timestamp now, bool replay_without_snapshot, Offset indexed_end);
    Result<> replay_producers(Offset from);
    void set_deleted_transactions_aside();
    Result<> replay_segment(Segment& segment, Offset from, ProducerState& producers);
    Result<> remove_segments_from(std::size_t index);
    Result<> remove_all_batches(Offset start, Timestamp now);
    Result<> remove_batches_from(std::size_t segment, std::uint64_t position, Offset end, Timestamp now);
    /// Writes the truncated indexes, and marks all files that a truncation changes for the next flush.
    Result<> prepare_truncation_flush();
    Result<> write_epochs();
    Result<> make_truncation_durable();
    /// Segments behind `offset`, or that holds it, are replaced right now.
    Result<> check_not_replaced(Offset offset) const;

    // tiering
    /// Returns the producer snapshot at the base of a segment, and writes it if it is missing or damaged.
    Result<Bytes> snapshot_at_segment(std::size_t index);

    // compaction
    std::vector<CleanSource> closed_segments() const;
    /// No segment that ends behind it may be compacted.
    Result<Offset> cleanable_limit(Timestamp now, Offset first_dirty, Offset high_watermark);
    Result<bool> is_overdue(Timestamp now, Offset first_dirty);
    std::optional<std::size_t> find_sources(const CleaningJob& job) const;

    runtime::Disk& disk_;
    std::string directory_;
    TopicPartition name_;
    std::optional<TopicId> topic_id_;
    LogConfig config_;

    std::vector<std::unique_ptr<Segment>> segments_;  // at least one; bases rise; the last is active
    std::unique_ptr<Segment> released_;               // its log file is renamed, but perhaps not durably
    Offset log_start_{0};
    Offset log_end_{0};
    Offset durable_end_{0};     // ≤ log_end_
    Offset recovery_point_{0};  // ≤ durable_end_
    std::optional<Error> failure_;

    LeaderEpochCache epochs_;
    bool epochs_dirty_ = false;  // differs from the file, or from what a flush in flight writes
    ProducerState producers_;
    SnapshotSet snapshots_{disk_, directory_};
    std::uint64_t bytes_since_checkpoint_ = 0;

    JournalToken journal_token_ = JournalToken::none;  // of the marker; durable unless directory_dirty_
    Bytes journal_copy_;                               // the last bytes appended since a flush began; saves a read
    bool has_journal_entries_ = false;                 // with that token

    bool directory_dirty_ = false;             // the next flush must sync segments and directory
    std::optional<Error> checkpoint_refused_;  // a shortage that the last one found
    bool settled_ = false;                     // a start after a clean stop finds on disk all that it needs
    bool flush_in_flight_ = false;             // a FlushJob
    std::size_t journal_flushes_ = 0;          // in flight
    std::uint64_t submitted_bytes_ = 0;        // of the active segment, up to the end of the last of these
    bool has_journal_gap_ = false;             // one has found no room, so the later ones prove nothing
    bool truncation_unsynced_ = false;
    std::uint64_t truncations_ = 0;  // a flush that began before one proves nothing about the end

    Offset first_dirty_ = no_offset;
    struct Replacing {
        Offset begin;
        Offset end;
    };
    std::optional<Replacing> replacing_;  // segments that stay as they are

    ArrivalMarks arrivals_;
    std::array<RecentBatch, 32> recent_;  // of the active segment, so that reads at the end search nothing
    std::size_t recent_next_ = 0;
    Bytes scratch_;  // for scans
    OpenFiles* open_files_ = nullptr;
};

}  // namespace moldau::storage
