"""A queue on a cluster, worked off by share consumers of Java, franz-go and confluent-kafka."""

import collections
import json
import re

from interop import apache_kafka, moldau_broker, processes

import client_packages  # isort: skip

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


def worker_commands_or_skip(test):
    try:
        return worker_commands()
    except apache_kafka.Unavailable as missing:
        return test.skipTest(str(missing))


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

    def wait_until_drained(self):
        processes.wait_until(self.is_drained, "lag 0", timeout_s=180, poll_s=0.5)

    def read_letters(self):
        """Returns their numbers. A letter of Apache Kafka has no value if the leader changes while it is written."""

        def read(topic, line):
            return self.cli("consume", topic, "--from-beginning", "--exit-at-end", "--format", line + "\\n")

        numbers = dict(line.split() for line in read(TOPIC, "%p:%o %v").splitlines())
        places = re.findall(r"errors.partition=(\d+).*errors.offset=(\d+)", read(LETTERS, "%h"))
        return {int(numbers[":".join(place)]) for place in places}

    def check_outcome(self, test):
        """Ends the workers. Every record is accepted or has a dead letter, and none came after a confirmed accept."""
        self.wait_until_drained()
        self.close()
        letters = self.read_letters()
        got, accepting, confirmed = self.events.values()
        numbers = set(range(self.count))
        test.assertEqual(numbers - set(accepting) - letters, set(), "neither accepted nor in the dead-letter topic")
        test.assertEqual({number for number in numbers if number % 100 in (7, 9)} - letters, set(), "without a letter")
        returned = {number for number, times in confirmed.items() if max(got[number]) > min(times) + PRINT_DELAY_MS}
        test.assertEqual(returned, set(), "delivered after a confirmed accept")
        test.assertGreater(len(confirmed), 0.8 * self.count)
        test.assertTrue(all(self.confirmed_by[client] > 0 for client in self.commands), self.confirmed_by)
        print(
            f"{self.count} records, {sum(map(len, got.values()))} deliveries, confirmed: {dict(self.confirmed_by)}, "
            f"{len(letters)} with dead letters, {len(letters & set(confirmed))} of them confirmed too"
        )

    def close(self):
        for worker in self.workers.values():
            worker.kill()
