#include "cluster/standing_watch.h"

#include <moldau/client/admin/standing.h>
#include <moldau/protocol/messages/describe_standing.h>

namespace moldau::cli {

runtime::Task<void> StandingWatch::start(const Command& command) {
    if (!context_.session.offers(protocol::DescribeStandingRequest::api_key)) co_return;
    const Outcome<Standing> fetched = co_await fetch_standing(context_.session);
    const Standing standing = fetched.value_or(Standing());
    const bool is_consume = std::holds_alternative<Consume>(command);
    const bool is_for_people = context_.world.terminal.error_is_terminal() || (!context_.json() && !is_consume);
    if (!standing.cluster_name.empty() && is_for_people && !context_.is_kafka_tool())
        context_.note("Cluster: {}", standing.cluster_name);
    // These may run for days, so they are watched only at first.
    const bool moves_records =
        is_consume || std::holds_alternative<Produce>(command) || std::holds_alternative<Perf>(command);
    if (standing.lacks_controller) {
        report_lost_quorum();
    } else {
        runtime::Shard& shard = context_.world.shard;
        runtime::spawn(
            shard, watch(moves_records ? shard.now() + std::chrono::seconds(10) : runtime::never, running_.enter()));
    }
}

runtime::Task<void> StandingWatch::stop(ExitCode code) {
    if (code != ExitCode::ok && has_ended_early_) {
        session_ = context_.session.another({context_.session.bootstrap(), std::chrono::seconds(1)});
        const Outcome<Standing> standing = co_await fetch_standing(*session_);
        if (standing && standing->lacks_controller) report_lost_quorum();
    }
    is_stopping_ = true;
    stopping_.notify_all();
    session_->close();
    co_await running_.close();
}

runtime::Task<void> StandingWatch::watch(runtime::TimePoint end, [[maybe_unused]] runtime::Gate::Hold hold) {
    while (!is_stopping_) {
        if (context_.world.shard.now() >= end) {
            session_->close();
            has_ended_early_ = true;
            break;
        }
        co_await stopping_.wait(runtime::after(context_.world.shard.now(), std::chrono::milliseconds(500)));
        if (is_stopping_) continue;
        const Outcome<Standing> standing = co_await fetch_standing(*session_);
        if (!standing || !standing->lacks_controller) continue;
        report_lost_quorum();
        break;
    }
}

void StandingWatch::report_lost_quorum() const {
    context_.note("moldau: {} 'moldau cluster health' shows more.", no_quorum_text);
}

}  // namespace moldau::cli
