groups:
  - name: moldau
    rules:
      - alert: MoldauDown
        expr: up{job="moldau"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.instance }} does not respond: it is down, unreachable, or blocked by a disk that hangs"
          runbook_url: docs/operating/runbook.md#a-node-is-down-or-not-ready

      # Service discovery drops a target without setting `up` to 0, for example while its pod is pending.
      # This alert and the next three do not depend on the series of the missing nodes.
      - alert: MoldauClusterVanished
        expr: group by (cluster_id) (last_over_time(moldau_node_info[1h])) unless group by (cluster_id) (moldau_node_info)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "No node of cluster {{ $labels.cluster_id }} reports metrics; this alert ends after an hour, even if none returns"
          runbook_url: docs/operating/runbook.md#a-node-is-down-or-not-ready

      - alert: MoldauBrokersMissing
        expr: max by (cluster_id) (moldau_node_info * on (job, instance) group_left () (moldau_brokers - moldau_active_brokers)) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} registered brokers of cluster {{ $labels.cluster_id }} are not active; run 'moldau cluster health'"
          runbook_url: docs/operating/runbook.md#a-node-is-down-or-not-ready

      - alert: MoldauVotersMissing
        expr: >
          max by (cluster_id) (moldau_node_info * on (job, instance) group_left () moldau_quorum_voters)
          - count by (cluster_id) (moldau_node_info and on (job, instance) moldau_quorum_role{role=~"leader|follower"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} voters of cluster {{ $labels.cluster_id }} are down, outside the quorum or not scraped; run 'moldau cluster quorum'"
          runbook_url: docs/operating/runbook.md#a-controller-is-missing-or-a-nodes-metadata-lags

      # An idle cluster appends two records a second. The controller lists a removed broker for five more minutes.
      - alert: MoldauMetadataLags
        expr: max by (cluster_id, node) (moldau_quorum_lag_records * on (job, instance) group_left (cluster_id) moldau_node_info) > 100
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} of cluster {{ $labels.cluster_id }} is {{ $value }} metadata records behind; run 'moldau cluster quorum'"
          runbook_url: docs/operating/runbook.md#a-controller-is-missing-or-a-nodes-metadata-lags

      - alert: MoldauNotReady
        expr: moldau_ready == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.instance }} is up but not ready; its /readyz gives the reason"
          runbook_url: docs/operating/runbook.md#a-node-is-down-or-not-ready

      - alert: MoldauOfflinePartitions
        expr: moldau_offline_partitions > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.instance }} could not be opened; the broker's log names the cause"
          runbook_url: docs/operating/runbook.md#a-disk-has-failed-or-files-are-damaged

      - alert: MoldauNoActiveController
        expr: >
          sum by (cluster_id) (
            moldau_node_info * on (job, instance) group_left () moldau_active_controller or moldau_node_info * 0
          ) != 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster_id }} has {{ $value }} active controllers; a majority of the controllers must run and reach each other"
          runbook_url: docs/operating/runbook.md#no-controller-is-active

      - alert: MoldauLeaderlessPartitions
        expr: max by (cluster_id) (moldau_node_info * on (job, instance) group_left () (moldau_leaderless_partitions * moldau_ready)) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of cluster {{ $labels.cluster_id }} have no leader; run 'moldau cluster health'"
          runbook_url: docs/operating/runbook.md#partitions-have-no-leader

      - alert: MoldauPartitionsCutOff
        expr: moldau_cut_off_partitions > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not serve {{ $value }} partitions, because it reaches neither the controller nor their followers"
          runbook_url: docs/operating/runbook.md#a-broker-is-cut-off

      # Such a broker keeps its partitions, and its followers stay in sync because no record arrives.
      - alert: MoldauBrokerUnreachable
        expr: >
          group by (cluster_id, node_id) (moldau_broker_unreachable * on (job, instance) group_left (cluster_id) moldau_node_info)
          and on (cluster_id, node_id) (moldau_node_info and on (job, instance) moldau_ready == 1)
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.node_id }} of cluster {{ $labels.cluster_id }} runs, but other nodes cannot connect to it; their logs name the cause"
          runbook_url: docs/operating/runbook.md#clients-cannot-connect

      - alert: MoldauPartitionsBelowMinimum
        expr: moldau_under_min_isr_partitions > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.instance }} refuse records with acks=all: too few replicas are in sync"
          runbook_url: docs/operating/runbook.md#too-few-replicas-are-in-sync

      - alert: MoldauUnderReplicatedPartitions
        expr: moldau_under_replicated_partitions > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.instance }} have replicas that are not in sync"
          runbook_url: docs/operating/runbook.md#too-few-replicas-are-in-sync

      # increase() misses an election between a node's start and its first scrape.
      - alert: MoldauUncleanElection
        expr: increase(moldau_unclean_elections_total[15m]) > 0 or (moldau_unclean_elections_total > 0 and moldau_uptime_seconds < 900)
        labels: {severity: critical}
        annotations:
          summary: "The controller on {{ $labels.instance }} has elected a leader that may lack committed records; its log names the partition"
          runbook_url: docs/operating/runbook.md#a-leader-lacks-committed-records

      - alert: MoldauLeaderLacksCommittedRecords
        expr: moldau_saved_tails > 0 or moldau_unsaved_tails > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has committed records that a leader lacks; run 'moldau cluster health'"
          runbook_url: docs/operating/runbook.md#a-leader-lacks-committed-records

      - alert: MoldauDiskAlmostFull
        expr: moldau_log_directory_free_bytes / moldau_log_directory_total_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.directory }} of {{ $labels.instance }} has {{ $value | humanizePercentage }} of free space"
          runbook_url: docs/operating/runbook.md#a-disk-is-full-or-almost-full

      - alert: MoldauDirectoryFailed
        expr: moldau_log_directory_offline == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.directory }} of {{ $labels.instance }} has failed"
          runbook_url: docs/operating/runbook.md#a-disk-has-failed-or-files-are-damaged

      - alert: MoldauStalled
        expr: moldau_stalled == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A disk or a thread of {{ $labels.instance }} hangs; its log names it"
          runbook_url: docs/operating/runbook.md#a-disk-hangs

      - alert: MoldauFlushesFail
        expr: increase(moldau_flush_failures_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} fails to write"
          runbook_url: docs/operating/runbook.md#a-disk-has-failed-or-files-are-damaged

      - alert: MoldauCertificateExpires
        expr: moldau_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate of listener {{ $labels.listener }} of {{ $labels.instance }} has expired, or will within 14 days"
          runbook_url: docs/operating/runbook.md#a-certificate-expires-or-is-not-reloaded

      - alert: MoldauCertificateReloadFails
        expr: moldau_certificate_reload_failed == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Listener {{ $labels.listener }} of {{ $labels.instance }} cannot reload its certificates and uses the former ones; its log names the cause"
          runbook_url: docs/operating/runbook.md#a-certificate-expires-or-is-not-reloaded

      - alert: MoldauAuditEventsLost
        expr: increase(moldau_audit_lost_events_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Events are missing in the audit log of {{ $labels.instance }}, because the file could not be written in time"
          runbook_url: docs/operating/runbook.md#audit-events-are-lost

      - alert: MoldauRegistryDisconnected
        expr: moldau_registry_connected == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The schema registry of {{ $labels.instance }} cannot read its topic"
          runbook_url: docs/operating/runbook.md#the-schema-registry-cannot-read-its-topic

      - alert: MoldauFewFileDescriptors
        expr: process_open_fds{job="moldau"} / process_max_fds{job="moldau"} > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has almost as many open files and connections as the system allows"
          runbook_url: docs/operating/runbook.md#a-node-is-overloaded

      - alert: MoldauShardOverloaded
        expr: rate(moldau_shard_busy_seconds_total[5m]) > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Shard {{ $labels.shard }} of {{ $labels.instance }} is busy {{ $value | humanizePercentage }} of the time; if all shards are, and processors are idle, raise moldau.shards"
          runbook_url: docs/operating/runbook.md#a-node-is-overloaded

      # While a coordinator moves, two nodes may report a partition, or none: `max` counts it once, and `last_over_time` bridges the gap.
      - alert: MoldauConsumerGroupFallsBehind
        expr: >
          last_over_time(
            sum by (cluster_id, group, topic) (
              max by (cluster_id, group, topic, partition) (moldau_group_lag * on (job, instance) group_left (cluster_id) moldau_node_info)
            )[2m:30s]
          ) > 10000
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} of cluster {{ $labels.cluster_id }} is {{ $value }} records behind on {{ $labels.topic }}"
          runbook_url: docs/operating/runbook.md#a-consumer-group-falls-behind-or-keeps-rebalancing

      # A group without commits may keep its offsets elsewhere, and a new one may commit rarely.
      - alert: MoldauConsumerGroupBlocked
        expr: >
          last_over_time(
            max by (cluster_id, group, cause) (
              moldau_group_lag_cause{cause!~"no-commit|unknown"} * on (job, instance) group_left (cluster_id) moldau_node_info
            )[2m:30s]
          )
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} of cluster {{ $labels.cluster_id }} is behind, with the cause {{ $labels.cause }}; 'moldau group describe' explains it"
          runbook_url: docs/operating/runbook.md#a-consumer-group-falls-behind-or-keeps-rebalancing

      - alert: MoldauShareGroupFallsBehind
        expr: >
          last_over_time(
            sum by (cluster_id, group, topic) (
              max by (cluster_id, group, topic, partition) (moldau_share_group_lag * on (job, instance) group_left (cluster_id) moldau_node_info)
            )[2m:30s]
          ) > 10000
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Share group {{ $labels.group }} of cluster {{ $labels.cluster_id }} has {{ $value }} unfinished records of {{ $labels.topic }}"
          runbook_url: docs/operating/runbook.md#a-share-group-falls-behind-or-loses-dead-letters

      - alert: MoldauDeadLettersLost
        expr: increase(moldau_share_lost_dead_letters_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has given up records of a share group without dead letters, because their topic rejected them"
          runbook_url: docs/operating/runbook.md#a-share-group-falls-behind-or-loses-dead-letters

      - alert: MoldauMirrorFallsBehind
        expr: moldau_mirror_lag_seconds > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Topic {{ $labels.topic }} of mirror {{ $labels.mirror }} is {{ $value | humanizeDuration }} behind its source on {{ $labels.instance }}"
          runbook_url: docs/operating/runbook.md#a-mirror-lags-or-has-stopped

      - alert: MoldauMirrorStopped
        expr: moldau_mirror_stopped_partitions > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Partitions of {{ $labels.topic }} are not copied; 'moldau mirror describe {{ $labels.mirror }}' names the cause"
          runbook_url: docs/operating/runbook.md#a-mirror-lags-or-has-stopped

      - alert: MoldauMirrorSkippedRecords
        expr: increase(moldau_mirror_skipped_offsets_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The source of mirror {{ $labels.mirror }} has deleted records before {{ $labels.instance }} copied them"
          runbook_url: docs/operating/runbook.md#a-mirror-lags-or-has-stopped

      - alert: MoldauMirrorNotSynchronised
        expr: moldau_mirror_sync_age_seconds > 60 or moldau_mirror_sync_problems > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Topics, group offsets or ACLs are not copied; 'moldau mirror describe {{ $labels.mirror }}' names the cause"
          runbook_url: docs/operating/runbook.md#a-mirror-lags-or-has-stopped

      - alert: MoldauRemoteStorageFails
        expr: moldau_remote_failing_seconds > 300
        labels: {severity: warning}
        annotations:
          summary: "Segments of {{ $labels.topic }} stay on the disk of {{ $labels.instance }}; 'moldau cluster health' names the cause"
          runbook_url: docs/operating/runbook.md#remote-storage-fails-or-falls-behind

      - alert: MoldauRemoteBacklogGrows
        expr: moldau_remote_backlog_bytes > 4e9 and delta(moldau_remote_backlog_bytes[10m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} copies {{ $labels.topic }} to remote storage more slowly than it grows"
          runbook_url: docs/operating/runbook.md#remote-storage-fails-or-falls-behind

      - alert: MoldauRemoteGap
        expr: moldau_remote_gaps > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Offsets of {{ $labels.topic }} are neither on {{ $labels.instance }} nor in a known remote segment"
          runbook_url: docs/operating/runbook.md#remote-storage-fails-or-falls-behind

      - alert: MoldauRemoteBackupFails
        expr: moldau_remote_backup_failing_seconds > 900
        labels: {severity: warning}
        annotations:
          summary: "The backup to remote storage has failed for {{ $value | humanizeDuration }}"
          runbook_url: docs/operating/runbook.md#a-backup-fails-or-a-restore-is-unfinished

      - alert: MoldauRemoteLockedOut
        expr: moldau_remote_locked_out > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} writes nothing to remote storage, because a copy of the cluster's disks has written a later backup"
          runbook_url: docs/operating/runbook.md#the-cluster-is-locked-out-of-its-store

      - alert: MoldauBalancerBlocked
        expr: moldau_balancer_state{state="blocked"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The balancer cannot make a necessary move; 'moldau balancer status' names the cause"
          runbook_url: docs/operating/runbook.md#a-move-is-stuck-or-the-balancer-is-blocked

      - alert: MoldauTableDoesNotAdvance
        expr: max without (state) (moldau_table_state{state=~"failing|paused|stalled"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The table of {{ $labels.topic }} does not advance, so the topic grows; 'moldau table describe' names the cause"
          runbook_url: docs/operating/runbook.md#a-table-does-not-advance

      - alert: MoldauTableGetsBadRecords
        expr: delta(moldau_table_bad_records[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Records of {{ $labels.topic }} give rows without values; 'moldau table describe' has the last reason"
          runbook_url: docs/operating/runbook.md#a-table-has-incomplete-or-missing-rows

      - alert: MoldauTableGetsInexactRecords
        expr: delta(moldau_table_inexact_records[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The columns of the table of {{ $labels.topic }} lack parts of new records; _kafka_raw has them"
          runbook_url: docs/operating/runbook.md#a-table-has-incomplete-or-missing-rows

      - alert: MoldauTableSkippedRecords
        expr: delta(moldau_table_skipped_offsets[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Records of {{ $labels.topic }} were deleted before its table read them"
          runbook_url: docs/operating/runbook.md#a-table-has-incomplete-or-missing-rows
