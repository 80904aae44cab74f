#pragma once
// Rebuilds topics and their surroundings from a store (ADR 0020, ADR 0023). Its messages name the flags of
// `moldau remote restore`. On the session's shard.

#include <atomic>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <moldau/backup/restoration.h>
#include <moldau/backup/store.h>
#include <moldau/client/session.h>
#include <moldau/declared/state.h>
#include <moldau/runtime/disk.h>

namespace moldau::backup {

struct TopicPattern {
    std::string text;
    std::function<bool(const std::string& topic)> matches;
};

struct RestoreOptions {
    std::vector<TopicPattern> topics{};  ///< none: the whole cluster
    std::string new_name{};              ///< of the only topic
    std::string backup{};                ///< a cluster's id, or an owner, perhaps with a time
    std::optional<Timestamp> at{};
    std::map<std::string, std::string> settings{};  ///< replace those of the restored topics
    GapRule gap_rule = GapRule::stop_before_first;
    bool accepts_loss = false;
    bool takes_all_segments = false;                    ///< also those that the backup does not list
    runtime::Duration wait = std::chrono::minutes(10);  ///< for the replicas, in each step
    bool checks_extents = false;                        ///< the plan reads them, and takes only their intact batches

    /// Returns whether `_schemas` is among the topics by its name.
    bool names_schemas() const;
    bool selects(const std::string& topic) const;
};

/// The references outlive the restore.
struct RestoreContext {
    client::Session& session;
    runtime::Disk& disk;  ///< its pool waits for the store
    const Store& store;
    std::function<void(const std::string&)> notice;
};

struct RestoredTopic {
    enum class Step : std::uint8_t {
        create,   ///< the cluster lacks it
        resume,   ///< an earlier run has begun with it
        restart,  ///< an earlier run has begun it with other records, and it has never been open
        keep,     ///< it is restored already, or exists and has no records in the store
    };
    Step step = Step::create;
    std::string source;  ///< its name in the backup
    TopicId source_id;
    declared::TopicState state{};                      ///< with which it is created
    std::map<std::int32_t, Restoration> partitions{};  ///< those that do not begin empty at offset 0
    TopicId former_id{};                               ///< of the topic that a restart deletes
    /// The ids and GUIDs of the backup's schemas that its records carry; `nullopt` until they have been read for that.
    std::optional<std::set<std::string>> schema_ids{};

    bool is_new() const { return step == Step::create || step == Step::restart; }
    bool adopts() const { return step != Step::keep && !partitions.empty(); }
    bool has_records() const;
};

/// Records in the store that a restore does not take.
struct Omission {
    std::string topic;
    TopicId id;
    std::optional<std::int32_t> partition{};  ///< `nullopt`: the topic as a whole
    std::optional<OffsetRange> offsets{};
    std::string reason;
    bool is_deleted = false;  ///< before the backup
    bool is_damage = false;   ///< `reason` names an object that cannot be used
};

struct RestorePlan {
    BackupName name{};  ///< with no_timestamp if no backup has the topics
    Backup backup{};
    declared::ClusterState settings{};  ///< of the cluster and of groups, ACLs and quotas; empty with `topics`
    std::map<std::string, RestoredTopic> topics{};  ///< by their new names
    StoredSegments stored{};                        ///< all in the store
    bool is_own_backup = false;                     ///< of the cluster that is restored into
    /// The ids of the segments that the backup names; `nullopt` if it has no list, so that all are considered.
    std::optional<std::set<Uuid>> named_segments{};
    ReplacedHistory replaced{};  ///< by that backup and its owner's newest one
    std::vector<registry::MergedId> schemas{};
    bool has_met_damage = false;  ///< of the execution; a plan with `checks_extents` names what is lost
    std::vector<Omission> omissions{};
    std::vector<std::string> losses{};    ///< promised, not restored and not accepted; the plan must not be executed
    std::vector<std::string> problems{};  ///< other parts that are not restored
    std::vector<std::string> notes{};     ///< accepted losses, and other surprises
    std::vector<std::string> accepted_losses{};
    /// The keys of the packs that the store lacks, and the folders of the partitions that lack segments.
    std::set<std::string> missing_objects{};
};

/// Returns the steps that bring the plan's missing objects back from the versions of a bucket.
std::string advice_on_missing_objects(const RestorePlan& plan, Timestamp now);

/// Returns the owner of the backups that the cluster writes; a zero id if it has none yet. Requires: the session has
/// the metadata of `__remote_log_metadata`.
runtime::Task<client::Outcome<TopicId>> fetch_owner(client::Session& session);

runtime::Task<client::Outcome<RestorePlan>> plan_restore(const RestoreContext& context, const RestoreOptions& options);

struct Verification {
    RestorePlan plan;
    std::uint64_t checked_bytes = 0;
    std::vector<std::string> findings{};  ///< none: the backup is complete, and its objects are intact
    std::string staleness{};              ///< set if the newest backup was asked for, and its successor is overdue
};

/// Reads all objects of one backup, without a cluster. It takes `topics`, `backup` and `at` of the options. Waits for
/// the store.
client::Outcome<Verification> verify_backup(const Store& store, RestoreOptions options, Timestamp now);

/// In bytes of records. It may be read on any thread.
struct RestoreProgress {
    std::atomic<std::uint64_t> done_bytes = 0;
    std::atomic<std::uint64_t> total_bytes = 0;
};

/// Adds only what the cluster lacks, and compares each log with the plan before it opens the topic. It can be repeated
/// with a new plan. Adds to the plan's problems and notes. Requires: the plan has no losses.
runtime::Task<client::Outcome<>> execute_restore(const RestoreContext& context, const RestoreOptions& options,
                                                 RestorePlan& plan, RestoreProgress& progress);

}  // namespace moldau::backup
