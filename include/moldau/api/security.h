#pragma once
// The state of logins, ACLs and quotas that a node's services share. Owned by app; used by all shards.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <moldau/api/audit_log.h>
#include <moldau/runtime/workers.h>
#include <moldau/security/expiring_certificate.h>
#include <moldau/security/node_settings.h>

namespace moldau::api {

class Quotas;

struct Security {
    /// `file`: server.properties, checked. `login_workers` may be null.
    Security(security::NodeSettings node_settings, const Properties& file, runtime::Workers* login_workers);
    ~Security();

    const security::NodeSettings settings;
    runtime::Workers* const workers;
    AuditLog audit;
    const std::unique_ptr<Quotas> quotas;
    /// Set before the shards run, and called on any of them. May be null.
    std::function<std::vector<security::ExpiringCertificate>()> expiring_certificates{};
};

struct HttpCaller {
    runtime::Endpoint address;
    std::optional<std::string> subject;  ///< of its verified certificate
    std::string authorization;           ///< the header's value
};

struct HttpIdentity {
    std::string principal;
    std::string mechanism;  ///< that has accepted the credentials; empty without SASL
    std::vector<std::string> groups;
};

enum class HttpVerdict : std::uint8_t { allowed, unknown_caller, denied };

}  // namespace moldau::api
