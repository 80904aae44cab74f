#pragma once
// Drives the raft core: owns it, the log `__cluster_metadata-0`, the election state and the snapshots, and carries
// messages between the core and the other members. Owned by the node's control, on its shard, with its listener: the
// controller and the metadata applier behind one port. Calls of the listener come one after another, and it may propose
// from within them.
//
// Records that are proposed during one turn of the shard, the beginning of the epoch included, are made durable by one
// flush.

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <moldau/net/remote_nodes.h>
#include <moldau/node/event_log.h>
#include <moldau/node/quorum_status.h>
#include <moldau/protocol/record_batch.h>
#include <moldau/raft/core.h>
#include <moldau/raft/snapshot.h>
#include <moldau/runtime/async.h>
#include <moldau/runtime/disk.h>
#include <moldau/runtime/transport.h>
#include <moldau/storage/log.h>

namespace moldau::node {

class QuorumLinks;
struct LoadedSnapshot;

inline constexpr runtime::Chore applying_metadata{"applying committed metadata", std::chrono::microseconds(5)};

/// Who lives from the metadata log. Batches are borrowed during the call.
class MetadataListener {
 public:
    virtual ~MetadataListener() = default;

    /// A snapshot begins, of which its data batches follow. Their offsets mean nothing. Later a leader may send another
    /// one, if this log has fallen far behind. These two run on any thread, beside the other calls; an error ends it.
    virtual void on_snapshot(raft::SnapshotId id) = 0;
    virtual Result<> on_snapshot_batch(const protocol::BatchView& batch) = 0;
    /// The state of the snapshot replaces the former one. During open() this and on_recovered come on any thread.
    virtual void on_snapshot_end(raft::SnapshotId /*id*/) {}
    /// A batch that the log holds behind the snapshot, control batches included: it may be committed later. Nothing is
    /// written before all were taken.
    virtual Result<> on_recovered(const protocol::BatchView& batch) = 0;
    /// All that on_recovered took, up to `end`, is committed, before anything came by on_commit: it comes no more.
    virtual void on_recovered_committed(Offset end) = 0;
    /// A committed batch of the log, control batches included, in order and without gaps. After an error there are no
    /// more, and it comes back by on_failure.
    virtual Result<> on_commit(const protocol::BatchView& batch) = 0;
    /// The same for a data batch with more records than a slice of `applying_metadata` has. Of the other calls only
    /// those about leaders, members and failures may come meanwhile.
    virtual runtime::Task<Result<>> on_large_commit(const protocol::BatchView& batch) { co_return on_commit(batch); }
    /// A new leader, or none. When this node leads, all before `epoch_start` has been told to be committed.
    virtual void on_leader_change(const raft::Leadership& leadership) = 0;
    /// Makes the framed records of the state after the last on_commit, on any thread: there may be millions. Nothing
    /// where that is the midst of a transaction.
    using SnapshotRecords = std::function<std::vector<Bytes>()>;
    virtual std::optional<SnapshotRecords> snapshot_records() = 0;
    /// Nobody listens any more where that member did.
    virtual void on_member_gone(NodeId /*member*/) {}
    /// Members of another cluster refuse this node, and `reason` says what to do. Repeated while they do.
    virtual void on_foreign_member(const std::string& /*reason*/) {}
    /// The disk is full: nothing is committed until there is room, which the driver looks for by itself.
    virtual void on_lack_of_room() = 0;
    /// The device failed, or what it holds is damaged: nothing is committed any more. Called once.
    virtual void on_failure(const Error& error) = 0;
};

struct RaftDriverOptions {
    runtime::Disk& disk;
    runtime::Transport& transport;
    std::shared_ptr<net::RemoteNodes> nodes = std::make_shared<net::RemoteNodes>();
    runtime::Shard& shard;
    std::string directory;          ///< of the partition, in metadata.log.dir
    raft::Options core;             ///< who this replica is, and how it reaches the others
    raft::VoterSet static_voters;   ///< controller.quorum.voters, for directories of kraft.version 0
    storage::LogConfig log_config;  ///< metadata.log.segment.*; retention does not apply
    Offset high_watermark{0};       ///< checkpointed: all before it must be there, and is never cut
    bool clean_shutdown = false;
    bool written_by_kafka = false;
    bool is_restored = false;                       ///< as in raft::StoredElection
    bool skips_recovery = false;                    ///< the same
    std::int64_t snapshot_after_bytes = 20 << 20;   ///< metadata.log.max.record.bytes.between.snapshots
    std::int64_t snapshot_interval_ms = 3'600'000;  ///< metadata.log.max.snapshot.interval.ms, 0: by bytes alone
};

class RaftDriver {
 public:
    /// Recovers the log and gives the newest snapshot to the listener. Errors: corrupt, naming the file, when what was
    /// durable for certain is damaged or missing: nothing is cut then; io; the listener's. Waits for the device.
    /// Requires: nothing else touches the listener meanwhile; options' disk and shard, and the listener, outlive it.
    static Result<std::unique_ptr<RaftDriver>> open(const RaftDriverOptions& options, MetadataListener& listener);
    ~RaftDriver();
    RaftDriver(const RaftDriver&) = delete;
    RaftDriver& operator=(const RaftDriver&) = delete;

    /// Makes the election state with which open() resumed durable. Waits for the device. Requires: before start().
    Result<> save_resumed_election();

    /// Begins: commits what the log holds, and leads. Listener's calls begin within it.
    void start();

    /// As Core::propose. Written when this returns or right after the listener's call that it was made from. After a
    /// failure nothing is accepted any more.
    std::expected<Offset, raft::ProposeRefusal> propose(LeaderEpoch epoch, std::span<const Bytes> values,
                                                        raft::Grouping grouping = raft::Grouping::one_batch);

    /// As Core::upgrade_kraft_version.
    Result<> upgrade_kraft_version(bool validate_only);

    /// Logs what the quorum waits for, and events that were held back. Call about once a second.
    void report_progress();

    /// Answers a request of another member or of a client, which came by `listener`. Errc::closed when this node stops
    /// or its log has failed. Requires: texts of `request` live until the answer is there.
    runtime::Task<Result<raft::Response>> answer(raft::Request request, std::string listener);

    /// Lets another voter lead, if there are others, and stands for no election any more. The log goes on.
    void resign();

    /// Resigns, waits for what is in flight and closes the log. Call once; nothing but the destructor then.
    runtime::Task<Result<>> close();

    /// The disk is full, and what was proposed waits for room. What is proposed meanwhile waits behind it, unbounded:
    /// do not.
    bool lacks_room() const { return lacks_room_; }

    /// When the flush began that the disk is at; `never` if it is at none. From any thread.
    runtime::TimePoint flushing_since() const { return flushing_since_; }

    /// Whether this replica is still recovering from lost votes or a lost log. From any thread.
    bool is_recovering() const { return is_recovering_; }

    QuorumStatus status() const;

    const raft::Core& core() const { return core_; }
    raft::Now now() const;

 private:
    struct Recovery;
    RaftDriver(const RaftDriverOptions& options, MetadataListener& listener, Recovery recovery);

    void pump();
    bool obey(raft::Output output);
    void wake_at(std::optional<raft::MonotonicMs> deadline);

    // Messages.
    using Answered = runtime::Handler<Result<raft::Response>>;
    void send(raft::Outgoing outgoing);
    void fill(raft::Response& response, const raft::LogRead& read);
    void fill(raft::Response& response, const raft::SnapshotRead& read) const;
    /// Answers all who wait: this replica answers no more.
    void refuse_waiting();

    // The operator's log and the metrics: raft_reports.cpp.
    void count_records(const raft::Output& output);
    void log_events(raft::Output& output);
    void tell_of_foreign_member(const raft::Endpoint& member);

    // The log.
    Result<> truncate(Offset end);
    Result<> append(std::vector<raft::Append> appends);
    Result<> write_out();
    void begin_to_wait_for_room(const Error& error);
    runtime::Task<void> wait_for_room();
    void fail_with(Error error);
    runtime::Task<void> flush();
    bool wants_flush() const;

    // Committed records: raft_delivery.cpp.
    /// Delivers a few records at once, and more in slices.
    void deliver(raft::CommittedRange range);
    runtime::Task<void> deliver_in_slices();
    runtime::Task<Result<>> deliver_piece();
    void note_delivered(const protocol::BatchView& batch);
    void end_delivery(Result<> outcome);
    void announce_leadership();

    // Snapshots: raft_snapshots.cpp.
    void snapshot_if_due();
    runtime::Task<void> make_snapshot(raft::SnapshotId id, std::function<Bytes()> content);
    runtime::Task<void> drop_before(Offset oldest_snapshot);
    runtime::Task<void> tell_of_snapshots(Offset start);
    void take_piece(raft::SnapshotPiece piece);
    /// Continues behind a snapshot that a leader has sent.
    runtime::Task<void> install(raft::SnapshotId id, std::shared_ptr<const Bytes> content);
    Result<> begin_behind(const LoadedSnapshot& snapshot);

    const RaftDriverOptions options_;
    MetadataListener& listener_;
    std::unique_ptr<storage::Log> log_;
    raft::Core core_;
    std::unique_ptr<QuorumLinks> links_;
    runtime::Gate gate_;

    bool pumping_ = false;
    bool flushing_ = false;
    std::atomic<runtime::TimePoint> flushing_since_ = runtime::never;
    bool failed_ = false;
    bool closing_ = false;
    std::optional<raft::StateToSave> state_to_save_;
    std::string saved_vote_;  ///< the content of moldau.vote
    std::atomic<bool> is_recovering_;
    EventLog events_;
    /// The end of each batch that this leader has appended and not committed yet, with the time of the append.
    std::deque<std::pair<Offset, runtime::TimePoint>> uncommitted_batches_;
    runtime::TimePoint started_at_{};
    runtime::TimePoint next_vote_report_{};
    std::optional<runtime::TimePoint> next_outage_report_;  ///< set while a lack of a leader is being reported
    runtime::TimerQueue::Id timer_{};
    std::optional<raft::MonotonicMs> wakes_at_;

    std::map<std::uint64_t, Answered> waiting_;  ///< for answers, by the number that the request got here
    std::uint64_t last_request_ = 0;

    std::deque<raft::Append> unwritten_;  ///< in order; not empty only while there is no room
    bool lacks_room_ = false;
    bool waiting_for_room_ = false;
    runtime::Signal closing_began_;

    Offset committed_end_{0};
    Offset rehearsed_end_{0};     ///< the listener has taken the records before it by on_recovered_committed
    bool is_delivering_ = false;  ///< in slices
    runtime::Signal delivered_;
    std::optional<raft::Leadership> unannounced_leadership_;

    bool snapshotting_ = false;
    Bytes incoming_snapshot_;  ///< the pieces so far of what a leader sends
    Offset recovered_end_;     ///< of what on_recovered took; 0 once something is committed
    raft::SnapshotId last_snapshot_;
    raft::SnapshotId applied_;        ///< names what the listener's state holds
    Timestamp applied_timestamp_{0};  ///< of the last batch delivered
    std::int64_t bytes_since_snapshot_ = 0;
    Timestamp last_snapshot_at_;
};

}  // namespace moldau::node
