#include <algorithm>

#include <moldau/metadata/security_records.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/node/decision_shown.h>
#include <moldau/security/scram.h>

namespace moldau::node {

using protocol::ErrorCode;

bool is_shown(const metadata::Image& image, const protocol::CreateTopicsRequest& request,
              const protocol::CreateTopicsResponse& response) {
    return request.validate_only || std::ranges::all_of(response.topics, [&image](const auto& topic) {
               // The loser of a race for an internal topic needs it too. Other topics may be deleted meanwhile.
               const bool is_awaited =
                   topic.error_code == ErrorCode::none || (topic.error_code == ErrorCode::topic_already_exists &&
                                                           metadata::is_internal_topic(topic.name.view()));
               return !is_awaited || image.find_topic(topic.name.view()) != nullptr;
           });
}

bool is_shown(const metadata::Image& image, const protocol::DeleteTopicsRequest&,
              const protocol::DeleteTopicsResponse& response) {
    return std::ranges::all_of(response.responses, [&image](const auto& topic) {
        if (topic.error_code != ErrorCode::none) return true;
        return topic.topic_id.is_zero() || image.find_topic(topic.topic_id) == nullptr;
    });
}

bool is_shown(const metadata::Image& image, const protocol::CreatePartitionsRequest& request,
              const protocol::CreatePartitionsResponse& response) {
    if (request.validate_only) return true;
    return std::ranges::all_of(request.topics, [&](const auto& wanted) {
        const auto result =
            std::ranges::find(response.results, wanted.name, [](const auto& each) { return each.name; });
        if (result == response.results.end() || result->error_code != ErrorCode::none) return true;
        const metadata::TopicPtr topic = image.find_topic(wanted.name.view());
        return topic == nullptr || static_cast<std::int64_t>(topic->partitions.size()) >= wanted.count;
    });
}

bool is_shown(const metadata::Image& image, const protocol::CreateAclsRequest& request,
              const protocol::CreateAclsResponse& response) {
    for (std::size_t i = 0; i < std::min(request.creations.size(), response.results.size()); ++i) {
        const auto& creation = request.creations[i];
        if (response.results[i].error_code == ErrorCode::none &&
            !image.acl_index.contains(metadata::to_acl(creation, creation.resource_pattern_type)))
            return false;
    }
    return true;
}

bool is_shown(const metadata::Image& image, const protocol::DeleteAclsRequest&,
              const protocol::DeleteAclsResponse& response) {
    return std::ranges::all_of(response.filter_results, [&image](const auto& result) {
        return std::ranges::none_of(result.matching_acls, [&image](const auto& acl) {
            return acl.error_code == ErrorCode::none &&
                   image.acl_index.contains(metadata::to_acl(acl, acl.pattern_type));
        });
    });
}

bool is_shown(const metadata::Image& image, const protocol::AlterUserScramCredentialsRequest& request,
              const protocol::AlterUserScramCredentialsResponse& response) {
    std::set<std::string_view> changed;
    for (const auto& result : response.results)
        if (result.error_code == ErrorCode::none) changed.insert(result.user);
    const auto is_done = [&](const auto& change) {
        if (!changed.contains(change.name.view())) return true;
        const auto credential = metadata::find_scram_credential(image, change.name, change.mechanism);
        if constexpr (requires { change.salt; }) {
            if (!credential) return false;
            // A client may keep the salt when it changes the password.
            const security::ScramCredential wanted = security::make_credential(
                static_cast<security::ScramMechanism>(change.mechanism), text_of(change.salted_password),
                std::string(text_of(change.salt)), change.iterations);
            return credential->salt == change.salt && credential->iterations == wanted.iterations &&
                   text_of(credential->stored_key) == wanted.stored_key;
        } else {
            return !credential;
        }
    };
    return std::ranges::all_of(request.deletions, is_done) && std::ranges::all_of(request.upsertions, is_done);
}

bool is_shown(const metadata::Image& image, const protocol::CreateDelegationTokenRequest&,
              const protocol::CreateDelegationTokenResponse& response) {
    return response.error_code != ErrorCode::none || image.delegation_tokens.contains(response.token_id.view());
}

}  // namespace moldau::node
