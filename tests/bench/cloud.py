#!/usr/bin/env python3
"""One node with slow disks or many connections. MOLDAU_BEFORE names another binary, which then takes turns."""

import contextlib
import os
import pathlib
import resource
import socket
import struct
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import contestants
import processes
import wire
import work
from moldau_broker import MoldauBroker
from rows import run_rows


def nodes(rounds, journal_ms=0, other_ms=0):
    """Yields a new node of each binary in turn. It has one core, and its syncs take these times."""
    binaries = {"moldau": None} | ({"before": os.environ["MOLDAU_BEFORE"]} if "MOLDAU_BEFORE" in os.environ else {})
    times = f"JOURNAL_SYNC_US={1000 * journal_ms}", f"OTHER_SYNC_US={1000 * other_ms}"
    preload = "env", f"LD_PRELOAD={work.LOAD.with_name('libimitated_sync.so')}", *times
    for name, binary in list(binaries.items()) * rounds:
        with MoldauBroker(prefix=(*contestants.on_core(contestants.BROKER_CORE), *preload), executable=binary) as node:
            work.run_load(node.address, "create", partitions=8)
            yield name, node


def single_records(node, producers, count, **options):
    return work.run_load(node.address, "prepared-lone", partitions=8, producers=producers, count=count, **options)


def slow_syncs(_, rounds):
    for name, node in nodes(rounds, 2, 2):
        for producers in (1, 4, 32):
            rate = work.value_of("records/s", single_records(node, producers, 250))
            yield name, {f"syncs of 2 ms, {producers} producers, records/s": rate}


def beside_bulk(_, rounds):
    for name, node in nodes(rounds, 1, 10):
        work.run_load(node.address, "create", topic="bulk", partitions=48)
        shape = "--topic bulk --partitions 48 --producers 48 --size 100000 --count 1000"
        with subprocess.Popen([work.LOAD, "prepared-lone", "--brokers", node.address, *shape.split()]) as bulk:
            try:
                logs = node.data / "bulk-47"
                processes.wait_until(lambda at=logs: any(log.stat().st_size for log in at.glob("*.log")), "bulk")
                done = single_records(node, 1, 200)
                assert bulk.poll() is None, "the bulk has ended too early"
            finally:
                bulk.kill()
        yield name, {f"one producer beside bulk, {each} ms": done[f"{each}_us"] / 1000 for each in ("p50", "p99")}


def idle_connections(_, rounds):
    _, descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
    count = min(10_000, descriptors * 35 // 100)  # A node gives its clients three eighths.

    def rate_of(node):
        return work.value_of("records/s", single_records(node, 4, 4000, acks=1))

    for name, node in nodes(rounds):
        with contextlib.ExitStack() as stack:
            alone = rate_of(node)
            for _ in range(count):
                last = stack.enter_context(wire.Connection(node.port))
            last.produce(work.TOPIC, wire.record_batch([b"all are accepted"]))
            yield name, {f"{count:,} idle connections, share of the rate": rate_of(node) / alone}
            # The oldest unfinished request is read even beyond the budget of 64 MiB.
            unfinished = stack.enter_context(socket.create_connection(("127.0.0.1", node.port)))
            header = wire.request(wire.PRODUCE, wire.PRODUCE_VERSION, 1, b"")[4:]
            unfinished.sendall(struct.pack(">i", 66 << 20) + header + bytes(65 << 20))
            yield name, {"the same while the budget is spent": rate_of(node) / alone}


if __name__ == "__main__":
    run_rows(__doc__, slow_syncs, beside_bulk, idle_connections)
