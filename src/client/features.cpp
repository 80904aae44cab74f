#include <moldau/base/version.h>
#include <moldau/client/features.h>
#include <moldau/protocol/lease_feature.h>
#include <moldau/protocol/messages/api_versions.h>

namespace moldau::client {

runtime::Task<Outcome<std::map<std::string, Feature>>> fetch_features(Session& session) {
    protocol::ApiVersionsRequest request;
    request.client_software_name = protocol::Text::borrow(protocol::own_software_name);
    request.client_software_version = protocol::Text::borrow(program_version);
    CLI_CO_TRY(answer, co_await session.ask(request, "the features"));
    std::map<std::string, Feature> features;
    for (const auto& supported : answer->supported_features)
        features[supported.name.str()] = {supported.min_version, supported.max_version, 0};
    for (const auto& finalized : answer->finalized_features)
        features[finalized.name.str()].finalized = finalized.max_version_level;
    features.erase(std::string(protocol::lease_ended_feature));
    co_return features;
}

}  // namespace moldau::client
