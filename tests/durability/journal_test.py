#!/usr/bin/env python3
"""What operators see of the journal: `storage check`, the log line of a replay, and the message for damage."""

import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import wire
from moldau_broker import MoldauBroker, run

TOPIC = "orders"
BATCHES = 5
HINT = "start and stop this version once"


class Journal(unittest.TestCase):
    def setUp(self):
        """Kills a broker whose first batch is synced in its segment, and whose others are in the journal."""
        self.broker = MoldauBroker(overrides={"replica.high.watermark.checkpoint.interval.ms": "600000"})
        self.addCleanup(self.broker.close)
        self.broker.start()
        run("topic", "create", TOPIC, "--bootstrap", self.broker.address)
        self.batch = wire.record_batch([b"order"])
        with wire.Connection(self.broker.port) as connection:
            for _ in range(BATCHES):
                connection.produce(TOPIC, self.batch, acks=-1)
        self.broker.kill()
        self.segment = self.broker.data / f"{TOPIC}-0" / "00000000000000000000.log"

    def check(self):
        properties = self.broker.directory / "check.properties"
        properties.write_text(
            "node.id=1\nprocess.roles=broker,controller\nlisteners=PLAINTEXT://:9092,CONTROLLER://:9093\n"
            "controller.listener.names=CONTROLLER\ncontroller.quorum.bootstrap.servers=localhost:9093\n"
            f"log.dirs={self.broker.data}\n"
        )
        return run("storage", "check", str(properties), check=False)

    def test_segments_are_complete_after_a_kill(self):
        self.assertEqual(self.segment.stat().st_size, BATCHES * len(self.batch))
        self.assertEqual(self.check().returncode, 0)
        self.assertNotIn(HINT, self.check().stdout)

    def test_start_restores_the_records_that_a_power_cut_took(self):
        whole = self.segment.read_bytes()
        self.segment.write_bytes(whole[: len(self.batch)])
        self.assertIn(HINT, self.check().stdout)
        self.broker.start()
        self.broker.stop()
        self.assertEqual(self.segment.read_bytes(), whole)
        self.assertIn("of 1 partitions from the journal", self.broker.log_path.read_text())
        self.assertEqual(list(self.broker.data.rglob("*moldau-journal-*")), [])

    def test_damage_is_named_with_its_remedy(self):
        (journal,) = self.broker.data.glob(".moldau-journal-*")
        journal.write_bytes(journal.read_bytes().replace(b"order", b"other", 1))
        checked = self.check()
        self.assertNotEqual(checked.returncode, 0)
        said = " ".join((checked.stdout + checked.stderr).split())
        self.assertIn(f"{journal}: the group at position 28 is damaged", said)
        self.assertIn("move the .moldau-journal-* files away", said)


if __name__ == "__main__":
    unittest.main()
