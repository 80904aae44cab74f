#!/usr/bin/env python3
"""Kafka Streams with group.protocol=streams (KIP-1071), and the tools that show and change its group."""

import collections
import json
import pathlib
import tempfile
from typing import ClassVar

import interop

# isort: split
import apache_kafka
import moldau_broker
import processes

COUNTER = "moldau.interop.ExactlyOnceCount"
GROUP = "exactly-once-count"
RECORDS = 5000
WAIT_S = 120
ALL_TASKS = ["0_0", "0_1", "1_0", "1_1"]
STATEFUL_TASKS = ["1_0", "1_1"]


class StreamsProtocol(interop.BrokerTest):
    broker_options: ClassVar = {
        "overrides": {
            "group.streams.min.session.timeout.ms": "6000",
            "group.streams.session.timeout.ms": "6000",
            "group.streams.min.heartbeat.interval.ms": "500",
            "group.streams.heartbeat.interval.ms": "500",
            "transaction.abort.timed.out.transaction.cleanup.interval.ms": "1000",
        },
    }

    def setUp(self):
        scratch = tempfile.TemporaryDirectory(prefix="streams-protocol-")
        self.addCleanup(scratch.cleanup)
        self.scratch = pathlib.Path(scratch.name)

    def moldau(self, *arguments):
        return moldau_broker.run(*arguments, "-b", self.broker.address).stdout

    def group(self, *view):
        return json.loads(self.moldau("group", "describe", GROUP, *view, "-o", "json"))[0]

    def streams_groups(self, *arguments):
        return self.tool(apache_kafka.STREAMS_GROUPS, *arguments).stdout

    def start(self, name):
        command = apache_kafka.java_command(COUNTER, "run", self.broker.address, self.scratch / name, "streams")
        instance = processes.Server(name, command, self.scratch / f"{name}.log")
        self.addCleanup(instance.kill)
        return instance

    def produce(self):
        """Sends the numbers from 0 on."""
        self.tool(apache_kafka.VERIFIABLE_PRODUCER, "--topic", "numbers", "--max-messages", RECORDS)

    def counted(self):
        """Returns the committed counts of each digit in their order."""
        counts = collections.defaultdict(list)
        for line in apache_kafka.java(COUNTER, "read", self.broker.address, "counts").stdout.splitlines():
            digit, count = line.split()
            counts[digit].append(int(count))
        return counts

    def await_members(self, count):
        """Returns the active and the standby tasks of the stable group."""

        def is_stable():
            if GROUP not in self.moldau("group", "list", "--type", "streams"):
                return False
            group = self.group("--state")
            return group["member_count"] == count and group["state"] == ("Stable" if count else "Empty")

        processes.wait_until(is_stable, f"{count} members", WAIT_S)
        members = self.group("--members")["members"]
        roles = ("active_tasks", "standby_tasks")
        return [sorted(task for member in members for task in member[role]) for role in roles]

    def committed(self):
        rows = self.group()["partitions"]
        return sum(row["committed_offset"] or 0 for row in rows if row["topic"] == "numbers")

    def count_through_kills(self):
        instances = [self.start(name) for name in ("one", "two")]
        self.assertEqual(self.await_members(2), [ALL_TASKS, STATEFUL_TASKS])
        self.assertEqual(self.streams_groups("--list").split(), [GROUP])
        members = self.streams_groups("--describe", "--group", GROUP, "--members")
        self.assertEqual(members.count("STANDBY: 1:"), 2, members)

        self.produce()
        processes.wait_until(lambda: self.committed() > 0, "the first transactions", WAIT_S)
        instances[0].kill()
        self.produce()
        self.assertEqual(self.await_members(1), [ALL_TASKS, []])

        self.broker.kill()
        self.broker.start()
        instances[0] = self.start("one")
        self.produce()
        self.assertEqual(self.await_members(2), [ALL_TASKS, STATEFUL_TASKS])
        processes.wait_until(lambda: sum(map(len, self.counted().values())) >= 3 * RECORDS, "all counts", WAIT_S)
        expected = list(range(1, 3 * RECORDS // 10 + 1))
        self.assertEqual(self.counted(), {str(digit): expected for digit in range(10)})
        self.assertRegex(self.streams_groups("--describe", "--group", GROUP), rf"{GROUP} +numbers +1 +0\b")
        for instance in instances:
            instance.kill()

    def administer(self):
        self.await_members(0)
        self.assertEqual(self.committed(), 3 * RECORDS)
        self.moldau("group", "reset-offsets", GROUP, "--topic", "numbers", "--to-offset", "5", "--execute")
        self.assertEqual(self.committed(), 10)
        reset = ("--reset-offsets", "--group", GROUP, "--input-topic", "numbers")
        self.streams_groups(*reset, "--to-earliest", "--execute")
        self.assertEqual(self.committed(), 0)
        self.streams_groups("--delete", "--group", GROUP, "--delete-all-internal-topics")
        self.assertNotIn(GROUP, self.moldau("group", "list") + self.moldau("topic", "list"))

    def test_exactly_once_with_standbys_through_kills_then_reset_and_deletion(self):
        for topic, partitions in (("numbers", 2), ("counts", 1)):
            self.moldau("topic", "create", topic, "--partitions", str(partitions))
        self.tool(apache_kafka.CONFIGS, "--alter", "--group", GROUP, "--add-config", "streams.num.standby.replicas=1")
        self.count_through_kills()
        self.administer()


if __name__ == "__main__":
    interop.main()
