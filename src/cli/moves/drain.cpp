// `moldau cluster drain`.

#include <algorithm>

#include <moldau/base/json.h>
#include <moldau/base/plural.h>
#include <moldau/client/admin/all_topics.h>
#include <moldau/client/admin/brokers.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/move_requests.h>
#include <moldau/metadata/enforced_settings.h>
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
    co_return check_results(answer->responses, "the drain");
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

/// Requires: `names` is not empty.
std::string first_and_count(const TopicPartitionSet& names) {
    return to_text(*names.begin()) + (names.size() > 1 ? fmt::format(" and {} more", names.size() - 1) : "");
}

}  // namespace

MoveTask run_move_command(const Context& context, const ClusterDrain& asked) {
    Session& session = context.session;
    CLI_CO_TRY(brokers, co_await fetch_brokers(session));
    if (!asked.is_undone && !brokers.by_id.contains(asked.broker))
        co_return failed(FailureKind::not_found,
                         fmt::format("there is no broker {}; 'moldau cluster describe' shows them", asked.broker));
    CLI_CO_CHECK(co_await refresh_all_topics(session));
    CLI_CO_CHECK(co_await mark_drained(session, asked));
    CLI_CO_TRY(left, co_await shift_leaders(session, asked));
    // A stopped broker leads nothing, but its partitions may have found no other leader.
    const TopicPartitionSet offline = partitions_where(session.cluster(), [&](const PartitionInfo& each) {
        return !session.cluster().brokers.contains(each.leader) && std::ranges::contains(each.replicas, asked.broker);
    });
    if (!asked.is_undone) left.insert(offline.begin(), offline.end());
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
    if (!offline.empty())
        co_return failed(FailureKind::other,
                         fmt::format("it has a replica of {}, which no broker leads; see 'moldau cluster health'",
                                     first_and_count(offline)));
    co_return failed(
        FailureKind::other,
        fmt::format("it still leads {}, because every other replica is out of sync or drained, or the next leader's "
                    "broker has a new address; 'moldau partition move' gives a partition other replicas",
                    first_and_count(left)));
}

}  // namespace moldau::cli
