#include "internal_topics.h"

#include <algorithm>
#include <utility>

#include <moldau/base/log.h>
#include <moldau/config/config_def.h>
#include <moldau/metadata/single_node.h>
#include <moldau/metadata/topic_name.h>

#include "change_log.h"

namespace moldau::api {

using protocol::CreateTopicsRequest;
using protocol::ErrorCode;

namespace {

void add_setting(CreateTopicsRequest::CreatableTopic& topic, std::string_view key, std::string value) {
    auto& setting = topic.configs.emplace_back();
    setting.name = protocol::Text(std::string(key));
    setting.value = protocol::Text(std::move(value));
}

/// The setting of an internal topic's replication factor.
std::string_view replicas_key(std::string_view topic) {
    if (topic == metadata::share_group_state_topic) return "share.coordinator.state.topic.replication.factor";
    return topic == metadata::transaction_state_topic ? "transaction.state.log.replication.factor"
                                                      : "offsets.topic.replication.factor";
}

CreateTopicsRequest::CreatableTopic offsets_topic(const metadata::BrokerConfig& config, std::int16_t replicas) {
    CreateTopicsRequest::CreatableTopic topic;
    topic.num_partitions = config.offsets_topic_num_partitions;
    topic.replication_factor = replicas;
    add_setting(topic, "compression.type", "producer");
    add_setting(topic, "cleanup.policy", "compact");
    add_setting(topic, "segment.bytes", std::to_string(config.offsets_topic_segment_bytes));
    return topic;
}

CreateTopicsRequest::CreatableTopic transactions_topic(const metadata::BrokerConfig& config, std::int16_t replicas) {
    CreateTopicsRequest::CreatableTopic topic;
    topic.num_partitions = config.transaction_topic_num_partitions;
    topic.replication_factor = replicas;
    add_setting(topic, "unclean.leader.election.enable", "false");
    add_setting(topic, "compression.type", "uncompressed");
    add_setting(topic, "cleanup.policy", "compact");
    // Apache Kafka counts a single replica, too, and would refuse all transactions of this directory.
    const std::int32_t min_isr = std::min<std::int32_t>(config.transaction_topic_min_isr, replicas);
    add_setting(topic, "min.insync.replicas", std::to_string(min_isr));
    add_setting(topic, "segment.bytes", std::to_string(config.transaction_topic_segment_bytes));
    return topic;
}

CreateTopicsRequest::CreatableTopic share_state_topic(const metadata::ConfigView& config, std::int16_t replicas) {
    const auto number = [&config](std::string_view key) {
        return static_cast<std::int32_t>(metadata::parse_integer(config.broker_value(key).value()));
    };
    CreateTopicsRequest::CreatableTopic topic;
    topic.num_partitions = number("share.coordinator.state.topic.num.partitions");
    topic.replication_factor = replicas;
    add_setting(topic, "compression.type", "producer");
    // The coordinator moves the log start. Compaction would lose updates, and retention would lose snapshots.
    add_setting(topic, "cleanup.policy", "delete");
    add_setting(topic, "retention.ms", "-1");
    const std::int32_t min_isr = std::min<std::int32_t>(number("share.coordinator.state.topic.min.isr"), replicas);
    add_setting(topic, "min.insync.replicas", std::to_string(min_isr));
    add_setting(topic, "segment.bytes", std::to_string(number("share.coordinator.state.topic.segment.bytes")));
    return topic;
}

}  // namespace

std::optional<CreateTopicsRequest::CreatableTopic> creatable_internal_topic(const Call& call, std::string_view name) {
    const node::Node& node = call.shell.node;
    const metadata::Image& image = call.image();
    const metadata::BrokerConfig config = node.config(image).broker();
    const std::int16_t replicas = metadata::internal_topic_replicas(image, node.options().file, replicas_key(name));
    std::optional<CreateTopicsRequest::CreatableTopic> topic;
    if (name == metadata::consumer_offsets_topic) {
        topic = offsets_topic(config, replicas);
    } else if (name == metadata::transaction_state_topic) {
        topic = transactions_topic(config, replicas);
    } else if (name == metadata::share_group_state_topic) {
        topic = share_state_topic(node.config(image), replicas);
    }
    if (topic) topic->name = protocol::Text(std::string(name));
    return topic;
}

runtime::Task<std::optional<std::string>> create_internal_topic(Call& call, std::string_view name) {
    auto topic = creatable_internal_topic(call, name);
    if (!topic) co_return fmt::format("{} is not supported by this version of the broker", name);
    const std::int16_t replicas = topic->replication_factor;
    CreateTopicsRequest creation;
    creation.topics.push_back(std::move(*topic));
    const auto created =
        co_await call.shell.node.controller().call(call.shard(), creation, node::ActiveController::default_patience);
    log_creation(call, creation, created, "asked for its coordinator");
    if (!created) {
        log_refused_creation(call, name, created.error().message);
        co_return fmt::format("{} cannot be created: {}", name, created.error().message);
    }
    const auto& result = created->topics.front();
    if (result.error_code != ErrorCode::none && result.error_code != ErrorCode::topic_already_exists) {
        const std::string reason = reason_of(call, result);
        log_refused_creation(call, name, reason);
        co_return fmt::format("{} cannot be created: {}", name, reason);
    }
    if (result.error_code == ErrorCode::none && replicas == 1 && !call.shell.node.options().file.contains(replicas_key(name)))
        log::info(
            "{} has one replica, because {} is not set and the cluster has one node; it needs more once other brokers "
            "join",
            name, replicas_key(name));
    co_return std::nullopt;
}

std::string reason_of(const Call& call, const CreatedTopic& refused) {
    const std::string reason =
        refused.error_message ? refused.error_message->str() : fmt::format("{}", refused.error_code);
    if (refused.error_code != ErrorCode::invalid_replication_factor) return reason;
    const node::Node& node = call.shell.node;
    const metadata::Image& image = call.image();
    const std::string_view name = refused.name;
    if (metadata::is_internal_topic(name)) {
        const auto topic = creatable_internal_topic(call, name);
        return fmt::format("{} is {}. {}", replicas_key(name), topic->replication_factor, reason);
    }
    if (!node.options().file.contains("default.replication.factor"))
        return fmt::format("default.replication.factor of the active controller applies. {}", reason);
    return fmt::format("default.replication.factor is {}. {}", node.config(image).broker().default_replication_factor,
                       reason);
}

void log_refused_creation(const Call& call, std::string_view topic, std::string_view reason) {
    RareNotices& notices = call.shell.notices;
    RareNotice& notice =
        metadata::is_internal_topic(topic) ? notices.internal_topic_not_created : notices.topic_not_created;
    if (!notice.is_due(call.shard().now())) return;
    const runtime::Endpoint& client = call.peer().address;
    log::warn("topic {}, which client '{}' at {}:{} needs, cannot be created: {}", topic, call.request.client_id,
              client.host, client.port, reason);
}

}  // namespace moldau::api
