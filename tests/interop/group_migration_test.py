#!/usr/bin/env python3
"""A share group and a streams group work while three nodes move from Apache Kafka to Moldau and back.

While all nodes are Moldau's, one of them and an instance of Kafka Streams are killed.
"""

import collections
import json
import unittest

import interop
from interop import apache_kafka, moldau_broker, processes

import cluster  # isort: skip
import share_queue  # isort: skip

COUNTER, APPLICATION = "moldau.interop.ExactlyOnceCount", "exactly-once-count"
NUMBERS_PER_ROUND = 1000
WAIT_S = 240
# Sessions outlast a change of coordinator, so that a member which joins again shows a fault.
SETTINGS = share_queue.SETTINGS | {
    "group.streams.min.session.timeout.ms": 15000,
    "group.streams.session.timeout.ms": 15000,
    "group.streams.min.heartbeat.interval.ms": 500,
    "group.streams.heartbeat.interval.ms": 500,
    "group.streams.num.standby.replicas": 1,
}


class Counting:
    """Two instances of a Kafka Streams application that counts numbers by their last digit, exactly once."""

    def __init__(self, nodes):
        self.nodes = nodes
        self.count = 0
        nodes.create_topic("numbers", 2)
        nodes.create_topic("counts", 1)
        self.instances = {}
        for name in ("one", "two"):
            self.start(name)

    def cli(self, *arguments, **options):
        return moldau_broker.run(*arguments, "--bootstrap", self.nodes.bootstrap, **options).stdout

    def start(self, name):
        place = self.nodes.directory / name
        command = apache_kafka.java_command(COUNTER, "run", self.nodes.bootstrap, place, "streams")
        self.instances[name] = processes.Server(name, command, place.with_suffix(".log"))

    def members(self):
        """Returns the ids of the members once both work, and both stateful tasks have a standby."""

        def find():
            described = self.cli("group", "describe", APPLICATION, "--members", "-o", "json", check=False)
            members = json.loads(described or "[]")[0]["members"] if "members" in described else []
            standbys = sum(len(each["standby_tasks"]) for each in members)
            return len(members) == standbys == 2 and all(each["active_tasks"] for each in members) and members

        return {each["member"] for each in processes.wait_until(find, "two members", WAIT_S, poll_s=0.5)}

    def add_numbers(self):
        self.cli("produce", "numbers", stdin="".join(f"{number}\n" for number in range(NUMBERS_PER_ROUND)))
        self.count += NUMBERS_PER_ROUND

    def counted(self):
        """Waits for all counts, and returns those of each digit in their order."""

        def read():
            options = ("--from-beginning", "--exit-at-end", "--read-committed", "--format", "%k %v\\n")
            lines = self.cli("consume", "counts", *options).splitlines()
            return len(lines) >= self.count and lines

        counts = collections.defaultdict(list)
        for line in processes.wait_until(read, f"{self.count} counts", WAIT_S, poll_s=0.5):
            counts[int(line.split()[0])].append(int(line.split()[1]))
        return counts

    def close(self):
        for instance in self.instances.values():
            instance.kill()


class GroupMigration(unittest.TestCase):
    def restart(self, node, end, program):
        self.counting.add_numbers()
        self.queue.add_records()
        end()
        node.program = program
        node.start()
        self.nodes.wait_until_complete()
        self.nodes.wait_until_in_sync(timeout_s=WAIT_S)
        expected = list(range(1, self.counting.count // 10 + 1))
        self.assertEqual(self.counting.counted(), dict.fromkeys(range(10), expected))
        self.queue.wait_until_drained()
        print(f"node {node.id} runs {type(program).__name__}", flush=True)

    def swap_all(self, program):
        members = self.counting.members()
        for node in reversed(self.nodes.nodes):
            self.restart(node, node.stop, program)
        self.assertEqual(self.counting.members(), members)

    def test_both_groups_go_on_both_ways(self):
        commands = share_queue.worker_commands_or_skip(self)
        kafka, moldau = cluster.KafkaProgram(), cluster.MoldauProgram()
        with cluster.Cluster(program=kafka, overrides=SETTINGS) as self.nodes:
            self.counting = Counting(self.nodes)
            self.addCleanup(self.counting.close)
            self.queue = share_queue.Queue(self.nodes, commands)
            self.addCleanup(self.queue.close)
            self.swap_all(moldau)

            def kill_node_and_instance():
                self.nodes.node(1).kill()
                self.counting.instances["one"].kill()
                self.counting.start("one")

            self.restart(self.nodes.node(1), kill_node_and_instance, moldau)
            self.swap_all(kafka)
            self.queue.check_outcome(self)


if __name__ == "__main__":
    interop.main()
