#include <algorithm>

#include <moldau/client/admin/all_topics.h>
#include <moldau/client/admin/brokers.h>
#include <moldau/client/admin/cluster_layout.h>
#include <moldau/protocol/messages/list_partition_reassignments.h>

namespace moldau::client {

using protocol::ErrorCode;
using runtime::Task;

namespace {

/// Moves leave this share of a disk free.
constexpr std::int64_t disk_reserve_share = 20;
/// Time for a broker to learn of moves that have just ended. Until then its metadata has the old and the new replicas.
constexpr runtime::Duration metadata_delay = std::chrono::milliseconds(300);

BrokerIds without(BrokerIds replicas, const BrokerIds& removed) {
    std::erase_if(replicas, [&removed](NodeId id) { return std::ranges::count(removed, id) > 0; });
    return replicas;
}

}  // namespace

Task<Outcome<ReplicaChanges>> fetch_reassignments(Session& session) {
    const protocol::ListPartitionReassignmentsRequest request;
    CLI_CO_TRY(answer, co_await session.ask(request, "the moves"));
    ReplicaChanges changes;
    for (const auto& topic : answer->topics)
        for (const auto& each : topic.partitions)
            changes[{topic.name.str(), each.partition_index.value()}] = {each.replicas, each.adding_replicas,
                                                                         each.removing_replicas};
    co_return changes;
}

Task<Outcome<Moves>> fetch_running_moves(Session& session) {
    CLI_CO_TRY(changes, co_await fetch_reassignments(session));
    Moves moves;
    for (const auto& [name, each] : changes)
        moves[name] = {without(each.replicas, each.adding), without(each.replicas, each.removing)};
    co_return moves;
}

Task<Outcome<Answer<protocol::DescribeLogDirsResponse>>> describe_log_directories(Session& session, NodeId broker,
                                                                                  const TopicPartitionSet* partitions) {
    protocol::DescribeLogDirsRequest request;
    if (partitions == nullptr) {
        request.topics.reset();
    } else {
        for (const auto& [topic, index] : *partitions)
            topic_entry(*request.topics, topic).partitions.emplace_back(index);
    }
    co_return co_await session.ask(request, fmt::format("the disks of broker {}", broker), {.node = broker});
}

Task<Outcome<BrokerStorage>> fetch_storage(Session& session, NodeId broker, const TopicPartitionSet* partitions) {
    CLI_CO_TRY(answer, co_await describe_log_directories(session, broker, partitions));
    BrokerStorage storage;
    storage.is_cordoned = !answer->results.empty();
    for (const auto& directory : answer->results) {
        for (const auto& topic : directory.topics)
            for (const auto& each : topic.partitions)
                if (!each.is_future_key)
                    storage.sizes[{topic.name.str(), each.partition_index.value()}] = each.partition_size;
        if (directory.is_cordoned) continue;
        storage.is_cordoned = false;
        if (directory.error_code != ErrorCode::none) continue;
        constexpr std::int64_t unknown_room_bytes = std::int64_t{1} << 50;
        const std::int64_t room = directory.usable_bytes - directory.total_bytes / disk_reserve_share;
        storage.room_bytes += directory.total_bytes < 0 ? unknown_room_bytes : std::max<std::int64_t>(room, 0);
    }
    co_return storage;
}

Task<Outcome<ClusterLayout>> fetch_layout(Session& session) {
    CLI_CO_CHECK(require_broker(session));
    CLI_CO_TRY(running, co_await fetch_running_moves(session));
    if (!running.empty())
        co_await runtime::sleep_until(session.shard(), runtime::after(session.shard().now(), metadata_delay));
    CLI_CO_CHECK(co_await refresh_all_topics(session));
    const ClusterInfo cluster = session.cluster();
    CLI_CO_TRY(registered, co_await fetch_brokers(session));

    Layout layout;
    for (const auto& [id, broker] : registered.by_id)
        layout.brokers[id] = {LayoutBroker::State::stopped, broker.rack.value_or("")};
    std::map<NodeId, BrokerStorage> storages;
    for (const auto& [id, broker] : cluster.brokers) {
        CLI_CO_TRY(storage, co_await fetch_storage(session, id, nullptr));
        layout.brokers[id] = {storage.is_cordoned ? LayoutBroker::State::cordoned : LayoutBroker::State::running,
                              broker.rack.value_or(""), storage.room_bytes};
        storages[id] = std::move(storage);
    }
    for (const auto& [topic, info] : cluster.topics) {
        for (const auto& [index, partition] : info.partitions) {
            LayoutPartition placed{{topic, index}, partition.replicas, 0, cluster.brokers.contains(partition.leader)};
            if (placed.has_leader) placed.size_bytes = storages[partition.leader].sizes[placed.name];
            if (const auto move = running.find(placed.name); move != running.end()) {
                placed.replicas = move->second.to;
                move->second.size_bytes = placed.size_bytes;
                for (const NodeId id : move->second.added()) {
                    if (!cluster.brokers.contains(id)) continue;
                    const std::int64_t missing = placed.size_bytes - storages[id].sizes[placed.name];
                    std::int64_t& room = layout.brokers[id].room_bytes;
                    room -= std::clamp<std::int64_t>(missing, 0, room);
                }
            }
            layout.partitions.push_back(std::move(placed));
        }
    }
    co_return ClusterLayout{std::move(layout), std::move(running)};
}

Task<Outcome<std::map<TopicPartition, std::int64_t>>> fetch_missing_bytes(Session& session, const Moves& running) {
    CLI_CO_CHECK(co_await session.refresh(topics_of(running)));
    std::map<NodeId, TopicPartitionSet> wanted;
    for (const auto& [name, move] : running) {
        wanted[session.leader_of(name.topic, name.partition)].insert(name);
        for (const NodeId id : move.added()) wanted[id].insert(name);
    }
    std::map<NodeId, BrokerStorage> storages;
    for (const auto& [id, names] : wanted) {
        if (!session.cluster().brokers.contains(id)) continue;
        CLI_CO_TRY(storage, co_await fetch_storage(session, id, &names));
        storages[id] = std::move(storage);
    }
    std::map<TopicPartition, std::int64_t> missing;
    for (const auto& [name, move] : running) {
        const std::int64_t size = storages[session.leader_of(name.topic, name.partition)].sizes[name];
        for (const NodeId id : move.added())
            missing[name] += std::max<std::int64_t>(size - storages[id].sizes[name], 0);
    }
    co_return missing;
}

}  // namespace moldau::client
