#!/usr/bin/env python3
"""Apache Kafka's own tools for share groups against one broker, and both brokers on each other's directory."""

import json
import unittest

import interop
from interop import apache_kafka, moldau_broker, tool

ONE_NODE = {
    "offsets.topic.replication.factor": 1,
    "offsets.topic.num.partitions": 3,
    "share.coordinator.state.topic.replication.factor": 1,
    "share.coordinator.state.topic.min.isr": 1,
    "share.coordinator.state.topic.num.partitions": 7,
}


def cli(broker, *arguments, **options):
    return moldau_broker.run(*arguments, "--bootstrap", broker.address, **options).stdout


def fill(broker, topic, numbers):
    cli(broker, "produce", topic, stdin="".join(f"{number}\n" for number in numbers))


def prepare(broker, name, count, *settings):
    """Creates a topic with the numbers below `count`, and sets the group of that name to read it from the start."""
    cli(broker, "topic", "create", name, "--partitions", "1")
    fill(broker, name, range(count))
    cli(broker, "config", "alter", "--group", name, "--add", ",".join(("share.auto.offset.reset=earliest", *settings)))


def work(broker, name, count, *more):
    """Returns the numbers that kafka-console-share-consumer prints."""
    done = tool(
        broker,
        apache_kafka.CONSOLE_SHARE_CONSUMER,
        "--topic",
        name,
        "--group",
        name,
        "--max-messages",
        count,
        "--timeout-ms",
        30000,
        *more,
    )
    return [int(line) for line in done.stdout.split()]


def started(test, broker):
    test.addCleanup(broker.close)
    return broker.start()


class ShareGroups(unittest.TestCase):
    def test_console_consumer_resumes_after_a_kill_and_the_tool_resets_it(self):
        broker = started(self, interop.new_broker(overrides=ONE_NODE))
        prepare(broker, "jobs", 100)
        self.assertEqual(work(broker, "jobs", 40), list(range(40)))
        broker.kill()
        broker.start()

        def groups(*arguments):
            return tool(broker, apache_kafka.SHARE_GROUPS, *arguments).stdout

        self.assertRegex(groups("--describe", "--group", "jobs", "--offsets"), r"jobs +jobs +0 +40 +60")
        self.assertEqual(work(broker, "jobs", 60), list(range(40, 100)))
        groups("--reset-offsets", "--group", "jobs", "--topic", "jobs", "--to-earliest", "--execute")
        self.assertEqual(work(broker, "jobs", 3), [0, 1, 2])
        self.assertRegex(tool(broker, "org.apache.kafka.tools.GroupsCommand", "--list").stdout, r"jobs +Share +share")
        self.assertIn("successful", groups("--delete", "--group", "jobs"))
        self.assertEqual(groups("--list").split(), [])

        cli(broker, "config", "alter", "--group", "perf", "--add", "share.auto.offset.reset=earliest")
        performance = "org.apache.kafka.tools.ShareConsumerPerformance"
        measured = tool(broker, performance, "--topic", "jobs", "--group", "perf", "--num-records", 100).stdout
        self.assertRegex(measured, r", 100, ")
        broker.stop()

    def test_both_brokers_continue_one_directory_and_write_the_same_dead_letters(self):
        kafka = started(self, apache_kafka.KafkaBroker(overrides=ONE_NODE))
        cli(
            kafka,
            "topic",
            "create",
            "dlq.jobs",
            "--partitions",
            "1",
            "--config",
            "errors.deadletterqueue.group.enable=true",
        )
        prepare(
            kafka,
            "jobs",
            50,
            "errors.deadletterqueue.topic.name=dlq.jobs",
            "errors.deadletterqueue.copy.record.enable=true",
        )

        def next_letter(broker, offset):
            return json.loads(cli(broker, "consume", "dlq.jobs", "--offset", str(offset), "--max-count", "1", "--json"))

        self.assertEqual(work(kafka, "jobs", 1, "--reject"), [0])
        kafkas = next_letter(kafka, 0)
        self.assertEqual(work(kafka, "jobs", 9), list(range(1, 10)))
        fill(kafka, "jobs", range(50, 60))
        kafka.stop()

        broker = started(
            self,
            interop.new_broker(
                directory=kafka.directory, ports=(kafka.port, kafka.controller_port), overrides=ONE_NODE
            ),
        )
        self.assertEqual(work(broker, "jobs", 1, "--reject"), [10])
        ours = next_letter(broker, 1)
        self.assertEqual(ours["value"], "10")
        expected = json.dumps(kafkas["headers"]).replace('offset", "value": "0"', 'offset", "value": "10"')
        self.assertEqual(json.dumps(ours["headers"]), expected.replace('count", "value": "1"', 'count", "value": "3"'))
        self.assertEqual(
            sorted(cli(broker, "consume", "jobs", "--share-group", "jobs", "--max-count", "39").split(), key=int),
            [str(number) for number in range(11, 50)],
        )
        broker.stop()

        kafka.start()
        self.assertEqual(work(kafka, "jobs", 10), list(range(50, 60)))
        kafka.stop()


if __name__ == "__main__":
    interop.main()
