#pragma once
// The security of a running node: loads it at the start, reloads the stores, and writes the audit log. Owned by the
// broker; on the first shard.

#include <map>
#include <memory>
#include <set>

#include <moldau/api/api_service.h>
#include <moldau/api/security.h>
#include <moldau/monitor/monitor.h>
#include <moldau/security/openid.h>
#include <moldau/tls/context.h>

#include "broker_options.h"

namespace moldau::app {

class NodeSecurity {
 public:
    /// Reads all files that the settings name, and gives `options` the node's credentials. Call it before threads
    /// start.
    static Result<std::unique_ptr<NodeSecurity>> load(BrokerOptions& options);

    api::Security& for_services() { return *services_; }
    const security::Host& host() const { return host_; }
    /// Both return null without single sign-on.
    security::OpenIdClient* identity_provider() const { return identity_provider_.get(); }
    runtime::Workers* provider_workers() const { return provider_workers_.get(); }
    /// Returns null for a listener without TLS.
    std::shared_ptr<runtime::Tls> tls_of(const std::string& listener) const;
    /// Returns the TLS by which the console verifies a listener, without the node's certificate. May be null.
    std::shared_ptr<runtime::Tls> anonymous_tls_of(const std::string& listener) const;
    /// Returns the names under which an HTTP listener with the security of `listener` serves browsers.
    http::BrowserHosts browser_hosts_of(const std::string& listener) const;
    monitor::MonitorSecurity for_monitor(api::ApiServices& services) const;

    /// Applies the stores that are set in the metadata, also while run() is under way.
    runtime::Task<void> refresh(const node::Node& node, runtime::Shard& shard);
    /// Reloads and writes until `stop` is notified with `is_stopping` set.
    runtime::Task<void> run(const node::Node& node, runtime::Shard& shard, runtime::Gate::Hold hold,
                            runtime::Signal& stop, const bool& is_stopping);
    /// Writes the rest of the audit log and ends the workers. Requires: the shards have been joined, and still exist.
    void finish();

 private:
    struct Listener {
        std::shared_ptr<tls::Context> context;
        std::shared_ptr<tls::Context> anonymous{};  ///< only for the console's listener
        std::string last_error{};
        Timestamp warned_at{0};
    };

    NodeSecurity() = default;
    Result<> secure_services(BrokerOptions& options);
    Result<> load_single_sign_on(const BrokerOptions& options);
    net::Credentials credentials_for(const std::string& listener) const;
    /// On any thread.
    std::vector<security::ExpiringCertificate> expiring_certificates() const;
    /// Both wait for the disk.
    void reload(const Properties& file, const Properties& dynamic_stores);
    void write_audit_log(bool is_last);
    /// Returns the file's settings with the current values of the providers. Waits for the disk.
    Properties with_provided_stores(Properties file);
    void warn_of_expiry(const std::string& name, Listener& listener) const;

    security::Host host_;
    std::unique_ptr<api::Security> services_;
    std::map<std::string, Listener> listeners_;  ///< those with TLS
    ProvidedStores provided_stores_;
    std::vector<std::string> provider_problems_;                  ///< of the last reload
    runtime::Guarded<std::set<std::string>> outdated_listeners_;  ///< those whose last reload failed
    std::vector<std::string> host_names_;
    std::unique_ptr<runtime::Workers> workers_;
    std::unique_ptr<security::OpenIdClient> identity_provider_;
    std::unique_ptr<runtime::Workers> provider_workers_;  ///< apart, so that browsers cannot delay Kafka's logins
    runtime::Duration reload_interval_{};
    bool is_refreshing_ = false;
    std::string unwritten_;  ///< lines of the audit log
};

}  // namespace moldau::app
