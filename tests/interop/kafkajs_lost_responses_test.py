#!/usr/bin/env python3
"""An idempotent KafkaJS producer writes keyed records while every twentieth response is lost. A group then reads each
record exactly once, and in order.

For a broker that already runs with `--override advertised.listeners=PLAINTEXT://127.0.0.1:19092`, set
MOLDAU_PORTS=9092,19092: the port on which it listens, and the port of the proxy.
"""

import collections
import itertools
import os
import pathlib
import struct
import tempfile
import time
import unittest
import uuid

import interop

# isort: split
import apache_kafka
import cluster_state
import processes
import wire
from cutting_proxy import Proxy
from faults import drivers
from faults.proxied_cluster import CREATE_TOPICS, TIMEOUT
from faults.traps import client_id

RECORDS, RECORDS_PER_CALL, PARTITIONS = 100_000, 100, 3
LOST_EVERY = 20
TIMEOUTS = drivers.Timeouts(request_s=30, session_s=45)


class LosingProxy(Proxy):
    """Ends a connection in place of every twentieth response to the client `name`, from its first Produce on."""

    def __init__(self, port, broker_port, name):
        self._name = name
        self._responses = itertools.count()
        self._has_produced = False
        self.losses = 0
        super().__init__(port, broker_port)

    def _on_request(self, pair, frame):
        self._has_produced |= struct.unpack_from(">h", frame, 4)[0] == wire.PRODUCE
        pair.is_lossy = self._has_produced and client_id(frame) == self._name
        super()._on_request(pair, frame)

    def _on_response(self, pair, frame):
        if pair.is_lossy and next(self._responses) % LOST_EVERY == 0:
            self.losses += 1
            pair.end()
        else:
            super()._on_response(pair, frame)


class LostResponses(unittest.TestCase):
    def setUp(self):
        try:
            drivers.command("kafkajs")
        except apache_kafka.Unavailable as missing:
            self.skipTest(str(missing))
        if "MOLDAU_PORTS" in os.environ:
            broker_port, port = map(int, os.environ["MOLDAU_PORTS"].split(","))
        else:
            (port,) = processes.free_ports(1)
            overrides = {"advertised.listeners": f"PLAINTEXT://127.0.0.1:{port}"}
            broker_port = self.enterContext(interop.new_broker(overrides=overrides)).port
        self.topic = f"lost-responses-{uuid.uuid4().hex[:8]}"
        self.writer, self.reader = f"{self.topic}-writer", f"{self.topic}-reader"
        self.proxy = LosingProxy(port, broker_port, self.writer)
        self.addCleanup(self.proxy.close)
        self.create_topic(broker_port)
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.driver = drivers.Driver("kafkajs", f"127.0.0.1:{port}", TIMEOUTS, directory)
        self.addCleanup(self.driver.server.kill)

    def create_topic(self, port):
        topic = wire.text(self.topic) + struct.pack(">ih", PARTITIONS, -1) + wire.array([]) + wire.array([])
        with wire.Connection(port) as connection:
            connection.call(CREATE_TOPICS, 2, wire.array([topic]) + TIMEOUT + struct.pack("?", False))
        processes.wait_until(lambda: cluster_state.ask_metadata(("127.0.0.1", port), [self.topic]).partitions, "topic")

    def call(self, session, *words):
        status, *results = self.driver.start_call(session, *words).get(timeout=processes.DEADLINE_S).split()
        self.assertEqual(status, "ok", f"{words[0]}: {' '.join(results)}")
        return results

    def test_each_record_is_read_once_and_in_order(self):
        started_at = time.monotonic()
        self.call(self.writer, "producer", "idempotent", self.topic, "keys")
        for first in range(0, RECORDS, RECORDS_PER_CALL):
            self.call(self.writer, "send", ",".join(map(str, range(first, first + RECORDS_PER_CALL))))
        print(f"{RECORDS} records and {self.proxy.losses} lost responses in {time.monotonic() - started_at:.0f} s")
        self.assertGreaterEqual(self.proxy.losses, RECORDS // RECORDS_PER_CALL // LOST_EVERY)

        partitions = collections.defaultdict(list)
        self.call(self.reader, "consumer", "classic", self.topic)

        def has_read_all():
            words = self.call(self.reader, "poll")
            for word in words:
                partitions[word.split(":")[0]].append(int(word.split("/")[1]))
            return not words and sum(map(len, partitions.values())) >= RECORDS

        processes.wait_until(has_read_all, lambda: f"{RECORDS} records, not {sum(map(len, partitions.values()))}")
        self.call(self.reader, "close")
        self.assertTrue(sorted(itertools.chain(*partitions.values())) == list(range(RECORDS)), "lost or repeated")
        self.assertTrue(all(numbers == sorted(numbers) for numbers in partitions.values()), "reordered")


if __name__ == "__main__":
    interop.main()
