#!/usr/bin/env python3
"""The deletion of a topic with a table in a cluster, while producers write and processes are killed."""

import concurrent.futures
import pathlib
import subprocess
import tempfile
import threading
import unittest

import integration
from integration import processes

# isort: split
import iceberg_tables as tables
import moldau_broker
import wire
from cluster import Cluster
from mirrors import Site

RECORD = wire.record_batch([b"v"])
EARLIEST = -2
UNKNOWN_TOPIC = 3


def try_writing(node, partition=0, acks=1):
    """Returns the error code."""
    try:
        with wire.Connection(node.port) as connection:
            connection.produce("t", RECORD, partition, acks)
    except wire.Refused as refusal:
        return refusal.code
    return 0


class ClusterTest(unittest.TestCase):
    def start(self, nodes, **settings):
        self.lake = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "lake"
        settings |= {"moldau.tables.directory": self.lake, "moldau.shards": integration.SHARDS}
        self.cluster = self.enterContext(Cluster(nodes, overrides=settings | {"log.retention.ms": -1}))
        self.site = Site(f"127.0.0.1:{self.cluster.node(1).port}")

    def delete(self):
        processes.wait_until(lambda: self.site.attempt("topic", "delete", "t").returncode == 0, "the deletion")


class ProducersTest(ClusterTest):
    def test_table_has_every_record_that_any_node_acknowledged(self):
        self.start(3)
        self.site.run("topic", "create", "t", "--partitions", 3, "-c", "moldau.table.mode=text")
        tables.catch_up(self.site, "t")
        acknowledged = [0, 0, 0]
        is_over = threading.Event()

        def write(partition):
            leader = self.cluster.wait_for_leader("t", partition)
            while not is_over.wait(0.002):
                error = try_writing(leader, partition, acks=-1 if partition else 1)
                acknowledged[partition] += error == 0
                if error == UNKNOWN_TOPIC:
                    return

        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            producers = [pool.submit(write, partition) for partition in range(3)]
            try:
                processes.wait_until(lambda: all(acknowledged), "records on each node")
                self.delete()
            finally:
                is_over.set()
        for each in producers:
            each.result()
        self.assertGreaterEqual(tables.row_count(self.lake, "t"), sum(acknowledged))


class PausedFollowerTest(ClusterTest):
    """Requests that need the follower wait for as long as it is paused. The other node does everything else."""

    def setUp(self):
        settings = {
            "offsets.topic.replication.factor": 1,
            "broker.session.timeout.ms": 300_000,
            "replica.lag.time.max.ms": 300_000,
        }
        self.start(["broker,controller", "broker"], **settings)
        self.leader, self.follower = self.cluster.nodes
        self.follower.stop()
        self.site.attempt("group", "describe", "creates-the-offsets-topic")
        self.cluster.wait_for_leader("__consumer_offsets")
        self.follower.start()
        self.cluster.wait_until_complete()
        self.site.run("topic", "create", "t", "--replica-assignment", "1:2", "-c", "moldau.table.mode=text")
        tables.catch_up(self.site, "t")

    def begin(self, *words):
        command = [moldau_broker.binary(), *words, "--bootstrap", self.site.bootstrap]
        process = self.enterContext(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.addCleanup(process.kill)
        return process

    def write_above_the_high_watermark(self):
        self.follower.pause()
        self.assertEqual(try_writing(self.leader), 0)

    def is_closed(self):
        return "moldau.table.closure" in self.site.attempt("config", "describe", "--topic", "t").stdout

    def test_deletion_is_refused_until_all_records_are_replicated_and_leaves_the_topic_writable(self):
        self.write_above_the_high_watermark()
        self.assertIn("may lack records", self.site.rejects("topic", "delete", "t"))
        processes.wait_until(lambda: try_writing(self.leader) == 0, "a write")
        self.assertNotIn("was not finished", "".join(self.leader.server.lines()))
        self.follower.resume()
        self.delete()
        self.assertEqual(tables.row_count(self.lake, "t"), 2)

    def test_topic_takes_writes_again_after_the_deleting_node_was_killed(self):
        self.write_above_the_high_watermark()
        self.begin("topic", "delete", "t")
        processes.wait_until(self.is_closed, "the closure")
        self.leader.kill()
        self.leader.start()
        self.follower.resume()
        self.cluster.wait_until_complete()
        processes.wait_until(lambda: try_writing(self.cluster.wait_for_leader("t")) == 0, "a write", poll_s=0.2)

    def test_killed_command_accepts_no_later_loss(self):
        self.lake.rename(self.lake.with_name("away"))
        self.lake.mkdir()
        self.site.write("t", range(10))
        self.follower.pause()
        trim = self.begin("topic", "trim", "t", "--before", "4", "--execute", "--accept-loss")
        with wire.Connection(self.leader.port) as connection:
            processes.wait_until(lambda: connection.offset_of_time("t", 0, EARLIEST)[1] == 4, "the trim")
        trim.kill()
        trim.wait()
        self.follower.resume()
        self.assertIn("lacks up to 6 records", self.site.rejects("topic", "delete", "t"))


if __name__ == "__main__":
    unittest.main()
