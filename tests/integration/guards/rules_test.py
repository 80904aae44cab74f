#!/usr/bin/env python3
"""Rules for topics hold for every way to create or alter one."""

import json
import struct
import unittest

import integration
from integration import processes

# isort: split
import console_api
import wire
from mirrors import Site

ALTER_CONFIGS, POLICY_VIOLATION = 33, 44
RULE = ("--pattern", r"[a-z]+\.[a-z]+", "--partitions", "1..4", "-c", "retention.ms=..1000000")


class RulesTest(unittest.TestCase):
    def setUp(self):
        (self.port,) = processes.free_ports(1)
        listeners = {"moldau.http.listener": f"127.0.0.1:{self.port}", "moldau.console.listener": console_api.ANY_PORT}
        self.node = self.enterContext(integration.broker(**listeners, **{"offsets.topic.num.partitions": 5}))
        self.site = Site(self.node.address)
        self.site.run("topic", "create", "old", "--partitions", 5)
        self.site.run("rule", "set", "all", *RULE)

    def test_creation_and_changes_are_checked(self):
        self.site.run("topic", "create", "a.b", "-c", "retention.ms=5")
        for command, reason in {
            "topic create ab -c retention.ms=5": "the name must match",
            "topic create a.c": "retention.ms must be ..1000000, not 604800000",
            "topic create a.c -c retention.ms=5 --partitions 5": "partitions must be 1..4, not 5",
            "topic alter a.b --partitions 5": "partitions must be",
            "config alter --topic a.b --add retention.ms=-1": "retention.ms must be",
            "config alter --topic a.b --delete retention.ms": "retention.ms must be",
        }.items():
            self.assertIn(f"rule 'all': {reason}", self.site.rejects(*command.split()))
        with wire.Connection(self.node.port) as connection:
            no_settings = wire.array([b"\2" + wire.text("a.b") + wire.array([])]) + b"\0"
            response = connection.call(ALTER_CONFIGS, 0, no_settings)
            self.assertEqual(struct.unpack_from(">h", response, 8)[0], POLICY_VIOLATION)

    def test_rule_for_checks_names_the_exemption_for_dead_letters(self):
        key = "confluent.value.schema.validation"
        self.assertIn(f"--config {key}=false", self.site.attempt("rule", "set", "all", "-c", f"{key}=true").stderr)
        create = ("topic", "create", "dlq.a", "-c", "errors.deadletterqueue.group.enable=true")
        self.site.rejects(*create)
        self.site.run("rule", "set", "letters", "--prefix", "dlq.", "-c", f"{key}=false")
        self.site.run(*create)

    def test_automatic_creation_is_checked_but_not_that_of_internal_topics(self):
        listed = integration.kcat(self.node, "-L", "-t", "auto", "-X", "allow.auto.create.topics=true")
        self.assertIn(b"Policy violation", listed.stdout)
        integration.wait_for_log(self.node, "breaks rule 'all'")
        self.site.write("old", ["a"])
        self.assertEqual(self.site.run("consume", "old", "-g", "g", "--from-beginning", "-n", 1), "a\n")

    def test_older_topic_is_listed_and_can_still_be_altered(self):
        self.site.run("config", "alter", "--topic", "old", "--add", "segment.ms=5000000")
        checked = self.site.attempt("rule", "check", "-o", "json")
        broken = json.loads(checked.stdout)
        self.assertEqual((checked.returncode, [each["topic"] for each in broken]), (1, ["old"] * 3))
        self.assertEqual(console_api.Console(console_api.url_of(self.node.server)).get("rules")["broken"], broken)
        self.assertEqual(integration.metric(self.port, 'moldau_rule_violating_topics{rule="all"}'), 1)
        self.site.run("rule", "set", "all", "--partitions", "5")
        self.assertEqual(self.site.json("rule", "check"), [])

    def test_export_with_an_older_topic_applies_to_an_empty_cluster(self):
        path = self.node.directory / "cluster.yaml"
        path.write_text(self.site.run("export"))
        other = Site(self.enterContext(integration.broker()).address)
        other.run("apply", "-f", path, "--execute")
        self.assertEqual(other.run("export"), path.read_text())
        other.run("rule", "delete", "all")
        self.assertEqual(other.json("rule", "list"), [])

    def test_legacy_request_for_the_cluster_keeps_rules_and_balancer(self):
        self.site.run("config", "alter", "--brokers", "--add", "moldau.balance.paused=true,log.retention.ms=123456")
        settings = wire.array([wire.text("min.insync.replicas") + wire.text("1")])
        with wire.Connection(self.node.port) as connection:
            response = connection.call(ALTER_CONFIGS, 0, wire.array([b"\4" + wire.text("") + settings]) + b"\0")
        self.assertEqual(struct.unpack_from(">h", response, 8)[0], 0)
        described = self.site.run("config", "describe", "--brokers")
        self.assertNotIn("123456", described)
        self.assertRegex(described, "moldau.balance.paused.*true")
        self.assertEqual([rule["name"] for rule in self.site.json("rule", "list")], ["all"])

    def test_rule_for_segment_size_covers_the_internal_setting(self):
        self.site.run("config", "alter", "--topic", "old", "--add", "internal.segment.bytes=200")
        self.site.run("rule", "set", "all", "-c", "segment.bytes=10000000..")
        self.assertIn("not 200", self.site.attempt("rule", "check").stdout)
        self.assertIn("not 100", self.site.rejects("topic", "create", "t", "-c", "internal.segment.bytes=100"))

    def test_invalid_rules_are_rejected(self):
        alter = ("config", "alter", "--add")
        self.assertIn("is empty", self.site.rejects(*alter, "moldau.rule.r.replicas=3..1", "--brokers"))
        self.assertIn("all brokers", self.site.rejects(*alter, "moldau.rule.r.replicas=3", "--broker", 1))


if __name__ == "__main__":
    unittest.main()
