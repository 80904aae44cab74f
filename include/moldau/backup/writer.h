#pragma once
// Writes the backups of a cluster, one in each round (ADR 0023). It asks the cluster as a client does, and keeps no
// state that the store lacks, so that another broker can take over. On the session's shard.

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include <moldau/backup/guarded_clock.h>
#include <moldau/backup/store.h>
#include <moldau/backup/thinning.h>
#include <moldau/client/session.h>
#include <moldau/runtime/workers.h>

namespace moldau::backup {

/// The settings in force for a topic.
struct TopicRule {
    bool may_have_segments = false;  ///< it is tiered, or has been
    bool holds_records = false;      ///< moldau.remote.backup.records
    bool is_being_restored = false;
    std::int64_t delete_retention_ms = 0;
    std::string origin{};  ///< of a restored topic: its backup
    TopicId source_id{};   ///< likewise: its id there
};

/// How the writer of a backup relates to this cluster.
enum class Kinship : std::uint8_t {
    own,          ///< a process that is registered in this cluster
    ended,        ///< an earlier process of this cluster, unless it goes on writing
    readdressed,  ///< it was this cluster, at another address
    replaced,     ///< it had this address, but another history: the disks were put back from a copy
    other,        ///< another history at another address: this cluster or that one is a clone
    undecided,    ///< this broker's metadata lags, or is of a copy in which the writer's broker has not started yet
};

struct RoundOptions {
    /// Returns the topics in the metadata, also those that the session may not describe.
    std::function<std::set<std::string>()> list_topics;
    std::function<TopicRule(const std::string& topic)> rule_of;
    /// Returns `nullopt` while the catalogue is not read.
    std::function<std::optional<DeletedSegmentsByTopic>()> deleted_segments;
    std::function<bool()> is_still_writer;
    std::int64_t delete_delay_ms = 0;
    runtime::Duration time_for_packs{};  ///< no further pack begins afterwards
    std::function<GuardedClock::Reading()> read_clock{};
    std::function<WriterStamp()> own_stamp{};
    /// Returns `nullopt` while this broker's metadata may be outdated.
    std::function<std::optional<Kinship>(const WriterStamp&)> kinship_of{};
    /// Returns false if this cluster has certainly not copied the segment.
    std::function<bool(const tiering::SegmentName&)> may_be_own{};
    std::function<OwnCopies()> list_own_copies{};
    /// Returns metadata::backup_sequence as far as this broker knows it; 0 if there is none.
    std::function<std::int64_t()> read_sequence{};
    /// Sets it. Returns whether the controller has confirmed that.
    std::function<runtime::Task<bool>(std::int64_t)> write_sequence{};
    bool replaces_others = false;  ///< the operator has declared any other writer gone
    bool expects_backups = false;  ///< the cluster has written some, so a store without any is the wrong one
    std::int64_t renewal_ms = 0;   ///< after this time an unchanged backup is written again; 0: never
    std::map<std::string, std::string> topic_defaults{};  ///< as in Backup
};

struct RoundReport {
    std::string problem{};  ///< empty if the newest backup in the store is complete and current
    bool has_store_failed = false;
    bool has_more = false;  ///< records were left for lack of time
    std::size_t lagging_partitions = 0;
    std::uint64_t pack_bytes = 0;      ///< of the packs of the newest backup
    std::uint64_t uploaded_bytes = 0;  ///< of the backup itself
    std::int64_t left_out_count = 0;
    std::string omission{};   ///< names these entries
    bool is_clone = false;    ///< `problem` names the original
    bool has_stored = false;  ///< the store has a backup of this writer
    /// Until this writer's first complete backup: for how long a successor of the newest complete one has been due.
    std::int64_t overdue_ms = 0;
};

class ClusterReader;

class Writer {
 public:
    /// Requires: `session`, `workers` and the store outlive this object.
    Writer(client::Session& session, Store store, runtime::Workers& workers, TopicId owner, std::string cluster_id);
    ~Writer();

    TopicId owner() const { return owner_; }
    /// Writes a backup unless the newest one is recent and says the same, and removes obsolete backups and packs.
    runtime::Task<RoundReport> run_round(RoundOptions options);
    /// Takes the place of `run_round` in a cluster whose backups are turned off: only finds out whether it is a clone.
    /// Returns the reason if it is. A failure of the store gives no result, and the next call tries again.
    runtime::Task<std::optional<std::string>> watch_for_original(RoundOptions options);
    /// Lets a round end soon. The caller closes the session.
    void close();

 private:
    /// Runs `work` on a worker.
    runtime::Task<client::Outcome<>> with_store(RoundReport& report, std::function<Result<>()> work);
    runtime::Task<client::Outcome<>> try_round(const RoundOptions& options, RoundReport& report);
    runtime::Task<client::Outcome<>> try_watch(const RoundOptions& options, RoundReport& report);
    runtime::Task<client::Outcome<Backup>> collect(const RoundOptions& options, RoundReport& report);

    /// Takes the newest backup as the one to continue. Returns whether it is of another history.
    runtime::Task<client::Outcome<bool>> begin(const RoundOptions& options, RoundReport& report);
    void begin_new_history();
    /// Raises the sequence in the metadata if `next` needs that. Returns the one for its stamp.
    runtime::Task<std::int64_t> advance_sequence(const RoundOptions& options, const Backup& next);
    /// Fails if a backup of another history has appeared, and this cluster is the clone. Returns the writers of
    /// the clones of this cluster that have written one.
    client::Outcome<std::vector<WriterStamp>> judge_other_writers(const RoundOptions& options, RoundReport& report);
    /// Sets the members of `next` that separate this cluster's segments and backups from those of its clones.
    void name_own_history(const RoundOptions& options, Backup& next) const;
    runtime::Task<client::Outcome<>> find_foreign_segments(const RoundOptions& options, Backup& next,
                                                           RoundReport& report);

    // These wait for the store.
    Result<OwnObjects> list_objects() const;
    Result<> load_newest();
    /// Renames this writer's backups whose times came from a clock that has been corrected since.
    Result<> correct_names(Timestamp now, runtime::TimePoint steady_now);
    /// Lists the backups and packs, and reads the backups that other writers have added.
    Result<> read_additions();
    Result<> read_series(std::int64_t delay_ms, Timestamp now);
    Result<> store_backup(Backup next, const std::optional<DeletedSegmentsByTopic>& deleted, std::int64_t delay_ms,
                          Timestamp now, RoundReport& report);
    Result<> put_and_read_back(const std::string& text, const BackupName& name, RoundReport& report);
    Result<> remove_obsolete(std::int64_t delay_ms, Timestamp round_start, Timestamp now);

    client::Session& session_;
    const Store store_;
    runtime::Workers& workers_;
    const TopicId owner_;
    const std::string cluster_id_;
    std::unique_ptr<ClusterReader> reader_;
    BackupSeries series_;
    std::optional<Backup> last_;           ///< that was made or loaded; the next one continues its extents
    std::optional<Timestamp> last_name_;   ///< if this writer has stored it
    PackSizes stored_packs_;               ///< by the last listing
    std::optional<Timestamp> busy_since_;  ///< the first of the rounds that have followed each other without a pause
    std::map<Timestamp, runtime::TimePoint> trial_names_;  ///< of the backups written before the clock was trusted
    std::map<Uuid, WriterStamp> other_writers_;  ///< by incarnation; they have added backups, and are not judged yet
    Timestamp moved_at_{0};                      ///< as in WriterStamp
    Timestamp started_at_{0};                    ///< likewise
    /// The `forked_at` of the history that this cluster has replaced.
    Timestamp other_history_{0};
    std::int64_t sequence_ = 0;                          ///< the metadata has certainly reached it
    std::optional<runtime::TimePoint> undecided_since_;  ///< of the newest backup's writer
    std::int64_t loaded_sequence_ = 0;  ///< of the backup that this writer continues; far above it in a new history
    std::set<Uuid> clone_writers_;      ///< as in Backup
    std::set<Uuid> late_writers_;       ///< ended processes that have added a backup
    bool expects_backups_ = false;      ///< as in the options of the current round
    bool has_completed_ = false;        ///< a round has ended without a problem
    bool owes_sequence_ = false;        ///< the cluster has changed since the sequence was raised
    bool is_fork_unstored_ = false;     ///< a new history has begun, and has no backup yet
    bool has_compared_ = false;         ///< the leaders have compared their logs with the loaded extents
    bool lists_segments_ = false;       ///< the store may have segments of another history that no backup names
};

}  // namespace moldau::backup
