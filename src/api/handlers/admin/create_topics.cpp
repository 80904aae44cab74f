// CreateTopics: decided by the controller; what the client may not create is taken out before.

#include <algorithm>
#include <iterator>

#include <moldau/metadata/topic_name.h>
#include <moldau/protocol/messages/create_topics.h>

#include "change_log.h"
#include "handlers.h"
#include "handlers/controller_call.h"
#include "handlers/refusals.h"
#include "mirror_rules.h"
#include "mutation_quota.h"
#include "table_rights.h"

namespace moldau::api {

Answer<protocol::CreateTopicsResponse> create_topics(Call& call, protocol::CreateTopicsRequest& request) {
    using protocol::ErrorCode;
    protocol::CreateTopicsResponse refused;
    const auto refuse = [&refused](const protocol::Text& name, ErrorCode error, std::string_view message) {
        auto& told = refused.topics.emplace_back();
        told.name = name;
        told.error_code = error;
        told.error_message = protocol::error_text(message);
        told.configs.emplace();
    };
    const bool may_create_all = call.allows_quietly(Operation::create, ResourceType::cluster, cluster_resource);
    std::erase_if(request.topics, [&](const auto& topic) {
        if (may_create_all && topic.name.view() != metadata::remote_metadata_topic) return false;
        if (call.allows(Operation::create, ResourceType::topic, topic.name)) return false;
        refuse(topic.name, ErrorCode::topic_authorization_failed, "Authorization failed.");
        return true;
    });
    std::erase_if(request.topics, [&](const auto& topic) {
        if (may_set_mirror_keys(call, topic.configs)) return false;
        refuse(topic.name, ErrorCode::cluster_authorization_failed, mirrors_need_alter);
        return true;
    });
    std::erase_if(request.topics, [&](const auto& topic) {
        if (may_set_table_keys(call, topic.name, topic.configs)) return false;
        refuse(topic.name, ErrorCode::topic_authorization_failed, tables_need_read);
        return true;
    });
    constexpr std::int16_t first_strict_version = 6;
    const auto count = [&request](const metadata::Image&, const protocol::CreateTopicsResponse& response) {
        std::int64_t partitions = 0;
        for (const auto& topic : response.topics)
            if (topic.error_code == ErrorCode::none && !request.validate_only)
                partitions += std::max(topic.num_partitions, 1);
        return partitions;
    };
    auto answer = co_await decide_mutation(call, request, first_strict_version, count);
    log_creation(call, request, answer);
    if (!answer) {
        for (const auto& topic : request.topics) refuse(topic.name, error_of(answer.error()), answer.error().message);
        co_return refused;
    }
    for (auto& topic : answer->topics)
        if (topic.error_code == ErrorCode::none &&
            !call.allows_quietly(Operation::describe_configs, ResourceType::topic, topic.name)) {
            topic.num_partitions = -1;
            topic.replication_factor = -1;
            topic.configs.emplace();
            topic.topic_config_error_code = ErrorCode::topic_authorization_failed;
        }
    std::ranges::move(refused.topics, std::back_inserter(answer->topics));
    co_return std::move(*answer);
}

}  // namespace moldau::api
