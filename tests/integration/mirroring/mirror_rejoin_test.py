#!/usr/bin/env python3
"""The plan of `mirror attach` and `mirror rejoin` names each change, and its undo is one."""

import shlex
import unittest

from mirror_test import TwoNodes, numbers


class RejoinTest(TwoNodes):
    def fail_over(self):
        """Afterwards both nodes have records, offsets and a retention of their own."""
        self.start_with_copy()
        self.b.run("mirror", "failover", "dr", "--execute")
        for site, node, first, retention in ((self.a, self.node_a, 100, 3_600_000), (self.b, self.node_b, 200, -1)):
            site.write("t", numbers(first, first + 5))
            site.run("config", "alter", "--topic", "t", "--add", f"retention.ms={retention}")
            self.commit(node, "readers", first // 25)

    def state(self, site, node):
        (entry,) = site.json("config", "describe", "--topic", "t", "retention.ms")
        return entry["value"], self.committed(node, "readers")

    def test_attach_on_the_wrong_cluster_names_its_changes_and_can_be_undone(self):
        self.fail_over()
        self.b.run("config", "alter", "--topic", "t", "--add", "cleanup.policy=compact,delete")
        plan = self.b.json("mirror", "attach", "dr")
        self.assertEqual([(each["before"], each["after"]) for each in plan["offsets"]], [(8, 4)])
        self.assertIn(("-1", "3600000"), [(each["before"], each["after"]) for each in plan["settings"]])
        undo = self.b.json("mirror", "attach", "dr", "--execute")["undo"]
        for command in undo:
            self.b.run(*shlex.split(command)[1:])
        self.assertEqual(self.state(self.b, self.node_b), ("-1", 8))
        self.assertIn("compact,delete", self.b.run("config", "describe", "--topic", "t"))
        self.b.write("t", ["key:writable"], "--key-separator", ":")
        self.assertEqual(self.b.read("t"), [*numbers(0, 10), *numbers(200, 205), "writable"])

    def test_rejoin_makes_a_failback_with_one_plan_and_can_be_repeated(self):
        self.fail_over()
        rejoin = ("mirror", "rejoin", "back", "--source", self.b.bootstrap)
        plan = self.a.json(*rejoin)
        self.assertEqual(plan["tails"], [{"topic": "t", "partition": 0, "first": 10, "end": 15}])
        self.assertEqual((self.a.json("mirror", "list"), self.state(self.a, self.node_a)), ([], ("3600000", 4)))
        for _ in range(2):
            self.a.run(*rejoin, "--execute")
        self.a.run("mirror", "switch", "back", "--execute")
        self.assertEqual(self.state(self.a, self.node_a), ("-1", 8))
        self.a.run("cluster", "tails", "--topics", "t", "--to", "t", "--discard", "--execute")
        self.assertEqual(self.a.read("t"), [*numbers(0, 10), *numbers(200, 205), *numbers(100, 105)])

    def test_plan_names_records_that_the_source_has_deleted(self):
        self.fail_over()
        rejoin = ("mirror", "rejoin", "back", "--source", self.b.bootstrap)
        self.b.run("topic", "trim", "t:0", "--before", 3, "--execute")
        changes = self.a.json(*rejoin)["other_changes"]
        self.assertEqual([(each["before"], each["after"]) for each in changes], [("0", "3")])
        self.b.run("topic", "trim", "t:0", "--before", 15, "--execute")
        self.assertEqual([(each["first"], each["end"]) for each in self.a.json(*rejoin)["tails"]], [(0, 15)])

    def test_rejoin_ends_a_drill(self):
        self.fail_over()
        self.commit(self.node_b, "-only-here", 14)
        plan = self.b.json("mirror", "rejoin", "dr", "--topics", "t", "--execute")
        moves = [(each["group"], each["before"], each["after"]) for each in plan["offsets"]]
        self.assertIn(("-only-here", 14, 10), moves)
        self.b.run("mirror", "verify", "dr", "--records")
        self.assertEqual(self.state(self.b, self.node_b), ("3600000", 4))


if __name__ == "__main__":
    unittest.main()
