// DeleteRecords, versions 0 to 2: moves the log start of partitions up, and answers once the new start is on the
// disks of the leader and of its followers.

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <vector>

#include <moldau/metadata/enforced_settings.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/protocol/messages/delete_records.h>

#include "change_log.h"
#include "handlers.h"
#include "handlers/data/partition_reads.h"
#include "handlers/refusals.h"
#include "table_guard.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;
using replication::Partition;
using PartitionResult = protocol::DeleteRecordsResponse::DeleteRecordsPartitionResult;

/// Between two looks at the followers, which need a fetch or two.
constexpr runtime::Duration follower_interval = std::chrono::milliseconds(5);

struct Deletion {
    std::shared_ptr<Partition> partition;
    PartitionResult* told;
    Offset log_start;  ///< of the leader
};

/// As in Apache Kafka: a replica that led next with the deleted records would show them again.
runtime::Task<void> wait_for_followers(Call& call, std::vector<Deletion> deletions, runtime::TimePoint deadline) {
    while (true) {
        for (const Deletion& each : deletions) {
            const auto now = co_await on_partition(call, each.partition,
                                                   [](const Partition& there) { return there.low_watermark(); });
            each.told->error_code = now.error;
            // A later start may not be on the leader's disk yet.
            each.told->low_watermark = std::min(now.log_start, each.log_start);
        }
        std::erase_if(deletions, [](const Deletion& each) {
            return each.told->error_code != ErrorCode::none || each.told->low_watermark >= each.log_start;
        });
        if (deletions.empty()) co_return;
        if (call.shard().now() >= deadline) break;
        co_await runtime::sleep_until(call.shard(), runtime::after(call.shard().now(), follower_interval));
    }
    for (const Deletion& each : deletions) {
        each.told->error_code = ErrorCode::request_timed_out;
        each.told->low_watermark = no_offset;
    }
}

/// The new log starts, by topic and partition.
using NewStarts = std::map<std::string_view, std::map<PartitionIndex, Offset>>;

/// Returns the records that the request would delete before their tables are known to have them. For such topics it
/// replaces "the high watermark" by its value, so that no later record is deleted unchecked.
runtime::Task<std::vector<Removal>> find_held_records(Call& call, NewStarts& starts) {
    std::vector<Removal> removals;
    for (auto& [topic, partitions] : starts) {
        std::optional<metadata::Table> table = find_guarded_table(call, topic);
        if (!table || metadata::is_protected(call.image(), topic)) continue;
        Removal removal{std::move(*table)};
        for (auto& [index, before] : partitions) {
            const auto [partition, error] = find_partition(call, topic, index, Operation::remove);
            if (error != ErrorCode::none) continue;
            const auto [held_from, end] = co_await on_partition(call, partition, [](const Partition& there) {
                return std::pair(there.is_open() ? there.log().config().table_end : Offset(0), there.high_watermark());
            });
            if (before == no_offset) before = end;
            if (before > held_from) removal.ends[index.value()] = before;
        }
        if (!removal.ends.empty()) removals.push_back(std::move(removal));
    }
    co_return removals;
}

}  // namespace

Answer<protocol::DeleteRecordsResponse> delete_records(Call& call, protocol::DeleteRecordsRequest& request) {
    const auto deadline =
        runtime::after(call.shard().now(), std::chrono::milliseconds(std::max(request.timeout_ms, 0)));
    // As in Apache Kafka the last offset counts where a partition is named twice.
    NewStarts wanted;
    for (const auto& topic : request.topics)
        for (const auto& partition : topic.partitions) wanted[topic.name][partition.partition_index] = partition.offset;
    std::vector<Removal> held = co_await find_held_records(call, wanted);
    const TableRefusals of_tables = co_await save_in_tables(call, std::move(held), patience_of(request.timeout_ms));

    protocol::DeleteRecordsResponse response;
    response.topics.reserve(wanted.size());
    std::vector<Deletion> deletions;
    std::vector<std::string> trimmed;
    for (const auto& [topic, partitions] : wanted) {
        auto& told_topic = response.topics.emplace_back();
        told_topic.name = protocol::Text::borrow(topic);
        told_topic.partitions.reserve(partitions.size());
        for (const auto& [index, before] : partitions) {
            auto& told = told_topic.partitions.emplace_back();
            told.partition_index = index;
            told.low_watermark = no_offset;
            auto [partition, error] = find_partition(call, topic, index, Operation::remove);
            if (partition && (metadata::is_protected(call.image(), topic) || of_tables.contains(std::string(topic))))
                error = ErrorCode::policy_violation;
            if (partition && metadata::is_broker_state(topic)) error = ErrorCode::invalid_topic_exception;
            told.error_code = error;
            if (error != ErrorCode::none) continue;
            const auto outcome = co_await on_partition(
                call, partition, [before](Partition& there) { return there.delete_records(before); });
            told.error_code = outcome.error;
            if (outcome.error != ErrorCode::none) continue;
            deletions.push_back({std::move(partition), &told, outcome.log_start});
            if (trimmed.empty() || trimmed.back() != topic) trimmed.emplace_back(topic);
        }
    }
    if (deletions.empty()) co_return response;
    std::vector<std::shared_ptr<Partition>> moved;
    for (const Deletion& each : deletions) moved.push_back(each.partition);
    if (const Result<> committed = co_await call.shell.node.commit_log_starts(call.shard(), std::move(moved));
        !committed) {
        for (const Deletion& each : deletions) each.told->error_code = ErrorCode::kafka_storage_error;
        co_return response;
    }
    log_trimming(call, trimmed);
    co_await wait_for_followers(call, std::move(deletions), deadline);
    co_return response;
}

}  // namespace moldau::api
