#include <algorithm>

#include <fmt/format.h>

#include <moldau/client/admin/topics.h>
#include <moldau/protocol/messages/create_partitions.h>

namespace moldau::client {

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
