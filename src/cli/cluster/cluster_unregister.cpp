#include <algorithm>

#include <moldau/base/json.h>
#include <moldau/client/admin/all_topics.h>
#include <moldau/client/admin/brokers.h>

#include "../commands.h"

namespace moldau::cli {

namespace {

/// Returns how many partitions count on a broker.
runtime::Task<Outcome<std::size_t>> count_replicas(Session& session, NodeId broker) {
    CLI_CO_CHECK(co_await refresh_all_topics(session));
    std::size_t count = 0;
    for (const auto& [name, topic] : session.cluster().topics)
        for (const auto& [index, partition] : topic.partitions)
            count += std::ranges::count(partition.replicas, broker) > 0 ? 1 : 0;
    co_return count;
}

}  // namespace

CommandTask run_command(const Context& context, const UnregisterBroker& asked) {
    // Only a broker is sure to know which brokers run.
    CLI_CO_CHECK(require_broker(context.session));
    // A running broker would be left out of the cluster until its next start.
    CLI_CO_TRY(brokers, co_await fetch_brokers(context.session));
    const auto registered = brokers.by_id.find(asked.broker);
    if (registered != brokers.by_id.end() && !registered->second.is_fenced)
        co_return context.report(
            {FailureKind::other, fmt::format("broker {} is running; stop it first", asked.broker)});
    CLI_CO_CHECK(co_await unregister_broker(context.session, asked.broker));
    Json json;
    json.begin_object().field("broker", asked.broker.value()).field("unregistered", true).end_object();
    const std::string text = context.is_kafka_tool() ? fmt::format("Broker {} is no longer registered.\n", asked.broker)
                                                     : fmt::format("Unregistered broker {}.\n", asked.broker);
    context.print(context.json() ? json.take() + "\n" : text);
    const auto left = co_await count_replicas(context.session, asked.broker);
    if (!left) context.note("moldau: could not check whether replicas are left on it: {}", left.error().message);
    if (left && *left > 0)
        context.note(
            "moldau: partitions that still have a replica on broker {0}: {1}; move these replicas to others with "
            "'moldau cluster decommission {0}'",
            asked.broker, *left);
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
