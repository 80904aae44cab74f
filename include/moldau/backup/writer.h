#pragma once
// Writes the backups of a cluster, one in each round (ADR 0023). It asks the cluster as a client does, and keeps no
// state that the store lacks, so that another broker can take over. On the session's shard.

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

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
};

struct RoundReport {
    std::string problem{};  ///< empty if the newest backup in the store is complete and current
    bool has_store_failed = false;
    bool has_more = false;  ///< records were left for lack of time
    std::size_t lagging_partitions = 0;
    std::uint64_t pack_bytes = 0;      ///< of the packs of the newest backup
    std::uint64_t uploaded_bytes = 0;  ///< of the backup itself
};

class ClusterReader;

class Writer {
 public:
    /// Requires: `session`, `workers` and the store outlive this object.
    Writer(client::Session& session, Store store, runtime::Workers& workers, TopicId owner, std::string cluster_id);
    ~Writer();

    TopicId owner() const { return owner_; }
    /// Writes a backup unless the newest one says the same, and removes obsolete backups and packs.
    runtime::Task<RoundReport> run_round(RoundOptions options);
    /// Lets a round end soon. The caller closes the session.
    void close();

 private:
    /// Runs `work` on a worker.
    runtime::Task<client::Outcome<>> with_store(RoundReport& report, std::function<Result<>()> work);
    runtime::Task<client::Outcome<>> try_round(const RoundOptions& options, RoundReport& report);
    runtime::Task<client::Outcome<Backup>> collect(const RoundOptions& options, RoundReport& report);

    // These wait for the store.
    Result<> load_newest();
    Result<> store_backup(Backup next, const std::optional<DeletedSegmentsByTopic>& deleted,
                          const RoundOptions& options, Timestamp now, RoundReport& report);
    Result<> put_and_read_back(const Backup& backup, const BackupName& name, RoundReport& report);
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
};

}  // namespace moldau::backup
