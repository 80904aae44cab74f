#pragma once
// Opens, closes and reconfigures the partitions of one log directory as the metadata says. Owned by the replica store,
// on the first shard; the partitions themselves live on their own.

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <moldau/metadata/image_builder.h>
#include <moldau/node/view.h>
#include <moldau/runtime/world.h>
#include <moldau/storage/journal_replay.h>
#include <moldau/storage/log_directory.h>

#include "checkpoint_writer.h"
#include "log_cleaner.h"
#include "log_retention.h"
#include "log_truncator.h"
#include "replication/replica_fetchers.h"

namespace moldau::node {

/// The settings of a topic, as they hold on this node.
struct TopicSettings {
    replication::PartitionConfig partition;
    storage::LogConfig log;
};
inline constexpr runtime::Chore resolving_settings{"resolving the settings of topics", std::chrono::microseconds(50)};
using TopicSettingsOf = std::function<TopicSettings(const metadata::Image& image, std::string_view topic)>;
using CleanerSettingsOf = std::function<CleanerSettings()>;

/// How often the manager does what nobody asks for.
struct UpkeepTimes {
    runtime::Duration checkpoint_interval;  ///< of recovery points, log starts and high watermarks
    runtime::Duration retention_interval;   ///< log.retention.check.interval.ms
    runtime::Duration retention_delay;      ///< log.initial.task.delay.ms: until the first search for what is due
};

/// How this node copies what other brokers lead.
struct ReplicationSettings {
    std::string listener = "PLAINTEXT";  ///< by which brokers reach each other
    FetcherSettings fetcher = {};
    Timestamp away_since = no_timestamp;  ///< until this start; from the newest record of the metadata log
};

/// The managers of a node share these. Otherwise connections and memory would grow with the directories.
struct SharedByDirectories {
    std::vector<std::unique_ptr<ReplicaFetchers>> fetchers;  ///< one a shard; made by the first manager
    CleanerLine cleaners;
};

class PartitionManager {
 public:
    /// What the manager tells its node.
    struct Listener {
        std::function<void(const Error&)> on_offline;              ///< once: the log directory is used no more
        std::function<void()> on_retry_due;                        ///< retry_due() has become true
        std::function<void(storage::Checkpoints&)> on_checkpoint;  ///< adds what is noted of the directory's other logs
        /// Returns whether a replica of this node belongs into this directory.
        std::function<bool(const PartitionKey&)> is_placed_here = [](const PartitionKey&) { return true; };
        /// A partition has entered the table, or has left it (null).
        std::function<void(const PartitionKey&, const std::shared_ptr<replication::Partition>&)> on_table_change;
    };

    PartitionManager(const runtime::World& world, NodeId self, storage::LogDirectory& directory,
                     std::span<const std::unique_ptr<replication::PartitionTools>> tools, TopicSettingsOf settings,
                     CleanerSettingsOf cleaner_settings, const UpkeepTimes& times, Listener listener,
                     ReplicationSettings replication = {},
                     std::shared_ptr<SharedByDirectories> shared = std::make_shared<SharedByDirectories>());
    ~PartitionManager();

    /// Makes the partitions what `after` says: opens the new ones, tells leaders and settings. Those that are gone, or
    /// no longer this node's, leave the table at once but serve until retire() is called. The first call, whose image
    /// is all that is known, also moves aside what is in the directory and not in it.
    runtime::Task<void> apply(const metadata::Delta& delta, const metadata::Image& after);

    /// Something that kept partitions from being opened may have gone: apply() would try again.
    bool retry_due() const;

    /// Returns the partitions that could not be opened because of their files: others should lead them.
    std::vector<PartitionKey> unreadable() const;

    /// Closes what apply() took out of the table. Call once no view names it any more.
    void retire();

    const PartitionTable& table() const { return table_; }

    /// Whether records bear a producer id that the metadata had not given when their log was opened: it was restored
    /// from an older copy, or a client made it up. A new producer with that id would be taken for the old one.
    bool is_taken(ProducerId id) const { return taken_producer_ids_.contains(id); }

    /// After DeleteRecords moved the log starts of `moved` up: completes once they are on disk. The segments below them
    /// are removed in the background.
    runtime::Task<Result<>> commit_log_starts(std::vector<std::shared_ptr<replication::Partition>> moved);

    /// Writes the log starts of followers, and returns the durable start of each. It is lower than the start in memory
    /// after a failure. Called on `home`.
    runtime::Task<std::vector<Offset>> save_log_starts(runtime::Shard& home,
                                                       std::vector<std::shared_ptr<replication::Partition>> followers);

    /// Tells a leader what the controller says of its in-sync replicas.
    void on_isr_answer(const PartitionKey& key, const replication::IsrAnswer& answer);

    /// Truncates followers' logs, after saving the committed records that this removes. Returns the truncations that
    /// failed and should be retried. Called on `home`.
    runtime::Task<std::vector<Truncation>> truncate(runtime::Shard& home, std::vector<Truncation> truncations) {
        return truncator_.truncate(home, std::move(truncations));
    }

    /// The same for the leaders of copies in a mirror. Failures are logged.
    runtime::Task<void> truncate_mirrors(std::vector<Truncation> truncations);

    /// Takes all partitions out of the table, because the directory has failed. They stop following at once, and
    /// retire() closes them. Their files stay. No apply() may follow.
    runtime::Task<void> abandon();

    // Moves to and from other directories: partition_transfer.cpp.

    /// Completes once the cleaner leaves the partition alone, which it does until resume_compaction().
    runtime::Task<void> pause_compaction(const PartitionKey& key, const replication::Partition& partition) {
        return cleaner_.suspend(key, partition);
    }
    void resume_compaction() { cleaner_.resume(); }
    /// Closes a partition and takes it out of the table; its files stay. Returns its entries for the checkpoints.
    /// Returns nullopt, and changes nothing, if its log has had another number of truncations, or as
    /// Partition::stop_for_reopening() says. Requires: the partition is in the table; no apply() runs.
    runtime::Task<std::optional<storage::Checkpoints>> release(PartitionKey key, std::int32_t partition_epoch,
                                                               std::uint64_t truncations);
    /// Makes the finished copy at `from` this directory's replica, which the next apply() may open.
    runtime::Task<Result<>> take_in(storage::TopicPartition name, std::string from, storage::Checkpoints offsets);
    /// Gives the directory of a released partition the name of an unfinished copy. Returns its path.
    runtime::Task<Result<std::string>> set_aside(storage::TopicPartition name);

    /// Ends the work that the shared fetchers may wait for. Call it for all managers before the first is closed.
    void stop();
    /// Closes all partitions, everything durable; returns what to note at a clean shutdown, nothing when some failed.
    runtime::Task<std::optional<storage::Checkpoints>> close();

 private:
    struct Wanted {
        TopicId topic_id;
        std::string topic;
        PartitionIndex index;
        replication::Assignment assignment;
        std::optional<storage::JournalToken> prepared_token = std::nullopt;
    };
    static Wanted wanted_of(const metadata::Topic& topic, PartitionIndex index, const metadata::Partition& partition);

    /// A replica that could not be opened.
    struct Offline {
        TopicId topic_id;
        Errc why;
        runtime::TimePoint next_try;
    };
    bool retry_due(const Offline& offline) const;

    /// A replica that is no longer wanted here.
    struct Leaving {
        TopicId topic_id;
        storage::TopicPartition name;
        std::shared_ptr<replication::Partition> partition;  ///< null when it could not be opened
        runtime::Duration delete_delay{};
        bool has_directory = true;
    };

    bool holds(const PartitionKey& key, const metadata::Partition& partition) const;
    void add_to_table(const PartitionKey& key, std::shared_ptr<replication::Partition> partition);
    void remove_from_table(const PartitionKey& key);
    std::vector<Wanted> due_again(const metadata::Image& image) const;
    runtime::Task<void> reconfigure(const metadata::Delta& delta, const metadata::Image& after);
    struct Change {
        PartitionKey key;
        std::shared_ptr<replication::Partition> partition;
        replication::Assignment assignment;
    };
    /// Tells open partitions who leads them, with one hop to each shard.
    runtime::Task<void> assign(std::vector<Change> changes);
    runtime::Task<void> tell_members(const metadata::Image& image);

    // Coming: partition_opening.cpp.
    struct Opening;
    using SettingsByTopic = std::map<std::string, TopicSettings>;
    runtime::Task<void> open_all(std::vector<Wanted> wanted, const metadata::Image& image);
    /// Creates the files of new partitions together, which saves most of their syncs.
    runtime::Task<void> create_directories(std::vector<Wanted>& wanted, const metadata::Image& image);
    class Progress;
    runtime::Task<void> open_batch(std::vector<Wanted> wanted, const metadata::Image& image,
                                   const SettingsByTopic& settings, Progress& progress);
    Result<> check_tiering(const metadata::Image& image, const std::string& topic) const;
    storage::LogOptions options_for(const Wanted& wanted, const TopicSettings& settings) const;
    /// On the I/O pool. Leaves what needs room as it is.
    void open_log(Opening& opening) const;
    runtime::Task<void> open_beside(Opening& opening, const metadata::Image& image);
    /// Whether the replica may lose its records: another broker leads, and the cluster does not count on this copy.
    bool is_dispensable(const Wanted& wanted, const metadata::Image& image) const;
    /// Whether the leader may have removed deletions that this replica has not seen. Keys that are gone would live on
    /// here, and transactions without their markers.
    bool may_lack_deletions(const Opening& opening) const;
    /// Puts an empty log in the place of one that is damaged or may lack deletions. The leader's records are copied to
    /// it.
    runtime::Task<void> begin_empty(Opening& opening);
    void note_offline(const Opening& opening);
    void note_opened(const Opening& opening, const metadata::Image& image);
    runtime::Task<void> make_partitions(std::vector<Opening> openings);
    /// Moves a namesake's directory out of the way, and brings back one that was moved aside when the metadata did not
    /// know it; each keeps its data. True when one was brought back. Errors: invalid when a living topic's directory
    /// stands there.
    runtime::Task<Result<bool>> make_room(const Wanted& wanted, const metadata::Image& image);
    runtime::Task<Result<bool>> bring_back(const Wanted& wanted, std::string path);
    /// Returns the shard for a new replica. Leaders are balanced by themselves, because they have more work.
    unsigned place(const Wanted& wanted);

    // Going: partition_removal.cpp.
    void leave(const TopicId& id, const storage::TopicPartition& name);
    runtime::Task<void> leave_all(const TopicId& id, const metadata::Topic& topic);
    /// Begins the removal of partitions whose names are wanted again: a topic was made anew.
    void retire_namesakes(const std::vector<Wanted>& wanted);
    runtime::Task<void> remove(std::vector<Leaving> leaving, runtime::Gate::Hold hold);
    runtime::Task<void> close_leaving(Leaving& leaving);
    storage::Departure departure(const storage::TopicPartition& name, storage::PartitionDirectoryKind kind) const;
    /// Renames directories, which no checkpoint names from then on.
    runtime::Task<Result<>> take_away(std::vector<storage::Departure> departures);
    /// Removes what earlier lives have left, and moves aside what is not this node's.
    runtime::Task<void> tidy_up(const metadata::Image& image);
    std::vector<storage::Departure> strays(const std::vector<storage::PartitionDirectory>& there,
                                           const metadata::Image& image) const;
    /// Those whose topics were deleted by a life that did not come to take them away.
    static std::set<std::string> of_deleted_topics(runtime::Disk& disk, const std::vector<storage::Departure>& going,
                                                   const std::set<TopicId>& deleted);
    runtime::Task<void> remove_directories(std::vector<std::string> paths, runtime::Duration delay,
                                           runtime::Gate::Hold hold);
    runtime::Task<void> close_one(replication::Partition& partition, protocol::ErrorCode reason);
    runtime::Task<void> close_abandoned(std::shared_ptr<replication::Partition> partition, runtime::Gate::Hold hold);
    /// Requires: all live on one shard.
    runtime::Task<void> close_for_good(std::vector<std::shared_ptr<replication::Partition>> partitions);

    // Upkeep: partition_upkeep.cpp.
    runtime::Task<void> maintain(runtime::Gate::Hold hold);
    /// Applies retention to all; returns the pause until the next time, `interval` unless something was short.
    runtime::Task<runtime::Duration> retain(Retained which, runtime::Duration interval);
    /// Takes followers that lag out of the in-sync replicas.
    runtime::Task<void> check_followers();
    /// Between two rounds of the cleaner.
    runtime::Duration cleaner_interval() const;
    LogCleaner::Ports cleaner_ports();

    // Log starts: partition_log_starts.cpp.
    runtime::Task<std::vector<Offset>> save_follower_log_starts(Partitions followers);

    runtime::World world_;
    runtime::Shard& shard_;
    NodeId self_;
    storage::LogDirectory& directory_;
    storage::KeptJournal kept_journal_;
    std::span<const std::unique_ptr<replication::PartitionTools>> tools_;  ///< one a shard
    const ReplicationSettings replication_;
    const std::shared_ptr<SharedByDirectories> shared_;
    std::vector<std::unique_ptr<ReplicaFetchers>>& fetchers_ = shared_->fetchers;
    const DirectoryPorts directory_ports_;
    TopicSettingsOf settings_;
    CleanerSettingsOf cleaner_settings_;
    PartitionTable table_;
    struct ShardLoad {
        unsigned replicas = 0;
        unsigned preferred_leaders = 0;
    };
    std::vector<ShardLoad> load_;       ///< of each partition shard
    std::set<PartitionKey> preferred_;  ///< those that were opened as preferred leaders
    std::vector<Leaving> retiring_;
    Partitions abandoned_;  ///< until retire()
    const UpkeepTimes times_;
    std::set<storage::TopicPartition> leaving_;  ///< deleted, and their directories not renamed yet
    std::map<storage::TopicPartition, Offline> offline_;
    using Aside = std::map<std::pair<TopicId, PartitionIndex>, std::string>;
    static Aside find_aside(runtime::Disk& disk, const std::vector<storage::PartitionDirectory>& there);
    Aside aside_;  ///< directories that earlier lives have moved aside; an empty name: it was brought back
    bool tidied_up_ = false;
    std::set<TopicId> deleted_at_start_;  // by what the start replays of the metadata log; empty once that is applied
    std::set<ProducerId> taken_producer_ids_;
    bool was_applied_ = false;  ///< once, to the end
    bool all_closed_ = true;    ///< of those that were to be closed for good
    Listener listener_;
    runtime::Signal changed_;  ///< closing has begun, a log was trimmed, or a directory was renamed
    runtime::Gate tasks_;
    CheckpointWriter checkpoints_;
    LogTruncator truncator_;
    LogRetention retention_;
    LogCleaner cleaner_;
    bool closing_ = false;
};

}  // namespace moldau::node
