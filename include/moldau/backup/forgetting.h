#pragma once
// Removes the objects of a cluster that is gone from a store that others go on using. All calls wait for the store.

#include <set>
#include <string>
#include <vector>

#include <moldau/backup/store.h>

namespace moldau::backup {

struct Forgetting {
    struct Topic {
        std::string name;
        std::size_t segments = 0;
        bool has_records = false;
        bool is_deleted = false;           ///< before the newest backup
        bool has_deleted_records = false;  ///< the topic is not deleted, and earlier backups have more of it
        std::string copy{};  ///< the backup of another cluster that has all its records; empty if there is none
    };

    BackupName newest{};  ///< with no_timestamp if only packs or markers are left
    std::string cluster_id{};
    WriterStamp writer{};  ///< of that backup; its address may be empty
    std::map<TopicId, Topic> topics{};
    std::set<LostRecords> lost_records{};    ///< that no other cluster has restored
    std::vector<BackupName> last_schemas{};  ///< the backups with schemas that no other cluster's newest backup has
    std::size_t undecided_segments = 0;      ///< they stay, because a generation that may need them has no list yet
    TopicId unlisted_generation{};
    std::uint64_t size_bytes = 0;
    /// In the order of their removal. Backups come last, because only they say which segments are the cluster's.
    std::vector<std::string> record_keys{};
    std::vector<std::string> backup_keys{};
};

/// `live_owner` and `live_topics` are those of a running cluster. The segments of its topics stay, like those of every
/// topic that another cluster's newest backup names, unless only the forgotten generation of that cluster names them.
/// Errors: not_found if the store has nothing of `owner`.
Result<Forgetting> plan_forgetting(const Store& store, TopicId owner, TopicId live_owner,
                                   const std::set<TopicId>& live_topics);
/// May be repeated with a new plan.
Result<> forget(const Store& store, const Forgetting& plan);

}  // namespace moldau::backup
