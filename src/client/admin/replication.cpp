#include <algorithm>

#include <moldau/base/number.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/replication.h>
#include <moldau/client/admin/standing.h>
#include <moldau/metadata/replication_defaults.h>
#include <moldau/protocol/messages/api_versions.h>
#include <moldau/protocol/messages/list_partition_reassignments.h>
#include <moldau/runtime/all.h>

namespace moldau::client {

using protocol::ErrorCode;
using protocol::Text;
using runtime::Task;

namespace {

Task<Outcome<>> fetch_min_insync_replicas(Session& session, std::vector<std::string> topics,
                                          ReplicationTargets& targets) {
    const auto request = configs_request(ConfigEntity::Kind::topic, topics, {metadata::min_in_sync_key});
    if (topics.empty()) co_return Outcome<>();
    CLI_CO_TRY(answer, co_await session.call(request));
    for (const auto& result : answer->results) {
        const std::string topic = result.resource_name.str();
        if (result.error_code == ErrorCode::unknown_topic_or_partition) continue;  // deleted since it was listed
        CLI_CO_CHECK(check_error(result.error_code, fmt::format("topic '{}'", topic), result.error_message));
        for (const auto& config : result.configs)
            if (config.name == metadata::min_in_sync_key && config.value)
                targets.min_insync_replicas[topic] = parse_number<std::int32_t>(config.value->view()).value_or(1);
    }
    co_return Outcome<>();
}

/// Does without them if there is no answer. Only the active controller knows reassignments, and partitions must be
/// shown while there is none.
Task<void> fetch_adding_replicas(Session& session, ReplicationTargets& targets) {
    if (!session.offers(protocol::ListPartitionReassignmentsRequest::api_key)) co_return;
    const protocol::ListPartitionReassignmentsRequest request;
    const auto patience = std::min<runtime::Duration>(session.timeout(), std::chrono::seconds(3));
    const auto answer = co_await session.call(request, {.timeout = patience});
    if (!answer) co_return;
    for (const auto& topic : (*answer)->topics)
        for (const auto& partition : topic.partitions)
            targets.adding_replicas[{topic.name.str(), partition.partition_index.value()}] =
                partition.adding_replicas.size();
}

Task<bool> add_if_silent(std::unique_ptr<Session> probe, NodeId broker, ReplicationTargets& targets) {
    const protocol::ApiVersionsRequest request;
    const auto answer = co_await probe->call(request, {.max_version = 0});
    if (!answer) targets.silent_brokers.insert(broker);
    co_return answer.has_value();
}

Task<void> find_silent_brokers(Session& session, ReplicationTargets& targets) {
    const Outcome<Standing> standing = co_await fetch_standing(session);
    if (!standing || !standing->lacks_controller) co_return;
    const auto timeout = std::min<runtime::Duration>(session.timeout(), std::chrono::seconds(2));
    std::vector<Task<bool>> probes;
    for (const auto& [id, broker] : session.cluster().brokers)
        probes.push_back(add_if_silent(session.another({{broker.endpoint}, timeout}), id, targets));
    co_await runtime::all(session.shard(), std::move(probes));
}

bool lacks_replicas(const Session& session, const std::vector<std::string>& topics) {
    for (const std::string& name : topics) {
        const TopicInfo* topic = session.topic(name);
        if (topic == nullptr) continue;
        for (const auto& [index, partition] : topic->partitions)
            if (partition.isr.size() < partition.replicas.size()) return true;
    }
    return false;
}

}  // namespace

Task<Outcome<ReplicationTargets>> fetch_replication_targets(Session& session, std::vector<std::string> topics) {
    ReplicationTargets targets;
    co_await find_silent_brokers(session, targets);
    if (lacks_replicas(session, topics)) co_await fetch_adding_replicas(session, targets);
    CLI_CO_CHECK(co_await fetch_min_insync_replicas(session, std::move(topics), targets));
    co_return targets;
}

Task<ReplicationTargets> fetch_move_targets(Session& session) {
    ReplicationTargets targets;
    co_await find_silent_brokers(session, targets);
    if (lacks_replicas(session, keys_of(session.cluster().topics))) co_await fetch_adding_replicas(session, targets);
    co_return targets;
}

std::string_view ReplicationState::name() const {
    if (is_unavailable) return "offline";
    // A topic with fewer replicas than min.insync.replicas accepts records while all of them are in sync.
    if (!is_under_replicated) return "ok";
    return is_under_min_isr ? "under-min-isr" : "under-replicated";
}

ReplicationState replication_state(const ClusterInfo& cluster, const ReplicationTargets& targets,
                                   const TopicPartition& name, const PartitionInfo& partition) {
    const auto wanted = static_cast<std::size_t>(value_at(targets.min_insync_replicas, name.topic).value_or(1));
    const std::size_t added = value_at(targets.adding_replicas, name).value_or(0);
    const bool has_files = std::ranges::count(partition.offline, partition.leader) == 0;
    const auto is_silent = [&targets](NodeId broker) { return targets.silent_brokers.contains(broker); };
    const std::size_t in_sync =
        partition.isr.size() - static_cast<std::size_t>(std::ranges::count_if(partition.isr, is_silent));
    return {.is_unavailable = !cluster.brokers.contains(partition.leader) || is_silent(partition.leader) || !has_files,
            .is_under_replicated = in_sync + added < partition.replicas.size(),
            .is_under_min_isr = partition.leader == no_node || in_sync < wanted,
            .is_at_min_isr = in_sync == wanted};
}

}  // namespace moldau::client
