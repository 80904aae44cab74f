#include <chrono>

#include <moldau/api/api_service.h>
#include <moldau/config/config_def.h>
#include <moldau/metadata/node_kind.h>
#include <moldau/protocol/api_table.h>
#include <moldau/protocol/messages/add_partitions_to_txn.h>
#include <moldau/protocol/messages/api_versions.h>
#include <moldau/protocol/messages/fetch.h>
#include <moldau/protocol/messages/initialize_share_group_state.h>
#include <moldau/protocol/messages/produce.h>
#include <moldau/protocol/messages/read_share_group_state_summary.h>
#include <moldau/protocol/messages/report_synced.h>
#include <moldau/protocol/messages/write_txn_markers.h>

#include "call.h"
#include "checked_produces.h"
#include "client_telemetry.h"
#include "handlers.h"
#include "registry.h"
#include "security/acl_authorizer.h"
#include "security/login.h"
#include "security/quotas.h"
#include "transactional_appends.h"

namespace moldau::api {
namespace {

/// Of each shard. A follower has one session for each of its fetchers; the rest is for sessions that it has abandoned.
constexpr std::size_t max_follower_sessions = 1000;

bool is_share_state_api(std::int16_t api_key) {
    return api_key >= protocol::InitializeShareGroupStateRequest::api_key &&
           api_key <= protocol::ReadShareGroupStateSummaryRequest::api_key;
}

class ApiService final : public net::Service {
 public:
    explicit ApiService(Shell& shell) : shell_(shell) {}

    net::ListenerKind kind_of(const std::string& listener) const override {
        using enum net::ListenerKind;
        if (shell_.node.is_controller_listener(listener)) return controller;
        return listener == shell_.node.options().inter_broker_listener ? inter_broker : clients_only;
    }

    void serve(net::Request request, runtime::Handler<net::Response> done) override {
        const bool controller = shell_.node.is_controller_listener(request.peer->listener);
        request.peer->api_key = request.api_key;
        if (request.peer->login && !passes_login(shell_, request))
            return serve_login(shell_, std::move(request), std::move(done));
        const ServedApi* api = find_served(request.api_key, controller);
        if (is_disabled_telemetry_api(shell_.telemetry, request.api_key)) api = nullptr;
        if (api != nullptr && api->min_version <= request.api_version && request.api_version <= api->max_version) {
            shell_.shard.name_work(api->name);
            if (controller || image().client_quotas.empty())
                return api->serve(shell_, std::move(request), std::move(done));
            return serve_with_quotas(*api, std::move(request), std::move(done));
        }
        // A client that is newer than we are asks first with its own version: it is told ours, in version 0.
        if (request.api_key == protocol::ApiVersionsRequest::api_key)
            return std::move(done)(unsupported_api_versions(std::move(request), controller));
        std::move(done)(unsupported(request, controller));
    }

    // Other brokers may send many transactions or share partitions on one connection, and each waits for a commit.
    bool may_overlap(std::int16_t api_key) const override {
        if (api_key == protocol::ProduceRequest::api_key) return !has_kafka_broker();
        return api_key == protocol::AddPartitionsToTxnRequest::api_key ||
               api_key == protocol::WriteTxnMarkersRequest::api_key || is_share_state_api(api_key);
    }

    Holdup on_connection(const net::Peer& peer) override {
        const net::ListenerKind kind = kind_of(peer.listener);
        if (kind == net::ListenerKind::controller) return {};
        const bool is_exempt = kind == net::ListenerKind::inter_broker && shell_.node.options().advertised.size() > 1;
        return shell_.security->quotas->on_connection(image(), peer.address.host, is_exempt, shell_.shard.now());
    }

    Result<> identify(net::Peer& peer, const Result<std::optional<std::string>>& subject) override {
        return identify_peer(shell_, peer, subject);
    }

    std::string revocation(net::Peer& peer) override { return find_revocation(shell_, peer); }

 private:
    const metadata::Image& image() const { return *shell_.node.view(shell_.shard).image; }

    /// Apache Kafka remembers only five batches of a producer. That is enough for the next leader only if this broker
    /// serves one Produce at a time, because the client sends on while earlier requests wait here.
    bool has_kafka_broker() const {
        if (std::exchange(brokers_checked_at_, image().provenance.last_offset) != image().provenance.last_offset)
            has_kafka_broker_ = std::ranges::any_of(image().brokers, [](const auto& each) {
                return !each.second.fenced && metadata::runs_kafka(each.second);
            });
        return has_kafka_broker_;
    }

    /// Whether request_percentage leaves the request out. Fetch decides for itself, once it knows who asks.
    bool is_exempt(const net::Request& request) const {
        if (request.api_key == protocol::ApiVersionsRequest::api_key ||
            request.api_key == protocol::FetchRequest::api_key)
            return true;
        constexpr std::int16_t first_version_of_brokers = 4;
        const bool is_of_broker = request.api_key == protocol::WriteTxnMarkersRequest::api_key ||
                                  request.api_key == protocol::ReportSyncedRequest::api_key ||
                                  is_share_state_api(request.api_key) ||
                                  (request.api_key == protocol::AddPartitionsToTxnRequest::api_key &&
                                   request.api_version >= first_version_of_brokers);
        return is_of_broker && shell_.authorizer.allows_quietly(*request.peer, Operation::cluster_action,
                                                                ResourceType::cluster, cluster_resource);
    }

    void serve_with_quotas(const ServedApi& api, net::Request request, runtime::Handler<net::Response> done) {
        if (is_exempt(request)) return api.serve(shell_, std::move(request), std::move(done));
        Quotas& quotas = *shell_.security->quotas;
        const runtime::TimePoint begin = shell_.shard.now();
        if (request.api_key == protocol::ProduceRequest::api_key)
            if (const auto bytes = quotas.find(image(), request, QuotaKind::produced_bytes, begin))
                throttle(request, bytes->charge(static_cast<double>(request.frame.size()), begin), begin);
        const auto time = quotas.find(image(), request, QuotaKind::request_time, begin);
        if (time) throttle(request, std::min(time->charge(0, begin), quotas.window()), begin);
        api.serve(shell_, std::move(request), std::move(done));
        // This is the time until the handler first waits. Work on other shards is not counted.
        if (time) time->charge(std::chrono::duration<double>(shell_.shard.now() - begin).count(), begin);
    }

    /// Clients that do not ask for ApiVersions learn the reason from the response. As in Apache Kafka the connection is
    /// closed where the protocol has no such API on this listener, or no such version of it.
    static net::Response unsupported(net::Request& request, bool controller) {
        const protocol::ApiInfo* api = protocol::find_api(request.api_key);
        if (api == nullptr || !(controller ? api->on_controller : api->on_broker))
            return closing(fmt::format("there is no API {} on this listener", request.api_key));
        if (request.api_version < api->min_version || request.api_version > api->stable_version)
            return closing(fmt::format("{} v{} is not supported, only v{} to v{}", api->name, request.api_version,
                                       api->min_version, api->stable_version));
        const std::string message = fmt::format("This broker does not support {}.", api->name);
        return refuse(request, {protocol::ErrorCode::unsupported_version, message});
    }

    static net::Response unsupported_api_versions(net::Request request, bool controller) {
        const ServedApi& api = *find_served(request.api_key, controller);
        protocol::ApiVersionsResponse response;
        response.error_code = protocol::ErrorCode::unsupported_version;
        response.api_keys.push_back({api.key, api.min_version, api.max_version});
        request.api_version = 0;
        return encode_response(request, response);
    }

    Shell& shell_;
    mutable Offset brokers_checked_at_ = no_offset;
    mutable bool has_kafka_broker_ = false;
};

/// Settings that do not change while the broker runs.
TransactionRetries transaction_retries(const metadata::ConfigView& config) {
    const auto time = [&](std::string_view key) {
        return std::chrono::milliseconds(metadata::parse_integer(config.broker_value(key).value()));
    };
    return {.interval = time("add.partitions.to.txn.retry.backoff.ms"),
            .longest = time("add.partitions.to.txn.retry.backoff.max.ms")};
}

}  // namespace

ApiServices::ApiServices(node::Node& node, std::span<runtime::Shard* const> shards, Authorizer& authorizer,
                         Security* security, std::size_t spare_shards)
    : notices_(std::make_unique<RareNotices>()) {
    if (security == nullptr) {
        own_security_ = std::make_unique<Security>(security::NodeSettings(), node.options().file, nullptr);
        security = own_security_.get();
    }
    const bool has_own_authorizers = security->settings.acls.is_enforced || security->audit.is_enabled();
    const auto count = static_cast<unsigned>(shards.size());
    const metadata::Image no_image;
    const metadata::ConfigView settings = node.config(no_image);
    const metadata::BrokerConfig config = settings.broker();
    const ApiLimits limits{config.fetch_max_bytes, config.max_request_partition_size_limit, config.is_rack_aware};
    const auto sessions = static_cast<std::size_t>(config.fetch_session_slots);
    const std::size_t owners = count - spare_shards;
    shells_.reserve(count);
    for (runtime::Shard* shard : shards) {
        if (has_own_authorizers) authorizers_.push_back(std::make_unique<AclAuthorizer>(node, *shard, *security));
        // Shared out among the partition shards, the rest to the first ones.
        const std::size_t share = sessions / owners + (shard->index() < sessions % owners ? 1 : 0);
        shells_.push_back(
            std::make_unique<Shell>(Shell{node,
                                          *shard,
                                          has_own_authorizers ? *authorizers_.back() : authorizer,
                                          limits,
                                          FetchSessions(share, *shard, count),
                                          FetchSessions(sessions == 0 ? 0 : max_follower_sessions, *shard, count),
                                          *notices_,
                                          {},
                                          {}}));
    }
    if (!settings.broker_value("moldau.http.listener").value_or("").empty()) {
        const std::int64_t max_bytes = metadata::parse_integer(settings.broker_value("telemetry.max.bytes").value());
        telemetry_ = std::make_unique<ClientTelemetry>(*shards.front(), static_cast<std::int32_t>(max_bytes));
    }
    for (const auto& shell : shells_) {
        shell->telemetry = telemetry_.get();
        shell->all = shells_;
        shell->session_shard = static_cast<unsigned>(shell->shard.index() % owners);
        shell->security = security;
        shell->transactional_appends = std::make_unique<TransactionalAppends>(
            shell->shard, transaction_retries(settings),
            [&shell = *shell](AddToTransaction request) { return add_to_transaction(shell, std::move(request)); });
        services_.push_back(std::make_unique<ApiService>(*shell));
    }
}

ApiServices::~ApiServices() = default;

runtime::Task<HttpVerdict> ApiServices::check_http(HttpCaller caller) {
    return check_http_caller(*shells_.front(), std::move(caller));
}

runtime::Task<std::expected<HttpIdentity, HttpVerdict>> ApiServices::identify_http(std::string listener,
                                                                                  HttpCaller caller) {
    return identify_http_caller(*shells_.front(), std::move(listener), std::move(caller));
}

std::optional<std::int64_t> ApiServices::user_generation(std::string_view principal) const {
    const Shell& shell = *shells_.front();
    return scram_generation(*shell.node.login_image(shell.shard), principal);
}

void ApiServices::set_record_checker(unsigned index, RecordChecker& checker) {
    shells_[index]->checked_produces = std::make_shared<CheckedProduces>(shells_[index]->shard, checker);
}

void ApiServices::set_balancer(BalancePort& balancer) {
    for (const auto& shell : shells_) shell->balance = &balancer;
}

void ApiServices::set_tables(TablePort& tables) {
    for (const auto& shell : shells_) shell->tables = &tables;
}

Authorizer& ApiServices::first_authorizer() {
    return shells_.front()->authorizer;
}

telemetry::SeriesTable* ApiServices::client_metrics() {
    return telemetry_ ? &telemetry_->series : nullptr;
}

net::Service& ApiServices::on_shard(unsigned index) {
    return *services_[index];
}

}  // namespace moldau::api
