#!/usr/bin/env python3
"""Measures tiered storage, beside Apache Kafka with Aiven's plugin: `tiered.py [--rounds N] [row …]`.

The store is a directory in which opening an object takes 50 ms, because an S3 server would share the cores.
Segments have 128 MiB. The plugin has a cache of 256 MiB that reads 32 MiB ahead, as Moldau's does.

The rows of the backup use short intervals in place of the default minute. Their 1,000 slow partitions have three
replicas on three nodes. Each gets one record of 200 bytes in an interval of 2 s on average, by random keys. Deletions
are delayed by five intervals.

backup_requests  A proxy between each broker and an S3 server counts requests of all kinds, over 35 intervals after the
                 first 40. By then extents are merged, backups thinned and packs removed. The store has fewer than 1,000
                 objects. The default delay keeps more, and each further 1,000 cost the writer one more request.
backup_rate      One producer writes at full speed with acks=all, to a topic that is not backed up. Its rate is measured
                 for three intervals with and without the backup of the slow partitions, in ten pairs of alternating
                 order. The default interval has a thirtieth of these backups, so its share is derived with a thirtieth
                 of the loss.
backup_size      The size is sampled every 50 ms on one node, without a delay of deletions. All 10,000 keys get a value
                 of 1 KB in each interval of 1 s. Segments have 2 MiB, and the cleaner pauses for a quarter of an
                 interval, as by default.
"""

import contextlib
import json
import pathlib
import random
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import backups
import moldau_broker
import paced_readers
import processes
import secured
import tiers
from cluster import Cluster
from mirrors import Site
from object_stores import PLUGIN, StrictS3, directory_settings, s3_settings
from rows import run_rows
from s3_servers import FaultyProxy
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
DEFAULT_INTERVAL_S, INTERVAL_S = 60, 2  # of backups
SLOW_PARTITIONS = 1000
SHORT_BACKUPS = {"moldau.remote.backup.interval.ms": INTERVAL_S * 1000, backups.DELAY_KEY: 5 * INTERVAL_S * 1000}


class Store:
    def __init__(self, stack, parent=None):
        self.directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=parent)))
        self.root = self.directory / "store"
        self.root.mkdir()
        self.settings = NODE | directory_settings(self.root)
        self.prefix = ("env", f"LD_PRELOAD={SLOW_STORE}", f"SLOW_STORE={self.root}/")

    def node(self, stack, **settings):
        return stack.enter_context(moldau_broker.MoldauBroker(overrides=self.settings | settings, prefix=self.prefix))


class Producer:
    """Sends `make_block()` every `period_s` until the stack ends. `blocks` counts those that the command has read."""

    def __init__(self, stack, site, topic, make_block, *flags, period_s=0):
        command = [moldau_broker.binary(), "produce", topic, "-b", site.bootstrap, *flags]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.blocks, self.has_ended = 0, threading.Event()
        self.thread = threading.Thread(target=self.feed, args=(make_block, period_s), daemon=True)
        self.thread.start()
        stack.callback(self.finish)

    def feed(self, make_block, period_s):
        begun = time.monotonic()
        with self.process.stdin as lines:
            while not self.has_ended.wait(begun + self.blocks * period_s - time.monotonic()):
                lines.write(make_block())
                lines.flush()
                self.blocks += 1

    def finish(self):
        self.has_ended.set()
        self.thread.join(WAIT_S)
        assert self.process.wait(WAIT_S) == 0, "records were not acknowledged"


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
        site.run("partition", "move", "t", "--replicas", "1", "--fewer-replicas", "--execute")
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

    def find_backup():
        backup = backups.newest(store.root)
        return backup and all(backups.end(backup, name) == 1000 for name in names) and backup

    owner = processes.wait_until(find_backup, "the backup", WAIT_S, poll_s=0.5)["name"].split("/")[0]
    source.kill()
    config = secured.write_properties(store.directory / "store.properties", store.settings)
    words = ("remote", "restore", "--config", str(config), f"--backup={owner}", "--execute")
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


def start_slow_partitions(stack, cluster):
    """Each partition gets one record of 200 bytes in an interval, on average."""
    site = Site(cluster.bootstrap)
    site.run("topic", "create", "slow", "--partitions", SLOW_PARTITIONS, f"--config={backups.RECORDS_KEY}=true")
    cluster.wait_until_in_sync("slow")

    def make_block():
        return "".join(f"{random.getrandbits(32)}:{'v' * 200}\n" for _ in range(SLOW_PARTITIONS // 10)).encode()

    Producer(stack, site, "slow", make_block, "--key-separator", ":", period_s=INTERVAL_S / 10)
    return site


def backup_requests(stack, rounds):
    """Each broker reaches the S3 server through a proxy of its own, which counts."""
    s3 = stack.enter_context(StrictS3(page_keys=1000))
    cluster = Cluster(overrides={"remote.log.storage.system.enable": "true"} | SHORT_BACKUPS)
    proxies = [stack.enter_context(FaultyProxy(s3.url, lambda _: None)) for _ in cluster.nodes]
    for node, proxy in zip(cluster.nodes, proxies, strict=True):
        node.own_settings = s3_settings(proxy.url)
    start_slow_partitions(stack, stack.enter_context(cluster))
    intervals = 35

    def count_backups():
        return sum("/backups/" in path for proxy in proxies for path in list(proxy.bodies))

    def count_requests():
        return [proxy.injected.total() for proxy in proxies]

    def await_backups(count):
        processes.wait_until(lambda: count_backups() >= count, "backups", WAIT_S)

    await_backups(40)  # Thinning begins after 20.
    for _ in range(rounds):
        before = count_requests()
        seconds = timed(await_backups, count_backups() + intervals)
        # Neither late nor additional backups may lower the figure.
        passed = min(intervals, seconds / INTERVAL_S)
        requests = [(end - start) / passed for start, end in zip(before, count_requests(), strict=True)]
        newest = json.loads(s3.objects[max(key for key in list(s3.objects) if "/backups/" in key)])
        assert newest["packs"] and not newest["defects"] and not backups.lagging(newest), "the backup is incomplete"
        yield (
            "Moldau",
            {
                "requests in an interval for each broker": statistics.mean(requests),
                "those of the broker that writes the backups": max(requests),
                "objects in the store": len(s3.objects),
            },
        )


def backup_rate(stack, rounds):
    store = Store(stack)
    settings = store.settings | SHORT_BACKUPS | {"log.retention.check.interval.ms": 1000}
    cluster = stack.enter_context(Cluster(overrides=settings, prefix=store.prefix))
    site = start_slow_partitions(stack, cluster)
    limits = (f"segment.bytes={SEGMENT_BYTES}", "retention.bytes=1", "file.delete.delay.ms=0")
    site.run("topic", "create", "fast", "--partitions", 3, *(f"--config={each}" for each in limits))
    fast = Producer(stack, site, "fast", lambda: BLOCK)

    def measure(is_backed_up):
        def has_followed(backup):
            held = [topic["name"] for topic in backup["topics"] if topic["holds_records"]]
            return held == ["slow"] * is_backed_up and not backups.lagging(backup)

        site.run("config", "alter", "--topic", "slow", "--add", f"{backups.RECORDS_KEY}={str(is_backed_up).lower()}")
        backups.wait_for(store.root, has_followed)
        before = fast.blocks
        seconds = timed(time.sleep, 3 * INTERVAL_S)
        return (fast.blocks - before) / seconds

    measure(True)  # The page cache fills.
    for pair in range(10 * rounds):
        rates = {each: measure(each) for each in ((True, False), (False, True))[pair % 2]}
        share = rates[True] / rates[False]
        yield (
            "Moldau",
            {
                "a producer without a backup of records, MB/s": rates[False],
                f"share of it with a backup every {INTERVAL_S} s": share,
                "share at the default interval, derived": 1 - (1 - share) * INTERVAL_S / DEFAULT_INTERVAL_S,
            },
        )


def sample_sizes(store, node):
    """Returns the time, and the bytes of packs and log. Repeats a sample during which the cleaner replaced segments."""
    time.sleep(0.05)
    replica = node.data / "t-0"
    while True:
        with contextlib.suppress(FileNotFoundError):
            segments = set(replica.glob("*.log"))
            sizes = backups.pack_bytes(store.root), sum(path.stat().st_size for path in segments)
            if segments == set(replica.glob("*.log")):
                return time.monotonic(), *sizes


def backup_size(_, rounds):
    """All 10,000 keys are overwritten once in each interval of 1 s. The cleaner's pause is shortened in proportion."""
    keys, laps = 10_000, 101
    lap = b"".join(b"%d:%s" % pair for pair in enumerate(BLOCK.splitlines(keepends=True) * (keys // 1000)))
    settings = {"moldau.remote.backup.interval.ms": 1000, backups.DELAY_KEY: 0, "log.cleaner.backoff.ms": 250}
    for _ in range(rounds):
        with contextlib.ExitStack() as stack:
            store = Store(stack)
            node = store.node(stack, **settings)
            site = Site(node.address)
            own = ("cleanup.policy=compact", f"segment.bytes={2 << 20}", f"{backups.RECORDS_KEY}=true")
            site.run("topic", "create", "t", *(f"--config={each}" for each in own))
            producer = Producer(stack, site, "t", lambda: lap, "--key-separator", ":", period_s=1)
            sizes = []
            while producer.blocks < laps:
                sizes.append(sample_sizes(store, node))
            producer.finish()
            backups.wait_for_end(store.root, "t", producer.blocks * keys)
            sizes += [sample_sizes(store, node) for _ in range(100)]  # five intervals, for the last compaction
            ratios = [packs / log for _, packs, log in sizes if log]
            # The newest backup is of the log as it was up to two intervals ago, and must stay until the next one.
            recent_logs = [max(log for then, _, log in sizes if 0 <= now - then <= 2) for now, _, _ in sizes]
            lagging = [packs / log for (_, packs, _), log in zip(sizes, recent_logs, strict=True) if log]
            _, most_packs, most_log = map(max, zip(*sizes, strict=True))
            yield (
                "Moldau",
                {
                    "packs / largest log of the last two intervals, worst": max(lagging),
                    "packs / log, worst": max(ratios),
                    "packs / log, at the end": ratios[-1],
                    "share of the time above 3": statistics.mean(ratio > 3 for ratio in ratios),
                    "largest packs, MB": most_packs / 1e6,
                    "largest log, MB": most_log / 1e6,
                },
            )


if __name__ == "__main__":
    run_rows(__doc__, read, paced, produce, replica, restore, catalogue, backup_requests, backup_rate, backup_size)
