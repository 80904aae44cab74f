#pragma once
// Brings the partitions of one backup up to date, by BackUpRecords to their leaders. On the writer's shard.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <moldau/backup/extents.h>
#include <moldau/backup/writer.h>
#include <moldau/protocol/messages/back_up_records.h>

namespace moldau::backup {

class RecordRound {
 public:
    /// Requires: `options` and `backup` outlive this object.
    RecordRound(client::Session& session, TopicId owner, const RoundOptions& options, Backup& backup)
        : session_(session), owner_(owner), options_(options), backup_(backup) {}

    /// Gives the topics of the backup their partitions of `last`.
    void add_topics(const client::ClusterInfo& cluster, const Backup& last);
    /// Does the same for its catalogue. Requires: the backup has its topics.
    void add_catalogue(const client::ClusterInfo& cluster, const Backup& last);

    bool holds_records() const;
    /// Takes the starts of the logs and the ends of their remote segments. With `compares_batches` the leaders also
    /// check that they have the last batch of the extents. Returns whether all have responded.
    runtime::Task<bool> survey(bool compares_batches);
    /// Takes back the survey of each partition that has exchanged extents of `last` for remote segments, and lets it
    /// lag. For a backup whose catalogue may not name these segments.
    void keep_extents(const Backup& last);
    /// Lets the leaders write packs until they have reached their high watermarks. No pack begins after `deadline`.
    /// `busy_since`: the logs have been read without a pause since then.
    runtime::Task<void> write_packs(runtime::TimePoint deadline, Timestamp busy_since);

    bool is_lagging() const;
    /// Returns why the first lagging partition lags, unless only time was missing.
    const std::string& problem() const { return problem_; }
    bool has_more() const { return has_more_; }

 private:
    using State = protocol::BackUpRecordsResponse::PartitionState;
    struct Item {
        client::TopicPartition name;
        TopicId id;
        TopicRule rule;
        PartitionBackup* partition;
        std::optional<LogSurvey> log{};  ///< `nullopt` after a failure
        std::optional<Offset> rewrite{};
    };
    using Items = std::vector<Item*>;

    void add_partitions(const std::string& name, const client::TopicInfo& topic, const TopicRule& rule,
                        Backup::Partitions& partitions);
    runtime::Task<client::Outcome<client::Answer<protocol::BackUpRecordsResponse>>> ask(NodeId leader,
                                                                                        const Items& items,
                                                                                        std::optional<PackName> pack);
    runtime::Task<bool> survey_at(NodeId leader, Items items);
    /// For a leader that lacks BackUpRecords.
    runtime::Task<void> list_starts(const Items& items);
    runtime::Task<bool> write_at(NodeId leader, Items items, runtime::TimePoint deadline, Timestamp busy_since);
    /// Returns whether the partition has come nearer to being done.
    bool take_runs(Item& item, const State& state, PackName pack, Timestamp busy_since);
    void give_up(Item& item, const std::string& reason);

    client::Session& session_;
    const TopicId owner_;
    const RoundOptions& options_;
    Backup& backup_;
    std::map<NodeId, std::vector<Item>> by_leader_;
    Timestamp last_pack_time_{0};
    bool compares_batches_ = false;
    bool lacks_catalogue_ = false;
    std::string problem_;
    bool has_more_ = false;
};

}  // namespace moldau::backup
