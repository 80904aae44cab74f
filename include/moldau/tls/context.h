#pragma once
// The certificates and rules of one listener or client, for both directions. Shared by all shards; thread-safe.
// Connections keep the certificates with which they began.

#include <memory>
#include <optional>

#include <moldau/runtime/guarded.h>
#include <moldau/runtime/tls.h>
#include <moldau/security/tls_settings.h>

namespace moldau::tls {

struct Material;

struct OwnCertificate {
    std::string subject;
    // Of the certificate that expires first, among this side's own and their issuers.
    Timestamp expires_at;
    std::string expiring_subject;
    std::int64_t lifetime_ms;
};

class Context final : public runtime::Tls {
 public:
    /// Reads the stores. Errors name the setting and the cause.
    static Result<std::shared_ptr<Context>> open(const security::TlsSettings& settings, const security::Host& host);

    /// Reads the stores again and returns whether anything has changed. After an error the former ones stay in force.
    /// Requires: one call at a time.
    Result<bool> reload(const security::TlsSettings& settings, const security::Host& host);

    std::optional<OwnCertificate> certificate() const;

    std::unique_ptr<runtime::TlsStream> as_server(runtime::Shard& shard,
                                                  std::unique_ptr<runtime::Stream> stream) override;
    std::unique_ptr<runtime::TlsStream> as_client(runtime::Shard& shard, std::unique_ptr<runtime::Stream> stream,
                                                  const std::string& host) override;

 private:
    std::shared_ptr<const Material> material() const;

    runtime::Guarded<std::shared_ptr<const Material>> material_;
};

}  // namespace moldau::tls
