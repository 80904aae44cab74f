#include <moldau/client/admin/balancer.h>
#include <moldau/client/admin/configs.h>
#include <moldau/protocol/messages/describe_balance.h>

namespace moldau::client {

using runtime::Task;

namespace {

Task<Outcome<>> set_balancer_flag(Session& session, std::string key, bool value) {
    CLI_CO_CHECK(co_await session.open());
    if (!session.offers(protocol::DescribeBalanceRequest::api_key))
        co_return failed(FailureKind::other, "the bootstrap node has no balancer; upgrade it, or name another");
    co_return co_await change_configs(session, {ConfigEntity::Kind::broker, ""}, {{key, fmt::to_string(value)}}, {},
                                      false);
}

}  // namespace

Task<Outcome<BalancerStatus>> fetch_balancer_status(Session& session) {
    CLI_CO_CHECK(co_await session.refresh(std::vector<std::string>()));
    Failure failure{FailureKind::other, "no broker runs the balancer right now", true};
    const auto brokers = session.cluster().brokers;
    const protocol::DescribeBalanceRequest request;
    for (const auto& [id, broker] : brokers) {
        const auto answer = co_await session.call(request, {.node = id});
        if (!answer) {
            failure = answer.error();
            continue;
        }
        const protocol::DescribeBalanceResponse& report = answer->message;
        CLI_CO_CHECK(check_error(report.error_code, "the balancer"));
        if (report.state.view().empty()) continue;
        BalancerStatus status{id, report.state.str(), report.reason.str()};
        for (const auto& action : report.actions) status.actions.emplace_back(action.time, action.description.str());
        co_return status;
    }
    co_return std::unexpected(std::move(failure));
}

Task<Outcome<>> enable_balancer(Session& session, bool is_enabled) {
    if (is_enabled) CLI_CO_CHECK(co_await pause_balancer(session, false));
    co_return co_await set_balancer_flag(session, "moldau.balance.enable", is_enabled);
}

Task<Outcome<>> pause_balancer(Session& session, bool is_paused) {
    return set_balancer_flag(session, "moldau.balance.paused", is_paused);
}

Json& write_balancer_status(Json& json, const BalancerStatus& status) {
    json.begin_object().field("broker", status.broker.value()).field("state", status.state);
    json.field("reason", status.reason).key("actions").begin_array();
    for (const auto& [time, text] : status.actions)
        json.begin_object().field("time", time.value()).field("text", text).end_object();
    return json.end_array().end_object();
}

}  // namespace moldau::client
