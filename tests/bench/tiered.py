#!/usr/bin/env python3
"""Measures tiered storage, beside Apache Kafka with Aiven's plugin: `tiered.py [--rounds N] [row …]`.

The store is a directory in which opening an object takes 50 ms, because an S3 server would share the cores.
"""

import contextlib
import pathlib
import random
import subprocess
import sys
import tempfile
import time
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import moldau_broker
import paced_readers
import processes
import secured
import tiers
from cluster import Cluster
from mirrors import Site
from object_stores import PLUGIN, directory_settings
from rows import run_rows
from tiered_kafka import TieredKafka

SLOW_STORE = moldau_broker.ROOT / "build/release/tests/bench/libslow_store.so"
SEGMENT_BYTES = 128 << 20
WAIT_S = 900
BLOCK = "".join(random.randbytes(500).hex()[1:] + "\n" for _ in range(1000)).encode()  # 1 MB
NODE = {"remote.log.storage.system.enable": "true", "remote.log.manager.task.interval.ms": 200}
# The same memory and reading ahead as Moldau's. By default the plugin has neither.
PLUGIN_CACHE = {
    "rsm.config.fetch.chunk.cache.class": f"{PLUGIN}.fetch.cache.MemoryChunkCache",
    "rsm.config.fetch.chunk.cache.size": 256 << 20,
    "rsm.config.fetch.chunk.cache.prefetch.max.size": 32 << 20,
    "rsm.config.fetch.chunk.cache.thread.pool.size": 16,
}


class Store:
    def __init__(self, stack, parent=None):
        self.directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=parent)))
        self.root = self.directory / "store"
        self.root.mkdir()
        self.settings = NODE | directory_settings(self.root)
        self.prefix = ("env", f"LD_PRELOAD={SLOW_STORE}", f"SLOW_STORE={self.root}/")

    def node(self, stack, **settings):
        return stack.enter_context(moldau_broker.MoldauBroker(overrides=self.settings | settings, prefix=self.prefix))


def create(site, topic, *flags):
    settings = ("remote.storage.enable=true", f"segment.bytes={SEGMENT_BYTES}", "local.retention.bytes=1")
    site.run("topic", "create", topic, *flags, *(f"--config={each}" for each in settings))


def fill(site, topic, megabytes, rate=float("inf")):
    """Returns the MB/s that were acknowledged."""
    command = [moldau_broker.binary(), "produce", topic, "-b", site.bootstrap]
    begun = time.monotonic()
    with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL) as producer:
        for sent in range(megabytes):
            time.sleep(max(0, begun + sent / rate - time.monotonic()))
            producer.stdin.write(BLOCK)
    assert producer.returncode == 0
    return megabytes / (time.monotonic() - begun)


def await_release(replica):
    processes.wait_until(lambda: len(tiers.segment_bases(replica)) == 1, "the copies", WAIT_S, poll_s=0.2)
    return tiers.segment_bases(replica)[0]


def timed(action, *arguments, **options):
    begun = time.monotonic()
    action(*arguments, **options)
    return time.monotonic() - begun


def read(stack, rounds):
    ours, theirs = Store(stack), Store(stack)
    kafka = TieredKafka(overrides=theirs.settings | PLUGIN_CACHE, prefix=theirs.prefix, heap="2g", is_quick=False)
    brokers = {"Moldau": ours.node(stack), "Apache Kafka": stack.enter_context(kafka)}
    records = {}
    for name, broker in brokers.items():
        create(Site(broker.address), "t")
        fill(Site(broker.address), "t", 1100)
        records[name] = await_release(broker.data / "t-0")
    for _ in range(rounds):
        for name, broker in brokers.items():
            words = ("consume", "t", "--from-beginning", "--max-messages", records[name], "--format", "\n")
            seconds = timed(Site(broker.address).run, *words)
            yield name, {"cold read of 1 GB, MB/s": records[name] / 1000 / seconds}


def paced(stack, rounds):
    """Each reader has records of its own, and fetches every two seconds."""
    (port,) = processes.free_ports(1)
    node = Store(stack).node(stack, **{"moldau.http.listener": f"127.0.0.1:{port}"})
    create(Site(node.address), "t")
    fill(Site(node.address), "t", 3100)
    records = await_release(node.data / "t-0")
    for _ in range(rounds):
        figures = {}
        for readers, fetches, max_bytes in ((120, 10, 1 << 20), (1200, 4, 512 << 10)):
            node.stop()
            node.start()
            offsets = range(0, records, records // readers)[:readers]
            got_bytes = paced_readers.read(node.port, "t", offsets, fetches, 2, max_bytes)
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as page:
                (sample,) = (line for line in page if line.startswith(b"moldau_remote_downloaded_bytes_total"))
            figures[f"downloads of {readers} paced readers, times their records"] = (
                float(sample.split()[-1]) / got_bytes
            )
        yield "Moldau", figures


def produce(_, rounds):
    for _ in range(rounds):
        with contextlib.ExitStack() as stack:
            store = Store(stack)
            site = Site(store.node(stack, **{"remote.log.manager.copy.max.bytes.per.second": 20_000_000}).address)
            site.run("topic", "create", "local", "--partitions", 4)
            create(site, "t", "--partitions", 4)
            rate = fill(site, "local", 1000) / 2
            share = fill(site, "t", 2000, rate) / rate
            assert list(store.root.glob("t-*/*/*.log")), "nothing was copied meanwhile"
            yield "Moldau", {"half of the highest rate, MB/s": rate, "share of it during copies": share}


def replica(stack, rounds):
    store = Store(stack)
    cluster = stack.enter_context(Cluster(overrides=store.settings, prefix=store.prefix))
    site = Site(cluster.bootstrap)
    create(site, "t", "--replica-assignment", "1", "--config=min.insync.replicas=1")
    fill(site, "t", 2100)
    await_release(cluster.node(1).data / "t-0")
    for _ in range(rounds):
        seconds = timed(site.run, "partition", "move", "t", "--replicas", "1,2", "--execute")
        site.run("partition", "move", "t", "--replicas", "1", "--execute")
        yield "Moldau", {"new replica of 2 GB in sync, s": seconds}


def restore(stack, rounds):
    store = Store(stack)
    source = store.node(stack)
    site = Site(source.address)
    names = [f"t{number}" for number in range(100)]
    site.run("topic", "create", *names, "--config=remote.storage.enable=true", "--config=local.retention.ms=100")
    for name in names:
        fill(site, name, 1)
    processes.wait_until(lambda: len(list(store.root.glob("t*/0/*.rsm-manifest"))) >= len(names), "copies", WAIT_S)
    backups = lambda: sorted(store.root.glob("moldau/*/backups/*.json"))  # noqa: E731
    processes.wait_until(lambda: backups() and '"t99"' in backups()[-1].read_text(), "the backup", WAIT_S)
    source.kill()
    config = secured.write_properties(store.directory / "store.properties", store.settings)
    words = ("remote", "restore", "--config", str(config), f"--backup={backups()[-1].parts[-3]}", "--execute")
    for _ in range(rounds):
        with contextlib.ExitStack() as inner:
            address = store.node(inner).address
            command = [*store.prefix, moldau_broker.binary(), *words, "-b", address]
            seconds = timed(subprocess.run, command, check=True, capture_output=True)
            assert len(Site(address).read("t99")) == 1000
            yield "Moldau", {"restore of 100 topics, s": seconds}


def catalogue(stack, rounds):
    """The segments are tiny, and are made in memory without the delay."""
    store = Store(stack, "/dev/shm")
    node = stack.enter_context(moldau_broker.MoldauBroker(store.directory, overrides=store.settings))
    site = Site(node.address)
    tiers.create(site, "t", "--partitions", 100, internal_segment_bytes=1000)
    empty_bytes = node.server.resident_bytes()
    for partition in range(100):
        site.write("t", tiers.values(0, 1001, width=600), "--partition", partition, "--batch-size", "700B")
        if partition >= 8:
            await_release(node.data / f"t-{partition - 8}")
    for each in node.data.glob("t-*"):
        await_release(each)
    stored_bytes = tiers.sizes(site, "t")["remote_bytes"]
    for _ in range(rounds):
        node.stop()
        start_s = timed(node.start)
        known_s = timed(processes.wait_until, lambda: tiers.sizes(site, "t").get("remote_bytes") == stored_bytes, "all")
        yield (
            "Moldau",
            {
                "start with 100,000 remote segments, s": start_s,
                "until it knows all of them, s": start_s + known_s,
                "more MB of memory": (node.server.resident_bytes() - empty_bytes) / 1e6,
            },
        )


if __name__ == "__main__":
    run_rows(__doc__, read, paced, produce, replica, restore, catalogue)
