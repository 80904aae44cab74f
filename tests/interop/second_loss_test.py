#!/usr/bin/env python3
"""Three nodes on SeaweedFS: a loss, a trial, a deleted topic and a second loss, by docs/operating/backup.md."""

import json
import pathlib
import tempfile
import unittest

import interop

# isort: split
import apache_kafka
import backups
import containers
import processes
import s3_servers
import secured
import tiers
from cluster import Cluster
from mirrors import Site
from object_stores import remote, s3_settings
from schema_registry import Registry, avro_record

TOPICS, PARTITIONS, RECORDS = ("tiered", "plain", "compacted"), 3, 1200
NODE = tiers.NODE | {"moldau.remote.backup.interval.ms": 1000, backups.DELAY_KEY: 3_600_000}


class SecondLossTest(unittest.TestCase):
    def setUp(self):
        if interop.target != "moldau":
            self.skipTest("Apache Kafka has no backup")
        try:
            containers.conda_programs("seaweedfs")
            s3_servers.rclone_program()
        except apache_kafka.Unavailable as reason:
            self.skipTest(str(reason))
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="second-loss-")))
        url = self.enterContext(s3_servers.seaweedfs(self.directory))
        s3_servers.create_bucket(url, self.directory)
        self.store = s3_settings(url)
        self.config = ("--config", secured.write_properties(self.directory / "c", self.store))
        self.laps = 0

    def start(self):
        """Returns a cluster, whose first node has a registry."""
        cluster = Cluster(overrides=NODE | self.store | {backups.RECORDS_KEY: "true"})
        registry = Registry(*processes.free_ports(1))
        cluster.node(1).own_settings["moldau.registry.listener"] = registry.address
        return self.enterContext(cluster), Site(cluster.bootstrap), registry

    def work(self, site, registry):
        """Returns the owner, once its backup has this lap."""
        self.laps += 1
        for topic in TOPICS:
            values = tiers.values(self.laps * RECORDS, (self.laps + 1) * RECORDS)
            site.write(topic, [f"{int(each)}:{each}" for each in values], "--key-separator", ":", *tiers.SMALL_BATCHES)
            site.run("consume", topic, "--group", f"of-{topic}", "--from-beginning", "--max-messages", 400)
            registry.register(f"{topic}-value", avro_record(topic, *(f"f{lap}" for lap in range(self.laps))))
        marker = f"lap{self.laps}"
        site.run("topic", "create", marker)
        cluster_id = site.run("cluster", "id").strip()

        def find_owner():
            done = remote(self.directory, self.store, "verify", f"--backup={cluster_id}", "-o", "json")
            if done.returncode != 0:
                return None
            name = json.loads(done.stdout)["backup"]
            plan = remote(self.directory, self.store, "verify", f"--backup={name}", "--topics", marker)
            return plan.returncode == 0 and name.split("/")[0]

        return processes.wait_until(find_owner, "a complete backup", poll_s=0.5)

    def state(self, site, registry):
        records = {topic: sorted(site.read(topic, "-f", "%p:%o:%k:%s\n")) for topic in TOPICS}
        described = "".join(site.run("group", "describe", f"of-{topic}") for topic in TOPICS)
        # Topic, partition and offsets. The time lag grows with the clock.
        groups = [line.split()[:5] for line in described.splitlines() if line.startswith(TOPICS)]
        self.assertGreaterEqual(len(groups), len(TOPICS))
        return records, groups, registry.get("/schemas")

    def lose(self, cluster):
        for node in cluster.nodes:
            node.kill()

    def test_every_record_group_and_schema_returns(self):
        first, site, registry = self.start()
        tiers.create(site, "tiered", "--partitions", PARTITIONS)
        site.run("topic", "create", "plain", "--partitions", PARTITIONS)
        site.run("topic", "create", "compacted", "--partitions", PARTITIONS, "-c", "cleanup.policy=compact")
        lost_owner = self.work(site, registry)
        expected = self.state(site, registry)
        self.lose(first)

        second, site, registry = self.start()
        site.run("remote", "restore", *self.config, "--execute")
        self.assertEqual(self.state(site, registry), expected)
        owner = self.work(site, registry)
        site.run("remote", "forget", lost_owner, *self.config, "--accept-loss", "--execute")

        spare, spare_site, spare_registry = self.start()
        spare_site.run("remote", "restore", *self.config, "--execute")
        self.assertEqual(self.state(spare_site, spare_registry), self.state(site, registry))
        self.work(spare_site, spare_registry)
        self.lose(spare)

        self.work(site, registry)
        expected = self.state(site, registry)
        site.run("topic", "delete", "tiered")
        for query in ("", "?permanent=true"):
            registry.call("DELETE", f"/subjects/tiered-value{query}")
        site.run("remote", "restore", *self.config, "--topics", "tiered", "--execute")
        self.assertEqual(self.state(site, registry), expected)

        self.work(site, registry)
        expected = self.state(site, registry)
        self.assertEqual([len(each) for each in expected[0].values()], [4 * RECORDS] * len(TOPICS))
        self.lose(second)
        _, site, registry = self.start()
        self.assertIn(f"--backup={owner}", site.rejects("remote", "restore", *self.config))
        site.run("remote", "restore", *self.config, f"--backup={owner}", "--execute")
        self.assertEqual(self.state(site, registry), expected)


if __name__ == "__main__":
    interop.main()
