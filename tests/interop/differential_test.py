#!/usr/bin/env python3
"""The same scripted questions to Apache Kafka and to the broker: the decoded answers differ only where it is meant.

What is meant stands in exceptions.txt, one reason a line. With `--target kafka` two Apache Kafkas are compared, which
shows what no two runs share.
"""

import pathlib
import unittest

import answers
import interop
from interop import apache_kafka

SUITES = ("apiversions", "metadata", "produce", "listoffsets", "fetch", "admin", "configs", "coordinators", "joins", "rounds",
          "static", "offsets", "groups", "cluster")
MOST_SHOWN = 200
EXCEPTIONS = pathlib.Path(__file__).with_name("exceptions.txt")
# Groups whose rounds begin at once, are soon full, and whose members may be short-lived.
GROUPS = {"group.initial.rebalance.delay.ms": "0", "group.max.size": "3", "group.min.session.timeout.ms": "100"}
# Where the brokers' own defaults for one node differ: equal on both sides.
OVERRIDES = GROUPS | {f"{prefix}.{key}": "1" for prefix in ("share.coordinator.state.topic", "transaction.state.log")
             for key in ("replication.factor", "min.isr")} | {"offsets.topic.replication.factor": "1"}

# With eligible leader replicas, the suites could not alter all settings of the default broker.
LEVELS = apache_kafka.FEATURES | {"eligible.leader.replicas.version": 0}

# Settings that refuse what the suites above ask for.
RESTRICTIONS = {"delete.topic.enable": "false", "offsets.topic.replication.factor": "3"}

# Asked of brokers of their own, whose groups are assigned at once.
OWN_SUITES = ("transactions", "consumers", "streams")
ASSIGNMENTS = {"group.consumer.assignment.interval.ms": "0", "group.consumer.assignor.offload.enable": "false",
               "group.streams.assignment.interval.ms": "0", "group.streams.initial.rebalance.delay.ms": "0",
               "group.streams.num.standby.replicas": "1"}


def answers_of(broker, suites):
    """The lines of each suite, asked one after the other: later suites see what earlier ones left. Then the records of internal topics."""
    with broker:
        lines = {}
        for suite in suites:
            lines[suite] = apache_kafka.java("moldau.interop.Ask", broker.address, suite, timeout_s=120).stdout.splitlines()
        broker.stop()
        return lines, apache_kafka.java("moldau.interop.OffsetsLog", broker.data).stdout.splitlines()


class Differential(unittest.TestCase):
    def test_answers_are_those_of_apache_kafka(self):
        expected, given = {}, {}
        pairs = []  # of what Kafka and the broker wrote, each with its answers
        for suites, overrides in ((SUITES, {}), (["restricted"], RESTRICTIONS), (OWN_SUITES, ASSIGNMENTS)):
            kafka = answers_of(apache_kafka.KafkaBroker(overrides=OVERRIDES | overrides, features=LEVELS), suites)
            ours = answers_of(interop.new_broker(overrides=OVERRIDES | overrides, features=LEVELS), suites)
            pairs.append((kafka, ours))
            expected.update(kafka[0])
            given.update(ours[0])
        exceptions = answers.Exceptions(EXCEPTIONS.read_text())

        def check(differences):
            found = [f"{question}: {path}: Kafka says {kafka!r:.200}, the broker {ours!r:.200}"
                     for question, path, kafka, ours in differences if not exceptions.covers(question, path)]
            self.assertEqual(len(found), 0, "\n".join(found[:MOST_SHOWN]))

        for suite in expected:
            with self.subTest(suite):
                self.assertGreater(len(expected[suite]), 10)
                check(answers.compare(suite, expected[suite], given[suite]))
        for (kafka_lines, kafka_records), (our_lines, our_records) in pairs:
            with self.subTest(f"records of internal topics after {', '.join(kafka_lines)}"):
                check(answers.compare_records(kafka_records, our_records, sum(kafka_lines.values(), []), sum(our_lines.values(), [])))
        self.assertGreater(min(len(records) for (_, records), _ in (pairs[0], pairs[2])), 100)
        if interop.target == "moldau":
            self.assertEqual(exceptions.unused(), [], "exceptions that nothing needs any more")


if __name__ == "__main__":
    interop.main()
