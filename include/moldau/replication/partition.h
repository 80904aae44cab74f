#pragma once
// A partition of this node: the driver that joins the pure core (how far is committed) with its log and with those who
// wait for it. Made and owned by the partition manager; lives on one shard, where all but shard() is called.
// It has one role at a time (partition_role.h). Its other jobs are the public members at its end. They read it as
// every caller does, and report their changes of the log as PartitionEvents.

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
#include <moldau/replication/append_rules.h>
#include <moldau/replication/fetch_waiter.h>
#include <moldau/replication/partition_copying.h>
#include <moldau/replication/partition_core.h>
#include <moldau/replication/partition_events.h>
#include <moldau/replication/partition_role.h>
#include <moldau/replication/partition_tiering.h>
#include <moldau/replication/partition_upkeep.h>
#include <moldau/replication/sequence_gaps.h>
#include <moldau/replication/throttle.h>
#include <moldau/replication/transaction_guards.h>
#include <moldau/runtime/async.h>
#include <moldau/runtime/guarded.h>
#include <moldau/storage/flush_scheduler.h>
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
    bool awaits_deletion = false;  ///< moldau.table.closure is set
};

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
    runtime::TimePoint handover_deadline{};  ///< if it is leaving: until then a refusal waits for a successor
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
    bool awaits_successor = false;  ///< the client gets the error only after await_successor()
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
    /// Of the records' buffer, if the log may keep it until the batch is durable.
    storage::BufferOwner owner = {};
};

/// Ends a producer's transaction in a partition.
struct TransactionEnd {
    ProducerId producer_id;
    ProducerEpoch producer_epoch;
    bool commit = false;
    std::int32_t coordinator_epoch = 0;
    std::int16_t transaction_version = 0;  ///< of the coordinator that sends the marker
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
    std::uint64_t produce_requests = 0;  ///< the handlers count each request once in each partition that it reaches
    std::uint64_t failed_produce_requests = 0;
    std::uint64_t fetch_requests = 0;  ///< of followers, too
    std::uint64_t failed_fetch_requests = 0;
    runtime::Duration commit_time{};  ///< from the append until the commit, of one batch at a time
    std::uint64_t timed_commits = 0;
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

/// What became of one partition of a DeleteRecords.
struct DeletionOutcome {
    protocol::ErrorCode error = protocol::ErrorCode::none;
    Offset log_start = no_offset;  ///< the low watermark in the response
};

class Partition final : private PartitionEvents {
 public:
    /// `high_watermark`: that a former process run had noted.
    Partition(PartitionTools& tools, std::unique_ptr<storage::Log> log, const PartitionConfig& config,
              Offset high_watermark = Offset(0));
    ~Partition() override;

    /// Thread-safe: where the partition lives.
    runtime::Shard& shard() const { return tools_.shard; }

    /// This node leads it from now on, or goes on with it while its replicas change.
    void lead(const Assignment& assignment);
    /// Another node leads it in `epoch`, or none: who waits is told NOT_LEADER_OR_FOLLOWER.
    void follow(LeaderEpoch epoch);

    bool syncs_before_commit() const { return config_.flush_before_commit; }
    const storage::FlushScheduler& flusher() const { return tools_.flusher; }
    const PartitionConfig& config() const { return config_; }
    /// Returns true for a topic of the broker's own, which may use the last of the disk.
    bool is_internal() const { return is_internal_; }

    /// Returns null in another role. A waiter's callback or a failed write may end the role, so keep no result over
    /// them.
    const role::Follower* as_follower() const { return as<role::Follower>(); }
    bool is_closed() const { return as<role::Closed>() != nullptr; }
    bool leads_copy() const { return as<role::CopyLeader>() != nullptr; }
    bool is_leading() const { return as<role::Leader>() != nullptr || leads_copy(); }
    /// Returns false once it is closed, or its log or its directory has failed.
    bool is_open() const;
    /// Returns the error for a request to the leader of `current_leader_epoch`, or of any epoch for no_leader_epoch.
    protocol::ErrorCode check_leading(LeaderEpoch current_leader_epoch) const;
    /// As check_leading(), and not_leader_or_follower while this leader is cut off.
    protocol::ErrorCode check_serving(LeaderEpoch current_leader_epoch) const;
    /// Returns `nullopt` unless it leads.
    std::optional<LeaderEpoch> led_epoch() const;
    /// Returns whether a restore gives the topic its remote segments.
    bool is_adopting() const { return config_.access.writer == Access::Writer::restore; }

    // As a leader.

    /// Requires: is_leading().
    const Followers& follower_states() const { return followers(); }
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
    /// Completes once this replica no longer leads, or at `deadline` or the tools' `handover_deadline`.
    runtime::Task<void> await_successor(runtime::TimePoint deadline);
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
                              bool for_follower = false) const;
    /// Searches the local records below `end` for a time or for the largest timestamp.
    OffsetOutcome find_local_offset(Timestamp timestamp, Offset end) const;

    /// OffsetForLeaderEpoch (KIP-320).
    EpochEndOutcome epoch_end(LeaderEpoch current_leader_epoch, LeaderEpoch requested) const;

    /// Nothing may be appended or read any more: the topic is deleted, or the node stops. Who waits gets `reason`.
    /// Completes when no flush of the log is in flight, after which the partition may be destroyed.
    runtime::Task<void> close(protocol::ErrorCode reason);

    /// Stops serving, unless this leader knows more of its in-sync replicas than the metadata at `partition_epoch`: a
    /// partition that is opened from that metadata would not wait for all of them. close() must follow a `true`.
    bool stop_for_reopening(std::int32_t partition_epoch);

    void on_durable() override;

    /// From any shard, as is recompresses().
    protocol::ValidatorConfig validator_config() const;
    bool recompresses() const { return recompresses_.load(std::memory_order_relaxed); }
    /// The largest batch that may be appended.
    std::size_t max_batch_bytes() const {
        return std::min(config_.validator.max_message_bytes, static_cast<std::size_t>(log_->config().segment_bytes));
    }

    const storage::Log& log() const { return *log_; }
    const PartitionCore& core() const { return core_; }
    Offset high_watermark() const { return core_.high_watermark(); }
    /// No record from there on is shown.
    Offset readable_end(Isolation isolation) const;

    /// Asserts that role, high watermark and waiting requests agree with the log, and checks the log. For tests.
    void check_invariants() const;

 private:
    void on_log_start() override;
    void on_truncation() override;
    void on_restart() override;
    void on_remote_change() override;
    void on_fetched(const LeaderState& leader) override;
    void before_foreign_append() override;
    void on_foreign_append(Offset first, std::uint64_t size_bytes) override;

    /// As as_follower(), for any role.
    template <class State>
    State* as() {
        return std::get_if<State>(&role_);
    }
    template <class State>
    const State* as() const {
        return std::get_if<State>(&role_);
    }
    Followers& followers() { return role::followers_of(role_); }
    const Followers& followers() const { return role::followers_of(role_); }

    BatchFacts facts_of(const protocol::BatchView& batch, const storage::ProducerCheck& check,
                        const AppendRequest& request) const;
    AppendOutcome refuse_request(AppendVerdict verdict, ByteView records);
    AppendOutcome repeat_outcome(const storage::ProducerBatch& original, bool acks_all);
    AppendOutcome write(ByteView records, const protocol::ValidatedBatch& validated, bool acks_all, Timestamp now,
                        const storage::BufferOwner& owner = {});
    /// Goes on as the leader of a copy whose log was truncated.
    void restart_leadership();
    AppendOutcome refuse_read_only() const;
    /// As Log::end_offset_for_epoch(), for a reader at `position`. A copy also knows epochs after its last one.
    storage::EpochEnd end_of_epoch(LeaderEpoch epoch, Offset position) const;
    /// Aborts the transactions whose coordinator is in another cluster. Returns false while some are open.
    bool abort_foreign_transactions();
    AppendOutcome write_marker(const TransactionEnd& end, bool acks_all = false);
    /// Completes with true once the followers have confirmed, with false at `deadline` or the end of the leadership.
    runtime::Task<bool> wait_for_followers(runtime::TimePoint since, runtime::TimePoint deadline);
    /// As check_leading(), but a replica that follows may answer if the request allows it.
    protocol::ErrorCode check_reading(const ReadRequest& request) const;
    /// What is sent to this follower counts towards the leader's throttle.
    bool is_throttled(const ReplicaFetch& fetch) const;
    /// Fills in what `wanted`, between log start and readable end, gives.
    Result<> read_records(const storage::ReadRequest& wanted, ReadOutcome& outcome);
    void share_validator_config();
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
    Role role_;
    TransactionGuards guards_;
    SequenceGaps gaps_;
    bool is_internal_;
    bool detached_ = false;                        ///< closed: its shard knows it no more
    Offset told_committed_{0};  ///< those who wait were told of it
    bool is_telling_ = false;
    std::atomic<bool> is_cut_off_ = false;
    runtime::TimePoint confirmation_since_ = runtime::TimePoint::min();  ///< the latest that was requested
    runtime::Signal followers_changed_{tools_.shard};
    Offset timed_end_ = no_offset;  ///< of the batch whose commit is being timed
    runtime::TimePoint timed_since_{};
    /// A copy of the last batch, if that is small, until it is committed. It saves each follower a read of the file.
    storage::LogSlice last_batch_;
    FetchWaiters fetch_waiters_;     ///< for committed records
    FetchWaiters follower_waiters_;  ///< for records
    std::multimap<Offset, std::move_only_function<void(protocol::ErrorCode)>> ack_waiters_;  ///< by end

 public:
    PartitionTraffic traffic;
    PartitionCopying copying{*this, *this, tools_, *log_};
    PartitionTiering tiering{*this, *this, tools_, *log_};
    PartitionUpkeep upkeep{*this, *this, tools_, *log_, guards_, gaps_};
};

}  // namespace moldau::replication
