#include "records/fetch.h"

namespace moldau::console {
namespace {

using protocol::ErrorCode;

constexpr std::int16_t last_fetch_version_with_names = 12;
constexpr runtime::Duration fetch_retry_delay = std::chrono::milliseconds(100);

protocol::FetchRequest fetch_request_of(const FetchOrder& order) {
    protocol::FetchRequest request;
    request.max_wait_ms = 500;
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

runtime::Task<client::Outcome<client::Fetched>> ask_leader(client::Session& session, const FetchOrder& order) {
    const NodeId leader = session.leader_of(order.partition.topic, order.partition.partition);
    const std::string name = client::to_text(order.partition);
    if (leader == no_node) co_return std::unexpected(client::failure_of(ErrorCode::leader_not_available, name));
    const protocol::FetchRequest request = fetch_request_of(order);
    CLI_CO_TRY(answer, co_await session.call(request, {.node = leader, .max_version = last_fetch_version_with_names}));
    if (answer->error_code != ErrorCode::none) co_return std::unexpected(client::failure_of(answer->error_code, name));
    client::Fetched fetched{leader, std::move(answer), {}};
    const auto& topics = fetched.answer->responses;
    const client::Failure throttled{client::FailureKind::timed_out, name + ": a quota pauses this user", true};
    if (topics.empty() || topics.front().partitions.empty()) co_return std::unexpected(throttled);
    const auto& partition = topics.front().partitions.front();
    if (partition.error_code == ErrorCode::offset_out_of_range) co_return fetched;
    if (partition.error_code != ErrorCode::none)
        co_return std::unexpected(client::failure_of(partition.error_code, name));
    if (partition.records.view().empty() && fetched.answer->throttle_time_ms > 0) co_return std::unexpected(throttled);
    fetched.partitions.push_back({order.partition.partition, order.from, partition.records.view(), {}});
    if (order.read_committed && partition.aborted_transactions)
        for (const auto& aborted : *partition.aborted_transactions)
            fetched.partitions.front().aborted.push_back({aborted.producer_id, aborted.first_offset});
    co_return fetched;
}

}  // namespace

runtime::Task<client::Outcome<std::vector<std::int32_t>>> find_partitions(client::Session& session, std::string topic,
                                                                          std::optional<std::int32_t> only) {
    CLI_CO_CHECK(co_await session.refresh(std::vector{topic}));
    const client::TopicInfo* info = session.topic(topic);
    const ErrorCode error = info == nullptr ? ErrorCode::unknown_topic_or_partition : info->error;
    if (error != ErrorCode::none)
        co_return std::unexpected(client::failure_of(error, fmt::format("topic '{}'", topic)));
    if (only && !info->partitions.contains(*only))
        co_return client::no_such_partition(topic, *only, info->partitions.size());
    std::vector<std::int32_t> indexes;
    for (const auto& [index, partition] : info->partitions)
        if (!only || index == *only) indexes.push_back(index);
    co_return indexes;
}

runtime::Task<client::Outcome<client::Fetched>> fetch_once(client::Session& session, FetchOrder order) {
    runtime::Shard& shard = session.shard();
    const runtime::TimePoint deadline = session.deadline();
    while (true) {
        client::Outcome<client::Fetched> fetched = co_await ask_leader(session, order);
        if (fetched || !fetched.error().retriable || shard.now() >= deadline) co_return fetched;
        co_await runtime::sleep_until(shard, runtime::after(shard.now(), fetch_retry_delay));
        const auto known = co_await find_partitions(session, order.partition.topic, order.partition.partition);
        if (!known && (!known.error().retriable || known.error().code == client::FailureKind::not_found))
            co_return std::unexpected(known.error());
    }
}

}  // namespace moldau::console
