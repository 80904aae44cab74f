// CreatePartitions: decided by the controller.

#include <algorithm>
#include <iterator>

#include <moldau/protocol/messages/create_partitions.h>

#include "change_log.h"
#include "handlers.h"
#include "handlers/controller_call.h"
#include "handlers/refusals.h"
#include "mirror_rules.h"
#include "mutation_quota.h"

namespace moldau::api {

Answer<protocol::CreatePartitionsResponse> create_partitions(Call& call, protocol::CreatePartitionsRequest& request) {
    using protocol::ErrorCode;
    protocol::CreatePartitionsResponse refused;
    const auto refuse = [&refused](const protocol::Text& name, ErrorCode error) {
        auto& told = refused.results.emplace_back();
        told.name = name;
        told.error_code = error;
    };
    std::erase_if(request.topics, [&](const auto& topic) {
        if (call.allows(Operation::alter, ResourceType::topic, topic.name)) return false;
        refuse(topic.name, ErrorCode::topic_authorization_failed);
        return true;
    });
    std::erase_if(request.topics, [&](const auto& topic) {
        const metadata::MirrorTopic mirror = metadata::mirror_topic_of(call.image(), topic.name);
        const bool is_allowed = is_of_mirror(call) ? is_copy(mirror.state) && may_manage_mirrors(call)
                                                   : !is_read_only(mirror.state);
        if (is_allowed) return false;
        refuse(topic.name, ErrorCode::policy_violation);
        refused.results.back().error_message = protocol::error_text(fmt::format(
            "The topic is {} in mirror '{}', and has the partitions of its source.", name_of(mirror.state), mirror.mirror));
        return true;
    });
    constexpr std::int16_t first_strict_version = 3;
    const auto count = [&request](const metadata::Image& before, const protocol::CreatePartitionsResponse& response) {
        std::set<std::string_view> grown;
        for (const auto& result : response.results)
            if (result.error_code == ErrorCode::none && !request.validate_only) grown.insert(result.name);
        std::int64_t partitions = 0;
        for (const auto& topic : request.topics)
            if (const metadata::TopicPtr known = before.find_topic(topic.name.view());
                known && grown.contains(topic.name.view()))
                partitions += std::max<std::int64_t>(topic.count - std::ssize(known->partitions), 0);
        return partitions;
    };
    auto answer = co_await decide_mutation(call, request, first_strict_version, count);
    log_growth(call, request, answer);
    if (!answer) {
        for (const auto& topic : request.topics) refuse(topic.name, error_of(answer.error()));
        co_return refused;
    }
    std::ranges::move(refused.results, std::back_inserter(answer->results));
    co_return std::move(*answer);
}

}  // namespace moldau::api
