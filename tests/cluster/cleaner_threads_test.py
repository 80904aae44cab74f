#!/usr/bin/env python3
"""log.cleaner.threads compactions run at a time, also in one log directory."""

import unittest

import rig

# isort: split
import moldau_broker
import processes
import wire

PARTITIONS, THREADS = 4, 3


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
                    # Its time closes the segment.
                    connection.produce(rig.TOPIC, wire.record_batch([b"roll"], 1 << 40, keys=[b"last"]), index)
            settings = ("--add", "cleanup.policy=compact", "--add", "min.cleanable.dirty.ratio=0")
            moldau_broker.run("topic", "alter", rig.TOPIC, *settings, "--bootstrap", cluster.bootstrap)

            def is_compacted(index):
                return any(f"{rig.TOPIC}-{index} is compacted" in line for line in node.server.lines())

            processes.wait_until(lambda: all(map(is_compacted, small)), "the compaction of the small logs")
            self.assertFalse(any(map(is_compacted, large)))
            self.assertEqual(node.stop(), 0)


if __name__ == "__main__":
    rig.main()
