#pragma once
// The steps of a restore, in their order. Each can be repeated, and changes nothing that the cluster already has.
// Those that may change the plan add to its problems what they leave out. On the session's shard.

#include <moldau/backup/restore.h>
#include <moldau/client/admin/mirrors.h>
#include <moldau/client/topic_partition.h>

namespace moldau::backup {

/// The cluster that is restored into.
struct Target {
    client::ClusterInfo cluster;
    client::MirrorOverview mirrors;
    TopicId owner{};  ///< of its own backups
    Timestamp now{0};
    std::map<std::string, std::string> defaults{};  ///< the settings of a broker, by their keys
    std::map<std::string, std::string> origins{};   ///< the backups of its restored topics, as far as they are known
    std::size_t brokers = 0;                        ///< registered, also those that are down
    bool is_absent = false;                         ///< the backup is only verified
};

// Planning. These wait for the store.

/// The result of searching the backups of one cluster for the selected topics.
struct TopicSearch {
    bool has_topics = false;
    bool has_records = false;  ///< that the user may miss
    bool is_begun = false;     ///< the target goes on with a restore of them, or repeats one
};
/// Returns the backups of the one cluster that the options can mean, the oldest first.
client::Outcome<std::vector<BackupName>> choose_owner(
    const Store& store, const RestoreOptions& options, const Target& target, const std::vector<BackupName>& all,
    const std::function<client::Outcome<TopicSearch>(const std::vector<BackupName>&)>& search);
/// Sets the plan's name and backup. Requires: the plan has the stored segments.
client::Outcome<> choose_backup(const Store& store, const RestoreOptions& options, const Target& target,
                                RestorePlan& plan);
/// Fills in the partitions of the planned topics, with their losses and omissions.
Result<> find_records(const Store& store, const RestoreOptions& options, RestorePlan& plan);

/// Does all three: chooses the backup, its topics and their records.
client::Outcome<> plan_from_store(const Store& store, const RestoreOptions& options, const Target& target,
                                  RestorePlan& plan);

// Planning with the cluster.

/// Fills in the target's origins.
runtime::Task<client::Outcome<>> fetch_origins(client::Session& session, Target& target);
/// Decides on the planned topics that exist. Fails if one is in the way.
runtime::Task<client::Outcome<>> choose_steps(client::Session& session, const Target& target, RestorePlan& plan);
/// Compares the schemas id by id, and leaves out the topics whose records would mean something else.
runtime::Task<client::Outcome<>> plan_schemas(const RestoreContext& context, const RestoreOptions& options,
                                              RestorePlan& plan);

/// Adds a loss, or a note if it is accepted. `remedy` names the flags that avoid or accept it.
void add_loss(RestorePlan& plan, bool is_accepted, const std::string& loss, std::string_view remedy);

// Execution.

/// Settings of the cluster and of groups, ACLs and quotas.
runtime::Task<client::Outcome<>> restore_settings(const RestoreContext& context, declared::ClusterState settings,
                                                  RestorePlan& plan);
runtime::Task<client::Outcome<>> create_restored_topics(const RestoreContext& context, const RestoreOptions& options,
                                                        RestorePlan& plan);
runtime::Task<client::Outcome<>> restore_schemas(const RestoreContext& context, const RestoreOptions& options,
                                                 RestorePlan& plan);
/// Fails if the registry has meanwhile given an id of the topics' schemas to another one.
runtime::Task<client::Outcome<>> check_schemas(const RestoreContext& context, const RestoreOptions& options,
                                               RestorePlan& plan);
/// Copies the objects to the keys of the new topics, and records them in `__remote_log_metadata`.
runtime::Task<client::Outcome<>> copy_restored_segments(const RestoreContext& context, const RestorePlan& plan,
                                                        RestoreProgress& progress);
/// Appends the extents and tails. Requires: the replicas go on at the ends of their remote segments.
runtime::Task<client::Outcome<>> append_extents(const RestoreContext& context, const RestoreOptions& options,
                                                RestorePlan& plan, RestoreProgress& progress);
runtime::Task<client::Outcome<>> restore_groups(const RestoreContext& context, const RestoreOptions& options,
                                                RestorePlan& plan);

/// A record without a key has an empty one.
struct RawRecord {
    std::optional<ByteView> key;
    std::optional<ByteView> value;
};
/// Writes in the given order, and waits for a topic that is being created. A retry may repeat records.
runtime::Task<client::Outcome<>> write_in_order(client::Session& session, client::TopicPartition partition,
                                                std::vector<RawRecord> records);

/// Runs `work`, which waits for the store, beside the shard.
runtime::Task<client::Outcome<>> with_store(const RestoreContext& context, std::function<Result<>()> work);

}  // namespace moldau::backup
