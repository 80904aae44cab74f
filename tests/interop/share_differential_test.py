#!/usr/bin/env python3
"""The same requests about share groups and telemetry to Apache Kafka and to the broker, as in differential_test.py.

The differences that are meant are in share_exceptions.txt.
"""

import pathlib
import unittest

import answers
import interop
from interop import apache_kafka

SUITES = ("share-groups", "share-fetch", "share-state", "telemetry")
EXCEPTIONS = pathlib.Path(__file__).with_name("share_exceptions.txt")
OVERRIDES = {
    "offsets.topic.replication.factor": "1",
    "share.coordinator.state.topic.replication.factor": "1",
    "share.coordinator.state.topic.min.isr": "1",
    "share.coordinator.state.topic.num.partitions": "1",
    "group.share.assignment.interval.ms": "0",
    "group.share.assignor.offload.enable": "false",
    "telemetry.max.bytes": "1000",
}
# Each broker serves telemetry only if the metrics go somewhere.
KAFKA_SINK = {"metric.reporters": "moldau.interop.MetricsSink"}


def is_by_chance(question, path):
    """In Kafka, hashes decide which of two members gets which partition."""
    return question.endswith(("second joins", "first shares", "together")) and path.endswith(".partitions[0]")


def answers_of(broker):
    with broker:
        return {
            suite: apache_kafka.java("moldau.interop.Ask", broker.address, suite, timeout_s=120).stdout.splitlines()
            for suite in SUITES
        }


class ShareDifferential(unittest.TestCase):
    def test_answers_are_those_of_apache_kafka(self):
        kafka = apache_kafka.KafkaBroker(overrides=OVERRIDES | KAFKA_SINK)
        sink = {"moldau.http.listener": f"127.0.0.1:{interop.processes.free_ports(1)[0]}"}
        expected = answers_of(kafka)
        own = sink if interop.target == "moldau" else KAFKA_SINK
        given = answers_of(interop.new_broker(overrides=OVERRIDES | own))
        exceptions = answers.Exceptions(EXCEPTIONS.read_text())
        for suite in SUITES:
            with self.subTest(suite):
                self.assertGreater(len(expected[suite]), 20)
                found = [
                    f"{question}: {path}: Kafka says {kafka!r:.200}, the broker {ours!r:.200}"
                    for question, path, kafka, ours in answers.compare(suite, expected[suite], given[suite])
                    if not exceptions.covers(question, path) and not is_by_chance(question, path)
                ]
                self.assertEqual(len(found), 0, "\n".join(found))
        if interop.target == "moldau":
            self.assertEqual(exceptions.unused(), [], "exceptions that nothing needs any more")


if __name__ == "__main__":
    interop.main()
