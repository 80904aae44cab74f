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

PRODUCER, OUT_OF_ORDER_SEQUENCE_NUMBER, PRODUCER_FENCED = 7, 45, 90


def keyed_batch(sequence, value=b"value", timestamp=0, more=()):
    """`more` are further records, each with its value as key."""
    batch = bytearray(wire.record_batch([value, *more], timestamp, keys=[b"key", *more]))
    struct.pack_into(">qhi", batch, 43, PRODUCER, 0, sequence)
    struct.pack_into(">I", batch, 17, wire.crc32c(batch[21:]))
    return bytes(batch)


def send(node, sequences, more=()):
    """Returns the offsets. A broker names itself as leader before it has opened the partition."""

    def try_all():
        with wire.Connection(node.port) as connection:
            try:
                return [connection.produce(rig.TOPIC, keyed_batch(sequence, more=more)) for sequence in sequences]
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


def configure(cluster, *settings):
    """Returns the only node, which has applied the settings, because it has restarted."""
    options = [word for setting in settings for word in ("--add", setting)]
    moldau_broker.run("config", "alter", "--topic", rig.TOPIC, *options, "--bootstrap", cluster.bootstrap)
    cluster.node(1).stop()
    cluster.node(1).start()
    return cluster.wait_for_leader(rig.TOPIC)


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
    def assert_refused(self, node, batch, code=OUT_OF_ORDER_SEQUENCE_NUMBER):
        with wire.Connection(node.port) as connection, self.assertRaises(wire.Refused) as refusal:
            connection.produce(rig.TOPIC, batch)
        self.assertEqual(refusal.exception.code, code)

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
                self.assert_refused(new, keyed_batch(sequence, b"other"))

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
            for sequence in (0, 4):
                self.assert_refused(node, keyed_batch(sequence, b"other"))

    def test_new_records_are_refused_even_if_they_differ_only_where_compaction_has_removed_one(self):
        with rig.Cluster(1, overrides={"log.cleaner.backoff.ms": 50}) as cluster:
            node = create_compacted_topic(cluster)
            with wire.Connection(node.port) as connection:
                connection.produce(rig.TOPIC, keyed_batch(0, more=[b"kept"]))
                compact_until(node, first_count=1)
                self.assertEqual(connection.produce(rig.TOPIC, keyed_batch(0, more=[b"kept"])), 0)
            self.assert_refused(node, keyed_batch(0, more=[b"other"]))
            self.assert_refused(node, keyed_batch(0, b"other", more=[b"kept"]))

    def test_retry_of_a_compacted_batch_is_recognised_after_the_topic_has_changed(self):
        for kept in (1, 0):
            with self.subTest(kept=kept), rig.Cluster(1, overrides={"log.cleaner.backoff.ms": 50}) as cluster:
                node = create_compacted_topic(cluster)
                more = [b"kept"] * kept
                send(node, [0], more)
                compact_until(node, first_count=kept)
                self.assertEqual(send(configure(cluster, "message.timestamp.type=LogAppendTime"), [0], more), [0])
                self.assert_refused(node, keyed_batch(0, b"other", timestamp=1, more=more))

    def test_after_a_change_of_the_codec_an_equal_header_proves_no_retry_of_sequence_0(self):
        with rig.Cluster(1) as cluster:
            cluster.create_topic(rig.TOPIC, 1)
            send(cluster.wait_for_leader(rig.TOPIC), [0, 1])
            trim_before(cluster, 2)
            node = configure(cluster, "compression.type=gzip")
            self.assertEqual(send(node, [1]), [1])
            self.assert_refused(node, keyed_batch(0, b"other"), PRODUCER_FENCED)
            self.assert_refused(node, keyed_batch(0, b"other", timestamp=1))

    def test_retry_that_the_topic_compresses_with_another_level_ends_its_producer(self):
        with rig.Cluster(1) as cluster:
            cluster.create_topic(rig.TOPIC, 1)
            node = configure(cluster, "compression.type=gzip", "compression.gzip.level=1")
            more = [b"%d" % (number * number) for number in range(1000)]
            send(node, [0], more)
            trim_before(cluster, len(more) + 1)
            send(configure(cluster, "compression.gzip.level=9"), [len(more) + 1])
            self.assert_refused(node, keyed_batch(0, more=more), PRODUCER_FENCED)

    def test_without_a_checksum_a_first_batch_that_may_be_a_retry_ends_its_producer(self):
        """The node reads the compacted log, as a new replica would."""
        for timestamps in ("CreateTime", "LogAppendTime"):
            settings = {"log.cleaner.backoff.ms": 50, "log.message.timestamp.type": timestamps}
            with self.subTest(timestamps), rig.Cluster(1, overrides=settings) as cluster:
                node = create_compacted_topic(cluster)
                send(node, [0], more=[b"kept"])
                compact_until(node, first_count=1)
                node.kill()
                for snapshot in node.data.glob(f"{rig.TOPIC}-0/*.snapshot"):
                    snapshot.unlink()
                node.start()
                send(cluster.wait_for_leader(rig.TOPIC), [2])
                self.assert_refused(node, keyed_batch(0, more=[b"other"]))
                for value in (b"value", b"other"):
                    self.assert_refused(node, keyed_batch(0, value, more=[b"kept"]), PRODUCER_FENCED)

    def test_first_batch_is_new_if_only_its_timestamp_differs_and_a_later_one_is_a_retry(self):
        """franz-go begins at 0 again after a purge. sarama stamps a retry again."""
        for timestamps in ("CreateTime", "LogAppendTime"):
            settings = {"log.message.timestamp.type": timestamps}
            with self.subTest(timestamps), rig.Cluster(1, overrides=settings) as cluster:
                cluster.create_topic(rig.TOPIC, 1)
                node = cluster.wait_for_leader(rig.TOPIC)
                send(node, range(2))
                for start in (0, 2):
                    trim_before(cluster, start)
                    self.assert_refused(node, keyed_batch(0, timestamp=1))
                    self.assertEqual(send(node, [0]), [0])
                    with wire.Connection(node.port) as connection:
                        self.assertEqual(connection.produce(rig.TOPIC, keyed_batch(1, timestamp=1)), 1)

    def test_new_records_with_the_sequences_of_deleted_ones_are_not_taken_for_a_retry(self):
        with rig.Cluster(1) as cluster:
            cluster.create_topic(rig.TOPIC, 1)
            node = cluster.wait_for_leader(rig.TOPIC)
            send(node, range(2))
            trim_before(cluster, 2)
            self.assertEqual(send(node, range(2)), [0, 1])
            self.assert_refused(node, keyed_batch(0, b"other"))

    def test_deleted_records_are_known_without_their_timestamps_after_a_restart_and_an_election(self):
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
            for sequence in range(3):
                self.assert_refused(leader, keyed_batch(sequence, b"other"))


if __name__ == "__main__":
    rig.main()
