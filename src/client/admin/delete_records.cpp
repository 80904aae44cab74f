#include <fmt/format.h>

#include <moldau/client/admin/delete_records.h>
#include <moldau/protocol/messages/delete_records.h>

namespace moldau::client {

using protocol::ErrorCode;
using runtime::Task;

namespace {

using Failures = std::map<TopicPartition, Failure>;

/// Asks one leader. Partitions that are done leave `wanted`; those that are not have their failure in `failures`.
Task<void> ask(Session& session, NodeId leader, PartitionOffsets& wanted, Failures& failures) {
    protocol::DeleteRecordsRequest request;
    request.timeout_ms = 30'000;
    std::vector<TopicPartition> asked;
    for (const auto& [partition, offset] : wanted) {
        if (session.leader_of(partition.topic, partition.partition) != leader) continue;
        asked.push_back(partition);
        auto& added = topic_entry(request.topics, partition.topic).partitions.emplace_back();
        added.partition_index = PartitionIndex(partition.partition);
        added.offset = offset;
    }
    const auto answer = co_await session.call(request, {.node = leader});
    if (!answer)
        for (const TopicPartition& partition : asked) failures[partition] = answer.error();
    if (!answer) co_return;
    for (const auto& topic : (*answer)->topics) {
        for (const auto& result : topic.partitions) {
            const TopicPartition partition{topic.name.str(), result.partition_index.value()};
            if (result.error_code == ErrorCode::none)
                wanted.erase(partition);
            else
                failures[partition] = failure_of(result.error_code, to_text(partition));
            if (result.error_code == ErrorCode::policy_violation)
                failures[partition].message +=
                    "; the topic must not have moldau.protected=true, its cleanup.policy must include delete, it must "
                    "not be a mirror's read-only copy, and its table must have the records; 'moldau topic trim "
                    "--accept-loss' gives up those that a table lacks";
        }
    }
}

}  // namespace

Task<Failures> delete_records(Session& session, PartitionOffsets new_starts, Outage& outage) {
    runtime::Shard& shard = session.shard();
    const runtime::TimePoint deadline = session.deadline();
    Failures final_failures;
    while (!new_starts.empty()) {
        Failures failures;
        std::set<NodeId> leaders;
        TopicPartitionSet partitions;
        for (const auto& [partition, offset] : new_starts) {
            failures[partition] = {FailureKind::timed_out, to_text(partition) + " has no leader", true};
            leaders.insert(session.leader_of(partition.topic, partition.partition));
            partitions.insert(partition);
        }
        leaders.erase(no_node);
        outage.begin();
        for (const NodeId leader : leaders) co_await ask(session, leader, new_starts, failures);
        const bool is_over = shard.now() >= deadline;
        std::erase_if(new_starts, [&](const auto& entry) {
            const Failure& failure = failures[entry.first];
            if (failure.retriable && !is_over) return false;
            final_failures[entry.first] = failure;
            return true;
        });
        if (new_starts.empty()) {
            outage.succeeded();
            break;
        }
        outage.failed(failures[new_starts.begin()->first].message);
        co_await runtime::sleep_until(shard, runtime::after(shard.now(), std::chrono::milliseconds(100)));
        // What it fails with, the next try fails with as well.
        (void)co_await session.refresh(topics_of(partitions));
    }
    co_return final_failures;
}

}  // namespace moldau::client
