#!/usr/bin/env python3
"""Kafka Connect in distributed mode: a source writes each line of a file once, although its worker is killed."""

import pathlib
import tempfile
from typing import ClassVar

import interop

# isort: split
import processes
from kafka_connect import WAIT_S, Worker

LINES = 200_000
WORKER_SETTINGS = {
    "exactly.once.source.support": "enabled",
    # The group waits less for the worker that was killed.
    "session.timeout.ms": 6000,
    "heartbeat.interval.ms": 1000,
    "scheduled.rebalance.max.delay.ms": 0,
}


class Connect(interop.BrokerTest):
    broker_options: ClassVar = {"overrides": {
        "group.initial.rebalance.delay.ms": "0",
        "transaction.abort.timed.out.transaction.cleanup.interval.ms": "500",
    }}

    def setUp(self):
        scratch = tempfile.TemporaryDirectory(prefix="connect-")
        self.addCleanup(scratch.cleanup)
        self.scratch = pathlib.Path(scratch.name)

    def test_each_line_of_a_file_arrives_once(self):
        lines = "".join(f"line {number}\n" for number in range(LINES))
        original, copy = self.scratch / "original", self.scratch / "copy"
        original.write_text(lines)
        worker = Worker(self.broker, self.scratch, WORKER_SETTINGS)
        self.addCleanup(worker.kill)
        worker.start()
        worker.create("source", {
            "connector.class": "org.apache.kafka.connect.file.FileStreamSourceConnector",
            "file": str(original),
            "topic": "lines",
            "topic.creation.default.partitions": "1",
            "topic.creation.default.replication.factor": "1",
            "exactly.once.support": "required",
            # Connect's producer may end a transaction before it sends the records, if both follow each other at once.
            "transaction.boundary": "interval",
            "transaction.boundary.interval.ms": "200",
            # The next worker waits for the end of the transaction that the killed one left.
            "producer.override.transaction.timeout.ms": "10000",
        })

        def position():
            """Returns how much of the file the source has read and committed."""
            answer = worker.ask("GET", "/connectors/source/offsets")
            return answer["offsets"][0]["offset"]["position"] if answer and answer["offsets"] else 0

        reached = processes.wait_until(position, "the first lines", WAIT_S)
        worker.kill()
        self.assertLess(reached, len(lines))
        worker.start()
        worker.create("sink", {
            "connector.class": "org.apache.kafka.connect.file.FileStreamSinkConnector",
            "file": str(copy),
            "topics": "lines",
            "consumer.override.isolation.level": "read_committed",
        })
        processes.wait_until(lambda: copy.exists() and copy.stat().st_size >= len(lines), "all lines", WAIT_S)
        self.assertEqual(copy.read_text(), lines)


if __name__ == "__main__":
    interop.main(interop.CONNECT)
