#pragma once
// Looks up the SCRAM credentials, delegation tokens and client quotas of an image. Records borrow from the image. Pure.

#include <optional>
#include <string_view>
#include <vector>

#include <moldau/metadata/image.h>
#include <moldau/protocol/records/client_quota_record.h>
#include <moldau/protocol/records/delegation_token_record.h>
#include <moldau/protocol/records/user_scram_credential_record.h>

namespace moldau::metadata {

std::optional<protocol::UserScramCredentialRecord> find_scram_credential(const Image& image, std::string_view user,
                                                                         std::int8_t mechanism);

std::optional<protocol::DelegationTokenRecord> find_token(const Image& image, std::string_view id);
/// Expired ones included.
std::vector<protocol::DelegationTokenRecord> all_tokens(const Image& image);
/// Returns whether `principal` is the token's owner, its requester or one of its renewers.
bool has_part_in(const protocol::DelegationTokenRecord& token, const std::string& principal);

/// Splits "User:alice" into the two fields of a message.
inline void split_principal(std::string_view principal, protocol::Text& type, protocol::Text& name) {
    const std::size_t colon = principal.find(':');
    type = std::string(principal.substr(0, colon));
    name = std::string(principal.substr(colon + 1));
}

/// Returns the value that is stored for the entity and key of `quota`.
std::optional<double> find_quota(const RawRecords& quotas, const protocol::ClientQuotaRecord& quota);

}  // namespace moldau::metadata
