#pragma once
// Reads how far each table is, and lets the retention of this broker's replicas go up to there. Until then a replica
// keeps all records. Owned by the tables; on the first shard.

#include <map>
#include <string>

#include <moldau/background/duty.h>
#include <moldau/background/scheduler.h>
#include <moldau/client/admin/tables.h>

namespace moldau::tables {

class Holds {
 public:
    Holds(runtime::Shard& shard, const node::Node& node, runtime::Transport& local);

    /// Replaces the tables to follow.
    void follow(std::vector<metadata::Table> tables);
    runtime::Task<void> stop();

 private:
    runtime::Task<void> run();
    runtime::Task<void> refresh(metadata::Table table);
    /// Returns this broker's replicas of the topic.
    std::map<std::int32_t, std::shared_ptr<replication::Partition>> replicas_of(const TopicId& topic) const;

    runtime::Shard& shard_;
    const node::Node& node_;
    background::OwnClient client_;
    client::GroupClient groups_;
    std::vector<metadata::Table> tables_;
    background::Scheduler scheduler_{shard_};
};

}  // namespace moldau::tables
