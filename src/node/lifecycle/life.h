#pragma once
// What a node is between start and stop. On the first shard; Control, a part of it, has a thread of its own.

#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <span>

#include <moldau/metadata/setting_warnings.h>
#include <moldau/node/node.h>
#include <moldau/node/shares.h>
#include <moldau/replication/partition.h>
#include <moldau/storage/log_directory.h>

#include "broker_lifecycle.h"
#include "controller/control.h"
#include "coordinators/group_coordinators.h"
#include "coordinators/transaction_coordinators.h"
#include "metadata_publisher.h"
#include "partitions/replica_store.h"
#include "producer_id_allocator.h"
#include "replication/isr_changes.h"
#include "stall_reporter.h"
#include "stall_watch.h"
#include "volumes.h"

namespace moldau::node {

class Node::Life final {
 public:
    Life(const runtime::World& world, runtime::Shard& control_shard, const NodeOptions& options,
         std::vector<View>& views);
    ~Life();

    runtime::Task<Result<>> start();
    runtime::Task<Result<>> join();
    runtime::Task<Result<>> unfence();
    void interrupt();
    runtime::Task<void> leave();
    runtime::Task<void> stop_coordinating();
    runtime::Task<bool> stop();

    runtime::Task<Result<ProducerId>> next_producer_id() { return producer_ids_->next(*views_[shard_.index()].image); }
    void set_remote(RemotePort& remote) { remote_ = &remote; }
    RemotePort* remote() const { return remote_; }
    void set_mirrors(MirrorPort& mirrors) { mirrors_ = &mirrors; }
    MirrorPort* mirrors() const { return mirrors_; }
    BrokerLinks& links(const runtime::Shard& shard) { return *links_[shard.index()]; }
    Shares& shares() { return *shares_; }
    MetadataPublisher& publisher() { return *publisher_; }

    /// Whether start() has succeeded.
    bool has_started() const { return producer_ids_ != nullptr; }
    ActiveController& controller() { return *controller_; }
    Control& control() { return control_; }
    ReplicaStore& partitions() { return *partitions_; }
    const std::string& cluster_id() const { return volumes_.cluster_id(); }
    std::vector<DirectoryReport> describe_directories() const;
    std::string obstacle() const;
    std::string stall() const { return stalls_->reason(); }
    void check_for_stall(runtime::TimePoint now) { stalls_->check(now); }
    bool lacks_lease(runtime::TimePoint now) const { return stalls_->is_stalled() || lifecycle_->may_be_fenced(now); }
    runtime::TimePoint unanswered_since() const { return unanswered_since_; }
    bool steps_aside(const runtime::Shard& shard) const;
    std::size_t count_cut_off() const;
    std::optional<Error> failure() const;
    void on_failure(std::move_only_function<void(Error)> notify) { notify_failure_ = std::move(notify); }
    void check_invariants() const;

 private:
    /// Until other brokers lead in place of this one, and then until its tasks have ended.
    static constexpr runtime::Duration stop_deadline = std::chrono::seconds(10);

    void make_tools();

    // Replicas: life_replicas.cpp.
    /// Sends AssignReplicasToDirs, in parts. Stops at the first response with an error code, and returns that code.
    runtime::Task<Result<protocol::ErrorCode>> send_assignments(std::span<const PartitionKey> replicas, Uuid directory);
    /// Does the same, but fails on an error code.
    runtime::Task<Result<>> assign_replicas(std::span<const PartitionKey> replicas, Uuid directory);
    ReplicaStore::Ports store_ports();
    /// Takes the replicas of a lost or restored volume out of the in-sync and eligible sets.
    runtime::Task<Result<>> give_up_stale_replicas();

    // Stalls and lost contact: life_standing.cpp.
    std::shared_ptr<StallWatch> make_stall_watch();
    void begin_watching();
    runtime::Task<void> watch_standing(runtime::Gate::Hold hold);
    /// Partition::check_contact() for the partitions of `shard`, on that shard.
    void check_contact(runtime::Shard& shard);
    void hurry_heartbeat();
    /// PartitionTools::confirm_session.
    runtime::Task<bool> confirm_session(runtime::TimePoint since, runtime::TimePoint deadline);

    /// Errc::closed once the start was interrupted.
    Result<> check_going_on() const;
    runtime::Task<Result<>> find_controller();
    runtime::Task<Result<>> register_broker();
    /// Completes when the committed metadata shows this registration, and so all that came before it.
    runtime::Task<Result<>> catch_up();
    /// The same for a node that is only a controller, if it enforces ACLs.
    runtime::Task<Result<>> catch_up_with_acls();
    /// Lets other brokers lead the partitions that this one cannot open.
    runtime::Task<Result<>> give_up_unreadable();
    bool is_shown_as_serving() const;
    /// Why the node does not start: what broke it, if anything did, says more than `error`.
    Error not_started(const Error& error) const;
    protocol::BrokerHeartbeatRequest heartbeat() const;
    /// Refuses new records on `shard`, and completes when its partitions have committed theirs, or at `deadline`.
    runtime::Task<void> finish_appends(runtime::Shard& shard, runtime::TimePoint deadline);
    /// Sends heartbeats until the controller lets this broker go.
    runtime::Task<void> hand_over();
    void on_published(const Control::Update& update, const metadata::Image& before);
    runtime::Task<void> keep_alive(runtime::Gate::Hold hold);
    /// Decides whether others are to lead because this node's disk is full.
    void watch_space();
    /// The disk has been at one flush for longer than a session lasts.
    bool has_hung_disk() const;
    void on_failure(const Error& error);
    metadata::BrokerConfig broker_config() const;
    runtime::Duration heartbeat_interval() const;
    /// Of recovery points, too.
    runtime::Duration checkpoint_interval() const;
    UpkeepTimes upkeep_times() const;
    coordinator::GroupOptions group_options() const;
    coordinator::TransactionOptions transaction_options() const;
    runtime::Task<void> close_links();
    CleanerSettings cleaner_settings() const;
    ReplicationSettings replication_settings() const;
    TopicSettings topic_settings(const metadata::Image& image, std::string_view topic) const;
    void set_throttle_rates(const metadata::Image& image);
    /// Applies changed settings that belong to no partition, and warns about values that do not count.
    void apply_settings(const metadata::Delta& delta, const metadata::Image& image);

    runtime::World world_;
    runtime::Shard& shard_;
    runtime::Shard& control_shard_;
    const NodeOptions& options_;
    std::vector<View>& views_;
    metadata::SettingWarnings setting_warnings_{options_.id, options_.file};

    Uuid incarnation_;
    Volumes volumes_{world_, options_};
    const std::shared_ptr<replication::Throttles> throttles_ = std::make_shared<replication::Throttles>();
    Control control_;
    std::unique_ptr<ActiveController> controller_;
    std::unique_ptr<IsrChanges> isr_changes_;
    std::unique_ptr<ReplicaStore> partitions_;
    std::vector<std::unique_ptr<BrokerLinks>> links_;  ///< one a shard
    /// The same for the markers of transactions, which wait until they are committed.
    std::vector<std::unique_ptr<BrokerLinks>> marker_links_;
    std::unique_ptr<GroupCoordinators> groups_;
    std::unique_ptr<TransactionCoordinators> transactions_;
    std::unique_ptr<Shares> shares_;
    MirrorPort* mirrors_ = nullptr;
    RemotePort* remote_ = nullptr;

    std::unique_ptr<BrokerLifecycle> lifecycle_;
    std::unique_ptr<MetadataPublisher> publisher_;
    std::unique_ptr<ProducerIdAllocator> producer_ids_;
    const std::shared_ptr<StallWatch> stalls_ = make_stall_watch();
    std::unique_ptr<StallReporter> stall_reporter_;
    /// By shard: the partitions whose leader is cut off.
    std::vector<std::atomic<std::size_t>> cut_off_ = std::vector<std::atomic<std::size_t>>(world_.shards.size());

    bool is_awaited_ = false;                                            ///< the next heartbeat is to be sent at once
    std::atomic<runtime::TimePoint> unanswered_since_ = runtime::never;  ///< the first heartbeat without a response
    std::string foreign_member_;  ///< why members of another cluster refuse this node; empty: none did

    runtime::Signal changed_;
    runtime::Gate tasks_;
    bool interrupted_ = false;
    bool stopping_ = false;  ///< the stop has begun: no more heartbeats
    std::move_only_function<void(Error)> notify_failure_;
    std::optional<Error> failure_;
};

}  // namespace moldau::node
