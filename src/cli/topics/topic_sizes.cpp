#include <moldau/base/json.h>
#include <moldau/base/plural.h>
#include <moldau/client/admin/cluster_layout.h>
#include <moldau/client/admin/remote_logs.h>

#include "../commands.h"
#include "output/progress.h"
#include "output/table.h"
#include "topics/selection.h"

namespace moldau::cli {

using protocol::ErrorCode;
using runtime::Task;

namespace {

/// What a broker keeps of a partition in one of its log directories.
struct Replica {
    NodeId broker;
    std::string directory;
    std::int64_t bytes = 0;
    std::int64_t offset_lag = 0;
    bool is_future = false;  ///< a copy that is being made, to take the place of the one in another directory
};

using Replicas = std::map<TopicPartition, std::vector<Replica>>;

/// Adds what one broker keeps of `partitions`. Returns an exit code: a directory that has failed is reported.
Task<Outcome<ExitCode>> ask(const Context& context, NodeId broker, const TopicSizes& asked,
                            const TopicPartitionSet& partitions, Replicas& replicas) {
    const TopicPartitionSet* wanted = asked.filters.empty() ? nullptr : &partitions;
    CLI_CO_TRY(answer, co_await describe_log_directories(context.session, broker, wanted));
    ExitCode code = ExitCode::ok;
    for (const auto& directory : answer->results) {
        if (directory.error_code != ErrorCode::none) {
            const std::string what = fmt::format("log directory {} of broker {}", directory.log_dir, broker);
            code = first_failure(code, context.report(failure_of(directory.error_code, what)));
            continue;
        }
        for (const auto& topic : directory.topics) {
            for (const auto& partition : topic.partitions) {
                const TopicPartition name{topic.name.str(), partition.partition_index.value()};
                if (!partitions.contains(name)) continue;
                replicas[name].push_back({broker, directory.log_dir.str(), partition.partition_size,
                                          partition.offset_lag, partition.is_future_key});
            }
        }
    }
    co_return code;
}

Outcome<std::vector<NodeId>> brokers_to_ask(const Session& session, const TopicSizes& asked) {
    std::vector<NodeId> brokers;
    for (const std::int32_t id : asked.brokers) {
        if (!session.cluster().brokers.contains(NodeId(id)))
            return failed(FailureKind::not_found,
                          fmt::format("broker {} is not among the cluster's brokers; 'moldau cluster "
                                      "describe' shows them",
                                      id));
        brokers.emplace_back(id);
    }
    return brokers.empty() ? keys_of(session.cluster().brokers) : brokers;
}

struct TopicTotal {
    std::size_t partitions = 0;
    std::int64_t bytes = 0;
    std::optional<std::int64_t> remote_bytes{};  ///< of a tiered topic
    std::int64_t backlog_bytes = 0;
};

std::map<std::string, TopicTotal> totals_of(const Replicas& replicas, const RemoteOverview& remote) {
    std::map<std::string, TopicTotal> totals;
    for (const auto& [partition, kept] : replicas) {
        TopicTotal& total = totals[partition.topic];
        ++total.partitions;
        for (const Replica& replica : kept) total.bytes += replica.bytes;
        if (const RemoteReplica* leader = remote.leader_of(partition)) {
            total.remote_bytes = total.remote_bytes.value_or(0) + leader->remote_bytes;
            total.backlog_bytes += leader->backlog_bytes;
        }
    }
    return totals;
}

/// The largest come first in each table.
std::string tables_of(const Replicas& replicas, const RemoteOverview& remote) {
    std::vector<std::pair<const TopicPartition*, const Replica*>> by_size;
    for (const auto& [partition, kept] : replicas)
        for (const Replica& replica : kept) by_size.emplace_back(&partition, &replica);
    std::ranges::sort(by_size, {}, [](const auto& each) {
        return std::tuple(-each.second->bytes, *each.first, each.second->broker);
    });
    Table partitions(
        {{"TOPIC"}, {"PARTITION", Align::right}, {"BROKER", Align::right}, {"SIZE", Align::right}, {"DIRECTORY"}});
    for (const auto& [partition, replica] : by_size)
        partitions.add({partition->topic, std::to_string(partition->partition), fmt::format("{}", replica->broker),
                        size_text(replica->bytes), replica->directory});
    const std::map<std::string, TopicTotal> by_name = totals_of(replicas, remote);
    std::vector<std::pair<std::string, TopicTotal>> totals(by_name.begin(), by_name.end());
    std::ranges::sort(totals, {}, [](const auto& each) { return std::pair(-each.second.bytes, each.first); });
    Table topics({{"TOPIC"}, {"PARTITIONS", Align::right}, {"SIZE", Align::right}});
    for (const auto& [name, total] : totals)
        topics.add({name, std::to_string(total.partitions), size_text(total.bytes)});
    std::ranges::sort(totals, {},
                      [](const auto& each) { return std::pair(-each.second.remote_bytes.value_or(0), each.first); });
    Table tiered({{"TIERED TOPIC"}, {"REMOTE SIZE", Align::right}, {"TO COPY", Align::right}});
    for (const auto& [name, total] : totals)
        if (total.remote_bytes) tiered.add({name, size_text(*total.remote_bytes), size_text(total.backlog_bytes)});
    return partitions.text() + "\n" + topics.text() + (tiered.empty() ? "" : "\n" + tiered.text());
}

std::string json_of(const Replicas& replicas, const RemoteOverview& remote) {
    Json json;
    json.begin_array();
    auto at = replicas.begin();
    for (const auto& [name, total] : totals_of(replicas, remote)) {
        json.begin_object().field("topic", name).field("bytes", total.bytes);
        if (total.remote_bytes)
            json.field("remote_bytes", *total.remote_bytes).field("backlog_bytes", total.backlog_bytes);
        json.key("partitions").begin_array();
        for (; at != replicas.end() && at->first.topic == name; ++at) {
            json.begin_object().field("partition", at->first.partition);
            if (const RemoteReplica* leader = remote.leader_of(at->first))
                json.field("remote_bytes", leader->remote_bytes).field("backlog_bytes", leader->backlog_bytes);
            json.key("replicas").begin_array();
            for (const Replica& replica : at->second)
                json.begin_object()
                    .field("broker", replica.broker.value())
                    .field("bytes", replica.bytes)
                    .field("directory", replica.directory)
                    .field("offset_lag", replica.offset_lag)
                    .field("future", replica.is_future)
                    .end_object();
            json.end_array().end_object();
        }
        json.end_array().end_object();
    }
    return json.end_array().take() + "\n";
}

}  // namespace

CommandTask run_command(const Context& context, const TopicSizes& asked) {
    const InternalTopics internal = asked.exclude_internal ? InternalTopics::excluded : InternalTopics::included;
    CLI_CO_TRY(partitions, co_await find_partitions(context.session, asked.filters, internal));
    CLI_CO_TRY(brokers, brokers_to_ask(context.session, asked));
    ExitCode code = ExitCode::ok;
    Replicas replicas;
    for (const NodeId broker : brokers) {
        const auto done = co_await ask(context, broker, asked, partitions, replicas);
        code = first_failure(code, context.exit_code(done));
    }
    const auto is_unknown = [&replicas](const TopicPartition& each) { return !replicas.contains(each); };
    if (const auto unknown = std::ranges::count_if(partitions, is_unknown); unknown > 0 && asked.brokers.empty())
        context.note("moldau: the sizes do not include {}, because no broker with a replica has reported",
                     counted(unknown, "partition"));
    if (partitions.empty()) context.note("moldau: there are no topics");
    const RemoteOverview remote = co_await fetch_remote_logs(context.session);
    if (context.json() || !replicas.empty())
        context.print(context.json() ? json_of(replicas, remote) : tables_of(replicas, remote));
    co_return code;
}

}  // namespace moldau::cli
