#include "dead_letter_writer.h"

#include <chrono>
#include <memory>
#include <optional>

#include <moldau/base/log.h>
#include <moldau/config/config_def.h>
#include <moldau/protocol/messages/create_topics.h>
#include <moldau/protocol/produce_batch.h>

namespace moldau::node {
namespace {

using protocol::ErrorCode;
using runtime::Task;
using share::LetterResult;

constexpr std::chrono::milliseconds letter_timeout{5'000};
constexpr std::string_view accepts_letters_key = "errors.deadletterqueue.group.enable";

Task<LetterResult> append_letters(std::shared_ptr<replication::Partition> partition, Bytes& batch) {
    const replication::AppendOutcome appended =
        partition->append(batch, {.acks_all = true, .produce_version = protocol::ProduceRequest::max_version});
    if (appended.error != ErrorCode::none) co_return LetterResult{appended.error, appended.message.value_or("")};
    const runtime::TimePoint deadline = runtime::after(partition->shard().now(), letter_timeout);
    const ErrorCode error = co_await partition->acknowledged_by(appended.end, deadline);
    co_return LetterResult{error};
}

}  // namespace

std::string DeadLetterWriter::setting(std::string_view key) const {
    return metadata::ConfigView(*view_.image, options_.id, options_.file).broker_value(key).value_or("");
}

Task<LetterResult> DeadLetterWriter::send(std::string topic, PartitionIndex source, Bytes batch) {
    const std::string prefix = setting("errors.deadletterqueue.topic.name.prefix");
    if (topic.starts_with("__") || !topic.starts_with(prefix))
        co_return LetterResult{ErrorCode::invalid_config,
                               fmt::format("its name must begin with '{}', and not with '__'", prefix)};
    if (view_.image->find_topic(std::string_view(topic)) == nullptr)
        if (LetterResult created = co_await create(topic); created.error != ErrorCode::none) co_return created;
    const metadata::TopicPtr target = view_.image->find_topic(std::string_view(topic));
    if (target == nullptr || target->partitions.empty()) co_return LetterResult{ErrorCode::unknown_topic_or_partition};
    const std::optional<std::string> accepts =
        metadata::ConfigView(*view_.image, options_.id, options_.file).topic_value(topic, accepts_letters_key);
    if (!accepts || !metadata::parse_boolean(*accepts))
        co_return LetterResult{ErrorCode::invalid_config, fmt::format("the topic needs {}=true", accepts_letters_key)};

    const PartitionIndex index(source.value() % static_cast<std::int32_t>(target->partitions.size()));
    const metadata::Partition* partition = target->partitions.find(index);
    if (partition == nullptr || partition->leader == no_node) co_return LetterResult{ErrorCode::leader_not_available};
    if (partition->leader != options_.id) co_return co_await send_to(partition->leader, *target, index, batch);
    const FoundPartition found = view_.find(*target, index, options_.id);
    if (!found.partition) co_return LetterResult{found.error};
    co_return co_await runtime::run_on(shard_, found.partition->shard(),
                                       [&found, &batch] { return append_letters(found.partition, batch); });
}

Task<LetterResult> DeadLetterWriter::create(const std::string& topic) {
    constexpr std::string_view key = "errors.deadletterqueue.auto.create.topics.enable";
    if (!metadata::parse_boolean(setting(key)))
        co_return LetterResult{
            ErrorCode::invalid_config,
            fmt::format("the topic does not exist. Create it with {}=true, or set {}", accepts_letters_key, key)};
    protocol::CreateTopicsRequest request;
    auto& wanted = request.topics.emplace_back();
    wanted.name = protocol::Text::borrow(topic);
    wanted.num_partitions = -1;
    wanted.replication_factor = -1;
    auto& config = wanted.configs.emplace_back();
    config.name = protocol::Text::borrow(accepts_letters_key);
    config.value = protocol::Text("true");
    const auto response = co_await controller_.call(shard_, request, letter_timeout);
    if (!response) co_return LetterResult{ErrorCode::request_timed_out, response.error().message};
    if (response->topics.empty()) co_return LetterResult{ErrorCode::request_timed_out};
    const auto& result = response->topics.front();
    if (result.error_code == ErrorCode::none) log::info("topic {} is created for dead letters", topic);
    if (result.error_code == ErrorCode::none || result.error_code == ErrorCode::topic_already_exists)
        co_return LetterResult{};
    co_return LetterResult{result.error_code, result.error_message ? result.error_message->str() : std::string()};
}

Task<LetterResult> DeadLetterWriter::send_to(NodeId leader, const metadata::Topic& topic, PartitionIndex index,
                                             const Bytes& batch) {
    const auto request = protocol::produce_request_for(topic.name, topic.id, index, batch, letter_timeout.count());
    const auto reply = co_await links_.call(leader, request, runtime::after(shard_.now(), 2 * letter_timeout));
    if (!reply) co_return LetterResult{ErrorCode::network_exception, reply.error().message};
    const auto& topics = reply->message.responses;
    if (topics.empty() || topics.front().partition_responses.empty())
        co_return LetterResult{ErrorCode::network_exception};
    const auto& result = topics.front().partition_responses.front();
    co_return LetterResult{result.error_code, result.error_message ? result.error_message->str() : std::string()};
}

}  // namespace moldau::node
