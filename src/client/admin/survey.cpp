#include <algorithm>

#include <moldau/base/number.h>
#include <moldau/base/plural.h>
#include <moldau/client/admin/all_topics.h>
#include <moldau/client/admin/certificates.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/mirror_problems.h>
#include <moldau/client/admin/remote_logs.h>
#include <moldau/client/admin/saved_tails.h>
#include <moldau/client/admin/standing.h>
#include <moldau/client/admin/survey.h>
#include <moldau/client/admin/tables.h>
#include <moldau/client/features.h>
#include <moldau/config/config_def.h>
#include <moldau/config/quorum_settings.h>
#include <moldau/config/resource_type.h>
#include <moldau/metadata/enforced_settings.h>
#include <moldau/protocol/messages/describe_balance.h>
#include <moldau/protocol/messages/describe_mirrors.h>
#include <moldau/runtime/all.h>

namespace moldau::client {

using runtime::Task;

namespace {

/// For nodes whose machine may be gone.
constexpr runtime::Duration probe_timeout = std::chrono::seconds(5);
/// Longer than the window over which a throttle measures its rate.
constexpr runtime::Duration move_watch_time = std::chrono::seconds(15);
/// Transactions that have just written are left out, which spares the coordinators most of the questions.
constexpr std::int64_t min_transaction_idle_ms = 1000;

std::unique_ptr<Session> probe_session(const Session& origin, std::vector<runtime::Endpoint> endpoints) {
    return origin.another({std::move(endpoints), std::min(origin.timeout(), probe_timeout)});
}

std::vector<runtime::Endpoint> active_endpoints(const RegisteredBrokers& brokers) {
    std::vector<runtime::Endpoint> endpoints;
    for (const auto& [id, broker] : brokers.by_id)
        if (!broker.is_fenced) endpoints.push_back(broker.endpoint);
    return endpoints;
}

/// Returns the findings of a check. If it has failed, notes that and returns none.
template <class Findings>
Findings findings_of(Outcome<Findings> checked, const std::string& subject, ClusterState& state) {
    if (!checked) state.failed_checks[subject] = checked.error().message;
    return std::move(checked).value_or(Findings());
}

/// Counts the controllers in the configuration of `node`. Fails if the session leads to another node.
Task<Outcome<>> count_configured_controllers(Session& session, NodeId node, ClusterState& state) {
    const auto request =
        configs_request(ConfigEntity::Kind::broker, {fmt::to_string(node)}, {"controller.quorum.bootstrap.servers"});
    CLI_CO_TRY(answer, co_await session.call(request));
    for (const auto& result : answer->results) {
        if (result.error_code == protocol::ErrorCode::invalid_request)
            co_return failed(FailureKind::other, "another node responds there");
        if (result.configs.empty() || !result.configs.front().value) continue;
        if (const auto servers = metadata::parse_bootstrap_servers(result.configs.front().value->view(), ""))
            state.configured_controllers = std::max(state.configured_controllers, servers->size());
    }
    co_return Outcome<>();
}

/// Returns whether the broker responds at its advertised address.
Task<bool> probe_broker(std::unique_ptr<Session> session, NodeId broker, ClusterState& state) {
    if (const Outcome<> reached = co_await count_configured_controllers(*session, broker, state); !reached) {
        // Advice about --bootstrap follows the semicolon, and does not apply here.
        const std::string& message = reached.error().message;
        state.unreachable[broker] = message.substr(0, message.find(';'));
        co_return false;
    }
    co_await add_standing(*session, state);
    co_await add_tail_problems(*session, broker, state);
    co_await add_certificate_problems(*session, broker, state);
    const auto disks = co_await fetch_unusable_disks(*session, broker);
    state.unusable_disks.append_range(findings_of(disks, fmt::format("the disks of broker {}", broker), state));
    co_return true;
}

/// Returns whether all active brokers respond.
Task<bool> probe_brokers(Session& session, ClusterState& state) {
    std::vector<Task<bool>> probes;
    for (const auto& [id, broker] : state.brokers.by_id)
        if (!broker.is_fenced) probes.push_back(probe_broker(probe_session(session, {broker.endpoint}), id, state));
    const std::vector<bool> reached = co_await runtime::all(session.shard(), std::move(probes));
    std::ranges::sort(state.unusable_disks, {}, &UnusableDisk::broker);
    co_return std::ranges::count(reached, false) == 0;
}

/// Returns whether the session leads to a quorum that shares no voter with `ours`.
Task<bool> has_other_quorum(std::unique_ptr<Session> session, const Quorum& ours) {
    const Outcome<Quorum> theirs = co_await fetch_quorum(*session);
    if (!theirs) co_return false;
    co_return std::ranges::none_of(theirs->replicas, [&ours](const QuorumReplica& replica) {
        const QuorumReplica* own = ours.find(replica.node);
        return replica.is_voter() && own != nullptr && own->is_voter() && own->directory_id == replica.directory_id;
    });
}

Task<void> compare_quorums(Session& session, std::vector<runtime::Endpoint> addresses, ClusterState& state) {
    if (!state.quorum || addresses.size() < 2) co_return;
    std::vector<Task<bool>> probes;
    probes.reserve(addresses.size());
    for (const runtime::Endpoint& address : addresses)
        probes.push_back(has_other_quorum(probe_session(session, {address}), *state.quorum));
    const std::vector<bool> differs = co_await runtime::all(session.shard(), std::move(probes));
    for (std::size_t i = 0; i < addresses.size(); ++i)
        if (differs[i]) state.other_clusters.push_back(addresses[i]);
}

Task<Outcome<std::vector<OpenTransaction>>> find_hanging_transactions(Session& session) {
    CLI_CO_CHECK(co_await session.refresh(std::nullopt));
    TopicPartitionSet partitions;
    for (const auto& [topic, info] : session.cluster().topics) {
        for (const auto& [index, partition] : info.partitions) {
            const TopicPartition name{topic, index};
            if (!replication_state(session.cluster(), {}, name, partition).is_unavailable) {
                partitions.insert(name);
            } else if (topic == "__transaction_state") {
                co_return std::vector<OpenTransaction>();  // all transactions of that coordinator would seem to hang
            }
        }
    }
    TransactionClient client(session, [](const std::string&) {});
    CLI_CO_TRY(producers, co_await describe_open_transactions(session, partitions, client.outage()));
    auto open = old_transactions(producers, session.shard().clock().wall_time(), min_transaction_idle_ms);
    if (open.empty()) co_return open;
    std::vector<ProducerId> owners;
    owners.reserve(open.size());
    for (const OpenTransaction& each : open) owners.push_back(each.producer.id);
    CLI_CO_TRY(known, co_await client.find(std::move(owners)));
    auto hanging = hanging_among(std::move(open), known);
    // A transaction may have ended before its coordinator was asked, so the partitions are asked again.
    partitions.clear();
    for (const OpenTransaction& each : hanging) partitions.insert(each.partition);
    CLI_CO_TRY(later, co_await describe_open_transactions(session, partitions, client.outage()));
    std::erase_if(hanging, [&later](const OpenTransaction& each) {
        return std::ranges::count(later[each.partition], each.producer.transaction_start,
                                  &PartitionProducer::transaction_start) == 0;
    });
    co_return hanging;
}

/// Requires: all active brokers respond.
Task<void> survey_moves_and_transactions(const Session& origin, ClusterState& state) {
    const auto session = probe_session(origin, active_endpoints(state.brokers));
    if (!state.targets.adding_replicas.empty()) {
        auto moves = co_await find_stuck_moves(*session, std::min(origin.timeout(), move_watch_time));
        state.stuck_moves = findings_of(std::move(moves), "the moves", state);
    }
    auto hanging = co_await find_hanging_transactions(*session);
    state.hanging_transactions = findings_of(std::move(hanging), "the transactions", state);
}

void add_unfinished_restore(const MirrorOverview& mirrors, std::vector<Problem>& problems) {
    const auto is_adopting = [](const auto& each) { return each.second.state == metadata::MirrorState::adopting; };
    if (const auto topic = std::ranges::find_if(mirrors.topics, is_adopting); topic != mirrors.topics.end())
        problems.push_back(
            {.kind = "remote-restoring",
             .message = fmt::format("The restore of {}, such as '{}', is not finished. Nobody can use a topic until "
                                    "its restore has finished.",
                                    counted(std::ranges::count_if(mirrors.topics, is_adopting), "topic"), topic->first),
             .remedy = "Unless it still runs, repeat 'moldau remote restore'."});
}

Task<void> survey_mirrors(const Session& origin, ClusterState& state) {
    const auto session = probe_session(origin, active_endpoints(state.brokers));
    if (!co_await session->open()) co_return;
    if (!session->offers(protocol::DescribeMirrorsRequest::api_key)) co_return;
    const Outcome<MirrorOverview> mirrors = co_await fetch_mirrors(*session);
    if (mirrors) {
        state.remote_problems = find_remote_problems(co_await fetch_remote_logs(*session));
        add_unfinished_restore(*mirrors, state.remote_problems);
        state.mirror_problems = find_mirror_problems(*mirrors);
        // The transactions in a copy have their coordinators at the source.
        std::erase_if(state.hanging_transactions, [&mirrors](const OpenTransaction& each) {
            const auto topic = mirrors->topics.find(each.partition.topic);
            return topic != mirrors->topics.end() && is_copy(topic->second.state);
        });
    } else {
        state.failed_checks["the mirrors"] = mirrors.error().message;
    }
}

Task<Outcome<std::set<NodeId>>> fetch_drained_brokers(Session& session) {
    const ConfigEntity all_brokers{ConfigEntity::Kind::broker, ""};
    const std::vector<std::string> keys{std::string(metadata::drained_brokers_key)};
    CLI_CO_TRY(entries, co_await fetch_configs(session, all_brokers, keys));
    std::set<NodeId> brokers;
    for (const ConfigEntry& entry : entries)
        for (const std::string& each : metadata::parse_list(entry.value.value_or("")))
            if (const auto id = parse_number<std::int32_t>(each)) brokers.emplace(*id);
    co_return brokers;
}

Task<void> survey_balancer(const Session& origin, ClusterState& state) {
    const auto session = probe_session(origin, active_endpoints(state.brokers));
    if (!co_await session->open()) co_return;
    if (!session->offers(protocol::DescribeBalanceRequest::api_key)) co_return;
    state.balancer = co_await fetch_balancer_status(*session);
}

Task<void> survey_tables(const Session& origin, ClusterState& state) {
    const auto session = probe_session(origin, active_endpoints(state.brokers));
    Outcome<std::vector<TableStatus>> tables;
    if (const Outcome<> known = co_await session->refresh(std::nullopt); known) {
        tables = co_await fetch_tables(*session);
    } else {
        tables = std::unexpected(known.error());
    }
    const std::vector<TableStatus> found = findings_of(std::move(tables), "the tables", state);
    state.table_problems = find_table_problems(found);
    state.table_notices = find_table_notices(found);
}

Task<Outcome<>> survey_topics(Session& session, ClusterState& state) {
    CLI_CO_CHECK(co_await session.refresh(std::nullopt));
    state.metadata = session.cluster();
    state.all_topics = co_await check_no_topic_is_hidden(session);
    Outcome<ReplicationTargets> targets = co_await fetch_replication_targets(session, keys_of(state.metadata.topics));
    if (!targets && targets.error().code == FailureKind::denied)
        targets.error().message += ". The health check needs DescribeConfigs on all topics";
    if (!targets) co_return std::unexpected(std::move(targets).error());
    state.targets = *std::move(targets);
    co_return Outcome<>();
}

}  // namespace

Task<Outcome<ClusterState>> survey_cluster(const Session& origin) {
    const auto session = origin.another();
    CLI_CO_CHECK(co_await session->open());
    ClusterState state;
    CLI_CO_TRY(brokers, co_await fetch_brokers(*session));
    state.brokers = std::move(brokers);
    CLI_CO_TRY(features, co_await fetch_features(*session));
    state.can_add_voters = features["kraft.version"].finalized > 0;
    const bool began_at_controller = session->is_at_controller();
    if (began_at_controller) {
        state.quorum = co_await fetch_quorum(*session);
        if (state.quorum) CLI_CO_CHECK(co_await count_configured_controllers(*session, state.quorum->leader, state));
        CLI_CO_CHECK(co_await session->prefer(active_endpoints(state.brokers)));
    }
    state.has_topics = !session->is_at_controller();
    if (state.has_topics) CLI_CO_CHECK(co_await survey_topics(*session, state));
    if (state.has_topics && session->offers(protocol::DescribeBalanceRequest::api_key))
        state.drained = co_await fetch_drained_brokers(*session);
    if (!began_at_controller) state.quorum = co_await fetch_quorum(*session);
    co_await compare_quorums(*session, origin.bootstrap(), state);
    const bool all_respond = co_await probe_brokers(*session, state);
    // Without a controller nobody fences a broker that has stopped, and it stays the leader of its partitions.
    if (!state.quorum && state.quorum.error().code != FailureKind::denied)
        for (const auto& [broker, error] : state.unreachable) state.metadata.brokers.erase(broker);
    if (all_respond && state.quorum && !state.metadata.brokers.empty())
        co_await survey_moves_and_transactions(origin, state);
    if (all_respond && state.has_topics) co_await survey_mirrors(origin, state);
    if (all_respond && state.has_topics) co_await survey_balancer(origin, state);
    if (all_respond && state.has_topics && !state.metadata.brokers.empty()) co_await survey_tables(origin, state);
    co_return state;
}

}  // namespace moldau::client
