#include <moldau/client/admin/brokers.h>
#include <moldau/protocol/messages/describe_cluster.h>
#include <moldau/protocol/messages/unregister_broker.h>

namespace moldau::client {

Outcome<> require_broker(const Session& session) {
    if (!session.is_at_controller()) return {};
    return failed(FailureKind::other, "that is a controller's listener" + session.advice(Cause::controller_listener));
}

runtime::Task<Outcome<RegisteredBrokers>> fetch_brokers(Session& session) {
    protocol::DescribeClusterRequest request;
    request.include_fenced_brokers = true;
    CLI_CO_TRY(answer, co_await session.call(request));
    const bool is_controller = answer->error_code == protocol::ErrorCode::mismatched_endpoint_type;
    if (answer->error_code != protocol::ErrorCode::none && !is_controller)
        co_return std::unexpected(failure_of(answer->error_code, "the cluster", answer->error_message));
    RegisteredBrokers brokers{.cluster_id = answer->cluster_id.str(), .by_id = {}};
    for (const auto& broker : answer->brokers) {
        RegisteredBroker& registered = brokers.by_id[broker.broker_id];
        registered.endpoint = {broker.host.str(), static_cast<std::uint16_t>(broker.port)};
        if (broker.rack) registered.rack = broker.rack->str();
        registered.is_fenced = broker.is_fenced;
    }
    if (is_controller && brokers.cluster_id.empty()) {
        CLI_CO_TRY(controllers, co_await fetch_controllers(session));
        brokers.cluster_id = controllers.cluster_id;
    }
    co_return brokers;
}

runtime::Task<Outcome<>> unregister_broker(Session& session, NodeId broker) {
    protocol::UnregisterBrokerRequest request;
    request.broker_id = broker;
    CLI_CO_CHECK(co_await session.ask(request, fmt::format("broker {}", broker)));
    co_return Outcome<>();
}

runtime::Task<Outcome<RegisteredControllers>> fetch_controllers(Session& session) {
    constexpr std::int8_t controllers_type = 2;
    protocol::DescribeClusterRequest request;
    request.endpoint_type = controllers_type;
    CLI_CO_TRY(answer, co_await session.ask(request, "the controllers", {.min_version = 1}));
    RegisteredControllers controllers{
        .cluster_id = answer->cluster_id.str(), .active = answer->controller_id, .by_id = {}};
    for (const auto& each : answer->brokers)
        controllers.by_id[each.broker_id] = {each.host.str(), static_cast<std::uint16_t>(each.port)};
    co_return controllers;
}

runtime::Task<Outcome<>> connect_to_active_controller(Session& session) {
    CLI_CO_CHECK(co_await session.open());
    if (!session.is_at_controller()) co_return Outcome<>();
    const auto controllers = co_await fetch_controllers(session);
    if (!controllers || !controllers->by_id.contains(controllers->active)) co_return Outcome<>();
    std::vector endpoints{controllers->by_id.at(controllers->active)};
    co_return co_await session.prefer(std::move(endpoints));
}

}  // namespace moldau::client
