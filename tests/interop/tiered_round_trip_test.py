#!/usr/bin/env python3
"""A tiered Apache Kafka with Aiven's plugin becomes Moldau and Kafka again. Each reads what the other has uploaded."""

import pathlib
import subprocess
import tempfile
import time
import unittest

import interop

# isort: split
import apache_kafka
import moldau_broker
import processes
import tiers
import wire
from mirrors import Site
from object_stores import directory_settings, remote
from tiered_kafka import TieredKafka

PARTITIONS = 3


class RoundTripTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = self.directory / "store"
        self.root.mkdir()
        self.store = directory_settings(self.root) | {"rsm.config.key.prefix": "one/"}
        try:
            self.kafka = self.enterContext(TieredKafka(overrides=self.store))
        except apache_kafka.Unavailable as reason:
            self.skipTest(str(reason))
        self.site = Site(self.kafka.address)
        self.written, self.starts = [], []

    def write(self):
        """Writes an aborted record and a committed transaction, and waits until their segments are only remote."""
        for partition in range(PARTITIONS):
            words = ("produce", "t", "-b", self.kafka.address, "-p", str(partition), "--transactional", "w")
            with subprocess.Popen([moldau_broker.binary(), *words], stdin=subprocess.PIPE, text=True) as writer:
                writer.stdin.write(f"aborted{len(self.written)}\n")
                writer.stdin.flush()
                last = ("-p", str(partition), "-o", "-1", "-X", "isolation.level=read_uncommitted")
                processes.wait_until(
                    lambda f=last: "aborted" in "".join(self.site.read("t", *f)), "the open transaction"
                )
                writer.kill()
            values = tiers.values(len(self.written), len(self.written) + 2500, width=1000)
            self.site.write("t", values[:1], "-p", partition, "--transactional", "w")
            self.starts.append((partition, time.time_ns() // 1_000_000, values[1]))
            self.site.write("t", values[1:], "-p", partition, "--transactional", "w", "--batch-size", "64KiB")
            self.written += values
        tiers.wait_until_released(*self.kafka.data.glob("t-*"))

    def check(self):
        # Apache Kafka fails reads until it has loaded its catalogue.
        processes.wait_until(
            lambda: self.site.attempt("consume", "t", "--offset", 0, "-n", 1).returncode == 0, "a read"
        )
        self.assertEqual(sorted(self.site.read("t", "-o", "0", "-X", "auto.offset.reset=error")), self.written)
        with wire.Connection(self.kafka.port) as connection:
            for partition, since, value in self.starts:
                offset = connection.offset_of_time("t", partition, since)[1]
                self.assertEqual(self.site.read("t", "-p", str(partition), "-o", str(offset), "-c", "1"), [value])
        done = remote(self.directory, self.store, "orphans", "-b", self.kafka.address)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_each_reads_and_deletes_the_copies_of_the_other(self):
        settings = ("remote.storage.enable=true", "segment.bytes=1048576", "local.retention.bytes=0")
        self.site.run("topic", "create", "t", "-p", PARTITIONS, *(f"--config={each}" for each in settings))
        self.write()
        self.assertIn("moldau remote check", self.site.attempt("migrate", "check").stdout)
        self.kafka.stop()

        command = [moldau_broker.binary(), "broker", "--config", str(self.kafka.properties)]
        command += [f"--override=moldau.{each}.listener=" for each in ("http", "registry", "console")]
        moldau = processes.Server("moldau", command, self.directory / "moldau.log")
        self.addCleanup(moldau.kill)
        moldau.wait_for_line(moldau_broker.START_LINE)
        self.check()
        self.write()
        self.check()
        self.assertEqual(moldau.stop(), 0)

        self.kafka.start()
        self.check()
        self.write()
        self.check()
        self.site.run("config", "alter", "--topic", "t", "--add", "retention.ms=1", "--add", "local.retention.ms=1")
        processes.wait_until(lambda: not list(self.root.glob("one/t-*/*/*")), "the deletion of all copies")


if __name__ == "__main__":
    interop.main(apache_kafka.INTEROP / "tiered")
