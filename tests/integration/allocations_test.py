#!/usr/bin/env python3
"""Allocations on the hot path: bounds that do not depend on how fast the machine is."""

import itertools
import mmap
import os
import pathlib
import statistics
import struct
import tempfile
import unittest

from integration import broker, create_topic  # first: it says where the others are

import processes
import wire

REQUESTS = 1000
TOPIC = "counted"
COUNTING = os.environ.get("COUNT_ALLOCATIONS")


@unittest.skipIf(os.environ.get("MOLDAU_SANITIZE"), "a sanitizer allocates by itself")
@unittest.skipUnless(COUNTING, "COUNT_ALLOCATIONS names the library that counts")
class Allocations(unittest.TestCase):
    def setUp(self):
        self.directory = tempfile.TemporaryDirectory()
        self.addCleanup(self.directory.cleanup)
        counter = pathlib.Path(self.directory.name) / "counter"
        counter.write_bytes(bytes(8))
        with open(counter, "r+b") as file:
            self.counter = mmap.mmap(file.fileno(), 8)
        self.addCleanup(self.counter.close)
        # What the broker does by itself now and then would be counted too.
        self.broker = broker(environment={"LD_PRELOAD": COUNTING, "ALLOCATION_COUNTER": str(counter), "MOLDAU_NO_BLOCK_CACHE": "1"},
                             **{"replica.high.watermark.checkpoint.interval.ms": "600000"})
        self.broker.start()
        self.addCleanup(self.broker.close)
        create_topic(self.broker, TOPIC)
        self.connection = wire.Connection(self.broker.port)
        self.addCleanup(self.connection.close)

    def allocations(self):
        return struct.unpack_from("=Q", self.counter)[0]

    def for_each(self, work):
        """Returns the median of the allocations of a warm call. The mean would count the broker's timers too,
        and so grow with the time that the calls take."""
        for _ in range(REQUESTS):
            work()
        totals = [self.allocations()]
        for _ in range(REQUESTS):
            work()
            totals.append(self.allocations())
        each = statistics.median(after - before for before, after in itertools.pairwise(totals))
        self.assertGreater(each, 0, "allocations are counted")
        print(f"{self.id().rpartition('.')[2]}: {each:.2f}")
        return each

    def produce(self, records, acks):
        batch = wire.record_batch([b"counted"] * records)
        return self.for_each(lambda: self.connection.produce(TOPIC, batch, acks=acks))

    def test_a_produce_allocates_a_bounded_number_of_times(self):
        self.assertLess(self.produce(1, acks=1), 25)

    def test_a_produce_with_acks_all_does_too(self):
        self.assertLess(self.produce(1, acks=-1), 39)

    def test_a_produce_of_more_records_allocates_no_more_often(self):
        self.assertLess(self.produce(100, acks=1), self.produce(1, acks=1) + 2)

    def test_a_fetch_allocates_a_bounded_number_of_times(self):
        self.connection.produce(TOPIC, wire.record_batch([b"counted"]))
        self.assertLess(self.for_each(lambda: self.connection.fetch(TOPIC, 0, 0)), 48)

    def idle_fetch(self, topic, partitions, has_session):
        create_topic(self.broker, topic, partitions)
        wanted = [wire.text(topic) + wire.array([struct.pack(">iqqi", n, 0, -1, 1000) for n in range(partitions)])]
        session, epochs = 0, itertools.count() if has_session else itertools.repeat(-1)

        def fetch():
            nonlocal session
            limits = struct.pack(">iiiibii", -1, 1, 1, 1000, 0, session, next(epochs))
            answer = self.connection.call(wire.FETCH, 7, limits + wire.array([] if session else wanted) + wire.array([]))
            _, error, session = struct.unpack_from(">ihi", answer)
            self.assertEqual((error, session != 0), (0, has_session))

        return self.for_each(fetch)

    def test_fetch_without_news_allocates_nothing_for_its_partitions(self):
        self.assertLess(self.idle_fetch("session", 200, has_session=True), 25)
        self.assertLess(self.idle_fetch("no-session", 200, has_session=False), 37)

    def test_each_further_offset_of_a_commit_allocates_only_its_key_and_value(self):
        create_topic(self.broker, "wide", 8)
        self.connection.call(wire.FIND_COORDINATOR, 0, wire.text("group"))
        processes.wait_until(lambda: self.connection.commit("group", "wide", [0]) == 0, "the coordinator")
        one, eight = (self.for_each(lambda n=n: self.connection.commit("group", "wide", [7] * n)) for n in (1, 8))
        self.assertEqual(self.connection.committed("group", "wide", 8), [(0, 7)] * 8)
        self.assertLess(eight - one, 7 * 2 + 10)  # the batch and the response grow a few times


if __name__ == "__main__":
    unittest.main()
