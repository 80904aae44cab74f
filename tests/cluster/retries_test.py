#!/usr/bin/env python3
"""Retries of an idempotent producer are recognised after later batches, a compaction and a crash."""

import struct
import unittest

import rig

# isort: split
import moldau_broker
import processes
import wire

PRODUCER, OUT_OF_ORDER_SEQUENCE_NUMBER = 7, 45


def keyed_batch(sequence, value=b"value"):
    batch = bytearray(wire.record_batch([value], keys=[b"key"]))
    struct.pack_into(">qhi", batch, 43, PRODUCER, 0, sequence)
    struct.pack_into(">I", batch, 17, wire.crc32c(batch[21:]))
    return bytes(batch)


def send(node, sequences):
    """Returns the offsets. A broker names itself as leader before it has opened the partition."""

    def try_all():
        with wire.Connection(node.port) as connection:
            try:
                return [connection.produce(rig.TOPIC, keyed_batch(sequence)) for sequence in sequences]
            except wire.Refused as refusal:
                if refusal.code != rig.NOT_LEADER_OR_FOLLOWER:
                    raise
                return None

    return processes.wait_until(try_all, "the leader")


def record_counts(node):
    with wire.Connection(node.port) as connection:
        data, counts = connection.fetch(rig.TOPIC, 0, 0), []
    while data:
        counts.append(struct.unpack_from(">i", data, 57)[0])
        data = data[12 + struct.unpack_from(">i", data, 8)[0] :]
    return counts


class RetriesTest(unittest.TestCase):
    def test_new_batches_reach_the_new_leader_before_the_retries(self):
        """Java's producer does so while its requests to the old leader are open."""
        with rig.Cluster(overrides={"auto.leader.rebalance.enable": "false"}) as cluster:
            cluster.create_topic(rig.TOPIC, 1)
            old = cluster.wait_for_leader(rig.TOPIC)
            self.assertEqual(send(old, range(5)), [0, 1, 2, 3, 4])
            old.stop()
            new = cluster.wait_for_leader(rig.TOPIC)
            self.assertEqual(send(new, [0, *range(5, 10)]), [0, 5, 6, 7, 8, 9])
            self.assertEqual(send(new, [1, 2, 3, 4, 10]), [1, 2, 3, 4, 10])
            # franz-go begins at 0 again after it has purged a topic.
            for sequence in (1, 9):
                with wire.Connection(new.port) as connection, self.assertRaises(wire.Refused) as refusal:
                    connection.produce(rig.TOPIC, keyed_batch(sequence, b"other"))
                self.assertEqual(refusal.exception.code, OUT_OF_ORDER_SEQUENCE_NUMBER)

    def test_compaction_leaves_one_empty_batch_and_forgets_no_retry(self):
        """kafka-go 0.4.51 panics at two empty batches in a row."""
        with rig.Cluster(1, overrides={"log.cleaner.backoff.ms": 50}) as cluster:
            settings = ("-c", "cleanup.policy=compact", "-c", "min.cleanable.dirty.ratio=0", "-c", "segment.ms=100")
            moldau_broker.run("topic", "create", rig.TOPIC, "-p", "1", *settings, "--bootstrap", cluster.bootstrap)
            node = cluster.wait_for_leader(rig.TOPIC)
            send(node, range(5))

            def is_compacted():
                with wire.Connection(node.port) as connection:
                    end = connection.produce(rig.TOPIC, wire.record_batch([b"newer"], keys=[b"key"]))
                    self.time += 1000
                    connection.produce(rig.TOPIC, wire.record_batch([b"roll"], self.time, keys=[b"%d" % end]))
                return record_counts(node)[0] == 0

            self.time = 0
            processes.wait_until(is_compacted, "the compaction", poll_s=0.2)
            self.assertEqual(record_counts(node).count(0), 1)
            node.kill()
            node.start()
            self.assertEqual(send(cluster.wait_for_leader(rig.TOPIC), range(5)), [0, 1, 2, 3, 4])


if __name__ == "__main__":
    rig.main()
