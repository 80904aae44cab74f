#!/usr/bin/env python3
"""Clients move from three releases of Apache Kafka to three Moldau nodes by a mirror (docs/operating/mirroring.md)."""

import collections
import json
import pathlib
import signal
import subprocess
import tempfile
import time
import unittest

import rig

# isort: split
import apache_kafka
import client_packages
import processes
import secured
import wire
from cluster import SMALL_JVM, Cluster, KafkaProgram
from mirrors import ANY_LOOPBACK_PORT, Site
from moldau_broker import MoldauBroker
from schema_registry import avro_record

PARTITIONS, SCHEMA_ID = 3, 41
CLIENTS = ("java", "librdkafka", "franz-go")
ONE_BROKER = {
    "group.initial.rebalance.delay.ms": 0,
    "offsets.topic.num.partitions": 1,
    "offsets.topic.replication.factor": 1,
    "transaction.state.log.num.partitions": 1,
    "transaction.state.log.replication.factor": 1,
    "transaction.state.log.min.isr": 1,
}


def count_brokers(port):
    """Returns the number of brokers in a Metadata response of version 1, which begins with their array."""
    with wire.Connection(port) as connection:
        return int.from_bytes(connection.call(wire.METADATA, 1, wire.array([]))[:4], "big")


class Reader:
    """The only member of a group, which may start several times. `seen` counts each (partition, offset)."""

    def __init__(self, client, directory):
        self.client, self._directory = client, directory
        self.seen = collections.Counter()

    def start(self, bootstrap):
        if self.client == "java":
            words = ("--bootstrap-server", bootstrap, "--topic", "orders", "--group-id", "java", "--verbose")
            command = apache_kafka.java_command(apache_kafka.VERIFIABLE_CONSUMER, *words)
        else:
            command = [*client_packages.command(self.client), "member", bootstrap, "orders", self.client, "one"]
        self.server = processes.Server(self.client, command, self._directory / f"{self.client}.log", on_line=self._take)

    def _take(self, line):
        if line.startswith("record "):
            self.seen[tuple(map(int, line.split()[1:3]))] += 1
        elif '"record_data"' in line:
            event = json.loads(line)
            self.seen[event["partition"], event["offset"]] += 1

    def wait_for(self, count):
        processes.wait_until(lambda: len(self.seen) >= count, f"{count} records of {self.client}", server=self.server)


class MirrorSourcesTest(unittest.TestCase):
    def setUp(self):
        try:
            apache_kafka.class_path()
            self.franz_go = client_packages.command("franz-go")
        except apache_kafka.Unavailable as reason:
            self.skipTest(str(reason))
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="mirror-")))

    def start(self, name, command, **options):
        server = processes.Server(name, list(map(str, command)), self.directory / f"{name}.log", **options)
        self.addCleanup(server.kill)
        return server

    def producer(self, bootstrap, first, count):
        words = ("produce", bootstrap, "orders", PARTITIONS, "lz4", first, count, 10, time.time_ns() // 10**6)
        return self.start("producer", [*self.franz_go, *words])

    def write_transactions(self, source):
        writer = self.start("writer", [*self.franz_go, "transact", source, "w", 60_000, "ledger", 1], has_input=True)
        writer.wait_for_line("ready")
        for first, end, answer in ((0, "commit", "committed"), (10, "abort", "aborted"), (20, "commit", "committed")):
            writer.ask(f"send {first} 10", ("sent",))
            writer.ask(end, (answer,))

    def write_avro(self, source):
        """Writes what Confluent's registry and serializer would."""
        subject = {"subject": "users-value", "version": 1}
        key = json.dumps({"keytype": "SCHEMA", **subject, "magic": 1})
        value = json.dumps({**subject, "id": SCHEMA_ID, "schema": avro_record("User", "age"), "deleted": False})
        source.write("_schemas", [f"{key}\t{value}"], "--key-separator", "\t")
        record = b"\0" + SCHEMA_ID.to_bytes(4, "big") + wire.varint(33)
        subprocess.run(["kcat", "-b", source.bootstrap, "-P", "-t", "users"], input=record, check=True, timeout=60)

    def move_in(self, address, *source_flags, prepare=lambda: None):
        source = Site(address)
        source.run("topic", "create", "orders", "--partitions", PARTITIONS, "--config", "retention.ms=-1")
        source.run("topic", "create", "ledger", "users")
        source.run("topic", "create", "_schemas", "--config", "cleanup.policy=compact")
        prepare()
        self.write_transactions(address)
        self.write_avro(source)
        readers = [Reader(client, self.directory) for client in CLIENTS]
        for reader in readers:
            reader.start(address)
        producer = self.producer(address, 0, 10**6)

        cluster = Cluster(overrides={**ANY_LOOPBACK_PORT, "moldau.mirror.config.dir": self.directory})
        registry = f"127.0.0.1:{processes.free_ports(1)[0]}"
        cluster.node(2).own_settings["moldau.registry.listener"] = registry
        target = Site(self.enterContext(cluster).bootstrap)
        target.run("mirror", "create", "old", *source_flags, "--topics", ".*", "--execute")
        target.wait_for("old", "orders", phase="copying")
        # The groups stop in the middle of the records.
        for reader in readers:
            reader.wait_for(len(reader.seen) + 1000)
            reader.server.stop()
        producer.wait_for_line("produced", skipped=len(producer.lines()) + 1000)
        self.assertIn("orders", target.rejects("mirror", "promote", "old", "--wait", "2s", "--execute"))
        producer.process.send_signal(signal.SIGKILL)
        target.run("mirror", "promote", "old", "--execute")
        copied = source.read("orders")
        self.assertEqual(sorted(target.read("orders")), sorted(copied))

        self.producer(target.bootstrap, 10**6, 300).wait_for_line("done")
        for reader in readers:
            print(f"{reader.client} has read {len(reader.seen)} of {len(copied)} records at the source")
            reader.start(target.bootstrap)
        for reader in readers:
            reader.wait_for(len(copied) + 300)
            reader.server.stop()
            self.assertEqual(set(reader.seen.values()), {1}, f"records that {reader.client} has read twice")
        self.assertEqual(target.read("ledger"), [str(number) for number in (*range(10), *range(20, 30))])
        decoded = target.run("consume", "users", "--from-beginning", "-e", "--decode", "--registry", registry)
        self.assertEqual(json.loads(decoded), {"age": 33})
        target.run("cluster", "health", "--wait", "30s")
        target.run("mirror", "delete", "old", "--execute")

    def test_from_2_8_with_zookeeper(self):
        java = ("java", *SMALL_JVM, "-cp", f"{apache_kafka.jars(apache_kafka.INTEROP / 'zookeeper/pom.xml')}/*")
        keeper_port, port = processes.free_ports(2)
        keeper = {"dataDir": self.directory / "zk", "clientPort": keeper_port, "clientPortAddress": "127.0.0.1"}
        file = secured.write_properties(self.directory / "zk.cfg", {**keeper, "admin.enableServer": "false"})
        self.start("zookeeper", [*java, "org.apache.zookeeper.server.ZooKeeperServerMain", file])
        settings = {
            "zookeeper.connect": f"127.0.0.1:{keeper_port}",
            "listeners": f"PLAINTEXT://127.0.0.1:{port}",
            "log.dirs": self.directory / "data",
            "log.cleaner.dedupe.buffer.size": 4 << 20,
        }
        file = secured.write_properties(self.directory / "server.cfg", {**settings, **ONE_BROKER})
        kafka = self.start("kafka", [*java, "kafka.Kafka", file])
        kafka.wait_until_it_answers(port)
        # This release answers before it knows of itself, and refuses new topics until then.
        processes.wait_until(lambda: count_brokers(port), "a broker in Kafka's metadata", server=kafka)
        self.move_in(f"127.0.0.1:{port}", "--source", f"127.0.0.1:{port}")

    def test_from_3_9(self):
        source = self.enterContext(Cluster(nodes=1, program=KafkaProgram(version="3.9.1")))
        self.move_in(source.bootstrap, "--source", source.bootstrap)

    def test_from_4_4_with_sasl_ssl(self):
        authority = secured.Authority(self.directory)
        port, controller_port, secure_port = processes.free_ports(3)
        listeners = f"PLAINTEXT://127.0.0.1:{port},SASL_SSL://127.0.0.1:{secure_port}"
        settings = {
            "listeners": f"{listeners},CONTROLLER://127.0.0.1:{controller_port}",
            "advertised.listeners": listeners,
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT",
            "sasl.enabled.mechanisms": "PLAIN",
            "listener.name.sasl_ssl.plain.sasl.jaas.config": secured.plain_users(mirror="secret"),
            "ssl.keystore.type": "PEM",
            "ssl.keystore.location": authority.issue("broker"),
        }
        broker = apache_kafka.KafkaBroker(ports=(port, controller_port), overrides={**settings, **ONE_BROKER})
        login = {
            "bootstrap.servers": f"127.0.0.1:{secure_port}",
            "security.protocol": "SASL_SSL",
            "sasl.mechanism": "PLAIN",
            "sasl.jaas.config": f'{secured.PLAIN_MODULE} required username="mirror" password="secret";',
            "ssl.truststore.type": "PEM",
            "ssl.truststore.location": authority.certificate,
        }
        secured.write_properties(self.directory / "old.properties", login)
        self.move_in(self.enterContext(broker).address)

    def test_from_source_with_high_leader_epochs(self):
        source = self.enterContext(MoldauBroker(overrides=ONE_BROKER))

        def elect_often():
            for _ in range(50):
                source.stop()
                source.start()

        self.move_in(source.address, "--source", source.address, prepare=elect_often)

    def test_kafka_opens_promoted_topics_and_moldau_opens_them_again(self):
        source = Site(self.enterContext(MoldauBroker()).address)
        source.run("topic", "create", "t")
        source.write("t", ["copied"], "--transactional")
        node = self.enterContext(MoldauBroker(overrides=ANY_LOOPBACK_PORT, features=apache_kafka.FEATURES))
        site = Site(node.address)
        site.run("mirror", "create", "dr", "--source", source.bootstrap, "--topics", "t", "--execute")
        site.run("mirror", "promote", "dr", "--execute")
        site.write("t", ["promoted"])
        node.stop()
        with apache_kafka.KafkaBroker(node.directory, (node.port, node.controller_port), ONE_BROKER) as kafka:
            site.write("t", ["kafka"], "--transactional")
            site.run("topic", "alter", "t", "--partitions", 2)
            site.run("config", "alter", "--topic", "t", "--add", "segment.ms=1000000")
            kafka.stop()
        node.start()
        site.write("t", ["again"], "--partition", 0)
        site.write("t", ["added"], "--partition", 1)
        self.assertEqual(site.read("t", "-p", "0"), ["copied", "promoted", "kafka", "again"])


if __name__ == "__main__":
    rig.main()
