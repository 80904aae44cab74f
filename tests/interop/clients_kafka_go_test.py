#!/usr/bin/env python3
"""segmentio/kafka-go writes with every codec, and reads in a group, also from a compacted topic."""

import subprocess
import time
import unittest

import interop

# isort: split
import client_packages
import moldau_broker
import processes
from interop import apache_kafka


class KafkaGo(interop.BrokerTest):
    broker_options = {"overrides": {"log.cleaner.backoff.ms": 100, "group.initial.rebalance.delay.ms": 0}}  # noqa: RUF012

    @classmethod
    def setUpClass(cls):
        try:
            cls.command = client_packages.command("kafka-go")
        except apache_kafka.Unavailable as reason:
            raise unittest.SkipTest(str(reason)) from None
        super().setUpClass()

    def ask(self, subcommand, *arguments):
        words = [*self.command, subcommand, self.broker.address, *map(str, arguments)]
        done = subprocess.run(words, capture_output=True, text=True, timeout=processes.DEADLINE_S)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return [line.split()[1] for line in done.stdout.splitlines() if line.startswith("record ")]

    def cli(self, *words, stdin=None):
        return moldau_broker.run(*words, "--bootstrap", self.broker.address, stdin=stdin).stdout

    def test_group_goes_on_where_it_has_committed(self):
        self.cli("topic", "create", "orders", "-p", "3")
        for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
            keys = [f"{codec}-{number}" for number in range(20)]
            self.ask("write", "orders", codec, *keys)
            self.assertCountEqual(self.ask("take", "orders", "readers", len(keys)), keys)

    def test_compacted_topic_of_idempotent_producers_is_read(self):
        self.cli("topic", "create", "prices", "-p", "1", "-c", "cleanup.policy=compact")
        keys = [f"k{number}" for number in range(10)]
        for _ in range(2):
            words = [moldau_broker.binary(), "produce", "prices", "-k", ":", "--bootstrap", self.broker.address]
            with subprocess.Popen(words, stdin=subprocess.PIPE, text=True) as producer:
                for key in keys:
                    print(f"{key}:v", file=producer.stdin, flush=True)
                    time.sleep(0.1)  # a batch for each record
        self.cli("topic", "alter", "prices", "--add", "segment.ms=1", "--add", "min.cleanable.dirty.ratio=0.01")
        self.cli("produce", "prices", "-k", ":", stdin="end:v\n")

        def is_compacted():
            return len(self.cli("consume", "prices", "--from-beginning", "--exit-at-end").splitlines()) == len(keys) + 1

        processes.wait_until(is_compacted, "the compaction")
        self.assertEqual(self.ask("take", "prices", "latest", len(keys) + 1), [*keys, "end"])


if __name__ == "__main__":
    interop.main()
