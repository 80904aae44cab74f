#!/usr/bin/env python3
"""Upgrades a directory of an earlier release, and its cluster under load. MOLDAU_BEFORE names its binary."""

import os
import pathlib
import tempfile
import unittest

import rig

# isort: split
import moldau_broker
import processes
import secured
import tiers
from cluster import MoldauProgram
from mirrors import Site
from object_stores import directory_settings
from schema_registry import Registry, avro_record

BEFORE = os.environ.get("MOLDAU_BEFORE")


@unittest.skipUnless(BEFORE, "MOLDAU_BEFORE is not set")
class DirectoryTest(unittest.TestCase):
    RECORDS = tiers.values(0, 2000)

    def fill(self, site, registry):
        site.run("topic", "create", "t", "--partitions", 1, "-c", "internal.segment.bytes=50000")
        site.write("t", self.RECORDS, "--transactional", *tiers.SMALL_BATCHES)
        site.run("consume", "t", "--group", "readers", "--from-beginning", "--max-messages", 700)
        site.run("config", "alter", "--brokers", "--add", "log.retention.ms=86400000")
        site.run("acl", "grant", "User:alice", "--producer", "--topic", "t")
        site.run("user", "create", "alice", "--password-file", "/dev/stdin", stdin="a password\n")
        site.run("quota", "set", "--user", "alice", "--produce", "1MB")
        registry.register("t-value", avro_record("r"))

    def upgrade_after(self, end):
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        *ports, registry_port = processes.free_ports(3)
        registry = Registry(registry_port)
        settings = {
            "moldau.registry.listener": registry.address,
            "authorizer.class.name": secured.AUTHORIZER,
            "super.users": "User:ANONYMOUS",
        }
        old = self.enterContext(moldau_broker.MoldauBroker(home, ports, settings, executable=BEFORE))
        site = Site(old.address)
        self.fill(site, registry)

        def describe():
            return site.run("export", "--registry", f"http://{registry.address}") + site.run("user", "list")

        before = describe()
        end(old)
        (home / "store").mkdir()
        settings |= tiers.NODE | directory_settings(home / "store")
        new = self.enterContext(moldau_broker.MoldauBroker(home, ports, settings))
        self.assertEqual(describe(), before)
        self.assertEqual(site.run("consume", "t", "--group", "readers", "-e").split(), self.RECORDS[700:])
        site.run("config", "alter", "--topic", "t", "--add", "local.retention.bytes=0")
        tiers.enable(site, "t")
        tiers.wait_until_released(new.data / "t-0")
        self.assertEqual(site.read("t"), self.RECORDS)

    def test_directory_opens_whole_after_a_stop(self):
        self.upgrade_after(moldau_broker.MoldauBroker.stop)

    def test_directory_opens_whole_after_a_kill(self):
        self.upgrade_after(moldau_broker.MoldauBroker.kill)


@unittest.skipUnless(BEFORE, "MOLDAU_BEFORE is not set")
class UpgradeTest(rig.FaultTest):
    def upgrade(self, cluster, producer):
        for node in cluster.nodes:
            cluster.create_topic(f"before-{node.id}", 50)
            # The new release must open the directory after either end.
            node.kill() if node.id == 2 else node.stop()
            node.program = MoldauProgram()
            node.start()
            cluster.wait_until_in_sync()
            producer.wait_for_progress()
            self.group.wait_for_progress()
        moldau_broker.run("cluster", "health", "--wait", "1m", "--bootstrap", cluster.bootstrap, timeout_s=90)
        # This needs the new release's registration of each broker and controller.
        Site(cluster.bootstrap).run("rule", "set", "all", "--partitions", "1..100")

    def test_cluster_upgrades_node_by_node(self):
        self.run_faults(self.upgrade, program=MoldauProgram(BEFORE), overrides=rig.SHORT_SESSIONS)


if __name__ == "__main__":
    rig.main()
