#!/usr/bin/env python3
"""Confluent's serializers for Python, Go and JavaScript, and the command line, read each other's records.

The topics check ids and contents, and their leader is not the node with the registry.
"""

import json
import subprocess
import unittest

import interop
from interop import apache_kafka, moldau_broker, processes

# isort: split
import client_packages
from cluster import Cluster
from schema_registry import Registry

SCHEMAS = apache_kafka.INTEROP / "schemas"
LANGUAGES = ("python", "go", "js")
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
CHECKS = ("--config=confluent.value.schema.validation=true", "--config=moldau.schema.content.validation=true")
ORDERS = [
    {
        "id": 2**52,
        "note": 'Grüße "😀"\n',
        "state": "PAID",
        "lines": [{"item": "tea", "price": 0.1}],
        "stock": {"a": -1, "b": 7},
    },
    {
        "id": -1,
        "note": None,
        "state": "OPEN",
        "lines": [{"item": "a", "price": 1e300}, {"item": "b", "price": -2.5}],
        "stock": {"": 1},
    },
]
PROTOBUF_ORDERS = [
    {**ORDERS[0], "id": str(2**63 - 1), "created_at": "2026-01-31T10:20:30.500Z", "card": "/wA="},
    {"id": "-1", "state": "OPEN", "lines": ORDERS[1]["lines"], "stock": {"": 1}, "cash": False},
]


def lines_of(values):
    return "".join(json.dumps(value) + "\n" for value in values)


def values_of(text):
    return [json.loads(line) for line in text.split("\n")[:-1]]


class Serializers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        if interop.target != "moldau":
            raise unittest.SkipTest("Apache Kafka has no schema registry")
        try:
            cls.clients = {language: client_packages.command(f"serializers-{language}") for language in LANGUAGES}
        except apache_kafka.Unavailable as missing:
            raise unittest.SkipTest(str(missing)) from missing
        cls.registry = Registry(processes.free_ports(1)[0])
        cls.cluster = Cluster(["broker,controller", "broker"], overrides={"min.insync.replicas": 1})
        cls.cluster.node(2).own_settings["moldau.registry.listener"] = cls.registry.address
        cls.address = cls.enterClassContext(cls.cluster).bootstrap

    def client(self, language, *arguments, stdin=()):
        done = subprocess.run(
            [*self.clients[language], *map(str, arguments)],
            input=lines_of(stdin),
            capture_output=True,
            encoding="utf-8",
            timeout=120,
        )
        self.assertEqual(done.returncode, 0, f"{language} {arguments}: {done.stderr[-3000:]}")
        return values_of(done.stdout)

    def moldau(self, *arguments, stdin=None):
        done = moldau_broker.run(
            *arguments, "--bootstrap", self.address, "--registry", self.registry.url, stdin=stdin
        )
        self.assertEqual(done.stderr, "")
        return done.stdout

    def exchange(self, kind, schema, source, values, *flags):
        topic = f"orders-{kind}"
        moldau_broker.run("topic", "create", topic, "--replica-assignment", "1", *CHECKS, "--bootstrap", self.address)
        arguments = (self.registry.url, kind, topic, schema)
        for language in LANGUAGES:
            records = self.client(language, "write", *arguments, stdin=values)
            self.assertEqual(
                [bool(record["header"]) for record in records], [False] * len(values) + [True] * len(values)
            )
            for codec in CODECS:  # librdkafka compresses a batch only if it shrinks.
                self.client("python", "send", self.address, topic, codec, stdin=records * 5)
        moldau_broker.run("schema", "register", f"{topic}-value", *source, "--registry", self.registry.url)
        self.assertEqual(self.registry.get(f"/subjects/{topic}-value/versions"), [1], "all spellings are one schema")
        self.moldau("produce", topic, "--schema", *flags, stdin=lines_of(values))

        with self.assertRaisesRegex(AssertionError, "INVALID_RECORD"):
            self.client("python", "send", self.address, topic, "zstd", stdin=[records[0] | {"value": "dGV4dA=="}] * 50)

        expected = values * (2 * 5 * len(CODECS) * len(LANGUAGES) + 1)
        records = self.client("python", "receive", self.address, topic, len(expected))
        for language in LANGUAGES:
            with self.subTest(reader=language):
                self.assertEqual(self.client(language, "read", *arguments, stdin=records), expected)
        self.assertEqual(
            values_of(self.moldau("consume", topic, "--decode", "--from-beginning", "--exit-at-end")), expected
        )

    def test_avro(self):
        self.exchange("avro", SCHEMAS / "order.avsc", [str(SCHEMAS / "order.avsc")], ORDERS)

    def test_json_schema(self):
        self.exchange("json", SCHEMAS / "order.json", [str(SCHEMAS / "order.json")], ORDERS)

    def test_protobuf(self):
        descriptors = self.cluster.directory / "order.descriptors"
        subprocess.run(
            ["protoc", "--include_imports", f"-o{descriptors}", "order.proto"], cwd=SCHEMAS, check=True, timeout=60
        )
        source = [str(SCHEMAS / "order.proto"), "--reference", "parts/line.proto=parts/line.proto:1"]
        self.exchange("protobuf", descriptors, source, PROTOBUF_ORDERS, "--message", "Order")


if __name__ == "__main__":
    interop.main()
