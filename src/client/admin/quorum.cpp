#include <algorithm>
#include <limits>

#include <moldau/client/admin/brokers.h>
#include <moldau/client/admin/quorum.h>
#include <moldau/protocol/messages/describe_quorum.h>

namespace moldau::client {

using protocol::DescribeQuorumResponse;

namespace {

constexpr const char* metadata_topic = "__cluster_metadata";

using Partition = DescribeQuorumResponse::PartitionData;

/// Returns the time of the answer by the leader's clock, which its own entry bears.
Timestamp answer_time(const Partition& partition) {
    Timestamp latest = no_timestamp;
    for (const auto* replicas : {&partition.current_voters, &partition.observers})
        for (const auto& replica : *replicas) latest = std::max(latest, replica.last_fetch_timestamp);
    return latest;
}

std::optional<std::int64_t> age_ms(Timestamp event, Timestamp now) {
    return event < Timestamp(0) ? std::nullopt : std::optional(now - event);
}

void add_replicas(const std::vector<DescribeQuorumResponse::ReplicaState>& replicas, std::string_view role,
                  const Partition& partition, Offset leader_end, Quorum& quorum) {
    const Timestamp now = answer_time(partition);
    for (const auto& replica : replicas)
        quorum.replicas.push_back({.node = replica.replica_id,
                                   .directory_id = replica.replica_directory_id,
                                   .log_end = replica.log_end_offset,
                                   .lag = std::max<std::int64_t>(0, leader_end - replica.log_end_offset),
                                   .role = replica.replica_id == partition.leader_id ? "leader" : role,
                                   .last_fetch_age_ms = age_ms(replica.last_fetch_timestamp, now),
                                   .caught_up_age_ms = age_ms(replica.last_caught_up_timestamp, now),
                                   .listeners = {}});
}

Quorum quorum_of(const Partition& partition, const std::vector<DescribeQuorumResponse::Node>& nodes) {
    Quorum quorum{.leader = partition.leader_id,
                  .epoch = partition.leader_epoch,
                  .high_watermark = partition.high_watermark,
                  .replicas = {},
                  .time = answer_time(partition)};
    Offset leader_end{0};
    for (const auto& voter : partition.current_voters)
        if (voter.replica_id == partition.leader_id) leader_end = voter.log_end_offset;
    add_replicas(partition.current_voters, "voter", partition, leader_end, quorum);
    add_replicas(partition.observers, "observer", partition, leader_end, quorum);
    for (const auto& node : nodes)
        for (QuorumReplica& replica : quorum.replicas)
            if (replica.node == node.node_id)
                for (const auto& listener : node.listeners)
                    replica.listeners.push_back({listener.name.str(), listener.host.str(), listener.port});
    return quorum;
}

bool is_from_follower(const DescribeQuorumResponse& response) {
    return !response.topics.empty() && !response.topics.front().partitions.empty() &&
           response.topics.front().partitions.front().error_code == protocol::ErrorCode::not_leader_or_follower;
}

}  // namespace

const QuorumReplica* Quorum::find(NodeId node) const {
    const auto silence_ms = [](const QuorumReplica& replica) {
        return replica.last_fetch_age_ms.value_or(std::numeric_limits<std::int64_t>::max());
    };
    const QuorumReplica* found = nullptr;
    for (const QuorumReplica& replica : replicas) {
        if (replica.node != node) continue;
        if (replica.is_voter()) return &replica;
        if (found == nullptr || silence_ms(replica) < silence_ms(*found)) found = &replica;
    }
    return found;
}

runtime::Task<Outcome<Quorum>> fetch_quorum(Session& session) {
    CallOptions options;
    options.timeout = std::min<runtime::Duration>(session.timeout(), std::chrono::seconds(5));
    protocol::DescribeQuorumRequest request;
    auto& topic = request.topics.emplace_back();
    topic.topic_name = protocol::Text::borrow(metadata_topic);
    topic.partitions.emplace_back();
    CLI_CO_TRY(answer, co_await session.call(request, options));
    if (session.is_at_controller() && is_from_follower(answer.message)) {
        CLI_CO_CHECK(co_await connect_to_active_controller(session));
        CLI_CO_TRY(second, co_await session.call(request, options));
        answer = std::move(second);
    }
    CLI_CO_CHECK(check_error(answer->error_code, "the quorum", answer->error_message));
    if (answer->topics.empty() || answer->topics.front().partitions.empty())
        co_return failed(FailureKind::other, "the broker's response does not describe the metadata log");
    const Partition& partition = answer->topics.front().partitions.front();
    if (is_from_follower(answer.message) && session.is_at_controller() && partition.leader_id != no_node)
        co_return failed(
            FailureKind::other,
            fmt::format("controller {}, the last known leader of the metadata quorum, cannot be reached from here",
                        partition.leader_id));
    if (is_from_follower(answer.message))
        co_return failed(
            FailureKind::other,
            "the metadata quorum has no leader; a majority of its controllers must run and reach each other");
    CLI_CO_CHECK(check_error(partition.error_code, "the quorum", partition.error_message));
    co_return quorum_of(partition, answer->nodes);
}

void write(Json& json, const Quorum& quorum) {
    json.begin_object()
        .field("leader", quorum.leader.value())
        .field("leader_epoch", quorum.epoch.value())
        .field("high_watermark", quorum.high_watermark.value())
        .key("replicas")
        .begin_array();
    for (const QuorumReplica& replica : quorum.replicas) {
        json.begin_object()
            .field("node", replica.node.value())
            .field("role", replica.role)
            .field("log_end_offset", replica.log_end.value())
            .field("lag", replica.lag)
            .field("directory_id", replica.directory_id.to_string())
            .field("last_fetch_age_ms", replica.last_fetch_age_ms)
            .field("caught_up_age_ms", replica.caught_up_age_ms)
            .key("listeners")
            .begin_array();
        for (const raft::Endpoint& listener : replica.listeners)
            json.begin_object()
                .field("name", listener.listener)
                .field("host", listener.host)
                .field("port", listener.port)
                .end_object();
        json.end_array().end_object();
    }
    json.end_array().end_object();
}

}  // namespace moldau::client
