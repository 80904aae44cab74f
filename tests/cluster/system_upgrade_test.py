#!/usr/bin/env python3
"""Upgrades the last release's directory and cluster, and restores its store. MOLDAU_BEFORE names another binary."""

import json
import os
import pathlib
import struct
import tempfile
import unittest

import rig
import verifiable

# isort: split
import backups
import iceberg_tables
import last_release
import moldau_broker
import processes
import secured
import tiers
import wire
from cluster import Cluster, MoldauProgram
from mirrors import ANY_LOOPBACK_PORT, Site
from object_stores import directory_settings
from schema_registry import Registry, avro_record, framed

BEFORE = last_release.binary()


class DirectoryTest(unittest.TestCase):
    RECORDS = tiers.values(0, 2000)

    def fill(self, site, registry):
        site.run("topic", "create", "t", "--partitions", 1, "-c", "internal.segment.bytes=50000")
        site.write("t", self.RECORDS, "--transactional", *tiers.SMALL_BATCHES)
        site.run("consume", "t", "--group", "readers", "--from-beginning", "--max-messages", 700)
        site.run("config", "alter", "--brokers", "--add", "log.retention.ms=86400000")
        site.run("acl", "grant", "User:alice", "--producer", "--topic", "t")
        site.run("user", "create", "alice", "--password-file", "/dev/stdin", stdin="a password\n")
        site.run("quota", "set", "--user", "alice", "--produce", "1MB")
        registry.register("t-value", avro_record("r"))

    def upgrade_after(self, end):
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        *ports, registry_port = processes.free_ports(3)
        registry = Registry(registry_port)
        settings = {
            "moldau.registry.listener": registry.address,
            "authorizer.class.name": secured.AUTHORIZER,
            "super.users": "User:ANONYMOUS",
        }
        old = self.enterContext(moldau_broker.MoldauBroker(home, ports, settings, executable=BEFORE))
        site = Site(old.address)
        self.fill(site, registry)

        def describe():
            return site.run("export", "--registry", f"http://{registry.address}") + site.run("user", "list")

        before = describe()
        end(old)
        (home / "store").mkdir()
        settings |= tiers.NODE | directory_settings(home / "store")
        new = self.enterContext(moldau_broker.MoldauBroker(home, ports, settings))
        self.assertEqual(describe(), before)
        self.assertEqual(site.run("consume", "t", "--group", "readers", "-e").split(), self.RECORDS[700:])
        site.run("config", "alter", "--topic", "t", "--add", "local.retention.bytes=0")
        tiers.enable(site, "t")
        tiers.wait_until_released(new.data / "t-0")
        self.assertEqual(site.read("t"), self.RECORDS)

    def test_directory_opens_whole_after_a_stop(self):
        self.upgrade_after(moldau_broker.MoldauBroker.stop)

    def test_directory_opens_whole_after_a_kill(self):
        self.upgrade_after(moldau_broker.MoldauBroker.kill)


class TableTest(unittest.TestCase):
    def test_table_goes_on_with_its_columns_and_the_way_back_stays_open(self):
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        *ports, registry_port = processes.free_ports(3)
        registry, lake = Registry(registry_port), home / "lake"
        settings = {"moldau.registry.listener": registry.address, "moldau.tables.directory": lake}
        card, bank = json.loads(avro_record("Card", "holder")), json.loads(avro_record("Bank", "holder", "iban"))
        # Each program gets a version of the field `pay`, and a record with a card.
        steps = ((BEFORE, [card], b"\0\2"), (None, [bank, card], b"\2\2"), (BEFORE, [card], b"\0\2"))
        for rows, (program, branches, data) in enumerate(steps, start=1):
            with moldau_broker.MoldauBroker(home, ports, settings, executable=program) as node:
                site = Site(node.address)
                if rows == 1:
                    iceberg_tables.create(site, "t", "schema")
                iceberg_tables.catch_up(site, "t")
                schema = {"type": "record", "name": "r", "fields": [{"name": "pay", "type": branches}]}
                record = framed(registry.register("t-value", json.dumps(schema)), data)
                with wire.Connection(node.port) as connection:
                    connection.produce("t", wire.record_batch([record]))
                self.assertEqual(iceberg_tables.catch_up(site, "t")["bad_records"], 0)
                node.stop()
            self.assertEqual(iceberg_tables.row_count(lake, "t"), rows)
        columns = iceberg_tables.columns(lake, "t")
        fields = {name: [field["name"] for field in column["fields"]] for name, column in columns.items()}
        self.assertEqual(fields, {"pay": ["holder"], "pay_Bank": ["holder", "iban"]})


class UpgradeTest(rig.FaultTest):
    def roll(self, cluster, producer, name, program):
        for node in cluster.nodes:
            cluster.create_topic(f"{name}-{node.id}", 50)
            # The other release must open the directory after either end.
            node.kill() if node.id == 2 else node.stop()
            node.program = program
            node.start()
            cluster.wait_until_in_sync()
            producer.wait_for_progress()
            self.group.wait_for_progress()

    def upgrade(self, cluster, producer):
        self.roll(cluster, producer, "up", MoldauProgram())
        self.roll(cluster, producer, "back", MoldauProgram(BEFORE))
        self.roll(cluster, producer, "up-again", MoldauProgram())
        moldau_broker.run("cluster", "health", "--wait", "1m", "--bootstrap", cluster.bootstrap, timeout_s=90)
        Site(cluster.bootstrap).run("rule", "set", "all", "--partitions", "1..100")

    def test_cluster_upgrades_node_by_node(self):
        self.run_faults(self.upgrade, program=MoldauProgram(BEFORE), overrides=rig.SHORT_SESSIONS)


class MirrorTest(unittest.TestCase):
    def test_mirror_goes_on_while_its_cluster_upgrades(self):
        source = self.enterContext(moldau_broker.MoldauBroker(overrides=ANY_LOOPBACK_PORT, executable=BEFORE))
        settings = rig.SHORT_SESSIONS | ANY_LOOPBACK_PORT
        cluster = self.enterContext(Cluster(program=MoldauProgram(BEFORE), overrides=settings))
        a, b = Site(source.address), Site(cluster.bootstrap)
        a.run("topic", "create", "t", "--config", "cleanup.policy=compact")
        b.run("mirror", "create", "dr", "--source", a.bootstrap, "--topics", "t", "--execute")
        b.run("mirror", "verify", "dr")
        for node in cluster.nodes:
            node.stop()
            node.program = MoldauProgram()
            node.start()
            cluster.wait_until_in_sync()
            a.write("t", [f"{node.id}:{node.id}"], "-k", ":")
            b.wait_for("dr", "t", high_watermark=node.id)
            b.run("mirror", "failover", "dr", "--execute")
            b.write("t", ["drill:drill"], "-k", ":")
            b.run("mirror", "attach", "dr", "--execute")
            b.run("mirror", "restore", "dr", "--execute")
        b.run("mirror", "verify", "dr", "--records")
        a.run("mirror", "create", "back", "--source", b.bootstrap, "--topics", "t", "--execute")
        b.run("mirror", "switch", "dr", "--execute")
        self.assertEqual(b.read("t"), ["1", "2", "3"])


class StoreTest(unittest.TestCase):
    RECORDS = tiers.values(0, 2000)
    GROUP = "readers\u00a0"
    CREATE_ACLS = 30

    def setUp(self):
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = home / "store"
        self.root.mkdir()
        self.settings = tiers.NODE | directory_settings(self.root)
        self.restore = ("remote", "restore", "--config", secured.write_properties(home / "c", self.settings))

    def start_node(self, executable=None):
        registry = Registry(*processes.free_ports(1))
        own = {"authorizer.class.name": secured.AUTHORIZER, "super.users": "User:ANONYMOUS"}
        own["moldau.registry.listener"] = registry.address
        node = self.enterContext(moldau_broker.MoldauBroker(overrides=self.settings | own, executable=executable))
        return node, Site(node.address), registry

    def add_literal_acl(self, node, name, host):
        """Uses Kafka's protocol, because the command takes `logs-*` for a prefix and rejects a host name."""
        topic, literal, read, allow = 2, 3, 3, 3
        resource = bytes([topic]) + wire.text(name) + bytes([literal])
        entry = wire.text("User:app") + wire.text(host) + bytes([read, allow])
        with wire.Connection(node.port) as connection:
            response = connection.call(self.CREATE_ACLS, 1, wire.array([resource + entry]))
        self.assertEqual(struct.unpack_from(">iih", response)[2], 0)

    def test_store_with_odd_names_is_restored(self):
        node, old, registry = self.start_node(BEFORE)
        tiers.create(old, "t", segment_ms=200)
        old.write("t", self.RECORDS, *tiers.SMALL_BATCHES)
        processes.wait_until(lambda: tiers.segment_bases(node.data / "t-0") == [len(self.RECORDS)], "the copies")
        old.run("topic", "create", "plain", "--partitions", 2)
        old.run("topic", "trim", "t:0", "--before", 500, "--execute")
        processes.wait_until(lambda: not list(self.root.glob(f"t-*/0/{0:020}-*")), "the removal of trimmed objects")
        old.run("config", "alter", "--group", self.GROUP, "--add", "share.auto.offset.reset=earliest")
        latin = os.fsdecode(b"caf\xe9")
        old.run("config", "alter", "--topic", "t", "--add", f"confluent.schema.validation.context.name={latin}")
        self.add_literal_acl(node, "logs-*", "*")
        self.add_literal_acl(node, "t", "app.example.com")
        schema_id = registry.register("t-value", avro_record("Large", *(f"field_{at}" for at in range(21_500))))
        schema = registry.schema(schema_id)
        self.assertGreater(len(json.dumps(schema)), 1 << 20)
        old.run("consume", "t", "--group", self.GROUP, "--from-beginning", "--max-messages", 200)

        def has_backup():
            text = max(self.root.glob("moldau/*/backups/*.json")).read_bytes()
            return b"field_21499" in text and b"[0,700]" in text

        processes.wait_until(has_backup, "the backup")
        expected = old.run("export").splitlines()
        node.kill()

        _, new, registry = self.start_node()
        new.run(*self.restore, "--execute")
        self.assertEqual(new.read("t", "-f", "%o:%s\n"), [f"{at}:{self.RECORDS[at]}" for at in range(500, 2000)])
        self.assertEqual(new.run("consume", "t", "--group", self.GROUP, "-e").split(), self.RECORDS[700:])
        self.assertEqual(registry.schema(schema_id), schema)
        exported = [line for line in new.run("export").splitlines() if "mirror" not in line]
        exported.remove("      retention.ms: -1")  # The backup lacks its cluster's defaults.
        self.assertEqual(exported, expected)

    def test_store_with_backups_of_both_releases_is_restored(self):
        def back_up(end):
            site.write("t", self.RECORDS[end - 1000 : end], *tiers.SMALL_BATCHES)
            processes.wait_until(lambda: tiers.segment_bases(node.data / "t-0") == [end], "the copies")
            site.run("consume", "t", "--group", "readers", "--from-beginning", "--max-messages", 400)
            return backups.wait_for(self.root, lambda each: f"[0, {end * 4 // 10}]" in str(each["groups"]))["name"]

        node, site, _ = self.start_node(BEFORE)
        tiers.create(site, "t", segment_ms=200)
        earlier = back_up(1000)
        kept = {path: path.read_bytes() for path in self.root.glob("moldau/*/backups/*.json")}
        node.stop()
        ports = (node.port, node.controller_port)
        node = self.enterContext(moldau_broker.MoldauBroker(node.directory, ports, self.settings))
        later = back_up(2000)
        node.kill()
        for path, content in kept.items():  # Thinning may have removed them.
            path.write_bytes(content)
        restorers = [(None, earlier, 400), (None, later, 800)]
        if json.loads(kept[max(kept)])["version"] == 2:
            restorers.append((BEFORE, later, 800))
        for executable, name, offset in restorers:
            _, new, _ = self.start_node(executable)
            words = (*self.restore, f"--backup={name}", "--execute", "-b", new.bootstrap)
            moldau_broker.run(*map(str, words), executable=executable)
            self.assertEqual(new.run("consume", "t", "--group", "readers", "-e").split(), self.RECORDS[offset:])

    def upgrade_under_writes(self, cluster, producer):
        def await_copies():
            before = set(self.root.glob("t-*/*/*.rsm-manifest"))

            def has_copied():
                return len({path.parent for path in set(self.root.glob("t-*/*/*.rsm-manifest")) - before}) == 3

            producer.wait_for_more()
            processes.wait_until(has_copied, "new remote segments of each partition")

        for node in cluster.nodes:
            await_copies()
            node.kill() if node.id == 2 else node.stop()
            node.program = MoldauProgram()
            node.start()
            cluster.wait_until_in_sync()
        await_copies()

    def test_tiered_cluster_upgrades_and_backs_up_all_records(self):
        def read(site):
            return sorted(site.read("t", "-f", "%s:%p:%o\n")), site.read("plain")

        with Cluster(program=MoldauProgram(BEFORE), overrides=rig.SHORT_SESSIONS | self.settings) as cluster:
            site = Site(cluster.bootstrap)
            tiers.create(site, "t", "--partitions", 3, internal_segment_bytes=5000)
            site.run("topic", "create", "plain")
            site.write("plain", self.RECORDS)
            producer = verifiable.Producer(cluster, "t")
            self.upgrade_under_writes(cluster, producer)
            site.run("config", "alter", "--brokers", "--add", f"{backups.RECORDS_KEY}=true")
            producer.wait_for_more()
            producer.stop()
            self.assertEqual(producer.errors, [])
            places = producer.acknowledged
            expected = sorted(f"{number}:{index}:{offset}" for number, (index, offset) in places.items()), self.RECORDS
            self.assertEqual(read(site), expected)
            for index, last in dict(sorted(places.values())).items():
                backups.wait_for_end(self.root, "t", last + 1, index)
            backups.wait_for_end(self.root, "plain", len(self.RECORDS))
            site.run("cluster", "health", "--wait", "1m")
        with Cluster(overrides=self.settings) as cluster:
            site = Site(cluster.bootstrap)
            site.run(*self.restore, "--execute")
            self.assertEqual(read(site), expected)


if __name__ == "__main__":
    rig.main()
