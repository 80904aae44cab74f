#pragma once
// Writes the backup of the cluster, while this is the active broker with the lowest id. It asks the cluster as a client
// does. Owned by RemoteStorage; on the first shard.

#include <memory>
#include <optional>
#include <string>

#include <moldau/client/net_connector.h>
#include <moldau/client/session.h>
#include <moldau/tiering/backup.h>

#include "store/bucket.h"

namespace moldau::remote {

class Backups {
 public:
    Backups(runtime::Shard& shard, const node::Node& node, Bucket& bucket, BackupOptions options,
            runtime::Duration interval);

    /// Lets the next backup come early, because the objects of a topic are useless without its entry.
    void on_topics_changed();
    runtime::Task<void> close();

    /// Returns the time since the first of the failures in a row; zero after a success.
    runtime::Duration failing_for() const {
        return failing_since_ ? shard_.now() - *failing_since_ : runtime::Duration();
    }
    const std::string& problem() const { return problem_; }

 private:
    runtime::Task<void> run(runtime::Gate::Hold hold);
    /// Returns `nullopt` if another broker writes the backups, or nothing has ever been tiered.
    std::optional<TopicId> find_owner() const;
    runtime::Task<client::Outcome<>> back_up(TopicId owner);
    runtime::Task<client::Outcome<>> add_topics(tiering::Backup& backup);
    runtime::Task<client::Outcome<>> add_groups(tiering::Backup& backup);
    runtime::Task<client::Outcome<>> add_schemas(tiering::Backup& backup);

    runtime::Shard& shard_;
    const node::Node& node_;
    Bucket& bucket_;
    const BackupOptions options_;
    const runtime::Duration interval_;
    client::NetConnector connector_;
    std::unique_ptr<client::Session> session_;
    std::unique_ptr<client::Session> reading_;                 ///< of `_schemas`
    std::optional<std::pair<TopicId, tiering::Backup>> last_;  ///< that was written, with its owner
    std::pair<TopicId, Offset> schemas_end_{};                 ///< of `_schemas` in `last_`
    std::pair<TopicId, Offset> read_schemas_end_{};            ///< in the backup that is being made
    std::optional<runtime::TimePoint> failing_since_;
    std::string problem_;
    bool has_changes_ = false;
    bool is_closed_ = false;
    runtime::Signal changed_{shard_};
    runtime::Gate tasks_{shard_};
};

}  // namespace moldau::remote
