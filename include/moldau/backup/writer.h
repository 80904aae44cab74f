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
    /// Returns metadata::backup_sequence as far as this broker knows it.
    std::function<std::int64_t()> read_id{};
    /// Sets it. Fails if the controller has a higher one. Returns false if the controller is one of Apache Kafka, which
    /// lacks the setting.
    std::function<runtime::Task<client::Outcome<bool>>(std::int64_t)> record_id{};
    bool lists_segments = true;    ///< false while a leader of the catalogue cannot write packs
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
    std::string omission{};      ///< names these entries
    bool is_locked_out = false;  ///< the store has a backup with a higher id than the metadata
    bool has_stored = false;     ///< the store has a backup of this writer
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
    /// Takes the place of `run_round` while backups are turned off. Returns whether the cluster is locked out.
    runtime::Task<bool> watch(RoundOptions options);
    /// Lets a round end soon. The caller closes the session.
    void close();

 private:
    /// Runs `work` on a worker.
    runtime::Task<client::Outcome<>> with_store(RoundReport& report, std::function<Result<>()> work);
    runtime::Task<client::Outcome<>> try_round(const RoundOptions& options, RoundReport& report);
    /// Fails if another copy of the cluster has written a later backup.
    runtime::Task<client::Outcome<>> check_store(const RoundOptions& options, RoundReport& report);
    runtime::Task<client::Outcome<Backup>> collect(const RoundOptions& options, RoundReport& report);
    /// Records the id of `last_`, and then writes it. `text`: its encoding.
    runtime::Task<client::Outcome<>> store_backup(const RoundOptions& options, std::string text, Timestamp now,
                                                  RoundReport& report);

    // These wait for the store.
    Result<OwnObjects> list_objects() const;
    /// Returns `nullopt` for a backup that cannot be used.
    Result<std::optional<Backup>> add_to_series(Timestamp time);
    /// Renames this writer's backups whose times came from a clock that has been corrected since.
    Result<> correct_names(Timestamp now, runtime::TimePoint steady_now);
    /// Lists the backups and packs, and reads the backups that other writers have added. The first call sets `last_`.
    Result<> read_additions();
    /// Completes `next` and makes it `last_`. Returns its encoding; an empty text if the newest backup says the same.
    Result<std::string> finish_backup(Backup next, const std::optional<DeletedSegmentsByTopic>& deleted,
                                      std::int64_t delay_ms, Timestamp now, RoundReport& report);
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
    std::int64_t stored_id_ = 0;                           ///< the highest among the backups that were read or written
    std::int64_t recorded_id_ = 0;  ///< by this writer; its broker's metadata may not show it yet
    bool expects_backups_ = false;  ///< as in the options of the current round
    bool has_completed_ = false;    ///< a round has ended without a problem
    bool has_compared_ = false;     ///< the leaders have compared their logs with the loaded extents
};

}  // namespace moldau::backup
