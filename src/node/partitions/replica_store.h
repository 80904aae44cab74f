#pragma once
// This node's replicas in all its log directories: places each in one, keeps the controller informed of that, and goes
// on without a directory that fails (ADR 0014). Each directory has a partition manager. Owned by the node, on the first
// shard.

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include <moldau/metadata/replica_placement.h>
#include <moldau/node/directory_report.h>
#include <moldau/node/mirror_port.h>

#include "node_directory.h"
#include "partition_manager.h"

namespace moldau::node {

class ReplicaStore {
 public:
    struct Ports {
        TopicSettingsOf topic_settings;
        CleanerSettingsOf cleaner_settings;
        /// Returns the metadata that the views show.
        std::function<std::shared_ptr<const metadata::Image>()> published;
        std::function<std::vector<Uuid>(const metadata::Image&)> cordoned_directories;
        /// Returns replica.alter.log.dirs.io.max.bytes.per.second.
        std::function<std::uint64_t()> move_rate;
        /// Completes once the controller has recorded the directory of these replicas. Makes one attempt.
        std::function<runtime::Task<Result<>>(std::span<const PartitionKey>, Uuid)> assign;
        /// Adds the entry of the metadata log to the checkpoints of its directory.
        std::function<void(storage::Checkpoints&)> on_checkpoint;
        std::function<void()> on_retry_due;            ///< retry_due() has become true
        std::function<void()> on_directory_failed;     ///< failed_directories() has grown
        std::function<void(const Error&)> on_failure;  ///< the node cannot go on
    };

    ReplicaStore(const runtime::World& world, NodeId self, NodeDirectories& directories, const UpkeepTimes& times,
                 const ReplicationSettings& replication, Ports ports);
    ~ReplicaStore();

    // As the functions of PartitionManager, for all directories.

    runtime::Task<void> apply(const metadata::Delta& delta, const metadata::Image& after);
    bool retry_due() const;
    void retire();
    const PartitionTable& table() const { return table_; }
    std::vector<PartitionKey> unreadable() const;
    bool is_taken(ProducerId id) const;
    runtime::Task<Result<>> commit_log_starts(std::vector<std::shared_ptr<replication::Partition>> moved);
    runtime::Task<void> truncate_mirrors(std::vector<MirrorTruncation> truncations);
    void on_isr_answer(const PartitionKey& key, const replication::IsrAnswer& answer);
    /// Returns the checkpoints of each directory, in their order.
    runtime::Task<std::vector<std::optional<storage::Checkpoints>>> close();

    /// Returns the directory of a replica; null while it has none.
    const NodeDirectory* directory_of(const PartitionKey& key) const;
    /// Returns the directories that the node goes on without.
    std::vector<Uuid> failed_directories() const;
    /// Returns why the node cannot go on: the directory of the metadata log has failed, or the last one for replicas.
    std::optional<Error> failure() const;
    std::vector<DirectoryReport> describe() const;

    /// Lets the store correct the directories in the metadata. Requires: the views show all replicas that the start has
    /// given up.
    void begin_reporting();

    /// AlterReplicaLogDirs: queues the move of a replica to `path`, in place of an earlier one.
    protocol::ErrorCode request_move(const storage::TopicPartition& name, std::string_view path);

 private:
    struct Member {
        NodeDirectory& directory;
        std::unique_ptr<PartitionManager> manager{};
        std::size_t replicas = 0;
        bool is_abandoned = false;
    };
    using Keys = std::vector<PartitionKey>;
    /// The files of a replica that has moved on. While the metadata names their directory, they show a start that the
    /// replica is elsewhere, and must not be created empty.
    struct Leftover {
        std::size_t directory;
        std::string path;
    };

    PartitionManager::Listener listener_of(std::size_t index);
    void update_table(const Member& member, const PartitionKey& key,
                      const std::shared_ptr<replication::Partition>& open);
    void on_offline();
    runtime::Task<void> abandon_failed();
    bool needs_abandoning(const Member& member) const;
    std::optional<std::size_t> home_of(const PartitionKey& key) const;
    void set_home(const PartitionKey& key, std::optional<std::size_t> home);
    /// Returns the replica's partition in `image`; null if this node has no such replica.
    const metadata::Partition* find_replica(const metadata::Image& image, const PartitionKey& key) const;

    // Placement: replica_directories.cpp.
    /// Finds the replicas that each directory has at the start, if they can be in more than one.
    runtime::Task<Result<>> survey(const metadata::Image& image);
    /// Returns whether log.dirs has several entries, or the metadata or the files of a move show that it had.
    runtime::Task<bool> detect_several_directories(const metadata::Image& image);
    /// Returns the index of the first directory that takes replicas.
    std::size_t first_home() const;
    /// Records which replicas have changed, arrived or left. Returns the part of `delta` that concerns the managers.
    runtime::Task<metadata::Delta> track(const metadata::Delta& delta, const metadata::Image& after);
    /// Gives the unplaced replicas a directory, and returns those that have one now.
    runtime::Task<Result<Keys>> place(const metadata::Image& image);
    /// Asks the controller. After a failure the replicas are placed again soon.
    runtime::Task<bool> assign_unplaced(const Keys& keys, Uuid directory);
    metadata::DirectoryState state_of(const Member& member) const;
    runtime::Task<void> remove_leftovers();
    runtime::Task<void> report_directories(runtime::Gate::Hold hold);

    // Moves: replica_moves.cpp.
    struct Move;
    runtime::Task<void> run_moves(runtime::Gate::Hold hold);
    runtime::Task<Result<>> carry_out(Move& move);
    Result<> check_move(const Move& move) const;
    runtime::Task<void> remove_copy(Move& move);
    /// Part of apply(). Errc::would_block: the move goes on.
    runtime::Task<Result<>> switch_directory(Move& move, const metadata::Image& image);
    /// Runs the switch that a move waits for, if any. Returns the replicas that are to be opened again.
    runtime::Task<Keys> run_due_switch(const metadata::Image& image);
    void add_arrivals(std::vector<DirectoryReport>& reports) const;

    runtime::World world_;
    runtime::Shard& shard_;
    const NodeId self_;
    const std::vector<std::string>& unreadable_paths_;
    const Ports ports_;
    std::vector<Member> members_;
    /// log.dirs has several entries, or had them. The survey finds that out, for the rules of placement and reporting.
    bool has_several_ = false;
    PartitionTable table_;  ///< of all members
    std::map<PartitionKey, std::size_t> homes_;
    std::map<PartitionKey, std::vector<std::size_t>> found_;  ///< by the survey, until they are placed
    std::map<PartitionKey, std::size_t> preferred_;           ///< for replicas that are yet to come
    std::multimap<PartitionKey, Leftover> leftovers_;
    std::set<PartitionKey> unplaced_;
    runtime::TimePoint next_placement_ = runtime::never;
    std::set<PartitionKey> changed_keys_;               ///< by apply(), until the views show it
    std::set<PartitionKey> unchecked_keys_;             ///< their directory in the metadata may be wrong
    std::map<PartitionKey, std::size_t> queued_moves_;  ///< to their targets; the running one among them
    Move* running_move_ = nullptr;
    bool is_switch_due_ = false;
    bool has_surveyed_ = false;
    bool is_broken_ = false;
    bool may_report_ = false;
    bool closing_ = false;
    runtime::Signal changed_;
    runtime::Gate tasks_;
};

}  // namespace moldau::node
