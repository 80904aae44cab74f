#pragma once
// Lets backup::Writer run its rounds, while this is the active broker with the lowest id among those with a store.
// Owned by the remote storage; on the first shard.

#include <optional>
#include <string>

#include <moldau/background/duty.h>
#include <moldau/background/scheduler.h>
#include <moldau/backup/writer.h>

#include "catalogue/feed.h"
#include "store/bucket.h"

namespace moldau::remote {

/// Returns whether the backups hold the records of any topic.
bool backs_up_records(const node::Node& node, const metadata::Image& image);
/// Returns false for a new cluster. Its first broker must not create the catalogue's topic before the others are there.
bool has_state_to_back_up(const metadata::Image& image);

class Backups {
 public:
    Backups(runtime::Shard& shard, const node::Node& node, Feed& feed, Bucket& bucket, runtime::Transport& local,
            runtime::Duration interval);

    /// Lets the next backup come early, because the objects of a topic are useless without its entry.
    void on_topics_changed();
    runtime::Task<void> close();

    /// Returns the time since the first of the rounds in a row without a complete backup, or for which a round is
    /// overdue; zero after a complete backup. A writer that has had no such backup yet counts from the newest one in
    /// the store, so that restarts do not hide a lasting failure.
    runtime::Duration failing_for() const;
    /// Returns why the backups fail. While they do not, it names the entries that they leave out.
    std::string problem() const;
    /// Returns why this broker's settings prevent the backups that it should write; an empty text if they do not.
    std::string obstacle() const;
    const backup::RoundReport& last_round() const { return report_; }

 private:
    runtime::Task<void> run();
    /// Returns `nullopt` if another broker writes the backups, or the catalogue's topic does not exist yet.
    std::optional<TopicId> find_owner() const;
    runtime::Task<backup::RoundReport> run_round(TopicId owner);
    /// Returns whether this broker must write backups. With an interval of 0, only backed up records demand that.
    bool owes_backups() const;
    /// Sets metadata::backup_owner_key.
    runtime::Task<void> record_owner(TopicId owner);
    /// As backup::RoundOptions::record_id.
    runtime::Task<client::Outcome<bool>> record_id(std::int64_t id);
    std::string draw_generation();
    /// Ends a lockout.
    runtime::Task<client::Outcome<>> begin_generation(const std::string& number);
    backup::RoundOptions round_options(TopicId owner);
    backup::WriterStamp own_stamp() const;
    backup::TopicRule rule_of(const std::string& topic) const;
    std::optional<backup::DeletedSegmentsByTopic> deleted_segments() const;
    void take_report(backup::RoundReport report);

    runtime::Shard& shard_;
    const node::Node& node_;
    Feed& feed_;
    Bucket& bucket_;
    const bool writes_backups_;  ///< otherwise the rounds only find out whether this cluster is locked out
    const runtime::Duration interval_;
    const runtime::TimePoint started_at_ = shard_.now();
    background::OwnClient client_;
    std::optional<backup::Writer> writer_;
    backup::RoundReport report_;
    std::optional<runtime::TimePoint> failing_since_;
    runtime::TimePoint overdue_at_ = runtime::never;  ///< of the round in progress
    bool has_changes_ = false;
    background::Scheduler scheduler_{shard_};
};

}  // namespace moldau::remote
