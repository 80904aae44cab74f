#!/usr/bin/env python3
"""Mirrors, restores, repairs and descriptions while one broker of several is lost or damaged."""

import copy
import pathlib
import subprocess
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
        self.cluster.node(2).stop()
        self.cluster.node(1).kill()
        survivor = Site(f"{self.cluster.node(3).host}:{self.cluster.node(3).port}")

        def is_listed():
            return "t" in survivor.attempt("topic", "describe", "t", "--unavailable-partitions").stdout.split()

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

    def write_transaction(self, topic, value, commits):
        command = ["kcat", "-b", self.cluster.bootstrap, "-P", "-t", topic, "-X", f"transactional.id={topic}"]
        if commits:
            subprocess.run(command, input=f"{value}\n".encode(), capture_output=True, check=True)
            return
        with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL) as writer:
            writer.stdin.write(f"{value}\n".encode() * 20_000)  # kcat reads large pieces
            writer.stdin.flush()
            uncommitted = ("-X", "isolation.level=read_uncommitted")
            processes.wait_until(lambda: value in self.site.read(topic, *uncommitted), "the open transaction")
            writer.kill()
        # A successor aborts it. If that one also wrote, its record could share a segment with the marker.
        subprocess.run(command, input=b"", capture_output=True, check=True)

    def test_transactions_keep_their_outcomes_when_a_repaired_log_is_copied(self):
        self.start({"transaction.state.log.num.partitions": 1})
        # By the topic: its transactions, and the number of the marker that is lost.
        histories = {"middle": ("first aborted last", 0), "end": ("first last", 1), "index": ("first aborted last", 1)}
        for topic, (values, _) in histories.items():
            self.site.run("topic", "create", topic, "--replica-assignment", 1, "--config", "segment.ms=1")
            for value in values.split():
                self.write_transaction(topic, value, value != "aborted")
            processes.wait_until(lambda topic=topic: self.site.read(topic) == ["first", "last"], "the markers")
        damaged = self.cluster.node(1)
        damaged.stop()
        for topic, (_, number) in histories.items():
            path, position = repairs.find_markers(damaged.data / f"{topic}-0")[number]
            repairs.overwrite(path, position + 30, 4)
            if topic == "index":
                for each in path.parent.glob(f"{path.stem}.*"):
                    each.unlink()
        done = repairs.repair(damaged.properties, "--execute")
        self.assertEqual(done.returncode, 0, done.stderr)
        damaged.start()
        self.cluster.wait_until_in_sync()
        for topic in histories:
            self.assertEqual(self.site.read(topic), ["first", "last"], topic)
            self.site.run("topic", "alter", topic, "--add", "min.insync.replicas=1")
            self.site.run("partition", "move", f"{topic}:0", "--replicas", 2, "--fewer-replicas", "--execute")
            processes.wait_until(lambda topic=topic: self.cluster.wait_for_leader(topic).id == 2, "the move")
            self.assertEqual(self.site.read(topic), ["first", "last"], topic)


class ProtectionTest(unittest.TestCase):
    def test_dedicated_controller_judges_by_the_files_of_the_brokers(self):
        cluster = Cluster(["controller", "broker"], overrides=rig.SHORT_SESSIONS)
        broker = cluster.node(2)
        broker.program = copy.copy(broker.program)
        broker.program.settings = broker.program.settings | {
            "log.cleanup.policy": "compact",
            "log.retention.hours": 240,
        }
        site = Site(self.enterContext(cluster).bootstrap)
        protected = "--config=moldau.protected=true"
        site.run("topic", "create", "compacted", protected)
        site.run("topic", "create", "expiring", protected, "--config=cleanup.policy=delete")
        self.assertIn("protected", site.rejects("topic", "alter", "compacted", "--add", "cleanup.policy=delete"))
        self.assertIn("protected", site.rejects("topic", "alter", "expiring", "--add", "retention.ms=8d"))
        site.run("topic", "alter", "expiring", "--add", "retention.ms=30d")


if __name__ == "__main__":
    rig.main()
