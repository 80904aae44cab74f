// The table of Kafka's names. A quantity that Moldau does not measure has no row.

#include "names.h"

#include <algorithm>
#include <vector>

#include "sources.h"

namespace moldau::monitor::kafka {
namespace {

using Replica = PartitionNumbers::Partition;
using Traffic = replication::PartitionTraffic;
using Connections = metrics::ListenerConnections;
using Commit = coordinator::GroupStatus::Committed;
using enum Reporter;
using enum metrics::Type;

struct Row {
    std::string_view strimzi;    ///< empty if Strimzi's rules do not export the value
    std::string_view confluent;  ///< empty if Confluent's rules give the same name, or none
    metrics::Type type;
    Source source;
};

NodeValue count_of(std::size_t PartitionNumbers::* count) {
    return [count](const Scrape& scrape) { return scrape.partitions.get()->*count; };
}

Source of_quorum(std::int64_t (*value)(const QuorumNumbers&)) {
    return single(quorum_member, [value](const Scrape& scrape) { return scrape.quorum ? value(*scrape.quorum) : 0; });
}

Source groups_in(std::string_view state) {
    return single(broker, [state](const Scrape& scrape) {
        return std::ranges::count(scrape.groups->groups, state, &coordinator::GroupStatus::state);
    });
}

/// Returns the number of Kafka's STARTING, RUNNING or PENDING_CONTROLLED_SHUTDOWN.
double broker_state(const Scrape& scrape) {
    if (scrape.phase == Phase::starting) return 1;
    return scrape.phase == Phase::serving ? 3 : 6;
}

double count_fenced(const Scrape& scrape) {
    const auto is_fenced = [](const auto& entry) { return entry.second.fenced; };
    return static_cast<double>(std::ranges::count_if(scrape.image().brokers, is_fenced));
}

std::int64_t replica_count(const Scrape& /*scrape*/, const Replica& replica) {
    return std::ssize(replica.state->replicas);
}

std::int64_t in_sync_count(const Scrape& /*scrape*/, const Replica& replica) {
    return std::ssize(replica.state->isr);
}

std::int64_t is_under_replicated(const Scrape& /*scrape*/, const Replica& replica) {
    return replica.is_under_replicated() ? 1 : 0;
}

std::optional<std::int64_t> committed_offset(const Scrape& /*scrape*/, const Commit& commit) {
    return commit.offset.value();
}

std::optional<std::int64_t> committed_lag(const Scrape& scrape, const Commit& commit) {
    return scrape.groups->lag(commit);
}

// clang-format off
std::vector<Row> jmx_rows() {
    using Numbers = PartitionNumbers;
    return {
        // Brokers.
        {"kafka_server_kafkaserver_brokerstate", "", gauge, single(broker, broker_state)},
        {"kafka_server_kafkaserver_linux_disk_read_bytes", "", gauge,
         single(every_node, [](const Scrape& scrape) { return scrape.process.disk_read_bytes; })},
        {"kafka_server_kafkaserver_linux_disk_write_bytes", "", gauge,
         single(every_node, [](const Scrape& scrape) { return scrape.process.disk_written_bytes; })},
        {"kafka_log_logmanager_offlinelogdirectorycount", "", gauge,
         single(broker, [](const Scrape& scrape) { return scrape.offline_directories; })},
        {"kafka_server_replicamanager_partitioncount", "", gauge,
         single(broker, [](const Scrape& scrape) { return scrape.partitions->partitions.size(); })},
        {"kafka_server_replicamanager_leadercount", "", gauge, single(broker, count_of(&Numbers::led))},
        {"kafka_server_replicamanager_offlinereplicacount", "", gauge, single(broker, count_of(&Numbers::offline))},
        {"kafka_server_replicamanager_underreplicatedpartitions", "", gauge,
         single(broker, count_of(&Numbers::under_replicated))},
        {"kafka_server_replicamanager_underminisrpartitioncount", "", gauge,
         single(broker, count_of(&Numbers::under_min_isr))},
        {"kafka_server_replicamanager_atminisrpartitioncount", "", gauge,
         single(broker, count_of(&Numbers::at_min_isr))},
        {"kafka_server_replicamanager_reassigningpartitions", "", gauge, single(broker, count_of(&Numbers::moving))},
        {"kafka_server_replicamanager_isrshrinks_total", "kafka_server_replicamanager_isrshrinkspersec", counter,
         single(broker, total_of("moldau_in_sync_shrinks_total"))},
        {"kafka_server_replicamanager_isrexpands_total", "kafka_server_replicamanager_isrexpandspersec", counter,
         single(broker, total_of("moldau_in_sync_expansions_total"))},

        // Topics.
        {"kafka_server_brokertopicmetrics_bytesin_total", "kafka_server_brokertopicmetrics_bytesinpersec", counter,
         per_topic(&Traffic::received_bytes)},
        {"kafka_server_brokertopicmetrics_bytesout_total", "kafka_server_brokertopicmetrics_bytesoutpersec", counter,
         per_topic(&Traffic::sent_bytes)},
        {"kafka_server_brokertopicmetrics_messagesin_total", "kafka_server_brokertopicmetrics_messagesinpersec",
         counter, per_topic(&Traffic::received_records)},
        {"kafka_server_brokertopicmetrics_totalproducerequests_total",
         "kafka_server_brokertopicmetrics_totalproducerequestspersec", counter, per_topic(&Traffic::produce_requests)},
        {"kafka_server_brokertopicmetrics_failedproducerequests_total",
         "kafka_server_brokertopicmetrics_failedproducerequestspersec", counter,
         per_topic(&Traffic::failed_produce_requests)},
        {"kafka_server_brokertopicmetrics_totalfetchrequests_total",
         "kafka_server_brokertopicmetrics_totalfetchrequestspersec", counter, per_topic(&Traffic::fetch_requests)},
        {"kafka_server_brokertopicmetrics_failedfetchrequests_total",
         "kafka_server_brokertopicmetrics_failedfetchrequestspersec", counter,
         per_topic(&Traffic::failed_fetch_requests)},

        // Replicas.
        {"kafka_log_log_size", "", gauge,
         per_replica([](const Scrape&, const Replica& replica) { return replica.size_bytes; })},
        {"kafka_log_log_numlogsegments", "", gauge,
         per_replica([](const Scrape&, const Replica& replica) { return replica.segments; })},
        {"kafka_log_log_logstartoffset", "", gauge,
         per_replica([](const Scrape&, const Replica& replica) { return replica.log_start.value(); })},
        {"kafka_log_log_logendoffset", "", gauge,
         per_replica([](const Scrape&, const Replica& replica) { return replica.log_end.value(); })},
        {"kafka_cluster_partition_laststableoffsetlag", "", gauge,
         per_replica([](const Scrape&, const Replica& replica) {
             return replica.high_watermark - replica.last_stable;
         })},
        {"kafka_cluster_partition_replicascount", "", gauge, per_replica_if_leader(replica_count)},
        {"kafka_cluster_partition_insyncreplicascount", "", gauge, per_replica_if_leader(in_sync_count)},
        {"kafka_cluster_partition_underreplicated", "", gauge, per_replica_if_leader(is_under_replicated)},
        {"kafka_cluster_partition_atminisr", "", gauge,
         per_replica_if_leader([](const Scrape&, const Replica& replica) { return replica.is_at_minimum(); })},
        {"kafka_cluster_partition_underminisr", "", gauge,
         per_replica_if_leader([](const Scrape&, const Replica& replica) { return replica.is_under_minimum(); })},

        // Requests and connections. A shard does the work of both a network processor and a request handler.
        {"kafka_network_requestmetrics_requests_total", "kafka_network_requestmetrics_requestspersec", counter,
         request_counts()},
        {"kafka_network_requestmetrics_errors_total", "kafka_network_requestmetrics_errorspersec", counter,
         response_counts()},
        {"kafka_network_requestmetrics_totaltimems", "", gauge, request_time_quantiles()},
        {"kafka_network_socketserver_networkprocessoravgidle_percent",
         "kafka_network_socketserver_networkprocessoravgidlepercent", gauge, single(every_node, idle_share)},
        {"kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent",
         "kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent_oneminuterate", gauge,
         single(every_node, idle_share)},
        {"kafka_server_socket_server_metrics_connection_count", "kafka_server_socketservermetrics_connection_count",
         gauge, per_listener([](const Scrape&, const Connections&, const Connections& current) {
             return current.opened - current.closed;
         })},
        {"kafka_server_socket_server_metrics_connection_creation_total", "", counter,
         per_listener([](const Scrape&, const Connections&, const Connections& current) { return current.opened; })},
        {"kafka_server_socket_server_metrics_connection_close_total", "", counter,
         per_listener([](const Scrape&, const Connections&, const Connections& current) { return current.closed; })},
        {"kafka_server_socket_server_metrics_connection_creation_rate",
         "kafka_server_socketservermetrics_connection_creation_rate", gauge,
         per_listener([](const Scrape& scrape, const Connections& earlier, const Connections& current) {
             return scrape.recent.per_second(current.opened - earlier.opened);
         })},
        {"kafka_server_socket_server_metrics_connection_close_rate",
         "kafka_server_socketservermetrics_connection_close_rate", gauge,
         per_listener([](const Scrape& scrape, const Connections& earlier, const Connections& current) {
             return scrape.recent.per_second(current.closed - earlier.closed);
         })},

        // Groups.
        {"", "kafka_coordinator_group_groupmetadatamanager_numgroups", gauge,
         single(broker, [](const Scrape& scrape) { return scrape.groups->groups.size(); })},
        {"", "kafka_coordinator_group_groupmetadatamanager_numgroupsstable", gauge, groups_in("Stable")},
        {"", "kafka_coordinator_group_groupmetadatamanager_numgroupsempty", gauge, groups_in("Empty")},
        {"", "kafka_coordinator_group_groupmetadatamanager_numgroupspreparingrebalance", gauge,
         groups_in("PreparingRebalance")},
        {"", "kafka_coordinator_group_groupmetadatamanager_numgroupscompletingrebalance", gauge,
         groups_in("CompletingRebalance")},

        // Controllers. As in Kafka, each of them reports the counts of the whole cluster.
        {"kafka_controller_kafkacontroller_activecontrollercount", "", gauge,
         single(controller, [](const Scrape& scrape) { return scrape.quorum && scrape.quorum->own.is_leader; })},
        {"kafka_controller_controllerstats_uncleanleaderelections_total",
         "kafka_controller_controllerstats_uncleanleaderelectionspersec", counter,
         single(controller, total_of("moldau_unclean_elections_total"))},
        {"kafka_controller_kafkacontroller_offlinepartitionscount", "", gauge,
         single(informed_controller, count_of(&Numbers::leaderless))},
        {"kafka_controller_kafkacontroller_preferredreplicaimbalancecount", "", gauge,
         single(informed_controller, count_of(&Numbers::not_preferred_in_cluster))},
        {"kafka_controller_kafkacontroller_globalpartitioncount", "", gauge,
         single(informed_controller, count_of(&Numbers::in_cluster))},
        {"kafka_controller_kafkacontroller_globaltopiccount", "", gauge,
         single(informed_controller, [](const Scrape& scrape) { return scrape.partitions->topics.size(); })},
        {"kafka_controller_kafkacontroller_fencedbrokercount", "", gauge, single(informed_controller, count_fenced)},
        {"kafka_controller_kafkacontroller_activebrokercount", "", gauge,
         single(informed_controller, [](const Scrape& scrape) {
             return static_cast<double>(scrape.image().brokers.size()) - count_fenced(scrape);
         })},

        // The metadata quorum.
        {"kafka_server_raftmetrics_current_state", "", gauge, quorum_role()},
        {"kafka_server_raftmetrics_current_leader", "kafka_server_raft_metrics_current_leader", gauge,
         of_quorum([](const QuorumNumbers& quorum) -> std::int64_t { return quorum.described.leader_id.value(); })},
        {"kafka_server_raftmetrics_current_epoch", "kafka_server_raft_metrics_current_epoch", gauge,
         of_quorum([](const QuorumNumbers& quorum) -> std::int64_t { return quorum.described.leader_epoch.value(); })},
        {"kafka_server_raftmetrics_current_vote", "kafka_server_raft_metrics_current_vote", gauge,
         of_quorum([](const QuorumNumbers& quorum) -> std::int64_t { return quorum.own.voted_for.value(); })},
        {"kafka_server_raftmetrics_high_watermark", "kafka_server_raft_metrics_high_watermark", gauge,
         of_quorum([](const QuorumNumbers& quorum) { return quorum.own.high_watermark.value(); })},
        {"kafka_server_raftmetrics_log_end_offset", "kafka_server_raft_metrics_log_end_offset", gauge,
         of_quorum([](const QuorumNumbers& quorum) { return quorum.own.log_end.value(); })},
        {"kafka_server_raftmetrics_number_of_voters", "kafka_server_raft_metrics_number_of_voters", gauge,
         of_quorum([](const QuorumNumbers& quorum) { return static_cast<std::int64_t>(quorum.own.voters); })},
        {"kafka_server_raftmetrics_append_records_rate", "kafka_server_raft_metrics_append_records_rate", gauge,
         single(quorum_member, rate_of("moldau_quorum_appended_records_total"))},
        {"kafka_server_raftmetrics_fetch_records_rate", "kafka_server_raft_metrics_fetch_records_rate", gauge,
         single(quorum_member, rate_of("moldau_quorum_fetched_records_total"))},
        {"kafka_server_raftmetrics_commit_latency_avg", "kafka_server_raft_metrics_commit_latency_avg", gauge,
         single(quorum_member, [](const Scrape& scrape) {
             return mean_ms(scrape.recent.of("moldau_quorum_commit_duration_seconds"));
         })},
        {"kafka_server_raftchannelmetrics_request_total", "", counter,
         single(quorum_member, total_of("moldau_quorum_sent_requests_total"))},
        {"kafka_server_raftchannelmetrics_response_total", "", counter,
         single(quorum_member, total_of("moldau_quorum_received_responses_total"))},
        {"kafka_server_raftchannelmetrics_outgoing_byte_total", "", counter,
         single(quorum_member, total_of("moldau_quorum_sent_bytes_total"))},
        {"kafka_server_raftchannelmetrics_incoming_byte_total", "", counter,
         single(quorum_member, total_of("moldau_quorum_received_bytes_total"))},
    };
}

/// kafka_exporter has one spelling.
std::vector<Row> exporter_rows() {
    return {
        {"kafka_brokers", "", gauge, single(first_broker, [](const Scrape& scrape) { return scrape.brokers.size(); })},
        {"kafka_broker_info", "", gauge, broker_addresses()},
        {"kafka_topic_partitions", "", gauge, partition_counts()},
        {"kafka_topic_partition_current_offset", "", gauge,
         per_served_partition([](const Scrape&, const Replica& replica) { return replica.high_watermark.value(); })},
        {"kafka_topic_partition_oldest_offset", "", gauge,
         per_served_partition([](const Scrape&, const Replica& replica) { return replica.log_start.value(); })},
        {"kafka_topic_partition_leader", "", gauge,
         per_served_partition([](const Scrape& scrape, const Replica&) { return scrape.self.value(); })},
        {"kafka_topic_partition_replicas", "", gauge, per_cluster_partition(replica_count)},
        {"kafka_topic_partition_in_sync_replica", "", gauge, per_cluster_partition(in_sync_count)},
        {"kafka_topic_partition_under_replicated_partition", "", gauge, per_cluster_partition(is_under_replicated)},
        {"kafka_topic_partition_leader_is_preferred", "", gauge,
         per_cluster_partition([](const Scrape&, const Replica& replica) {
             return replica.state->leader == replica.state->replicas.front();
         })},
        {"kafka_consumergroup_members", "", gauge, member_counts()},
        {"kafka_consumergroup_current_offset", "", gauge, per_committed_offset(committed_offset)},
        {"kafka_consumergroup_current_offset_sum", "", gauge, sum_per_group_topic(committed_offset)},
        {"kafka_consumergroup_lag", "", gauge, per_committed_offset(committed_lag)},
        {"kafka_consumergroup_lag_sum", "", gauge, sum_per_group_topic(committed_lag)},
    };
}
// clang-format on

/// Requires: `rows` outlive the page.
void add_rows(Page& page, const std::shared_ptr<const Scrape>& scrape, const std::vector<Row>& rows,
              std::string_view help) {
    for (const Row& row : rows) {
        for (const Spelling spelling : {Spelling::strimzi, Spelling::confluent}) {
            const std::string_view name = spelling == Spelling::strimzi ? row.strimzi : row.confluent;
            if (name.empty()) continue;
            page.add(name, row.type, help, row.source.count_steps(*scrape),
                     [scrape, &row, name, spelling](std::string& out, std::size_t step) {
                         row.source.write(*scrape, step, {out, name, spelling});
                     });
        }
    }
}

}  // namespace

void add_jmx_names(Page& page, const std::shared_ptr<const Scrape>& scrape) {
    static const std::vector<Row> rows = jmx_rows();
    add_rows(page, scrape, rows, "Same as in the JMX exporter of Apache Kafka.");
}

void add_exporter_names(Page& page, const std::shared_ptr<const Scrape>& scrape) {
    static const std::vector<Row> rows = exporter_rows();
    add_rows(page, scrape, rows, "Same as in kafka_exporter; one node of the cluster reports each series.");
}

}  // namespace moldau::monitor::kafka
