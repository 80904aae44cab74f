#pragma once
// All metrics that are counted as things happen. To add one, declare it here and change it where it happens, on the
// shard that it happens on: `shard.metrics().flushes.record(took)`. /metrics shows it then. Values that can be looked
// up at any time, such as offsets, are not counted but read by a scrape (monitor).

#include <moldau/metrics/metric.h>

namespace moldau::metrics {

/// The accepted connections of one listener on one shard.
struct ListenerConnections {
    std::uint64_t opened = 0;
    std::uint64_t closed = 0;
};
using ConnectionsByListener = std::map<std::string, ListenerConnections>;

/// Owned by its runtime::Shard, and touched on that shard alone.
struct ShardMetrics : MetricList {
    HistogramByApi requests{*this, "moldau_request_duration_seconds",
                            "Time from the start of a request's processing until its answer is complete, by API. "
                            "A Fetch waits for records meanwhile, a JoinGroup for other members."};
    ErrorCounter request_errors{*this, "moldau_request_errors_total",
                                "Answers that contain an error, by API and by the first error in the answer."};

    Gauge connections{*this, "moldau_connections", "Open connections of clients and other nodes.", Scope::shard};
    ConnectionsByListener listeners;  ///< shown only under Kafka's names
    Counter connections_opened{*this, "moldau_connections_opened_total", "Connections that were accepted."};
    Counter connections_moved{*this, "moldau_connections_moved_total", "Moves of connections between shards."};
    Counter connections_refused{*this, "moldau_connections_refused_total",
                                "Connections that were closed because of a limit or of a request that is not served."};
    Counter tls_failures{*this, "moldau_tls_handshake_failures_total", "TLS handshakes of clients that failed."};
    Counter logins{*this, "moldau_logins_total", "Successful SASL logins, repeated ones included."};
    Counter login_failures{*this, "moldau_login_failures_total", "SASL logins that failed."};
    Counter denials{*this, "moldau_acl_denials_total", "Operations that the ACLs did not allow."};
    Counter lost_audit_events{*this, "moldau_audit_lost_events_total",
                              "Events that are missing in the audit log, because it could not be written in time."};
    TimeCounter throttled{*this, "moldau_quota_throttle_seconds_total", "Time for which quotas have paused clients."};
    Counter received_bytes{*this, "moldau_network_received_bytes_total", "Bytes received from clients."};
    Counter sent_bytes{*this, "moldau_network_sent_bytes_total", "Bytes sent to clients."};
    Counter node_received_bytes{*this, "moldau_network_node_received_bytes_total", "Bytes received from other nodes."};
    Counter node_sent_bytes{*this, "moldau_network_node_sent_bytes_total", "Bytes sent to other nodes."};

    Counter hops{*this, "moldau_shard_hops_total", "Pieces of work that shards got from other threads."};
    TimeCounter busy{*this, "moldau_shard_busy_seconds_total",
                     "Time that a shard spent on work. Its rate is the share of a processor that it uses.",
                     Scope::shard};
    RecentPeak longest_turn{*this, "moldau_shard_longest_turn_seconds",
                            "Longest time of the last one to two minutes for which a shard took no other work."};
    RecentPeak longest_turn_cpu{*this, "moldau_shard_longest_turn_cpu_seconds",
                                "The same in processor time, without the waits for a processor or a disk."};

    Counter in_sync_shrinks{*this, "moldau_in_sync_shrinks_total",
                            "Removals from the in-sync replicas that this node has caused as a leader."};
    Counter in_sync_expansions{*this, "moldau_in_sync_expansions_total",
                               "Additions to the in-sync replicas that this node has caused as a leader."};
    Counter unclean_elections{*this, "moldau_unclean_elections_total",
                              "Elections by this controller of a leader that may lack committed records."};

    Counter quorum_appended{*this, "moldau_quorum_appended_records_total",
                            "Metadata records that this node has written as the quorum's leader."};
    Counter quorum_fetched{*this, "moldau_quorum_fetched_records_total",
                           "Metadata records that this node has fetched from the quorum's leader."};
    Histogram quorum_commits{*this, "moldau_quorum_commit_duration_seconds",
                             "Time from the leader's append of a metadata batch until its commit."};
    Counter quorum_requests{*this, "moldau_quorum_sent_requests_total", "Requests of this node to the quorum."};
    Counter quorum_responses{*this, "moldau_quorum_received_responses_total", "Responses to requests to the quorum."};
    Counter quorum_sent_bytes{*this, "moldau_quorum_sent_bytes_total", "Bytes of this node's requests to the quorum."};
    Counter quorum_received_bytes{*this, "moldau_quorum_received_bytes_total",
                                  "Bytes of the responses to requests to the quorum."};

    Histogram flushes{*this, "moldau_flush_duration_seconds", "Time until a flush of a partition's log was durable."};
    Counter flush_failures{*this, "moldau_flush_failures_total", "Flushes of partitions' logs that failed."};
    Counter journal_flushes{*this, "moldau_journal_flushes_total",
                            "Flushes of partitions' logs that shared a sync of the journal."};
    Counter fetches_ahead{*this, "moldau_replica_fetches_ahead_total",
                          "Fetches that this follower sent while it synced earlier records."};
    Counter journal_bytes{*this, "moldau_journal_bytes_total", "Bytes that were written to the journal."};
    Counter journal_overflows{*this, "moldau_journal_overflows_total",
                              "Flushes that needed a sync of their own, because the journal had no room."};

    Counter compactions{*this, "moldau_compactions_total", "Completed compactions of partitions."};
    TimeCounter compaction_time{*this, "moldau_compaction_seconds_total",
                                "Time during which a partition was compacted."};
    Counter compaction_read_bytes{*this, "moldau_compaction_read_bytes_total", "Bytes that compactions have read."};
    Counter compaction_written_bytes{*this, "moldau_compaction_written_bytes_total",
                                     "Bytes that compactions have written."};
    Counter retention_segments{*this, "moldau_retention_deleted_segments_total",
                               "Segments that were deleted because of their age or the size of the log."};
    Counter retention_bytes{*this, "moldau_retention_deleted_bytes_total",
                            "Bytes of the segments that were deleted because of their age or the size of the log."};
};

}  // namespace moldau::metrics
