#!/usr/bin/env python3
"""Mirrors, restores, repairs and descriptions while one broker of several is lost or damaged."""

import pathlib
import tempfile
import unittest

import rig  # It makes the modules of tests/lib known.

# isort: split
import backups
import processes
import repairs
import secured
import tiers
from cluster import Cluster
from mirrors import ANY_LOOPBACK_PORT, Site
from moldau_broker import MoldauBroker
from object_stores import directory_settings


class LostBrokerTest(unittest.TestCase):
    def start(self, settings=None):
        self.cluster = self.enterContext(Cluster(3, overrides=rig.SHORT_SESSIONS | (settings or {})))
        self.site = Site(self.cluster.bootstrap)

    def test_mirror_goes_on_without_its_only_bootstrap_broker_also_after_a_restart(self):
        self.start()
        node = self.enterContext(MoldauBroker(overrides=ANY_LOOPBACK_PORT))
        target, first = Site(node.address), self.cluster.node(1)
        self.site.run("topic", "create", "t", "--replica-assignment", "1:2:3")
        self.site.write("t", ["one"])
        target.run("mirror", "create", "dr", "--source", f"{first.host}:{first.port}", "--topics", ".*", "--execute")
        target.wait_for("dr", "t", high_watermark=1)
        first.kill()
        self.site.write("t", ["two"])
        target.wait_for("dr", "t", high_watermark=2)
        node.kill()
        node.start()
        self.site.run("topic", "create", "later")
        self.site.write("later", ["three"])
        target.wait_for("dr", "later", high_watermark=1)

    def test_restore_gives_three_replicas_while_a_broker_is_down(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (directory / "store").mkdir()
        store = directory_settings(directory / "store")
        self.start(tiers.NODE | store | {backups.RECORDS_KEY: "true", backups.DELAY_KEY: 3_600_000})
        self.site.run("topic", "create", "t", "--replica-assignment", "1:2:3")
        self.site.write("t", ["value"])
        backups.wait_for_end(directory / "store", "t", 1)
        self.cluster.node(3).stop()
        restore = ("remote", "restore", "--config", secured.write_properties(directory / "c", store))
        self.site.run(*restore, "--topics", "t", "--as", "copy", "--execute")
        self.assertEqual(sorted(self.cluster.partitions("copy")[0].replicas), [1, 2, 3])
        self.assertEqual(self.site.read("copy"), ["value"])

    def test_partition_with_a_dead_leader_is_unavailable_without_a_controller(self):
        self.start()
        self.site.run("topic", "create", "t", "--replica-assignment", "1:2:3")
        self.cluster.wait_until_in_sync()
        for number in (1, 2):
            self.cluster.node(number).kill()
        survivor = Site(f"{self.cluster.node(3).host}:{self.cluster.node(3).port}")

        def is_listed():
            return "t" in survivor.attempt("topic", "describe", "--unavailable-partitions").stdout.split()

        processes.wait_until(is_listed, "the unavailable partition", 30)

    def test_repair_of_one_replica_loses_nothing(self):
        self.start()
        self.site.run("topic", "create", "t", "--replica-assignment", "1:2:3", "--config", repairs.SMALL_SEGMENTS)
        self.site.write("t", repairs.VALUES, "--batch-size", 500)
        damaged = self.cluster.node(1)
        damaged.stop()
        repairs.damage_first_middle_and_last(damaged.data / "t-0")
        self.assertIn("t-0 loses nothing", repairs.repair(damaged.properties, "--execute").stdout)
        damaged.start()
        self.cluster.wait_until_in_sync()
        processes.wait_until(lambda: self.site.attempt("partition", "elect", "t:0").returncode == 0, "the election")
        processes.wait_until(lambda: self.cluster.wait_for_leader("t").id == 1, "the former leader")
        self.assertEqual(self.site.read("t", "-X", "check.crcs=true"), repairs.VALUES)


if __name__ == "__main__":
    rig.main()
