#include <moldau/monitor/monitor.h>
#include <moldau/node/brokers.h>

#include "client_metrics.h"
#include "in_sync.h"
#include "metrics_page.h"

namespace moldau::monitor {

using http::Response;
using runtime::Task;

constexpr unsigned unavailable = 503;

namespace {

void add_certificate_metrics(Page& page, const MonitorSecurity& security) {
    Page::Labeled expiries;
    Page::Labeled failures;
    for (const auto& [listener, time] : security.certificate_expiries()) {
        expiries.emplace_back(listener, std::max(time, Timestamp(0)).value() / 1000);
        failures.emplace_back(listener, security.has_reload_failed(listener));
    }
    page.add_labeled("moldau_certificate_expiry_timestamp_seconds",
                     "When the first certificate in a listener's chain expires.", "listener", std::move(expiries));
    page.add_labeled("moldau_certificate_reload_failed", "1 while a listener cannot reload its stores.", "listener",
                     std::move(failures));
}

}  // namespace

std::string unready_reason(const node::Node& node, const runtime::Shard& shard, Phase phase) {
    if (phase == Phase::stopping) return "the broker is stopping";
    // The cause may name a partition, and probes need no login.
    if (node.failure()) return "the broker has failed: its log has the cause";
    if (phase == Phase::starting) {
        const std::string obstacle = node.obstacle();
        return "the broker is starting: " + (obstacle.empty() ? "its listeners are not open yet" : obstacle);
    }
    if (const std::string stall = node.stall(); !stall.empty()) return "the broker is stalled: " + stall;
    if (node.count_cut_off() > 0) return "the broker is cut off: it reaches neither the controller nor its followers";
    const metadata::Image& image = *node.view(shard).image;
    if (node.options().is_broker && !node::is_alive(image, node.options().id))
        return "the broker is fenced: the controller does not hear from it, or its disk is full";
    return {};
}

Monitor::Monitor(const runtime::World& world, runtime::Shard& control, node::Node& node, MonitorSecurity security)
    : world_(world),
      control_(control),
      node_(node),
      started_at_(world.shard(0).clock().wall_time()),
      security_(std::move(security)),
      history_(std::make_shared<ScrapeHistory>()),
      server_(world.transport, world.shard(0),
              {.tls = security_.tls,
               .handler_timeout = std::chrono::seconds(10),
               .browser_hosts = security_.browser_hosts,
               .accepts_plain_http = true}) {
    using http::Request;
    using http::Method::get;
    // Any answer shows that the first shard runs.
    server_.serve(get, "/healthz", [](const Request&) -> Task<Response> { co_return Response{.body = "alive\n"}; });
    server_.serve(get, "/metrics", [this](const Request& request) { return metrics(request); });
    server_.serve(get, "/readyz", [this](const Request&) { return readiness(); });
    server_.serve(get, "/syncz", [this](const Request&) { return sync_state(); });
}

Task<Response> Monitor::readiness() const {
    const std::string reason = unready_reason(node_, world_.shard(0), phase_);
    if (reason.empty()) co_return Response{.body = "ready\n"};
    co_return Response{.status = unavailable, .body = reason + "\n"};
}

Task<Response> Monitor::sync_state() const {
    runtime::Shard& home = world_.shard(0);
    const node::NodeOptions& options = node_.options();
    std::string reason = unready_reason(node_, home, phase_);
    if (reason.empty() && node_.is_recovering()) reason = "this node has not recovered its metadata log";
    if (reason.empty()) {
        const auto quorum = co_await node_.describe_quorum(home, false);
        reason = quorum_problem(quorum.topics.front().partitions.front(), options.id, options.is_controller);
    }
    if (reason.empty() && options.is_broker) reason = co_await replica_problem(home, node_.view(home), options.id);
    if (reason.empty()) co_return Response{.body = "in sync, with a quorum\n"};
    co_return Response{.status = unavailable, .body = reason + "\n"};
}

Task<Response> Monitor::metrics(const http::Request& request) const {
    // Not 401, which would ask for a password in clear text.
    if (security_.tls && !request.caller.has_tls)
        co_return Response{.status = 403, .body = "This page needs https://, because the cluster has TLS.\n"};
    if (security_.metrics_guard) {
        const unsigned status = co_await security_.metrics_guard(request.caller);
        Response denial{.status = status,
                        .body =
                            "This page needs the user metrics with moldau.metrics.password, or a login with the right "
                            "Describe on the cluster.\n"};
        if (status == 401) co_return http::ask_for_login(std::move(denial));
        if (status != 200) co_return denial;
    }
    Page page = co_await make_metrics_page(world_, control_, node_, phase_, started_at_, *history_);
    if (client_metrics_ != nullptr) add_client_metrics(page, *client_metrics_, world_.shard(0).now());
    if (security_.certificate_expiries) add_certificate_metrics(page, security_);
    if (collect_more_) {
        std::string more = co_await collect_more_();
        page.add_text([more = std::move(more)](std::string& out) { out += more; });
    }
    co_return Response{
        .body = {},
        .content_type = std::string(metrics::text_format_type),
        .next_piece = [page = std::move(page)](std::string& out) mutable { return page.write_some(out); }};
}

}  // namespace moldau::monitor
