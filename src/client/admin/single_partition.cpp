#include <moldau/client/offsets.h>
#include <moldau/client/single_partition.h>
#include <moldau/protocol/conditional_append.h>
#include <moldau/protocol/produce_batch.h>

namespace moldau::client {
namespace {

using protocol::ErrorCode;

/// Of both Produce and Fetch.
constexpr std::int16_t last_version_with_topic_names = 12;
constexpr runtime::Duration fetch_retry_delay = std::chrono::milliseconds(100);
constexpr Timestamp earliest_local_offset{-4};
constexpr std::int32_t download_wait_ms = 500;

protocol::FetchRequest fetch_request_of(const FetchOrder& order) {
    protocol::FetchRequest request;
    request.max_wait_ms = order.max_wait_ms;
    request.min_bytes = 1;
    request.max_bytes = order.max_bytes;
    request.isolation_level = order.read_committed ? 1 : 0;
    auto& topic = request.topics.emplace_back();
    topic.topic = protocol::Text::borrow(order.partition.topic);
    auto& partition = topic.partitions.emplace_back();
    partition.partition = PartitionIndex(order.partition.partition);
    partition.fetch_offset = order.from;
    partition.partition_max_bytes = order.max_bytes;
    return request;
}

runtime::Task<Outcome<Fetched>> fetch_from_replica(Session& session, const FetchOrder& order) {
    const NodeId node =
        order.replica != no_node ? order.replica : session.leader_of(order.partition.topic, order.partition.partition);
    const std::string name = to_text(order.partition);
    if (node == no_node) co_return std::unexpected(failure_of(ErrorCode::leader_not_available, name));
    const protocol::FetchRequest request = fetch_request_of(order);
    CLI_CO_TRY(answer,
               co_await session.ask(request, name, {.node = node, .max_version = last_version_with_topic_names}));
    Fetched fetched{node, std::move(answer), {}};
    const auto& topics = fetched.answer->responses;
    const Failure throttled{FailureKind::timed_out, name + ": a quota pauses this user", true};
    if (topics.empty() || topics.front().partitions.empty()) co_return std::unexpected(throttled);
    const auto& partition = topics.front().partitions.front();
    if (partition.error_code == ErrorCode::offset_out_of_range) co_return fetched;
    if (partition.error_code != ErrorCode::none) co_return std::unexpected(failure_of(partition.error_code, name));
    if (partition.records.view().empty() && fetched.answer->throttle_time_ms > 0) co_return std::unexpected(throttled);
    fetched.partitions.push_back({order.partition.partition, order.from, partition.records.view(), {}});
    if (order.read_committed && partition.aborted_transactions)
        for (const auto& aborted : *partition.aborted_transactions)
            fetched.partitions.front().aborted.push_back({aborted.producer_id, aborted.first_offset});
    co_return fetched;
}

runtime::Task<Outcome<Offset>> produce_to_leader(Session& session, const TopicPartition& partition, ByteView batch,
                                                 NodeId leader, runtime::Duration timeout, Offset expected_end) {
    auto request = protocol::produce_request_for(partition.topic, session.topic(partition.topic)->id,
                                                 PartitionIndex(partition.partition), batch,
                                                 timeout / std::chrono::milliseconds(1));
    request.topic_data[0].partition_data[0].expected_log_end = expected_end;
    CallOptions options{.node = leader, .max_version = last_version_with_topic_names};
    if (expected_end != no_offset) options = {.node = leader, .min_version = last_version_with_topic_names + 1};
    CLI_CO_TRY(answer, co_await session.call(request, options));
    if (answer->responses.empty() || answer->responses.front().partition_responses.empty())
        co_return failed(FailureKind::other, "the broker's response names no partition");
    const auto& result = answer->responses.front().partition_responses.front();
    if (expected_end != no_offset && result.error_code == protocol::unexpected_log_end) co_return no_offset;
    CLI_CO_CHECK(check_error(result.error_code, to_text(partition), result.error_message));
    co_return result.base_offset;
}

}  // namespace

runtime::Task<Outcome<std::vector<std::int32_t>>> find_partition_indexes(Session& session, std::string topic,
                                                                         std::optional<std::int32_t> only) {
    CLI_CO_CHECK(co_await session.refresh(std::vector{topic}));
    const TopicInfo* info = session.topic(topic);
    const ErrorCode error = info == nullptr ? ErrorCode::unknown_topic_or_partition : info->error;
    if (error != ErrorCode::none) co_return std::unexpected(failure_of(error, fmt::format("topic '{}'", topic)));
    if (only && !info->partitions.contains(*only)) co_return no_such_partition(topic, *only, info->partitions.size());
    co_return only ? std::vector{*only} : keys_of(info->partitions);
}

runtime::Task<Outcome<Offset>> produce_batch(Session& session, TopicPartition partition, ByteView batch,
                                             ProduceBatchOptions options) {
    if (session.leader_of(partition.topic, partition.partition) == no_node)
        CLI_CO_CHECK(co_await find_partition_indexes(session, partition.topic, partition.partition));
    const NodeId leader = session.leader_of(partition.topic, partition.partition);
    if (leader == no_node)
        co_return std::unexpected(Failure{FailureKind::unreachable, to_text(partition) + " has no leader", true});
    const runtime::Duration timeout = options.timeout.value_or(session.timeout() / 2);
    Outcome<Offset> offset =
        co_await produce_to_leader(session, partition, batch, leader, timeout, options.expected_end);
    if (!offset && offset.error().retriable) {
        // The caller needs the failure of the write, not that of this lookup.
        [[maybe_unused]] const Outcome<> refreshed = co_await session.refresh(std::vector{partition.topic});
    }
    co_return offset;
}

runtime::Task<Outcome<Fetched>> fetch_once(Session& session, FetchOrder order) {
    runtime::Shard& shard = session.shard();
    const runtime::TimePoint deadline = session.deadline();
    while (true) {
        Outcome<Fetched> fetched = co_await fetch_from_replica(session, order);
        if (fetched || !fetched.error().retriable || shard.now() >= deadline) co_return fetched;
        co_await runtime::sleep_until(shard, runtime::after(shard.now(), fetch_retry_delay));
        const auto known = co_await find_partition_indexes(session, order.partition.topic, order.partition.partition);
        if (!known && (!known.error().retriable || known.error().code == FailureKind::not_found))
            co_return std::unexpected(known.error());
    }
}

runtime::Task<Outcome<Fetched>> fetch_from_any_tier(Session& session, FetchOrder order) {
    runtime::Shard& shard = session.shard();
    const runtime::TimePoint deadline = session.deadline();
    while (shard.now() < deadline) {
        CLI_CO_TRY(fetched, co_await fetch_once(session, order));
        if (fetched.partitions.empty() || !fetched.partitions.front().records.empty()) co_return fetched;
        Outage outage(shard);
        const Outcome<PartitionOffsets> starts =
            co_await list_offsets(session, {order.partition}, earliest_local_offset, false, outage);
        // A broker without tiers may not know the query.
        if (!starts && (starts.error().retriable || starts.error().code != FailureKind::other))
            co_return std::unexpected(starts.error());
        if (!starts || order.from >= starts->at(order.partition)) co_return fetched;
        if (order.max_wait_ms == download_wait_ms)
            co_await runtime::sleep_until(shard, shard.now() + fetch_retry_delay);
        order.max_wait_ms = download_wait_ms;
    }
    co_return failed(FailureKind::timed_out,
                     fmt::format("{}: the remote storage does not deliver offset {}; see 'moldau cluster health'",
                                 to_text(order.partition), order.from));
}

}  // namespace moldau::client
