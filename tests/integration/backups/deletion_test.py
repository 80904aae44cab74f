#!/usr/bin/env python3
"""The objects of deleted records stay for moldau.remote.delete.delay.ms, and then go.

MOLDAU_SEGMENTS sets the number of segments whose deletion is timed.
"""

import base64
import os
import pathlib
import struct
import tempfile
import time
import unittest

import integration
from integration import processes

# isort: split
import soak
import tiering_test
import tiers
import wire
from tiering_test import NO_RESET, RECORDS

DELAY = "moldau.remote.delete.delay.ms"
PENDING = "moldau_remote_pending_removal_bytes"
HOUR_MS = 3_600_000
SEGMENTS = int(os.environ.get("MOLDAU_SEGMENTS", "10000"))


class Deleting(tiering_test.OneNode):
    def stored_bytes(self, topic="t"):
        return sum(path.stat().st_size for path in self.objects(".log", topic))

    def wait_for_pending(self, expected):
        processes.wait_until(lambda: self.metric(PENDING) == expected, lambda: f"{expected}: {self.metric(PENDING)}")

    def set_delay(self, delay_ms):
        self.site.run("config", "alter", "--brokers", "--add", f"{DELAY}={delay_ms}")

    def restart(self):
        self.node.kill()
        self.node.start()


class DelayTest(Deleting):
    def test_objects_outlast_every_cause_and_a_restart_until_the_delay_is_lowered(self):
        self.start(**{DELAY: HOUR_MS})
        topics = ("expired", "trimmed", "deleted", "ended")
        for topic in (*topics, "kept"):
            self.fill(topic)
        before = {topic: self.objects(topic=topic) for topic in (*topics, "kept")}
        tail = RECORDS[tiers.segment_bases(self.node.data / "ended-0")[0] :]
        self.site.run("config", "alter", "--topic", "expired", "--add", "retention.bytes=0")
        self.site.run("topic", "trim", "trimmed", "--all", "--execute")
        self.site.run("topic", "delete", "deleted")
        tiers.end(self.site, "ended")
        for _ in range(2):
            self.wait_for_pending(sum(map(self.stored_bytes, topics)))
            processes.wait_until(lambda: self.site.read("ended") == tail, "the local records alone")
            self.assertEqual(self.site.read("trimmed"), [])
            self.assertEqual(self.metric("moldau_remote_size_bytes"), self.stored_bytes("kept"))
            self.assertEqual({topic: self.objects(topic=topic) for topic in before}, before)
            self.restart()
        self.set_delay(1)
        processes.wait_until(lambda: not any(self.objects(topic=topic) for topic in topics), "the removal")
        self.wait_for_pending(0)
        self.assertEqual(self.site.read("kept", *NO_RESET), RECORDS)

    def test_objects_go_when_the_delay_has_passed(self):
        self.start(**{DELAY: 1500})
        self.fill()
        count, deleted_at = len(self.objects()), time.time()
        self.site.run("topic", "delete", "t")
        processes.wait_until(lambda: len(self.objects()) < count, "the first removal")
        self.assertGreater(time.time() - deleted_at, 1.49)
        processes.wait_until(lambda: not self.objects(), "the removal")

    def test_topic_is_tiered_again_while_its_old_copies_await_their_removal(self):
        self.start(**{DELAY: HOUR_MS})
        self.fill()
        old, local_start = self.objects(), tiers.segment_bases(self.node.data / "t-0")[0]
        tiers.end(self.site, "t")
        self.wait_for_pending(self.stored_bytes())
        tiers.enable(self.site, "t")
        self.site.write("t", RECORDS, *tiers.SMALL_BATCHES)
        tiers.wait_until_released(self.node.data / "t-0")
        self.set_delay(0)
        processes.wait_until(lambda: not any(path.exists() for path in old), "the removal")
        self.assertEqual(self.site.read("t"), (RECORDS * 2)[local_start:])

    def test_deletion_is_not_finished_in_an_empty_mount_point(self):
        self.start(**{DELAY: HOUR_MS, "moldau.remote.backup.interval.ms": 0})
        self.fill()
        stored_bytes = self.stored_bytes()
        self.site.run("topic", "delete", "t")
        self.wait_for_pending(stored_bytes)
        self.node.stop()
        share = self.root.rename(self.directory / "share")
        self.root.mkdir()
        self.node.start()
        self.set_delay(0)
        integration.wait_for_log(self.node, "finds none of the cluster's copies")
        self.assertEqual(self.metric(PENDING), stored_bytes)
        self.root.rename(self.directory / "hidden")
        share.rename(self.root)
        processes.wait_until(lambda: not self.objects(), "the removal")


class LeftoversTest(Deleting):
    def test_objects_of_a_deleted_topic_are_a_finding_only_if_no_broker_will_remove_them(self):
        # A kill during a backup would leave a temporary file, which is a finding too.
        self.start(**{DELAY: HOUR_MS, "moldau.remote.backup.interval.ms": 0})
        for topic in ("t", "pending", "kept"):
            self.fill(topic)
        self.site.run("topic", "delete", "pending")
        self.wait_for_pending(self.stored_bytes("pending"))
        # The broker is killed before it can record the deletion.
        catalogue = ("config", "alter", "--topic", "__remote_log_metadata")
        self.site.run(*catalogue, "--add", "max.message.bytes=50")
        self.site.run("topic", "delete", "t")
        self.restart()
        self.site.run(*catalogue, "--delete", "max.message.bytes")
        self.assertEqual(self.findings(), dict.fromkeys(self.objects(), "deleted topic"))
        self.site.run("topic", "create", "t")
        self.set_delay(0)
        processes.wait_until(lambda: not self.objects(topic="pending"), "the removal")
        self.assertTrue(self.objects())
        self.assertEqual(self.findings(), dict.fromkeys(self.objects(), "deleted topic"))

    def test_temporary_files_are_listed_and_removed_after_a_day(self):
        self.start()
        self.fill()
        old, young = (path.with_name(f"{path.name}.12345678.moldau-tmp") for path in self.objects()[:2])
        for path, age_s in ((old, 25 * 3600), (young, 23 * 3600)):
            path.write_text("a part")
            os.utime(path, (time.time() - age_s,) * 2)
        # A backup that is being written has such a file for a moment.
        processes.wait_until(lambda: self.findings() == {old: "temporary", young: "temporary"}, "both files")
        self.restart()
        integration.wait_for_log(self.node, "of killed writers from the store")
        processes.wait_until(lambda: self.findings() == {young: "temporary"}, "only the young file")


class ManySegmentsTest(Deleting):
    """The test records the copies itself. Each has one offset, and one object of one byte."""

    def record_copies(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm")))
        self.start(**{"rlmm.config.remote.log.metadata.topic.num.partitions": 1})
        self.site.run("topic", "create", "t", "-c", "remote.storage.enable=true", "-c", "retention.ms=-1")
        self.site.write("t", range(SEGMENTS))
        (topic_id,) = (each["id"] for each in self.site.json("topic", "list") if each["name"] == "t")
        folder = self.root / f"t-{topic_id}" / "0"
        folder.mkdir(parents=True)
        values = []
        for offset in range(SEGMENTS):
            own_id = struct.pack(">qq", 1, offset)
            (folder / f"{offset:020}-{base64.urlsafe_b64encode(own_id).decode()[:22]}.log").write_text("x")
            name = b"\2t" + base64.urlsafe_b64decode(topic_id + "==") + bytes(5) + own_id + b"\0"
            started = struct.pack(">qqiqqbiqbibbb", offset, offset, 1, 0, 0, 2, 0, offset, 0, 1, 0, 0, 0)
            values += [b"\1\0\0" + name + started, b"\1\1\0" + name + struct.pack(">iqbbb", 1, 0, 0, 1, 0)]
        processes.wait_until(lambda: list(self.node.data.glob("__remote_log_metadata-0")), "the catalogue")
        self.site.run("topic", "describe", "__remote_log_metadata")
        with wire.Connection(self.node.port) as connection:
            for first in range(0, len(values), 1000):
                connection.produce("__remote_log_metadata", wire.record_batch(values[first : first + 1000]))
        processes.wait_until(lambda: self.metric("moldau_remote_segments") == SEGMENTS, "the copies")
        return folder

    def check_time(self, *command):
        folder = self.record_copies()
        began = time.monotonic()
        self.site.run(*command)
        processes.wait_until(lambda: not folder.exists(), "the removal", soak.speed_limit_s(10 + SEGMENTS / 1000))
        print(f"{' '.join(command)}: {1e6 * (time.monotonic() - began) / SEGMENTS:.0f} µs for each segment")

    def test_topic_is_deleted_in_linear_time(self):
        self.check_time("topic", "delete", "t")

    def test_topic_is_trimmed_in_linear_time(self):
        self.check_time("topic", "trim", "t", "--all", "--execute")


if __name__ == "__main__":
    unittest.main()
