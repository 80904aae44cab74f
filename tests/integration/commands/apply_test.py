#!/usr/bin/env python3
"""`moldau apply` and `moldau export` with real nodes and their registries."""

import io
import json
import os
import pathlib
import re
import struct
import unittest
from unittest import mock

import integration
from integration import SHARDS, cli, processes, told

# isort: split
import secured
import wire
from schema_registry import Registry, avro_record

USAGE, DENIED = 2, 6
NOTHING = "Nothing to change.\n"
ACLS_ON = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
}
MONEY = 'syntax = "proto3"; package m; message Money {{ int32 cents = 1; {} }}'
ORDER = 'syntax = "proto3"; import "m/money.proto"; message Order { m.Money price = 1; }'
REQUIRED_FIELD = '{"type":"record","name":"R","fields":[{"name":"z","type":"int"}]}'


class Node:
    """A broker with ACLs and a registry."""

    def __init__(self, test):
        self.registry = Registry(processes.free_ports(1)[0])
        settings = {"moldau.registry.listener": self.registry.address, "offsets.topic.num.partitions": 1, **ACLS_ON}
        self.broker = test.enterContext(integration.broker(**settings))
        self._test = test

    def run(self, *arguments, stdin=None, status=0):
        done = cli(self.broker, *arguments, stdin=stdin)
        self._test.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stderr if status else done.stdout

    def apply(self, text, *flags, status=0):
        return self.run("apply", "-f", "-", "--registry", self.registry.address, *flags, stdin=text, status=status)

    def export(self):
        return self.run("export", "--registry", self.registry.address)

    def topics(self):
        return set(re.findall(r"(?m)^  - name: (.*)", self.export().partition("\ngroups:")[0]))


class ApplyTest(unittest.TestCase):
    def setUp(self):
        self.node = Node(self)

    def fill_registry(self):
        registry = self.node.registry
        for fields in ("", "int32 gone = 2;", "int32 more = 3;"):
            registry.register("money", MONEY.format(fields), schemaType="PROTOBUF")
        registry.call("DELETE", "/subjects/money/versions/2")
        reference = {"name": "m/money.proto", "subject": "money", "version": 3}
        registry.register("a-value", ORDER, schemaType="PROTOBUF", references=[reference])
        registry.register(":.team:it's", '{"type":"object","title":"é"}', schemaType="JSON")
        registry.register("broken", avro_record("R", "a"))
        registry.call("POST", "/subjects/broken/versions?force=true", {"schema": REQUIRED_FIELD})
        registry.call("PUT", "/config/broken", {"compatibility": "FULL"})
        registry.call("PUT", "/config", {"compatibility": "BACKWARD_TRANSITIVE"})

    def test_export_applied_to_empty_cluster_gives_same_export(self):
        for command in (
            "topic create a no 007 --partitions 2 --config cleanup.policy=compact,delete",
            "config alter --brokers --add log.retention.ms=5000000",
            "config alter --group workers --add share.auto.offset.reset=earliest",
            "acl grant CN=a,O=b --consumer --topic logs-* --group * --host 10.0.0.0/8",
            "acl deny * --cluster --operation Alter",
            "quota set --user bob --default-client --produce 1MB",
            "quota set --default-ip --connections 1000",
        ):
            self.node.run(*command.split())
        self.fill_registry()
        exported = self.node.export()
        for part in ("name: 'no'", "5000000", "earliest", "10.0.0.0/8", "deny", "<default>", "version: 2", ".team"):
            self.assertIn(part, exported)
        self.assertEqual(self.node.apply(exported, "--prune"), NOTHING)

        empty = Node(self)
        before = empty.export()
        self.assertIn("Add --execute", empty.apply(exported))
        self.assertEqual(empty.export(), before)
        self.assertIn("although it is incompatible", empty.apply(exported, "--execute"))
        self.assertEqual(empty.export(), exported)
        self.assertEqual(empty.apply(exported, "--execute", "--prune"), NOTHING)

        empty.apply(before + "schemaCompatibility: BACKWARD\n", "--execute", "--prune")
        self.assertEqual(empty.export(), before)

    def test_topics_grow_and_change_and_go_only_with_prune(self):
        self.node.apply("topics: [{name: a, config: {retention.ms: -1}}, {name: old}]", "--execute")
        declared = "topics: [{name: a, partitions: 3, config: {segment.ms: 60000}}]"
        changes = "~ topic a: partitions 1 -> 3\n~ topic a: segment.ms (default) -> 60000\n"
        self.assertTrue(self.node.apply(declared, "--execute").startswith(changes))
        self.assertEqual(self.node.topics(), {"a", "old"})
        self.assertIn("partitions: 3", self.node.export())
        self.assertIn("retention.ms: -1", self.node.export())
        drift = json.loads(self.node.apply(declared, "-o", "json"))
        self.assertEqual((drift["changes"], [each["name"] for each in drift["undeclared"]]), ([], ["a", "old"]))
        self.node.apply(declared, "--prune", "--accept-loss")
        self.assertEqual(self.node.topics(), {"a", "old"})
        self.node.apply(declared, "--prune", "--accept-loss", "--execute")
        self.assertEqual(self.node.topics(), {"a"})
        self.assertNotIn("retention.ms", self.node.export())

    def test_wrong_file_changes_nothing_and_names_the_line(self):
        self.node.apply("topics: [{name: old, partitions: 2}]", "--execute")
        self.node.registry.register("s", avro_record("R", "a"))
        before = self.node.export()
        for wrong, message in (
            ("- {name: b, replicas: 2}", "replication factor"),
            ("- {name: b, config: {retention.ms: 7days}}", "7days"),
            ("- {name: b, config: {retention.mss: 1}}", "did you mean retention.ms"),
            ("- {name: old, config: {cleanup.policy: shred}}", "shred"),
            ("- {name: old, partitions: 1}", "cannot be reduced"),
            ("config: {log.retention.mss: 1}", "did you mean"),
            ("config: {node.id: 7}", "node.id"),
            ("groups: [{name: g, config: {share.auto.offset.reset: never}}]", "never"),
            ("quotas: [{user: u, limits: {produce_rate: 1}}]", "produce_rate"),
            ("acls: [{principal: u, topic: t, operations: [Eat]}]", "Eat"),
            (f"schemas: [{{subject: s, schema: '{REQUIRED_FIELD}'}}]", "field 'z'"),
            ("schemas: [{subject: n, type: AVRO, schema: '{'}]", "invalid"),
            (f"schemas: [{{subject: n, schema: '{ORDER}', references: [{{name: m, subject: m}}]}}]", "neither"),
            (f"schemas: [{{subject: n, schema: '{ORDER}', references: [{{name: m, subject: n}}]}}]", "cycle"),
        ):
            with self.subTest(wrong):
                error = self.node.apply(f"topics:\n- name: good\n{wrong}\n", "--execute", "--prune", status=USAGE)
                self.assertRegex(error, f"standard input:3: .*{message}")
        self.assertIn("is empty", self.node.apply("", "--execute", "--prune", status=USAGE))
        self.assertEqual(self.node.export(), before)

    def test_directory_with_schema_files_adds_only_new_versions(self):
        files = self.node.broker.directory / "declared"
        (files / "more").mkdir(parents=True)
        (files / "topics.yml").write_text("topics: [{name: t}]")
        (files / "more/schemas.yaml").write_bytes("schemas: [{subject: t-value, file: r.avsc}]\r\n".encode("utf-16"))
        arguments = ("apply", "-f", str(files), "--execute")
        for fields in ("a", "a", "ab"):
            (files / "more/r.avsc").write_text(json.dumps(json.loads(avro_record("R", *fields)), indent=2))
            self.node.run(*arguments, "--registry", self.node.registry.address)
        self.assertEqual(self.node.registry.get("/subjects/t-value/versions"), [1, 2])
        self.assertIn("t", [each["name"] for each in told(self.node.broker, "topic", "list")])
        self.assertIn("name the registry", self.node.run(*arguments, status=USAGE))

    def test_linked_directories_are_read_once(self):
        files, other = (self.node.broker.directory / name for name in ("declared", "other"))
        for directory, topic in ((files / "..data/team", "a"), (other, "b")):
            directory.mkdir(parents=True)
            (directory / "topics.yaml").write_text(f"topics: [{{name: {topic}}}]")
        for name, target in {"team": "..data/team", "other": other, "b.yaml": other / "topics.yaml", "up": "."}.items():
            (files / name).symlink_to(target)
        arguments = ("apply", "-f", str(files), "--execute", "--prune")
        self.node.run(*arguments)
        self.assertEqual(self.node.topics(), {"a", "b"})
        (files / "..data").rename(files / "..gone")
        self.assertIn("declared/team: No such file", self.node.run(*arguments, status=1))
        self.assertEqual(self.node.topics(), {"a", "b"})


def raw_text(data):
    """`None` is null."""
    return struct.pack(">h", -1) if data is None else struct.pack(">h", len(data)) + data


def decoded(stream, layout):
    """`layout` has a size for a fixed field, `str` for a text, and a list for an array, which becomes a set."""
    fields = []
    for part in layout:
        if part is str:
            size = struct.unpack(">h", stream.read(2))[0]
            fields.append(None if size < 0 else stream.read(size))
        elif isinstance(part, list):
            fields.append(frozenset(decoded(stream, part) for _ in range(struct.unpack(">i", stream.read(4))[0])))
        else:
            fields.append(stream.read(part))
    return tuple(fields)


class UnusualNamesTest(unittest.TestCase):
    """Writes and compares by Kafka's protocol, because the commands reject or change many of these names."""

    DESCRIBE_ACLS, CREATE_ACLS, DESCRIBE_CONFIGS, ALTER_CONFIGS, DESCRIBE_QUOTAS, ALTER_QUOTAS = 29, 30, 32, 44, 48, 49
    TOPIC, BROKER, GROUP = 2, 4, 32
    LONGEST = b"n" * 32767
    NAMES = (
        *(name.encode() for name in ("ends\u00a0", "\u201cquoted\u201d", "\ufeffa\u0085\u2028", "e\u0301")),
        *(b"caf\xe9", b"logs-*", b"a,b", b" a ", b"<default>", b"User:a", b"null", b"~", b"<<", b"{exact: a}"),
        *(b"- a: #b", b"a\r\nb\n", b"\0", bytes(range(256)), LONGEST),
    )

    def setUp(self):
        self.source, self.target = Node(self), Node(self)
        self.connection = self.enterContext(wire.Connection(self.source.broker.port))
        self.described = [(self.BROKER, b"")]

    def change(self, api_key, version, entry, ending=b"\0"):
        response = self.connection.call(api_key, version, wire.array([entry]) + ending)
        self.assertEqual(response[8:10], b"\0\0", response[:300])

    def set_config(self, kind, name, key, value):
        setting = raw_text(key) + b"\0" + raw_text(value)
        self.change(self.ALTER_CONFIGS, 0, bytes([kind]) + raw_text(name) + wire.array([setting]))
        self.described.append((kind, name))

    def add_acl(self, name=b"t", principal=b"User:a", host=b"*", resource=2, pattern=3):
        read, allow = 3, 3
        entry = bytes([resource]) + raw_text(name) + bytes([pattern]) + raw_text(principal) + raw_text(host)
        self.change(self.CREATE_ACLS, 1, entry + bytes([read, allow]), ending=b"")

    def set_quota(self, entity, value):
        parts = [wire.text(kind) + raw_text(name) for kind, name in entity.items()]
        limit = wire.text("request_percentage") + struct.pack(">d?", value, False)
        self.change(self.ALTER_QUOTAS, 0, wire.array(parts) + wire.array([limit]))

    def state_of(self, node):
        resources = [bytes([kind]) + raw_text(name) + struct.pack(">i", -1) for kind, name in self.described]
        with wire.Connection(node.broker.port) as connection:
            configs = connection.call(self.DESCRIBE_CONFIGS, 1, wire.array(resources) + b"\0")
            acls = connection.call(self.DESCRIBE_ACLS, 1, b"\1" + raw_text(None) + b"\1" + 2 * raw_text(None) + b"\1\1")
            quotas = connection.call(self.DESCRIBE_QUOTAS, 0, wire.array([]) + b"\0")
        return (
            configs,
            decoded(io.BytesIO(acls), [6, str, [1, str, 1, [str, str, 2]]]),
            decoded(io.BytesIO(quotas), [6, str, [[str, str], [str, 8]]]),
            node.registry.get("/schemas?subjectPrefix=:*:"),
        )

    def assert_export_is_applied(self):
        self.assertTrue(self.state_of(self.target) != self.state_of(self.source))
        exported = self.source.export()
        self.target.apply(exported, "--execute")
        self.assertTrue(self.state_of(self.target) == self.state_of(self.source))
        self.assertEqual(self.target.apply(exported, "--prune"), NOTHING)

    def test_names_of_groups(self):
        for name in self.NAMES:
            self.set_config(self.GROUP, name, b"share.auto.offset.reset", b"earliest")
        self.assert_export_is_applied()

    def test_values_of_settings(self):
        for index, name in enumerate((b"", *self.NAMES)):
            self.set_config(self.GROUP, b"g%d" % index, b"errors.deadletterqueue.topic.name", name)
        self.source.run("topic", "create", "t")
        self.set_config(self.TOPIC, b"t", b"confluent.schema.validation.context.name", b".caf\xe9")
        self.assert_export_is_applied()

    def test_acls(self):
        for name in self.NAMES:
            for resource in (2, 3, 5, 6, 7):
                self.add_acl(name, resource=resource)
                self.add_acl(name, resource=resource, pattern=4)
            self.add_acl(principal=b"User:" + name[:32000])
            self.add_acl(host=name.replace(b"/", b""))
        for principal in (b":", b"User:", b"user:a", b"GROUP:a", b" User:a", b"User: a"):
            self.add_acl(principal=principal)
        for host in (b"", b"app.example.com"):
            self.add_acl(host=host)
        self.add_acl(b"kafka-cluster", resource=4, pattern=4)
        self.assert_export_is_applied()

    def test_acls_that_are_too_large_for_one_request(self):
        for index in range(100):
            self.add_acl(self.LONGEST, b"User:%d" % index + self.LONGEST[:32000], self.LONGEST)
        self.assert_export_is_applied()

    def test_quotas(self):
        for index, name in enumerate((None, *self.NAMES)):
            self.set_quota({"user": name}, 0.1 + index)
            self.set_quota({"client-id": name}, 5e-324)
            self.set_quota({"user": None, "client-id": name}, 1e300)
        self.assert_export_is_applied()

    def test_schemas(self):
        register = self.source.registry.register
        # They are registered in the order of their subjects, so that the ids are equal too.
        for index, subject in enumerate((" a ", ".", "a/b?c#d%", "ends\u00a0", "null", "\u201cquoted\u201d")):
            register(subject, json.dumps({"title": f"\x7f\u0085\u2028 {index}"}, ensure_ascii=False), schemaType="JSON")
        for index, name in enumerate(("", "ends\u00a0", "n" * 1000)):
            reference = {"name": name, "subject": "ends\u00a0", "version": 1}
            register(f"\u201d{index}", '{"type":"object"}', schemaType="JSON", references=[reference])
        self.assert_export_is_applied()

    def test_schemas_of_the_largest_size(self):
        self.source.registry.register("a", avro_record("R", *(f"f{index}" for index in range(24600))))
        self.source.registry.register("b", json.dumps({"title": '"' * 524000}), schemaType="JSON")
        self.assert_export_is_applied()


class ResetTest(unittest.TestCase):
    def test_reset_that_keeps_fewer_records_needs_accept_loss(self):
        node = self.enterContext(integration.broker(**{"log.retention.hours": 1}))

        def apply(cluster, topic, *flags):
            declared = json.dumps({"config": cluster, "topics": [{"name": "t", "config": topic}]})
            return cli(node, "apply", "-f", "-", "--prune", "--execute", *flags, stdin=declared)

        forever, all_forever = {"retention.ms": -1}, {"log.retention.ms": -1}
        for before, after, is_loss in (
            (({}, forever), ({}, {}), True),
            (({}, {"retention.ms": 7_200_000}), ({}, {}), True),
            (({}, {"cleanup.policy": "compact"}), ({}, {}), True),
            ((all_forever, {}), ({}, {}), True),
            ((all_forever, forever), ({"log.retention.ms": 1000}, {}), True),
            (({"moldau.remote.delete.delay.ms": 10**10}, {}), ({}, {}), True),
            (({}, {"retention.ms": 1000, "retention.bytes": 1000}), ({}, {}), False),
            (({}, forever), (all_forever, {}), False),
            (({}, {**forever, "retention.bytes": 1000}), ({}, {"retention.ms": 1000}), False),
        ):
            with self.subTest(before=before, after=after):
                self.assertEqual(apply(*before).returncode, 0)
                done = apply(*after)
                self.assertEqual(done.returncode, USAGE if is_loss else 0, done.stderr)
                self.assertEqual("--accept-loss" in done.stderr, is_loss)
                self.assertEqual(apply(*(before if is_loss else after)).stdout, NOTHING)
                self.assertEqual(apply({}, {}, "--accept-loss").returncode, 0)


class SecuredApplyTest(unittest.TestCase):
    def setUp(self):
        self.registry = f"127.0.0.1:{processes.free_ports(1)[0]}"
        settings = {"moldau.shards": SHARDS, "moldau.registry.listener": self.registry}
        self.cluster = self.enterContext(secured.InitCluster(1, {**settings, "offsets.topic.num.partitions": 1}))

    def apply(self, text, *flags, password="", **options):
        with mock.patch.dict(os.environ, ALICE_PASSWORD=password):
            flags = ("--registry", f"https://{self.registry}", *flags)
            return self.cluster.run("apply", "-f", "-", *flags, stdin=text, **options)

    def alice_file(self, password):
        admin = pathlib.Path(self.cluster.admin).read_text().replace("mechanism=PLAIN", "mechanism=SCRAM-SHA-512")
        path = self.cluster.directory / "alice.properties"
        path.write_text(re.sub(r'username="\w+" password="\w+"', f'username="alice" password="{password}"', admin))
        return path

    def produce_as_alice(self, password):
        return self.cluster.run("produce", "orders", config=self.alice_file(password), stdin="x\n", check=False)

    def test_example_of_the_manual_is_applied_and_password_is_rotated(self):
        example = re.search(r"(?s)```yaml\n(.*?)```", (integration.ROOT / "docs/operating/apply.md").read_text())[1]
        example = example.replace("[compact, delete]", "delete")  # the CLI's records below have no keys
        self.assertNotIn("first", self.apply(example, "--execute", password="first").stdout)
        self.assertEqual(self.produce_as_alice("first").returncode, 0)
        self.assertEqual(self.apply(example, "--prune", password="first").stdout, NOTHING)

        self.assertIn("~ user alice", self.apply(example, "--execute", password="second").stdout)
        self.assertEqual(self.produce_as_alice("first").returncode, DENIED)
        self.assertEqual(self.produce_as_alice("second").returncode, 0)

        denied = self.apply("topics: [{name: hers}]", "--execute", config=self.alice_file("second"), check=False)
        self.assertEqual(denied.returncode, DENIED)

        self.cluster.run("user", "create", "admin", "--write-config", self.cluster.directory / "unused.properties")
        self.apply("users: []\nacls: []", "--execute", "--prune")
        self.assertEqual(self.produce_as_alice("second").returncode, DENIED)
        self.assertIn("admin", self.cluster.run("user", "list").stdout)
        self.cluster.wait_until_healthy()

    def test_password_for_a_super_user_is_warned_about_or_rejected(self):
        resources = """kind: List
items:
- {kind: KafkaUser, metadata: {name: admin}, spec: {authentication: {type: scram-sha-512}}}
- {kind: Secret, metadata: {name: admin}, stringData: {password: first}}
"""
        rejected = self.apply(resources, "--execute", check=False)
        self.assertEqual(rejected.returncode, USAGE)
        self.assertIn("standard input:3: user admin is in super.users", rejected.stderr)
        self.assertNotIn("admin", self.cluster.run("user", "list").stdout)
        users = "users: [{name: admin, passwordEnv: ALICE_PASSWORD}, {name: alice, passwordEnv: ALICE_PASSWORD}]"
        warnings = self.apply(users, "--execute", password="first").stderr
        self.assertEqual(re.findall(r"warning: .* user (\w+) is in super.users", warnings), ["admin"])


if __name__ == "__main__":
    unittest.main()
