#!/usr/bin/env python3
"""Share consumers of Java, franz-go and confluent-kafka work off a queue while nodes and members are killed.

Every record is accepted or has a dead letter, and none returns after a confirmed accept. SHARE_KILLS sets the number of
kills, SHARE_SEED their order.
"""

import collections
import json
import os
import random
import unittest

import interop
from interop import apache_kafka, moldau_broker, processes

import client_packages  # isort: skip
import cluster  # isort: skip

TOPIC, GROUP, LETTERS = "jobs", "workers", "dlq.jobs"
PARTITIONS = 6
RECORDS_PER_ROUND = 2000
# A member prints a record some time after its fetch, so a confirmation counts only from then on.
PRINT_DELAY_MS = 1000
SETTINGS = {
    "share.coordinator.state.topic.num.partitions": 5,
    "share.coordinator.snapshot.update.records.per.snapshot": 20,
    "share.coordinator.cold.partition.snapshot.interval.ms": 2000,
    "share.coordinator.state.topic.prune.interval.ms": 1000,
    "group.share.min.heartbeat.interval.ms": 500,
    "group.share.heartbeat.interval.ms": 500,
    "group.share.min.session.timeout.ms": 4000,
    "group.share.session.timeout.ms": 4000,
    "group.share.min.record.lock.duration.ms": 4000,
    "group.share.record.lock.duration.ms": 4000,
}


def worker_commands():
    """Returns the words that start each client's worker."""
    return {
        "java": apache_kafka.java_command("moldau.interop.ShareWorker"),
        "franz-go": client_packages.command("franz-go-share"),
        "confluent-kafka": [
            client_packages.python("librdkafka"),
            client_packages.CLIENTS / "librdkafka/share_worker.py",
        ],
    }


class Queue:
    """The topic, its workers and all that they have reported."""

    def __init__(self, nodes, commands):
        self.nodes, self.commands = nodes, commands
        self.confirmed_by = collections.Counter()
        self.events = {kind: collections.defaultdict(list) for kind in ("got", "accepting", "confirmed")}
        self.count = 0
        self.cli("cluster", "features", "upgrade", "share.version=2")
        nodes.create_topic(TOPIC, PARTITIONS)
        nodes.create_topic(LETTERS, 2)
        self.cli("config", "alter", "--topic", LETTERS, "--add", "errors.deadletterqueue.group.enable=true")
        self.cli(
            "config",
            "alter",
            "--group",
            GROUP,
            "--add",
            "share.auto.offset.reset=earliest",
            "--add",
            f"errors.deadletterqueue.topic.name={LETTERS}",
            "--add",
            "errors.deadletterqueue.copy.record.enable=true",
        )
        self.workers = {client: self.start_worker(client) for client in commands}

    def cli(self, *arguments, **options):
        return moldau_broker.run(*arguments, "--bootstrap", self.nodes.bootstrap, **options).stdout

    def start_worker(self, client):
        command = [*map(str, self.commands[client]), self.nodes.bootstrap, GROUP, TOPIC]
        return processes.Server(
            client, command, self.nodes.directory / f"{client}.log", on_line=lambda line: self.note(client, line)
        )

    def note(self, client, line):
        words = line.split()
        if len(words) == 3 and words[0] in self.events:
            self.events[words[0]][int(words[1])].append(int(words[2]))
            self.confirmed_by[client] += words[0] == "confirmed"

    def add_records(self):
        """Returns when the workers are in the middle of them."""
        numbers = range(self.count, self.count + RECORDS_PER_ROUND)
        self.count = numbers.stop
        self.cli(
            "produce",
            TOPIC,
            "--key-separator",
            ":",
            "--batch-size",
            "300B",
            stdin="".join(f"{number}:{number}\n" for number in numbers),
        )
        processes.wait_until(
            lambda: self.check() or sum(number in self.events["got"] for number in numbers) > 200,
            "workers at the new records",
            timeout_s=90,
            poll_s=0.01,
        )

    def check(self):
        self.nodes.check()
        for worker in self.workers.values():
            if worker.process.poll() is not None:
                raise RuntimeError(f"{worker.name} has ended:\n{worker.tail()}")

    def is_drained(self):
        self.check()
        rows = json.loads(self.cli("group", "describe", GROUP, "--output", "json"))[0]["partitions"]
        return len({row["partition"] for row in rows}) == PARTITIONS and all(row["lag"] == 0 for row in rows)

    def close(self):
        for worker in self.workers.values():
            worker.kill()


class ShareCluster(unittest.TestCase):
    def work_under_kills(self, target, kills):
        chosen = random.Random(int(os.environ.get("SHARE_SEED", "1")))
        try:
            commands = worker_commands()
        except apache_kafka.Unavailable as missing:
            self.skipTest(str(missing))
        with cluster.Cluster(3, target, SETTINGS) as nodes:
            queue = Queue(nodes, commands)
            self.addCleanup(queue.close)
            for kill in range(kills):
                queue.add_records()
                if kill % 5 == 4:
                    client = chosen.choice(list(commands))
                    queue.workers[client].kill()
                    queue.workers[client] = queue.start_worker(client)
                    continue
                node = chosen.choice([each for each in nodes.nodes if isinstance(each.program, cluster.MoldauProgram)])
                node.kill()
                for index in range(PARTITIONS):  # a new producer must not meet a change of leader with its first batches
                    nodes.wait_for_leader(TOPIC, index)
                queue.add_records()
                node.start()
                nodes.wait_until_complete()
                nodes.wait_until_in_sync()
            processes.wait_until(queue.is_drained, "lag 0", timeout_s=120, poll_s=0.5)
            queue.close()
            letters = queue.cli("consume", LETTERS, "--from-beginning", "--exit-at-end")
            self.check_outcome(queue, {int(number) for number in letters.split()})

    def check_outcome(self, queue, letters):
        got, accepting, confirmed = queue.events.values()
        numbers = set(range(queue.count))
        self.assertEqual(numbers - set(accepting) - letters, set(), "neither accepted nor in the dead-letter topic")
        self.assertEqual({number for number in numbers if number % 100 in (7, 9)} - letters, set(), "without a letter")
        returned = {number for number, times in confirmed.items() if max(got[number]) > min(times) + PRINT_DELAY_MS}
        self.assertEqual(returned, set(), "delivered after a confirmed accept")
        self.assertGreater(len(confirmed), 0.8 * queue.count)
        self.assertTrue(all(queue.confirmed_by[client] > 0 for client in queue.commands), queue.confirmed_by)
        print(
            f"{queue.count} records, {sum(map(len, got.values()))} deliveries, confirmed: {dict(queue.confirmed_by)}, "
            f"{len(letters)} with dead letters, {len(letters & set(confirmed))} of them confirmed too"
        )

    def test_no_record_is_lost_under_kills(self):
        self.work_under_kills(interop.target, int(os.environ.get("SHARE_KILLS", "10")))

    def test_apache_kafka_takes_part_as_leader_and_coordinator(self):
        self.work_under_kills("mixed", 3)


if __name__ == "__main__":
    interop.main()
