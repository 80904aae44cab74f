// ListOffsets: the offset of a time, or one of the special ones.

#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include <moldau/protocol/messages/list_offsets.h>
#include <moldau/runtime/all.h>
#include <moldau/runtime/by_shard.h>

#include "handlers.h"
#include "partition_reads.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;
using replication::OffsetOutcome;

/// Special timestamps, and the first version that knows each.
const std::map<std::int64_t, std::int16_t> special_since = {
    {-1, 1},   // latest
    {-2, 1},   // earliest
    {-3, 7},   // max timestamp
    {-4, 8},   // earliest local
    {-5, 9},   // latest tiered
    {-6, 11},  // earliest pending upload
};

constexpr runtime::Chore listing_offsets{"ListOffsets", std::chrono::microseconds(2)};
constexpr runtime::Chore searching_offsets{"ListOffsets by time", std::chrono::microseconds(100)};

/// Which knows OFFSET_NOT_AVAILABLE (KIP-207).
constexpr std::int16_t first_version_with_not_available = 5;

bool is_known(Timestamp timestamp, std::int16_t version) {
    if (timestamp.value() >= 0) return true;
    const auto special = special_since.find(timestamp.value());
    return special != special_since.end() && version >= special->second;
}

/// Other timestamps read the log. They get a turn each, so that they do not hold up a shard.
bool is_log_bound(Timestamp timestamp) {
    return timestamp.value() == -1 || timestamp.value() == -2;
}

struct OffsetLookup {
    std::shared_ptr<replication::Partition> partition;
    const protocol::ListOffsetsRequest::ListOffsetsPartition* wanted;
    protocol::ListOffsetsResponse::ListOffsetsPartitionResponse* result;
};

void take_outcome(OffsetOutcome outcome, std::int16_t version, const OffsetLookup& lookup) {
    auto& result = *lookup.result;
    if (outcome.error == ErrorCode::none && result.error_code != ErrorCode::none)
        outcome = {.error = result.error_code};  // of the confirmation
    result.error_code = outcome.error;
    if (outcome.error == ErrorCode::offset_not_available && version < first_version_with_not_available)
        result.error_code = ErrorCode::leader_not_available;
    result.timestamp = outcome.timestamp;
    result.offset = outcome.offset;
    result.leader_epoch = outcome.leader_epoch;
}

/// Searches by time, in both tiers.
runtime::Task<bool> search_tiered(Call& call, OffsetLookup lookup, replication::Isolation isolation) {
    const OffsetOutcome outcome = co_await runtime::run_on(call.shard(), lookup.partition->shard(), [&] {
        return lookup.partition->tiering.search_offset(lookup.wanted->timestamp, lookup.wanted->current_leader_epoch,
                                                       isolation);
    });
    take_outcome(outcome, call.version(), lookup);
    co_return true;
}

/// A dead follower must not hide the offsets for as long as it counts as in sync.
constexpr runtime::Duration time_for_followers = std::chrono::milliseconds(500);
constexpr runtime::Duration confirmation_timeout = std::chrono::seconds(3);

/// Gives an error to the lookups of partitions whose leadership is not confirmed. On the shard of them all.
runtime::Task<bool> confirm_here(const std::vector<OffsetLookup>& lookups, runtime::TimePoint since) {
    for (const OffsetLookup& lookup : lookups) lookup.partition->request_confirmation(since);
    for (const OffsetLookup& lookup : lookups) {
        const ErrorCode error = co_await lookup.partition->confirm_leadership(
            {.since = since, .deadline = since + confirmation_timeout, .followers_deadline = since + time_for_followers});
        lookup.result->error_code = error == ErrorCode::request_timed_out ? ErrorCode::offset_not_available : error;
    }
    co_return true;
}

/// A former leader would report an end that lacks acknowledged records, and readers would take themselves for caught
/// up. An old log start does no harm.
runtime::Task<void> confirm_leaders(Call& call, const std::vector<OffsetLookup>& lookups) {
    std::map<unsigned, std::vector<OffsetLookup>> by_shard;
    for (const OffsetLookup& lookup : lookups)
        if (lookup.wanted->timestamp.value() != -2) by_shard[lookup.partition->shard().index()].push_back(lookup);
    std::vector<runtime::Task<bool>> confirmations;
    for (const auto& [index, of_shard] : by_shard)
        confirmations.push_back(runtime::run_on(call.shard(), of_shard.front().partition->shard(),
                                                [&of_shard, &call] { return confirm_here(of_shard, call.began_at); }));
    co_await runtime::all(call.shard(), std::move(confirmations));
}

}  // namespace

Answer<protocol::ListOffsetsResponse> list_offsets(Call& call, protocol::ListOffsetsRequest& request) {
    // A partition that is named twice is refused and answered once, as in Kafka.
    std::map<std::pair<std::string_view, PartitionIndex>, int> named;
    for (const auto& topic : request.topics)
        for (const auto& partition : topic.partitions) ++named[{topic.name.view(), partition.partition_index}];

    const replication::Isolation isolation = isolation_of(request.isolation_level);
    const auto look_up = [isolation, for_follower = request.replica_id >= NodeId(0),
                          version = call.version()](const std::vector<OffsetLookup>& lookups) {
        for (const OffsetLookup& each : lookups)
            take_outcome(each.partition->find_offset(each.wanted->timestamp, each.wanted->current_leader_epoch,
                                                     isolation, for_follower),
                         version, each);
    };
    const auto shard_of = [](const OffsetLookup& lookup) -> runtime::Shard& { return lookup.partition->shard(); };

    // The lookups point into the response, so it must not grow beyond its reservations.
    protocol::ListOffsetsResponse response;
    response.topics.reserve(request.topics.size());
    std::vector<OffsetLookup> lookups;
    for (const auto& topic : request.topics) {
        auto& response_topic = response.topics.emplace_back();
        response_topic.name = topic.name;
        response_topic.partitions.reserve(topic.partitions.size());
        for (const auto& wanted : topic.partitions) {
            if (call.shard().charge(listing_offsets)) co_await runtime::next_slice(call.shard());
            int& times = named[{topic.name.view(), wanted.partition_index}];
            if (times == 0) continue;
            const bool twice = std::exchange(times, 0) > 1;
            auto& result = response_topic.partitions.emplace_back();
            result.partition_index = wanted.partition_index;
            auto [partition, error] = find_partition(call, topic.name, wanted.partition_index, Operation::describe);
            if (error == ErrorCode::topic_authorization_failed) {
                result.error_code = error;
            } else if (twice) {
                result.error_code = ErrorCode::invalid_request;
            } else if (!is_known(wanted.timestamp, call.version())) {
                result.error_code = ErrorCode::unsupported_version;
            } else if (error != ErrorCode::none) {
                result.error_code = error;
            } else {
                lookups.push_back({std::move(partition), &wanted, &result});
            }
        }
    }
    if (request.replica_id < NodeId(0) && call.image().brokers.size() > 1) co_await confirm_leaders(call, lookups);
    std::vector<OffsetLookup> bounds;
    std::vector<runtime::Task<bool>> searches;  // all at once, because each may wait for downloads
    for (OffsetLookup& lookup : lookups) {
        if (is_log_bound(lookup.wanted->timestamp)) {
            bounds.push_back(std::move(lookup));
            continue;
        }
        if (call.shard().charge(searching_offsets)) co_await runtime::next_slice(call.shard());
        const bool is_answered = co_await runtime::call_on(call.shard(), shard_of(lookup), [&] {
            if (lookup.partition->tiering.searches_remote_records(lookup.wanted->timestamp)) return false;
            look_up({lookup});
            return true;
        });
        if (!is_answered) searches.push_back(search_tiered(call, std::move(lookup), isolation));
    }
    co_await runtime::all(call.shard(), std::move(searches));
    co_await runtime::by_shard(call.shard(), listing_offsets, std::move(bounds), shard_of, look_up);
    co_return response;
}

}  // namespace moldau::api
