#include "kafka_tools/replica_directories.h"

#include <ranges>

#include <moldau/client/admin/cluster_layout.h>
#include <moldau/config/directory_path.h>
#include <moldau/protocol/messages/alter_replica_log_dirs.h>

#include "kafka_tools/kafka_text.h"
#include "kafka_tools/waiting.h"

namespace moldau::cli {
namespace {

/// Asks one broker for its moves. Removes those that have started from `pending`.
ToolTask request_directory_moves(const Context& context, NodeId broker, ReplicaDirectories& pending) {
    std::map<std::string, std::map<std::string, std::vector<PartitionIndex>>> by_path;
    for (const auto& [replica, path] : pending)
        if (replica.broker == broker) by_path[path][replica.name.topic].emplace_back(replica.name.partition);
    protocol::AlterReplicaLogDirsRequest request;
    for (const auto& [path, topics] : by_path) {
        request.dirs.emplace_back().path = protocol::Text::borrow(path);
        for (const auto& [topic, partitions] : topics) {
            auto& entry = request.dirs.back().topics.emplace_back();
            entry.name = protocol::Text::borrow(topic);
            entry.partitions = partitions;
        }
    }
    CLI_CO_TRY(answer, co_await context.session.call(request, {.node = broker}));
    ReplicaDirectories started;
    for (const auto& topic : answer->results) {
        for (const auto& each : topic.partitions) {
            if (each.error_code == protocol::ErrorCode::replica_not_available) continue;
            const BrokerReplica replica{broker, {topic.topic_name.str(), each.partition_index.value()}};
            CLI_CO_CHECK(check_error(
                each.error_code, fmt::format("the log directory of {} on broker {}", to_text(replica.name), broker)));
            started.insert(pending.extract(replica));
        }
    }
    for (const auto& [replica, path] : started)
        context.print(fmt::format("Successfully started moving log directory to {} for replica {} with broker {} \n",
                                  path, kafka_name_of(replica.name), broker));
    co_return Outcome<>();
}

}  // namespace

runtime::Task<Outcome<DirectoryStates>> fetch_directory_states(Session& session, std::vector<BrokerReplica> replicas) {
    DirectoryStates states;
    std::map<NodeId, TopicPartitionSet> by_broker;
    for (const BrokerReplica& replica : replicas) {
        states[replica];
        if (session.cluster().brokers.contains(replica.broker)) by_broker[replica.broker].insert(replica.name);
    }
    for (const auto& [broker, names] : by_broker) {
        CLI_CO_TRY(answer, co_await describe_log_directories(session, broker, &names));
        for (const auto& directory : answer->results) {
            for (const auto& topic : directory.topics) {
                for (const auto& each : topic.partitions) {
                    const auto state = states.find({broker, {topic.name.str(), each.partition_index.value()}});
                    if (state == states.end()) continue;
                    (each.is_future_key ? state->second.future : state->second.current) = directory.log_dir.str();
                }
            }
        }
    }
    co_return states;
}

runtime::Task<Outcome<DirectoryStates>> fetch_directory_states(Session& session, const ReplicaDirectories& targets) {
    return fetch_directory_states(session, keys_of(targets));
}

ToolTask start_tool_directory_moves(const Context& context, ReplicaDirectories targets, runtime::Duration timeout) {
    runtime::Shard& shard = context.world.shard;
    const runtime::TimePoint deadline = runtime::after(shard.now(), timeout);
    while (true) {
        std::set<NodeId> brokers;
        for (const auto& [replica, path] : targets) brokers.insert(replica.broker);
        for (const NodeId broker : brokers) CLI_CO_CHECK(co_await request_directory_moves(context, broker, targets));
        if (targets.empty()) co_return Outcome<>();
        const BrokerReplica& first = targets.begin()->first;
        if (shard.now() >= deadline)
            co_return failed(FailureKind::timed_out,
                             fmt::format("broker {} has no replica of {} yet, so its log directory was not set; raise "
                                         "--timeout to wait longer",
                                         first.broker, to_text(first.name)));
        co_await pause_before_retry(context.session);
    }
}

std::string directory_status_text(const BrokerReplica& replica, const DirectoryState& state,
                                  const std::string& target) {
    const std::string name = kafka_name_of(replica.name);
    if (state.current.empty())
        return fmt::format(
            "Partition {} is not found in any live log dir on broker {}. There is likely an offline log directory on "
            "the broker.",
            name, replica.broker);
    if (metadata::is_same_directory(state.future.empty() ? state.current : state.future, target))
        return fmt::format("Reassignment of replica {}-{} {}.", name, replica.broker,
                           state.future.empty() ? "completed successfully" : "is still in progress");
    if (state.future.empty())
        return fmt::format("Partition {} on broker {} is not being moved from log dir {} to {}.", name, replica.broker,
                           state.current, target);
    return fmt::format("Partition {} on broker {} is being moved to log dir {} instead of {}.", name, replica.broker,
                       state.future, target);
}

}  // namespace moldau::cli
