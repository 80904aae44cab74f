#!/usr/bin/env python3
"""After kill -9 under load, the segments alone have each acknowledged batch: Apache Kafka knows no journal.

Each kill has a topic of its own, whose files are set aside before Moldau starts again. Apache Kafka then opens all of
them in one start. MOLDAU_KILLS sets their number.
"""

import collections
import concurrent.futures
import contextlib
import os
import pathlib
import random
import shutil
import struct
import threading
import unittest

import interop
import last_release
import processes
import soak
import wire
from interop import apache_kafka, moldau_broker

KILLS = int(os.environ.get("MOLDAU_KILLS", "200"))
PARTITIONS = 2
CHECKPOINTS = ("recovery-point-offset-checkpoint", "replication-offset-checkpoint")
# The acks of each producer, and its requests in flight.
PRODUCERS = ((-1, 5), (-1, 5), (-1, 2), (1, 1))
SEED = soak.choose_seed()
CRC = slice(17, 21)


class Load:
    """Producers that record the checksum of each acknowledged batch, by partition and offset."""

    def __init__(self, broker, topic, batches, wanted):
        self.broker, self.topic, self.batches, self.wanted = broker, topic, batches, wanted
        self.acknowledged = {}
        self.has_enough = threading.Event()

    def produce(self, acks, depth, chance):
        sent = collections.deque()
        with contextlib.suppress(OSError), wire.Connection(self.broker.port) as connection:
            while True:
                while len(sent) < depth:
                    number, partition = connection.next_id(), chance.randrange(PARTITIONS)
                    batch = chance.choice(self.batches)
                    body = wire.produce_body(self.topic, [(partition, batch)], acks)
                    connection.socket.sendall(wire.request(wire.PRODUCE, wire.PRODUCE_VERSION, number, body))
                    sent.append((number, partition, batch))
                number, partition, batch = sent.popleft()
                self.acknowledged[partition, wire.produced(connection.answer(number))] = batch[CRC]
                if len(self.acknowledged) >= self.wanted:
                    self.has_enough.set()

    def run_until_kill(self, chance):
        with concurrent.futures.ThreadPoolExecutor(len(PRODUCERS)) as threads:
            producers = [threads.submit(self.produce, *each, random.Random(chance.random())) for each in PRODUCERS]
            has_enough = self.has_enough.wait(processes.DEADLINE_S)
            self.broker.kill()
        for producer in producers:
            producer.result()
        assert has_enough, "the producers are stuck"
        return self.acknowledged


def stored_checksums(port, topic):
    """Returns None while a partition is not served."""
    found = {}
    with contextlib.suppress(RuntimeError, OSError), wire.Connection(port) as connection:
        for partition in range(PARTITIONS):
            offset = 0
            while data := connection.fetch(topic, partition, offset, max_wait_ms=0):
                position = 0
                while position + 12 <= len(data):
                    base, size = struct.unpack_from(">qi", data, position)
                    if position + 12 + size <= len(data):
                        found[partition, base] = data[position : position + 21][CRC]
                        offset = base + 1
                    position += 12 + size
        return found
    return None


def checkpoint_lines(path, topic):
    return [line for line in path.read_text().splitlines() if line.startswith(f"{topic} ")] if path.exists() else []


class Kills(unittest.TestCase):
    def setUp(self):
        if interop.target != "moldau":
            self.skipTest("only Moldau has a journal")
        self.chance = random.Random(SEED)
        self.broker = interop.new_broker()
        self.addCleanup(self.broker.close)

    def create(self, topic):
        shape = ("--partitions", str(PARTITIONS), "--config", "segment.bytes=1048576", "--config", "retention.ms=-1")
        moldau_broker.run("topic", "create", topic, *shape, "--bootstrap", self.broker.address)

    def assert_stored(self, port, topic, acknowledged):
        def has_all():
            return acknowledged.items() <= (stored_checksums(port, topic) or {}).items()

        processes.wait_until(has_all, f"the acknowledged batches of {topic} (seed {SEED})")

    def test_apache_kafka_finds_each_acknowledged_batch(self):
        batches = [wire.record_batch([self.chance.randbytes(self.chance.randrange(100, 12_000))]) for _ in range(40)]
        aside = self.broker.directory / "aside"
        acknowledged, lines = {}, {name: [] for name in CHECKPOINTS}
        for topic in (f"killed{number}" for number in range(KILLS)):
            self.broker.start()
            self.create(topic)
            load = Load(self.broker, topic, batches, self.chance.randrange(50, 600))
            acknowledged[topic] = load.run_until_kill(self.chance)
            for directory in self.broker.data.glob(f"{topic}-*"):
                shutil.copytree(directory, aside / directory.name)
            for name in CHECKPOINTS:
                lines[name] += checkpoint_lines(self.broker.data / name, topic)
        for directory in aside.iterdir():
            shutil.rmtree(self.broker.data / directory.name)
            directory.rename(self.broker.data / directory.name)
        for name, kept in lines.items():
            (self.broker.data / name).write_text("\n".join(["0", str(len(kept)), *kept, ""]))

        ports = (self.broker.port, self.broker.controller_port)
        kafka = apache_kafka.KafkaBroker(directory=self.broker.directory, ports=ports)
        self.addCleanup(kafka.close)
        kafka.start()
        for topic, expected in acknowledged.items():
            self.assert_stored(kafka.port, topic, expected)
        print(f"{KILLS} kills, {sum(map(len, acknowledged.values()))} acknowledged batches")

    def check_replay(self, writer, reader):
        """The segments lose all but their first batch, as in a power cut, so only the journal has the others."""
        batches = [wire.record_batch([self.chance.randbytes(500)]) for _ in range(40)]
        self.broker.close()
        quiet = {"replica.high.watermark.checkpoint.interval.ms": "600000"}
        self.broker = self.enterContext(moldau_broker.MoldauBroker(executable=writer, overrides=quiet))
        self.create("cut")
        with wire.Connection(self.broker.port) as connection:
            for partition in range(PARTITIONS):
                connection.produce("cut", batches[0], partition)
            acknowledged = {}
            for partition in list(range(PARTITIONS)) * 10:
                sent = [(connection.next_id(), batch) for batch in self.chance.sample(batches, 10)]
                for number, batch in sent:
                    body = wire.produce_body("cut", [(partition, batch)])
                    connection.socket.sendall(wire.request(wire.PRODUCE, wire.PRODUCE_VERSION, number, body))
                acknowledged |= {(partition, wire.produced(connection.answer(n))): batch[CRC] for n, batch in sent}
        self.broker.kill()
        for segment in pathlib.Path(self.broker.data).glob("cut-*/*.log"):
            os.truncate(segment, len(batches[0]))
        ports = (self.broker.port, self.broker.controller_port)
        with moldau_broker.MoldauBroker(directory=self.broker.directory, ports=ports, executable=reader) as other:
            self.assert_stored(other.port, "cut", acknowledged)

    def test_last_release_replays_our_journal(self):
        self.check_replay(None, last_release.binary())

    def test_journal_of_the_last_release_is_replayed(self):
        self.check_replay(last_release.binary(), None)


if __name__ == "__main__":
    interop.main()
