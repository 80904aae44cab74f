#!/usr/bin/env python3
"""Replicas in unusual states: a leader without committed records, extreme fetch sizes, tiered topics."""

import json
import struct
import unittest
import urllib.request

import rig  # It makes the modules of tests/lib known.

# isort: split
import moldau_broker
import processes
import repairs
import replicas
import wire
from cluster import Cluster
from mirrors import Site
from truncation_test import LEADER_ONLY, TOPIC, produce

ROLES = ["controller", "broker", "broker"]


def health(cluster):
    """Returns the problems by kind."""
    done = moldau_broker.run("cluster", "health", "-o", "json", "--bootstrap", cluster.bootstrap, check=False)
    return {problem["kind"]: problem for problem in json.loads(done.stdout)["problems"]}


def tails(node, *arguments, check=True):
    return moldau_broker.run("storage", "tails", *arguments, "--config", str(node.properties), check=check)


def start_with_metrics(cluster, node, settings):
    """Returns a function that reads one of the node's metrics."""
    address = f"127.0.0.1:{processes.free_ports(1)[0]}"
    node.write_properties({**cluster.settings(), **settings, "moldau.http.listener": address})
    node.start()

    def read_metric(name):
        with urllib.request.urlopen(f"http://{address}/metrics", timeout=processes.DEADLINE_S) as page:
            return next(float(line.split()[1]) for line in page if line.startswith(f"{name} ".encode()))

    return read_metric


def enable_tiering(node):
    """Appends the ConfigRecord that Apache Kafka's controller would write to the metadata log of a stopped node."""
    segment = max((node.data / "__cluster_metadata-0").glob("*.log"))
    stored = segment.read_bytes()
    epoch = int((segment.parent / "leader-epoch-checkpoint").read_text().split()[-2])
    texts = b"".join(map(wire.compact_text, (TOPIC, "remote.storage.enable", "true")))
    frame, config_record, version, topic_resource = 1, 4, 0, 2
    batch = bytearray(wire.record_batch([bytes([frame, config_record, version, topic_resource]) + texts + b"\0"]))
    struct.pack_into(">q", batch, 0, wire.end_offset(stored, 0))
    struct.pack_into(">i", batch, 12, epoch)
    segment.write_bytes(stored + batch)
    (node.data / ".moldau-checkpoint").unlink()


class ReplicaStorageTest(unittest.TestCase):
    def test_tail_after_a_vanished_segment_repeats_no_record_that_the_leader_has(self):
        with Cluster(ROLES, overrides={"replica.high.watermark.checkpoint.interval.ms": 3_600_000}) as cluster:
            site = Site(cluster.bootstrap)
            site.run("topic", "create", TOPIC, "--replication-factor", 2, "--config", repairs.SMALL_SEGMENTS)
            site.write(TOPIC, repairs.VALUES, "--batch-size", 500)
            leader = cluster.wait_for_leader(TOPIC)
            follower = next(node for node in cluster.brokers if node is not leader)
            follower.kill()
            repairs.segments(follower.data / f"{TOPIC}-0")[1].unlink()
            follower.start()
            cluster.wait_until_in_sync()
            self.assertIn("saved-tails", health(cluster))
            site.run("topic", "alter", TOPIC, "--add", "internal.segment.bytes=1048576")
            site.run("cluster", "tails", "--to", TOPIC, "--execute")
            self.assertEqual(site.read(TOPIC), repairs.VALUES)

    def test_follower_removes_records_that_a_batch_before_the_leaders_start_overlaps(self):
        settings = {"min.insync.replicas": 1, "unclean.leader.election.enable": "true"}
        with Cluster(ROLES, overrides=settings) as cluster:
            cluster.create_topic(TOPIC, 1)
            former = cluster.wait_for_leader(TOPIC)
            later = next(node for node in cluster.brokers if node is not former)
            produce(former, b"shared")
            later.stop()
            produce(former, b"lost")
            former.stop()
            later.start()
            processes.wait_until(lambda: cluster.wait_for_leader(TOPIC) is later, "the unclean election")
            with wire.Connection(later.port) as connection:
                self.assertEqual(connection.produce(TOPIC, wire.record_batch([b"1", b"2", b"3"])), 1)
            moldau_broker.run("topic", "trim", f"{TOPIC}:0", "--before=2", "--execute", "-b", f"127.0.0.1:{later.port}")
            former.start()
            former.wait_for_log(f"leader {later.id} has another batch at offset 1")
            cluster.wait_until_in_sync()

    def test_follower_saves_committed_records_that_its_leader_lacks(self):
        settings = {"min.insync.replicas": 1, "unclean.leader.election.enable": "true"}
        with Cluster(ROLES, overrides=settings) as cluster:
            cluster.create_topic(TOPIC, 1)
            whole = cluster.wait_for_leader(TOPIC)
            stale = next(node for node in cluster.brokers if node is not whole)
            produce(whole, b"shared")
            stale.stop()
            produce(whole, b"precious")
            whole.stop()
            stale.start()
            produce(cluster.wait_for_leader(TOPIC), b"other")
            read_metric = start_with_metrics(cluster, whole, settings)
            cluster.wait_until_in_sync()
            replicas.wait_until_equal([node.data / f"{TOPIC}-0" for node in cluster.brokers])

            problem = health(cluster)["saved-tails"]
            self.assertEqual(problem["nodes"], [whole.id])
            self.assertEqual(problem["partitions"], [{"topic": TOPIC, "partition": 0}])
            self.assertEqual(read_metric("moldau_saved_tails"), 1)
            self.assertEqual(read_metric("moldau_unsaved_tails"), 0)
            tail_id, *columns = tails(whole, "list").stdout.splitlines()[1].split()
            self.assertEqual(columns[:4], [f"{TOPIC}-0", "1", "1", "2"])
            for line in (f"saved as tail {tail_id}", f"{TOPIC}-0 is truncated from offset 2 to 1"):
                processes.wait_until(lambda line=line: line in whole.log_path.read_text(), line)

            copy = tails(whole, "export", "--to", str(cluster.directory / "rescued")).stdout.split()[-1]
            self.assertIn("precious", moldau_broker.run("log", "dump", "--print-data-log", copy).stdout)
            self.assertEqual(tails(whole, "discard", tail_id, "unknown", check=False).returncode, 4)
            tails(whole, "discard", tail_id)
            self.assertNotIn("saved-tails", health(cluster))

    def test_follower_with_largest_fetch_sizes_gets_many_batches_in_one_fetch(self):
        largest, count = 2**31 - 1, 200
        settings = {"replica.fetch.response.max.bytes": largest, "replica.fetch.max.bytes": largest}
        with Cluster(ROLES, overrides=settings) as cluster:
            cluster.create_topic(TOPIC, 1)
            leader = cluster.wait_for_leader(TOPIC)
            follower = next(node for node in cluster.brokers if node is not leader)
            follower.stop()
            read_metric = start_with_metrics(cluster, follower, settings)
            cluster.wait_until_in_sync()
            produce(leader, b"first")
            follower.pause()
            for _ in range(count):
                produce(leader, b"record", LEADER_ONLY)
            follower.resume()
            replicas.wait_until_equal([node.data / f"{TOPIC}-0" for node in cluster.brokers])
            # A follower flushes once for each response with records.
            self.assertLess(read_metric("moldau_flush_duration_seconds_count"), count / 4)

    def test_directory_with_tiered_topic_is_rejected(self):
        with Cluster(1) as cluster:
            cluster.create_topic(TOPIC, 1)
            node = cluster.node(1)
            node.stop()
            enable_tiering(node)
            for command in (("storage", "check"), ("broker",)):
                done = moldau_broker.run(*command, "--config", str(node.properties), check=False)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(f"tiered storage, which is enabled for topic '{TOPIC}'", done.stdout + done.stderr)


if __name__ == "__main__":
    rig.main()
