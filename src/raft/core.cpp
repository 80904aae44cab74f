#include <utility>

#include <moldau/base/assert.h>
#include <moldau/raft/core.h>

#include "replica.h"

namespace moldau::raft {

std::string_view to_string(RoleKind role) {
    constexpr std::string_view names[] = {"unattached", "prospective", "candidate", "leader", "follower", "resigned"};
    return names[static_cast<std::size_t>(role)];
}

Core::Core(Options options, Recovered recovered)
    : replica_(std::make_unique<Replica>(std::move(options), std::move(recovered))) {}
Core::Core(Core&&) noexcept = default;
Core& Core::operator=(Core&&) noexcept = default;
Core::~Core() = default;

void Core::tick(Now now) {
    replica_->tick(now);
}

void Core::step(const Message& message, Now now) {
    if (std::holds_alternative<Request>(message.body)) {
        replica_->take_request(message, now);
    } else {
        replica_->take_answer(message, now);
    }
    replica_->tick(now);
}

void Core::on_request_failed(NodeId peer, std::uint64_t correlation, Now now, bool is_refused) {
    Context& context = replica_->context();
    if (context.connections().finish(peer, correlation, now.monotonic)) {
        context.back_off(peer, now);
        if (is_refused && peer == leader_id()) replica_->on_leader_refuses(now);
    }
    replica_->tick(now);
}

std::expected<Offset, ProposeRefusal> Core::propose(LeaderEpoch epoch, std::span<const Bytes> values, Now now,
                                                    Grouping grouping) {
    if (role() != RoleKind::leader || replica_->role().epoch() != epoch)
        return std::unexpected(ProposeRefusal::not_leader);
    const auto last = replica_->context().log().append_records(epoch, values, now.wall, grouping);
    if (!last) return std::unexpected(ProposeRefusal::too_large);
    replica_->tick(now);
    return *last;
}

Result<> Core::upgrade_kraft_version(bool validate_only, Now now) {
    Result<> upgraded = replica_->upgrade_kraft_version(validate_only, now);
    replica_->tick(now);
    return upgraded;
}

void Core::resign(Now now) {
    replica_->context().retire();
    replica_->resign(Standing::no_more, now);
    replica_->tick(now);
}

void Core::step_down(Now now) {
    if (role() != RoleKind::leader || replica_->context().is_only_voter()) return;
    replica_->resign(Standing::again, now);
    replica_->tick(now);
}

void Core::on_persisted(const Persisted& persisted, Now now) {
    Context& context = replica_->context();
    context.log().note_durable(persisted.durable_end);
    if (persisted.state) context.note_saved(*persisted.state);
    replica_->tick(now);
}

void Core::on_snapshots(StoredSnapshots snapshots) {
    replica_->context().log().note_snapshots(std::move(snapshots));
}

void Core::on_snapshot_installed(SnapshotId id, std::int64_t size_bytes, const SnapshotHeader& header, Now now) {
    Context& context = replica_->context();
    MOLDAU_ASSERT(context.installing() == id);
    context.log().restart_behind(id, size_bytes, header);
    context.set_installing(std::nullopt);
    replica_->tick(now);
}

void Core::on_snapshot_rejected(Now now) {
    replica_->context().set_installing(std::nullopt);
    replica_->tick(now);
}

Output Core::take_output() {
    return replica_->context().take_output();
}

RoleKind Core::role() const {
    return replica_->role().kind();
}
LeaderEpoch Core::epoch() const {
    return replica_->role().epoch();
}
NodeId Core::voted_for() const {
    const std::optional<ReplicaKey>& voted = replica_->context().election().voted;
    return voted ? voted->id : no_node;
}
NodeId Core::leader_id() const {
    const Member* leader = replica_->role().known_leader();
    return leader == nullptr ? no_node : leader->id;
}
std::vector<Endpoint> Core::leader_endpoints() const {
    const Member* leader = replica_->role().known_leader();
    return leader == nullptr ? std::vector<Endpoint>{} : leader->endpoints;
}
Offset Core::log_end() const {
    return replica_->context().log().end();
}
Offset Core::high_watermark() const {
    return replica_->context().log().high_watermark();
}
const ControlHistory& Core::control() const {
    return replica_->context().log().control();
}

RecoveryState Core::recovery() const {
    return replica_->context().recovery();
}
std::vector<NodeId> Core::unheard_voters() const {
    return replica_->context().unheard_voters();
}
std::optional<MonotonicMs> Core::leader_seen_at() const {
    return replica_->context().leader_seen_at();
}

void Core::check_invariants() const {
    const Context& context = replica_->context();
    context.log().check_invariants();
    MOLDAU_ASSERT(context.log().last_epoch() <= epoch());
    MOLDAU_ASSERT(context.election().epoch == epoch() && context.election().recovery == recovery());
    MOLDAU_ASSERT((leader_id() == context.self().id) == (role() == RoleKind::leader));
    if (role() == RoleKind::follower) MOLDAU_ASSERT(!leader_endpoints().empty());
    if (role() == RoleKind::candidate || role() == RoleKind::leader) MOLDAU_ASSERT(recovery() == RecoveryState::none);
}

protocol::DescribeQuorumResponse Core::describe_quorum(Now now) const {
    using protocol::Text;
    protocol::DescribeQuorumResponse response;
    auto& topic = response.topics.emplace_back();
    topic.topic_name = Text::borrow(metadata_topic_name);
    auto& partition = topic.partitions.emplace_back();
    partition.leader_id = leader_id();
    partition.leader_epoch = epoch();
    if (role() != RoleKind::leader) {
        partition.error_code = protocol::ErrorCode::not_leader_or_follower;
        return response;
    }
    replica_->role().describe(replica_->context(), partition, now);
    for (const auto& [id, voter] : voters().voters()) {
        auto& node = response.nodes.emplace_back();
        node.node_id = id;
        for (const Endpoint& endpoint : voter.endpoints) {
            node.listeners.push_back(
                {.name = Text(endpoint.listener), .host = Text(endpoint.host), .port = endpoint.port});
        }
    }
    return response;
}

}  // namespace moldau::raft
