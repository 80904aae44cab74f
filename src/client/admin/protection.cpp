#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/protection.h>
#include <moldau/config/config_def.h>
#include <moldau/metadata/enforced_settings.h>
#include <moldau/protocol/messages/describe_standing.h>

namespace moldau::client {

runtime::Task<std::map<std::string, Failure>> find_protected(Session& session, std::vector<std::string> topics) {
    std::map<std::string, Failure> found;
    // Brokers without this API are older than the setting.
    if (!session.offers(protocol::DescribeStandingRequest::api_key)) co_return found;
    const auto settings = co_await fetch_topic_settings(session, std::move(topics), {metadata::protected_key});
    if (!settings) co_return found;
    for (const auto& [topic, values] : *settings)
        for (const auto& [key, value] : values)
            if (metadata::parse_boolean(value))
                found[topic] = {FailureKind::other, fmt::format("topic '{}' is protected by {}=true", topic, key)};
    co_return found;
}

}  // namespace moldau::client
