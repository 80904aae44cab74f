// `moldau balancer`.

#include <moldau/base/utc.h>
#include <moldau/client/admin/balancer.h>

#include "moves/commands.h"
#include "moves/mover.h"
#include "output/table.h"

namespace moldau::cli {
namespace {

MoveTask show_balancer(const Context& context) {
    CLI_CO_TRY(status, co_await fetch_balancer_status(context.session));
    Table table({{"TIME"}, {"ACTION"}});
    for (const auto& [time, text] : status.actions) table.add({utc(time), text});
    std::string text = fmt::format("State:   {}\n", status.state);
    if (!status.reason.empty()) text += fmt::format("Reason:  {}\n", visible(status.reason));
    text += fmt::format("Broker:  {}\n{}", status.broker, table.empty() ? "" : "\n" + table.text());
    Json json;
    context.print(context.json() ? write_balancer_status(json, status).take() + "\n" : text);
    co_return Outcome<>();
}

}  // namespace

MoveTask run_move_command(const Context& context, BalancerVerb verb) {
    if (verb == BalancerVerb::status) co_return co_await show_balancer(context);
    const bool stops = verb == BalancerVerb::disable || verb == BalancerVerb::pause;
    const bool is_about_pause = verb == BalancerVerb::pause || verb == BalancerVerb::resume;
    if (is_about_pause)
        CLI_CO_CHECK(co_await pause_balancer(context.session, stops));
    else
        CLI_CO_CHECK(co_await enable_balancer(context.session, !stops));
    Json json;
    json.begin_object().field(is_about_pause ? "paused" : "enabled", is_about_pause == stops).end_object();
    if (context.json()) context.print(json.take() + "\n");
    print_result(context,
                 stops ? "The balancer starts no more moves. 'moldau partition moves' shows those that still run."
                       : "Done. 'moldau balancer status' shows what the balancer does.");
    co_return Outcome<>();
}

}  // namespace moldau::cli
