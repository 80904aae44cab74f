#pragma once
// Key stores and trust stores: PEM, PKCS12 and JKS. The content decides the format, whatever ssl.keystore.type says.

#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/ids.h>
#include <moldau/base/result.h>
#include <moldau/security/openssl.h>

namespace moldau::security {

struct Store {
    Key key;                                ///< null in a trust store
    std::vector<Certificate> certificates;  ///< with a key: the key's own comes first
};

/// Returns each key that has a certificate, at least one. `key_password` defaults to `store_password`. Errors name the
/// cause and quote nothing of the content.
Result<std::vector<Store>> read_all_keys(std::string_view content, const std::string& store_password,
                                         const std::string& key_password);
/// Returns the first of them.
Result<Store> read_key_store(std::string_view content, const std::string& store_password,
                             const std::string& key_password);
/// A JKS file opens without its password too, as in Java.
Result<Store> read_trust_store(std::string_view content, const std::string& password);

/// Returns `certificate`, followed by its issuers as far as `candidates` has them.
std::vector<Certificate> with_issuers(X509* certificate, const std::vector<Certificate>& candidates);

std::string to_pem(const X509* certificate);

/// Returns the subject as Java's X500Principal.getName() does, because ACLs from Kafka have that spelling.
std::string subject_of(const X509* certificate);
Timestamp expiry_of(const X509* certificate);
std::int64_t lifetime_ms_of(const X509* certificate);
/// Returns the host names and addresses among the subject's alternative names.
std::vector<std::string> hosts_of(const X509* certificate);

}  // namespace moldau::security
