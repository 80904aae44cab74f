#!/usr/bin/env python3
"""The patterns, settings and hints of the commands for topics."""

import shlex
import unittest

import integration
from integration import processes

# isort: split
from mirrors import Site
from schema_registry import Registry, avro_record


class NodeTest(unittest.TestCase):
    def start_node(self, **settings):
        registry = Registry(processes.free_ports(1)[0])
        settings |= {"moldau.registry.listener": registry.address, "offsets.topic.num.partitions": 1}
        node = self.enterContext(integration.broker(**settings))
        return node, Site(node.address), registry

    def setUp(self):
        self.node, self.site, self.registry = self.start_node()

    def topics(self):
        return {each["name"] for each in self.site.json("topic", "list", "--exclude-internal")}

    def setting(self, topic, key):
        return self.site.json("topic", "describe", topic)[0]["configs"].get(key)


class PatternTest(NodeTest):
    def test_glob_changes_nothing_and_names_the_expression(self):
        self.site.run("topic", "create", "orders", "orders-test1")
        self.site.write("orders", ["a"])
        changes = (
            ["delete"],
            ["delete", "--if-exists"],
            ["trim", "--all", "--execute"],
            ["alter", "--add=retention.ms=1"],
        )
        for verb, *flags in changes:
            self.assertIn("'orders-.*'", self.site.rejects("topic", verb, "orders-*", *flags))
        self.assertEqual(self.site.read("orders"), ["a"])
        self.assertIn("'.*-test1'", self.site.rejects("topic", "delete", "*-test1"))
        self.assertIn("Would delete topic orders-test1", self.site.run("topic", "delete", "orders-.*", "--dry-run"))
        self.assertLessEqual({"orders", "orders-test1"}, self.topics())
        self.site.run("topic", "delete", "orders-.*")
        self.assertEqual(self.topics() - {"_schemas"}, {"orders"})

    def test_expressions_that_were_right_still_work(self):
        self.site.run("topic", "create", "log", "logs", "a1", "a22", "solo")
        self.site.run("topic", "delete", "logs?", "a[0-9]*", "solo*")
        self.assertEqual(self.topics() - {"_schemas"}, set())

    def test_pattern_without_a_match_spares_no_other_topic(self):
        self.site.run("topic", "create", "w", "w-1")
        self.assertIn("glob", self.site.rejects("topic", "delete", "w-?"))
        self.site.run("topic", "delete", "none-.*", "w-1", "--if-exists")
        self.assertEqual(self.topics() - {"_schemas"}, {"w"})

    def test_patterns_leave_out_the_schemas(self):
        self.registry.register("t-value", avro_record("R", "a"))
        self.site.run("topic", "create", "t")
        self.site.run("topic", "alter", ".*", "--add", "max.message.bytes=1000")
        self.assertNotEqual(self.setting("_schemas", "max.message.bytes"), "1000")
        self.assertNotIn("_schemas", self.site.run("topic", "trim", ".*", "--all"))
        self.assertIn("_schemas", self.site.run("topic", "list", ".*"))
        self.site.run("topic", "delete", ".*")
        self.assertEqual(self.topics(), {"_schemas"})


class HintsTest(NodeTest):
    def test_settings_take_units(self):
        self.site.run("topic", "create", "t", "-c", "retention.ms=36h")
        self.site.run("topic", "alter", "t", "--config", "retention.bytes=1.5GiB")
        self.assertEqual(self.setting("t", "retention.ms"), "129600000")
        self.assertEqual(self.setting("t", "retention.bytes"), "1610612736")
        for verb in ("ls", "describe"):
            self.assertIn("1d 12h or 1.5GiB per partition", self.site.run("topic", verb, "t"))
        self.assertIn("GiB", self.site.rejects("topic", "alter", "t", "-c", "retention.bytes=10GB"))

    def test_more_partitions_warn_that_keys_move(self):
        self.site.run("topic", "create", "t")
        self.assertIn("keys will map", self.site.attempt("topic", "alter", "t", "--partitions", 2).stderr)

    def test_hints_name_commands_that_work(self):
        self.site.run("topic", "create", "NAME")
        self.site.write("NAME", ["a"])
        self.site.run("consume", "NAME", "--group", "GROUP", "--from-beginning", "-e")
        for words in (["ls"], ["topic", "purge", "NAME"], ["group", "rewind", "GROUP"], ["connections"]):
            advised = self.site.rejects(*words).split("; 'moldau ")[1].split("'")[0]
            self.site.run(*shlex.split(advised))
        self.assertEqual(self.site.read("NAME"), [])
        for guess, remedy in (
            ("consume NAME --tail 5", "--offset -10"),
            ("consume NAME -o json", "--json"),
            ("produce NAME --key k", "--key-separator"),
            ("produce NAME --tombstone", "--null"),
            ("user add alice", "user create"),
            ("user create alice --password secret", "--password-env"),
        ):
            self.assertIn(remedy, self.site.rejects(*guess.split()))

    def test_health_names_a_timestamp_in_the_future(self):
        self.site.run("topic", "create", "t", "-c", f"message.timestamp.after.max.ms={2**63 - 1},segment.bytes=1MiB")
        self.site.write("t", ['{"value":"a","timestamp":4102444800000}'], "--json")
        self.assertNotIn("trim", self.site.run("cluster", "health"))
        self.site.write("t", ["x" * 600_000] * 2)
        (notice,) = self.site.notices()
        self.assertIn("2100-01-01", notice["message"])
        advice = shlex.split(notice["remedy"].split("'moldau ")[1].split("'")[0])
        self.assertNotIn("--execute", advice)
        self.site.run(*advice, "--execute")
        processes.wait_until(lambda: not self.site.notices(), "the notice's end")


if __name__ == "__main__":
    unittest.main()
