#!/usr/bin/env python3
"""`group redrive` sends each dead letter once, whatever interrupts it."""

import json
import random
import re
import struct
import subprocess
import threading
import unittest

import integration
from integration import processes

# isort: split
import moldau_broker
from cutting_proxy import PRODUCE, CuttingProxy
from mirrors import Site

TARGETS = (("earlier", 0), ("held-topic", 0), ("held-topic", 1))
LETTERS = 900
SETTINGS = {
    "offsets.topic.num.partitions": 1,
    "group.initial.rebalance.delay.ms": 0,
    "log.cleaner.backoff.ms": 20,
    "log.cleaner.min.cleanable.ratio": 0,
    "replica.high.watermark.checkpoint.interval.ms": 100,  # A segment is compacted once it is checkpointed.
}


class HoldingProxy(CuttingProxy):
    """Passes `allowed` Produces for held-topic on, and holds the next one until `released` is set."""

    def __init__(self, port, broker_port):
        self.allowed = None
        self.is_holding, self.released = threading.Event(), threading.Event()
        super().__init__(port, broker_port, seed=1)
        self.is_cutting = False

    def _on_request(self, pair, frame):
        if struct.unpack_from(">h", frame, 4)[0] == PRODUCE and b"held-topic" in frame and self.allowed is not None:
            self.allowed -= 1
            if self.allowed < 0:
                self.allowed = None
                self.is_holding.set()
                self.released.wait(processes.DEADLINE_S)
        super()._on_request(pair, frame)


class RedriveTest(unittest.TestCase):
    def setUp(self):
        (port,) = processes.free_ports(1)
        advertised = {"advertised.listeners": f"PLAINTEXT://127.0.0.1:{port}"}
        self.node = self.enterContext(integration.broker(**SETTINGS | advertised))
        self.proxy = HoldingProxy(port, self.node.port)
        self.addCleanup(self.proxy.close)
        self.addCleanup(self.proxy.released.set)
        self.site = Site(self.node.address)
        for topic, partitions in (("earlier", 1), ("held-topic", 2), ("dlq.jobs", 1)):
            self.site.run("topic", "create", topic, "--partitions", partitions)
        # Equal values show that a run does not take another producer's records, or its own earlier ones, for sent.
        self.values = [random.Random(number % 700).randbytes(250).hex() for number in range(LETTERS)]
        for offset in range(LETTERS // 100):
            for topic, partition in TARGETS:
                self.add_letters(topic, partition, offset * 100)
        self.command = ("group", "redrive", "g", "--from", "dlq.jobs")

    def add_letters(self, topic, partition, first):
        def letter(offset):
            source = {"topic": topic, "partition": partition, "offset": 10_000 + offset, "group": "g"}
            headers = [{"key": f"__dlq.errors.{key}", "value": str(text)} for key, text in source.items()]
            return json.dumps({"key": self.values[offset][:8], "value": self.values[offset], "headers": headers})

        self.site.write("dlq.jobs", map(letter, range(first, first + 100)), "--json")

    def write_values(self, replaced, values):
        """Gives each value the key of a letter in `replaced`."""
        lines = (f"{old[:8]}:{new}" for old, new in zip(replaced, values, strict=True))
        self.site.write("held-topic", lines, "-p", 0, "--key-separator", ":")

    def start_run(self):
        command = [moldau_broker.binary(), *self.command, "--execute", "-b", self.node.address]
        run = self.enterContext(subprocess.Popen(command, stdout=subprocess.DEVNULL))
        self.addCleanup(run.kill)
        return run

    def start_held_run(self, produces):
        self.proxy.is_holding.clear()
        self.proxy.allowed = produces
        run = self.start_run()
        self.assertTrue(self.proxy.is_holding.wait(processes.DEADLINE_S))
        return run

    def read(self, topic, partition):
        return self.site.read(topic, "-p", str(partition))

    def check_each_was_sent_once(self, foreign=()):
        for target in TARGETS:
            expected = [*self.values, *(foreign if target == TARGETS[1] else ())]
            found = self.read(*target)
            self.assertEqual(len(found), len(expected), target)
            self.assertTrue(sorted(found) == sorted(expected), target)
        self.assertEqual(self.site.json(*self.command), [])

    def test_runs_after_kills_send_the_rest(self):
        # A partition takes several batches of the first megabyte of letters, so both runs end within the second one.
        self.start_held_run(1).kill()
        self.assertTrue(0 < len(self.read(*TARGETS[1])) < len(self.read(*TARGETS[0])))
        self.write_values(self.values, self.values)
        sent = sum(len(self.read(*target)) for target in TARGETS) - LETTERS
        self.assertEqual(sum(row["records"] for row in self.site.json(*self.command)), len(TARGETS) * LETTERS - sent)
        self.start_held_run(1).kill()
        self.site.run(*self.command, "--execute")
        self.check_each_was_sent_once(foreign=self.values)

    def test_producer_id_is_not_carried_into_another_topic_of_that_name(self):
        def producers():
            words = ("txn", "describe-producers", "--topic", "held-topic", "--partition", 0)
            return {each["producer_id"] for each in self.site.json(*words)}

        self.start_held_run(1).kill()
        former = producers()
        self.site.run("topic", "delete", "held-topic")
        self.site.run("topic", "create", "held-topic", "--partitions", 2)
        self.start_held_run(1).kill()
        self.site.run(*self.command, "--execute")
        self.assertEqual((len(former), former & producers()), (1, set()))
        self.check_each_was_sent_once()

    def test_run_stops_if_the_records_of_an_interrupted_one_are_deleted(self):
        self.start_held_run(1).kill()
        self.site.run("topic", "trim", "held-topic", "--all", "--execute")
        advice = re.search(r"'moldau (.*)' with (--to-offset \d+)", self.site.rejects(*self.command, "--execute"))
        self.assertEqual(self.read(*TARGETS[1]), [])
        self.site.run(*advice[1].split(), *advice[2].split())
        self.site.run(*self.command, "--execute")
        self.assertEqual(len(self.read(*TARGETS[1])), LETTERS)

    def check_run_stops_after_compaction(self, count):
        """Replaces the first `count` records of an interrupted run."""
        self.start_held_run(1).kill()
        replaced = self.read(*TARGETS[1])[:count]
        self.site.run("topic", "alter", "held-topic", "--add", "cleanup.policy=compact,segment.ms=1")
        self.write_values(replaced, ["newer"] * len(replaced))

        def is_compacted():
            self.write_values(["closes the segment"], ["filler"])
            return replaced[0] not in self.read(*TARGETS[1])

        processes.wait_until(is_compacted, "the compaction")
        self.assertIn("may have sent the letters", self.site.rejects(*self.command, "--execute"))
        self.assertNotIn(replaced[0], self.read(*TARGETS[1]))

    def test_run_stops_if_compaction_has_removed_a_record_of_an_interrupted_one(self):
        self.check_run_stops_after_compaction(1)

    def test_run_stops_if_compaction_has_removed_all_records_of_an_interrupted_one(self):
        self.check_run_stops_after_compaction(LETTERS)

    def test_lost_responses_repeat_nothing(self):
        self.proxy.is_cutting = True
        self.site.run(*self.command, "--execute")
        self.assertGreater(self.proxy.cuts, 0)
        self.check_each_was_sent_once()

    def test_two_runs_at_once_repeat_nothing(self):
        first = self.start_held_run(2)
        second = self.start_run()

        def has_met_the_first():
            return second.poll() is not None or "PreparingRebalance" in self.site.run("group", "list")

        processes.wait_until(has_met_the_first, "the second run")
        self.proxy.released.set()
        self.assertIn(0, [run.wait(processes.DEADLINE_S) for run in (first, second)])
        self.check_each_was_sent_once()


if __name__ == "__main__":
    unittest.main()
