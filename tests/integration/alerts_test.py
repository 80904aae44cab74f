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
    "moldau_active_controller": "1x30",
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
    "moldau_registry_connected": "1x30",
    "process_open_fds": "80x30",
    "process_max_fds": "100x30",
    "moldau_shard_busy_seconds_total": "0+50x30",
    "moldau_group_lag": "20000x19 0 20000x9",
}
CAUSES = {
    "MoldauDown": {"up": "0x30"},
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
    "MoldauRegistryDisconnected": {"moldau_registry_connected": "0x30"},
    "MoldauFewFileDescriptors": {"process_open_fds": "95x30"},
    "MoldauShardOverloaded": {"moldau_shard_busy_seconds_total": "0+58x30"},
    "MoldauConsumerGroupFallsBehind": {"moldau_group_lag": "20000x30"},
}


def cluster_series(cluster_id, values):
    target = f'job="moldau", instance="{cluster_id}-1"'
    series = [{"series": f"{name}{{{target}}}", "values": each} for name, each in values.items()]
    return [*series, {"series": f'moldau_node_info{{{target}, cluster_id="{cluster_id}"}}', "values": "1x30"}]


def make_case(changes, alerts):
    """One Prometheus scrapes a healthy cluster, and one with `changes`."""
    expected = [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in alerts]
    firing = 'count by (alertname) (ALERTS{alertstate="firing"})'
    return {
        "interval": "1m",
        "input_series": cluster_series("healthy", HEALTHY) + cluster_series("other", HEALTHY | changes),
        "promql_expr_test": [{"expr": firing, "eval_time": "30m", "exp_samples": expected}],
    }


class AlertsTest(unittest.TestCase):
    def test_every_alert_has_a_case(self):
        self.assertEqual(set(re.findall(r"alert: (\w+)", RULES.read_text())), set(CAUSES))

    def test_alerts_and_dashboard_use_only_documented_metrics(self):
        text = RULES.read_text() + (RULES.parent / "grafana-dashboard.json").read_text()
        used = {re.sub("_(bucket|count|sum)$", "", name) for name in re.findall(r"\b(?:moldau|process)_\w+", text)}
        manual = (integration.ROOT / "docs/operations/monitoring.md").read_text()
        self.assertEqual(used - set(re.findall(r"`(\w+)`", manual)), set())

    @unittest.skipUnless(shutil.which("promtool"), "promtool of Debian's package prometheus is not installed")
    def test_each_cause_fires_its_alert_and_no_other(self):
        cases = [make_case({}, []), *(make_case(changes, [name]) for name, changes in CAUSES.items())]
        with tempfile.TemporaryDirectory() as directory:
            path = pathlib.Path(directory) / "cases.yml"
            path.write_text(json.dumps({"rule_files": [str(RULES)], "tests": cases}))
            checked = subprocess.run(["promtool", "test", "rules", path], capture_output=True, text=True)
        self.assertEqual(checked.returncode, 0, checked.stdout + checked.stderr)


if __name__ == "__main__":
    unittest.main()
