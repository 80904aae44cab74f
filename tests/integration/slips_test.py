#!/usr/bin/env python3
"""Everyday slips on the command line destroy nothing, and their errors name the remedy."""

import os
import shlex
import unittest
from unittest import mock

import integration
from integration import cli, processes, run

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


class StumbleTest(NodeTest):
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


class ProfileTest(NodeTest):
    def setUp(self):
        self.node, self.site, self.registry = self.start_node(**{"moldau.cluster.name": "staging"})
        self.enterContext(mock.patch.dict(os.environ, XDG_CONFIG_HOME=str(self.node.directory)))
        self.file = self.node.directory / "moldau/profiles/stage.properties"
        self.file.parent.mkdir(parents=True)
        self.text = f"bootstrap.servers={self.node.address}\nschema.registry.url=http://{self.registry.address}\n"
        self.file.write_text(self.text)

    def test_profile_names_brokers_and_registry(self):
        self.registry.register("t-value", avro_record("R", "a"))
        with mock.patch.dict(os.environ, MOLDAU_BOOTSTRAP="127.0.0.1:1", MOLDAU_REGISTRY="http://127.0.0.1:1"):
            self.assertIn("Cluster: staging", run("--profile", "stage", "topic", "create", "t").stderr)
            self.assertIn("t-value", run("schema", "list", "--profile", "stage").stdout)
        with mock.patch.dict(os.environ, MOLDAU_PROFILE="stage"):
            self.assertIn("(staging)", run("cluster", "health").stdout)

    def test_profile_as_people_save_it(self):
        spaced = "\n" + self.text.replace("=", " = ").replace("\n", "\r\n\r\n")
        for content in (spaced.encode(), self.text.encode("utf-8-sig"), spaced.encode("utf-16")):
            self.file.write_bytes(content)
            self.assertIn("staging", run("topic", "list", "--profile", "stage").stderr)

    def test_wrong_profile_never_leads_to_the_default_cluster(self):
        self.file.write_text("bootstrap.server=typo:9092\n")
        for name, cause in (("stage", "bootstrap.servers"), ("prod", "profiles/prod.properties"), ("", "empty")):
            done = run("topic", "list", "--profile", name, check=False)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(cause, done.stderr)

    def test_registry_of_the_profile_is_not_used_for_another_cluster(self):
        self.registry.register("t-value", '"int"')
        other, other_site, _ = self.start_node()
        for site in (self.site, other_site):
            site.run("topic", "create", "t")
        for words in (["produce", "t", "--schema"], ["consume", "t", "--decode", "-e"]):
            self.assertIn("another cluster", cli(other, *words, "--profile", "stage", stdin="1\n").stderr)
            self.site.run(*words, "--profile", "stage", stdin="1\n")
        self.assertEqual(other_site.read("t"), [])
        self.assertIn("another cluster", cli(other, "export", "--profile", "stage").stderr)

    def test_profile_without_a_registry_does_not_use_the_local_one(self):
        self.file.write_text(f"bootstrap.servers={self.node.address}\n")
        self.assertIn("schema.registry.url", run("schema", "delete", "s", "--profile", "stage", check=False).stderr)


if __name__ == "__main__":
    unittest.main()
