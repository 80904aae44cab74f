#!/usr/bin/env python3
"""The schema registry of a real node, by plain HTTP."""

import json
import re
import socket
import ssl
import subprocess
import unittest
import urllib.request

import integration
from integration import SHARDS, cli, processes

# isort: split
import prometheus
import secured
import wire
from schema_registry import Registry, Rejected, avro_record

PROTOBUF = 'syntax = "proto3"; message Order { string name = 1; }'
JSON_SCHEMA = '{"type":"object","properties":{"name":{"type":"string"}},"additionalProperties":false}'


class Case(unittest.TestCase):
    def rejection(self, call, *arguments, **options):
        with self.assertRaises(Rejected) as caught:
            call(*arguments, **options)
        return caught.exception


class RegistryTest(Case):
    def setUp(self):
        port, self.metrics_port = processes.free_ports(2)
        self.registry = Registry(port)
        settings = {
            "moldau.registry.listener": self.registry.address,
            "moldau.http.listener": f"127.0.0.1:{self.metrics_port}",
            "offsets.topic.num.partitions": 1,
        }
        self.broker = self.enterContext(integration.broker(**settings))

    def tearDown(self):
        self.broker.stop()

    def metric(self, name):
        with urllib.request.urlopen(
            f"http://127.0.0.1:{self.metrics_port}/metrics", timeout=processes.DEADLINE_S
        ) as page:
            return int(re.search(rf"(?m)^moldau_registry_{name} (\d+)$", page.read().decode())[1])

    def create_schemas_topic(self, policy):
        done = cli(self.broker, "topic", "create", "_schemas", "--config", f"cleanup.policy={policy}")
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_reads_of_the_registry_count_as_no_errors(self):
        self.assertEqual(self.registry.get("/subjects"), [])  # its Metadata request finds no topic
        self.registry.register("orders-value", avro_record("Order"))
        page = prometheus.read_page(f"127.0.0.1:{self.metrics_port}")
        self.assertIn('moldau_request_duration_seconds_count{api="Metadata"}', page)
        self.assertNotIn("moldau_request_errors_total{", page)

    def test_schemas_of_all_formats_survive_a_kill(self):
        integration.wait_for_log(self.broker, f"schema registry on {self.registry.url}")
        self.assertEqual(self.registry.get("/subjects"), [])
        self.assertEqual(cli(self.broker, "topic", "describe", "_schemas").returncode, 4, "reads create no topic")
        ids = [
            self.registry.register("orders-value", avro_record("Order")),
            self.registry.register("shop/order.proto", PROTOBUF, schemaType="PROTOBUF"),
            self.registry.register("json", JSON_SCHEMA, schemaType="JSON"),
        ]
        self.assertEqual(ids, [1, 2, 3])
        integration.wait_for_log(self.broker, "User:ANONYMOUS registered version 1 of 'json' with id 3")
        self.assertEqual(self.metric("writes_total"), 3)
        self.broker.kill()
        self.broker.start()
        self.assertEqual(self.registry.schema(1), avro_record("Order"))
        serialized = self.registry.get("/schemas/ids/2?format=serialized")["schema"]
        self.assertEqual(self.registry.register("other", serialized, schemaType="PROTOBUF"), 2)
        self.assertEqual(self.registry.register("orders-value", avro_record("Order", "count")), 4)
        self.assertEqual(self.metric("schemas"), 4)

    def test_existing_topic_opens_in_place(self):
        self.create_schemas_topic("compact")
        key = {"subject": "old", "version": 3, "magic": 1, "keytype": "SCHEMA"}
        value = {"subject": "old", "version": 3, "id": 70, "schema": avro_record("Old"), "deleted": False}
        with wire.Connection(self.broker.port) as connection:
            keys = [json.dumps(key).encode(), b"no JSON"]
            connection.produce("_schemas", wire.record_batch([json.dumps(value).encode(), b""], keys=keys))
        self.assertEqual(self.registry.get("/subjects/old/versions/latest")["id"], 70)
        self.assertEqual(self.registry.register("new", avro_record("New")), 71)
        self.assertEqual(self.metric("skipped_records_total"), 1)

    def test_generated_avro_class_finds_its_version(self):
        day = {"type": "int", "logicalType": "date", "source": "db"}
        part = {"type": "record", "name": "Part", "namespace": "plant", "fields": [{"name": "made", "type": day}]}

        def machine(field_type):
            return json.dumps({"type": "record", "name": "Machine", "fields": [{"name": "part", "type": field_type}]})

        part_id = self.registry.register("part", json.dumps(part))
        uses_part = [{"name": "plant.Part", "subject": "part", "version": 1}]
        machine_id = self.registry.register("machine", machine("plant.Part"), references=uses_part)
        reordered = {**part, "fields": [{"name": "made", "type": dict(reversed(day.items()))}]}
        cases = (("machine", machine(part), machine_id), ("part", json.dumps(reordered), part_id))
        for subject, text, schema_id in cases:
            with self.subTest(subject):
                self.assertEqual(self.registry.call("POST", f"/subjects/{subject}", {"schema": text})["id"], schema_id)
        resolved = self.registry.get(f"/schemas/ids/{machine_id}?format=resolved")["schema"]
        self.assertEqual(json.loads(resolved), json.loads(machine(part)))

    def test_invalid_schema_is_called_so_in_each_format(self):
        """The tests of Confluent's Python client look for these words."""
        for schema_type in ("AVRO", "JSON", "PROTOBUF"):
            rejected = self.rejection(self.registry.register, "s", "{", schemaType=schema_type)
            self.assertEqual(rejected.code, 42201)
            self.assertIn("Invalid schema", rejected.message)

    def test_invalid_default_is_rejected_until_the_config_allows_it(self):
        schema = json.dumps({"type": "record", "name": "R", "fields": [{"name": "n", "type": "int", "default": None}]})
        rejected = self.rejection(self.registry.register, "s", schema)
        self.assertEqual(rejected.code, 42201)
        self.assertRegex(rejected.message, "Invalid schema.*validateNewSchemas")
        self.registry.call("PUT", "/config/s", {"validateNewSchemas": False})
        self.assertEqual(self.registry.register("s", schema), 1)

    def test_policy_is_applied_or_rejected(self):
        def register(*names):
            schema = {"type": "object", "properties": {name: {"type": "string"} for name in names}}
            return self.registry.register("s", json.dumps(schema), schemaType="JSON")

        register("a")
        self.assertEqual(self.rejection(register, "a", "b").code, 409)
        self.registry.call("PUT", "/config/s", {"compatibilityPolicy": "LENIENT"})
        self.assertEqual(register("a", "b"), 2)
        rejected = self.rejection(self.registry.call, "PUT", "/config/s", {"compatibilityPolicy": "LOGICAL"})
        self.assertIn("ignoreUnsupported", rejected.message)

    def test_registry_is_repaired_after_an_import_of_the_highest_id(self):
        self.registry.call("PUT", "/mode/high", {"mode": "IMPORT"})
        self.registry.register("high", avro_record("High"), id=2**31 - 1)
        self.assertEqual(self.rejection(self.registry.register, "s", avro_record("R")).code, 42205)
        for command in (("delete", "high", "--permanent"), ("set-highest-id", "100")):
            integration.run("schema", *command, "--registry", self.registry.url)
        integration.wait_for_log(self.broker, "changed the highest id of the context '.' from 2147483647 to 100")
        self.broker.kill()
        self.broker.start()
        self.assertEqual(self.registry.register("s", avro_record("R")), 101)

    def test_topic_with_retention_takes_no_writes(self):
        self.create_schemas_topic("compact,delete")
        rejected = self.rejection(self.registry.register, "s", avro_record("R"))
        self.assertEqual(rejected.code, 50001)
        remedy = rejected.message.split("Run: moldau ")[1]
        self.assertEqual(cli(self.broker, *remedy.split()).returncode, 0)
        self.assertEqual(self.registry.register("s", avro_record("R")), 1)

    def test_writes_wait_for_the_other_registry_to_leave(self):
        self.registry.register("s", avro_record("R"))
        command = ["kcat", "-b", self.broker.address, "-u", "-G", "schema-registry", "-o", "beginning", "_schemas"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as member:
            try:
                self.assertIn(b'"id":1', member.stdout.readline())
                self.assertIn(
                    "Another schema registry", self.rejection(self.registry.register, "t", avro_record("T")).message
                )
                self.assertEqual(self.registry.register("s", avro_record("R")), 1)
            finally:
                member.terminate()
        self.assertEqual(self.registry.register("t", avro_record("T")), 2)

    def test_highest_id_is_not_lowered_to_ids_that_were_given(self):
        for name in "AB":
            self.registry.register(name, avro_record(name))
        integration.run("schema", "delete", "B", "--permanent", "--registry", self.registry.url)
        done = integration.run("schema", "set-highest-id", "1", "--registry", self.registry.url, check=False)
        self.assertIn("ids up to 2", done.stderr)
        self.assertEqual(self.registry.register("C", avro_record("C")), 3)

    def test_topic_gets_no_second_partition(self):
        first = self.registry.register("a", '"int"')
        grown = cli(self.broker, "topic", "alter", "_schemas", "--partitions", "3")
        self.broker.stop()
        self.broker.start()
        self.assertEqual(self.registry.register("b", '"long"'), first + 1)
        self.assertIn("exactly one partition", grown.stderr)

    def test_topic_is_deleted_only_once_its_protection_is_lifted(self):
        self.create_schemas_topic("compact")
        self.registry.register("s", avro_record("R"))
        for flags in ((), ("--dry-run",)):
            self.assertIn("moldau.protected", cli(self.broker, "topic", "delete", "_schemas", *flags).stderr)
        for setting in ("log.cleaner.delete.retention.ms=1000", "log.retention.ms=1000"):
            self.assertEqual(cli(self.broker, "config", "alter", "--brokers", "--add", setting).returncode, 0)
        cli(self.broker, "topic", "alter", "_schemas", "--add", "moldau.protected=false")
        self.assertEqual(cli(self.broker, "topic", "delete", "_schemas").returncode, 0)
        self.assertEqual(self.registry.get("/subjects"), [])
        self.assertEqual(self.registry.register("t", avro_record("T")), 1)

    def test_large_deep_and_foreign_requests_are_rejected(self):
        large = json.dumps({"type": "string", "doc": '"' * 400_000})
        self.assertEqual(self.registry.register("large", large), 1)
        for size in (2 << 20, 5 << 20):
            rejected = self.rejection(self.registry.register, "s", " " * size)
            self.assertEqual(rejected.code, 42209)
            self.assertIn("1048576", rejected.message)
        nested = 'syntax = "proto3";' + "message A{" * 90_000 + "}" * 90_000
        self.assertEqual(self.rejection(self.registry.register, "s", nested, schemaType="PROTOBUF").code, 42201)
        rebound = {"Host": "site.example", "Accept-Language": "en"}
        for method, headers in (("DELETE", {"Origin": "http://site.example"}), ("GET", rebound)):
            self.assertEqual(self.rejection(self.registry.call, method, "/subjects/large", headers=headers).status, 403)
        self.assertEqual(self.registry.get("/subjects"), ["large"])


class ListenerTest(Case):
    def test_taken_port_that_was_named_ends_the_start(self):
        with socket.create_server(("127.0.0.1", 0)) as taken:
            broker = integration.broker(**{"moldau.registry.listener": f"127.0.0.1:{taken.getsockname()[1]}"})
            self.addCleanup(broker.close)
            with self.assertRaisesRegex(RuntimeError, "moldau.registry.listener: cannot listen"):
                broker.start()

    def test_topic_is_not_created_with_fewer_replicas_than_the_default(self):
        registry = Registry(*processes.free_ports(1))
        with integration.broker(**{"moldau.registry.listener": registry.address, "default.replication.factor": 3}):
            self.assertIn("Start the others", self.rejection(registry.register, "s", avro_record("R")).message)

    def test_node_need_not_reach_its_advertised_address(self):
        port, closed_port = processes.free_ports(2)
        settings = {
            "moldau.registry.listener": f"127.0.0.1:{port}",
            "advertised.listeners": f"PLAINTEXT://127.0.0.1:{closed_port}",
        }
        with integration.broker(**settings):
            self.assertEqual(Registry(port).register("s", avro_record("R")), 1)

    def test_secured_node_applies_its_logins_and_acls(self):
        (port,) = processes.free_ports(1)
        settings = {"moldau.shards": SHARDS, "moldau.registry.listener": f"127.0.0.1:{port}"}
        cluster = self.enterContext(secured.InitCluster(1, settings))
        tls = ssl.create_default_context(cafile=cluster.files / "ca.pem")
        cluster.run("user", "create", "alice", "--write-config", cluster.directory / "alice.properties")

        def client_of(user, path):
            return Registry(port, tls=tls, login=(user, re.search(r'password="(\w+)"', path.read_text())[1]))

        admin = client_of("admin", cluster.files / "admin.properties")
        alice = client_of("alice", cluster.directory / "alice.properties")
        for stranger in (Registry(port, tls=tls), Registry(port, tls=tls, login=("alice", "wrong"))):
            self.assertEqual(self.rejection(stranger.get, "/subjects").status, 401)
        secret = admin.register("secret-value", avro_record("Secret"))
        self.assertIn(
            "Write on the topic 'orders'", self.rejection(alice.register, "orders-value", avro_record("R")).message
        )
        cluster.run("acl", "grant", "alice", "--producer", "--topic", "orders")
        self.assertEqual(alice.schema(alice.register("orders-value", avro_record("R"))), avro_record("R"))
        self.assertEqual(alice.get("/subjects"), ["orders-value"])
        self.assertEqual(self.rejection(alice.schema, secret).status, 403)
        self.assertEqual(self.rejection(alice.call, "DELETE", "/subjects/orders-value").status, 403)
        self.assertEqual(self.rejection(alice.call, "PUT", "/config", {"compatibility": "NONE"}).status, 403)
        cluster.run("acl", "grant", "alice", "--topic", "orders", "--operation", "AlterConfigs")
        alice.call("PUT", "/mode/orders-key", {"mode": "READONLY"})
        rejected = self.rejection(alice.call, "PUT", "/mode/orders-key", {"mode": "IMPORT"})
        self.assertIn("AlterConfigs on the cluster", rejected.message)
        self.assertEqual(cluster.servers[1].stop(), 0)


if __name__ == "__main__":
    unittest.main()
