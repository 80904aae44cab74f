#!/usr/bin/env python3
"""The recipe of docs/start/recipes.md gives the rows that PostgreSQL has, from Debezium's records in a table."""

import os
import pathlib
import re
import subprocess
import tempfile
import textwrap
import unittest

import interop
from interop import apache_kafka

# isort: split
import containers
import iceberg_readers
import iceberg_tables as tables
import kafka_connect
import moldau_broker
import processes
from mirrors import Site

CONNECTOR = apache_kafka.INTEROP / "debezium_postgres"
TOPIC, TABLE = "shop.public.customers", "shop_public_customers"
CHANGES = (
    "INSERT INTO customers VALUES (3, 'cy'), (4, NULL); UPDATE customers SET name = 'änn' WHERE id = 1",
    "DELETE FROM customers WHERE id IN (2, 3); INSERT INTO customers VALUES (3, 'di'); UPDATE customers SET id = 5"
    " WHERE id = 4",
)


def recipe():
    page = (moldau_broker.ROOT / "docs/start/recipes.md").read_text()
    section = re.search(r"(?ms)^## The current rows of a database\n(.*?)^## ", page)[1]
    return [textwrap.dedent(block) for block in re.findall(r"(?ms)^ +```\w+\n(.*?)^ +```", section)]


class ChangeCaptureTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.port, self.registry_port = processes.free_ports(2)
        try:
            self.programs = containers.conda_programs("postgresql")
        except containers.Unavailable as missing:
            self.skipTest(str(missing))
        # PostgreSQL does not run as root. In a user namespace it reads the same files under another id.
        user = ["unshare", "--map-user=1000", "--map-group=1000"] if os.geteuid() == 0 else []
        data = self.directory / "postgres"
        creation = [*user, self.programs / "initdb", "-U", "postgres", "-E", "UTF8", "--no-sync", data]
        subprocess.run(creation, check=True, stdout=subprocess.DEVNULL, timeout=processes.DEADLINE_S)
        settings = (f"port={self.port}", "listen_addresses=127.0.0.1", "unix_socket_directories=", "wal_level=logical")
        command = [*user, self.programs / "postgres", "-D", data, *(f"--{each}" for each in settings)]
        database = processes.Server("postgres", command, self.directory / "postgres.log")
        self.addCleanup(database.kill)
        processes.wait_until(lambda: self.sql("SELECT 1", check=False), "PostgreSQL", server=database)

    def sql(self, statement, check=True):
        command = [self.programs / "psql", f"postgresql://postgres@127.0.0.1:{self.port}", "-Atc", statement]
        return subprocess.run(command, check=check, capture_output=True, text=True, timeout=processes.DEADLINE_S).stdout

    def start_connector(self, node, converters):
        jars = [f"{apache_kafka.jars(each / 'pom.xml')}/*" for each in (kafka_connect.SOURCES, CONNECTOR)]
        worker = kafka_connect.Worker(node, self.directory, {})
        worker.start(apache_kafka.java_command(kafka_connect.WORKER, classes=":".join(jars)))
        self.addCleanup(worker.kill)
        settings = {"hostname": "127.0.0.1", "port": self.port, "user": "postgres", "dbname": "postgres"}
        settings = {f"database.{name}": str(value) for name, value in settings.items()}
        settings |= {"connector.class": "io.debezium.connector.postgresql.PostgresConnector"}
        settings |= {"topic.prefix": "shop", "plugin.name": "pgoutput"}
        worker.create("shop", settings | dict(line.split("=") for line in converters.splitlines()))

    def test_view_and_merge_give_the_rows_of_the_database(self):
        converters, commands, views, merge = recipe()
        lake, registry = self.directory / "lake", f"127.0.0.1:{self.registry_port}"
        settings = {"moldau.tables.directory": lake, "moldau.registry.listener": registry}
        node = self.enterContext(moldau_broker.MoldauBroker(overrides=settings))
        site = Site(node.address)
        environment = {"MOLDAU_BOOTSTRAP": node.address, "MOLDAU_REGISTRY": f"http://{registry}"}
        environment["PATH"] = f"{pathlib.Path(moldau_broker.binary()).parent}:{os.environ['PATH']}"
        subprocess.run(["sh", "-ec", commands], cwd=self.directory, env=environment, check=True, timeout=60)
        self.sql("CREATE TABLE customers (id int PRIMARY KEY, name text)")
        self.sql("INSERT INTO customers VALUES (1, 'ann'), (2, 'bob')")
        self.start_connector(node, converters)
        processes.wait_until(lambda: len(site.read(TOPIC)) == 2, "the snapshot", kafka_connect.WAIT_S, poll_s=0.5)

        engines = self.enterContext(iceberg_readers.Engines(self.directory))
        table = iceberg_readers.Table(TABLE, directory=lake)
        target = "{catalog}.moldau.current_customers"
        engines.query("spark", table, f"CREATE TABLE {target} (id bigint, name string) USING iceberg")
        views = views.replace("FROM changes", "FROM t").replace("CREATE", "CREATE OR REPLACE")
        for change, count in zip(CHANGES, (5, 13), strict=True):
            self.sql(change)
            processes.wait_until(lambda count=count: len(site.read(TOPIC, "-f", "%o\\n")) == count, "the changes")
            site.run("table", "flush", TOPIC)
            status = tables.catch_up(site, TOPIC)
            self.assertEqual((status["bad_records"], status["inexact_records"]), (0, 0))
            for statement in (*views.split(";")[:-1], *[merge.replace("current_customers", target)] * 2):
                engines.query("spark", table, statement)
            own = f"CREATE TABLE current_customers (id bigint, name text); {views} {merge} {merge}"
            for engine, before, source in (
                ("duckdb", views, "customers"),
                ("duckdb", own, "current_customers"),
                ("spark", "", "customers"),
                ("spark", "", target),
            ):
                rows = engines.query(engine, table, f"{before} SELECT * FROM {source} ORDER BY id")
                found = "".join(f"{row['id']}|{row['name'] or ''}\n" for row in rows)
                self.assertEqual(found, self.sql("SELECT * FROM customers ORDER BY id"), (engine, source))


if __name__ == "__main__":
    interop.main(kafka_connect.SOURCES, CONNECTOR)
