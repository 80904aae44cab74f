#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/protection.h>
#include <moldau/config/config_def.h>
#include <moldau/metadata/enforced_settings.h>
#include <moldau/protocol/messages/describe_standing.h>

namespace moldau::client {

runtime::Task<std::map<std::string, Failure>> find_protected(Session& session, std::vector<std::string> topics) {
    std::map<std::string, Failure> found;
    // Brokers without this API are older than the setting.
    if (topics.empty() || !session.offers(protocol::DescribeStandingRequest::api_key)) co_return found;
    const auto request = configs_request(ConfigEntity::Kind::topic, topics, {metadata::protected_key});
    const auto answer = co_await session.call(request);
    if (!answer) co_return found;
    for (const auto& result : answer->message.results)
        for (const auto& config : result.configs)
            if (config.value && metadata::parse_boolean(config.value->view()))
                found[result.resource_name.str()] = {
                    FailureKind::other, fmt::format("topic '{}' is protected by {}=true", result.resource_name.view(),
                                                    metadata::protected_key)};
    co_return found;
}

}  // namespace moldau::client
