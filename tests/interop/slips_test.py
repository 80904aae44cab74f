#!/usr/bin/env python3
"""Slips that need Kafka's own tools or the default port of the registry."""

import json
import unittest

import interop

# isort: split
import hosts
from mirrors import Site
from schema_registry import Registry


class SlipsTest(unittest.TestCase):
    def setUp(self):
        if interop.target != "moldau":
            self.skipTest("these guards are Moldau's own")

    def test_protected_topic_survives_the_tools_of_kafka(self):
        broker = self.enterContext(interop.new_broker())
        site = Site(broker.address)
        site.run("topic", "create", "t", "-c", "moldau.protected=true")
        site.write("t", ["a"])
        offsets = broker.directory / "offsets.json"
        offsets.write_text(json.dumps({"version": 1, "partitions": [{"topic": "t", "partition": 0, "offset": -1}]}))
        for tool, *flags in (
            ["TopicCommand", "--delete", "--topic", "t"],
            ["DeleteRecordsCommand", "--offset-json-file", str(offsets)],
        ):
            done = interop.tool(broker, f"org.apache.kafka.tools.{tool}", *flags, check=False)
            self.assertIn("PolicyViolation", done.stdout + done.stderr)
        self.assertEqual(site.read("t"), ["a"])

    def test_registry_at_the_default_address_serves_only_its_cluster(self):
        try:
            self.hosts = hosts.Hosts(1)
        except hosts.NotPermitted as reason:
            self.skipTest(str(reason))
        registry = Registry(8081)
        local, other = (
            Site(self.enterContext(interop.new_broker(overrides={"moldau.registry.listener": address})).address)
            for address in (registry.address, "")
        )
        registry.register("t-value", '"int"')
        for site in (local, other):
            site.run("topic", "create", "t")
        for words in (["produce", "t", "--schema"], ["consume", "t", "--decode", "--exit-at-end"]):
            local.run(*words, stdin="1\n")
            self.assertIn("another cluster", other.rejects(*words, stdin="1\n"))
            other.run(*words, "--registry", registry.address, stdin="1\n")


if __name__ == "__main__":
    interop.main()
