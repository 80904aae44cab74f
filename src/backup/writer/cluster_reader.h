#pragma once
// Reads the parts of a backup that are no records. A part that cannot be read is taken from the last backup, and gives
// the new one a defect. Owned by the writer; on its shard.

#include <memory>
#include <string>

#include <moldau/backup/writer.h>

namespace moldau::backup {

class ClusterReader {
 public:
    explicit ClusterReader(client::Session& session) : session_(session) {}

    /// Fills in the declaration and the topics' ids, and returns the metadata of all topics.
    runtime::Task<client::Outcome<client::ClusterInfo>> read_topics(const RoundOptions& options, Backup& backup);
    runtime::Task<void> read_groups(const client::ClusterInfo& cluster, const Backup& last, Backup& backup);
    runtime::Task<void> read_schemas(const Backup& last, Backup& backup);
    /// Waits until the transactions that are being committed have all their markers. Otherwise a restore would abort
    /// records whose group offsets it sets.
    runtime::Task<void> await_commits(const client::ClusterInfo& cluster, Backup& backup);

    /// Returns the cause of the first defect since read_topics().
    const std::string& problem() const { return problem_; }
    /// A topic that was deleted during the round may lack its groups' offsets. An earlier backup has it with them.
    runtime::Task<void> drop_deleted_topics(const Backup& last, Backup& backup);
    void close();

 private:
    void add_defect(Backup& backup, std::string defect, const std::string& cause);
    /// Adds the groups that it can read, and returns the first failure.
    runtime::Task<client::Outcome<>> fetch_groups(const Backup& last, Backup& backup);
    runtime::Task<client::Outcome<>> fetch_schemas(TopicId topic);

    client::Session& session_;
    std::unique_ptr<client::Session> reading_;  ///< of `_schemas`
    std::pair<TopicId, Offset> schemas_end_{};  ///< of `_schemas` in `schemas_`
    std::vector<Backup::SchemaRecord> schemas_;
    std::string problem_;
    bool is_closed_ = false;
};

}  // namespace moldau::backup
