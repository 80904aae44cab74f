// Lists, describes, creates and deletes topics.

#include <moldau/client/admin/delete_records.h>
#include <moldau/client/admin/remote_logs.h>
#include <moldau/client/admin/replication.h>
#include <moldau/client/admin/retention.h>
#include <moldau/client/admin/tables.h>
#include <moldau/client/admin/topics.h>
#include <moldau/client/offsets.h>

#include "api/log_figures.h"
#include "api/routes.h"
#include "api/topic_health.h"
#include "responses.h"

namespace moldau::console {
namespace {

constexpr runtime::Duration topic_request_timeout = std::chrono::seconds(8);

struct LogFigures {
    client::PartitionOffsets starts;
    client::PartitionOffsets ends;
    std::optional<PartitionSizes> sizes;
    client::RemoteOverview remote;
    client::ReplicationTargets targets;
    std::vector<client::TableStatus> tables;
    std::optional<TopicHealth> health;  ///< absent if the user may not check it, or the check has failed

    std::optional<std::int64_t> records_of(const client::TopicPartition& partition) const {
        const auto start = value_at(starts, partition);
        const auto end = value_at(ends, partition);
        return start && end ? std::optional(std::max<std::int64_t>(*end - *start, 0)) : std::nullopt;
    }
    std::optional<std::int64_t> bytes_of(const client::TopicPartition& partition) const {
        return sizes ? value_at(*sizes, partition) : std::nullopt;
    }
    std::optional<std::int64_t> remote_bytes_of(const client::TopicPartition& partition) const {
        const client::RemoteReplica* leader = remote.leader_of(partition);
        return leader != nullptr ? std::optional(leader->remote_bytes) : std::nullopt;
    }
};

runtime::Task<client::Outcome<LogFigures>> read_logs(Call& call, std::optional<std::string> topic) {
    const bool wants_bytes = call.input.flag("with_bytes");
    MOLDAU_CO_CHECK(call.input.check());
    MOLDAU_CO_TRY(partitions, co_await fetch_partitions(call.session, topic));
    LogFigures logs;
    logs.starts = co_await read_offsets(call.session, partitions, client::earliest_offset);
    if (!logs.starts.empty()) logs.ends = co_await read_offsets(call.session, partitions, client::latest_offset);
    if (wants_bytes) logs.sizes = co_await read_sizes(call.session, partitions);
    const auto chosen = topic ? std::optional(std::vector{*topic}) : std::nullopt;
    if (wants_bytes) logs.remote = co_await client::fetch_remote_logs(call.session, chosen);
    logs.targets = co_await client::fetch_move_targets(call.session);
    if (!logs.sizes) co_return logs;
    auto tables = co_await client::fetch_tables(call.session, topic);
    if (!tables) co_return logs;
    logs.tables = std::move(*tables);
    if (const auto mirrors = co_await client::fetch_mirrors(call.session))
        logs.health.emplace(*mirrors, logs.remote, logs.tables);
    co_return logs;
}

void add_to(std::optional<double>& sum, std::optional<std::int64_t> amount) {
    if (amount) sum = sum.value_or(0) + static_cast<double>(*amount);
}

void write_topic_summary(Json& json, const client::ClusterInfo& cluster, const std::string& name,
                         const LogFigures& logs) {
    const client::TopicInfo& topic = cluster.topics.at(name);
    std::size_t replicas = 0;
    std::size_t offline = 0;
    std::size_t under_replicated = 0;
    std::optional<double> records;
    std::optional<double> bytes;
    std::optional<double> remote_bytes;
    for (const auto& [index, info] : topic.partitions) {
        const client::TopicPartition partition{name, index};
        const client::ReplicationState state = client::replication_state(cluster, logs.targets, partition, info);
        // The moves and the metadata are of different moments.
        const std::size_t added = value_at(logs.targets.adding_replicas, partition).value_or(0);
        const std::size_t factor = info.replicas.size() - (added < info.replicas.size() ? added : 0);
        replicas = replicas == 0 ? factor : std::min(replicas, factor);
        offline += state.is_unavailable ? 1 : 0;
        under_replicated += state.is_under_replicated && !state.is_unavailable ? 1 : 0;
        add_to(records, logs.records_of(partition));
        add_to(bytes, logs.bytes_of(partition));
        add_to(remote_bytes, logs.remote_bytes_of(partition));
    }
    json.field("name", name)
        .field("is_internal", is_internal(cluster, name))
        .field("partition_count", topic.partitions.size());
    json.field("replicas", replicas).field("offline", offline).field("under_replicated", under_replicated);
    json.field("is_checked", logs.health.has_value());
    json.field("is_read_only", logs.health && logs.health->is_read_only(name));
    json.key("problems").begin_array();
    if (logs.health)
        for (const client::Problem* problem : logs.health->problems_of(name))
            json.begin_object()
                .field("kind", problem->kind)
                .field("message", problem->message)
                .field("remedy", problem->remedy)
                .end_object();
    json.end_array();
    json.key("records").json(records ? fmt::to_string(*records) : "null");
    json.key("bytes").json(bytes ? fmt::to_string(*bytes) : "null");
    if (remote_bytes) json.key("remote_bytes").json(fmt::to_string(*remote_bytes));
}

}  // namespace

Reply get_topics(Call& call) {
    MOLDAU_CO_TRY(logs, co_await read_logs(call, std::nullopt));
    Json json;
    json.begin_object().field("has_bytes", logs.sizes.has_value()).key("topics").begin_array();
    for (const auto& [name, topic] : call.session.cluster().topics) {
        write_topic_summary(json.begin_object(), call.session.cluster(), name, logs);
        json.end_object();
    }
    co_return json_response(json.end_array().end_object());
}

Reply get_topic(Call& call) {
    const std::string name = call.input.text("name");
    const bool wants_retention = call.input.flag("with_retention");
    MOLDAU_CO_TRY(logs, co_await read_logs(call, name));
    std::map<std::string, std::string> retentions;
    if (wants_retention) retentions = co_await client::fetch_retentions(call.session, std::vector{name});
    const client::ClusterInfo& cluster = call.session.cluster();
    Json json;
    write_topic_summary(json.begin_object(), cluster, name, logs);
    if (retentions.contains(name)) json.field("retention", retentions[name]);
    json.field("id", cluster.topics.at(name).id.to_string()).field("has_bytes", logs.sizes.has_value());
    if (!logs.tables.empty()) write_table_status(json.key("table"), logs.tables.front());
    json.key("partitions").begin_array();
    for (const auto& [index, info] : cluster.topics.at(name).partitions) {
        const client::TopicPartition partition{name, index};
        json.begin_object().field("partition", index).field("leader", info.leader.value());
        json.array_field("replicas", info.replicas)
            .array_field("in_sync", info.isr)
            .field("state", client::replication_state(cluster, logs.targets, partition, info).name())
            .field("problem", logs.health ? logs.health->kind_of(partition) : std::nullopt)
            .field("start", offset_text(value_at(logs.starts, partition)))
            .field("end", offset_text(value_at(logs.ends, partition)))
            .field("records", logs.records_of(partition))
            .field("bytes", logs.bytes_of(partition));
        if (const auto remote_bytes = logs.remote_bytes_of(partition)) json.field("remote_bytes", *remote_bytes);
        json.end_object();
    }
    co_return json_response(json.end_array().end_object());
}

Reply create_topic(Call& call) {
    const std::string name = call.input.text("name");
    client::NewTopic topic{name};
    topic.partitions =
        static_cast<std::int32_t>(call.input.optional_integer("partitions", 1, Input::max_int32).value_or(-1));
    topic.replicas = static_cast<std::int16_t>(call.input.optional_integer("replicas", 1, 32767).value_or(-1));
    for (Input& setting : call.input.objects("configs"))
        topic.configs.push_back({setting.text("key"), setting.optional_text("value").value_or("")});
    MOLDAU_CO_CHECK(call.input.check());
    MOLDAU_CO_TRY(results,
                  co_await client::create_topics(call.session, std::vector{topic}, {.timeout = topic_request_timeout}));
    for (const client::TopicResult& result : results)
        if (!result.is_done()) co_return std::unexpected(result.failure());
    co_await client::wait_until_known(call.session, std::vector{name});
    co_return done_response();
}

Reply grow_topic(Call& call) {
    const std::string name = call.input.text("name");
    const std::int32_t count = call.input.index("partitions");
    MOLDAU_CO_CHECK(call.input.check());
    MOLDAU_CO_CHECK(co_await client::add_partitions(call.session, name, count, false));
    co_return done_response();
}

Reply empty_topic(Call& call) {
    const std::string name = call.input.text("name");
    MOLDAU_CO_CHECK(call.input.check());
    MOLDAU_CO_TRY(partitions, co_await fetch_partitions(call.session, name));
    for (const client::TopicPartition& each : partitions)
        if (call.session.leader_of(each.topic, each.partition) == no_node)
            co_return client::failed(client::FailureKind::other, to_text(each) + " is offline, so nothing was deleted");
    client::Outage outage(call.session.shard());
    MOLDAU_CO_TRY(ends, co_await client::list_offsets(call.session, partitions, client::latest_offset, false, outage));
    const auto failures = co_await client::delete_records(call.session, std::move(ends), outage);
    if (!failures.empty()) co_return std::unexpected(failures.begin()->second);
    co_return done_response();
}

Reply delete_topic(Call& call) {
    const std::string name = call.input.text("name");
    MOLDAU_CO_CHECK(call.input.check());
    MOLDAU_CO_TRY(results, co_await client::delete_topics(call.session, std::vector{name}, topic_request_timeout));
    for (const client::TopicResult& result : results)
        if (!result.is_done()) co_return std::unexpected(result.failure());
    co_return done_response();
}

}  // namespace moldau::console
