#pragma once
// This node's life: opens its directory, joins the metadata quorum, registers, serves its partitions, leaves again.
// Owned by app or by the simulator. Made, started and stopped on the first shard; view() is read on every shard.

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/config/properties.h>
#include <moldau/metadata/configs.h>
#include <moldau/net/activity.h>
#include <moldau/net/service.h>
#include <moldau/node/active_controller.h>
#include <moldau/node/broker_links.h>
#include <moldau/node/directory_report.h>
#include <moldau/node/mirror_port.h>
#include <moldau/node/quorum_status.h>
#include <moldau/node/remote_port.h>
#include <moldau/node/view.h>
#include <moldau/protocol/messages/describe_quorum.h>
#include <moldau/raft/messages.h>
#include <moldau/runtime/world.h>

namespace moldau::net {
class Server;
}

namespace moldau::node {

class Shares;

struct NodeOptions {
    NodeId id{1};
    bool is_broker = true;
    bool is_controller = true;
    std::string metadata_dir;
    std::vector<std::string> log_dirs = {};                ///< for replicas; none: `metadata_dir`
    std::vector<metadata::Endpoint> advertised;            ///< the broker's listeners, as clients are told
    std::vector<metadata::Endpoint> controller_endpoints;  ///< the controller's
    std::string controller_listener = "CONTROLLER";        ///< by which nodes reach the controllers
    std::string inter_broker_listener = "PLAINTEXT";       ///< by which followers reach leaders
    /// controller.quorum.voters; empty: the metadata log names the voters.
    std::map<NodeId, metadata::Endpoint> static_voters = {};
    std::vector<metadata::Endpoint> bootstrap_servers = {};  ///< controllers to ask for the leader
    std::optional<std::string> rack;
    metadata::Properties file;              ///< server.properties, checked
    bool format_if_empty = false;           ///< an absent or empty directory formats itself
    std::size_t max_open_files = SIZE_MAX;  ///< of all partitions' logs; more are opened and closed by turns
    net::Credentials broker_credentials{};  ///< for connections to inter_broker_listener
    net::Credentials controller_credentials{};  ///< for connections to controller_listener
    std::vector<std::string> further_features = {};  ///< that it announces in its registration

    /// Returns `log_dirs`, followed by `metadata_dir` unless it is among them.
    std::vector<std::string> directories() const;
};

class Node {
 public:
    /// `control`: where the metadata log and the controller run, beside the shards of `world`; the first of these if
    /// there is none.
    Node(const runtime::World& world, NodeOptions options, runtime::Shard* control = nullptr);
    ~Node();

    // Start, in this order. Errors name file or setting and what to do; stop() follows them, too.

    /// Opens the directory, recovers the metadata log and takes part in the quorum. Afterwards the controller's
    /// listeners must open: other voters need them to elect a leader.
    runtime::Task<Result<>> start();

    /// Registers this broker as fenced, catches up with the metadata and opens the partitions. Afterwards the clients'
    /// listeners may open.
    runtime::Task<Result<>> join();

    /// From now on the cluster sends clients here. Completes once this node's views show it.
    runtime::Task<Result<>> unfence();

    /// Lets a start that waits for other nodes fail soon. On the first shard.
    void interrupt();

    // Stop, in this order.

    /// Hands the leaderships to other brokers, if there are any, while this one serves on. Takes at most 10 s.
    runtime::Task<void> leave();

    /// Tells who waits for a group to come together that another must coordinate it: before connections are drained,
    /// which would wait for them. The node serves on.
    runtime::Task<void> stop_coordinating();

    /// Leaves the cluster if leave() has not, makes everything durable, writes the checkpoints. False when something
    /// could not be written.
    runtime::Task<bool> stop();

    /// Called once, on the first shard, when the node cannot go on.
    void on_failure(std::move_only_function<void(Error)> notify);

    /// Why the node cannot go on, or has lost a log directory that it needs. On the first shard.
    std::optional<Error> failure() const;

    /// Returns why the start cannot go on before an operator acts; else an empty text. On the first shard.
    std::string obstacle() const;

    /// Returns which disk or thread hangs; else an empty text. On every shard.
    std::string stall() const;
    /// Looks for a stall and logs it. For a thread outside the node, because one disk can block all of the node's own.
    /// Requires: after unfence() and before stop().
    void check_for_stall(runtime::TimePoint now);
    /// Returns whether this broker is stalled, fenced or out of contact with the controller. Requires: it has joined.
    bool lacks_lease(runtime::Shard& shard) const;
    /// Returns whether a heartbeat has had no response for a second. On every shard.
    bool lacks_controller(runtime::Shard& shard) const;
    /// Returns the number of partitions that this broker does not serve because it is cut off. On every shard.
    std::size_t count_cut_off() const;
    /// Returns the brokers to which this node fails to connect. On every shard. Requires: the node has been ready.
    std::vector<NodeId> unreachable_brokers(runtime::TimePoint now) const;
    /// Whether the view of `shard` names this broker as the leader of a partition that it has or may have lost, because
    /// it is stalled or cut off.
    bool has_lost(const runtime::Shard& shard, const TopicId& topic, const metadata::Partition& partition,
                  PartitionIndex index) const;

    /// Whether the node has yet to recover from a lost or restored metadata log. On the first shard.
    bool is_recovering() const;

    /// Checks raft, the controller, the partitions and the coordinators. For the simulator. Requires: no shard runs.
    void check_invariants() const;

    /// Of the calling shard.
    const View& view(const runtime::Shard& shard) const { return views_[shard.index()]; }
    /// Partitions learn of a change before the views show it. Waits a short while until the view of `home` has caught up.
    /// Requires: start() has succeeded.
    runtime::Task<void> await_view(runtime::Shard& home);

    /// Returns the metadata whose users may log in. Until a view is published that is the log or the bootstrap file as
    /// of the start, because controllers must log in to each other to elect a leader. Requires: start() has succeeded.
    std::shared_ptr<const metadata::Image> login_image(const runtime::Shard& shard) const;

    ActiveController& controller();
    const NodeOptions& options() const { return options_; }
    runtime::Disk& disk() const { return world_.disk; }
    const std::string& cluster_id() const;
    bool is_controller_listener(std::string_view name) const;

    /// The settings as `image` and server.properties have them.
    metadata::ConfigView config(const metadata::Image& image) const { return {image, options_.id, options_.file}; }

    /// Errc::closed while no block of ids could be had, timed_out where none came within 30 s.
    runtime::Task<Result<ProducerId>> next_producer_id(runtime::Shard& home);

    /// Connections to the other brokers, of the calling shard. Requires: start() has succeeded.
    BrokerLinks& links(const runtime::Shard& shard);

    /// Requires: start() has succeeded.
    Shares& shares();

    /// Completes once the log starts that DeleteRecords has moved up are on disk.
    runtime::Task<Result<>> commit_log_starts(runtime::Shard& home,
                                              std::vector<std::shared_ptr<replication::Partition>> moved);

    /// Requires: before the shards run. `server` outlives their work.
    void set_server(const net::Server& server) { server_ = &server; }
    /// Returns the connections of this broker's clients; none without a server.
    runtime::Task<std::vector<net::ConnectionReport>> describe_clients(runtime::Shard& home) const;

    /// Requires: before the shards run. `remote` outlives their work.
    void set_remote(RemotePort& remote);
    /// Null without tiered storage.
    RemotePort* remote() const;

    /// Requires: before the shards run. `mirrors` outlives their work.
    void set_mirrors(MirrorPort& mirrors);
    /// Null if there are none.
    MirrorPort* mirrors() const;
    /// Truncates copies that this node leads, after saving the records that this removes. Failures are logged.
    runtime::Task<void> truncate_mirrors(runtime::Shard& home, std::vector<MirrorTruncation> truncations);

    /// Returns the state of each directory. Before the node has opened them, only their paths.
    runtime::Task<std::vector<DirectoryReport>> describe_directories(runtime::Shard& home);

    /// Begins to move replicas to the log directory `path`. Returns the outcome for each. Requires: join() has
    /// succeeded.
    runtime::Task<std::vector<protocol::ErrorCode>> move_replicas(runtime::Shard& home,
                                                                  std::vector<storage::TopicPartition> replicas,
                                                                  std::string path);

    /// As the leader of the metadata quorum describes it, or this node, if `here`.
    runtime::Task<protocol::DescribeQuorumResponse> describe_quorum(runtime::Shard& home, bool here,
                                                                    const net::Origin* origin = nullptr);

    /// Returns `nullopt` until start() has succeeded. On the first shard.
    runtime::Task<std::optional<QuorumStatus>> quorum_status();

    /// A broker's heartbeat has arrived by that connection. On the control shard, where `peer` is.
    void on_heartbeat(NodeId broker, BrokerEpoch epoch, net::Peer& peer);
    /// A broker's registration was refused with DUPLICATE_BROKER_REGISTRATION. On the control shard.
    void on_duplicate_broker(NodeId broker);

    /// Answers a request of another member of the metadata quorum, which came by `listener`. Errc::closed when this
    /// node takes no part in it any more. Requires: texts of `request` live until the answer is there.
    runtime::Task<Result<raft::Response>> answer_quorum(runtime::Shard& home, raft::Request request,
                                                        std::string listener);

 private:
    class Life;

    runtime::World world_;
    NodeOptions options_;
    std::vector<View> views_;  ///< one a shard, each replaced on its shard
    std::unique_ptr<Life> life_;
    const net::Server* server_ = nullptr;
};

}  // namespace moldau::node
