#!/usr/bin/env python3
"""An exactly-once Kafka Streams application passes drills and switches clusters by docs/operating/mirroring.md."""

import collections
import pathlib
import tempfile
import unittest

import interop
from streams_restore_test import APPLICATION, KEYS, PARTITIONS, counted_numbers, read_counts

# isort: split
import apache_kafka
import processes
from cluster import Cluster
from mirrors import ANY_LOOPBACK_PORT, Site

DRILLS, ROUND_TRIPS = 3, 2
RECORDS_A_STEP = 600
NODE = {"log.cleaner.backoff.ms": 500, **ANY_LOOPBACK_PORT}
# A stopped application stays in its group for the session timeout of 45 s.
COMMAND_S = 180


class StreamsDrillTest(unittest.TestCase):
    def setUp(self):
        if interop.target != "moldau":
            self.skipTest("Apache Kafka has no mirrors")
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="streams-drill-")))
        self.a, self.b = (Site(self.enterContext(Cluster(overrides=NODE)).bootstrap) for _ in range(2))
        self.next_number = 0
        self.real_numbers = set()

    def start_application(self, site):
        """Each run has new state, because the other cluster's changelog has gone on meanwhile."""
        state = pathlib.Path(tempfile.mkdtemp(dir=self.directory))
        command = apache_kafka.java_command(APPLICATION, site.bootstrap, state, "exactly_once_v2", KEYS)
        command.insert(1, f"-Djava.io.tmpdir={self.directory}")  # A kill leaves RocksDB's library there.
        server = processes.Server("application", command, state.with_suffix(".log"))
        self.addCleanup(server.kill)
        return server

    def write(self, site):
        numbers = range(self.next_number, self.next_number + RECORDS_A_STEP)
        self.next_number = numbers.stop
        for index in range(PARTITIONS):
            site.write("numbers", numbers[index::PARTITIONS], "--partition", index)
        return set(numbers)

    def wait_until_counted(self, site, numbers, application):
        def find():
            counts = read_counts(site)
            return counted_numbers(counts) >= numbers and counts

        return processes.wait_until(find, "the counts", timeout_s=COMMAND_S, poll_s=1, server=application)

    def work(self, site, application):
        self.real_numbers |= self.write(site)
        counts = self.wait_until_counted(site, self.real_numbers, application)
        self.assertEqual(counted_numbers(counts), self.real_numbers)
        expected = collections.Counter(number % KEYS for number in self.real_numbers)
        self.assertEqual({key: count.total for key, count in counts.items()}, expected)

    def drill(self, application):
        self.b.run("mirror", "failover", "dr", "--execute")
        tried = self.start_application(self.b)
        self.wait_until_counted(self.b, self.write(self.b), tried)
        tried.kill()
        self.work(self.a, application)
        self.b.run("mirror", "attach", "dr", "--execute")

        def restore():
            done = self.b.attempt("mirror", "restore", "dr", "--execute", timeout_s=COMMAND_S)
            if done.returncode != 0:
                self.assertIn("stop its members", done.stderr)
            return done.returncode == 0

        processes.wait_until(restore, "the restore", timeout_s=COMMAND_S, poll_s=5)
        self.b.run("mirror", "verify", "dr", "--records")

    def test_counts_stay_exact(self):
        for topic in ("numbers", "counts"):
            self.a.run("topic", "create", topic, "--partitions", PARTITIONS)
        application = self.start_application(self.a)
        self.work(self.a, application)
        for site, name, source in ((self.b, "dr", self.a), (self.a, "back", self.b)):
            site.run("mirror", "create", name, "--source", source.bootstrap, "--topics", ".*", "--execute")
        self.b.run("mirror", "verify", "dr")
        for _ in range(DRILLS):
            self.drill(application)
        for site, name, former in ((self.b, "dr", self.a), (self.a, "back", self.b)) * ROUND_TRIPS:
            self.real_numbers |= self.write(former)
            application.kill()
            site.run("mirror", "switch", name, "--execute", timeout_s=COMMAND_S)
            application = self.start_application(site)
            self.work(site, application)
        print(f"{len(self.real_numbers)} records are counted once")


if __name__ == "__main__":
    interop.main()
