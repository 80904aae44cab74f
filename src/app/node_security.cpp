#include "node_security.h"

#include <moldau/base/log.h>
#include <moldau/base/utc.h>
#include <moldau/cli/security_host.h>
#include <moldau/http/server.h>
#include <moldau/posix/private_files.h>
#include <moldau/posix/workers.h>

#include "mirror_files.h"
#include "service_security.h"

namespace moldau::app {
namespace {

constexpr unsigned login_threads = 4;
constexpr runtime::Duration audit_interval = std::chrono::milliseconds(250);
constexpr std::int64_t day_ms = 86'400'000;
constexpr std::int64_t expiry_warning_ms = 14 * day_ms;

/// Returns the stores that the metadata sets for this node's listeners.
Properties dynamic_stores_of(const node::NodeOptions& options, const metadata::Image& image) {
    Properties properties;
    for (const auto& [key, value] : image.configs_of({metadata::ResourceType::broker, fmt::to_string(options.id)})) {
        const metadata::ConfigDef* def = metadata::find_broker_config(key);
        if (def != nullptr && key.starts_with("listener.name.") && metadata::is_altered_per_listener(*def))
            properties[key] = value;
    }
    return properties;
}

runtime::Task<unsigned> http_status(api::ApiServices& services, http::Caller caller) {
    api::HttpCaller asking{std::move(caller.address), std::move(caller.subject), std::move(caller.authorization)};
    const api::HttpVerdict verdict = co_await services.check_http(std::move(asking));
    co_return verdict == api::HttpVerdict::allowed ? 200U : verdict == api::HttpVerdict::denied ? 403U : 401U;
}

security::TlsSettings without_certificate(security::TlsSettings settings) {
    settings.key_store = {};
    settings.client_auth = security::ClientAuth::none;
    return settings;
}

/// `with_login`: the names of the listeners that require one.
void warn_of_open_node_listeners(BrokerOptions& options, const security::AclSettings& acls,
                                 const std::set<std::string>& with_login) {
    const bool admits_anonymous =
        !acls.is_enforced || acls.allows_unprotected || acls.super_users.contains("User:ANONYMOUS");
    if (with_login.empty() || !admits_anonymous) return;
    for (const ListenerOptions& listener : options.listeners.all) {
        const bool is_for_nodes = listener.controller || listener.name == options.node.inter_broker_listener;
        if (!is_for_nodes || with_login.contains(listener.name) || http::is_loopback(listener.bind.host)) continue;
        options.warnings.push_back(fmt::format(
            "listener {} needs no login, although {} does: anybody who reaches port {} can change or "
            "delete topics. Give it "
            "SASL or ssl.client.auth=required (docs/operating/security.md), or let only nodes reach that port",
            listener.name, *with_login.begin(), listener.bind.port));
    }
}

}  // namespace

Result<std::unique_ptr<NodeSecurity>> NodeSecurity::load(BrokerOptions& options) {
    std::unique_ptr<NodeSecurity> self(new NodeSecurity());
    node::NodeOptions& node = options.node;
    const security::Host& host = self->host_ = cli::make_security_host();
    self->provided_stores_ = std::move(options.provided_stores);
    MOLDAU_TRY(settings,
               security::read_node_settings(node.file, node.inter_broker_listener, node.controller_listener, host));
    std::set<std::string> with_login;
    for (const auto& [name, listener] : settings.listeners) {
        if (has_sasl(listener.protocol)) with_login.insert(name);
        if (has_sasl(listener.protocol) && !self->workers_)
            self->workers_ = posix::make_workers("login", login_threads);
        if (!has_tls(listener.protocol)) continue;
        auto context =
            security::read_listener_tls(node.file, name, listener).and_then([&](const security::TlsSettings& tls) {
                if (tls.client_auth == security::ClientAuth::required) with_login.insert(name);
                return tls::Context::open(tls, host);
            });
        if (!context) return std::unexpected(std::move(context).error().within("listener " + name));
        self->warn_of_expiry(name, self->listeners_[name] = {std::move(*context)});
    }
    if (node.file.contains(mirror_directory_key) && !self->workers_)
        self->workers_ = posix::make_workers("login", login_threads);
    if (!settings.audit_file.empty())
        if (Result<> opened = posix::append_private(settings.audit_file, {}); !opened)
            return std::unexpected(std::move(opened).error().within("moldau.audit.file"));
    if (!settings.acls.is_enforced && node.file.contains("super.users"))
        options.warnings.emplace_back(
            "super.users is set, but authorizer.class.name is not: everybody is allowed everything");
    warn_of_open_node_listeners(options, settings.acls, with_login);

    for (auto* endpoints : {&node.advertised, &node.controller_endpoints})
        for (metadata::Endpoint& endpoint : *endpoints)
            if (const auto* listener = settings.find(endpoint.name))
                endpoint.security_protocol = static_cast<std::int16_t>(listener->protocol);
    choose_service_listeners(options, settings);
    self->services_ = std::make_unique<api::Security>(std::move(settings), node.file, self->workers_.get());
    self->services_->expiring_certificates = std::bind_front(&NodeSecurity::expiring_certificates, self.get());
    node.broker_credentials = self->credentials_for(node.inter_broker_listener);
    node.controller_credentials = self->credentials_for(node.controller_listener);

    MOLDAU_CHECK(self->secure_services(options));
    MOLDAU_CHECK(self->load_single_sign_on(options));

    const metadata::Image empty;
    const auto number = [&](std::string_view key) {
        return metadata::parse_integer(*metadata::ConfigView(empty, node.id, node.file).broker_value(key));
    };
    self->reload_interval_ = runtime::duration_of_ms(number("moldau.ssl.reload.interval.ms"));
    options.server.max_login_time = runtime::duration_of_ms(number("moldau.login.timeout.ms"));
    options.server.max_login_request_bytes =
        static_cast<std::size_t>(std::max<std::int64_t>(number("sasl.server.max.receive.size"), 1));
    return self;
}

Result<> NodeSecurity::secure_services(BrokerOptions& options) {
    host_names_ = own_host_names(options);
    const std::string& name = options.console.security;
    const auto listener = listeners_.find(name);
    if (listener == listeners_.end()) return {};
    MOLDAU_TRY(settings, security::read_listener_tls(options.node.file, name, *services_->settings.find(name)));
    MOLDAU_TRY(context, tls::Context::open(without_certificate(std::move(settings)), host_));
    listener->second.anonymous = std::move(context);
    return {};
}

Result<> NodeSecurity::load_single_sign_on(const BrokerOptions& options) {
    if (!options.console.listener) return {};
    MOLDAU_TRY(settings, security::read_openid_settings(options.node.file, host_));
    if (!settings) return {};
    const security::ListenerSecurity* listener = services_->settings.find(options.console.security);
    if (listener == nullptr || !listener->mechanisms.contains("OAUTHBEARER"))
        return fail(Errc::invalid,
                    fmt::format("single sign-on needs OAUTHBEARER on the console's listener {}; add it to "
                                "sasl.enabled.mechanisms, or name another in moldau.console.security",
                                options.console.security));
    identity_provider_ = std::make_unique<security::OpenIdClient>(std::move(*settings), host_);
    provider_workers_ = posix::make_workers("sso", login_threads);
    return {};
}

std::shared_ptr<runtime::Tls> NodeSecurity::anonymous_tls_of(const std::string& listener) const {
    const auto found = listeners_.find(listener);
    return found == listeners_.end() ? nullptr : found->second.anonymous;
}

std::shared_ptr<runtime::Tls> NodeSecurity::tls_of(const std::string& listener) const {
    const auto found = listeners_.find(listener);
    return found == listeners_.end() ? nullptr : found->second.context;
}

http::BrowserHosts NodeSecurity::browser_hosts_of(const std::string& listener) const {
    return services_->settings.find(listener) == nullptr ? http::BrowserHosts(host_names_) : std::nullopt;
}

net::Credentials NodeSecurity::credentials_for(const std::string& listener) const {
    const security::ListenerSecurity* settings = services_->settings.find(listener);
    return {
        .tls = tls_of(listener), .login = settings == nullptr ? nullptr : settings->login, .workers = workers_.get()};
}

monitor::MonitorSecurity NodeSecurity::for_monitor(api::ApiServices& services) const {
    const std::string& listener = services_->settings.http_listener;
    monitor::MonitorSecurity result{.tls = tls_of(listener), .browser_hosts = browser_hosts_of(listener)};
    result.metrics_guard = [&services](http::Caller caller) { return http_status(services, std::move(caller)); };
    result.certificate_expiries = [this] {
        std::map<std::string, Timestamp> expiries;
        for (const auto& [name, each] : listeners_)
            if (const auto certificate = each.context->certificate()) expiries.emplace(name, certificate->expires_at);
        return expiries;
    };
    result.has_reload_failed = [this](const std::string& name) {
        return outdated_listeners_.with([&name](const auto& names) { return names.contains(name); });
    };
    return result;
}

std::vector<security::ExpiringCertificate> NodeSecurity::expiring_certificates() const {
    // Programs commonly renew with a third of the lifetime left, which may be hours. That must not count as a problem.
    constexpr std::int64_t parts_of_lifetime = 6;
    std::vector<security::ExpiringCertificate> expiring;
    for (const auto& [name, listener] : listeners_) {
        const auto certificate = listener.context->certificate();
        if (certificate &&
            certificate->expires_at - host_.wall_time() <
                std::clamp<std::int64_t>(certificate->lifetime_ms / parts_of_lifetime, 0, expiry_warning_ms))
            expiring.push_back({name, certificate->expiring_subject, certificate->expires_at});
    }
    return expiring;
}

runtime::Task<void> NodeSecurity::run(const node::Node& node, runtime::Shard& shard, runtime::Gate::Hold /*hold*/,
                                      runtime::Signal& stop, const bool& is_stopping) {
    const bool has_audit_log = services_->audit.is_enabled();
    if (listeners_.empty() && !has_audit_log) co_return;
    runtime::TimePoint reload_at = runtime::after(shard.now(), reload_interval_);
    while (!is_stopping) {
        const auto wake_at = has_audit_log ? std::min(reload_at, shard.now() + audit_interval) : reload_at;
        co_await stop.wait(wake_at);
        if (has_audit_log) co_await runtime::run_blocking(node.disk(), shard, [this] { write_audit_log(false); });
        if (shard.now() < reload_at) continue;
        reload_at = runtime::after(shard.now(), reload_interval_);
        co_await refresh(node, shard);
    }
}

runtime::Task<void> NodeSecurity::refresh(const node::Node& node, runtime::Shard& shard) {
    if (listeners_.empty()) co_return;
    while (is_refreshing_) co_await runtime::sleep_until(shard, shard.now() + std::chrono::milliseconds(1));
    is_refreshing_ = true;
    const Properties stores = dynamic_stores_of(node.options(), *node.view(shard).image);
    co_await runtime::run_blocking(node.disk(), shard, [this, &node, &stores] { reload(node.options().file, stores); });
    is_refreshing_ = false;
}

Properties NodeSecurity::with_provided_stores(Properties file) {
    std::vector<std::string> problems = provided_stores_.refresh({host_.variable, host_.read_file});
    for (const std::string& problem : problems)
        if (std::ranges::count(provider_problems_, problem) == 0)
            log::error("a key store or trust store keeps its former value: {}", problem);
    provider_problems_ = std::move(problems);
    for (const auto& [key, value] : provided_stores_.values()) file[key] = value;
    return file;
}

void NodeSecurity::reload(const Properties& file, const Properties& dynamic_stores) {
    Properties properties = with_provided_stores(file);
    for (const auto& [key, value] : dynamic_stores) properties[key] = value;
    std::set<std::string> outdated;
    for (auto& [name, listener] : listeners_) {
        const Result<bool> changed = security::read_listener_tls(properties, name, *services_->settings.find(name))
                                         .and_then([&](const security::TlsSettings& tls) {
                                             Result<bool> reloaded = listener.context->reload(tls, host_);
                                             // It reads the same trust store, so it fails only if the line above has.
                                             if (reloaded && listener.anonymous)
                                                 (void)listener.anonymous->reload(without_certificate(tls), host_);
                                             return reloaded;
                                         });
        const std::string error = changed ? "" : changed.error().message;
        if (std::exchange(listener.last_error, error) != error && !changed)
            log::error("listener {} keeps its former stores: {}", name, error);
        if (changed && *changed) {
            const auto certificate = listener.context->certificate();
            log::info("listener {} has reloaded its stores{}", name,
                      certificate ? "; its certificate is valid until " + utc(certificate->expires_at) : "");
        }
        if (!changed || !provider_problems_.empty()) outdated.insert(name);
        warn_of_expiry(name, listener);
    }
    outdated_listeners_.with([&outdated](auto& names) { names = std::move(outdated); });
}

void NodeSecurity::warn_of_expiry(const std::string& name, Listener& listener) const {
    const Timestamp now = host_.wall_time();
    const auto certificate = listener.context->certificate();
    if (!certificate || certificate->expires_at - now > expiry_warning_ms || now - listener.warned_at < day_ms) return;
    listener.warned_at = now;
    log::warn("the certificate '{}' in the chain of listener {} {} at {}; replace its store, which needs no restart",
              certificate->expiring_subject, name, certificate->expires_at < now ? "expired" : "expires",
              utc(certificate->expires_at));
}

void NodeSecurity::write_audit_log(bool is_last) {
    if (!services_->audit.is_enabled()) return;
    // While the file cannot be written, events wait in the audit log's own buffer, which counts the lost ones.
    const bool has_failed = !unwritten_.empty();
    if (!has_failed || is_last) unwritten_ += services_->audit.take(host_.wall_time(), is_last);
    if (unwritten_.empty()) return;
    const Result<> written = posix::append_private(services_->settings.audit_file, bytes_of(unwritten_));
    if (written) unwritten_.clear();
    if (!written && !has_failed)
        log::error("cannot write audit events to moldau.audit.file: {}", written.error().message);
}

void NodeSecurity::finish() {
    workers_.reset();
    provider_workers_.reset();
    write_audit_log(true);
}

}  // namespace moldau::app
