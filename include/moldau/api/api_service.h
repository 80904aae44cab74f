#pragma once
// The broker's APIs: decodes what connections bring, hands it to the API's handler, encodes the answer. One a shard.

#include <memory>
#include <span>
#include <vector>

#include <moldau/api/authorizer.h>
#include <moldau/net/service.h>
#include <moldau/node/node.h>

namespace moldau::telemetry {
class SeriesTable;
}

namespace moldau::api {

class BalancePort;
struct ClientTelemetry;
struct HttpCaller;
struct HttpIdentity;
enum class HttpVerdict : std::uint8_t;
struct RareNotices;
class RecordChecker;
struct Security;
struct Shell;
class TablePort;

/// The services of all shards of a node. Made before the shards serve, destroyed after.
class ApiServices {
 public:
    /// `authorizer` decides unless `security` has ACLs or an audit log. Without `security` there are only quotas.
    ApiServices(node::Node& node, std::span<runtime::Shard* const> shards, Authorizer& authorizer,
                Security* security = nullptr, std::size_t spare_shards = 0);
    ~ApiServices();

    /// What the connections of a shard hand their requests to.
    net::Service& on_shard(unsigned index);

    /// These require: before the shards serve. The argument outlives their work.
    void set_record_checker(unsigned index, RecordChecker& checker);
    void set_balancer(BalancePort& balancer);
    void set_tables(TablePort& tables);

    /// Decides whether a client of the HTTP listener may read the metrics. On the first of the shards.
    runtime::Task<HttpVerdict> check_http(HttpCaller caller);
    /// Returns the principal of an HTTP client by the rules of a listener. On the first of the shards.
    runtime::Task<std::expected<HttpIdentity, HttpVerdict>> identify_http(std::string listener, HttpCaller caller);
    /// Returns a number that changes when a SCRAM user is deleted, or created again. On the first of the shards.
    std::optional<std::int64_t> user_generation(std::string_view principal) const;
    /// Returns the authorizer of the first of the shards, for use on it.
    Authorizer& first_authorizer();
    /// Returns the metrics that clients have pushed; null without an HTTP listener. For the first of the shards.
    telemetry::SeriesTable* client_metrics();

 private:
    std::unique_ptr<Security> own_security_;
    std::vector<std::unique_ptr<Authorizer>> authorizers_;
    std::unique_ptr<RareNotices> notices_;
    std::unique_ptr<ClientTelemetry> telemetry_;
    std::vector<std::unique_ptr<Shell>> shells_;
    std::vector<std::unique_ptr<net::Service>> services_;
};

}  // namespace moldau::api
