#pragma once
// A partition of this node: the driver that joins the pure core (how far is committed) with its log and with those who
// wait for it. Made and owned by the partition manager; lives on one shard, where all but shard() is called.

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <moldau/base/ids.h>
#include <moldau/base/result.h>
#include <moldau/protocol/batch_validator.h>
#include <moldau/protocol/error_code.h>
#include <moldau/replication/access.h>
#include <moldau/replication/fetch_waiter.h>
#include <moldau/replication/followers.h>
#include <moldau/replication/partition_core.h>
#include <moldau/replication/remote_log.h>
#include <moldau/replication/sequence_gaps.h>
#include <moldau/replication/throttle.h>
#include <moldau/replication/transaction_guards.h>
#include <moldau/runtime/async.h>
#include <moldau/runtime/guarded.h>
#include <moldau/storage/flush_scheduler.h>
#include <moldau/storage/log.h>
#include <moldau/storage/log_directory.h>
#include <moldau/storage/open_files.h>

namespace moldau::replication {

struct PartitionConfig {
    protocol::ValidatorConfig validator;
    std::int32_t min_insync_replicas = 1;
    bool flush_before_commit = true;    ///< moldau.durability=disk
    bool verifies_transactions = true;  ///< transaction.partition.verification.enable
    ThrottledPartitions throttled_as_leader = {};
    ThrottledPartitions throttled_as_follower = {};
    Access access = {};
    std::string mirror = {};
};

class Partition;

/// What all partitions of a shard use; owned by the node, on that shard.
class PartitionTools {
 public:
    PartitionTools(runtime::Disk& device, runtime::Shard& on, storage::FlushConfig config = {},
                   std::size_t max_open_files = SIZE_MAX);

    runtime::Disk& disk;
    runtime::Shard& shard;
    protocol::BatchValidator validator;
    protocol::Decompressor decompressor;
    storage::FlushScheduler flusher;
    storage::OpenFiles open_files;
    storage::LogDirectory* directory = nullptr;        ///< set before the first partition is opened
    std::size_t unreported_bytes = 0;                  ///< for LogDirectory::note_appended()
    std::map<const storage::Log*, Partition*> by_log;  ///< looked up, never walked

    // Of the cluster.
    std::shared_ptr<const ActiveBrokers> brokers = std::make_shared<ActiveBrokers>();
    runtime::Duration max_replica_lag = std::chrono::seconds(30);  ///< replica.lag.time.max.ms
    /// The controllers were not heard of for so long that another broker may lead, with records that are not here.
    std::function<bool()> may_be_replaced = [] { return false; };
    bool confirms_leaders = true;  ///< moldau.leader.confirmation.enable
    bool is_leaving = false;       ///< others are about to lead; replicated partitions refuse new records of clients
    /// Completes with true once the controller has answered a heartbeat, sent after `since`, without a fencing.
    std::function<runtime::Task<bool>(runtime::TimePoint since, runtime::TimePoint deadline)> confirm_session;
    std::shared_ptr<Throttles> throttles = std::make_shared<Throttles>();  ///< the node's, once it has set them
    /// Asks the controller for other in-sync replicas. The answer goes to Partition::on_isr_answer().
    std::function<void(Partition& partition, IsrChange change)> ask_for_isr = [](Partition&, const IsrChange&) {};
};

/// What became of one partition of a Produce.
struct AppendOutcome {
    protocol::ErrorCode error = protocol::ErrorCode::none;
    std::optional<std::string> message{};
    std::vector<protocol::RecordError> record_errors{};
    Offset base_offset = no_offset;
    Timestamp log_append_time = no_timestamp;  ///< −1 unless the topic's timestamps are LogAppendTime
    Offset log_start = no_offset;
    Offset end = no_offset;  ///< of the batch: what when_acknowledged() waits for
};

struct AppendRequest {
    bool acks_all = false;
    std::int16_t produce_version = 0;
    protocol::RequestAllowance* allowance = nullptr;  ///< of all its partitions on this shard
    /// Coordinators append transactional batches without sequence, which need no guard, and markers.
    protocol::AppendOrigin origin = protocol::AppendOrigin::client;
    VerificationGuard guard = no_guard;    ///< of begin_verification(), once the coordinator has confirmed it
    std::int16_t transaction_version = 0;  ///< of the coordinator that sends a marker
    /// False for a client that does not name its software in ApiVersions, such as KafkaJS. These take no new epoch
    /// after an error, and may lose records in a retry. So they get no error for a batch that Apache Kafka accepts.
    bool client_recovers = true;
    /// The result for a batch that is not stored yet. The retry of a stored one must succeed, or its producer sends
    /// later batches again under new sequences.
    const AppendOutcome* veto = nullptr;
    /// The result for these records, if a worker has validated them. The append takes it.
    protocol::ValidationResult* validated = nullptr;
};

/// Ends a producer's transaction in a partition.
struct TransactionEnd {
    ProducerId producer_id;
    ProducerEpoch producer_epoch;
    bool commit = false;
    std::int32_t coordinator_epoch = 0;
    std::int16_t transaction_version = 0;  ///< of the coordinator that sends the marker
};

/// Which records a reader gets.
enum class Isolation : std::int8_t {
    read_uncommitted,  ///< all below the high watermark
    read_committed,    ///< those of committed transactions below the last stable offset
    log_end,           ///< all that there are: for coordinators, who hold their answers back until these are committed
};

struct ReadRequest {
    Offset offset;
    LeaderEpoch current_leader_epoch = no_leader_epoch;
    LeaderEpoch last_fetched_epoch = no_leader_epoch;
    std::size_t max_bytes = 0;
    bool at_least_one = false;  ///< a batch larger than max_bytes is given whole (KIP-74)
    Isolation isolation = Isolation::read_uncommitted;
    std::size_t replaced_bytes = 0;  ///< of an earlier read for the same answer, which is not sent; for the metrics
    /// Set if a follower asks: it reads to the log's end, and `offset` tells what it has.
    std::optional<ReplicaFetch> follower = std::nullopt;
    bool may_follow = false;  ///< a replica that follows may answer, too (KIP-392)
    /// Brokers that are nearer to the consumer than the leader. The leader names one of them instead of records.
    std::span<const NodeId> nearby = {};
};

/// What clients have written to a partition and read from it since it was opened.
struct PartitionTraffic {
    std::uint64_t received_bytes = 0;
    std::uint64_t received_records = 0;
    std::uint64_t sent_bytes = 0;
    std::uint64_t produce_requests = 0;
    std::uint64_t failed_produce_requests = 0;
    std::uint64_t fetch_requests = 0;  ///< of followers, too
    std::uint64_t failed_fetch_requests = 0;
    runtime::Duration commit_time{};  ///< from the append until the commit, of one batch at a time
    std::uint64_t timed_commits = 0;
};

struct DivergingEpoch {
    LeaderEpoch epoch;
    Offset end_offset;
};

struct ReadOutcome {
    protocol::ErrorCode error = protocol::ErrorCode::none;
    Offset high_watermark = no_offset;
    Offset last_stable_offset = no_offset;
    Offset log_start = no_offset;
    Offset log_end = no_offset;  ///< records from the high watermark on are not committed yet
    std::optional<DivergingEpoch> diverging{};
    std::optional<storage::LogSlice> records{};
    /// Committed bytes from the requested offset to the end of its segment, whether or not the answer has room for
    /// them.
    std::uint64_t readable_bytes = 0;
    bool later_segment_follows = false;  ///< committed records follow in a later segment
    NodeId preferred_replica = no_node;  ///< the consumer should ask it; there are no records then
    bool is_pending = false;             ///< the records are being downloaded; the waiter fires afterwards
    bool wants_next_fetch = false;       ///< of this follower, to confirm the leader: answer it at once
    /// To be left out of the records; null unless they were read as committed.
    std::optional<std::vector<storage::AbortedTransaction>> aborted{};

    /// The batches must be looked at before they go out.
    bool needs_check() const { return records && records->check; }
    /// Ends the records before the first one that is damaged, or is an error. Waits for the device; any thread.
    void check();
};

/// The special timestamps of ListOffsets.
inline constexpr Timestamp latest_query{-1};
inline constexpr Timestamp earliest_query{-2};
inline constexpr Timestamp max_timestamp_query{-3};
inline constexpr Timestamp earliest_local_query{-4};
inline constexpr Timestamp latest_tiered_query{-5};
inline constexpr Timestamp earliest_pending_upload_query{-6};

struct OffsetOutcome {
    protocol::ErrorCode error = protocol::ErrorCode::none;
    Timestamp timestamp = no_timestamp;
    Offset offset = no_offset;
    LeaderEpoch leader_epoch = no_leader_epoch;
};

struct EpochEndOutcome {
    protocol::ErrorCode error = protocol::ErrorCode::none;
    LeaderEpoch leader_epoch = no_leader_epoch;
    Offset end_offset = no_offset;
};

/// What a follower asks its leader for.
struct FollowerPosition {
    Offset next;             ///< behind the last record
    LeaderEpoch last_epoch;  ///< of the last record; no_leader_epoch if there is none
    Offset log_start;
    Offset high_watermark;
    /// All before `next` counts as kept, so that the leader may be told of it.
    bool is_kept = true;
    /// Set while it may fetch ahead of its disk: records wait for their sync, but not many.
    Offset durable_end = no_offset;
};

/// What a leader sends to a follower beside records.
struct LeaderState {
    Offset high_watermark;
    Offset log_start;
};

/// A leader as the commands for mirrors see it.
struct MirrorPosition {
    LeaderEpoch leader_epoch;
    Offset log_start;
    Offset log_end;
    Offset high_watermark;
    /// All in-sync replicas have confirmed in this epoch that their logs agree up to there; no_offset until then.
    Offset replicated_end = no_offset;
    Offset own_start = no_offset;  ///< of a promoted topic: where its own records begin, or the log start
    std::int32_t open_transactions = 0;
    Offset follower_start = no_offset;  ///< the highest log start of a follower, if that is above the leader's
};

/// What became of one partition of a DeleteRecords.
struct DeletionOutcome {
    protocol::ErrorCode error = protocol::ErrorCode::none;
    Offset log_start = no_offset;  ///< the low watermark in the response
};

/// The offsets of a partition in the checkpoints of the log directory.
struct NotedOffsets {
    Offset recovery_point = no_offset;
    Offset log_start = no_offset;
    Offset first_dirty = no_offset;  ///< no_offset: it was never compacted
    Offset high_watermark = no_offset;
    friend bool operator==(const NotedOffsets&, const NotedOffsets&) = default;
};

class Partition {
 public:
    /// `high_watermark`: that a former process run had noted.
    Partition(PartitionTools& tools, std::unique_ptr<storage::Log> log, const PartitionConfig& config,
              Offset high_watermark = Offset(0));
    ~Partition();

    /// Thread-safe: where the partition lives.
    runtime::Shard& shard() const { return tools_.shard; }

    /// This node leads it from now on, or goes on with it while its replicas change.
    void lead(const Assignment& assignment);
    /// Another node leads it in `epoch`, or none: who waits is told NOT_LEADER_OR_FOLLOWER.
    void follow(LeaderEpoch epoch);

    // As a follower.

    FollowerPosition position() const;
    /// Appends what the leader of `epoch` sent for this log's end. A batch of a later epoch is left out, with all
    /// behind it: the leader was replaced while it read. Errors: corrupt; no_space; io.
    Result<> append_fetched(ByteView records, LeaderEpoch epoch, const LeaderState& leader);
    /// Where to cut the log, whose last epoch ends before `leaders` in the leader's log, or is not known there.
    Offset divergence(const DivergingEpoch& leaders) const;
    /// A leader forgets the epochs of deleted records, so it cannot tell that the logs part before its start. Returns
    /// the offset of the first batch in `records` if that batch shows it, by overlapping this log's end.
    std::optional<Offset> hidden_divergence(ByteView records, Offset leader_start) const;
    /// Removes the records from `end` on, unless may_truncate_in(epoch) has ended: then the next leader tells where to
    /// cut. An `end` after the log restarts it there. position().is_kept is false until this is on disk.
    /// Requires: no checkpoint names a record that is removed. Errors: would_block; io.
    Result<> truncate(Offset end, LeaderEpoch epoch);
    bool follows_in(LeaderEpoch epoch) const {
        return closed_ == protocol::ErrorCode::none && epoch == followed_epoch_;
    }
    bool may_truncate_in(LeaderEpoch epoch) const { return follows_in(epoch) || copies_in(epoch); }
    /// Whether the replica has stopped following, because it cannot save the committed records that it must remove.
    /// Ends with the truncation or the leader epoch. Thread-safe.
    bool has_unsaved_tail() const { return has_unsaved_tail_; }
    /// Returns true if it was not marked yet.
    bool mark_tail_unsaved() { return !has_unsaved_tail_.exchange(true); }
    /// How long the follower must not fetch, because it lags and its throttle is used up. Zero if it may.
    runtime::Duration throttle_time() const;
    bool syncs_before_commit() const { return config_.flush_before_commit; }
    const storage::FlushScheduler& flusher() const { return tools_.flusher; }
    /// Calls `on_kept` whenever more of the log has become durable, or its start has moved.
    void notify_when_kept(std::function<void()> on_kept) { on_kept_ = std::move(on_kept); }

    // As the leader of a copy in a mirror. Its log has the leader epochs of the source, all below its own.

    /// Returns whether it leads in `epoch`, and the topic's state lets it fetch from the source.
    bool copies_in(LeaderEpoch epoch) const;
    /// Appends the source's batches unchanged, and follows its log start. Requires: copies_in(). Errors: as
    /// append_fetched().
    Result<> append_mirrored(ByteView records, Offset source_start);
    /// Returns `nullopt` unless it leads.
    std::optional<MirrorPosition> mirror_position() const;

    // As a replica of a tiered topic.

    void set_remote(std::weak_ptr<RemoteLog> remote);
    std::shared_ptr<RemoteLog> remote() const { return remote_.lock(); }
    /// Lets pending reads try again.
    void on_remote_change() { fetch_waiters_.fire(tools_.shard); }
    bool is_open() const;
    /// Returns `nullopt` unless it leads.
    std::optional<LeaderEpoch> led_epoch() const;
    /// For remote retention. Requires: it leads.
    void raise_log_start(Offset start);
    Result<> roll();
    /// Removes the local segments that end by `end`. Requires: remote storage has their records.
    runtime::Task<Result<>> release_local(Offset end);
    /// Returns whether a restore gives the topic its remote segments.
    bool is_adopting() const { return config_.access.writer == Access::Writer::restore; }
    /// Drops the local records of a follower or an adopting leader in `epoch`, which goes on at `state.end`.
    /// Errors: would_block; corrupt; io.
    runtime::Task<Result<>> restart_at(storage::LogState state, LeaderEpoch epoch);
    /// Appends batches of a backup that continue the log at `from`, and lets it begin at `start`. Errors: would_block;
    /// invalid unless the topic is being restored and the log reaches `from`; others as append_fetched().
    Result<> append_restored(ByteView records, Offset from, Offset start);

    // As a leader.

    void on_follower_synced(const SyncReport& report);
    void on_isr_answer(const IsrAnswer& answer);
    /// Looks for followers that lag. To be called every half of replica.lag.time.max.ms.
    void check_followers();

    /// Wakes the followers, so that their next fetches confirm that this replica still led at `since`.
    void request_confirmation(runtime::TimePoint since);
    struct Confirmation {
        runtime::TimePoint since;
        runtime::TimePoint deadline;
        /// From then on the controller's word replaces that of a silent follower. It does not rule out a planned change
        /// of the leader that this node's metadata lacks.
        runtime::TimePoint followers_deadline = runtime::never;
    };
    /// Completes with no error once it is certain that no other replica had begun to lead at `since`. Otherwise with
    /// request_timed_out, or the reason why this one does not serve.
    runtime::Task<protocol::ErrorCode> confirm_leadership(Confirmation wanted);
    /// Stops serving clients if neither the controller nor the followers vouch for this leader, and resumes if they do.
    void check_contact();
    /// Returns the outcome of the last check_contact(). Thread-safe.
    bool is_cut_off() const { return is_cut_off_.load(std::memory_order_relaxed); }

    void set_config(const PartitionConfig& config, const storage::LogConfig& log_config);

    /// Checks and appends the one batch in `records`, which is changed in place.
    AppendOutcome append(MutableBytes records, const AppendRequest& request);
    /// Reports that the batch in `records` got `error` before it came to append().
    void on_refusal(ByteView records, protocol::ErrorCode error);

    /// Appends the marker that ends a transaction; wait for its end as for acks=all. A repeated marker is appended
    /// again. Errors beside those of append(): invalid_producer_epoch; transaction_coordinator_fenced.
    AppendOutcome append_marker(const TransactionEnd& end);

    /// Returns the guard that append() requires for `records`, a client's transactional batch. The transaction's
    /// coordinator is to confirm the transaction first. no_guard if append() can do without, because the transaction is
    /// open here or the batch will not be appended anyway. `transaction_version`: of the client; from 2 on the
    /// coordinator adds the partition to the transaction, which also happens where transactions are not verified.
    VerificationGuard begin_verification(ByteView records, std::int16_t transaction_version);

    /// Calls `done` once acks=all may be answered for what lies below `end` (PartitionCore::acknowledged_end), or with
    /// the error that prevents it; at once when it may.
    void when_acknowledged(Offset end, std::move_only_function<void(protocol::ErrorCode)> done);

    /// Begins a flush of the records that were appended without acks=all.
    void flush_unawaited();

    /// when_acknowledged() for coroutines of this shard.
    runtime::Task<protocol::ErrorCode> acknowledged(Offset end);
    /// The same, but completes with request_timed_out at `deadline`.
    runtime::Task<protocol::ErrorCode> acknowledged_by(Offset end, runtime::TimePoint deadline);

    /// DeleteRecords: moves the log start up to `before`; no_offset stands for the high watermark. The caller makes the
    /// new start durable, and retention removes the segments below it (PartitionManager::commit_log_starts).
    DeletionOutcome delete_records(Offset before);
    /// Returns the lowest log start of all replicas that are alive: whichever leads next, older records are gone.
    DeletionOutcome low_watermark() const;

    /// Reads records below the high watermark; not_leader_or_follower where there are none and some that a former
    /// incarnation had are not committed yet. `waiter`, when given, is armed: it fires when that moves on, as it does
    /// whenever the last stable offset does.
    ReadOutcome read(const ReadRequest& request, const std::shared_ptr<FetchWaiter>& waiter);

    /// ListOffsets: `timestamp` is a time or a special value. May read from the disk, but searches no remote records.
    /// offset_not_available where the answer may come back to less than clients have seen (KIP-207).
    /// `for_follower`: the latest offset is the log's end.
    OffsetOutcome find_offset(Timestamp timestamp, LeaderEpoch current_leader_epoch, Isolation isolation,
                              bool for_follower = false);

    /// As find_offset() for a client, in both tiers.
    runtime::Task<OffsetOutcome> search_offset(Timestamp timestamp, LeaderEpoch current_leader_epoch,
                                               Isolation isolation);
    /// Returns true if only search_offset() can answer.
    bool searches_remote_records(Timestamp timestamp) const;

    /// OffsetForLeaderEpoch (KIP-320).
    EpochEndOutcome epoch_end(LeaderEpoch current_leader_epoch, LeaderEpoch requested) const;

    /// Retention by time and size (Log::find_expired): nothing when nothing is due.
    Result<std::optional<storage::Expiry>> find_expired();
    /// Log::let_go.
    void let_go(const storage::Expiry& expiry);
    /// Of some segments: to be called until nothing comes. Returns the files that may be removed after
    /// file.delete.delay.ms.
    std::vector<std::string> delete_expired();

    /// Log::find_cleanable.
    Result<std::optional<storage::Cleanable>> find_cleanable();

    /// Returns what the checkpoints are to say from now on; nullopt if they say so since the last call. `again`: the
    /// last one may not have been written.
    std::optional<NotedOffsets> take_noted_offsets(bool again);

    /// Nothing may be appended or read any more: the topic is deleted, or the node stops. Who waits gets `reason`.
    /// Completes when no flush of the log is in flight, after which the partition may be destroyed.
    runtime::Task<void> close(protocol::ErrorCode reason);

    /// Stops serving, unless this leader knows more of its in-sync replicas than the metadata at `partition_epoch`: a
    /// partition that is opened from that metadata would not wait for all of them. close() must follow a `true`.
    bool stop_for_reopening(std::int32_t partition_epoch);

    /// Its log became durable further, or failed.
    void on_durable();

    /// From any shard, as is recompresses().
    protocol::ValidatorConfig validator_config() const;
    bool recompresses() const { return recompresses_.load(std::memory_order_relaxed); }
    /// The largest batch that may be appended.
    std::size_t max_batch_bytes() const {
        return std::min(config_.validator.max_message_bytes, static_cast<std::size_t>(log_->config().segment_bytes));
    }

    storage::Log& log() { return *log_; }
    Offset high_watermark() const { return core_.high_watermark(); }
    const PartitionTraffic& traffic() const { return traffic_; }
    /// For readers that send only a part of what they have read.
    void count_sent(std::uint64_t bytes) { traffic_.sent_bytes += bytes; }
    /// For the handlers of Produce and Fetch: each request counts once in each partition that it reaches.
    void count_produce_request() { ++traffic_.produce_requests; }
    void count_failed_produce_request() { ++traffic_.failed_produce_requests; }
    void count_fetch_request() { ++traffic_.fetch_requests; }
    void count_failed_fetch_request() { ++traffic_.failed_fetch_requests; }

    /// Asserts that role, high watermark and waiting requests agree with the log, and checks the log. For tests.
    void check_invariants() const;

 private:
    /// Appends batches of another log, up to the first one with a later epoch than allowed.
    Result<> append_copies(ByteView records, LeaderEpoch last_allowed_epoch);
    /// Appends batches of another cluster as their leader, and follows that cluster's log start.
    Result<> append_foreign(ByteView records, Offset source_start);
    /// Goes on as the leader of a copy whose log was truncated.
    void restart_leadership();
    AppendOutcome refuse_read_only() const;
    /// As Log::end_offset_for_epoch(), for a reader at `position`. A copy also knows epochs after its last one.
    storage::EpochEnd end_of_epoch(LeaderEpoch epoch, Offset position) const;
    /// Aborts the transactions whose coordinator is in another cluster. Returns false while some are open.
    bool abort_foreign_transactions();
    AppendOutcome write_marker(const TransactionEnd& end, bool acks_all = false);
    /// As a follower: how far is committed, and where the log starts.
    void take_over(const LeaderState& leader);
    protocol::ErrorCode check_leading(LeaderEpoch current_leader_epoch) const;
    /// As check_leading(), and not_leader_or_follower while this leader is cut off.
    protocol::ErrorCode check_serving(LeaderEpoch current_leader_epoch) const;
    /// Completes with true once the followers have confirmed, with false at `deadline` or the end of the leadership.
    runtime::Task<bool> wait_for_followers(runtime::TimePoint since, runtime::TimePoint deadline);
    /// As check_leading(), but a replica that follows may answer if the request allows it.
    protocol::ErrorCode check_reading(const ReadRequest& request) const;
    /// No record from there on is shown.
    Offset readable_end(Isolation isolation) const;
    /// What is sent to this follower counts towards the leader's throttle.
    bool is_throttled(const ReplicaFetch& fetch) const;
    /// Fills in what `wanted`, between log start and readable end, gives.
    Result<> read_records(const storage::ReadRequest& wanted, ReadOutcome& outcome);
    Result<> read_remote_records(const storage::ReadRequest& wanted, ReadOutcome& outcome);
    void share_validator_config();
    /// Searches the local records below `end` for a time or for the largest timestamp.
    OffsetOutcome find_local_offset(Timestamp timestamp, Offset end);
    /// Returns the last offset that is copied, or the one after it.
    OffsetOutcome find_tiered_offset(bool is_last_copied) const;
    /// Returns whether another one may follow.
    runtime::Task<Result<bool>> release_one_segment(Offset end, std::uint64_t truncations);
    /// The log's rules for producers, and those for the first batch of a transaction.
    storage::ProducerCheck check_producer(const protocol::BatchView& batch, const AppendRequest& request) const;
    /// Returns whether the producer is about to send the batches again that are missing before `batch`.
    bool expects_gap(const protocol::BatchView& batch);
    /// Returns `outcome` after on_refusal().
    AppendOutcome refuse_for_now(ByteView records, AppendOutcome outcome);
    AppendOutcome refuse_producer(const storage::ProducerCheck& check, const protocol::BatchView& batch,
                                  Offset log_start) const;
    void refuse_all(protocol::ErrorCode reason);
    void answer_waiters(protocol::ErrorCode reason);
    /// The high watermark or acknowledged_end() may have moved.
    void on_progress();
    /// Followers or in-sync replicas may have changed.
    void on_followers();
    Offset replicated_end() const;

    PartitionTools& tools_;
    bool has_unawaited_tail_ = false;  // no flush was asked for since the last append
    std::unique_ptr<storage::Log> log_;
    PartitionConfig config_;
    runtime::Guarded<protocol::ValidatorConfig> shared_validator_config_;
    std::atomic<bool> recompresses_ = false;
    PartitionCore core_;
    Followers followers_;
    TransactionGuards guards_;
    SequenceGaps gaps_;
    bool is_internal_;  ///< a topic of the broker's own: the last of the disk is for it
    bool leading_ = false;
    bool leads_copy_ = false;                ///< its leadership began in an epoch in which all batches are foreign
    bool has_foreign_transactions_ = false;  ///< perhaps; it leads a promoted topic and has yet to abort them
    LeaderEpoch followed_epoch_ = no_leader_epoch;  ///< none while it leads
    bool lags_ = false;                            ///< it follows, and its leader has committed records that it has not
    LeaderEpoch stamped_epoch_ = no_leader_epoch;  ///< that appended batches bear
    bool detached_ = false;                        ///< closed: its shard knows it no more
    protocol::ErrorCode closed_ = protocol::ErrorCode::none;
    NotedOffsets noted_;        ///< by the last take_noted_offsets()
    Offset told_committed_{0};  ///< those who wait were told of it
    bool is_telling_ = false;
    bool is_releasing_ = false;
    std::weak_ptr<RemoteLog> remote_;
    std::atomic<bool> has_unsaved_tail_ = false;
    std::atomic<bool> is_cut_off_ = false;
    runtime::TimePoint confirmation_since_ = runtime::TimePoint::min();  ///< the latest that was requested
    runtime::Signal followers_changed_{tools_.shard};
    PartitionTraffic traffic_;
    Offset timed_end_ = no_offset;  ///< of the batch whose commit is being timed
    runtime::TimePoint timed_since_{};
    /// A copy of the last batch, if that is small, until it is committed. It saves each follower a read of the file.
    storage::LogSlice last_batch_;
    FetchWaiters fetch_waiters_;     ///< for committed records
    FetchWaiters follower_waiters_;  ///< for records
    std::function<void()> on_kept_;
    std::multimap<Offset, std::move_only_function<void(protocol::ErrorCode)>> ack_waiters_;  ///< by end
};

}  // namespace moldau::replication
