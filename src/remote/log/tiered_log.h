#pragma once
// The remote part of one replica's log (ADR 0020). Its task copies segments and applies remote retention while the
// replica leads, and in any role releases local segments and replaces their damaged copies. Owned by that task and by
// its shard's table.

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <moldau/tiering/chain.h>

#include "catalogue/feed.h"
#include "catalogue/store_check.h"
#include "log/replica_survey.h"
#include "store/downloads.h"

namespace moldau::remote {

struct TierSettings {
    runtime::Duration task_interval{};
    runtime::Duration search_timeout{};
    bool starts_at_last_copy = true;
};

/// The tiered logs of one shard share these services and settings.
struct TierTools {
    runtime::Shard& shard;
    runtime::Shard& first;  ///< of `feed`, `store_check` and `survey`
    node::Node& node;
    Feed& feed;
    StoreCheck& store_check;
    ReplicaSurvey& survey;
    Bucket& bucket;
    Downloads& downloads;
    std::function<void(const std::string&)> warn;  ///< drops lines once there are many
    TierSettings settings{};
    protocol::Decompressor decompressor{};
    std::size_t uploads = 0;  ///< in progress
    runtime::Signal upload_ended{shard};
};

struct LogReport {
    bool is_leader = false;
    bool is_loaded = false;
    std::uint64_t remote_bytes = 0;
    std::size_t remote_segments = 0;
    std::uint64_t backlog_bytes = 0;  ///< of the closed segments that await their copy
    Offset local_start{0};
    Offset copied_end = no_offset;
    Offset gap = no_offset;  ///< the first offset that is in neither tier
    runtime::Duration failing_for{};
    std::string problem{};
    bool may_release = false;
    bool has_ended = false;        ///< the topic is not tiered, and nothing is remote
    std::string ending_problem{};  ///< why the leader cannot end the tiering yet
};

class TieredLog final : public replication::RemoteLog {
 public:
    TieredLog(TierTools& tools, tiering::PartitionKey key, std::shared_ptr<replication::Partition> partition)
        : tools_(tools), key_(std::move(key)), partition_(std::move(partition)) {}

    const std::shared_ptr<replication::Partition>& partition() const { return partition_; }
    runtime::Task<void> run(std::shared_ptr<TieredLog> self, runtime::Gate::Hold hold);
    void close();
    /// Ignores a snapshot that is older than the last one.
    void take(const CopiesSnapshot& snapshot);
    /// Reports that the topic's settings may have changed.
    void on_settings();
    /// Lets those who wait for a download try again.
    void notify();
    LogReport report();
    /// Returns whether audit() has work now.
    bool needs_audit() const;
    /// Compares the copies of a leader with the store, so that report() names lost ones before a reader meets them.
    /// Requires: needs_audit(), and no other call is in progress.
    runtime::Task<void> audit();

    Result<std::optional<replication::RemoteRecords>> read(const storage::ReadRequest& request,
                                                           bool lists_aborted) override;
    runtime::Task<Result<std::optional<storage::TimestampAndOffset>>> find_by_timestamp(Timestamp target) override;
    std::optional<Timestamp> max_timestamp() override;
    std::optional<storage::TimestampAndOffset> find_copy(Offset offset) override;
    std::optional<Offset> copied_end() override;
    bool starts_at_last_copy() const override { return tools_.settings.starts_at_last_copy && is_tiered(); }
    runtime::Task<Result<storage::LogState>> download_state(Offset offset, AskLeader end_of_epoch) override;

 private:
    struct CachedChain {
        std::tuple<std::uint64_t, Offset, Offset, std::uint64_t> inputs{};
        tiering::Chain chain{};
    };
    /// A copy whose objects this process may have written, and which is not finished.
    struct Attempt {
        tiering::SegmentPtr segment;
        std::uint64_t truncations = 0;  ///< of the log at its start
        bool may_be_finished = false;
    };
    /// Reads that have failed with only short pauses between them.
    struct ReadFailures {
        runtime::TimePoint first;
        runtime::TimePoint last;
        std::string problem;

        bool goes_on_at(runtime::TimePoint now) const { return now - last < std::chrono::seconds(30); }
    };
    /// A batch in a downloaded piece.
    struct Place {
        std::span<const tiering::Link> links;  ///< from the batch's on
        std::shared_ptr<const PieceFile> file;
        std::size_t batch = 0;
    };

    const storage::Log& log() const { return partition_->log(); }
    bool is_active() const { return !is_closed_ && partition_->is_open(); }
    bool is_tiered() const {
        const storage::Tiering mode = partition_->log().config().tiering;
        return mode == storage::Tiering::copying || mode == storage::Tiering::frozen;
    }
    /// The copies that serve readers. Valid until the task suspends. Requires: the catalogue is loaded.
    const tiering::Chain& readable_chain();
    /// The copies that replace local segments.
    const tiering::Chain& committed_chain();
    Offset committed_end() { return std::min(partition_->high_watermark(), log().log_end()); }
    const tiering::Chain& chain_up_to(Offset end, tiering::Agreement agreement, CachedChain& cached);
    std::optional<Offset> find_gap();
    /// Raises a leader's log start past deleted copies.
    void follow_deletions();

    // The steps of the task. Those with a bool return whether more is to be done at once.
    runtime::Task<Result<bool>> work();
    void note_outcome(const Result<bool>& outcome);
    /// Lets the leader of a topic that is being restored go on at the end of its finished copies.
    runtime::Task<Result<bool>> adopt_copies();
    Result<> roll_if_idle();
    void apply_retention();
    /// Copies the next segment. If that keeps failing, it gives up the expired ones. Requires: is_copying(), and it
    /// leads.
    runtime::Task<Result<bool>> copy_or_expire();
    /// Raises the log start past expired segments that await their copy. Requires: as copy_or_expire().
    void expire_uncopied();
    /// Commits "delete started". The Remover does the rest.
    runtime::Task<Result<bool>> delete_copies(std::vector<tiering::SegmentPtr> copies);
    runtime::Task<Result<bool>> delete_obsolete(LeaderEpoch epoch);
    runtime::Task<Result<bool>> release_copied();

    // Copying: tiered_log_copying.cpp.
    bool is_copying() { return is_active() && snapshot_.copies && log().config().tiering == storage::Tiering::copying; }
    /// Copies the first segment that has no copy; with `damaged`, the first one that only this link covers. Returns
    /// false if none is due. Requires: is_copying(), and without `damaged` it leads.
    runtime::Task<Result<bool>> copy_next(std::optional<tiering::Link> damaged);
    Result<std::optional<storage::SegmentExport>> export_next(const std::optional<tiering::Link>& damaged);
    /// `replaced`: null, or the damaged copy.
    runtime::Task<Result<>> copy(const storage::SegmentExport& local, tiering::SegmentPtr replaced);
    /// Returns the copy that an earlier try has started for this segment, or records a new one. It is then the last
    /// attempt.
    runtime::Task<Result<tiering::SegmentPtr>> start_copy(const storage::SegmentExport& local);
    /// Succeeds if the segment may be copied.
    runtime::Task<Result<>> verify(const storage::SegmentExport& local, std::uint64_t truncations);
    /// Lets another replica copy a segment that this one cannot read. Returns the error to report.
    runtime::Task<Error> leave_to_other_replica(Error damage);
    runtime::Task<Result<>> confirm_store();
    runtime::Task<Result<>> record(tiering::SegmentPtr segment, tiering::SegmentState state);
    /// Removes objects that were written after another leader had deleted their copy.
    runtime::Task<Result<>> settle_attempts();

    // The end of the tiering: tiered_log_ending.cpp.
    /// Requires: it leads in `epoch`, the topic is not tiered, and not has_ended().
    runtime::Task<Result<bool>> end_tiering(LeaderEpoch epoch);
    bool has_ended();
    /// Lets the next round follow soon, and reports the reason if it lasts.
    void await_replicas(const std::string& reason);
    void note_ending(const std::string& problem);

    // Damaged copies: tiered_log_repair.cpp.
    /// As Bucket::confirm(). Notes the copy as damaged or intact.
    runtime::Task<Result<>> confirm_copy(tiering::SegmentPtr segment);
    /// Succeeds if intact copies in this broker's store have these offsets. Requires: the catalogue is loaded.
    runtime::Task<Result<>> confirm_offsets(Offset start, Offset end);
    /// The committed chain without the copies that are noted as damaged. Valid until the next call or suspension.
    const tiering::Chain& intact_chain();
    /// Returns the offsets of this log in a copy, unless it is deleted or of another history.
    std::optional<tiering::Link> link_of(const tiering::SegmentPtr& segment);
    runtime::Task<Result<bool>> replace_damaged();
    runtime::Task<Result<>> replace(tiering::SegmentPtr damaged);

    // Lost copies: tiered_log_audit.cpp.
    bool can_audit() const;
    runtime::Task<Result<>> list_copies();
    /// Adds the copies that the last audit has missed, as far as the log still needs them.
    void report_lost(LogReport& report) const;

    // Reading: tiered_log_reading.cpp. A result without a value means that a download is pending.
    Result<std::optional<replication::RemoteRecords>> read_downloaded(const storage::ReadRequest& request,
                                                                      bool lists_aborted);
    /// Finds the first batch that ends after `from`, and moves `from` past offsets without batches. The place has no
    /// file if `from` has reached the local start.
    Result<std::optional<Place>> locate(Offset& from, std::size_t wanted_bytes);
    Result<std::optional<std::vector<storage::AbortedTransaction>>> list_aborted(std::span<const tiering::Link> links,
                                                                                 Offset from, Offset end);
    /// Searches from `from` on, and moves it.
    Result<std::optional<storage::TimestampAndOffset>> search_downloaded(Timestamp target, Offset& from);
    std::unexpected<Error> missing(Offset offset);

    TierTools& tools_;
    const tiering::PartitionKey key_;
    const std::shared_ptr<replication::Partition> partition_;
    CopiesSnapshot snapshot_;
    Offset copies_end_{0};  ///< no copy ends later
    CachedChain readable_;
    CachedChain committed_;
    tiering::Chain intact_;
    std::vector<Attempt> attempts_;
    std::map<Uuid, tiering::SegmentPtr> damaged_;      ///< by their ids
    std::optional<runtime::TimePoint> damaged_since_;  ///< without another replica replacing one of them
    runtime::TimePoint next_handover_at_ = runtime::TimePoint::min();
    std::vector<tiering::Link> lost_;  ///< by the last audit: offsets that neither the store nor this replica has
    runtime::TimePoint next_audit_at_ = runtime::TimePoint::min();
    runtime::TimePoint next_listing_at_ = runtime::TimePoint::min();
    bool is_due_ = false;  ///< the task should not wait for its interval
    std::optional<runtime::TimePoint> failing_since_;
    std::optional<runtime::TimePoint> copy_failing_since_;  ///< while it leads
    std::string problem_;
    std::optional<ReadFailures> read_failures_;
    Offset reported_gap_ = no_offset;
    bool was_tiered_ = false;  ///< at the last on_settings()
    bool is_releasing_ = false;
    std::optional<runtime::TimePoint> unknown_since_;  ///< the ending waits for a replica
    std::string ending_problem_;
    bool is_closed_ = false;
    runtime::Signal due_{tools_.shard};
    runtime::Signal changed_{tools_.shard};  ///< copies or downloads
};

}  // namespace moldau::remote
