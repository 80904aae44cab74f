#!/usr/bin/env python3
"""Each shipped alert fires for its cause and is silent without it, by promtool's tests of rules."""

import json
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import integration

RULES = integration.ROOT / "config/prometheus-alerts.yml"
DAY_S = 86_400
# Series of one healthy node, in promtool's notation with one value a minute. The tests' clock starts at 0.
HEALTHY = {
    "up": "1x30",
    "moldau_ready": "1x30",
    "moldau_uptime_seconds": f"{DAY_S}+60x30",
    "moldau_active_controller": "1x30",
    "moldau_brokers": "3x30",
    "moldau_active_brokers": "3x30",
    "moldau_quorum_voters": "1x30",
    "moldau_quorum_lag_records": "2x24 120+120x5",  # a removed broker
    "moldau_cut_off_partitions": "0x30",
    "moldau_offline_partitions": "0x30",
    "moldau_leaderless_partitions": "0x30",
    "moldau_under_min_isr_partitions": "0x30",
    "moldau_under_replicated_partitions": "0x30",
    "moldau_unclean_elections_total": "1x30",
    "moldau_saved_tails": "0x30",
    "moldau_log_directory_free_bytes": "20x30",
    "moldau_log_directory_total_bytes": "100x30",
    "moldau_log_directory_offline": "0x30",
    "moldau_stalled": "0x30",
    "moldau_flush_failures_total": "0x30",
    "moldau_certificate_expiry_timestamp_seconds": f"{15 * DAY_S}x30",
    "moldau_certificate_reload_failed": "0x30",
    "moldau_audit_lost_events_total": "1x30",
    "moldau_registry_connected": "1x30",
    "process_open_fds": "80x30",
    "process_max_fds": "100x30",
    "moldau_shard_busy_seconds_total": "0+50x30",
    "moldau_group_lag": "20000x19 0 20000x9",
    "moldau_share_group_lag": "20000x19 0 20000x9",
    "moldau_share_lost_dead_letters_total": "1x30",
    "moldau_mirror_lag_seconds": "50x30",
    "moldau_mirror_stopped_partitions": "0x30",
    "moldau_mirror_skipped_offsets_total": "1x30",
    "moldau_mirror_sync_age_seconds": "5x30",
    "moldau_mirror_sync_problems": "0x30",
    "moldau_remote_failing_seconds": "0x30",
    "moldau_remote_backlog_bytes": "1000000000x30",
    "moldau_remote_gaps": "0x30",
    "moldau_remote_backup_failing_seconds": "0x30",
    "moldau_remote_locked_out": "0x30",
}
CAUSES = {
    "MoldauDown": {"up": "0x30"},
    "MoldauClusterVanished": dict.fromkeys([*HEALTHY, "moldau_node_info"], "1x5 stale"),
    "MoldauBrokersMissing": {"moldau_active_brokers": "2x30"},
    "MoldauVotersMissing": {"moldau_quorum_voters": "2x30"},
    "MoldauMetadataLags": {"moldau_quorum_lag_records": "0+120x30"},
    "MoldauPartitionsCutOff": {"moldau_cut_off_partitions": "61x30"},
    "MoldauBrokerUnreachable": {"moldau_broker_unreachable": "1x30"},
    "MoldauNotReady": {"moldau_ready": "0x30"},
    "MoldauOfflinePartitions": {"moldau_offline_partitions": "1x30"},
    "MoldauNoActiveController": {"moldau_active_controller": "0x30"},
    "MoldauLeaderlessPartitions": {"moldau_leaderless_partitions": "2x30"},
    "MoldauPartitionsBelowMinimum": {"moldau_under_min_isr_partitions": "1x30"},
    "MoldauUnderReplicatedPartitions": {"moldau_under_replicated_partitions": "1x30"},
    "MoldauUncleanElection": {"moldau_unclean_elections_total": "0x20 1x9"},
    "MoldauLeaderLacksCommittedRecords": {"moldau_saved_tails": "1x30"},
    "MoldauDiskAlmostFull": {"moldau_log_directory_free_bytes": "9x30"},
    "MoldauDirectoryFailed": {"moldau_log_directory_offline": "1x30"},
    "MoldauStalled": {"moldau_stalled": "1x30"},
    "MoldauFlushesFail": {"moldau_flush_failures_total": "0x28 1x1"},
    "MoldauCertificateExpires": {"moldau_certificate_expiry_timestamp_seconds": f"{13 * DAY_S}x30"},
    "MoldauCertificateReloadFails": {"moldau_certificate_reload_failed": "1x30"},
    "MoldauAuditEventsLost": {"moldau_audit_lost_events_total": "0x20 1x9"},
    "MoldauRegistryDisconnected": {"moldau_registry_connected": "0x30"},
    "MoldauFewFileDescriptors": {"process_open_fds": "95x30"},
    "MoldauShardOverloaded": {"moldau_shard_busy_seconds_total": "0+58x30"},
    "MoldauConsumerGroupFallsBehind": {"moldau_group_lag": "20000x30"},
    "MoldauConsumerGroupBlocked": {"moldau_group_lag_cause": "1x30"},
    "MoldauShareGroupFallsBehind": {"moldau_share_group_lag": "20000x30"},
    "MoldauDeadLettersLost": {"moldau_share_lost_dead_letters_total": "0x20 1x9"},
    "MoldauMirrorFallsBehind": {"moldau_mirror_lag_seconds": "0+60x30"},
    "MoldauMirrorStopped": {"moldau_mirror_stopped_partitions": "1x30"},
    "MoldauMirrorSkippedRecords": {"moldau_mirror_skipped_offsets_total": "0x20 1x9"},
    "MoldauMirrorNotSynchronised": {"moldau_mirror_sync_age_seconds": "0+60x30"},
    "MoldauRemoteStorageFails": {"moldau_remote_failing_seconds": "0+60x30"},
    "MoldauRemoteBacklogGrows": {"moldau_remote_backlog_bytes": "0+1000000000x30"},
    "MoldauRemoteGap": {"moldau_remote_gaps": "1x30"},
    "MoldauRemoteBackupFails": {"moldau_remote_backup_failing_seconds": "0+60x30"},
    "MoldauRemoteLockedOut": {"moldau_remote_locked_out": "1x30"},
    "MoldauBalancerBlocked": {"moldau_balancer_state": "1x30"},
    "MoldauTableDoesNotAdvance": {"moldau_table_state": "1x30"},
    "MoldauTableGetsBadRecords": {"moldau_table_bad_records": "0x20 1x9"},
    "MoldauTableGetsInexactRecords": {"moldau_table_inexact_records": "0x20 1x9"},
    "MoldauTableSkippedRecords": {"moldau_table_skipped_offsets": "0x20 1x9"},
}
LAG_ALERTS = {
    "MoldauConsumerGroupFallsBehind": "moldau_group_lag",
    "MoldauShareGroupFallsBehind": "moldau_share_group_lag",
}


def node_series(cluster_id, node, values, role="leader"):
    node_id = f', node_id="{node}"'
    labels = {"moldau_node_info": f', cluster_id="{cluster_id}"{node_id}', "moldau_quorum_role": f', role="{role}"'}
    all_labels = labels | {"moldau_balancer_state": ', state="blocked"', "moldau_table_state": ', state="paused"'}
    all_labels["moldau_broker_unreachable"] = ', node_id="1"'
    target = f'job="moldau", instance="{cluster_id}-{node}"'
    return [
        {"series": f"{name}{{{target}{all_labels.get(name, '')}}}", "values": each}
        for name, each in (dict.fromkeys(labels, "1x30") | values).items()
    ]


def make_case(changes, alerts, second_node=()):
    """One Prometheus scrapes a healthy cluster, and one with `changes`. Each of `alerts` fires once."""
    expected = [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in alerts]
    firing = 'count by (alertname) (ALERTS{alertstate="firing"})'
    series = [*node_series("healthy", 1, HEALTHY), *node_series("other", 1, HEALTHY | changes), *second_node]
    return {
        "interval": "1m",
        "input_series": series,
        "promql_expr_test": [{"expr": firing, "eval_time": "30m", "exp_samples": expected}],
    }


def make_move(metric, former, current, alerts):
    """A group's coordinator moves to a second node."""
    return make_case({metric: former}, alerts, node_series("other", 2, {metric: current}, "observer"))


class AlertsTest(unittest.TestCase):
    def test_every_alert_has_a_case(self):
        self.assertEqual(set(re.findall(r"alert: (\w+)", RULES.read_text())), set(CAUSES))

    def test_alerts_and_dashboard_use_only_documented_metrics(self):
        text = RULES.read_text() + (RULES.parent / "grafana-dashboard.json").read_text()
        used = {re.sub("_(bucket|count|sum)$", "", name) for name in re.findall(r"\b(?:moldau|process)_\w+", text)}
        manual = (integration.ROOT / "docs/reference/metrics.md").read_text()
        self.assertEqual(used - set(re.findall(r"`(\w+)`", manual)), set())


@unittest.skipUnless(shutil.which("promtool"), "promtool of Debian's package prometheus is not installed")
class FiringTest(unittest.TestCase):
    def check(self, *cases):
        with tempfile.TemporaryDirectory() as directory:
            path = pathlib.Path(directory) / "cases.yml"
            path.write_text(json.dumps({"rule_files": [str(RULES)], "tests": cases}))
            checked = subprocess.run(["promtool", "test", "rules", path], capture_output=True, text=True)
        self.assertEqual(checked.returncode, 0, checked.stdout + checked.stderr)

    def test_each_cause_fires_its_alert_and_no_other(self):
        self.check(make_case({}, []), *(make_case(changes, [name]) for name, changes in CAUSES.items()))

    def test_broker_that_is_not_ready_does_not_count_as_unreachable(self):
        self.check(make_case(CAUSES["MoldauBrokerUnreachable"] | CAUSES["MoldauNotReady"], ["MoldauNotReady"]))

    def test_lag_of_new_or_deleted_group_is_silent(self):
        for metric in LAG_ALERTS.values():
            self.check(make_case({metric: "_x25 20000x5"}, []), make_case({metric: "20000x25 stale"}, []))

    def test_lag_fires_once_across_a_move_of_the_coordinator(self):
        for alert, metric in LAG_ALERTS.items():
            self.check(make_move(metric, "20000x24 stale", "_x26 20000x4", [alert]))

    def test_lag_that_two_nodes_report_counts_once(self):
        for metric in LAG_ALERTS.values():
            self.check(make_move(metric, "6000x30", "6000x30", []))

    def test_follower_counts_as_voter_and_observer_does_not(self):
        two_voters = CAUSES["MoldauVotersMissing"]
        self.check(
            make_case(two_voters, [], node_series("other", 2, {}, "follower")),
            make_case(two_voters, ["MoldauVotersMissing"], node_series("other", 2, {}, "observer")),
        )

    def test_unclean_election_before_the_first_scrape_fires(self):
        started = {"moldau_unclean_elections_total": "_x25 1x5", "moldau_uptime_seconds": "_x25 10+60x5"}
        self.check(make_case(started, ["MoldauUncleanElection"]))


if __name__ == "__main__":
    unittest.main()
