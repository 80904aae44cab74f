#!/usr/bin/env python3
"""Compaction leaves what Apache Kafka's leaves.

Both compact copies of one directory, and Apache Kafka's tool prints the same of each file. Exceptions are what depends
on the clock or on a codec's library, and the batch without records at the end of a segment of ours (docs/internals/adr/0008).
After transactions, consumers of both isolation levels get the same records from both.
"""

import re
import shutil
import unittest

import interop
from interop import apache_kafka, moldau_broker, processes, tool

TOPIC = "keyed"
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
NEVER, ALWAYS = "1.0", "0.0001"
SETTINGS = {"log.cleaner.backoff.ms": "100", "replica.high.watermark.checkpoint.interval.ms": "100",
            "log.flush.offset.checkpoint.interval.ms": "100", "log.segment.delete.delay.ms": "0"}
DELETED = "NULL"  # the console producer's word for a tombstone


def produce(broker, lines, codec, batch_bytes=300):
    tool(broker, apache_kafka.CONSOLE_PRODUCER, "--topic", TOPIC, "--compression-codec", codec,
         "--batch-size", batch_bytes, "--reader-property", "parse.key=true", "--reader-property", "key.separator==",
         "--reader-property", f"null.marker={DELETED}",
         stdin="".join(f"{line}\n" for line in lines))


def set_dirty_ratio(broker, ratio):
    tool(broker, apache_kafka.CONFIGS, "--alter", "--entity-type", "topics", "--entity-name", TOPIC,
         "--add-config", f"min.cleanable.dirty.ratio={ratio}")


def segments(broker):
    return sorted((broker.data / f"{TOPIC}-0").glob("*.log"))


def cleaned_up_to(broker):
    """As the checkpoint of cleaners has it."""
    path = broker.data / "cleaner-offset-checkpoint"
    found = re.search(rf"^{TOPIC} 0 (\d+)$", path.read_text() if path.exists() else "", re.M)
    return int(found.group(1)) if found else None


def comparable(line):
    """The line without delete horizons, and without sizes and checksums of compressed bytes."""
    line = re.sub(r"position: \d+ ", "", line)
    if "deleteHorizonMs: OptionalLong[" in line or re.search(r"compresscodec: (?!none)", line):
        line = re.sub(r" size: \d+ ", " ", re.sub(r" crc: \d+ ", " ", line))
    return re.sub(r"OptionalLong\[\d+\]", "OptionalLong[then]", line)


def without_its_end(ours, theirs):
    """Our lines without the last one, where that is a batch without records and theirs do not end with one."""
    is_empty = [lines and lines[-1].startswith("baseOffset") and " count: 0 " in lines[-1] for lines in (ours, theirs)]
    return ours[:-1] if is_empty == [True, False] else ours


ISOLATION_LEVELS = ("read_committed", "read_uncommitted")


def transactions(broker, *what):
    return apache_kafka.java("moldau.interop.Transactions", broker.address, TOPIC, *what).stdout.splitlines()


def read_by_consumers(broker):
    """The lines `offset key=value` of all records, by isolation level."""
    return {isolation: transactions(broker, isolation) for isolation in ISOLATION_LEVELS}


def latest_values(lines):
    """By key, of those that are not deleted."""
    latest = dict(line.split()[1].split("=") for line in lines[:-1])
    return {key: value for key, value in latest.items() if value != "null"}


class Compaction(unittest.TestCase):
    def compact(self, broker):
        """Compacts all that may be, and leaves the broker running."""
        self.addCleanup(broker.close)
        broker.start()
        wanted = int(segments(broker)[-1].stem)
        set_dirty_ratio(broker, ALWAYS)
        processes.wait_until(lambda: cleaned_up_to(broker) == wanted,
                             lambda: f"a log cleaned up to {wanted}, not {cleaned_up_to(broker)}", server=broker.server)
        set_dirty_ratio(broker, NEVER)

    def compacted(self, broker):
        """What Apache Kafka's tool says of each segment after the compaction."""
        self.compact(broker)
        broker.stop()
        dumps = {}
        dump = apache_kafka.dump_log(",".join(map(str, segments(broker))), "--deep-iteration", "--print-data-log")
        self.assertNotIn("isvalid: false", dump)
        for line in dump.splitlines():
            if line.startswith("Dumping "):
                lines = dumps[line.rsplit("/", 1)[-1]] = []
            else:
                lines.append(comparable(line))
        return dumps

    def both_compact(self, kafka):
        """Compares, and leaves `kafka` stopped with its own result."""
        before = sum(path.stat().st_size for path in segments(kafka))
        copy = self.stopped_copy(kafka)
        theirs, ours = self.compacted(kafka), self.compacted(copy)
        self.assertLess(sum(path.stat().st_size for path in segments(kafka)), before / 2)
        self.assertEqual(list(ours), list(theirs))
        self.maxDiff = 4000
        for name, lines in theirs.items():
            with self.subTest(name):
                self.assertEqual(without_its_end(ours[name], lines), lines)

    def stopped_copy(self, kafka):
        kafka.stop()
        copy = moldau_broker.MoldauBroker(ports=(kafka.port, kafka.controller_port), overrides=SETTINGS)
        shutil.copytree(kafka.data, copy.data)
        return copy

    def new_kafka(self, delete_retention_ms):
        kafka = apache_kafka.KafkaBroker(overrides={**SETTINGS, "transaction.state.log.num.partitions": "1"})
        self.addCleanup(kafka.close)
        kafka.start()
        tool(kafka, apache_kafka.TOPICS, "--create", "--topic", TOPIC, "--config", "cleanup.policy=compact",
             "--config", f"min.cleanable.dirty.ratio={NEVER}", "--config", "internal.segment.bytes=6000",
             "--config", "index.interval.bytes=500", "--config", f"delete.retention.ms={delete_retention_ms}")
        return kafka

    def kafka_with_records(self, delete_retention_ms):
        kafka = self.new_kafka(delete_retention_ms)
        self.more_records(kafka, 0)
        return kafka

    def more_records(self, kafka, first):
        """Some keys many times and some once, a few of them deleted, in batches of different sizes and codecs."""
        for round_, codec in enumerate(CODECS):
            lines = []
            for i in range(200):
                number = first + round_ * 200 + i
                key = f"once-{number}" if i % 17 == 0 else f"key-{number * number % 61}"
                lines.append(f"{key}={DELETED if i % 23 == 5 else f'value {number} ' * (1 + i % 3)}")
            produce(kafka, lines, codec, batch_bytes=60 if codec == "none" and first == 0 else 300)

    def test_tombstones_that_stay(self):
        self.both_compact(self.kafka_with_records(delete_retention_ms=86_400_000))

    def test_a_second_time_with_tombstones_that_go(self):
        kafka = self.kafka_with_records(delete_retention_ms=0)
        self.both_compact(kafka)
        kafka.start()
        self.more_records(kafka, 1000)
        self.both_compact(kafka)

    def test_transactions_again_and_again(self):
        """Each time markers and tombstones of the time before may go."""
        kafka = self.new_kafka(delete_retention_ms=0)
        for first in (0, 1000, 2000):
            transactions(kafka, "write-keyed", first)
            before = read_by_consumers(kafka)
            copy = self.stopped_copy(kafka)
            after = []
            for broker in (copy, kafka):
                self.compact(broker)
                after.append(read_by_consumers(broker))
                broker.stop()
            ours, theirs = after
            for isolation in ISOLATION_LEVELS:
                with self.subTest(isolation, first=first):
                    self.assertEqual(ours[isolation], theirs[isolation])
                    self.assertLess(len(ours[isolation]), len(before[isolation]) / 2)
            self.assertEqual(latest_values(ours["read_committed"]), latest_values(before["read_committed"]))
            kafka.start()


if __name__ == "__main__":
    interop.main()
