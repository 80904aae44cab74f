#!/usr/bin/env python3
"""Measures the cost of checked records and of the balancer's moves: `teams.py [--rounds N] [row …]`.

checks     Prepared, uncompressed batches of 250 records go to one partition, with acks=1. A record has ten texts and
           1 KiB. Bursts of 50 MB alternate with those for an unchecked topic, whose rate drifts between 300 and
           1,200 MB/s with the page cache. The check of ids has 30 pairs of bursts, and each format has six bursts.
neighbour  One user keeps a costly request on each of four connections. Another sends single checked records, one at a
           time. Each is due 10 ms after the last, and its latency counts from then, so a backlog adds up.
"""

import json
import pathlib
import select
import statistics
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "cluster"))

import rig  # It makes the modules of tests/lib known.

# isort: split
import processes
import secured
import self_balancing
import wire
from costly_batches import costly_schema, produce_request, repeated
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


def burst(connection, request):
    """Sends a prepared request 200 times, five at a time, so that the broker is the limit. Returns MB/s."""
    begun = time.monotonic()
    for number in range(204):
        if number < 200:
            connection.socket.sendall(request)
        if number >= 4:
            wire.produced(connection.answer(1))
    return 200 * len(request) / 1e6 / (time.monotonic() - begun)


def checks(stack, rounds):
    """Short bursts alternate on one node, because the speed of the page cache drifts."""
    registry = Registry(processes.free_ports(1)[0])
    node = stack.enter_context(MoldauBroker(overrides={"moldau.registry.listener": registry.address}))
    connection, site = stack.enter_context(wire.Connection(node.port)), Site(node.address)
    cases = [("unchecked", "AVRO", ()), ("ids", "AVRO", (IDS,))] + [(kind, kind, (IDS, CONTENTS)) for kind in FORMATS]
    requests = {}
    for topic, kind, flags in cases:
        schema, record = FORMATS[kind]
        site.run("topic", "create", topic, "--partitions", 1, *flags)
        batch = wire.record_batch([framed(registry.register(f"{topic}-value", schema, schemaType=kind), record)] * 250)
        requests[topic] = wire.request(wire.PRODUCE, wire.PRODUCE_VERSION, 1, wire.produce_body(topic, [(0, batch)], 1))
    for topic, _, _ in cases[1:]:
        for number in range(rounds * (10 if topic == "ids" else 2)):
            rates = {name: burst(connection, requests[name]) for name in (topic, "unchecked")[:: (-1) ** number]}
            yield topic, {"produce, MB/s": rates[topic], "share of unchecked": rates[topic] / rates["unchecked"]}


def latencies_beside(busy, request, depth, quiet, batch):
    """Keeps `depth` requests on each busy connection. A record is due every 10 ms, and its latency counts from then."""
    for connection in busy:
        connection.socket.sendall(request * depth)
    begun = time.monotonic()
    for due in (begun + number / 100 for number in range(1200)):
        time.sleep(max(0, due - time.monotonic()))
        quiet.socket.sendall(produce_request("quiet", batch))
        wire.produced(quiet.answer(1))
        yield 1000 * (time.monotonic() - due)
        for connection in busy:
            for _ in range(min(depth, 20)):
                if not select.select([connection.socket], [], [], 0)[0]:
                    break
                connection.answer(1)
                connection.socket.sendall(request)


def neighbour(stack, rounds):
    """One user sends costly requests on four connections. Another writes single records whose contents are checked."""
    provider = secured.Provider(stack.enter_context(tempfile.TemporaryDirectory()))
    stack.callback(provider.close)
    cases = {
        "one record of 60 MiB in each of 18 batches": ('"bytes"', "AVRO", (IDS,), bytes(60 << 20), 1, 18, 1),
        "5 million records in each of 8 batches": ('"null"', "AVRO", (IDS,), b"", 5_000_000, 8, 1),
        "1,000 requests at once, each with 5,000 records": ('"null"', "AVRO", (IDS,), b"", 5000, 1, 1000),
        "a costly JSON Schema": (costly_schema(), "JSON", (IDS, CONTENTS), b"1", 100_000, 3, 1),
    }
    cases |= {f"{name}, unchecked": (*case[:2], (), *case[3:]) for name, case in cases.items() if case[2] == (IDS,)}
    for name, (schema, kind, flags, value, count, partitions, depth) in list(cases.items()) * rounds:
        tokens = {user: provider.token(sub=user, groups=["admins"]) for user in ("alice", "bob")}
        registry = Registry(processes.free_ports(1)[0], headers={"Authorization": f"Bearer {tokens['bob']}"})
        settings = secured.RIGHTS_BY_GROUP | provider.broker_settings() | {"moldau.registry.listener": registry.address}
        with MoldauBroker(overrides=settings) as node:
            site = Site(node.address, "--command-config", provider.client_file("root", groups=["admins"]))
            site.run("topic", "create", "busy", "--partitions", partitions, *flags)
            site.run("topic", "create", "quiet", "--partitions", 1, IDS, CONTENTS)
            costly = repeated(framed(registry.register("busy-value", schema, schemaType=kind), value), count)
            batch = wire.record_batch([framed(registry.register("quiet-value", '"int"'), b"\2")])
            quiet, *busy = (stack.enter_context(wire.Connection(node.port)) for _ in range(5))
            for connection in (quiet, *busy):
                secured.log_in_by_token(connection, tokens["bob" if connection is quiet else "alice"])
            quiet.produce("quiet", batch)
            latencies = list(latencies_beside(busy, produce_request("busy", costly, partitions), depth, quiet, batch))
        yield name, {"p99 of the other user, ms": statistics.quantiles(latencies, n=100)[-1]}


def processor_ticks():
    """Returns the time that the host has withheld from this virtual machine, and all time."""
    ticks = [int(word) for word in pathlib.Path("/proc/stat").read_text().split()[1:9]]
    return ticks[-1], sum(ticks)


def balance(_, rounds):
    partitions = 30
    for _ in range(rounds):
        with self_balancing.make_cluster({"moldau.balance.interval.ms": 30_000}) as cluster:
            Site(cluster.bootstrap).run("topic", "create", rig.TOPIC, "--partitions", partitions)
            latencies = cluster.directory / "latencies"
            load = rig.Load(cluster, "produce", partitions=partitions, rate=1000, value_bytes=1024, latencies=latencies)
            load.wait_for_progress()
            spans = {}
            for name, phase in (
                ("three nodes", lambda _: time.sleep(30)),
                ("growing to five", self_balancing.grow),
                ("kill -9 until new leaders", lambda it, load=load: (it.node(1).kill(), load.wait_for_progress())),
                ("replacing its replicas", self_balancing.wait_until_balanced),
            ):
                begun, ticks = time.monotonic_ns(), processor_ticks()
                phase(cluster)
                spans[name] = range(begun, time.monotonic_ns())
                stolen, total = (now - then for now, then in zip(processor_ticks(), ticks, strict=True))
                yield name, {"stolen by the host, %": 100 * stolen / total}
            for name, counts in zip(("replicas", "leaders"), self_balancing.count(cluster), strict=True):
                yield name, {"fewest at the end": min(counts.values()), "most at the end": max(counts.values())}
            rig.FaultTest().check_records(load.finish())
            samples = [tuple(map(int, line.split())) for line in latencies.read_text().splitlines()]
            for name, span in spans.items():
                p99 = statistics.quantiles((us for end, us in samples if end - 1000 * us in span), n=100)[-1]
                yield name, {"p99, ms": p99 / 1000, "duration, s": len(span) / 1e9}


if __name__ == "__main__":
    run_rows(__doc__, checks, neighbour, balance)
