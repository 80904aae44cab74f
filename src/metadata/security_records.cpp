#include <moldau/metadata/security_records.h>

#include "raw_records.h"

namespace moldau::metadata {

std::optional<protocol::UserScramCredentialRecord> find_scram_credential(const Image& image, std::string_view user,
                                                                         std::int8_t mechanism) {
    return find_raw<protocol::UserScramCredentialRecord>(image.scram_credentials, raw_key(user, mechanism));
}

std::optional<protocol::DelegationTokenRecord> find_token(const Image& image, std::string_view id) {
    return find_raw<protocol::DelegationTokenRecord>(image.delegation_tokens, id);
}

std::vector<protocol::DelegationTokenRecord> all_tokens(const Image& image) {
    std::vector<protocol::DelegationTokenRecord> tokens;
    for (const auto& [id, bytes] : image.delegation_tokens) tokens.push_back(*find_token(image, id));
    return tokens;
}

bool has_part_in(const protocol::DelegationTokenRecord& token, const std::string& principal) {
    return token.owner == principal || token.requester == principal ||
           std::ranges::count(token.renewers, protocol::Text(principal)) > 0;
}

std::optional<double> find_quota(const RawRecords& quotas, const protocol::ClientQuotaRecord& quota) {
    const auto record = find_raw<protocol::ClientQuotaRecord>(quotas, raw_key(quota));
    return record ? std::optional(record->value) : std::nullopt;
}

}  // namespace moldau::metadata
