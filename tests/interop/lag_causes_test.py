#!/usr/bin/env python3
"""Each cause of lag is provoked with librdkafka in both protocols, and is named by the command and the metrics.

With DEFAULT_STALL=1 the broker waits as long as it does by default, and the test prints when each cause was named.
"""

import json
import os
import pathlib
import subprocess
import tempfile
import time
import unittest

import interop
from interop import apache_kafka

# isort: split
import client_packages
import processes
import prometheus
import tiers
from mirrors import Site
from object_stores import directory_settings

MEMBER = pathlib.Path(__file__).with_name("lagging_member.py")
PROTOCOLS = ("classic", "consumer")
STALL_MS = 45_000 if os.environ.get("DEFAULT_STALL") else 5000
# By the cause: how the member behaves, and a part of the message.
CAUSES = {
    "stuck": ("stuck", "'{name}' at 127.0.0.1 has been stuck at offset 3 of {name}-0"),
    "transaction": ("steady", "transaction of '{name}' has held the group at offset 1000"),
    "rebalances": ("crashing", "caused by the member '{name}' at 127.0.0.1"),
    "rebalances.rejoin": ("resubscribing", "subscription"),
    "stuck.tiered": ("stuck", "has been stuck at offset 3 of {name}-0"),
    "no-member": ("leaving", "offset 1 of {name}-0"),
    "quota": ("throttled", "throttles the member '{name}'"),
    "retention": ("stuck", "Retention will delete offset 3 of {name}-0"),
    "no-commit": ("silent", "'{name}' at 127.0.0.1"),
}
HEALTHY = {"idle": "steady", "slow": "slow", "markers": "steady", "pipeline": "steady"}


class LagCausesTest(unittest.TestCase):
    def setUp(self):
        if interop.target != "moldau":
            self.skipTest("only Moldau names causes")
        try:
            self.python = client_packages.python("librdkafka")
        except apache_kafka.Unavailable as missing:
            self.skipTest(str(missing))
        self.metrics = f"127.0.0.1:{processes.free_ports(1)[0]}"
        settings = {"moldau.http.listener": self.metrics, "moldau.group.stall.ms": STALL_MS}
        settings |= tiers.NODE | directory_settings(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())))
        self.broker = self.enterContext(
            interop.new_broker(overrides=settings | {"group.initial.rebalance.delay.ms": 0})
        )
        self.site = Site(self.broker.address)

    def start(self, protocol, behaviour, name):
        command = [self.python, MEMBER, self.broker.address, protocol, behaviour, name]
        self.addCleanup(self.enterContext(subprocess.Popen(command, stdin=subprocess.PIPE)).kill)

    def provoke(self, kind, protocol, behaviour):
        name = f"{kind}-{protocol}"
        settings = {"retention": {"retention.ms": "1h"}, "stuck.tiered": tiers.TOPIC}.get(kind, {})
        self.site.run("topic", "create", name, *(f"--config={key}={value}" for key, value in settings.items()))
        flags = {"markers": ["--transaction-records", 100], "quota": ["--batch-size", "2KiB"]}.get(
            kind, tiers.SMALL_BATCHES
        )
        age_s = 3000 if kind == "retention" else 0
        line = json.dumps({"value": "x" * 1000, "timestamp": int(time.time() - age_s) * 1000})
        self.site.write(name, [line] * 1000, "--json", *flags)
        if kind == "quota":
            self.site.run("quota", "set", "--client", name, "--consume", "1KiB")
        if kind == "transaction":
            self.start(protocol, "transaction", name)
        if kind == "pipeline":
            self.start(protocol, "pipeline", name)
        if kind == "stuck.tiered":
            tiers.wait_until_released(self.broker.data / f"{name}-0")
        self.start(protocol, behaviour, name)
        return name

    def groups(self):
        return {each["group"]: each for each in self.site.json("group", "describe", "--all")}

    def test_causes_are_named_and_healthy_groups_have_none(self):
        healthy = [self.provoke(kind, protocol, each) for kind, each in HEALTHY.items() for protocol in PROTOCOLS]
        missing = {
            self.provoke(kind, protocol, behaviour): (kind.split(".")[0], message, time.monotonic())
            for kind, (behaviour, message) in CAUSES.items()
            for protocol in PROTOCOLS
        }
        groups = {}

        def are_all_named():
            groups.update(self.groups())
            self.assertEqual([cause for name in healthy for cause in groups.get(name, {}).get("causes", [])], [])
            for name, (kind, message, since) in list(missing.items()):
                causes = groups.get(name, {}).get("causes", [])
                if any(each["kind"] == kind and message.format(name=name) in each["message"] for each in causes):
                    print(f"{name}: after {time.monotonic() - since:.0f} s")
                    del missing[name]
            return not missing

        # A crashing member has its partition for only a tenth of each second, which rarer looks could always miss.
        processes.wait_until(are_all_named, lambda: f"causes in {[groups.get(name) for name in missing]}", 120, 0.05)
        (silent,) = groups["no-commit-classic"]["partitions"]
        self.assertEqual((silent["committed_offset"], silent["lag"]), (None, 1000))
        self.assertGreaterEqual(groups["slow-classic"]["partitions"][0]["lag_ms"], STALL_MS)
        self.assertEqual(groups["markers-consumer"]["partitions"][0]["lag_ms"], 0)

        samples = prometheus.scrape(self.metrics)
        for kind in ("stuck", "transaction", "no-member", "retention"):
            self.assertEqual(samples[f'moldau_group_lag_cause{{group="{kind}-consumer",cause="{kind}"}}'], 1)
        self.assertEqual([name for name in healthy if any(f'_cause{{group="{name}"' in each for each in samples)], [])
        self.assertEqual(samples['moldau_group_uncommitted_lag{group="no-commit-classic"}'], 1000)
        self.assertGreaterEqual(samples['moldau_group_lag_seconds{group="stuck-classic"}'], STALL_MS / 1000)


if __name__ == "__main__":
    interop.main()
