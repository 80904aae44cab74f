#!/usr/bin/env python3
"""Measures Iceberg tables, also beside Iceberg's sink for Kafka Connect: `tables.py [--rounds N] [row …]`.

The records are Avro orders with a nested record and a list, on four partitions. A rate is that of a table's first copy,
from its creation to its last row.

In the row beside_sink, Moldau and the sink take turns to copy these topics from one node through Iceberg's reference
catalog into local Parquet files, with zstd at level 1 and a partition for each day. The sink has a warmed JVM with
4 GiB, commits every 5 s, and writes no _kafka_ columns. It decodes with a small converter of ours, which uses a fixed
schema, Avro's GenericDatumReader and Apicurio's AvroData. The sink is timed only while all its tasks write, without its
start and last commit, whereas Moldau's time includes its commit. CPU is that of the node, plus the worker for the sink,
without the catalog.
"""

import json
import pathlib
import random
import shutil
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import iceberg_tables
import processes
import wire
from cluster import Cluster
from connect_sink import Sink
from iceberg_catalog import ReferenceCatalog
from mirrors import Site
from moldau_broker import MoldauBroker
from rows import run_rows
from schema_registry import Registry, framed

WAIT_S = 600
PARTITIONS = 4
# Name, records, and bytes of each note.
TOPICS = (("small", 2_000_000, 0), ("large", 500_000, 960))
ITEM = {
    "type": "record",
    "name": "item",
    "fields": [{"name": "sku", "type": "string"}, {"name": "count", "type": "int"}],
}
PLACE = {
    "type": "record",
    "name": "place",
    "fields": [{"name": "city", "type": "string"}, {"name": "zip", "type": "int"}],
}
ORDER = {
    "type": "record",
    "name": "order",
    "fields": [
        {"name": "id", "type": "long"},
        {"name": "at", "type": {"type": "long", "logicalType": "timestamp-millis"}},
        {"name": "customer", "type": "string"},
        {"name": "place", "type": PLACE},
        {"name": "items", "type": {"type": "array", "items": ITEM}},
        {"name": "note", "type": ["null", "string"]},
    ],
}


def draw_order(draw, number, note_bytes):
    """Returns an order as the JSON of ORDER. Its Avro has about 55 bytes and the note."""
    items = [{"sku": f"sku-{draw.randrange(1000)}", "count": draw.randrange(9)} for _ in range(2)]
    return {
        "id": number,
        "at": 1_800_000_000_000 + number,
        "customer": f"user-{draw.randrange(100_000)}",
        "place": {"city": f"city-{draw.randrange(100)}", "zip": draw.randrange(100_000)},
        "items": items,
        "note": draw.randbytes(note_bytes // 2).hex() if note_bytes else None,
    }


def to_avro(order):
    def text(value):
        return wire.varint(len(value)) + value.encode()

    place = text(order["place"]["city"]) + wire.varint(order["place"]["zip"])
    items = b"".join(text(each["sku"]) + wire.varint(each["count"]) for each in order["items"])
    note = b"\2" + text(order["note"]) if order["note"] else b"\0"
    head = wire.varint(order["id"]) + wire.varint(order["at"]) + text(order["customer"])
    return head + place + wire.varint(len(order["items"])) + items + b"\0" + note


def fill(port, topic, count, note_bytes, encode):
    """Writes `count` orders, of which a tenth are distinct. Returns the bytes of their values."""
    draw, in_batch = random.Random(1), 500 if note_bytes else 2000
    values = [encode(draw_order(draw, number, note_bytes)) for number in range(count // 10)]
    now = int(time.time() * 1000)
    batches = [wire.record_batch(values[at : at + in_batch], now) for at in range(0, len(values), in_batch)]
    with wire.Connection(port) as connection:
        for index, batch in enumerate(batches * 10):
            connection.produce(topic, batch, partition=index % PARTITIONS, acks=1)
    return 10 * sum(map(len, values))


class Node:
    def __init__(self, stack, overrides=None):
        """`overrides` replace the setting that puts the tables into `lake`."""
        self.lake = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.registry = Registry(processes.free_ports(1)[0])
        settings = overrides or {"moldau.tables.directory": self.lake}
        settings = {**settings, "moldau.registry.listener": self.registry.address}
        self.broker = stack.enter_context(MoldauBroker(overrides=settings))
        self.site = Site(self.broker.address)

    def fill(self, topic, count, note_bytes):
        self.site.run("topic", "create", topic, "--partitions", PARTITIONS)
        schema_id = self.registry.register(f"{topic}-value", json.dumps(ORDER))
        return fill(self.broker.port, topic, count, note_bytes, lambda order: framed(schema_id, to_avro(order)))

    def begin_table(self, topic, name):
        self.site.run("topic", "alter", topic, "--add", f"moldau.table.mode=schema,moldau.table.name={name}")

    def rows(self, name):
        try:
            return iceberg_tables.row_count(self.lake, name)
        except (OSError, KeyError, ValueError):
            return 0

    def backfill(self, topic, name, count):
        """Returns the seconds from the table's creation to its last row, and the node's processor seconds."""
        cpu = self.broker.server.cpu_seconds()
        self.begin_table(topic, name)
        processes.wait_until((self.lake / "moldau" / name).exists, "the table", poll_s=0.005)
        began = time.monotonic()
        processes.wait_until(lambda: self.rows(name) == count, "the rows", WAIT_S, poll_s=0.02)
        return time.monotonic() - began, self.broker.server.cpu_seconds() - cpu


def rates(stack, rounds):
    node = Node(stack)
    for topic, count, note_bytes in TOPICS:
        size = node.fill(topic, count, note_bytes)
        for number in range(rounds):
            seconds, cpu = node.backfill(topic, f"{topic}{number}", count)
            title = f"records of {size // count} bytes"
            yield "moldau", {f"{title}, records/s": count / seconds, f"{title}, MB/s": size / seconds / 1e6}
            yield "moldau", {f"{title}, CPU us/record": cpu / count * 1e6}


def beside_sink(stack, rounds):
    """Moldau's writer and Iceberg's sink copy the same topics into the reference catalog, in turns."""
    directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
    catalog = stack.enter_context(ReferenceCatalog(directory))
    # The delay lets the sink's tasks join their group in one rebalance.
    node = Node(stack, {**catalog.node_settings(), "group.initial.rebalance.delay.ms": 300})
    sink = stack.enter_context(Sink(node.broker, catalog, directory, ORDER))

    def rows(name):
        return iceberg_tables.total_records(catalog.metadata(name) or {})

    def check_and_delete(name, count):
        if rows(name) != count:
            raise RuntimeError(f"the table {name} has {rows(name)} rows instead of {count}")
        # Otherwise the kernel writes the sink's files back during the next copy.
        shutil.rmtree(directory / "warehouse/moldau" / name / "data")

    def by_moldau(topic, name, count):
        cpu = node.broker.server.cpu_seconds()
        node.begin_table(topic, name)
        processes.wait_until((directory / "warehouse/moldau" / name).exists, "the table", poll_s=0.005)
        began = time.monotonic()
        processes.wait_until(lambda: rows(name) >= count, "the rows", WAIT_S)
        seconds, cpu = time.monotonic() - began, node.broker.server.cpu_seconds() - cpu
        node.site.run("topic", "alter", topic, "--add", "moldau.table.mode=off")
        check_and_delete(name, count)
        return count / seconds, cpu / count

    def by_sink(topic, name, count, tasks):
        result = sink.copy(topic, name, count, tasks)
        check_and_delete(name, count)
        return result

    titles = {topic: f"records of {node.fill(topic, count, note) // count} bytes" for topic, count, note in TOPICS}
    # One task, because the catalog fails if two create the namespace at once.
    for topic, count, _ in TOPICS:
        by_sink(topic, f"{topic}_warm_up", count, tasks=1)
    for number in range(rounds):
        for topic, count, _ in TOPICS:
            name, title = f"{topic}{number}", titles[topic]
            rate, cpu = by_moldau(topic, name, count)
            sinks = {f"sink, tasks.max={tasks}": by_sink(topic, f"{name}_{tasks}", count, tasks) for tasks in (1, 2)}
            for contestant, (own_rate, own_cpu) in {"moldau": (rate, cpu), **sinks}.items():
                yield contestant, {f"{title}, records/s": own_rate, f"{title}, CPU us/record": own_cpu * 1e6}
            sink_rates, sink_cpus = zip(*sinks.values(), strict=True)
            yield "moldau", {f"{title}, rate / the sink's best (goal: 3 or more)": rate / max(sink_rates)}
            yield "moldau", {f"{title}, CPU / the sink's best (goal: 0.25 or less)": cpu / min(sink_cpus)}


def beside_producer(stack, rounds):
    """The p99 of a producer of single records, alone and during a backfill."""
    node = Node(stack)
    node.fill("small", 2_000_000, 0)
    node.site.run("topic", "create", "live")

    def p99_ms(connection, is_over):
        times, batch = [], wire.record_batch([bytes(100)])
        while not is_over(len(times)):
            began = time.monotonic()
            connection.produce("live", batch)
            times.append(time.monotonic() - began)
            time.sleep(0.002)
        return 1000 * sorted(times)[len(times) * 99 // 100]

    connection = stack.enter_context(wire.Connection(node.broker.port))
    for number in range(rounds):
        name = f"backfill{number}"
        alone = p99_ms(connection, lambda count: count == 2000)
        node.begin_table("small", name)
        processes.wait_until((node.lake / "moldau" / name).exists, "the table", poll_s=0.005)
        during = p99_ms(connection, lambda count, name=name: count % 50 == 49 and node.rows(name) > 0)
        yield "moldau", {"p99 alone, ms": alone, "p99 during a backfill, ms": during}


def many_tables(stack, _):
    node, count = Node(stack), 1000
    topics = [f"t{number}" for number in range(count)]
    node.site.run("topic", "create", *topics, "--partitions", 1)
    batch = wire.record_batch([b"%1000d" % number for number in range(100)], int(time.time() * 1000))
    with wire.Connection(node.broker.port) as connection:
        for topic in topics:
            connection.produce(topic, batch)
    before, began = node.broker.server.resident_bytes(), time.monotonic()
    for topic in topics:
        node.site.run("topic", "alter", topic, "--add", "moldau.table.mode=text")
    processes.wait_until(lambda: all(node.rows(each) == 100 for each in topics), "the rows", WAIT_S, poll_s=1)
    seconds = time.monotonic() - began
    status = pathlib.Path(f"/proc/{node.broker.server.process.pid}/status").read_text()
    peak = int(status.split("VmHWM:")[1].split()[0]) * 1024
    yield "moldau", {"1,000 tables: first rows of all, s": seconds, "further memory, MiB": (peak - before) / 2**20}
    began = time.monotonic()
    node.site.run("table", "list")
    yield "moldau", {"table list, s": time.monotonic() - began}


def failover(stack, rounds):
    lake = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
    cluster = stack.enter_context(Cluster(overrides={"moldau.tables.directory": lake}))
    site = Site(cluster.bootstrap)
    site.run("topic", "create", "t", "-c", "moldau.table.mode=text", "-c", "moldau.table.interval.ms=5000")
    for number in range(1, rounds + 1):
        writer = cluster.node(iceberg_tables.catch_up(site, "t")["writer"])
        writer.kill()
        began = time.monotonic()
        site.write("t", ["after the kill"])
        processes.wait_until(lambda n=number: iceberg_tables.row_count(lake, "t") == n, "the row", WAIT_S)
        yield "moldau", {"from kill -9 of the writer to the next row, interval 5 s, s": time.monotonic() - began}
        writer.start()
        cluster.wait_until_in_sync()
        iceberg_tables.wait_for(site, "t", writer=writer.id)


if __name__ == "__main__":
    run_rows(__doc__, rates, beside_sink, beside_producer, many_tables, failover)
