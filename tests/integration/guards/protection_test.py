#!/usr/bin/env python3
"""No change of settings costs a protected topic its records, whichever API or command makes it."""

import json
import pathlib
import random
import struct
import tempfile
import unittest

import integration
import tables_test
from integration import processes
from mirror_test import TwoNodes

# isort: split
import console_api
import iceberg_tables as tables
import soak
import wire
from mirrors import Site

ALTER_CONFIGS, INCREMENTAL_ALTER_CONFIGS = 33, 44
TOPIC, BROKER = 2, 4
SET, DELETE, APPEND, SUBTRACT = range(4)
PROTECTED = "moldau.protected=true"
EAGER = tables.QUICK_RETENTION | {
    "log.cleaner.backoff.ms": 20,
    "log.cleaner.min.cleanable.ratio": 0,
    "replica.high.watermark.checkpoint.interval.ms": 100,  # A segment is compacted once it is checkpointed.
}
# By the key of a topic: the key of a broker, and some values.
SETTINGS = {
    "retention.ms": ("log.retention.ms", ("-1", "1", "3600000", "9000000000000000")),
    "retention.bytes": ("log.retention.bytes", ("-1", "0", "100")),
    "cleanup.policy": ("log.cleanup.policy", ("delete", "compact", "compact,delete", "")),
    "min.compaction.lag.ms": ("log.cleaner.min.compaction.lag.ms", ("0", "9000000000000000")),
    "delete.retention.ms": ("log.cleaner.delete.retention.ms", ("0", "9000000000000000")),
    "segment.ms": ("log.roll.ms", ("1", "600000")),
    "max.message.bytes": ("message.max.bytes", ("2000000",)),
}
# Ways to keep old records, and whether their keys may repeat.
KEEPERS = {
    "endless": (("retention.ms=-1",), True),
    "compacted": (("cleanup.policy=compact",), False),
    "by-default": ((), True),
    "lagging": (("cleanup.policy=compact", "min.compaction.lag.ms=9000000000000000"), True),
}


def fill(site, topic, *settings, repeats_keys=False):
    """Returns the values of its old records."""
    site.run("topic", "create", topic, *(f"--config={each}" for each in ("internal.segment.bytes=200", *settings)))
    values = [f"value-{number}" for number in range(12)]
    records = ({"key": "same" if repeats_keys else value, "value": value, "timestamp": 1000} for value in values)
    site.write(topic, map(json.dumps, records), "--json", "--batch-size", 100)
    return values


class ProtectionTest(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(integration.broker(**EAGER, **{"moldau.console.listener": console_api.ANY_PORT}))
        self.site = Site(self.node.address)
        self.connection = self.enterContext(wire.Connection(self.node.port))
        self.console = console_api.Console(console_api.url_of(self.node.server))
        self.checks = 0

    def read(self, topic):
        return self.site.run("consume", topic, "--from-beginning", "--exit-at-end").split()

    def await_cleaning(self):
        """Waits until retention and compaction have visited a topic that was made after all changes."""
        self.checks += 1
        expiring, compacted = f"expiring-{self.checks}", f"repeating-{self.checks}"
        fill(self.site, expiring, "retention.ms=1", "cleanup.policy=delete")
        values = fill(self.site, compacted, "cleanup.policy=compact", "min.compaction.lag.ms=0", repeats_keys=True)
        processes.wait_until(lambda: not self.read(expiring), "retention")
        processes.wait_until(lambda: len(self.read(compacted)) < len(values), "compaction")

    def alter(self, api_key, resources):
        """`resources` have a kind, a name, and changes of a key, an operation and a value. Returns the error codes."""

        def encode(key, operation, value):
            return wire.text(key) + (bytes([operation]) if api_key != ALTER_CONFIGS else b"") + wire.text(value)

        entries = [
            bytes([kind]) + wire.text(name) + wire.array([encode(*each) for each in changes])
            for kind, name, changes in resources
        ]
        response = self.connection.call(api_key, 0, wire.array(entries) + b"\0")
        return struct.unpack_from(">h", response, 8)[0]

    def test_three_changes_by_the_way_are_refused(self):
        values = fill(self.site, "endless", PROTECTED, "retention.ms=-1")
        fill(self.site, "compacted", PROTECTED, "cleanup.policy=compact")
        self.assertNotEqual(self.alter(ALTER_CONFIGS, [(TOPIC, "endless", [("segment.ms", SET, "600000")])]), 0)
        self.assertIn("protected", self.site.rejects("topic", "alter", "compacted", "--delete", "cleanup.policy"))
        declared = "topics: [{name: endless}, {name: compacted}]"
        self.assertIn("protected", self.site.rejects("apply", "-f", "-", "--prune", "--execute", stdin=declared))
        self.await_cleaning()
        self.assertEqual([self.read(topic) for topic in ("endless", "compacted")], [values] * 2)

    def test_advice_of_the_refusal_works(self):
        fill(self.site, "t", PROTECTED, "retention.ms=-1")
        self.assertIn("moldau.protected=false", self.site.rejects("topic", "alter", "t", "--add", "retention.ms=1"))
        for setting in ("moldau.protected=false", "retention.ms=1", PROTECTED):
            self.site.run("topic", "alter", "t", "--add", setting)
        processes.wait_until(lambda: not self.read("t"), "the deletion")

    def random_change(self, chance):
        """Returns a kind, a name, and changes as `alter` takes them."""
        kind, name = chance.choice([(TOPIC, topic) for topic in KEEPERS] + [(BROKER, ""), (BROKER, "1")])
        changes = []
        for key in chance.sample(sorted(SETTINGS), chance.choice((1, 1, 2, 3))):
            operations = (SET, SET, DELETE, *((APPEND, SUBTRACT) if key == "cleanup.policy" else ()))
            broker_key, values = SETTINGS[key]
            changes.append((key if kind == TOPIC else broker_key, chance.choice(operations), chance.choice(values)))
        return kind, name, changes

    def send_randomly(self, chance):
        """Returns the way that the change has taken, and whether it was accepted."""
        kind, name, changes = self.random_change(chance)
        way = chance.choice(("legacy", "incremental", "several", "command", "console", "apply"))
        if way in ("legacy", "incremental"):
            api_key = ALTER_CONFIGS if way == "legacy" else INCREMENTAL_ALTER_CONFIGS
            return way, self.alter(api_key, [(kind, name, changes)]) == 0
        if way == "several":
            resources = {each[:2]: each for each in (self.random_change(chance) for _ in range(4))}
            return way, self.alter(INCREMENTAL_ALTER_CONFIGS, list(resources.values())) == 0
        if way == "console":
            key, operation, value = changes[0]
            entity = {"kind": "topic" if kind == TOPIC else "broker", "name": name or 1, "key": key}
            try:
                self.console.post("configs/change", **entity, **({} if operation == DELETE else {"value": value}))
            except console_api.RejectedError:
                return way, False
            return way, True
        if way == "apply":
            config = {key: value for key, operation, value in changes if operation != DELETE and kind == TOPIC}
            declared = json.dumps({"topics": [{"name": each, "config": config} for each in KEEPERS]})
            flags = chance.choice(((), ("--prune",)))
            return way, self.site.attempt("apply", "-f", "-", "--execute", *flags, stdin=declared).returncode == 0
        entity = ("--topic", name) if kind == TOPIC else ("--broker", name) if name else ("--brokers",)
        flags = [f"--delete={key}" if each == DELETE else f"--add={key}=[{value}]" for key, each, value in changes]
        return way, self.site.attempt("config", "alter", *entity, *flags).returncode == 0

    def test_random_changes_lose_no_record(self):
        seed = soak.choose_seed()
        chance = random.Random(seed)
        self.site.run("config", "alter", "--brokers", "--add", "log.retention.ms=-1")
        values = {
            topic: fill(self.site, topic, PROTECTED, *settings, repeats_keys=repeats_keys)
            for topic, (settings, repeats_keys) in KEEPERS.items()
        }
        outcomes = set()
        for _ in range(12):
            outcomes |= {self.send_randomly(chance) for _ in range(50)}
            self.await_cleaning()
            self.assertEqual({topic: self.read(topic) for topic in KEEPERS}, values, f"seed {seed}")
        self.assertEqual(len(outcomes), 12, f"each way is accepted and refused; seed {seed}: {sorted(outcomes)}")


class MirroredProtectionTest(TwoNodes):
    def test_promoted_topic_is_protected_and_keeps_the_retention_of_its_source(self):
        self.start({"log.retention.ms": -1}, EAGER)
        values = fill(self.a, "t", PROTECTED)
        self.mirror()
        self.b.wait_for("dr", "t", high_watermark=len(values))
        self.b.run("mirror", "failover", "dr", "--execute")
        self.assertIn("protected", self.b.rejects("topic", "delete", "t"))
        fill(self.b, "expiring")
        processes.wait_until(lambda: not self.b.read("expiring"), "retention")
        self.assertEqual(self.b.read("t"), values)

    def test_protected_copy_follows_neither_trim_nor_shorter_retention_of_its_source(self):
        self.start(None, EAGER)
        values = fill(self.a, "t", "retention.ms=-1")
        self.mirror()
        self.b.wait_for("dr", "t", high_watermark=len(values))
        self.b.run("topic", "alter", "t", "--add", PROTECTED)
        self.a.run("topic", "trim", "t", "--all", "--execute")
        self.a.write("t", ["later"])
        self.b.wait_for("dr", "t", high_watermark=len(values) + 1)
        self.assertEqual(self.b.read("t"), [*values, "later"])
        self.b.run("mirror", "verify", "dr", "--records")

        self.a.run("topic", "alter", "t", "--add", "retention.ms=3600000")
        self.assertIn("it is protected here", self.b.attempt("mirror", "verify", "dr").stdout)
        self.b.run("mirror", "pause", "dr", "--execute")
        self.a.write("t", ["missed"])
        self.a.run("topic", "trim", "t", "--all", "--execute")
        self.b.run("mirror", "resume", "dr", "--execute")
        self.b.wait_for("dr", "t", phase="stopped")
        self.assertEqual(self.b.read("t"), [*values, "later"])
        self.b.run("topic", "alter", "t", "--add", "moldau.protected=false")
        self.b.wait_for("dr", "t", phase="copying", log_start=len(values) + 2)

    def test_copy_follows_a_trim_once_its_table_has_the_records(self):
        lake = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.start(None, {"moldau.tables.directory": lake})
        self.a.run("topic", "create", "t")
        self.mirror()
        self.b.run("topic", "alter", "t", "--add", f"moldau.table.mode=text,{tables.OFTEN}")
        tables.catch_up(self.b, "t")
        obstacle = lake / "moldau/t/data"
        obstacle.touch()
        self.a.write("t", range(10))
        self.b.wait_for("dr", "t", high_watermark=10)
        self.a.run("topic", "trim", "t", "--all", "--execute")
        self.a.write("t", ["later"])
        self.b.wait_for("dr", "t", high_watermark=11)
        obstacle.unlink()
        self.b.wait_for("dr", "t", log_start=10)
        tables.catch_up(self.b, "t")
        self.assertEqual(tables.row_count(lake, "t"), 11)

    def fail_over(self, topics, *settings, of_a=None):
        """Partition 0 of each topic has 10 records in both clusters, and only A is left to rejoin."""
        self.start(of_a)
        for topic in topics:
            self.a.run("topic", "create", topic, "--partitions", 2, *(f"--config={each}" for each in settings))
            self.a.write(topic, range(10), "--partition", 0)
            self.a.write(topic, ["old"], "--partition", 1)
        self.mirror()
        self.b.run("mirror", "promote", "dr", "--execute")
        return "mirror", "rejoin", "back", "--source", self.b.bootstrap, "--execute"

    def test_rejoin_does_not_copy_a_protected_topic_again_and_returns_the_offsets_of_the_others(self):
        rejoin = self.fail_over(["open", "t"])
        self.a.run("group", "reset-offsets", "only-here", "--topic=open:0", "--to-offset", 7, "--execute")
        for topic in ("open", "t"):
            self.a.run("topic", "trim", f"{topic}:1", "--all", "--execute")
        self.b.run("topic", "trim", "t:0", "--before", 5, "--execute")
        for site in (self.a, self.b):
            site.run("topic", "alter", "t", "--add", PROTECTED)
        self.assertIn("moldau.protected=false", self.a.rejects(*rejoin))
        self.assertEqual(len(self.a.read("t", "-p", "0")), 10)
        self.assertEqual(self.committed(self.node_a, "only-here", "open"), 7)
        self.a.run("topic", "alter", "t", "--add", "moldau.protected=false")
        self.a.run(*rejoin)
        self.assertEqual(self.a.read("t", "-p", "1"), ["old"])

    def test_rejoin_copies_a_topic_again_only_after_its_table_has_the_records(self):
        lake = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        rejoin = self.fail_over(["t"], of_a={"moldau.tables.directory": lake})
        self.a.run("topic", "trim", "t:1", "--all", "--execute")
        self.b.run("topic", "trim", "t:0", "--before", 5, "--execute")
        obstacle = lake / "moldau/t/data"
        obstacle.parent.mkdir(parents=True)
        obstacle.touch()
        self.a.run("topic", "alter", "t", "--add", f"moldau.table.mode=text,{tables.OFTEN}")
        refusal = self.a.attempt(*rejoin).stderr
        self.assertEqual(len(self.a.read("t", "-p", "0")), 10)
        self.assertIn("the table of topic 't'", refusal)
        obstacle.unlink()
        tables.catch_up(self.a, "t")
        self.a.run(*rejoin)
        self.assertEqual((tables.row_count(lake, "t"), self.a.read("t", "-p", "1")), (10, ["old"]))

    def test_rejoin_does_not_empty_a_protected_topic_whose_source_has_deleted_the_common_records(self):
        rejoin = self.fail_over(["t"], PROTECTED)
        self.b.write("t", ["later"], "--partition", 0)
        self.b.run("topic", "alter", "t", "--add", "moldau.protected=false")
        self.b.run("topic", "trim", "t:0", "--all", "--execute")
        self.b.run("topic", "alter", "t", "--add", PROTECTED)
        self.assertIn("moldau.protected=false", self.a.rejects(*rejoin))
        self.a.rejects(*rejoin, "--accept-loss", "--wait", "2s")
        self.assertEqual(len(self.a.read("t", "-p", "0")), 10)

    def test_rejoin_does_not_empty_a_compacted_protected_topic_whose_source_has_deleted_records(self):
        self.start()
        self.a.run("topic", "create", "t", "--config=cleanup.policy=compact,delete", "--config=segment.ms=1")
        self.a.write("t", ["a:1", "b:2"], "--key-separator", ":")
        self.mirror()
        self.b.run("mirror", "promote", "dr", "--execute")
        for line in ("c:3", "d:4"):
            self.a.write("t", [line], "--key-separator", ":")
        self.b.run("topic", "trim", "t:0", "--before", 1, "--execute")
        for site in (self.a, self.b):
            site.run("topic", "alter", "t", "--add", PROTECTED)
        self.a.attempt("mirror", "rejoin", "back", "--source", self.b.bootstrap, "--execute")
        self.assertEqual(self.a.read("t"), ["1", "2", "3", "4"])

    def test_rejoin_takes_only_the_saved_tail_from_a_protected_topic(self):
        rejoin = self.fail_over(["t"])
        self.a.run("topic", "alter", "t", "--add", PROTECTED)
        self.a.write("t", ["own"], "--partition", 0)
        self.b.run("topic", "trim", "t:0", "--before", 5, "--execute")
        self.a.run(*rejoin)
        self.assertEqual(len(self.a.read("t", "-p", "0")), 10)
        self.a.run("topic", "create", "saved", "--partitions", 2)
        self.a.run("cluster", "tails", "--topics", "t", "--to", "saved", "--execute")
        self.assertEqual(self.a.read("saved"), ["own"])

        self.b.run("topic", "alter", "t", "--add", "retention.ms=1000")
        self.assertIn("it is protected here", self.a.attempt("mirror", "verify", "back").stdout)


class PrunedTableTest(tables_test.NodeTest):
    def test_prune_lets_a_table_finish(self):
        slow = ("--config=moldau.table.mode=text", "--config=moldau.table.interval.ms=3600000")
        self.site.run("topic", "create", "t", *slow)
        self.site.write("t", range(5))
        self.site.run("table", "flush", "t")
        self.site.write("t", range(5))
        self.site.run("apply", "-f", "-", "--prune", "--execute", stdin="topics: [{name: t}]")
        self.assertEqual(tables.row_count(self.lake, "t"), 10)

    def test_legacy_request_leaves_the_table_that_it_does_not_name(self):
        tables.create(self.site, "t", "text")
        with wire.Connection(self.node.port) as connection:
            connection.call(ALTER_CONFIGS, 0, wire.array([bytes([TOPIC]) + wire.text("t") + wire.array([])]) + b"\0")
        self.assertEqual(len(self.site.json("table", "list")), 1)


if __name__ == "__main__":
    unittest.main()
