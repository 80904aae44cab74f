#pragma once
// Copies the partitions of one shard that one other broker leads, whatever their log directories. A leader takes a
// fetch offset to mean that all earlier records are on disk here. A partition is therefore left out while it syncs,
// unless the leader accepts the durable end separately (ADR 0009). Likewise a fetch reports only a log start that is on
// disk, because the leader acknowledges DeleteRecords by it.

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <moldau/net/channel.h>
#include <moldau/protocol/messages/fetch.h>

#include "follower_session.h"

namespace moldau::node {

/// Records from `end` on are to be removed from the log of a replica that follows in `epoch`.
struct Truncation {
    PartitionKey key;
    std::shared_ptr<replication::Partition> partition;
    LeaderEpoch epoch;
    Offset end;
    std::string reason;  ///< for the log
};

enum class FetchAhead : std::uint8_t { on_slow_disk, always, never };

struct FetcherSettings {
    std::int32_t max_partition_bytes = 1 << 20;                   ///< replica.fetch.max.bytes
    std::int32_t max_response_bytes = 10 << 20;                   ///< replica.fetch.response.max.bytes
    runtime::Duration max_wait = std::chrono::milliseconds(500);  ///< replica.fetch.wait.max.ms
    runtime::Duration max_idle_wait = max_wait;  ///< the same while there is nothing to copy or to learn
    runtime::Duration failure_backoff = std::chrono::seconds(1);  ///< replica.fetch.backoff.ms
    FetchAhead ahead = FetchAhead::on_slow_disk;                  ///< moldau.replica.fetch.ahead
    bool has_remote_storage = false;
    std::shared_ptr<net::RemoteNodes> nodes = std::make_shared<net::RemoteNodes>();
};

/// What a fetcher needs of its node. Called on the fetcher's shard.
struct FetcherPorts {
    /// Where a broker serves others; nothing if it is not known.
    std::function<std::optional<runtime::Endpoint>(NodeId broker)> endpoint_of;
    std::function<BrokerEpoch()> own_epoch;
};

/// A fetcher's operations on one log directory. Each takes the fetcher's shard and is called there.
struct DirectoryPorts {
    /// PartitionManager::truncate(): returns the truncations that failed.
    std::function<runtime::Task<std::vector<Truncation>>(runtime::Shard&, std::vector<Truncation>)> truncate;
    /// PartitionManager::save_log_starts(): returns the durable log start of each partition.
    std::function<runtime::Task<std::vector<Offset>>(runtime::Shard&,
                                                     std::vector<std::shared_ptr<replication::Partition>>)>
        save_log_starts;
};

class ReplicaFetcher {
 public:
    ReplicaFetcher(runtime::Transport& transport, runtime::Shard& shard, NodeId self, NodeId leader,
                   const FetcherSettings& settings, const FetcherPorts& ports);
    ReplicaFetcher(const ReplicaFetcher&) = delete;
    ReplicaFetcher& operator=(const ReplicaFetcher&) = delete;

    /// Requires: `directory` lives until close() has completed.
    void follow(const PartitionKey& key, std::shared_ptr<replication::Partition> partition, LeaderEpoch epoch,
                const DirectoryPorts& directory);
    void unfollow(const PartitionKey& key);
    runtime::Task<void> close();

 private:
    /// A slow directory must not hold up the partitions of the others.
    struct Directory {
        const DirectoryPorts* ports;
        std::set<PartitionKey> unsaved_starts = {};  ///< their log starts may be above the durable ones
        bool is_saving_starts = false;
        runtime::TimePoint late_until{};  ///< its syncs have held up other directories, so no fetch waits for them
    };
    struct Followed {
        std::shared_ptr<replication::Partition> partition;
        LeaderEpoch epoch;
        Directory* directory;
        bool is_busy = false;      ///< being truncated, or its place in the leader's log is looked for
        int rejections = 0;        ///< in a row, by a leader that does not serve the partition yet
        std::string problem = {};  ///< the last one that was logged
        Offset durable_log_start{0};
        Offset leader_high_watermark = no_offset;
    };
    using Answer = protocol::FetchResponse::PartitionData;

    runtime::Task<void> run(runtime::Gate::Hold hold);
    runtime::Task<void> wait_for_disk();
    runtime::Task<void> fetch_once();
    runtime::Task<void> take(const protocol::FetchResponse& response);
    void begin_truncations(std::vector<Truncation> truncations);
    void take(const PartitionKey& key, const Answer& answer, std::vector<Truncation>& truncations);
    /// Asks for what follows the partition's log, if all of that is kept.
    void refresh(const PartitionKey& key);
    /// What became of a partition that was busy: asks for more of it, now or after `pause`.
    void go_on(const PartitionKey& key, LeaderEpoch epoch, runtime::Duration pause = {});
    void pause(const PartitionKey& key, runtime::Duration time);
    /// Pauses a partition after a failure, and logs the problem unless it repeats.
    void back_off(const PartitionKey& key, std::string problem);
    runtime::Duration failure_backoff() const;
    void resume_paused();
    runtime::Task<void> truncate(const Directory& directory, std::vector<Truncation> truncations,
                                 runtime::Gate::Hold hold);
    /// Runs until the directory has no unsaved starts.
    runtime::Task<void> save_log_starts(Directory& directory, runtime::Gate::Hold hold);
    /// The leader's log has no record at this log's end: begins where it has some.
    runtime::Task<void> find_place(PartitionKey key, runtime::Gate::Hold hold);
    runtime::Task<Result<Offset>> leader_offset(const Followed& followed, const PartitionKey& key, Timestamp query);

    // With leaders that serve ReportSynced: replica_fetcher_reports.cpp.
    bool can_report() const;
    bool fetches_ahead(const replication::Partition& partition) const;
    /// Returns true if the next fetch can only wait for new records.
    bool is_idle() const;
    void on_synced(const PartitionKey& key);
    /// Has the next fetch sent soon, even if the current one is the long wait of an idle fetcher.
    void wake();
    runtime::Task<void> report(runtime::Gate::Hold hold);

    // Tiering: replica_fetcher_tiering.cpp.
    runtime::Task<void> skip_remote_records(PartitionKey key, runtime::Gate::Hold hold);
    runtime::Task<Result<>> restart_after_remote_records(const Followed& followed, const PartitionKey& key);
    runtime::Task<Result<storage::EpochEnd>> leader_epoch_end(const Followed& followed, LeaderEpoch epoch);

    /// For an answer beyond what the leader may wait.
    static constexpr runtime::Duration answer_time = std::chrono::seconds(5);

    runtime::Transport& transport_;
    runtime::Shard& shard_;
    const NodeId self_;
    const NodeId leader_;
    const FetcherSettings& settings_;
    const FetcherPorts& ports_;

    std::shared_ptr<net::Channel> channel_;
    FollowerSession session_;
    std::list<Directory> directories_;
    std::map<PartitionKey, Followed> followed_;
    std::set<PartitionKey> unkept_;      ///< the disk has not all of their records yet
    std::set<PartitionKey> ahead_;       ///< the same, but they are fetched
    std::set<PartitionKey> unreported_;  ///< have synced since the fetch under way was sent
    std::multimap<runtime::TimePoint, PartitionKey> paused_;
    std::int32_t response_bytes_ = settings_.max_response_bytes;  ///< of the next answer, at most
    bool had_news_ = true;                                        ///< in the last response
    bool waits_long_ = false;                                     ///< the fetch under way
    bool has_scheduled_report_ = false;
    runtime::TimePoint fetch_deadline_ = runtime::never;  ///< never between fetches
    bool has_page_cache_topic_ = false;                   ///< or had one; it must not wait for the disk
    bool is_running_ = false;
    bool closing_ = false;
    runtime::Signal changed_;
    runtime::Signal closed_;
    runtime::Gate gate_;
};

}  // namespace moldau::node
