#!/usr/bin/env python3
"""A profile names a cluster and its registry."""

import os
import unittest
from unittest import mock

from integration import cli, run
from topic_arguments_test import NodeTest

# isort: split
from schema_registry import avro_record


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
