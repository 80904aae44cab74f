#!/usr/bin/env python3
"""Slow disks, many connections and many partitions. MOLDAU_BEFORE names another binary, which then takes turns.

It needs root and perf.

The producers are bare clients. In the row capped_disk, 48 of them write to 48 partitions on ext4. The start after the
power cut reads the journal twice, and syncs the segments after the replay and again after their recovery.
"""

import contextlib
import os
import pathlib
import resource
import socket
import struct
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import contestants
import processes
import wire
import work
from capped_disk import capped_disk
from cloud_volume import cloud_volume, rolls_beside
from clusters import NODES, ClusterContestant
from counts import counted
from ext4_disk import Ext4Disk
from moldau_broker import MoldauBroker
from rows import run_rows

contestants.before = os.environ.get("MOLDAU_BEFORE")
BINARIES = {"moldau": None} | ({"before": contestants.before} if contestants.before else {})


def imitated_syncs(journal_ms, other_ms):
    times = f"JOURNAL_SYNC_US={1000 * journal_ms}", f"OTHER_SYNC_US={1000 * other_ms}"
    return "env", f"LD_PRELOAD={work.LOAD.with_name('libimitated_sync.so')}", *times


def nodes(rounds, journal_ms=0, other_ms=0):
    """Yields a new node of each binary in turn. It has one core, and its syncs take these times."""
    prefix = *contestants.on_core(contestants.BROKER_CORE), *imitated_syncs(journal_ms, other_ms)
    for name, binary in list(BINARIES.items()) * rounds:
        with MoldauBroker(prefix=prefix, executable=binary) as node:
            work.run_load(node.address, "create", partitions=8)
            yield name, node


def scratch(stack):
    return pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))


def single_records(node, producers, count, **options):
    return work.run_load(node.address, "prepared-lone", partitions=8, producers=producers, count=count, **options)


def rates(node, title, count):
    done = {producers: single_records(node, producers, count) for producers in (1, 4, 32)}
    return {f"{title}, {n} producers, records/s": work.value_of("records/s", each) for n, each in done.items()}


def slow_syncs(_, rounds):
    for sync_ms in (1, 2):
        for name, node in nodes(rounds, sync_ms, sync_ms):
            yield name, rates(node, f"syncs of {sync_ms} ms", 250)


def slow_rolls(stack, rounds):
    """The steady loads of `./dev bench production` with syncs of 2 ms."""
    return rolls_beside(imitated_syncs(2, 2), stack, rounds)


def twelve_producers(stack, name, prefix=()):
    """Starts three nodes on all cores. Returns a function that runs one round."""
    stack.callback(setattr, contestants, "pinned", contestants.pinned)
    contestants.pinned = False
    contestant = ClusterContestant(name, scratch(stack), prefix)
    stack.enter_context(contestant.cluster)
    contestant.load("create", partitions=12, replicas=NODES)
    contestant.cluster.wait_until_in_sync(work.TOPIC)
    return lambda count: contestant.load("prepared-lone", partitions=12, producers=12, count=count)


def slow_cluster(stack, rounds):
    for sync_ms in (1, 2):
        runs = {name: twelve_producers(stack, name, imitated_syncs(sync_ms, sync_ms)) for name in BINARIES}
        for name, run in list(runs.items()) * rounds:
            yield name, {f"syncs of {sync_ms} ms, three nodes, p50 ms": run(300)["p50_us"] / 1000}
        stack.close()


def kafka(stack, rounds):
    """The last two rows for Apache Kafka. It waits for no sync, so their time does not matter."""
    with contestants.makers(scratch(stack), None)["kafka"]() as node:
        work.run_load(node.address, "create", partitions=8)
        work.repeat_until_flat(lambda: 1 / single_records(node, 32, 3000)["seconds"])
        for _ in range(rounds):
            yield "kafka", rates(node, "no syncs", 1000)
    run = twelve_producers(stack, "kafka")
    work.repeat_until_flat(lambda: 1 / run(2000)["seconds"])
    for _ in range(rounds):
        yield "kafka", {"no syncs, three nodes, p50 ms": run(500)["p50_us"] / 1000}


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


def many_partitions(stack, rounds):
    """30 MB/s in batches of 1 kB on a loop device, whose power is then cut. Needs root."""
    seconds, records_per_s = 40, 30_000
    shape = {"partitions": 3000, "size": 1000, "rate": 1000 * records_per_s}
    disk = Ext4Disk(scratch(stack))
    stack.callback(disk.remove)
    for name, binary in list(BINARIES.items()) * rounds:
        disk.insert_new(64 << 30)
        with MoldauBroker(overrides={"log.dirs": disk.mount / "data"}, executable=binary) as node:
            work.run_load(node.address, "create", partitions=shape["partitions"])
            work.run_load(node.address, "prepared-spread", count=10 * records_per_s, **shape)
            with counted([node.server], without="journal") as counts:
                done = work.run_load(node.address, "prepared-spread", count=seconds * records_per_s, **shape)
            node.kill()
            disk.fail()
            disk.mount_again()
            node.start()
            took = time.monotonic() - node.server.started_at
            status = pathlib.Path(f"/proc/{node.server.process.pid}/status").read_text()
            work.run_load(node.address, "fetch", partitions=shape["partitions"], count=(10 + seconds) * records_per_s)
        disk.remove()
        yield name, {"3,000 partitions, MB/s": work.value_of("MB/s", done)}
        yield name, {"syncs/s beside the journal's": counts["syncs"] / done["seconds"]}
        yield name, {"start after a power cut, s": took, "its MB": int(status.split("VmHWM:")[1].split()[0]) / 1000}


if __name__ == "__main__":
    disks = slow_syncs, slow_cluster, kafka, beside_bulk, slow_rolls, capped_disk, cloud_volume
    run_rows(__doc__, *disks, idle_connections, many_partitions)
