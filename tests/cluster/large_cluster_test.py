#!/usr/bin/env python3
"""Real controllers with 30 stand-ins and many partitions. Nobody may be fenced or voted out because they are busy."""

import unittest

import rig

# isort: split
import large_loads
from large_cluster import LIMIT_S, large_cluster

BROKERS, PARTITIONS = 30, 100_000
# One slice has 500 changes, and one request of a leader 2,000.
MAX_BATCH_RECORDS = 2_000


class LargeClusterTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.large = cls.enterClassContext(large_cluster(BROKERS))
        cls.large.create(PARTITIONS)

    def setUp(self):
        self.large.fenced_but([])
        self.large.tail.largest_batch = 0

    def test_all_topics_are_listed_for_many_clients(self):
        large = self.large
        large.create_on_witness("beside")
        before = large_loads.peak_bytes(large.witness.server, reset=True)
        with large_loads.producing(large.witness.port, "beside"):
            sizes = large_loads.ask_all_topics(large.witness.address, 200, LIMIT_S)
        self.assertEqual(len(set(sizes)), 1)
        self.assertGreater(sizes[0], PARTITIONS * 40)
        self.assertLess(large_loads.peak_bytes(large.witness.server) - before, 300e6)
        self.assertEqual(large.fenced_but([]), [])

    def test_hand_over_comes_in_slices(self):
        large, broker = self.large, self.large.brokers[1]
        large.stop(broker)
        self.assertEqual(large.count_led_by([broker]), 0)
        self.assertLessEqual(large.tail.largest_batch, MAX_BATCH_RECORDS)
        large.bring_back([broker])
        self.assertEqual(large.fenced_but([broker]), [])

    def test_lost_zone_is_fenced(self):
        large = self.large
        epoch = large.quorum_epoch()
        lost = large.silence_rack()
        large.await_fencing(lost)
        self.assertEqual(large.quorum_epoch(), epoch, "the controller stays")
        self.assertEqual((large.count_led_by(lost), large.count_leaderless()), (0, 0))
        self.assertEqual(large.fenced_but(lost), [])
        self.assertLessEqual(large.tail.largest_batch, MAX_BATCH_RECORDS)


class LeaderReturnTest(unittest.TestCase):
    def test_broker_without_a_connection_gets_no_leadership_back(self):
        """A broker that was killed a moment ago looks the same."""
        with large_cluster(3) as large:
            large.create(100)
            doubtful, sound = large.brokers[:2]
            for broker in (doubtful, sound):
                large.stop(broker)
            doubtful.keeps_connection = False
            large.bring_back([doubtful, sound])
            large.wait(lambda: large.count_led_by([sound]) >= 33, "the return of the leaderships")
            self.assertEqual(large.count_led_by([doubtful]), 0)
            doubtful.keeps_connection = True
            large.wait(lambda: large.count_led_by([doubtful]) >= 33, "the return of the other leaderships")


if __name__ == "__main__":
    rig.main()
