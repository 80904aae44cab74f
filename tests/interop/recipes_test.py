#!/usr/bin/env python3
"""Runs the code blocks of docs/start/recipes.md, except those for HTTP: the proxies are built from source."""

import os
import pathlib
import re
import subprocess
import unittest

import interop
from interop import apache_kafka

# isort: split
import client_packages
import moldau_broker
import processes
import prometheus
from cluster import Cluster

PAGE = moldau_broker.ROOT / "docs/start/recipes.md"
FLINK_SQL = apache_kafka.INTEROP / "flink_sql"
SPARK = apache_kafka.INTEROP / "spark"
ENGINE_TIMEOUT_S = 300
TOTALS = {"ann": 7, "bob": 5}
RECORDS = 300


def code_blocks(heading):
    """Returns the page's code blocks between this heading and the next."""
    section = re.search(rf"(?ms)^#+ {heading}\n(.*?)(?=^#+ |\Z)", PAGE.read_text())[1]
    return re.findall(r"(?ms)^```\w+\n(.*?)^```", section)


def latest_totals(output):
    """Returns the last total of each customer, whichever table format the engine prints."""
    return {customer: int(total) for customer, total in re.findall(r"\b(ann|bob)\W+(\d+)", output)}


def installed(install, *arguments):
    """Returns the result of `install`. Skips only the calling test if its packages are unavailable."""
    try:
        return install(*arguments)
    except apache_kafka.Unavailable as missing:
        raise unittest.SkipTest(str(missing)) from missing


class Sql(unittest.TestCase):
    def setUp(self):
        self.broker = self.enterContext(interop.new_broker())
        self.shell(self.recipe("SQL on streams"))

    def recipe(self, heading):
        (block,) = code_blocks(heading)
        return block.replace("localhost:9092", self.broker.address)

    def statements(self, heading):
        return self.recipe(heading).removesuffix(";\n").split(";\n")

    def shell(self, script, *programs):
        """Returns the output of a script that finds `moldau` and `programs` in its path."""
        folders = [str(pathlib.Path(each).absolute().parent) for each in (*programs, moldau_broker.binary())]
        path = os.pathsep.join([*folders, os.environ["PATH"]])
        environment = {**os.environ, "PATH": path, "MOLDAU_BOOTSTRAP": self.broker.address}
        command = ["bash", "-e", "-o", "pipefail", "-c", script]
        return subprocess.check_output(command, env=environment, text=True, timeout=processes.DEADLINE_S)

    def assert_follows_orders(self, name, command, environment=None):
        """Asserts that the engine sums the existing orders, and then one that arrives while it runs."""
        directory = self.broker.directory
        engine = processes.Server(name, ["env", "-C", directory, *command], directory / "engine.log", environment)
        self.addCleanup(engine.stop)

        def wait_for(totals):
            processes.wait_until(
                lambda: latest_totals("\n".join(engine.lines())) == totals,
                f"the totals {totals}",
                ENGINE_TIMEOUT_S,
                server=engine,
            )

        wait_for(TOTALS)
        self.shell("""echo '{"customer":"bob","amount":6}' | moldau produce orders""")
        wait_for({**TOTALS, "bob": 11})

    def test_flink_follows_orders(self):
        classes = installed(apache_kafka.class_path, FLINK_SQL, FLINK_SQL / "pom.xml")
        command = apache_kafka.java_command("moldau.flink.StreamSql", *self.statements("Flink"), classes=classes)
        self.assert_follows_orders("Flink", command)

    def test_clickhouse_follows_orders(self):
        python = installed(client_packages.python, "sql-engines")
        program = client_packages.CLIENTS / "sql-engines/clickhouse.py"
        self.assert_follows_orders("ClickHouse", [python, program, "chdb", *self.statements("ClickHouse")])

    def test_spark_follows_orders(self):
        python = installed(client_packages.python, "pyspark")
        jars = installed(apache_kafka.jars, SPARK / "pom.xml")
        # The default of 200 shuffle partitions makes each batch slow.
        options = "--master local[1] --conf spark.sql.shuffle.partitions=1 --conf spark.ui.enabled=false"
        environment = {
            "PYSPARK_SUBMIT_ARGS": f"{options} --jars '{jars}/*.jar' pyspark-shell",
            "PYSPARK_PYTHON": python,
            "SPARK_LOCAL_IP": "127.0.0.1",
            "SPARK_SUBMIT_OPTS": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC",
        }
        self.assert_follows_orders("Spark", [python, "-c", self.recipe("Spark")], environment)

    def test_duckdb_sums_snapshot(self):
        python = installed(client_packages.python, "sql-engines")
        self.assertEqual(latest_totals(self.shell(self.recipe("DuckDB"), python)), TOTALS)


class Zones(unittest.TestCase):
    """Three nodes in three zones lead one partition each. The clients share the zone of node 1."""

    def setUp(self):
        if interop.target != "moldau":
            self.skipTest("the traffic is read from Moldau's metrics")
        broker_settings, self.consumer_settings, self.producer_settings = code_blocks("Less traffic between zones")
        cluster = Cluster()
        self.metrics = [f"127.0.0.1:{port}" for port in processes.free_ports(3)]
        for node, zone, address in zip(cluster.nodes, ("zone-a", "zone-b", "zone-c"), self.metrics, strict=True):
            node.own_settings = dict(line.split("=") for line in broker_settings.replace("zone-a", zone).split())
            node.own_settings["moldau.http.listener"] = address
        self.cluster = self.enterContext(cluster)
        self.moldau("topic", "create", "orders", "--replica-assignment", "1:2:3,2:3:1,3:1:2")
        cluster.wait_until_in_sync("orders")

    def moldau(self, *arguments, stdin=None):
        return moldau_broker.run(*arguments, "--bootstrap", self.cluster.bootstrap, stdin=stdin).stdout

    def java_client(self, main_class, settings, *arguments):
        properties = self.cluster.directory / "client.properties"
        properties.write_text(settings)
        common = ("--bootstrap-server", self.cluster.bootstrap, "--topic", "orders", "--command-config", properties)
        return apache_kafka.java(main_class, *common, *arguments).stdout

    def test_consumer_reads_only_in_its_zone(self):
        values = [str(number) for number in range(RECORDS)]
        for partition in range(3):
            self.moldau("produce", "orders", "--partition", str(partition), stdin="\n".join(values[partition::3]))
        series = 'moldau_topic_sent_bytes_total{topic="orders"}'
        for settings, has_sent in ((self.consumer_settings, [True, False, False]), ("", [True, True, True])):
            arguments = ("--from-beginning", "--max-messages", RECORDS)
            output = self.java_client(apache_kafka.CONSOLE_CONSUMER, settings, *arguments)
            self.assertCountEqual(filter(str.isdigit, output.splitlines()), values)
            self.assertEqual([prometheus.scrape(address)[series] > 0 for address in self.metrics], has_sent)

    def test_producer_writes_only_in_its_zone(self):
        for settings, partitions in ((self.producer_settings, {"0"}), ("", {"0", "1", "2"})):
            # A record fills a batch, so the producer chooses a partition many times.
            arguments = ("--num-records", RECORDS, "--record-size", 16384, "--throughput", -1)
            self.java_client(apache_kafka.PRODUCER_PERFORMANCE, settings, *arguments)
            written = self.moldau("consume", "orders", "--from-beginning", "--exit-at-end", "--format", r"%p\n")
            self.assertEqual(set(written.split()), partitions)
        self.assertEqual(len(written.split()), 2 * RECORDS)


if __name__ == "__main__":
    interop.main()
