#include <map>

#include <moldau/http/server.h>
#include <moldau/metrics/text_format.h>
#include <moldau/registry/registry.h>

#include "kafka_topic.h"
#include "rest/api.h"

namespace moldau::registry {
namespace {

using runtime::Task;

/// Leaves room for JSON's escapes.
constexpr std::size_t max_request_body_bytes = 4 * schema::max_schema_bytes;

http::Response rejection_of(unsigned status, std::string message) {
    if (status == 413)
        return response_of(
            {Code::too_large, fmt::format("{} A schema may have {}.", message, schema::max_schema_bytes)});
    return response_of({static_cast<Code>(status), std::move(message)});
}

class HttpRegistry final : public Registry {
 public:
    HttpRegistry(const http::Host& host, Brokers brokers)
        : shard_(host.shard),
          users_(host.users),
          topic_(host.shard, host.transport, std::move(brokers)),
          server_(host.transport, host.shard,
                  {.tls = host.tls,
                   .max_connections = host.max_connections,
                   .max_body_bytes = max_request_body_bytes,
                   .rejects_foreign_sites = true,
                   .browser_hosts = host.browser_hosts,
                   .headers = {{"X-Content-Type-Options", "nosniff"}},
                   .make_rejection = rejection_of}) {
        server_.serve_others([this](const http::Request& request) { return serve_caller(request); });
        replica_.start();
    }

    Result<runtime::Endpoint> listen(const runtime::Endpoint& endpoint) override { return server_.listen(endpoint); }

    Task<void> stop() override {
        co_await replica_.stop();
        co_await server_.stop();
        co_await calls_.close();
    }

    Task<http::Response> call(runtime::Shard& home, http::Principal principal, http::Request request) override {
        co_return co_await runtime::run_on(home, shard_, [&] { return serve(principal, std::move(request)); });
    }

    void write_metrics(std::string& out) const override;

 private:
    Task<http::Response> serve_caller(const http::Request& request) {
        if (const auto principal = co_await users_.log_in(request.caller))
            co_return co_await serve(
                *principal,
                {.method = request.method, .path = request.path, .query = request.query, .body = request.body});
        ++responses_[401];
        co_return http::ask_for_login(
            response_of({Code::unknown_caller, "Unauthorized: log in as a user of the cluster, by Basic or Bearer."}));
    }

    Task<http::Response> serve(const http::Principal& principal, http::Request request) {
        const runtime::Gate::Hold hold = calls_.enter();
        if (!hold) co_return response_of({Code::no_leader, "This node is stopping."});
        http::Response response = co_await api_.serve(principal, std::move(request));
        ++responses_[response.status];
        co_return response;
    }

    runtime::Shard& shard_;
    http::Users& users_;
    KafkaTopic topic_;
    Replica replica_{shard_, topic_};
    Api api_{replica_, users_};
    http::Server server_;
    runtime::Gate calls_{shard_};
    std::map<unsigned, std::uint64_t> responses_{{200, 0}, {500, 0}};  ///< by status
};

void HttpRegistry::write_metrics(std::string& out) const {
    using enum metrics::Type;
    constexpr std::string_view requests = "moldau_registry_requests_total";
    metrics::write_header(out, requests, counter, "Requests to the schema registry, by HTTP status.");
    for (const auto& [status, count] : responses_)
        metrics::write_sample(out, requests, metrics::label("status", std::to_string(status)), count);
    const auto add = [&](std::string_view name, metrics::Type type, std::string_view help, std::uint64_t value) {
        metrics::write_header(out, name, type, help);
        metrics::write_sample(out, name, {}, value);
    };
    const ReplicaCounts& counts = replica_.counts();
    add("moldau_registry_connected", gauge, "1 if the last read of _schemas succeeded.",
        replica_.is_connected() ? 1 : 0);
    add("moldau_registry_schemas", gauge, "Ids in the schema registry.", replica_.store().id_count());
    add("moldau_registry_subjects", gauge, "Subjects, including soft-deleted ones.",
        replica_.store().subjects().size());
    add("moldau_registry_writes_total", counter, "Changes that this node has written to _schemas.", counts.writes);
    add("moldau_registry_write_conflicts_total", counter, "Writes that were repeated because another came first.",
        counts.conflicts);
    add("moldau_registry_skipped_records_total", counter, "Unknown or broken records in _schemas.",
        counts.skipped_records);
}

}  // namespace

std::unique_ptr<Registry> make_registry(const http::Host& host, Brokers brokers) {
    return std::make_unique<HttpRegistry>(host, std::move(brokers));
}

}  // namespace moldau::registry
