#include "table_guard.h"

#include <algorithm>

#include <moldau/base/log.h>
#include <moldau/base/number.h>
#include <moldau/base/text.h>
#include <moldau/metadata/configs.h>
#include <moldau/metadata/mirrors.h>
#include <moldau/protocol/messages/incremental_alter_configs.h>

namespace moldau::api {
namespace {

/// Returns the age from which retention or compaction may remove a record.
std::optional<std::int64_t> removal_age_ms(const metadata::ConfigView& config, const metadata::ConfigMap& settings) {
    const auto number = [&](std::string_view key) {
        const std::string text = config.topic_value(settings, key).value_or("");
        return parse_number<std::int64_t>(trimmed(text)).value_or(0);
    };
    const std::string policy = config.topic_value(settings, "cleanup.policy").value_or("");
    std::optional<std::int64_t> age_ms;
    if (policy.contains("delete") && number("retention.ms") >= 0) age_ms = number("retention.ms");
    if (policy.contains("compact")) age_ms = std::min(age_ms.value_or(INT64_MAX), number("min.compaction.lag.ms"));
    return age_ms;
}

}  // namespace

runtime::Task<TableRefusals> set_closure(node::Node& node, runtime::Shard& home, std::vector<std::string> topics,
                                         std::string closure, runtime::Duration timeout) {
    enum Kind : std::int8_t { set, remove };
    TableRefusals failures;
    if (topics.empty()) co_return failures;
    protocol::IncrementalAlterConfigsRequest request;
    for (const std::string& topic : topics) {
        auto& resource = request.resources.emplace_back();
        resource.resource_type = static_cast<std::int8_t>(metadata::ResourceType::topic);
        resource.resource_name = protocol::Text::borrow(topic);
        auto& config = resource.configs.emplace_back();
        config.name = protocol::Text::borrow(metadata::table_closure_key);
        config.config_operation = closure.empty() ? remove : set;
        config.value = protocol::Text::borrow(closure);
    }
    const auto response = co_await node.controller().call(home, request, timeout);
    if (!response) {
        for (const std::string& topic : topics) failures[topic] = response.error().message;
        co_return failures;
    }
    for (const auto& result : response->responses)
        if (result.error_code != protocol::ErrorCode::none)
            failures[result.resource_name.str()] =
                fmt::format("{} {}", result.error_code, result.error_message.value_or(protocol::Text()));
    co_return failures;
}

std::optional<metadata::Table> find_guarded_table(const Call& call, std::string_view topic) {
    const metadata::TopicPtr known = call.image().find_topic(topic);
    // The broker that has forwarded a request has guarded the table.
    if (known == nullptr || call.peer().is_forwarded) return std::nullopt;
    const metadata::ConfigMap& settings = call.image().configs_of({metadata::ResourceType::topic, known->name});
    const bool accepts_loss = call.request.client_id == metadata::accept_loss_client_id &&
                              call.allows_quietly(Operation::alter_configs, ResourceType::topic, topic);
    // A restore may delete a topic that has never opened, because the backup has its records.
    if (accepts_loss || metadata::mirror_topic_of(settings).state == metadata::MirrorState::adopting)
        return std::nullopt;
    return metadata::table_of(known->name, known->id, settings);
}

std::optional<Removal> find_released_records(const Call& call, std::string_view topic,
                                             const metadata::ConfigMap& after) {
    std::optional<metadata::Table> table = find_guarded_table(call, topic);
    if (!table || metadata::table_of(table->topic, {}, after)) return std::nullopt;
    const std::optional<std::int64_t> age_ms = removal_age_ms(call.shell.node.config(call.image()), after);
    if (!age_ms) return std::nullopt;
    return Removal{.table = std::move(*table), .min_age_ms = age_ms};
}

runtime::Task<TableRefusals> save_in_tables(Call& call, std::vector<Removal> removals, runtime::Duration timeout,
                                            bool validates_only) {
    TableRefusals refusals;
    if (removals.empty()) co_return refusals;
    if (call.shell.tables == nullptr) {
        for (const Removal& each : removals)
            refusals[each.table.topic] = "Only a broker can check the topic's table; send the request to one.";
        co_return refusals;
    }
    const std::optional<runtime::Duration> limit = validates_only ? std::nullopt : std::optional(timeout / 2);
    refusals = co_await call.shell.tables->save(call.shard(), std::move(removals), limit);
    // The table or its topic may have ended meanwhile.
    std::erase_if(refusals, [&call](const auto& each) { return !find_guarded_table(call, each.first); });
    for (auto& [topic, reason] : refusals) {
        if (!validates_only) log::info("kept the records that {} wanted to remove: {}", call.peer().principal, reason);
        reason += fmt::format(
            ". Let it catch up, or give these records up with --accept-loss of 'moldau topic' or with client.id={}, "
            "which need AlterConfigs on the topic",
            metadata::accept_loss_client_id);
    }
    co_return refusals;
}

}  // namespace moldau::api
