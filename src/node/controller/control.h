#pragma once
// A node's part in the metadata quorum: the metadata log, the image that its records lead to, and the controller. Owned
// by the node. From start() on it lives on a thread of its own, so that no election and no decision waits for a shard
// that is busy with partitions and clients. What is committed is fetched from the first shard, which publishes it.

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include <moldau/metadata/image_builder.h>
#include <moldau/node/active_controller.h>
#include <moldau/node/controller_driver.h>
#include <moldau/node/node.h>
#include <moldau/node/raft_driver.h>
#include <moldau/storage/log_directory.h>

#include "broker_watch.h"

namespace moldau::node {

inline storage::TopicPartition metadata_partition() {
    return {std::string(raft::metadata_topic_name), PartitionIndex(0)};
}

class Control final : public MetadataListener {
 public:
    /// Called on the first shard.
    struct Listener {
        /// Something was committed since the last take_update() or read_image().
        std::function<void()> on_change;
        std::function<void(RemoteController::Leader)> on_leader;
        std::function<void(const Error&)> on_failure;                    ///< once: nothing is committed any more
        std::function<void(std::string reason)> on_foreign_member = {};  ///< as MetadataListener's
    };

    /// Committed metadata, without what an open transaction did.
    struct Update {
        std::shared_ptr<const metadata::Image> image;
        metadata::Delta delta;  ///< from the image of the last update
        Offset end{0};          ///< of the log, in `image`
        std::int16_t kraft_version = 0;
    };

    /// The operator's statements about the volume, as in raft::StoredElection.
    struct Declarations {
        bool is_restored = false;
        bool skips_recovery = false;
    };

    /// `shard`: the control thread's; may be the first one.
    Control(const runtime::World& world, runtime::Shard& shard, const NodeOptions& options, Listener listener);
    ~Control() override;

    // On the first shard.

    /// Recovers the metadata log, and checks that this build works with what it has finalised. Writes nothing.
    runtime::Task<Result<>> open(storage::LogDirectory& directory, Declarations declarations);
    /// Whether this member of a cluster has an empty metadata log. Requires: after open(), before start().
    bool is_blank() const { return raft_->is_recovering() && raft_->core().log_end() == Offset(0); }
    /// RaftDriver::save_resumed_election(). On any thread.
    Result<> save_resumed_election() { return raft_->save_resumed_election(); }
    /// Takes part in the quorum. `active`: by which this controller registers. Requires: open() has succeeded.
    void start(ActiveController& active);
    /// Returns the committed metadata as far as this node knows it.
    runtime::Task<metadata::Image> read_image();
    /// Returns whether this node knows another voter or a bootstrap server from which a leader may come.
    runtime::Task<bool> depends_on_others();
    /// Fails if the quorum knows this node by another directory id, so that it cannot vote.
    runtime::Task<Result<>> check_directory_id();
    /// Returns whether this controller has replayed its own registration, and so all that was committed before its
    /// start. Also true if the registration was rejected, as by an old metadata.version.
    runtime::Task<bool> has_replayed_registration();
    runtime::Task<Update> take_update();
    /// Lets another voter lead, if there are others. This node goes on to follow the log.
    runtime::Task<void> resign();
    /// Tells those who wait for the controller that this node's is active no more.
    void deactivate();
    /// Returns the state that all links to other nodes share. Requires: is_open().
    const std::shared_ptr<net::RemoteNodes>& remote_nodes() const { return remote_nodes_; }
    /// Returns an image with the SCRAM credentials that open() has found. On every shard.
    const std::shared_ptr<metadata::Image>& users_at_start() const { return users_at_start_; }

    bool is_open() const { return raft_ != nullptr; }
    /// When the newest record was written that the metadata log has; no_timestamp if it has none. Requires: open() has
    /// succeeded, and start() was not called.
    Timestamp newest_record_at() const { return newest_record_at_; }
    /// Returns the end of what is committed. Requires: is_open().
    runtime::Task<Result<Offset>> close();

    // On the control thread.

    /// Returns the committed metadata.
    const metadata::Image& image() const { return builder_.stable_image(); }
    const RemoteController::Leader& leader() const { return leader_; }

    // On every shard.

    /// RaftDriver::flushing_since(). Requires: is_open().
    runtime::TimePoint flushing_since() const { return raft_->flushing_since(); }
    bool is_recovering() const { return raft_ && raft_->is_recovering(); }
    ControllerDriver& controller() { return *controller_; }
    /// Answers a request of another member of the quorum: RaftDriver::answer().
    runtime::Task<Result<raft::Response>> answer(runtime::Shard& home, raft::Request request, std::string listener);
    runtime::Task<protocol::DescribeQuorumResponse> describe_quorum(runtime::Shard& home);
    /// Requires: start() was called.
    runtime::Task<QuorumStatus> quorum_status(runtime::Shard& home);
    /// A heartbeat has arrived. On the control shard.
    void on_heartbeat(NodeId broker, BrokerEpoch epoch, net::Peer& peer);
    /// A registration was refused, because the session of the broker's last process has not ended.
    void on_duplicate_broker(NodeId broker) { watch_.on_successor(broker); }
    /// Names the command that lowers what `image` has finalised beyond what works here, and a broker that takes it.
    Result<> check_features(const metadata::Image& image) const;
    /// Part of Node::check_invariants().
    void check_invariants() const;

    void on_snapshot(raft::SnapshotId id) override;
    Result<> on_snapshot_batch(const protocol::BatchView& batch) override;
    void on_snapshot_end(raft::SnapshotId id) override;
    Result<> on_recovered(const protocol::BatchView& batch) override;
    void on_recovered_committed(Offset end) override;
    Result<> on_commit(const protocol::BatchView& batch) override;
    runtime::Task<Result<>> on_large_commit(const protocol::BatchView& batch) override;
    void on_leader_change(const raft::Leadership& leadership) override;
    std::optional<SnapshotRecords> snapshot_records() override;
    void on_lack_of_room() override;
    void on_member_gone(NodeId member) override { watch_.on_controller_gone(member); }
    void on_foreign_member(const std::string& reason) override {
        first_.post([this, reason] { listener_.on_foreign_member(reason); });
    }
    void on_failure(const Error& error) override;

 private:
    raft::Options core_options(const storage::LogDirectory& directory) const;
    RaftDriverOptions raft_options(const storage::LogDirectory& directory) const;
    /// Where clients reach this node, and Apache Kafka when it runs with the same configuration.
    std::string bootstrap_server() const;
    metadata::BrokerConfig config() const;
    /// The log is committed up to `end`.
    void advance_to(Offset end);
    void tell_of_change();
    /// Tells the cluster where this controller listens.
    runtime::Task<void> register_controller(ActiveController& active, runtime::Gate::Hold hold);
    runtime::Duration balance_interval() const;
    runtime::Duration address_cache_time() const;
    /// Compares the active brokers with `known`, and updates it.
    bool has_new_active_broker(std::set<BrokerEpoch>& known) const;
    /// Returns false if the node stops or has failed before `time`.
    runtime::Task<bool> sleep_until(runtime::TimePoint time);
    /// Writes no-op records, and what the log has to report regularly.
    runtime::Task<void> tend(runtime::Gate::Hold hold);
    runtime::Task<void> fence_silent_brokers(runtime::Gate::Hold hold);
    runtime::Task<void> fence_dead_broker(NodeId broker, BrokerEpoch epoch, runtime::Gate::Hold hold);
    /// Spreads the leaders over the brokers, and elects missing ones.
    runtime::Task<void> tend_leaders(runtime::Gate::Hold hold);
    runtime::Task<Update> collect_update(std::shared_ptr<const metadata::Image>& before_snapshot);
    void drop_rehearsal();
    runtime::Task<void> lend_spare_file(runtime::Gate::Hold hold);
    runtime::Task<Result<Offset>> close_log();

    const runtime::World world_;
    runtime::Shard& first_;
    runtime::Shard& shard_;
    const NodeOptions& options_;
    const Listener listener_;

    storage::LogDirectory* directory_ = nullptr;  ///< set by open()
    std::shared_ptr<net::RemoteNodes> remote_nodes_;
    const std::shared_ptr<metadata::Image> users_at_start_ = std::make_shared<metadata::Image>();
    std::unique_ptr<RaftDriver> raft_;
    std::unique_ptr<ControllerDriver> controller_;
    BrokerWatch watch_;
    RemoteController::Leader leader_;
    std::optional<Uuid> incarnation_;  ///< of this controller, once it registers
    bool is_registration_rejected_ = false;
    metadata::ImageBuilder builder_;
    /// What the log will lead to, until that is committed: a start that is refused has written nothing.
    std::optional<metadata::ImageBuilder> rehearsal_;
    metadata::ImageBuilder incoming_snapshot_;   ///< only the thread that reads a snapshot touches it
    bool is_inside_batch_ = false;               ///< builder_ has only a part of a batch, which nobody may publish
    Offset stable_end_{0};                       ///< of the log, in the stable image of builder_
    Timestamp newest_record_at_ = no_timestamp;  ///< at the start
    bool caught_up_ = false;                     ///< all that was committed before this start has been replayed
    bool has_told_ = false;                      ///< of a change that was not fetched yet
    std::shared_ptr<const metadata::Image> last_image_;  ///< of the last update
    bool has_loaded_snapshot_ = false;                   ///< since the last update

    runtime::Signal changed_;  ///< a leader came or went, or one of these two was set
    runtime::Signal batch_ended_;
    std::optional<Error> failure_;
    bool closing_ = false;
    runtime::Gate tasks_;
};

}  // namespace moldau::node
