#include "kafka_tools/waiting.h"

#include <moldau/protocol/messages/metadata.h>

namespace moldau::cli {
namespace {

using runtime::Task;

bool is_cub_command(const Command& command) {
    const auto* tool = std::get_if<ToolCommand>(&command);
    return tool != nullptr &&
           (std::holds_alternative<AwaitBrokers>(*tool) || std::holds_alternative<AwaitRegistry>(*tool) ||
            std::holds_alternative<AwaitZooKeeper>(*tool) || std::holds_alternative<StoredBrokersTool>(*tool));
}

/// The command itself reports a topic that is still missing.
Task<Outcome<>> await_topic(Session& session, std::string topic, runtime::TimePoint deadline) {
    protocol::MetadataRequest request;
    request.allow_auto_topic_creation = true;
    request.topics->emplace_back().name = protocol::Text::borrow(topic);
    while (session.shard().now() < deadline) {
        CLI_CO_TRY(answer, co_await session.call(request));
        if (answer->topics.empty() || answer->topics.front().error_code == protocol::ErrorCode::none) break;
        if (!failure_of(answer->topics.front().error_code, topic).retriable) break;
        co_await pause_before_retry(session);
    }
    co_return Outcome<>();
}

}  // namespace

Task<void> pause_before_retry(Session& session) {
    co_await runtime::sleep_until(session.shard(),
                                  runtime::after(session.shard().now(), std::chrono::milliseconds(100)));
}

Task<Outcome<>> open_like_kafka_tool(Session& session, const Command& command) {
    if (is_cub_command(command)) co_return Outcome<>();
    // kafka-broker-api-versions gives up at once.
    const bool waits = !std::holds_alternative<ClusterApiVersions>(command);
    const runtime::TimePoint deadline = session.deadline();
    Outcome<> opened = co_await session.open();
    while (waits && !opened && opened.error().code == FailureKind::unreachable && session.shard().now() < deadline) {
        co_await pause_before_retry(session);
        opened = co_await session.open();
    }
    if (!opened) co_return opened;
    if (const auto* asked = std::get_if<Produce>(&command))
        co_return co_await await_topic(session, asked->topic, deadline);
    if (const auto* asked = std::get_if<Consume>(&command))
        co_return co_await await_topic(session, asked->topic, deadline);
    co_return opened;
}

}  // namespace moldau::cli
