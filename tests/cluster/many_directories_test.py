#!/usr/bin/env python3
"""Twelve log directories need no more sockets between brokers, and no more passes of compaction, than one."""

import collections
import pathlib
import unittest

import rig

# isort: split
import moldau_broker
import processes
import wire

KEYS, BUFFER_BYTES = 20_000, 2 << 20  # a twelfth of the buffer holds a third of the keys
ESTABLISHED = "01"


def make_cluster(nodes, directories, overrides=None):
    cluster = rig.Cluster(nodes, overrides=overrides)
    for node in cluster.nodes:
        node.further_log_dirs = [node.directory / f"disk-{number}" for number in range(1, directories)]
    return cluster


def count_sockets(cluster):
    """Counts the connections to the brokers' listeners."""
    rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
    by_port = collections.Counter(int(row[2].split(":")[1], 16) for row in rows if row[3] == ESTABLISHED)
    return sum(by_port[node.port] for node in cluster.nodes)


def sockets_with(directories):
    with make_cluster(3, directories) as cluster:
        cluster.create_topic(rig.TOPIC, 144)
        for index, partition in cluster.partitions(rig.TOPIC).items():
            cluster.wait_for_leader(rig.TOPIC, index)
            with wire.Connection(cluster.node(partition.leader).port) as connection:
                processes.wait_until(lambda: is_replicated(connection, index), "the replication")  # noqa: B023
        return count_sockets(cluster)


def is_replicated(connection, index):
    try:
        connection.produce(rig.TOPIC, wire.record_batch([b"value"]), index)
    except wire.Refused as refusal:
        if refusal.code != rig.NOT_LEADER_OR_FOLLOWER:
            raise
        return False
    return True


def passes_with(directories):
    overrides = {"log.cleaner.dedupe.buffer.size": BUFFER_BYTES, "log.cleaner.backoff.ms": 50}
    with make_cluster(1, directories, overrides) as cluster:
        cluster.create_topic(rig.TOPIC, 1)
        node = cluster.wait_for_leader(rig.TOPIC)
        with wire.Connection(node.port) as connection:
            rig.produce(connection, rig.TOPIC, b"first")
            for first in range(0, KEYS, 500):
                keys = [b"%d" % key for key in range(first, first + 500)]
                connection.produce(rig.TOPIC, wire.record_batch([b"v"] * len(keys), keys=keys))
            # Its time closes the segment.
            end = connection.produce(rig.TOPIC, wire.record_batch([b"roll"], 1 << 40, keys=[b"last"]))
        settings = ("--add", "cleanup.policy=compact", "--add", "min.cleanable.dirty.ratio=0")
        moldau_broker.run("topic", "alter", rig.TOPIC, *settings, "--bootstrap", cluster.bootstrap)
        node.wait_for_log(f"is compacted up to offset {end}:")
        return sum("is compacted up to" in line for line in node.server.lines())


class ManyDirectoriesTest(unittest.TestCase):
    def test_directories_share_the_connections_to_leaders(self):
        self.assertLessEqual(sockets_with(12), sockets_with(1))

    def test_each_directory_has_the_whole_buffer_of_the_cleaner(self):
        self.assertEqual((passes_with(1), passes_with(12)), (1, 1))


if __name__ == "__main__":
    rig.main()
