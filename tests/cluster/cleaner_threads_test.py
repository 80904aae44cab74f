#!/usr/bin/env python3
"""log.cleaner.threads compactions run at a time, also in one log directory."""

import os
import pathlib
import subprocess
import tempfile
import unittest

import rig

# isort: split
import moldau_broker
import processes
import wire
from ext4_disk import Ext4Disk

PARTITIONS, THREADS = 4, 3


def start_compaction(bootstrap):
    settings = ("--add", "cleanup.policy=compact", "--add", "min.cleanable.dirty.ratio=0")
    moldau_broker.run("topic", "alter", rig.TOPIC, *settings, "--bootstrap", bootstrap)


def close_segment(connection, index):
    """By the time of its record."""
    connection.produce(rig.TOPIC, wire.record_batch([b"roll"], 1 << 40, keys=[b"last"]), index)


def is_compacted(node, index):
    return any(f"{rig.TOPIC}-{index} is compacted" in line for line in node.server.lines())


class CleanerThreadsTest(unittest.TestCase):
    def test_a_slow_compaction_holds_up_no_other_log(self):
        """At the limited rate, the compaction of a large log takes a quarter of an hour."""
        overrides = {
            "log.cleaner.threads": THREADS,
            "log.cleaner.backoff.ms": 50,
            "log.cleaner.io.max.bytes.per.second": THREADS * 2000,
        }
        with rig.Cluster(1, overrides=overrides) as cluster:
            cluster.create_topic(rig.TOPIC, PARTITIONS)
            large, small = range(THREADS - 1), range(THREADS - 1, PARTITIONS)
            node = cluster.wait_for_leader(rig.TOPIC)
            with wire.Connection(node.port) as connection:
                rig.produce(connection, rig.TOPIC, b"first")  # waits until the topic's partitions are open
                for index in range(PARTITIONS):
                    value = bytes(900_000 if index in large else 1)
                    connection.produce(rig.TOPIC, wire.record_batch([value], keys=[b"key"]), index)
                    close_segment(connection, index)
            start_compaction(cluster.bootstrap)
            processes.wait_until(lambda: all(is_compacted(node, each) for each in small), "the small logs' compaction")
            self.assertFalse(any(is_compacted(node, each) for each in large))
            self.assertEqual(node.stop(), 0)

    def test_compactions_do_not_count_the_same_free_space(self):
        """The disk has room for the copies of two logs, but not for all."""
        disk = Ext4Disk(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())))
        self.addCleanup(disk.remove)
        try:
            disk.insert_new(400 << 20)
        except (OSError, subprocess.CalledProcessError) as error:
            self.skipTest(f"no file system can be mounted here: {error}")
        logs = range(6)
        overrides = {
            "log.dirs": disk.mount / "data",
            "log.cleaner.threads": len(logs),
            "log.cleaner.backoff.ms": 50,
            "log.cleaner.io.max.bytes.per.second": 200e6,
            "log.segment.delete.delay.ms": 0,
            "log.segment.bytes": 32 << 20,
        }
        with moldau_broker.MoldauBroker(overrides=overrides) as node, wire.Connection(node.port) as connection:
            moldau_broker.run("topic", "create", rig.TOPIC, "-p", str(len(logs)), "--bootstrap", node.address)
            rig.produce(connection, rig.TOPIC, b"first")

            def free_bytes():
                status = os.statvfs(disk.mount)
                return status.f_bavail * status.f_frsize

            # It comes before the records, because the node measures the free space only once a second.
            with (disk.mount / "ballast").open("wb") as ballast:
                os.posix_fallocate(ballast.fileno(), 0, free_bytes() - (90 << 20) - len(logs) * 50 * 500_000)
            for key in range(50):
                batch = wire.record_batch([bytes(500_000)], keys=[b"%d" % max(key, 1)])
                for index in logs:
                    connection.produce(rig.TOPIC, batch, index)
            for index in logs:
                close_segment(connection, index)
            start_compaction(node.address)

            def is_done():
                self.assertGreater(free_bytes(), 5 << 20)
                return all(is_compacted(node, index) for index in logs)

            processes.wait_until(is_done, "the compactions")


if __name__ == "__main__":
    rig.main()
