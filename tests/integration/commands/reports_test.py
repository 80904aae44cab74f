#!/usr/bin/env python3
"""What the commands report on lag, records and topics of a cluster with a past."""

import json
import pathlib
import re
import shlex
import tempfile
import time
import unittest

import integration
from integration import processes

# isort: split
import moldau_broker
import wire
from mirrors import Site
from schema_registry import Registry, avro_record, framed

DAY_MS = 86_400_000


class OneNode(unittest.TestCase):
    def setUp(self):
        self.audit = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "audit.log"
        self.registry = Registry(processes.free_ports(1)[0])
        settings = {
            "moldau.audit.file": self.audit,
            "moldau.group.stall.ms": 1000,
            "moldau.registry.listener": self.registry.address,
            "offsets.topic.num.partitions": 1,
            "transaction.state.log.num.partitions": 1,
        }
        self.node = self.enterContext(integration.broker(**settings))
        self.site = Site(self.node.address)
        self.site.run("topic", "create", "t")


class LagTest(OneNode):
    def commit(self, topic, offset):
        with wire.Connection(self.node.port) as connection:
            connection.call(wire.FIND_COORDINATOR, 0, wire.text("g"))
            processes.wait_until(lambda: connection.commit("g", topic, [offset]) == 0, "the commit")

    def await_cause(self, kind):
        causes = []

        def find():
            causes[:] = self.site.json("group", "describe", "--all")[0]["causes"]
            return next((each["message"] for each in causes if each["kind"] == kind), None)

        return processes.wait_until(find, lambda: f"'{kind}' in {causes}", 20, 0.1)

    def test_deleted_records_are_counted_as_missed(self):
        self.site.write("t", range(100))
        self.commit("t", 30)
        self.site.run("topic", "trim", "t", "--before", 100, "--execute")
        self.assertIn("70 records of topic t", self.await_cause("missed"))
        self.assertRegex(self.site.run("group", "describe", "g"), "Missed: +70")

    def test_offset_beyond_the_end_is_named(self):
        self.site.write("t", range(10))
        self.commit("t", 5000)
        self.assertRegex(self.await_cause("beyond-end"), "ends at 10.*resets.*skips")

    def test_topic_without_a_reader_is_named_in_a_stable_group(self):
        self.site.run("topic", "create", "second")
        self.site.write("second", range(10))
        self.commit("second", 3)
        command = [moldau_broker.binary(), "consume", "t", "--group", "g", "-b", self.node.address]
        member = processes.Server("member", command, self.audit.with_name("member.log"))
        self.addCleanup(member.kill)
        self.assertIn("No member reads topic second", self.await_cause("no-reader"))


class ConsumeTest(OneNode):
    def test_until_points_to_a_filter_that_finds_later_old_records(self):
        start_ms = int(time.time() * 1000) - 5 * DAY_MS
        days = {"first": 0, "late": 2, "second": 0}
        lines = [json.dumps({"value": value, "timestamp": start_ms + day * DAY_MS}) for value, day in days.items()]
        self.site.write("t", lines, "--json")
        done = self.site.attempt("consume", "t", "--from-beginning", "--until", start_ms + DAY_MS)
        self.assertEqual((done.returncode, done.stdout), (0, "first\n"))
        advice = re.search(r"(--exit-at-end --where '.*')", done.stderr)[1]
        self.assertEqual(self.site.run("consume", "t", "--from-beginning", *shlex.split(advice)), "first\nsecond\n")
        self.assertNotIn("--where", self.site.attempt("consume", "t", "--from-beginning", "--until", "0s").stderr)

    def test_negative_offset_counts_records_and_no_markers(self):
        for value in "abc":
            self.site.write("t", [value], "--transactional", "x")
        for count, expected in ((1, "c"), (2, "bc"), (9, "abc")):
            printed = self.site.run("consume", "t", "--partition", 0, f"--offset=-{count}", "-e")
            self.assertEqual(printed.split(), list(expected))

    def test_filter_on_undecoded_records_names_the_cause(self):
        schema_id = self.registry.register("t-value", avro_record("r", "a"))
        with wire.Connection(self.node.port) as connection:
            connection.produce("t", wire.record_batch([framed(schema_id, b"\2")], int(time.time() * 1000)))
        search = ("consume", "t", "--from-beginning", "-e", "--where", "value.a = 1")
        self.assertIn("add --decode", self.site.attempt(*search).stderr)
        self.assertEqual(json.loads(self.site.run(*search, "--decode", "--registry", self.registry.url)), {"a": 1})


class TopicsTest(OneNode):
    def test_sizes_begin_with_the_largest_topic_and_have_units(self):
        self.site.run("topic", "create", "a", "z")
        for topic, count in (("a", 1), ("t", 3000), ("z", 20)):
            self.site.write(topic, ["x" * 1000] * count)
        rows = re.findall(r"(?m)^(\w) +1 +[\d.]+ (\w+)$", self.site.run("topic", "sizes", "a", "t", "z"))
        self.assertEqual(rows, [("t", "MiB"), ("z", "KiB"), ("a", "KiB")])
        self.assertEqual([each["topic"] for each in self.site.json("topic", "sizes", "a", "t", "z")], ["a", "t", "z"])

    def test_audit_log_names_each_resource_of_a_change(self):
        names = [f"many-{number}" for number in range(30)]
        self.site.run("topic", "create", *names)
        self.site.run("topic", "alter", "many-.*", "--add", "retention.ms=1000000")
        self.site.run("consume", "t", "--group", "g", "-e")
        self.site.run("group", "delete", "g")
        self.site.run("topic", "delete", "many-.*")
        self.node.stop()
        events = [json.loads(line) for line in self.audit.read_text().splitlines()]
        for change in ("created", "retention.ms=1000000", "deleted"):
            named = {each.get("resource") for each in events if change in each.get("reason", "")}
            self.assertEqual(set(names) - named, set(), change)
        self.assertIn(("g", "group deleted"), [(each.get("resource"), each.get("reason")) for each in events])

    def test_last_line_of_a_partly_failed_command_says_so(self):
        self.site.run("topic", "create", "a", "--config", "moldau.protected=true")
        self.assertIn(
            "failed", self.site.rejects("topic", "alter", "a", "t", "--add", "retention.ms=1").splitlines()[-1]
        )


if __name__ == "__main__":
    unittest.main()
