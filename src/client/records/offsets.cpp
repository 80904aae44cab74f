#include <fmt/format.h>

#include <moldau/client/last_records.h>
#include <moldau/client/offsets.h>
#include <moldau/protocol/messages/list_offsets.h>

namespace moldau::cli {

using protocol::ErrorCode;
using runtime::Task;

namespace {

using Offsets = std::map<std::int32_t, Offset>;

struct Query {
    Timestamp time;
    bool read_committed;
};

protocol::ListOffsetsRequest request_for(const Session& session, const Query& query, NodeId leader,
                                         const TopicPartitionSet& wanted) {
    protocol::ListOffsetsRequest request;
    request.replica_id = no_node;
    request.isolation_level = query.read_committed ? 1 : 0;
    request.timeout_ms = 30'000;
    for (const auto& [topic, index] : wanted) {
        if (session.leader_of(topic, index) != leader) continue;
        auto& partition = topic_entry(request.topics, topic).partitions.emplace_back();
        partition.partition_index = PartitionIndex(index);
        partition.current_leader_epoch = session.topic(topic)->partitions.at(index).leader_epoch;
        partition.timestamp = query.time;
    }
    return request;
}

/// Asks one leader; what it answered is moved from `wanted` to `offsets`, and a failure is returned only when it is
/// final.
Task<Outcome<>> ask(Session& session, const Query& query, NodeId leader, TopicPartitionSet& wanted,
                    PartitionOffsets& offsets, Failure& last) {
    const protocol::ListOffsetsRequest request = request_for(session, query, leader, wanted);
    auto answer = co_await session.call(request, {.node = leader});
    if (!answer && !answer.error().retriable) co_return std::unexpected(answer.error());
    if (!answer) {
        last = answer.error();
        co_return Outcome<>();
    }
    for (const auto& topic : (*answer)->topics) {
        for (const auto& answered : topic.partitions) {
            const TopicPartition partition{topic.name.str(), answered.partition_index.value()};
            if (answered.error_code == ErrorCode::none) {
                offsets[partition] = answered.offset;
                wanted.erase(partition);
                continue;
            }
            last = failure_of(answered.error_code, to_text(partition));
            if (!last.retriable) co_return std::unexpected(last);
        }
    }
    co_return Outcome<>();
}

}  // namespace

Task<Outcome<PartitionOffsets>> list_offsets(Session& session, TopicPartitionSet partitions, Timestamp time,
                                             bool read_committed, Outage& outage) {
    const Query query{time, read_committed};
    runtime::Shard& shard = session.shard();
    const runtime::TimePoint deadline = session.deadline();
    PartitionOffsets offsets;
    while (!partitions.empty()) {
        Failure last{FailureKind::timed_out, to_text(*partitions.begin()) + " has no leader", true};
        std::set<NodeId> leaders;
        for (const auto& [topic, index] : partitions) leaders.insert(session.leader_of(topic, index));
        leaders.erase(no_node);
        outage.begin();
        for (const NodeId leader : leaders) {
            Outcome<> asked = co_await ask(session, query, leader, partitions, offsets, last);
            if (!asked) last = std::move(asked).error();
            if (!last.retriable) break;
        }
        if (last.retriable && partitions.empty()) {
            outage.succeeded();
            break;
        }
        outage.failed(last.message);
        if (!last.retriable || shard.now() >= deadline) co_return std::unexpected(std::move(last));
        co_await runtime::sleep_until(shard, runtime::after(shard.now(), std::chrono::milliseconds(100)));
        const Outcome<> known = co_await session.refresh(topics_of(partitions));
        if (!known && !known.error().retriable) co_return std::unexpected(known.error());
    }
    co_return offsets;
}

Task<Outcome<Offsets>> list_offsets(Session& session, std::string topic, std::vector<std::int32_t> partitions,
                                    Timestamp time, bool read_committed, Outage& outage) {
    TopicPartitionSet wanted;
    for (const std::int32_t index : partitions) wanted.insert({topic, index});
    CLI_CO_TRY(found, co_await list_offsets(session, std::move(wanted), time, read_committed, outage));
    Offsets offsets;
    for (const auto& [partition, offset] : found) offsets[partition.partition] = offset;
    co_return offsets;
}

Task<Outcome<Offsets>> find_start(Session& session, std::string topic, std::vector<std::int32_t> partitions,
                                  StartPosition start, bool read_committed, Outage& outage) {
    Offsets offsets;
    if (start.kind == StartPosition::Kind::offset) {
        for (const std::int32_t index : partitions) offsets[index] = Offset(start.value);
        co_return offsets;
    }
    if (start.kind == StartPosition::Kind::earliest)
        co_return co_await list_offsets(session, topic, partitions, earliest_offset, read_committed, outage);
    CLI_CO_TRY(ends, co_await list_offsets(session, topic, partitions, latest_offset, read_committed, outage));
    if (start.kind == StartPosition::Kind::latest) co_return ends;
    if (start.kind == StartPosition::Kind::time) {
        CLI_CO_TRY(found,
                   co_await list_offsets(session, topic, partitions, Timestamp(start.value), read_committed, outage));
        for (const auto& [index, offset] : found) offsets[index] = offset == no_offset ? ends[index] : offset;
        co_return offsets;
    }
    CLI_CO_TRY(begins, co_await list_offsets(session, topic, partitions, earliest_offset, read_committed, outage));
    for (const auto& [index, end] : ends) {
        const TopicPartition partition{topic, index};
        CLI_CO_TRY(first, co_await client::find_last_records(session, partition, begins[index], end, start.value,
                                                             read_committed));
        offsets[index] = first;
    }
    co_return offsets;
}

}  // namespace moldau::cli
