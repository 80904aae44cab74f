#!/usr/bin/env python3
"""A protected topic is neither deleted nor trimmed by a command."""

import unittest

from integration import processes
from topic_arguments_test import NodeTest

# isort: split


class ProtectionTest(NodeTest):
    def test_protected_topic_is_neither_deleted_nor_trimmed(self):
        self.site.run("topic", "create", "t", "-c", "moldau.protected=true")
        self.site.write("t", ["a"])
        for words in (
            ["delete", "t"],
            ["delete", "t", "--dry-run"],
            ["trim", "t", "--all"],
            ["trim", "t", "--all", "--execute"],
        ):
            self.assertIn("moldau.protected", self.site.rejects("topic", *words))
        declared = self.node.directory / "topics.yaml"
        declared.write_text("topics:\n  - name: other\n")
        self.assertIn("moldau.protected", self.site.rejects("apply", "-f", declared, "--prune"))
        self.assertEqual(self.site.read("t"), ["a"])
        self.site.run("topic", "alter", "t", "--delete", "moldau.protected")
        self.site.run("topic", "delete", "t")

    def test_retention_still_applies(self):
        _, site, _ = self.start_node(**{"log.retention.check.interval.ms": 100, "log.initial.task.delay.ms": 0})
        site.run("topic", "create", "t", "-c", "moldau.protected=true", "-c", "retention.ms=1")
        site.write("t", ["a"])
        processes.wait_until(lambda: site.read("t") == [], "the retention")

    def test_rule_demands_the_protection(self):
        self.site.run("rule", "set", "keep", "--prefix", "prod.", "--config", "moldau.protected=true")
        self.assertIn("keep", self.site.rejects("topic", "create", "prod.t"))
        self.site.run("topic", "create", "prod.t", "-c", "moldau.protected=true")
        self.assertIn("keep", self.site.rejects("topic", "alter", "prod.t", "--delete", "moldau.protected"))


if __name__ == "__main__":
    unittest.main()
