// The nodes of the cluster, and its health.

#include <moldau/client/admin/cluster_layout.h>
#include <moldau/client/admin/standing.h>
#include <moldau/client/admin/survey.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/runtime/endpoint_text.h>

#include "api/log_figures.h"
#include "api/routes.h"
#include "responses.h"

namespace moldau::console {
namespace {

constexpr std::size_t max_problem_partitions = 12;

struct ReplicaCounts {
    std::size_t replicas = 0;
    std::size_t leaders = 0;
};

struct TopicCounts {
    std::size_t topics = 0;
    std::size_t partitions = 0;
};

/// Writes the counts of the whole cluster, and returns those of each broker.
std::map<NodeId, ReplicaCounts> write_partition_counts(Json& json, const client::ClusterInfo& cluster,
                                                       const client::ReplicationTargets& targets) {
    std::map<NodeId, ReplicaCounts> counts;
    TopicCounts own;
    TopicCounts internal;
    std::size_t offline = 0;
    std::size_t under_replicated = 0;
    for (const auto& [name, topic] : cluster.topics) {
        TopicCounts& kind = is_internal(cluster, name) ? internal : own;
        ++kind.topics;
        kind.partitions += topic.partitions.size();
        for (const auto& [index, partition] : topic.partitions) {
            const auto state = client::replication_state(cluster, targets, {name, index}, partition);
            offline += state.is_unavailable ? 1 : 0;
            under_replicated += state.is_under_replicated && !state.is_unavailable ? 1 : 0;
            ++counts[partition.leader].leaders;
            for (const NodeId replica : partition.replicas) ++counts[replica].replicas;
        }
    }
    json.field("topics", own.topics).field("partitions", own.partitions);
    json.field("internal_topics", internal.topics).field("internal_partitions", internal.partitions);
    json.field("offline", offline).field("under_replicated", under_replicated);
    return counts;
}

void write_directories(Json& json, const protocol::DescribeLogDirsResponse& response) {
    json.key("directories").begin_array();
    for (const auto& directory : response.results) {
        std::int64_t bytes = 0;
        for (const auto& topic : directory.topics)
            for (const auto& partition : topic.partitions) bytes += partition.partition_size;
        json.begin_object()
            .field("path", directory.log_dir.view())
            .field("has_failed", directory.error_code != protocol::ErrorCode::none)
            .field("is_cordoned", directory.is_cordoned)
            .field("bytes", bytes)
            .field("total_bytes", directory.total_bytes)
            .field("free_bytes", directory.usable_bytes)
            .end_object();
    }
    json.end_array();
}

void write_finding(Json& json, const client::Problem& problem, bool is_notice) {
    json.begin_object().field("kind", problem.kind).field("is_notice", is_notice).field("message", problem.message);
    json.field("remedy", problem.remedy).field("partition_count", problem.partitions.size());
    json.array_field("nodes", problem.nodes).key("partitions").begin_array();
    std::size_t written = 0;
    for (const bool is_internal : {false, true})
        for (const auto& partition : problem.partitions)
            if (metadata::is_internal_topic(partition.topic) == is_internal && written++ < max_problem_partitions)
                write_partition(json.begin_object(), partition).end_object();
    json.end_array().end_object();
}

}  // namespace

Reply get_cluster(Call& call) {
    client::Session& session = call.session;
    // Each denial is audited, so a page that has met one does not ask again.
    bool may_describe = !call.input.flag("is_limited");
    MOLDAU_CO_TRY(brokers, co_await client::fetch_brokers(session));
    MOLDAU_CO_CHECK(co_await session.refresh(std::nullopt));
    Json json;
    json.begin_object().field("id", brokers.cluster_id);
    client::ReplicationTargets targets;
    if (may_describe) targets = co_await client::fetch_move_targets(session);
    auto counts = write_partition_counts(json, session.cluster(), targets);
    if (may_describe) {
        const client::Outcome<client::Quorum> quorum = co_await client::fetch_quorum(session);
        may_describe = quorum || quorum.error().code != client::FailureKind::denied;
        if (quorum) client::write(json.key("quorum"), *quorum);
        if (!quorum && may_describe) json.field("quorum_error", message_of(quorum.error()));
    }
    json.field("is_limited", !may_describe).key("brokers").begin_array();
    for (const auto& [id, broker] : brokers.by_id) {
        json.begin_object()
            .field("id", id.value())
            .field("address", runtime::to_text(broker.endpoint))
            .field("rack", broker.rack)
            .field("is_fenced", broker.is_fenced)
            .field("replicas", counts[id].replicas)
            .field("leaders", counts[id].leaders);
        if (may_describe && !broker.is_fenced)
            if (const auto directories = co_await client::describe_log_directories(session, id, nullptr))
                write_directories(json, directories->message);
        json.end_object();
    }
    co_return json_response(json.end_array().end_object());
}

Reply get_standing(Call& call) {
    MOLDAU_CO_TRY(standing, co_await client::fetch_standing(call.session));
    Json json;
    json.begin_object().field("warning", standing.lacks_controller ? client::no_quorum_text : "");
    co_return json_response(json.end_object());
}

Reply get_health(Call& call) {
    // A survey would report each denial as a problem of the cluster.
    if (const auto quorum = co_await client::fetch_quorum(call.session);
        !quorum && quorum.error().code == client::FailureKind::denied)
        co_return std::unexpected(quorum.error());
    MOLDAU_CO_TRY(state, co_await client::survey_cluster(call.session));
    Json json;
    json.begin_array();
    for (const client::Problem& problem : client::find_problems(state)) write_finding(json, problem, false);
    for (const client::Problem& notice : client::find_notices(state)) write_finding(json, notice, true);
    co_return json_response(json.end_array());
}

}  // namespace moldau::console
