#!/usr/bin/env python3
"""Saved tails are not written into the cluster's own topics."""

import unittest

from mirror_test import TwoNodes

# isort: split


class SavedTailsTest(TwoNodes):
    def test_tail_is_not_written_into_an_internal_topic(self):
        self.start_with_copy()
        self.b.run("mirror", "failover", "dr", "--execute")
        self.b.write("t", ["drilled"])
        for command in ("attach", "restore"):
            self.b.run("mirror", command, "dr", "--execute")
        self.b.run("topic", "create", "_schemas", "--if-not-exists", "--config", "cleanup.policy=delete")
        self.assertIn("only the schema registry", self.b.rejects("cluster", "tails", "--to", "_schemas", "--execute"))
        self.assertIn("only the brokers", self.b.rejects("cluster", "tails", "--to", "__consumer_offsets", "--execute"))
        self.assertEqual(self.b.read("_schemas"), [])


if __name__ == "__main__":
    unittest.main()
