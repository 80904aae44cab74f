#pragma once
// What monitoring asks a broker over HTTP: /metrics, /healthz, /readyz and /syncz. Owned by app; on the first shard.

#include <string>

#include <moldau/http/server.h>
#include <moldau/node/node.h>
#include <moldau/runtime/world.h>

namespace moldau::telemetry {
class SeriesTable;
}

namespace moldau::monitor {

struct ScrapeHistory;

enum class Phase { starting, serving, stopping };

/// Why clients cannot use the broker now; empty when they can. Requires: on `shard`, the first one.
std::string unready_reason(const node::Node& node, const runtime::Shard& shard, Phase phase);

struct MonitorSecurity {
    std::shared_ptr<runtime::Tls> tls{};  ///< /metrics requires it; the probes work with and without
    http::BrowserHosts browser_hosts{};
    /// Returns 200 to let a caller read /metrics, or else 401 or 403. The probes stay open.
    std::function<runtime::Task<unsigned>(http::Caller)> metrics_guard{};
    /// Returns when the certificate of each listener expires.
    std::function<std::map<std::string, Timestamp>()> certificate_expiries{};
    /// Returns whether the last reload of a listener's stores failed. Set together with `certificate_expiries`.
    std::function<bool(const std::string& listener)> has_reload_failed{};
};

class Monitor {
 public:
    /// `control`: the control thread. `node` must outlive stop().
    Monitor(const runtime::World& world, runtime::Shard& control, node::Node& node, MonitorSecurity security = {});

    /// Returns the endpoint, with the port that was given where 0 was asked for. Errc::exists when the port is taken.
    /// May be called before the node starts.
    Result<runtime::Endpoint> listen(const runtime::Endpoint& endpoint) { return server_.listen(endpoint); }

    /// Adds the metrics that clients have pushed to /metrics. `series` may be null, or must outlive stop().
    void show_client_metrics(telemetry::SeriesTable* series) { client_metrics_ = series; }

    /// `serving` once the broker's listeners are open, `stopping` before they close.
    void set_phase(Phase phase) { phase_ = phase; }

    /// `collect` returns more text for /metrics.
    void add_metrics(std::function<runtime::Task<std::string>()> collect) { collect_more_ = std::move(collect); }

    runtime::Task<void> stop() { return server_.stop(); }

 private:
    runtime::Task<http::Response> readiness() const;
    runtime::Task<http::Response> sync_state() const;
    runtime::Task<http::Response> metrics(const http::Request& request) const;

    const runtime::World world_;
    runtime::Shard& control_;
    node::Node& node_;
    const Timestamp started_at_;
    const MonitorSecurity security_;
    std::function<runtime::Task<std::string>()> collect_more_;
    telemetry::SeriesTable* client_metrics_ = nullptr;
    Phase phase_ = Phase::starting;
    const std::shared_ptr<ScrapeHistory> history_;
    http::Server server_;
};

}  // namespace moldau::monitor
