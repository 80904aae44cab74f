#!/usr/bin/env python3
"""Three nodes copy a topic into Iceberg's reference catalog on SeaweedFS, through kills, lost responses and an outage.

pyiceberg, DuckDB and Spark must each find every committed offset once. A soak run writes 2 GB and kills 20 times.
"""

import contextlib
import json
import pathlib
import random
import sys
import tempfile
import time
import unittest

import interop

# isort: split
import client_packages
import iceberg_catalog
import iceberg_readers
import iceberg_tables as tables
import moldau_broker
import processes
import soak
import stored_data
from cluster import Cluster
from mirrors import Site
from schema_registry import Registry

KILLS, BYTES = (20, 2_000_000_000) if soak.IS_SOAK else (4, 50_000_000)
PARTITIONS, RETENTION_S, INTERVAL_S = 6, 3, 1
WAIT_S = 300
FIELDS = [{"name": "serial", "type": "long"}, {"name": "text", "type": "string"}]
EXTRAS = {
    1: [],
    2: [{"name": "extra", "type": "int", "default": 0}],
    3: [{"name": "extra", "type": "long", "default": 0}],
}
ROWS = "SELECT _kafka_partition p, _kafka_offset o, serial s, md5(text) t, extra e, md5(_kafka_raw) r FROM t"


class ClusterTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.draw = random.Random(soak.choose_seed())
        self.catalog = self.enterContext(iceberg_catalog.catalog_with_seaweedfs(self.directory))
        self.proxy = self.enterContext(iceberg_catalog.CatalogProxy(self.catalog.url, self.choose_fault, "app:hush"))
        self.has_faults = True
        settings = self.catalog.node_settings(self.proxy.url) | tables.QUICK_RETENTION
        settings |= {"moldau.tables.catalog.credential": "app:hush", "broker.session.timeout.ms": 4000}
        settings |= {"broker.heartbeat.interval.ms": 500, "file.delete.delay.ms": 0}
        self.cluster = self.enterContext(Cluster(overrides=settings))
        self.site = Site(self.cluster.bootstrap)

    def choose_fault(self, _):
        return self.draw.choice(iceberg_catalog.FAULTS) if self.has_faults and self.draw.random() < 0.25 else None

    def register_schemas(self):
        """Gives node 1 a registry. Returns the ids by version."""
        node = self.cluster.node(1)
        registry = Registry(processes.free_ports(1)[0])
        node.stop()
        with node.properties.open("a") as properties:
            properties.write(f"moldau.registry.listener={registry.address}\n")
        node.start()
        node.server.wait_for_line(moldau_broker.START_LINE)
        self.cluster.wait_until_complete()
        schemas = {
            n: json.dumps({"type": "record", "name": "r", "fields": FIELDS + more}) for n, more in EXTRAS.items()
        }
        return {version: registry.register("t-value", text) for version, text in schemas.items()}

    def writer(self):
        return self.cluster.node(tables.wait_for(self.site, "t")["writer"] or 1)

    def kill(self, node):
        time.sleep(self.draw.uniform(0, 2 * INTERVAL_S))
        node.kill()
        time.sleep(self.draw.choice([0, 5]))
        node.start()
        self.cluster.wait_until_in_sync(timeout_s=WAIT_S)
        self.proxy.release()

    def test_three_engines_find_each_committed_offset_once(self):
        ids = self.register_schemas()
        limits = (
            f"retention.ms={RETENTION_S * 1000}",
            "segment.ms=1000",
            f"moldau.table.interval.ms={INTERVAL_S * 1000}",
        )
        self.site.run(
            "topic",
            "create",
            "t",
            "--partitions",
            PARTITIONS,
            "-c",
            "moldau.table.mode=schema",
            *(f"--config={each}" for each in limits),
        )
        ledger = self.directory / "ledger"
        script = client_packages.CLIENTS / "librdkafka/table_writer.py"
        command = [client_packages.python("librdkafka"), script, self.cluster.bootstrap, "t", str(PARTITIONS), ledger]
        producer = processes.Server("producer", command, self.directory / "producer.log", has_input=True)
        self.addCleanup(producer.kill)
        for step in range(KILLS):
            version, seen = 1 + 3 * step // KILLS, len(producer.lines())
            self.proxy.is_down = step == KILLS // 2
            producer.write_line(f"{ids[version]} {version} {BYTES // KILLS}")
            self.kill(self.writer() if step % 2 else self.draw.choice(self.cluster.nodes))
            producer.wait_for_line("done", WAIT_S, skipped=seen)
            if self.proxy.is_down:
                tables.wait_for(self.site, "t", state="failing", timeout_s=WAIT_S)
                time.sleep(4 * RETENTION_S)  # the outage that the test is about
        self.has_faults = False
        self.proxy.release()
        status = tables.catch_up(self.site, "t", timeout_s=WAIT_S)
        processes.wait_until(lambda: not self.site.read("t", "-c1", "-f", "%o"), "the retention", WAIT_S, poll_s=1)
        print(f"faults: {dict(self.proxy.injected)}", file=sys.stderr)

        expected = sorted(json.loads(line) for line in ledger.read_text().splitlines())
        self.assertEqual(status["skipped_offsets"], 0)
        self.assertEqual(status["bad_records"], sum(row[-1] is not None for row in expected))
        engines = self.enterContext(iceberg_readers.Engines(self.directory))
        for engine in iceberg_readers.ENGINES:
            found = engines.query(engine, self.catalog.table("t"), ROWS)
            rows = sorted(([row[key] for key in "poster"] for row in found), key=lambda row: row[:2])
            self.assertTrue(rows == expected, f"{engine} has {len(rows)} rows, and {len(expected)} were committed")
            print(f"{engine}: {len(rows)} rows are equal, {status['bad_records']} of them bad", file=sys.stderr)
        for node in self.cluster.nodes:
            self.assertNotIn("hush", node.log_path.read_text())

    def test_truncated_log_pauses_the_table_although_it_has_grown_again(self):
        self.has_faults = False
        settings = (
            "unclean.leader.election.enable=true",
            "min.insync.replicas=1",
            "moldau.table.mode=text",
            tables.OFTEN,
        )
        self.site.run("topic", "create", "t", "--replication-factor", 2, *(f"--config={each}" for each in settings))
        self.cluster.wait_until_in_sync("t")
        replicas = self.site.json("topic", "describe", "t")[0]["partitions"][0]["replicas"]
        leader, follower = map(self.cluster.node, replicas)
        self.site.write("t", range(5))
        follower.stop()
        self.site.write("t", range(5))
        tables.catch_up(self.site, "t")
        self.proxy.is_down = True
        tables.wait_for(self.site, "t", state="failing")
        leader.kill()
        follower.start()
        self.site.write("t", range(20))
        self.proxy.is_down = False
        self.assertIn("before offset 10", tables.wait_for(self.site, "t", state="paused", timeout_s=WAIT_S)["reason"])


class DirectoryTest(unittest.TestCase):
    def test_duckdb_shows_the_rows_of_a_node_without_a_catalog(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        with moldau_broker.MoldauBroker(overrides={"moldau.tables.directory": directory / "lake"}) as node:
            site = Site(node.address)
            tables.create(site, "t", "text")
            site.write("t", ["a", "ü"])
            tables.catch_up(site, "t")
        engines = self.enterContext(iceberg_readers.Engines(directory))
        rows = engines.rows("duckdb", iceberg_readers.Table("t", directory=directory / "lake"), columns=["value"])
        self.assertEqual(rows, [{"value": "a"}, {"value": "ü"}])

    def test_tables_of_earlier_releases_go_on_and_three_engines_read_them(self):
        query = "SELECT userId AS a, userId_double AS b FROM t ORDER BY _kafka_offset"
        for release in stored_data.RELEASES:
            with self.subTest(release), tempfile.TemporaryDirectory() as name, contextlib.chdir(name):
                directory, registry = pathlib.Path(name), Registry(*processes.free_ports(1))
                stored_data.unpack_directories(release, directory)
                own = {"moldau.registry.listener": registry.address, "moldau.tables.directory": stored_data.LAKE}
                with moldau_broker.MoldauBroker(directory / "stopped", overrides=stored_data.NODE | own) as node:
                    stored_data.continue_table(node, registry)
                with iceberg_readers.Engines(directory) as engines:
                    for engine in iceberg_readers.ENGINES:
                        rows = engines.query(engine, iceberg_readers.Table("t", directory=stored_data.LAKE), query)
                        found = [(row["a"], row["b"]) for row in rows]
                        self.assertEqual(found, [(1, None), (None, 2.5), (3, None)], engine)


if __name__ == "__main__":
    interop.main()
