#!/usr/bin/env python3
"""`moldau apply` with the files that users of Strimzi, Helm, Kustomize and other tools have."""

import concurrent.futures
import json
import re
import stat
import unittest

from apply_test import NOTHING, USAGE, Node
from integration import cli

# isort: split
from schema_registry import avro_record


def resource(kind, name, spec, cluster="one"):
    metadata = f"{{name: {name}, labels: {{strimzi.io/cluster: {cluster}}}}}"
    return f"---\napiVersion: kafka.strimzi.io/v1beta2\nkind: {kind}\nmetadata: {metadata}\nspec: {spec}\n"


def scram_user(name):
    return resource("KafkaUser", name, "{authentication: {type: scram-sha-512}}")


class ForeignFilesTest(unittest.TestCase):
    def setUp(self):
        self.node = Node(self)

    def test_passwords_of_new_users_are_generated_once(self):
        path = self.node.broker.directory / "secrets.yaml"
        self.assertIn("--new-passwords", self.node.apply(scram_user("alice"), status=USAGE))
        self.node.apply(scram_user("alice"), "--new-passwords", path)
        self.assertFalse(path.exists())
        self.node.apply(scram_user("alice"), "--new-passwords", path, "--execute")
        first = path.read_text()
        self.node.apply(scram_user("alice") + scram_user("bob"), "--new-passwords", path, "--execute")
        self.assertTrue(path.read_text().startswith(first))
        self.assertEqual(re.findall(r"name: (\w+)", path.read_text()), ["alice", "bob"])
        self.assertEqual(stat.S_IMODE(path.stat().st_mode), 0o600)
        self.assertEqual(self.node.apply(scram_user("alice") + scram_user("bob")), NOTHING)

    def test_flag_chooses_one_of_two_clusters(self):
        both = resource("KafkaTopic", "a", "{}") + resource("KafkaTopic", "b", "{}", "two")
        self.assertIn("--strimzi-cluster", self.node.apply(both, status=USAGE))
        self.assertIn("[one, two]", self.node.apply(both, "--strimzi-cluster", "too", status=USAGE))
        self.node.apply(both, "--strimzi-cluster", "two", "--execute")
        self.assertEqual(self.node.topics(), {"b"})
        self.node.apply(both, "--strimzi-cluster", "one", "--execute", "--prune")
        self.assertEqual(self.node.topics(), {"a", "b"})

    def test_parallel_runs_keep_all_passwords(self):
        path, names = self.node.broker.directory / "secrets.yaml", [f"u{number}" for number in range(16)]
        with concurrent.futures.ThreadPoolExecutor(8) as threads:
            list(threads.map(lambda it: self.node.apply(scram_user(it), "--new-passwords", path, "--execute"), names))
        self.assertCountEqual(re.findall(r"name: (\w+)", path.read_text()), names)
        path.write_text("topics: []")
        self.assertIn("needs a new file", self.node.apply(scram_user("a"), "--new-passwords", path, status=USAGE))

    def test_secret_of_another_namespace_is_not_used(self):
        user = scram_user("app, namespace: prod")
        secret = "---\n{kind: Secret, metadata: {name: app, namespace: dev}, stringData: {password: of-dev}}\n"
        self.assertIn("needs a password", self.node.apply(user + secret, status=USAGE))
        self.assertIn("+ user app", self.node.apply(user + secret + secret.replace("dev", "prod")))

    def test_kafka_user_prunes_nothing_that_it_cannot_declare(self):
        principals = ("User:*", "Group:interns", "User:gone")
        acls = [{"principal": each, "topic": "t", "permission": "deny", "operations": ["Read"]} for each in principals]
        quotas = [{key: "<default>", "limits": {"producer_byte_rate": 100000}} for key in ("user", "clientId")]
        self.node.apply(json.dumps({"acls": acls, "quotas": quotas}), "--execute")
        user = resource("KafkaUser", "reporter", "{authentication: {type: tls}}")
        self.assertRegex(self.node.apply(user, "--prune"), r"^- acl Deny User:gone .*\n[^-]")
        self.assertIn("5 to delete", self.node.apply(user + "---\nacls: []\nquotas: []", "--prune"))

    def test_whole_number_with_exponent_is_read_as_kubectl_does(self):
        topic = resource("KafkaTopic", "t", "{config: {retention.ms: 6.048e+08}}")
        self.assertIn("retention.ms 604800000", self.node.apply(topic, "--execute"))
        self.assertEqual(self.node.apply(topic), NOTHING)
        self.node.apply(topic.replace("e+08", "e+02"), status=USAGE)

    def test_kustomization_without_kind_is_skipped(self):
        directory = self.node.broker.directory / "base"
        directory.mkdir()
        (directory / "kustomization.yaml").write_text("resources: [topic.yaml]\n")
        (directory / "topic.yaml").write_text(resource("KafkaTopic", "t", "{}"))
        self.assertIn("+ topic t", self.node.run("apply", "-f", directory))

    def test_other_tools_formats_are_named(self):
        for tool, text in {
            "Jikkou": "{apiVersion: kafka.jikkou.io/v1beta2, kind: KafkaTopic, metadata: {name: t}}",
            "aiven.io/v1alpha1": "{apiVersion: aiven.io/v1alpha1, kind: KafkaTopic, metadata: {name: t}}",
            "topicctl": "{meta: {name: t}, spec: {partitions: 2}}",
            "kafka-gitops": "topics: {t: {partitions: 2, replication: 1}}",
            "JulieOps": "{context: firm, projects: []}",
        }.items():
            self.assertRegex(self.node.apply(text, status=USAGE), f"format of {tool}.*moldau export")

    def test_hints_for_settings_come_from_the_table(self):
        for key, hint in {
            "log.retention.ms": "did you mean retention.ms?",
            "log.retention.hours": "did you mean retention.ms, in milliseconds?",
            "message.max.bytes": "did you mean max.message.bytes?",
            "num.partitions": "only brokers have",
            "message.format.version": "you can delete the line",
        }.items():
            self.assertIn(hint, self.node.apply(resource("KafkaTopic", "t", f"{{config: {{{key}: 1}}}}"), status=USAGE))

    def test_older_version_of_a_schema_gets_a_warning(self):
        for fields in ("a", "ab"):
            self.node.registry.register("s", avro_record("R", *fields))
        text = json.dumps({"schemas": [{"subject": "s", "schema": avro_record("R", "a")}]})
        done = cli(self.node.broker, "apply", "-f", "-", "--registry", self.node.registry.address, stdin=text)
        self.assertIn("version 1 of subject s, but the registry's newer version 2", done.stderr)

    def test_millions_of_values_are_rejected(self):
        self.assertIn("split the file", self.node.apply("[" + "a," * (4 << 20) + "]", status=USAGE))


if __name__ == "__main__":
    unittest.main()
