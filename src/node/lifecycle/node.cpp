#include <algorithm>
#include <chrono>

#include <moldau/net/server.h>
#include <moldau/node/node.h>

#include "life.h"

namespace moldau::node {

using runtime::Task;

namespace {

/// Longer than an election takes, and much shorter than clients wait: without a leader they get an answer that says so.
constexpr runtime::Duration quorum_patience = std::chrono::seconds(3);

}  // namespace

std::vector<std::string> NodeOptions::directories() const {
    std::vector<std::string> all = log_dirs;
    if (std::ranges::count(all, metadata_dir) == 0) all.push_back(metadata_dir);
    return all;
}

Node::Node(const runtime::World& world, NodeOptions options, runtime::Shard* control)
    : world_(world),
      options_(std::move(options)),
      views_(std::max(world.shards.size(), control == nullptr ? 0 : std::size_t{control->index()} + 1)),
      life_(std::make_unique<Life>(world_, control == nullptr ? world.shard(0) : *control, options_, views_)) {}

Node::~Node() {
    views_.clear();  // their partitions use what the life owns
}

Task<Result<>> Node::start() {
    return life_->start();
}
Task<Result<>> Node::join() {
    return life_->join();
}
Task<Result<>> Node::unfence() {
    return life_->unfence();
}
void Node::interrupt() {
    life_->interrupt();
}
Task<void> Node::leave() {
    return life_->leave();
}
Task<void> Node::stop_coordinating() {
    return life_->stop_coordinating();
}
Task<bool> Node::stop() {
    return life_->stop();
}

void Node::on_failure(std::move_only_function<void(Error)> notify) {
    life_->on_failure(std::move(notify));
}

std::optional<Error> Node::failure() const {
    return life_->failure();
}

std::string Node::obstacle() const {
    return life_->obstacle();
}

std::string Node::stall() const {
    return life_->stall();
}

void Node::check_for_stall(runtime::TimePoint now) {
    if (options_.is_broker) life_->check_for_stall(now);
}

bool Node::lacks_lease(runtime::Shard& shard) const {
    return life_->lacks_lease(shard.now());
}

bool Node::lacks_controller(runtime::Shard& shard) const {
    return life_->unanswered_since() < shard.now() - std::chrono::seconds(1);
}

Task<std::vector<net::ConnectionReport>> Node::describe_clients(runtime::Shard& home) const {
    if (server_ == nullptr) co_return std::vector<net::ConnectionReport>();
    co_return co_await server_->describe_clients(home);
}

std::size_t Node::count_cut_off() const {
    return life_->count_cut_off();
}

std::vector<NodeId> Node::unreachable_brokers(runtime::TimePoint now) const {
    return life_->control().remote_nodes()->unreachable_brokers(now);
}

Task<void> Node::await_view(runtime::Shard& home) {
    return life_->publisher().await_view(home);
}

bool Node::has_lost(const runtime::Shard& shard, const TopicId& topic, const metadata::Partition& partition,
                    PartitionIndex index) const {
    if (partition.leader != options_.id) return false;
    if (life_->steps_aside(shard)) return true;
    const auto* open = view(shard).partitions.find(std::pair(topic, index));
    return open != nullptr && (*open)->is_cut_off();
}

bool Node::is_recovering() const {
    return life_->control().is_recovering();
}

std::shared_ptr<const metadata::Image> Node::login_image(const runtime::Shard& shard) const {
    const auto& published = view(shard).image;
    return published->metadata_version() != 0 ? published : life_->control().users_at_start();
}

ActiveController& Node::controller() {
    return life_->controller();
}
const std::string& Node::cluster_id() const {
    return life_->cluster_id();
}

bool Node::is_controller_listener(std::string_view name) const {
    return std::ranges::any_of(options_.controller_endpoints, [name](const auto& e) { return e.name == name; });
}

Task<Result<ProducerId>> Node::next_producer_id(runtime::Shard& home) {
    return runtime::run_on(home, world_.shard(0), [this] { return life_->next_producer_id(); });
}

BrokerLinks& Node::links(const runtime::Shard& shard) {
    return life_->links(shard);
}

Shares& Node::shares() {
    return life_->shares();
}

Task<Result<>> Node::commit_log_starts(runtime::Shard& home,
                                       std::vector<std::shared_ptr<replication::Partition>> moved) {
    return runtime::run_on(home, world_.shard(0), [this, moved = std::move(moved)]() mutable {
        return life_->partitions().commit_log_starts(std::move(moved));
    });
}

void Node::set_remote(RemotePort& remote) {
    life_->set_remote(remote);
}

RemotePort* Node::remote() const {
    return life_->remote();
}

void Node::set_mirrors(MirrorPort& mirrors) {
    life_->set_mirrors(mirrors);
}

MirrorPort* Node::mirrors() const {
    return life_->mirrors();
}

Task<void> Node::truncate_mirrors(runtime::Shard& home, std::vector<MirrorTruncation> truncations) {
    return runtime::run_on(home, world_.shard(0), [this, truncations = std::move(truncations)]() mutable {
        return life_->partitions().truncate_mirrors(std::move(truncations));
    });
}

Task<std::vector<DirectoryReport>> Node::describe_directories(runtime::Shard& home) {
    return runtime::call_on(home, world_.shard(0), [this] { return life_->describe_directories(); });
}

Task<std::vector<protocol::ErrorCode>> Node::move_replicas(runtime::Shard& home,
                                                           std::vector<storage::TopicPartition> replicas,
                                                           std::string path) {
    return runtime::call_on(home, world_.shard(0), [this, replicas = std::move(replicas), path = std::move(path)] {
        std::vector<protocol::ErrorCode> errors;
        errors.reserve(replicas.size());
        for (const storage::TopicPartition& name : replicas)
            errors.push_back(life_->partitions().request_move(name, path));
        return errors;
    });
}

Task<protocol::DescribeQuorumResponse> Node::describe_quorum(runtime::Shard& home, bool here,
                                                             const net::Origin* origin) {
    auto answer = co_await life_->control().describe_quorum(home);
    const auto& partition = answer.topics.front().partitions.front();
    if (here || partition.error_code != protocol::ErrorCode::not_leader_or_follower) co_return answer;
    protocol::DescribeQuorumRequest request;
    auto& topic = request.topics.emplace_back();
    topic.topic_name = answer.topics.front().topic_name;
    topic.partitions.emplace_back().partition_index = partition.partition_index;
    auto told = co_await controller().ask_remote(home, request, quorum_patience, origin);
    const bool is_whole = told && told->error_code == protocol::ErrorCode::none && !told->topics.empty() &&
                          !told->topics.front().partitions.empty();
    if (is_whole) co_return std::move(*told);
    // The controller may have other super users than this broker. Its denial does not mean that there is no leader.
    if (told ? told->error_code == protocol::ErrorCode::cluster_authorization_failed
             : told.error().code == Errc::denied)
        answer.error_code = protocol::ErrorCode::cluster_authorization_failed;
    co_return answer;
}

Task<std::optional<QuorumStatus>> Node::quorum_status() {
    if (!life_->has_started()) co_return std::nullopt;
    co_return co_await life_->control().quorum_status(world_.shard(0));
}

void Node::on_heartbeat(NodeId broker, BrokerEpoch epoch, net::Peer& peer) {
    life_->control().on_heartbeat(broker, epoch, peer);
}

void Node::on_duplicate_broker(NodeId broker) {
    life_->control().on_duplicate_broker(broker);
}

Task<Result<raft::Response>> Node::answer_quorum(runtime::Shard& home, raft::Request request, std::string listener) {
    return life_->control().answer(home, std::move(request), std::move(listener));
}

}  // namespace moldau::node
