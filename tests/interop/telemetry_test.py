#!/usr/bin/env python3
"""Clients push the metrics that kafka-client-metrics has subscribed to, and /metrics shows them (KIP-714)."""

import re
import shutil
import subprocess
import unittest
import urllib.request

import interop
from interop import moldau_broker, processes

import share_queue  # isort: skip

CLIENT_METRICS = "org.apache.kafka.tools.ClientMetricsCommand"
SOFTWARE = {"apache-kafka-java", "kgo", "confluent-kafka-python"}


class Telemetry(unittest.TestCase):
    def test_three_clients_appear_in_the_metrics(self):
        if interop.target != "moldau":
            self.skipTest("Apache Kafka has no /metrics")
        commands = share_queue.worker_commands_or_skip(self)
        port = processes.free_ports(1)[0]
        broker = self.enterContext(interop.new_broker(overrides={"moldau.http.listener": f"127.0.0.1:{port}"}))

        def subscriptions(*arguments):
            return interop.tool(broker, CLIENT_METRICS, *arguments).stdout

        def page():
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=processes.DEADLINE_S) as response:
                return response.read().decode()

        moldau_broker.run("topic", "create", "jobs", "-b", broker.address)
        subscriptions("--alter", "--name", "all", "--metrics", "org.apache.kafka.", "--interval", "500")
        self.assertEqual(subscriptions("--list").split(), ["all"])
        self.assertIn("interval.ms=500", subscriptions("--describe", "--name", "all"))
        described = moldau_broker.run("config", "describe", "--client-metrics", "all", "-b", broker.address).stdout
        self.assertRegex(described, r"interval.ms +500")
        for name, command in commands.items():
            words = [*map(str, command), broker.address, "workers", "jobs"]
            self.addCleanup(processes.Server(name, words, broker.directory / f"{name}.log").kill)
        processes.wait_until(lambda: set(re.findall('software="(.*?)"', page())) == SOFTWARE, "pushes of all clients")

        text = page()
        self.assertRegex(text, r"\nmoldau_client_consumer_\w+_total\{client_id=")
        self.assertIn("\nmoldau_telemetry_dropped_points_total 0\n", text)
        if shutil.which("promtool"):
            checked = subprocess.run(["promtool", "check", "metrics"], input=text, capture_output=True, text=True)
            self.assertIn(checked.returncode, (0, 3), checked.stderr)  # 3: remarks on the clients' names
        subscriptions("--delete", "--name", "all")
        self.assertEqual(subscriptions("--list").split(), [])


if __name__ == "__main__":
    interop.main()
