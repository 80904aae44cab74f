groups:
  - name: moldau
    rules:
      - alert: MoldauDown
        expr: up{job="moldau"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.instance }} does not answer: it is down, unreachable, or blocked by a disk that hangs"

      - alert: MoldauNotReady
        expr: moldau_ready == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.instance }} is up but not ready; its /readyz tells why"

      - alert: MoldauOfflinePartitions
        expr: moldau_offline_partitions > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.instance }} could not be opened; the broker's log names the cause"

      - alert: MoldauNoActiveController
        expr: >
          sum by (cluster_id) (
            moldau_node_info * on (job, instance) group_left () moldau_active_controller or moldau_node_info * 0
          ) != 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster_id }} has {{ $value }} active controllers; a majority of the controllers must run and reach each other"

      - alert: MoldauLeaderlessPartitions
        expr: max by (cluster_id) (moldau_node_info * on (job, instance) group_left () (moldau_leaderless_partitions * moldau_ready)) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of cluster {{ $labels.cluster_id }} have no leader; run 'moldau cluster health'"

      - alert: MoldauPartitionsBelowMinimum
        expr: moldau_under_min_isr_partitions > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.instance }} refuse records with acks=all: too few replicas are in sync"

      - alert: MoldauUnderReplicatedPartitions
        expr: moldau_under_replicated_partitions > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.instance }} have replicas that are not in sync"

      - alert: MoldauUncleanElection
        expr: increase(moldau_unclean_elections_total[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "The controller on {{ $labels.instance }} has elected a leader that may lack committed records; its log names the partition"

      - alert: MoldauLeaderLacksCommittedRecords
        expr: moldau_saved_tails > 0 or moldau_unsaved_tails > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has committed records that a leader lacks; run 'moldau cluster health'"

      - alert: MoldauDiskAlmostFull
        expr: moldau_log_directory_free_bytes / moldau_log_directory_total_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.directory }} of {{ $labels.instance }} has {{ $value | humanizePercentage }} of free space"

      - alert: MoldauDirectoryFailed
        expr: moldau_log_directory_offline == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.directory }} of {{ $labels.instance }} has failed"

      - alert: MoldauStalled
        expr: moldau_stalled == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A disk or a thread of {{ $labels.instance }} hangs; its log names it"

      - alert: MoldauFlushesFail
        expr: increase(moldau_flush_failures_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} fails to write"

      - alert: MoldauCertificateExpires
        expr: moldau_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate of listener {{ $labels.listener }} of {{ $labels.instance }} has expired, or will within 14 days"

      - alert: MoldauRegistryDisconnected
        expr: moldau_registry_connected == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The schema registry of {{ $labels.instance }} cannot read its topic"

      - alert: MoldauFewFileDescriptors
        expr: process_open_fds{job="moldau"} / process_max_fds{job="moldau"} > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has almost as many open files and connections as the system allows"

      - alert: MoldauShardOverloaded
        expr: rate(moldau_shard_busy_seconds_total[5m]) > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Shard {{ $labels.shard }} of {{ $labels.instance }} is busy {{ $value | humanizePercentage }} of the time"

      - alert: MoldauConsumerGroupFallsBehind
        expr: min_over_time(sum by (instance, group, topic) (moldau_group_lag)[15m:1m]) > 10000
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} is {{ $value }} records behind on {{ $labels.topic }}"
