#!/usr/bin/env python3
"""A Kafka Streams application goes on after its cluster was restored from SeaweedFS by docs/operating/backup.md."""

import collections
import json
import pathlib
import random
import shutil
import tempfile
import time
import unittest

import interop

# isort: split
import apache_kafka
import backups
import containers
import processes
import s3_servers
import soak
import tiers
from cluster import Cluster
from mirrors import Site
from object_stores import s3_settings

APPLICATION = "moldau.interop.TracedCount"
REPARTITION, CHANGELOG = "traced-counts-repartition", "traced-counts-changelog"
PARTITIONS, KEYS, RECORDS_A_SECOND = 3, 50, 500
INTERVAL_S = 4
NODE = {
    "remote.log.storage.system.enable": "true",
    "remote.log.manager.task.interval.ms": 500,
    "rlmm.config.remote.log.metadata.topic.num.partitions": 3,
    "rsm.config.key.prefix": "production/",
    "log.cleaner.backoff.ms": 500,
    "moldau.remote.backup.interval.ms": INTERVAL_S * 1000,
    backups.RECORDS_KEY: "true",
}

Acknowledgement = collections.namedtuple("Acknowledgement", "time_s partition offset number")
Count = collections.namedtuple("Count", "total numbers")


def read_numbers(site):
    """Returns the input by partition and offset."""
    rows = (map(int, line.split(":")) for line in site.read("numbers", "-f", "%p:%o:%s\n"))
    return {(partition, offset): number for partition, offset, number in rows}


def read_counts(site):
    """Returns the last committed count of each key."""
    counts = {}
    for key, state in dict(line.split(":") for line in site.read("counts", "-f", "%k:%s\n")).items():
        total, bits = state.split(",")
        bits = reversed(f"{int(bits, 16):b}")
        counts[int(key)] = Count(int(total), {at * KEYS + int(key) for at, bit in enumerate(bits) if bit == "1"})
    return counts


def counted_numbers(counts):
    return set().union(*(each.numbers for each in counts.values()))


class StreamsRestoreTest(unittest.TestCase):
    def setUp(self):
        if interop.target != "moldau":
            self.skipTest("Apache Kafka has no backup")
        try:
            containers.conda_programs("seaweedfs")
            s3_servers.rclone_program()
        except apache_kafka.Unavailable as reason:
            self.skipTest(str(reason))
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="streams-restore-")))
        self.state = self.directory / "state"
        url = self.enterContext(s3_servers.seaweedfs(self.directory))
        s3_servers.create_bucket(url, self.directory)
        self.settings = NODE | s3_settings(url)
        self.acknowledged = []

    def start(self, name, main_class, *arguments, **options):
        command = apache_kafka.java_command(main_class, *arguments)
        command.insert(1, f"-Djava.io.tmpdir={self.directory}")  # A kill leaves RocksDB's library there.
        server = processes.Server(name, command, self.directory / f"{name}.log", **options)
        self.addCleanup(server.kill)
        return server

    def start_application(self, cluster, guarantee):
        return self.start("application", APPLICATION, cluster.bootstrap, self.state, guarantee, KEYS)

    def start_producer(self, cluster):
        def take_line(line):
            if line.endswith("}") and '"producer_send_success"' in line:
                event = json.loads(line)
                place = (event["partition"], event["offset"])
                self.acknowledged.append(Acknowledgement(event["timestamp"] / 1000, *place, int(event["value"])))

        arguments = ("--bootstrap-server", cluster.bootstrap, "--topic", "numbers", "--acks", -1)
        arguments += ("--throughput", RECORDS_A_SECOND, "--repeating-keys", 97)
        return self.start("producer", apache_kafka.VERIFIABLE_PRODUCER, *arguments, on_line=take_line)

    def wait_until_all_have_deleted(self, cluster, application):
        """Waits until the input has released segments, and the application's topics were purged and compacted."""
        site = Site(cluster.bootstrap)

        def is_purged():
            rows = site.json("topic", "offsets")
            return sum(each["topic"] == REPARTITION and each["log_start_offset"] > 0 for each in rows) == PARTITIONS

        def is_compacted():
            return site.read(CHANGELOG, "-p", "0", "-c", "1", "-f", "%o\n") not in ([], ["0"])

        def is_released():
            return all(tiers.segment_bases(node.data / "numbers-0")[0] > 0 for node in cluster.nodes)

        for condition in (is_purged, is_compacted, is_released):
            processes.wait_until(condition, condition.__name__, poll_s=0.5, server=application)

    def run_and_lose_cluster(self, guarantee):
        """Returns the time of the kill. The nodes' directories are gone afterwards."""
        with Cluster(overrides=self.settings) as cluster:
            site = Site(cluster.bootstrap)
            # A segment fills in more than two intervals, so the remote segments alone do not pass.
            tiers.create(site, "numbers", "--partitions", PARTITIONS, internal_segment_bytes=80_000)
            site.run("topic", "create", "counts", "--partitions", PARTITIONS)
            producer, application = self.start_producer(cluster), self.start_application(cluster, guarantee)
            self.wait_until_all_have_deleted(cluster, application)
            seed = soak.choose_seed()
            print(f"seed {seed}", flush=True)
            # The kill comes at any point of a backup's interval.
            until_s = time.time() + INTERVAL_S * random.Random(seed).uniform(4, 5)
            processes.wait_until(lambda: self.acknowledged[-1].time_s > until_s, "more records", server=producer)
            self.assertIsNone(application.process.poll(), application.tail())
            cluster.check()
            killed_at_s = time.time()
            for node in cluster.nodes:
                node.server.process.kill()
            producer.kill()
            application.kill()
        return killed_at_s

    def check_records(self, restored, killed_at_s):
        lost = [each for each in self.acknowledged if restored.get((each.partition, each.offset)) != each.number]
        age_s = killed_at_s - min((each.time_s for each in lost), default=killed_at_s)
        print(f"{len(restored)} records are restored and {len(lost)} lost, the oldest {age_s:.1f} s before the kill")
        self.assertLess(age_s, 2 * INTERVAL_S, lost[:5])
        self.assertEqual([each for each in lost if (each.partition, each.offset) in restored], [], "other records")

    def count_to_the_end(self, cluster, guarantee):
        """Sends a new number of each key through each partition. All earlier ones are counted before those."""
        site = Site(cluster.bootstrap)
        first = self.acknowledged[-1].number + 100 * RECORDS_A_SECOND  # beyond those that were in flight
        new = range(first, first + PARTITIONS * KEYS)
        for index in range(PARTITIONS):
            site.write("numbers", new[index * KEYS : (index + 1) * KEYS], "--partition", index)
        application = self.start_application(cluster, guarantee)

        def find():
            counts = read_counts(site)
            return counted_numbers(counts).issuperset(new) and counts

        return processes.wait_until(find, "the counts of the new records", poll_s=1, server=application)

    def check_counts(self, counts, numbers):
        counted = counted_numbers(counts)
        self.assertEqual(sorted(numbers - counted), [], "records that the counts miss")
        for key, expected in collections.Counter(number % KEYS for number in numbers).items():
            self.assertGreaterEqual(counts[key].total, expected, f"key {key}")
        twice = sum(each.total for each in counts.values()) - len(counted)
        print(f"{twice} records were counted twice, and {len(counted - numbers)} lost ones once")

    def lose_and_restore(self, guarantee):
        killed_at_s = self.run_and_lose_cluster(guarantee)
        with Cluster(overrides=self.settings) as cluster:
            site = Site(cluster.bootstrap)
            restore = ("remote", "restore", "--config", cluster.node(1).properties)
            print(site.run(*restore))
            site.run(*restore, "--execute")
            shutil.rmtree(self.state)
            self.check_records(read_numbers(site), killed_at_s)
            counts = self.count_to_the_end(cluster, guarantee)
            self.check_counts(counts, set(read_numbers(site).values()))

    def test_exactly_once(self):
        self.lose_and_restore("exactly_once_v2")

    def test_at_least_once(self):
        self.lose_and_restore("at_least_once")


if __name__ == "__main__":
    interop.main()
