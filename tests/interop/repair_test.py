#!/usr/bin/env python3
"""`storage repair` is killed at each of its steps. Both brokers open the directory, and a second run completes it."""

import shutil
import subprocess
import unittest

import interop
from interop import apache_kafka

# isort: split
import moldau_broker
import repairs
from mirrors import Site

PARTITIONS = 120


class KilledRepairTest(unittest.TestCase):
    def setUp(self):
        if interop.target != "moldau" or not shutil.which("strace"):
            self.skipTest("it needs Moldau and strace")
        self.node = self.enterContext(moldau_broker.MoldauBroker(features=apache_kafka.FEATURES))
        self.site = Site(self.node.address)
        self.properties = repairs.write_properties(self.node.directory / "node.properties", self.node.configuration())

    def read(self):
        """Returns the values by partition and offset."""
        lines = self.site.read("t", "-f", "%p:%o:%s\n", "-X", "check.crcs=true")
        return {
            (int(partition), int(offset)): value for partition, offset, value in (each.split(":") for each in lines)
        }

    def interrupt_repairs(self):
        """Repairs partition 0, and interrupts the repair of each further one at another step. Returns the plan."""
        self.site.run("topic", "create", "t", "-p", PARTITIONS, "--config", repairs.SMALL_SEGMENTS)
        for partition in range(PARTITIONS):
            self.site.write("t", repairs.VALUES, "--batch-size", 500, "--partition", partition)
        self.node.stop()
        for partition in range(PARTITIONS):
            repairs.damage_first_middle_and_last(self.node.data / f"t-{partition}")
        plan = repairs.repair(self.properties).stdout
        steps = repairs.repair_and_list_steps(self.properties, "t-0")
        self.assertLess(len(steps), PARTITIONS)
        kills = sum(repairs.kill_repair_at(self.properties, f"t-{index}", step) for index, step in enumerate(steps, 1))
        print(f"{kills} kills in {len(steps)} steps")
        self.assertGreater(kills, max(len(steps) * 0.9, 30))
        return plan

    def test_only_the_named_offsets_are_missing(self):
        plan = self.interrupt_repairs()
        expected = {
            (partition, offset): value
            for partition in range(PARTITIONS)
            for lost in [repairs.lost_offsets(plan, f"t-{partition}")]
            for offset, value in enumerate(repairs.VALUES)
            if offset not in lost
        }
        interrupted = self.node.directory / "interrupted"
        subprocess.run(["cp", "-a", self.node.data, interrupted], check=True)
        kafka = apache_kafka.KafkaBroker(self.node.directory, (self.node.port, self.node.controller_port))
        self.addCleanup(kafka.close)
        for name, broker in (("Moldau", self.node), ("Apache Kafka", kafka)):
            for starts_between in (False, True):
                with self.subTest(name, starts_between=starts_between):
                    shutil.rmtree(self.node.data)
                    subprocess.run(["cp", "-a", interrupted, self.node.data], check=True)
                    if starts_between:
                        broker.start()
                        first = self.site.read("t", "-p", "0")
                        broker.server.stop()  # With damaged partitions, the stop may be unclean.
                        self.assertEqual(first, [value for (index, _), value in expected.items() if index == 0])
                    done = repairs.repair(self.properties, "--execute")
                    self.assertEqual(done.returncode, 0, done.stderr)
                    broker.start()
                    found = self.read()
                    broker.stop()
                    self.assertEqual(sorted(found.items() ^ expected.items())[:10], [])


if __name__ == "__main__":
    interop.main()
