#!/usr/bin/env python3
"""A Fetch that reads several shards at once keeps the limits of its response."""

import struct
import unittest

from integration import broker

# isort: split
import moldau_broker
import wire

TOPIC = "spread"
SMALL, LARGE = wire.record_batch([bytes(500)]), wire.record_batch([bytes(3500)])


class FetchShards(unittest.TestCase):
    def setUp(self):
        node = self.enterContext(broker(**{"moldau.shards": 4}))
        moldau_broker.run("topic", "create", TOPIC, "--partitions", "4", "--bootstrap", node.address)
        self.connection = self.enterContext(wire.Connection(node.port))
        for partition, batch in ((1, LARGE), (2, SMALL), (3, SMALL)):
            self.connection.produce(TOPIC, batch, partition)

    def sizes(self, partitions, max_bytes):
        """Returns the bytes of records for each partition, whose own limit is 1,000."""
        wanted = [struct.pack(">iqi", partition, 0, 1000) for partition in partitions]
        body = struct.pack(">iiiib", -1, 0, 1, max_bytes, 0) + wire.array([wire.text(TOPIC) + wire.array(wanted)])
        rest = self.connection.call(wire.FETCH, wire.FETCH_VERSION, body)[14 + len(TOPIC) :]
        sizes = []
        while rest:
            sizes.append(struct.unpack_from(">i", rest, 26)[0])
            rest = rest[30 + sizes[-1] :]
        return sizes

    def test_only_the_first_batch_may_exceed_a_limit(self):
        small, large = len(SMALL), len(LARGE)
        self.assertEqual(self.sizes([0, 1, 2, 3], 100_000), [0, large, small, small])
        self.assertEqual(self.sizes([0, 2, 1, 3], 100_000), [0, small, 0, small])
        self.assertEqual(self.sizes([0, 1, 2, 3], large + small), [0, large, small, 0])
        self.assertEqual(self.sizes([0, 2, 3], 1000), [0, small, 0])


if __name__ == "__main__":
    unittest.main()
