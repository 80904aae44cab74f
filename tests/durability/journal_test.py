#!/usr/bin/env python3
"""What operators see of the journal: `storage check`, the log line of a replay, damage and a full disk."""

import contextlib
import os
import pathlib
import shutil
import subprocess
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import processes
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
        self.assertIn("of 1 partition from the journal", self.broker.log_path.read_text())
        self.assertEqual(list(self.broker.data.rglob("*moldau-journal-*")), [])

    def damage_journal(self):
        (journal,) = self.broker.data.glob(".moldau-journal-*")
        journal.write_bytes(journal.read_bytes().replace(b"order", b"other", 1))
        return f"{journal}: the entries at byte 28 are damaged"

    def cut_power(self):
        self.segment.write_bytes(self.segment.read_bytes()[: len(self.batch)])

    def wait_for_all_records(self):
        def has_all():
            with contextlib.suppress(RuntimeError), wire.Connection(self.broker.port) as connection:
                return wire.end_offset(connection.fetch(TOPIC, 0, 0, max_wait_ms=0), 0) == BATCHES

        processes.wait_until(has_all, "all records")

    def assert_offline(self, reason):
        """Starts the broker, after `storage check` has predicted the outcome."""
        checked = self.check()
        self.broker.start()
        self.assertEqual(checked.returncode, 1)
        for text in (checked.stdout, self.broker.log_path.read_text()):
            self.assertRegex(text, f"partition {TOPIC}-0 is offline: .*{reason}")
        with wire.Connection(self.broker.port) as connection, self.assertRaises(RuntimeError):
            connection.fetch(TOPIC, 0, 0, max_wait_ms=0)

    def test_damage_costs_nothing_if_the_segments_are_complete(self):
        damage = self.damage_journal()
        checked = self.check()
        self.broker.start()
        self.wait_for_all_records()
        self.assertIn(damage, self.broker.log_path.read_text())
        self.assertEqual(checked.returncode, 0)
        self.assertIn(damage, checked.stdout)

    def test_damage_and_a_power_cut_take_the_partition_offline_until_the_loss_is_accepted(self):
        self.damage_journal()
        self.cut_power()
        mark = self.segment.with_name("moldau.incomplete")
        for _ in range(2):
            self.assert_offline(f"removes {mark}")
            self.broker.kill()
        mark.unlink()
        self.broker.start()
        with wire.Connection(self.broker.port) as connection:
            self.assertEqual(connection.produce(TOPIC, self.batch), 1)

    def test_check_finds_that_the_last_segment_lacks_committed_records(self):
        self.broker.start()
        self.wait_for_all_records()
        self.broker.stop()
        self.cut_power()
        self.assert_offline("must be there")

    def test_full_disk_delays_only_the_partitions_that_lack_records(self):
        self.broker.start()
        run("topic", "create", "bulky", "--bootstrap", self.broker.address)
        batch, count = wire.record_batch([bytes(30_000)]), 40  # more than the spare file holds
        with wire.Connection(self.broker.port) as connection:
            for _ in range(count):
                connection.produce("bulky", batch, acks=-1)
        spare = self.broker.data / ".moldau-spare"
        processes.wait_until(lambda: spare.exists() and spare.stat().st_size == 1 << 20, "the spare file")
        self.broker.kill()
        os.truncate(self.broker.data / "bulky-0" / self.segment.name, len(batch))

        disk = self.broker.directory / "disk"
        disk.mkdir()
        if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=32m", "tmpfs", disk], capture_output=True).returncode:
            self.skipTest("a tmpfs cannot be mounted here")
        self.addCleanup(subprocess.run, ["umount", "-l", disk], check=True)
        shutil.move(self.broker.data, disk / "data")
        self.broker.data.symlink_to(disk / "data")
        with contextlib.suppress(OSError):
            (disk / "ballast").write_bytes(bytes(32 << 20))

        checked = self.check()
        for _ in range(2):
            self.broker.kill()
            self.broker.start()
            self.wait_for_all_records()
        self.assertRegex(self.broker.log_path.read_text(), "partition bulky-0 is offline: .*Free space in")
        self.assertIn("partition bulky-0 is offline", checked.stdout)
        (disk / "ballast").unlink()

        def is_restored():
            with contextlib.suppress(RuntimeError), wire.Connection(self.broker.port) as connection:
                return wire.end_offset(connection.fetch("bulky", 0, count - 1, max_wait_ms=0), 0) == count

        processes.wait_until(is_restored, "the records that were only in the journal")
        self.assertEqual(list(disk.rglob(".moldau-journal-kept-*")), [])


if __name__ == "__main__":
    unittest.main()
