#!/usr/bin/env python3
"""Retries of an idempotent producer are recognised after later batches, a compaction and a crash."""

import itertools
import struct
import unittest

import rig

# isort: split
import moldau_broker
import processes
import wire

PRODUCER, OUT_OF_ORDER_SEQUENCE_NUMBER = 7, 45


def keyed_batch(sequence, value=b"value", timestamp=0):
    return wire.with_producer(wire.record_batch([value], timestamp, keys=[b"key"]), PRODUCER, sequence)


def send(node, sequences, **content):
    """Returns the offsets. A broker names itself as leader before it has opened the partition."""

    def try_all():
        with wire.Connection(node.port) as connection:
            try:
                return [connection.produce(rig.TOPIC, keyed_batch(sequence, **content)) for sequence in sequences]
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


def create_compacted_topic(cluster):
    settings = ("-c", "cleanup.policy=compact", "-c", "min.cleanable.dirty.ratio=0", "-c", "segment.ms=100")
    moldau_broker.run("topic", "create", rig.TOPIC, "-p", "1", *settings, "--bootstrap", cluster.bootstrap)
    return cluster.wait_for_leader(rig.TOPIC)


def trim_before(cluster, offset):
    options = ("--before", str(offset), "--execute", "--bootstrap", cluster.bootstrap)
    moldau_broker.run("topic", "trim", rig.TOPIC, *options)


def compact_until(node, first_count):
    """Overwrites the key of keyed_batch() until the first batch has so many records."""
    times = itertools.count(1000, 1000)

    def is_compacted():
        with wire.Connection(node.port) as connection:
            end = connection.produce(rig.TOPIC, wire.record_batch([b"newer"], keys=[b"key"]))
            connection.produce(rig.TOPIC, wire.record_batch([b"roll"], next(times), keys=[b"%d" % end]))
        return record_counts(node)[0] == first_count

    processes.wait_until(is_compacted, "the compaction", poll_s=0.2)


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
            self.assertEqual(send(new, [1, 2, 3, 4, 10], timestamp=1), [1, 2, 3, 4, 10])
            # franz-go begins at 0 again after it has purged a topic. Kafka rejects that too.
            with self.assertRaises(wire.Refused) as refusal:
                send(new, [0], value=b"other")
            self.assertEqual(refusal.exception.code, OUT_OF_ORDER_SEQUENCE_NUMBER)

    def test_forgotten_producer_of_an_old_client_is_not_refused(self):
        """KafkaJS names no software. In a retry it would choose other partitions, and lose records."""
        with rig.Cluster() as cluster:
            cluster.create_topic(rig.TOPIC, 1)
            self.assertEqual(send(cluster.wait_for_leader(rig.TOPIC), [5, 6]), [0, 1])

    def test_compaction_leaves_one_empty_batch_and_forgets_no_retry(self):
        """kafka-go 0.4.51 panics at two empty batches in a row."""
        with rig.Cluster(1, overrides={"log.cleaner.backoff.ms": 50}) as cluster:
            node = create_compacted_topic(cluster)
            send(node, range(5))
            compact_until(node, first_count=0)
            self.assertEqual(record_counts(node).count(0), 1)
            node.kill()
            node.start()
            self.assertEqual(send(cluster.wait_for_leader(rig.TOPIC), range(5)), [0, 1, 2, 3, 4])

    def test_sequences_alone_identify_a_retry(self):
        """KafkaJS and sarama stamp a retry again. KafkaJS also chooses the partitions of keyless records again."""
        for timestamps in ("CreateTime", "LogAppendTime"):
            settings = {"log.message.timestamp.type": timestamps}
            with self.subTest(timestamps), rig.Cluster(1, overrides=settings) as cluster:
                cluster.create_topic(rig.TOPIC, 1)
                node = cluster.wait_for_leader(rig.TOPIC)
                send(node, range(2))
                for start in (0, 2):
                    trim_before(cluster, start)
                    self.assertEqual(send(node, range(2), timestamp=1), [0, 1])
                    self.assertEqual(send(node, range(2), value=b"other"), [0, 1])
                self.assertEqual(send(node, [2]), [2])

    def test_deleted_records_are_known_after_a_restart_and_an_election(self):
        with rig.Cluster(overrides={"log.message.timestamp.type": "LogAppendTime"}) as cluster:
            cluster.create_topic(rig.TOPIC, 1)
            send(cluster.wait_for_leader(rig.TOPIC), range(3))
            trim_before(cluster, 3)
            for node in cluster.nodes:
                node.stop()
                node.start()
                cluster.wait_until_in_sync(rig.TOPIC)
            leader = cluster.wait_for_leader(rig.TOPIC)
            self.assertEqual(send(leader, range(3)), [0, 1, 2])


if __name__ == "__main__":
    rig.main()
