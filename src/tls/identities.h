#pragma once
// Gives OpenSSL the keys and certificates of a key store, and chooses among several in each handshake.

#include "material.h"

namespace moldau::tls {

/// Reads the key store into `material`. Leaves out keys whose certificate has expired, unless all have. Requires:
/// `material` stays at its address.
Result<> use_key_store(Material& material, std::string_view content);

/// Returns the certificate that expires first in the chains, continued by `trusted`; null without identities.
security::Certificate find_first_to_expire(const std::vector<security::Store>& identities,
                                           const std::vector<security::Certificate>& trusted);

}  // namespace moldau::tls
