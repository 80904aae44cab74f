#!/usr/bin/env python3
"""The backup of records on three nodes: lost writers and leaders, lagging partitions, and an unclean election."""

import json
import pathlib
import tempfile
import unittest

import rig  # It makes the modules of tests/lib known.

# isort: split
import backups
import processes
import secured
import tiers
from cluster import Cluster
from mirrors import Site
from object_stores import directory_settings, remote

RECORDS = tiers.values(0, 1000)


class BackupTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = self.directory / "store"
        self.root.mkdir()
        self.store = directory_settings(self.root)
        self.restore = ("remote", "restore", "--config", secured.write_properties(self.directory / "c", self.store))

    def start(self, roles=3):
        own = {backups.RECORDS_KEY: "true", backups.DELAY_KEY: 3_600_000}
        cluster = self.enterContext(Cluster(roles, overrides=rig.SHORT_SESSIONS | tiers.NODE | self.store | own))
        return cluster, Site(cluster.bootstrap)

    def test_new_cluster_has_the_records_of_all_writers_and_leaders(self):
        self.cluster, self.site = self.start()
        tiers.create(self.site, "tiered", "--replica-assignment", "1:2:3")
        self.site.run("topic", "create", "plain", "--replica-assignment", "1:2:3,2:3:1")
        for half in (RECORDS[:500], RECORDS[500:]):
            self.site.write("tiered", half, *tiers.SMALL_BATCHES)
            self.site.write("plain", half, "--partition", 0)
            self.site.write("plain", half, "--partition", 1)
            backups.wait_for_end(self.root, "tiered", int(half[-1]) + 1)
            backups.wait_for_end(self.root, "plain", int(half[-1]) + 1, index=1)
            if self.cluster.node(1).is_running:
                self.site.run("topic", "trim", "plain:1", "--before", 123, "--execute")
                self.cluster.node(1).kill()
        for node in self.cluster.nodes[1:]:
            node.kill()
        cluster, site = self.start()
        site.run(*self.restore, "--execute")
        for node in cluster.nodes:
            node.kill()
            self.assertEqual(site.read("tiered"), RECORDS)
            self.assertEqual([site.read("plain", "-p", index) for index in "01"], [RECORDS, RECORDS[123:]])
            node.start()
            cluster.wait_until_in_sync()

    def test_lost_single_replica_lags_and_returns_by_the_advice(self):
        self.cluster, self.site = self.start()
        self.site.run("topic", "create", "single", "--replica-assignment", "3")
        self.site.run("topic", "create", "other", "--replica-assignment", "1:2")
        self.site.write("single", RECORDS)
        backups.wait_for_end(self.root, "single", len(RECORDS))
        self.cluster.node(3).kill()
        self.cluster.replace_disk(self.cluster.node(3))
        self.cluster.node(3).start()
        self.site.write("other", ["later"])
        backups.wait_for(self.root, lambda each: backups.end(each, "other") and backups.lagging(each) == ["single"])
        listed = json.loads(remote(self.directory, self.store, "list", "--backups", "-o", "json").stdout)
        self.assertIn(["single-0"], [each["lagging_partitions"] for each in listed if not each["complete"]])
        health = self.site.attempt("cluster", "health").stdout
        self.assertNotIn("delete the topic", health)
        self.site.run(*self.restore, "--topics", "single", "--as", "again", "--execute")
        self.assertEqual(self.site.read("again"), RECORDS)

    def fill_beside_a_stopped_follower(self):
        self.cluster, self.site = self.start(["broker,controller", "broker", "broker"])
        own = {"min_insync_replicas": 1, "segment_ms": 200}
        tiers.create(self.site, "t", "--replica-assignment", "2:3", **own)
        self.site.write("t", RECORDS[:10])
        self.cluster.node(3).stop()
        self.site.write("t", RECORDS[10:], *tiers.SMALL_BATCHES)
        backups.wait_for(self.root, lambda each: backups.partition(each, "t")["copied_end"] == len(RECORDS))
        backups.wait_for_end(self.root, "t", len(RECORDS))

    def elect_the_follower(self):
        self.cluster.node(2).kill()
        self.cluster.node(3).start()

        def is_elected():
            self.site.attempt("partition", "elect", "t", "--unclean")
            return self.cluster.partitions("t")[0].leader == 3

        processes.wait_until(is_elected, "the unclean election", poll_s=0.2)
        self.cluster.node(2).start()

    def test_unclean_election_is_noticed_although_the_log_has_grown_again(self):
        self.fill_beside_a_stopped_follower()
        self.root.rename(self.directory / "away")
        self.elect_the_follower()
        self.site.write("t", tiers.values(5000, 6200), *tiers.SMALL_BATCHES)
        (self.directory / "away").rename(self.root)
        backups.wait_for(self.root, lambda each: [lost["name"] for lost in each.get("lost_records", [])] == ["t"])

    def test_records_behind_an_unclean_election_are_listed_and_can_be_restored(self):
        self.fill_beside_a_stopped_follower()
        before = backups.now()
        self.elect_the_follower()
        others = tiers.values(5000, 5100)
        self.site.write("t", others)
        backups.wait_for(self.root, lambda each: backups.partition(each, "t")["copied_end"] == 110)
        backups.wait_for_end(self.root, "t", 110)
        newest = (*self.restore, "--topics", "t", "--as", "newest", "--execute")
        self.assertIn("topic 't' may have lost records", self.site.rejects(*newest))
        plan = self.site.json(*newest, "--accept-loss")
        self.assertEqual([each["end"] for each in plan["omissions"] if "unclean" in each["reason"]], [len(RECORDS)])
        self.assertEqual(self.site.read("newest"), RECORDS[:10] + others)
        self.site.run(*self.restore, "--topics", "t", "--as", "earlier", "--at", before, "--execute")
        self.assertEqual(self.site.read("earlier"), RECORDS)


if __name__ == "__main__":
    unittest.main()
