#include "schemas/connection.h"

#include <thread>

#include <moldau/base/base64.h>
#include <moldau/base/http_url.h>
#include <moldau/cli/security_host.h>
#include <moldau/client/schemas_topic.h>
#include <moldau/config/config_def.h>
#include <moldau/runtime/backoff.h>
#include <moldau/security/authority.h>

#include "advice.h"

namespace moldau::cli {
namespace {

constexpr std::string_view default_registry = "http://127.0.0.1:8081";
constexpr std::size_t max_registry_response_bytes = 256 << 20;

std::string basic_login(std::string_view user_info) {
    return "Basic " + base64(bytes_of(user_info));
}

/// Returns the request for one URL, without its path.
Outcome<security::HttpRequest> request_for(std::string_view text, const security::ClientSettings& settings) {
    const std::optional<HttpUrl> url = parse_http_url(fmt::format("{}{}", text.contains("://") ? "" : "http://", text));
    if (!url || text.contains('@'))
        return failed(
            FailureKind::invalid,
            fmt::format(
                "the registry's URL must look like {}, or begin with https; a login belongs in --command-config",
                default_registry));
    security::HttpRequest request{.url = url->origin + url->path, .max_response_bytes = max_registry_response_bytes};
    const bool is_private = url->origin.starts_with("https:") || url->host == "127.0.0.1" || url->host == "localhost" ||
                            url->host == "[::1]";
    if (!settings.registry.user_info.empty()) {
        request.authorization = basic_login(settings.registry.user_info);
    } else if (!settings.registry.bearer_token.empty()) {
        request.authorization = "Bearer " + settings.registry.bearer_token;
    } else if (!settings.password.empty() && is_private) {
        // SCRAM never shows the password to the network, so neither does this.
        request.authorization = basic_login(settings.user + ":" + settings.password);
    }
    return request;
}

Result<> add_stores(const security::TlsSettings& tls, security::HttpRequest& request) {
    const security::Host host = make_security_host();
    if (tls.trust_store.is_set()) {
        MOLDAU_TRY(content, tls.trust_store.read(host));
        MOLDAU_TRY(store, security::read_trust_store(content, tls.trust_store.password));
        request.trusted_pem = to_pem(store);
    }
    if (tls.key_store.is_set()) {
        MOLDAU_TRY(content, tls.key_store.read(host));
        MOLDAU_TRY(store, security::read_key_store(content, tls.key_store.password, tls.key_password));
        request.identity = to_pem(store);
    }
    return {};
}

/// Tries the URLs in turn, from the one that last worked.
class RegistryNodes {
 public:
    explicit RegistryNodes(std::vector<security::HttpRequest> nodes) : nodes_(std::move(nodes)) {}

    /// Repeats a request for some seconds while the registry has a failure of its own, such as no leader.
    Outcome<RegistryResponse> operator()(std::string_view method, const std::string& target, const std::string& json) {
        constexpr std::chrono::seconds too_long(2);
        for (runtime::Backoff backoff(std::chrono::milliseconds(100), too_long);;) {
            const runtime::Duration pause = backoff.next();
            Outcome<RegistryResponse> response = try_each(method, target, json);
            if (!response || response->status < 500 || pause == too_long) return response;
            std::this_thread::sleep_for(pause);
        }
    }

 private:
    Outcome<RegistryResponse> try_each(std::string_view method, const std::string& target, const std::string& json) {
        Outcome<RegistryResponse> result;
        for (std::size_t i = 0; i < nodes_.size(); ++i) {
            security::HttpRequest request = nodes_.front();
            request.url += target;
            request.method = method;
            request.json = json;
            if (Result<security::HttpResponse> response = security::exchange_with_curl(request)) {
                result = RegistryResponse{static_cast<int>(response->status), std::move(response->body)};
                if (result->status < 500) break;
            } else if (!result || result->status == 0) {
                result = failed(
                    FailureKind::unreachable,
                    fmt::format("cannot reach the schema registry: {}; --registry or MOLDAU_REGISTRY names it{}. A "
                                "broker runs one if it has a setting such as moldau.registry.listener=:8081",
                                response.error().message,
                                request.url.starts_with("https") ? ", and --command-config its TLS settings"
                                                                 : ", with https:// if the cluster has TLS"));
            }
            std::ranges::rotate(nodes_, nodes_.begin() + 1);
        }
        return result;
    }

    std::vector<security::HttpRequest> nodes_;
};

}  // namespace

Outcome<RegistryClient> connect_to_registry(const ConnectOptions& connect, const ClientSecurity* security) {
    const security::ClientSettings settings = security != nullptr ? security->settings : security::ClientSettings();
    std::string_view urls = connect.registry.empty() ? settings.registry.url : connect.registry;
    if (urls.empty() && !connect.profile.empty())
        return failed(FailureKind::invalid,
                      fmt::format("the profile names no registry: add the line schema.registry.url=URL to {}",
                                  connect.command_config));
    if (urls.empty()) urls = default_registry;
    std::vector<security::HttpRequest> nodes;
    while (!urls.empty()) {
        const std::string_view url = urls.substr(0, urls.find(','));
        urls.remove_prefix(std::min(url.size() + 1, urls.size()));
        MOLDAU_TRY(request, request_for(trimmed(url), settings));
        request.timeout_ms = std::chrono::ceil<std::chrono::milliseconds>(connect.timeout).count();
        request.connect_timeout_ms = std::min(request.connect_timeout_ms, request.timeout_ms);
        if (settings.tls && request.url.starts_with("https"))
            if (const Result<> added = add_stores(*settings.tls, request); !added)
                return failed(FailureKind::invalid, added.error().message);
        nodes.push_back(std::move(request));
    }
    return RegistryClient(RegistryNodes(std::move(nodes)), flag_advice);
}

runtime::Task<Outcome<>> check_registry_of_cluster(const Context& context) {
    const ConnectOptions& connect = *context.connect;
    const bool is_in_file = context.security != nullptr && !context.security->settings.registry.url.empty();
    const bool leaves_profile = !connect.profile.empty() && !connect.is_bootstrap_default;
    if (!connect.registry.empty() || (is_in_file && !leaves_profile)) co_return Outcome<>();
    CLI_CO_TRY(registry, connect_to_registry(connect, context.security));
    const auto identity = co_await runtime::run_blocking(context.world.disk, context.world.shard,
                                                         [&registry] { return registry.identity(); });
    // An older registry does not say. Any other failure comes again when a schema is needed.
    if (!identity || identity->cluster_id.empty()) co_return Outcome<>();
    // Clusters from one template have the same id. Asking for the topic may be audited as a denial, so the usual case
    // does without.
    std::vector<std::string> topics;
    if (!connect.is_bootstrap_default || !connect.command_config.empty()) topics.emplace_back(schemas_topic);
    CLI_CO_CHECK(co_await context.session.refresh(topics));
    const TopicInfo* topic = context.session.topic(std::string(schemas_topic));
    const bool has_other_topic = topic != nullptr && !identity->topic_id.empty() &&
                                 (topic->error == protocol::ErrorCode::unknown_topic_or_partition ||
                                  (!topic->id.is_zero() && topic->id.to_string() != identity->topic_id));
    if (identity->cluster_id == context.session.cluster().id && !has_other_topic) co_return Outcome<>();
    co_return failed(
        FailureKind::invalid,
        fmt::format("the schema registry at {} belongs to another cluster, where the ids mean other schemas; "
                    "--registry names the right one",
                    is_in_file ? std::string_view(context.security->settings.registry.url) : default_registry));
}

}  // namespace moldau::cli
