// `moldau cluster drain`.

#include <algorithm>

#include <moldau/base/json.h>
#include <moldau/base/plural.h>
#include <moldau/client/admin/brokers.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/move_requests.h>
#include <moldau/metadata/enforced_settings.h>
#include <moldau/protocol/messages/describe_balance.h>
#include <moldau/protocol/messages/incremental_alter_configs.h>

#include "moves/commands.h"

namespace moldau::cli {
namespace {

constexpr runtime::Duration drain_poll_interval = std::chrono::milliseconds(100);

/// Changes one element of the list, because commands for other brokers may run at the same time.
MoveTask mark_drained(Session& session, const ClusterDrain& asked) {
    constexpr std::int8_t append = 2;
    constexpr std::int8_t subtract = 3;
    protocol::IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = static_cast<std::int8_t>(ConfigEntity::Kind::broker);
    auto& config = resource.configs.emplace_back();
    config.name = protocol::Text::borrow(metadata::drained_brokers_key);
    config.config_operation = asked.is_undone ? subtract : append;
    config.value = protocol::Text(fmt::to_string(asked.broker));
    CLI_CO_TRY(answer, co_await session.call(request));
    for (const auto& each : answer->responses)
        if (each.error_code != protocol::ErrorCode::none)
            co_return std::unexpected(failure_of(each.error_code, "the drain", each.error_message));
    co_return Outcome<>();
}

template <class Selects>
TopicPartitionSet partitions_where(const ClusterInfo& cluster, Selects selects) {
    TopicPartitionSet names;
    for (const auto& [topic, info] : cluster.topics)
        for (const auto& [index, partition] : info.partitions)
            if (selects(partition)) names.insert({topic, index});
    return names;
}

/// Returns the partitions whose leader could not be changed, once the metadata shows all other changes.
runtime::Task<Outcome<TopicPartitionSet>> shift_leaders(Session& session, const ClusterDrain& asked) {
    const auto is_misled = [&asked](const PartitionInfo& each) {
        if (!asked.is_undone) return each.leader == asked.broker;
        return each.leader != asked.broker && !each.replicas.empty() && each.replicas.front() == asked.broker;
    };
    CLI_CO_CHECK(co_await session.refresh(std::nullopt));
    TopicPartitionSet misled = partitions_where(session.cluster(), is_misled);
    CLI_CO_TRY(refusals, co_await elect_leaders(session, misled, Election::preferred));
    const auto is_refused = [&refusals](const TopicPartition& name) { return refusals.contains(name); };
    for (const auto deadline = session.deadline(); !misled.empty();) {
        co_await runtime::sleep_until(session.shard(), session.shard().now() + drain_poll_interval);
        CLI_CO_CHECK(co_await session.refresh(std::nullopt));
        misled = partitions_where(session.cluster(), is_misled);
        if (std::ranges::all_of(misled, is_refused) || session.shard().now() >= deadline) break;
    }
    co_return misled;
}

/// Asks the broker itself, because Metadata hides the topics that the user may not describe.
MoveTask check_hidden_leaders(Session& session, NodeId broker) {
    if (!session.cluster().brokers.contains(broker)) co_return Outcome<>();
    protocol::DescribeBalanceRequest request;
    request.include_traffic = true;
    CLI_CO_TRY(answer, co_await session.call(request, {.node = broker}));
    if (answer->error_code != protocol::ErrorCode::none)
        co_return std::unexpected(failure_of(answer->error_code, "the broker's partitions"));
    for (const auto& led : answer->traffic)
        if (!session.cluster().topics.contains(led.topic.str()))
            co_return failed(FailureKind::other,
                             "the broker still leads topics that you may not describe; repeat the command with "
                             "Describe on all topics");
    co_return Outcome<>();
}

}  // namespace

MoveTask run_move_command(const Context& context, const ClusterDrain& asked) {
    Session& session = context.session;
    CLI_CO_TRY(brokers, co_await fetch_brokers(session));
    if (!asked.is_undone && !brokers.by_id.contains(asked.broker))
        co_return failed(FailureKind::not_found,
                         fmt::format("there is no broker {}; 'moldau cluster describe' shows them", asked.broker));
    CLI_CO_CHECK(co_await mark_drained(session, asked));
    CLI_CO_TRY(left, co_await shift_leaders(session, asked));
    if (!asked.is_undone) CLI_CO_CHECK(co_await check_hidden_leaders(session, asked.broker));
    const std::size_t led = partitions_where(session.cluster(), [&asked](const PartitionInfo& each) {
                                return each.leader == asked.broker;
                            }).size();
    Json json;
    json.begin_object()
        .field("broker", asked.broker.value())
        .field("drained", !asked.is_undone && left.empty())
        .field("leaders", led);
    const std::string_view state = asked.is_undone ? "not drained" : left.empty() ? "drained" : "only partly drained";
    context.print(context.json()
                      ? json.end_object().take() + "\n"
                      : fmt::format("Broker {} is {}. Partitions that it leads: {}.\n", asked.broker, state, led));
    if (left.empty()) co_return Outcome<>();
    if (asked.is_undone) {
        context.note(
            "moldau: the broker does not lead {} yet, because it is not in sync or has a new address; run 'moldau "
            "partition elect' later to give the leadership back",
            counted(left.size(), "other partition"));
        co_return Outcome<>();
    }
    const std::string others = left.size() > 1 ? fmt::format(" and {} more", left.size() - 1) : "";
    co_return failed(
        FailureKind::other,
        fmt::format("it still leads {}{}, because every other replica is out of sync or drained, or the next leader's "
                    "broker has a new address; 'moldau partition move' gives a partition other replicas",
                    to_text(*left.begin()), others));
}

}  // namespace moldau::cli
