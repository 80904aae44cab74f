#include <algorithm>
#include <map>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/client/admin/topics.h>
#include <moldau/protocol/messages/create_partitions.h>
#include <moldau/protocol/messages/create_topics.h>
#include <moldau/protocol/messages/delete_topics.h>

namespace moldau::client {

Failure TopicResult::failure(Advisor advisor) const {
    MOLDAU_ASSERT(!is_done());
    return failure_of(error, fmt::format("topic '{}'", name), message, advisor);
}

runtime::Task<Outcome<std::vector<TopicResult>>> create_topics(Session& session, std::vector<NewTopic> topics,
                                                               CreateOptions options) {
    protocol::CreateTopicsRequest request;
    request.validate_only = options.dry_run;
    request.timeout_ms = static_cast<std::int32_t>(options.timeout / std::chrono::milliseconds(1));
    for (const NewTopic& wanted : topics) {
        auto& topic = request.topics.emplace_back();
        topic.name = protocol::Text::borrow(wanted.name);
        topic.num_partitions = wanted.partitions;
        topic.replication_factor = wanted.replicas;
        for (const std::vector<NodeId>& replicas : wanted.assignment) {
            const PartitionIndex index(static_cast<std::int32_t>(topic.assignments.size()));
            topic.assignments.push_back({.partition_index = index, .broker_ids = replicas});
        }
        for (const auto& [key, value] : wanted.configs)
            topic.configs.push_back({protocol::Text::borrow(key), protocol::Text::borrow(value)});
    }
    CLI_CO_TRY(answer, co_await session.call(request));
    std::vector<TopicResult> results;
    for (const auto& topic : answer->topics)
        results.push_back({topic.name.str(), topic.error_code, topic.error_message.transform(&protocol::Text::owned),
                           topic.topic_id, topic.num_partitions, topic.replication_factor});
    co_return results;
}

runtime::Task<Outcome<std::vector<TopicResult>>> delete_topics(Session& session, std::vector<std::string> names,
                                                               runtime::Duration timeout) {
    protocol::DeleteTopicsRequest request;
    request.timeout_ms = static_cast<std::int32_t>(timeout / std::chrono::milliseconds(1));
    std::map<std::string_view, std::size_t> positions;
    for (const std::string& name : names) {
        request.topics.emplace_back().name = protocol::Text::borrow(name);  // from version 6
        request.topic_names.push_back(protocol::Text::borrow(name));
        positions.emplace(name, positions.size());
    }
    CLI_CO_TRY(answer, co_await session.call(request));
    std::vector<TopicResult> results;
    for (const auto& topic : answer->responses)
        results.push_back({topic.name ? topic.name->str() : "", topic.error_code,
                           topic.error_message.transform(&protocol::Text::owned)});
    // The controller responds in the order of the topics' ids.
    std::ranges::sort(results, {}, [&positions](const TopicResult& result) {
        const auto found = positions.find(result.name);
        return found == positions.end() ? positions.size() : found->second;
    });
    co_return results;
}

runtime::Task<void> wait_until_known(Session& session, std::vector<std::string> names) {
    runtime::Shard& shard = session.shard();
    const runtime::TimePoint deadline = runtime::after(shard.now(), std::chrono::seconds(5));
    while (shard.now() < deadline) {
        const Outcome<> known = co_await session.refresh(names);
        if (known && std::ranges::all_of(names, [&](const std::string& name) {
                const TopicInfo* topic = session.topic(name);
                return topic != nullptr && topic->error == protocol::ErrorCode::none;
            }))
            co_return;
        co_await runtime::sleep_until(shard, runtime::after(shard.now(), std::chrono::milliseconds(10)));
    }
}

runtime::Task<Outcome<>> add_partitions(Session& session, std::string name, std::int32_t count, bool dry_run) {
    protocol::CreatePartitionsRequest request;
    request.timeout_ms = 30'000;
    request.validate_only = dry_run;
    auto& topic = request.topics.emplace_back();
    topic.name = protocol::Text::borrow(name);
    topic.count = count;
    topic.assignments.reset();
    CLI_CO_TRY(answer, co_await session.call(request));
    for (const auto& result : answer->results)
        if (result.error_code != protocol::ErrorCode::none)
            co_return std::unexpected(failure_of(result.error_code, fmt::format("topic '{}'", name),
                                                 result.error_message, session.advisor()));
    co_return Outcome<>();
}

}  // namespace moldau::client
