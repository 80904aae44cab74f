#!/usr/bin/env python3
"""Measures the cost of checked records and of the balancer's moves: `teams.py [--rounds N] [row …]`."""

import json
import pathlib
import statistics
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "cluster"))

import rig  # It makes the modules of tests/lib known.

# isort: split
import processes
import self_balancing
import wire
from mirrors import Site
from moldau_broker import MoldauBroker
from rows import run_rows
from schema_registry import Registry, framed

IDS, CONTENTS = "--config=confluent.value.schema.validation=true", "--config=moldau.schema.content.validation=true"
FIELDS = {f"f{number}": "x" * 100 for number in range(10)}
PROTO_FIELDS = "".join(f"string {name} = {number};" for number, name in enumerate(FIELDS, 1))
# A schema, and a record of about 1 KiB.
FORMATS = {
    "AVRO": (
        json.dumps({"type": "record", "name": "r", "fields": [{"name": name, "type": "string"} for name in FIELDS]}),
        b"".join(wire.optional(text.encode()) for text in FIELDS.values()),
    ),
    "PROTOBUF": (
        f'syntax = "proto3"; message R {{ {PROTO_FIELDS} }}',
        b"\0" + b"".join(bytes([n << 3 | 2, len(text)]) + text.encode() for n, text in enumerate(FIELDS.values(), 1)),
    ),
    "JSON": (
        json.dumps({"type": "object", "properties": {name: {"type": "string"} for name in FIELDS}}),
        json.dumps(FIELDS).encode(),
    ),
}


def flood(node, topic, record):
    """Sends one prepared request again and again, five at a time, so that the broker is the limit."""
    request = wire.request(
        wire.PRODUCE, wire.PRODUCE_VERSION, 1, wire.produce_body(topic, [(0, wire.record_batch([record] * 250))], 1)
    )
    with wire.Connection(node.port) as connection:
        connection.socket.sendall(request * 4)
        wire.produced(connection.answer(1))
        connection.socket.sendall(request)
        begun, cpu_s, size = time.monotonic(), node.server.cpu_seconds(), 0
        while size < 1e9 and time.monotonic() - begun < 2:
            connection.socket.sendall(request)
            wire.produced(connection.answer(1))
            size += len(request)
        seconds, cpu_s = time.monotonic() - begun, node.server.cpu_seconds() - cpu_s
    return {"produce, MB/s": size / 1e6 / seconds, "CPU s per GB": cpu_s * 1e9 / size}


def checks(_, rounds):
    cases = [("unchecked", "AVRO", ()), ("ids", "AVRO", (IDS,))] + [(kind, kind, (IDS, CONTENTS)) for kind in FORMATS]
    for _ in range(rounds):
        cases[:2] = cases[1::-1]
        for name, kind, flags in cases:
            registry = Registry(processes.free_ports(1)[0])
            with MoldauBroker(overrides={"moldau.registry.listener": registry.address}) as node:
                schema, record = FORMATS[kind]
                Site(node.address).run("topic", "create", "t", "--partitions", 1, *flags)
                yield name, flood(node, "t", framed(registry.register("t-value", schema, schemaType=kind), record))


def balance(_, rounds):
    partitions = 30
    for _ in range(rounds):
        with self_balancing.make_cluster({"moldau.balance.interval.ms": 1000}) as cluster:
            Site(cluster.bootstrap).run("topic", "create", rig.TOPIC, "--partitions", partitions)
            latencies = cluster.directory / "latencies"
            load = rig.Load(cluster, "produce", partitions=partitions, rate=2000, value_bytes=1024, latencies=latencies)
            load.wait_for_progress()
            spans = {}
            for name, phase in (
                ("three nodes", lambda _: time.sleep(20)),
                ("growing to five", self_balancing.grow),
                ("kill -9 until new leaders", lambda it, load=load: (it.node(1).kill(), load.wait_for_progress())),
                ("replacing its replicas", self_balancing.wait_until_balanced),
            ):
                begun = time.monotonic_ns()
                phase(cluster)
                spans[name] = range(begun, time.monotonic_ns())
            rig.FaultTest().check_records(load.finish())
            samples = [tuple(map(int, line.split())) for line in latencies.read_text().splitlines()]
            for name, span in spans.items():
                p99 = statistics.quantiles((us for end, us in samples if end - 1000 * us in span), n=100)[-1]
                yield name, {"p99, ms": p99 / 1000, "duration, s": len(span) / 1e9}
            for name, counts in zip(("replicas", "leaders"), self_balancing.count(cluster), strict=True):
                yield name, {"fewest at the end": min(counts.values()), "most at the end": max(counts.values())}


if __name__ == "__main__":
    run_rows(__doc__, checks, balance)
