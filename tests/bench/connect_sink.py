"""Iceberg's sink on a worker of Kafka Connect, set up for throughput, and timed only while all its tasks write."""

import collections
import json
import pathlib
import time

import apache_kafka
import iceberg_tables
import kafka_connect
import processes
from mirrors import Site

SOURCES = pathlib.Path(__file__).resolve().parent / "iceberg_sink"
# Unlike the JVMs of the tests, this one has its optimizing compiler.
JVM_OPTIONS = ("-Xms4g", "-Xmx4g", "-XX:+UseParallelGC", "-XX:+AlwaysPreTouch")
POLL_RECORDS = 2000
WAIT_S = 300

# `cpu_s` is that of the worker and the node together.
Mark = collections.namedtuple("Mark", "records time_s cpu_s")


class Sink:
    """Copies topics of `broker`, whose values have the Avro `schema`, into tables of a ReferenceCatalog."""

    def __init__(self, broker, catalog, directory, schema):
        self._broker, self._catalog, self._schema = broker, catalog, schema
        self._marks = {"began": [], "ended": []}
        # An idle task notices a request to commit only after this interval.
        self._worker = kafka_connect.Worker(broker, directory, {"offset.flush.interval.ms": 500})

    def __enter__(self):
        classes = apache_kafka.class_path(SOURCES, SOURCES / "pom.xml")
        logging = f"-Dlog4j2.configurationFile={apache_kafka.INTEROP / 'log4j2.xml'}"
        self._worker.start(["java", *JVM_OPTIONS, logging, "-cp", classes, kafka_connect.WORKER], self._on_line)
        return self

    def __exit__(self, *_):
        self._worker.kill()

    def copy(self, topic, table, count, tasks):
        """Returns records per second and processor seconds per record, once the table has at least `count` rows.

        The measurement begins when the last task has written its first poll, which includes its start. It ends when the
        first task reaches its last record, so it excludes the last commit and the wait for it.
        Requires: each task gets the same number of records.
        """
        self._marks = {"began": [], "ended": []}
        Site(self._broker.address).run("topic", "create", f"control-{table}", "--partitions", 1)
        self._worker.create(table, self._settings(topic, table, count, tasks))
        # The catalog is polled only afterwards, because it shares the cores.
        self._wait(table, lambda: len(self._marks["ended"]) == tasks, "the last record")
        self._wait(table, lambda: iceberg_tables.total_records(self._catalog.metadata(table)) >= count, "the rows")
        self._worker.stop_connector(table)
        began, ended = self._marks["began"][-1], self._marks["ended"][0]
        records = ended.records - began.records
        if records < count // 4:
            raise RuntimeError(f"the tasks of {table} ran together for only {records} of {count} records")
        return records / (ended.time_s - began.time_s), (ended.cpu_s - began.cpu_s) / records

    def _on_line(self, line):
        word, _, records = line.partition(" ")
        if word in self._marks:
            cpu_s = self._worker.server.cpu_seconds() + self._broker.server.cpu_seconds()
            self._marks[word].append(Mark(int(records), time.monotonic(), cpu_s))

    def _wait(self, connector, reached, what):
        def check():
            status = self._worker.ask("GET", f"/connectors/{connector}/status") or {}
            for task in status.get("tasks", ()):
                if task["state"] == "FAILED":
                    raise RuntimeError(f"a task of {connector} failed: {task['trace']}")
            return reached()

        processes.wait_until(check, f"{what} of {connector}", WAIT_S, poll_s=1, server=self._worker.server)

    def _settings(self, topic, table, count, tasks):
        return {
            "connector.class": "org.apache.iceberg.connect.IcebergSinkConnector",
            "tasks.max": tasks,
            "topics": topic,
            "consumer.override.max.poll.records": POLL_RECORDS,
            "value.converter": "FixedAvroConverter",
            "value.converter.schema": json.dumps(self._schema),
            "value.converter.first": POLL_RECORDS + 1,
            "value.converter.last": count // tasks,
            "iceberg.catalog.type": "rest",
            "iceberg.catalog.uri": self._catalog.url,
            "iceberg.catalog.io-impl": "org.apache.iceberg.hadoop.HadoopFileIO",
            # Hadoop's default also writes a file of checksums.
            "iceberg.hadoop.fs.file.impl": "org.apache.hadoop.fs.RawLocalFileSystem",
            "iceberg.tables": f"moldau.{table}",
            "iceberg.tables.auto-create-enabled": "true",
            "iceberg.tables.default-partition-by": "day(at)",
            "iceberg.tables.write-props.write.parquet.compression-codec": "zstd",
            # Moldau's level. The sink's default is the slower 3.
            "iceberg.tables.write-props.write.parquet.compression-level": 1,
            "iceberg.control.topic": f"control-{table}",
            "iceberg.control.commit.interval-ms": 5000,
            # A task that joins the control topic late misses a request, and the next commit waits for this timeout.
            "iceberg.control.commit.timeout-ms": 5000,
        }
