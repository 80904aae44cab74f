#!/usr/bin/env python3
"""Tiered topics of one node: reading both tiers, deleting copies, and a store that fails."""

import glob
import pathlib
import subprocess
import tempfile
import time
import unittest

import integration
from integration import processes

# isort: split
import console_api
import moldau_broker
import secured
import tiers
import wire
from mirrors import ANY_LOOPBACK_PORT, Site
from object_stores import (
    SECRET,
    StrictS3,
    directory_settings,
    find_orphans,
    s3_settings,
    without_temporary_files,
)

SMALL = {
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
    "share.coordinator.state.topic.num.partitions": 1,
}
RECORDS = tiers.values(0, 2000)
NO_RESET = ("-o", "0", "-X", "auto.offset.reset=error")
CORRUPT_MESSAGE, STORAGE_ERROR_OF_OLD_VERSIONS = 2, 6


class OneNode(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = self.directory / "store"
        self.root.mkdir()

    def start(self, store=None, **settings):
        (self.metrics_port,) = processes.free_ports(1)
        own = {"moldau.http.listener": f"127.0.0.1:{self.metrics_port}"}
        store = store or directory_settings(self.root)
        self.node = self.enterContext(integration.broker(**SMALL | tiers.NODE | store | own | settings))
        self.site = Site(self.node.address)

    def fill(self, topic="t", **settings):
        tiers.create(self.site, topic, **settings)
        self.site.write(topic, RECORDS, *tiers.SMALL_BATCHES)
        tiers.wait_until_released(self.node.data / f"{topic}-0")

    def objects(self, suffix="", topic="t"):
        # Unlike pathlib, this allows that the broker removes a folder meanwhile.
        names = glob.glob(f"{topic}-*/0/*{suffix}", root_dir=self.root, include_hidden=True)
        return sorted(self.root / name for name in names)

    def metric(self, name):
        return integration.metric(self.metrics_port, name)

    def findings(self):
        found = find_orphans(self.directory, directory_settings(self.root), self.node.address)
        return {self.root / key: problem for key, problem in found.items()}

    def start_reader(self):
        command = ["kcat", "-b", self.node.address, "-C", "-t", "t", "-e", "-q", *NO_RESET]
        reader = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
        self.addCleanup(reader.kill)
        return reader


class ReadingTest(OneNode):
    def test_records_before_the_first_stored_epoch_are_copied(self):
        self.start()
        tiers.create(self.site, "t", **{"remote.copy.lag.ms": 3_600_000, "local.retention.bytes": -2})
        self.site.write("t", RECORDS, *tiers.SMALL_BATCHES)
        tiers.create(self.site, "later", remote_storage_enable="false")
        self.site.write("later", RECORDS, *tiers.SMALL_BATCHES)
        self.node.stop()
        self.assertEqual(self.objects(), [])
        for topic in ("t", "later"):
            (self.node.data / f"{topic}-0/leader-epoch-checkpoint").write_text("0\n1\n0 1500\n")
        self.node.start()
        self.site.run("config", "alter", "--topic", "t", "--add=remote.copy.lag.ms=0", "--add=local.retention.bytes=0")
        tiers.enable(self.site, "later")
        for topic in ("t", "later"):
            tiers.wait_until_released(self.node.data / f"{topic}-0")
            self.assertEqual(self.site.read(topic, *NO_RESET), RECORDS)

    def test_all_readers_see_both_tiers_after_a_kill(self):
        self.start()
        self.fill()
        self.node.kill()
        properties = secured.write_properties(self.directory / "node.properties", self.node.configuration())
        moldau_broker.run("storage", "check", "--config", str(properties))
        self.node.start()
        self.assertEqual(self.site.read("t", *NO_RESET), RECORDS)
        self.assertEqual(self.site.read("t", "-o", "777", "-c", "1"), [RECORDS[777]])
        self.site.run("config", "alter", "--group", "queue", "--add", "share.auto.offset.reset=earliest")
        shared = self.site.run("consume", "t", "--share-group", "queue", "--max-messages", len(RECORDS))
        self.assertEqual(shared.split(), RECORDS)
        copy = Site(self.enterContext(integration.broker(**SMALL, **ANY_LOOPBACK_PORT)).address)
        copy.run("mirror", "create", "dr", "--source", self.node.address, "--topics", "t", "--execute")
        copy.wait_for("dr", "t", high_watermark=len(RECORDS))
        self.assertEqual(copy.read("t"), RECORDS)
        stored_bytes = sum(path.stat().st_size for path in self.objects(".log"))
        self.assertEqual(tiers.sizes(self.site, "t")["remote_bytes"], stored_bytes)
        self.assertEqual(self.metric("moldau_remote_size_bytes"), stored_bytes)
        self.assertEqual([line for line in self.node.server.lines() if "ERROR" in line], [])

    def test_released_segments_do_not_count_as_deleted(self):
        self.start()
        self.fill()
        self.assertEqual(self.metric("moldau_retention_deleted_"), 0)

    def test_search_by_time_finds_remote_and_local_records(self):
        self.start()
        tiers.create(self.site, "t", retention_ms=-1)
        with wire.Connection(self.node.port) as connection:
            for first in range(0, 600, 20):
                connection.produce("t", wire.record_batch([b"x" * 300] * 20, 1000 + 10 * first, 10))
            tiers.wait_until_released(self.node.data / "t-0")
            for offset in (0, 1, 159, 160, 333, 599):
                self.assertEqual(connection.offset_of_time("t", 0, 995 + 10 * offset), (1000 + 10 * offset, offset))
            self.assertEqual(connection.offset_of_time("t", 0, 10_000)[1], -1)

    def test_transaction_that_is_aborted_in_a_later_segment_stays_hidden(self):
        self.start()
        tiers.create(self.site, "t")
        command = [moldau_broker.binary(), "produce", "t", "-b", self.node.address, "--transactional", "a"]
        with subprocess.Popen(command, stdin=subprocess.PIPE, text=True) as writer:
            writer.stdin.write("aborted\n")
            writer.stdin.flush()
            uncommitted = ("-X", "isolation.level=read_uncommitted")
            processes.wait_until(lambda: self.site.read("t", *uncommitted), "the open transaction")
            writer.kill()
        self.site.write("t", RECORDS, *tiers.SMALL_BATCHES)
        self.assertEqual(self.objects(), [], "nothing after the last stable offset is copied")
        self.site.write("t", ["last"], "--transactional", "a")
        for later in ([], RECORDS):
            self.site.write("t", later, *tiers.SMALL_BATCHES)
            tiers.wait_until_released(self.node.data / "t-0")
            self.assertEqual(self.site.read("t"), [*RECORDS, "last", *later])

    def test_readers_of_many_partitions_advance_with_a_small_cache(self):
        self.start(**{"moldau.remote.cache.bytes": 1 << 20})
        tiers.create(self.site, "t", "--partitions", 100, segment_ms=200)
        records = tiers.values(0, 4000, width=1000)
        self.site.write(
            "t", (f"{each[-4:]}:{each}" for each in records), "--key-separator", ":", "--batch-size", "8KiB"
        )
        tiers.wait_until_released(*self.node.data.glob("t-*"))
        self.assertEqual(sorted(self.site.read("t")), records)
        self.assertLess(self.metric("moldau_remote_cache_bytes"), 2 << 20)

    def test_remote_records_stay_when_the_replica_moves_to_another_disk(self):
        disks = [self.directory / "a", self.directory / "b"]
        self.start(**{"log.dirs": ",".join(map(str, disks))})
        tiers.create(self.site, "t")
        for number in range(2):
            self.site.write("t", RECORDS, *tiers.SMALL_BATCHES)
            target = next(disk for disk in disks if not (disk / "t-0").exists())
            self.site.run("partition", "move", "t", "--broker", 1, "--log-dir", target, "--execute")
            tiers.wait_until_released(target / "t-0")
            self.assertEqual(self.site.read("t", *NO_RESET), RECORDS * (number + 1))


class DeletionTest(OneNode):
    def test_retention_trim_and_deletion_remove_the_objects(self):
        self.start()
        self.fill()
        self.site.run("config", "alter", "--topic", "t", "--add", "retention.bytes=200000")
        processes.wait_until(lambda: len(self.objects(".log")) <= 5, "remote retention")
        left = self.site.read("t")
        self.assertEqual(left, RECORDS[-len(left) :])
        self.assertTrue(900 < len(left) < 1300, len(left))
        self.site.run("topic", "trim", "t:0", "--before", 1700, "--execute")
        processes.wait_until(lambda: len(self.objects(".log")) <= 2, "the deletion of trimmed copies")
        self.node.kill()
        self.node.start()
        self.assertEqual(self.site.read("t"), RECORDS[1700:])
        self.site.run("topic", "delete", "t")
        processes.wait_until(lambda: not self.objects(), "the sweep")

    def test_expired_segments_are_copied_for_the_delay_while_the_store_works(self):
        self.start(**{"moldau.remote.delete.delay.ms": 3_600_000, "log.retention.check.interval.ms": 100})
        self.fill(retention_bytes=1)
        stored = b"".join(path.read_bytes() for path in self.objects(".log"))
        closed = tiers.segment_bases(self.node.data / "t-0")[0]
        self.assertEqual([each for each in RECORDS[:closed:50] if each.encode() not in stored], [])

    def test_timestamp_in_the_future_keeps_no_segment_local(self):
        self.start()
        times = {"local_retention_ms": 300, "remote_copy_lag_ms": 100}
        tiers.create(self.site, "t", **times, **{"local.retention.bytes": -2})
        future = int(time.time() * 1000) + 1_800_000
        with wire.Connection(self.node.port) as connection:
            connection.produce("t", wire.record_batch([b"first"], future))
            self.site.write("t", RECORDS, *tiers.SMALL_BATCHES)
            last = connection.produce("t", wire.record_batch([b"last"], future))
            replica = self.node.data / "t-0"
            processes.wait_until(lambda: tiers.segment_bases(replica) == [last + 1], "the release of all records", 20)
            self.assertEqual(connection.offset_of_time("t", 0, future), (future, 0))
        self.assertEqual(self.site.read("t", *NO_RESET), ["first", *RECORDS, "last"])

    def test_tiering_is_frozen_ended_and_begun_again(self):
        self.start()
        self.fill()
        alter = ("config", "alter", "--topic", "t", "--add")
        self.assertIn("-2", self.site.rejects(*alter, "remote.log.copy.disable=true"))
        self.site.run(*alter, "remote.log.copy.disable=true", "--add", "local.retention.bytes=-2")
        self.site.write("t", RECORDS, *tiers.SMALL_BATCHES)
        self.assertEqual(self.site.read("t"), RECORDS * 2)
        self.assertIn("remote.log.delete.on.disable", self.site.rejects(*alter, "remote.storage.enable=false"))
        local_start = tiers.segment_bases(self.node.data / "t-0")[0]
        self.site.run(*alter, "remote.storage.enable=false", "--add", "remote.log.delete.on.disable=true")
        processes.wait_until(lambda: not self.objects(), "the deletion of all copies")
        self.assertEqual(self.site.read("t"), (RECORDS * 2)[local_start:])
        again = ("remote.storage.enable=true", "remote.log.copy.disable=false", "local.retention.bytes=0")
        self.site.run(*alter[:-1], *(f"--add={each}" for each in again))
        tiers.wait_until_released(self.node.data / "t-0")
        self.assertEqual(self.site.read("t"), (RECORDS * 2)[local_start:])
        self.assertIn("compacted", self.site.rejects(*alter, "cleanup.policy=compact"))

    def test_replica_opens_after_all_settings_of_tiering_are_removed(self):
        self.start(**{"log.flush.start.offset.checkpoint.interval.ms": 3_600_000})
        self.fill()
        self.node.stop()
        self.node.start()
        alter = ("config", "alter", "--topic", "t")
        self.site.run(*alter, "--delete", "remote.storage.enable", "--add", "remote.log.delete.on.disable=true")
        self.site.run(*alter, "--delete", "remote.log.delete.on.disable")
        self.node.kill()
        self.node.start()
        processes.wait_until(lambda: not self.objects(), "the deletion of all copies")
        # If they were deleted before the kill, the log start rises again once the catalogue is read.
        read = self.site.read("t", "-X", "auto.offset.reset=earliest")
        self.assertEqual(read, RECORDS[tiers.segment_bases(self.node.data / "t-0")[0] :])

    def test_catalogue_is_kept_from_patterns_retention_and_tiering(self):
        self.start()
        self.fill()
        catalogue = "__remote_log_metadata"
        self.site.run("topic", "alter", ".*", "--add", "retention.ms=999999999")
        self.assertIn("protected", self.site.rejects("topic", "delete", catalogue, "--internal"))
        for change in ("--add=retention.ms=1", "--delete=retention.ms", "--add=remote.storage.enable=true"):
            self.site.rejects("config", "alter", "--topic", catalogue, change)

    def test_failback_discards_remote_records_only_on_request(self):
        self.start(**ANY_LOOPBACK_PORT)
        self.fill()
        other = Site(self.enterContext(integration.broker(**SMALL, **ANY_LOOPBACK_PORT)).address)
        other.run("mirror", "create", "dr", "--source", self.node.address, "--topics", "t", "--execute")
        other.wait_for("dr", "t", high_watermark=len(RECORDS))
        other.run("mirror", "failover", "dr", "--execute")
        other.write("t", ["later"])
        self.site.write("t", RECORDS, *tiers.SMALL_BATCHES)
        tiers.wait_until_released(self.node.data / "t-0")
        self.site.run("mirror", "create", "back", "--source", other.bootstrap, "--topics", "t", "--execute")
        self.site.run("mirror", "attach", "back", "--execute")
        self.assertIn("offsets 2000 to", self.site.rejects("mirror", "restore", "back", "--execute"))
        self.assertEqual(self.site.run("consume", "t", "--offset", len(RECORDS), "--exit-at-end").split(), RECORDS)
        self.site.run("topic", "alter", "t", "--add", "moldau.protected=true")
        self.site.wait_for("back", "t", phase="stopped")
        self.assertIn("protected", self.site.rejects("mirror", "restore", "back", "--discard-remote", "--execute"))
        self.site.run("topic", "alter", "t", "--add", "moldau.protected=false")
        self.site.wait_for("back", "t", phase="diverged")
        self.site.run("mirror", "restore", "back", "--discard-remote", "--execute")
        self.site.wait_for("back", "t", high_watermark=len(RECORDS) + 1)
        self.assertEqual(self.site.read("t"), [*RECORDS, "later"])


class FailureTest(OneNode):
    def test_nothing_is_copied_into_an_empty_mount_point(self):
        self.start(**{"moldau.remote.backup.interval.ms": 0})
        self.fill()
        share = self.root.rename(self.directory / "share")
        self.root.mkdir()
        self.site.write("t", RECORDS, *tiers.SMALL_BATCHES)
        integration.wait_for_log(self.node, "lacks the earlier copies")
        share.rename(self.root)  # fails unless the mount point is empty
        tiers.wait_until_released(self.node.data / "t-0")
        self.assertEqual(self.site.read("t"), RECORDS * 2)

    def test_first_copy_of_a_partition_does_not_go_into_an_empty_mount_point(self):
        self.start(**{"moldau.remote.backup.interval.ms": 0})
        self.fill("older")
        self.node.stop()
        share = self.root.rename(self.directory / "share")
        self.root.mkdir()
        self.node.start()
        tiers.create(self.site, "t")
        self.site.write("t", RECORDS, *tiers.SMALL_BATCHES)
        integration.wait_for_log(self.node, "lacks the earlier copies")
        share.rename(self.root)
        tiers.wait_until_released(self.node.data / "t-0")
        self.assertEqual(self.site.read("t"), RECORDS)

    def test_first_copy_of_a_single_node_waits_for_the_folder_in_its_share(self):
        self.start(directory_settings(self.root / "moldau"))
        tiers.create(self.site, "t")
        self.site.write("t", RECORDS, *tiers.SMALL_BATCHES)
        integration.wait_for_log(self.node, "create or mount it")
        self.assertEqual(tiers.segment_bases(self.node.data / "t-0")[0], 0)
        (self.directory / "share/moldau").mkdir(parents=True)
        (self.directory / "share").rename(self.root)
        tiers.wait_until_released(self.node.data / "t-0")
        self.assertEqual(self.site.read("t", *NO_RESET), RECORDS)

    def test_damaged_segment_of_the_only_replica_does_not_stop_the_copies(self):
        self.start()
        tiers.create(self.site, "t", remote_storage_enable="false")
        self.site.write("t", RECORDS, *tiers.SMALL_BATCHES)
        # The first batch's number of records is the offset of the second.
        second = int.from_bytes(min(self.node.data.glob("t-0/*.log")).read_bytes()[57:61])
        self.assertLess(second, tiers.segment_bases(self.node.data / "t-0")[1])
        tiers.damage_first_batch(self.node.data / "t-0")
        tiers.enable(self.site, "t")
        tiers.wait_until_released(self.node.data / "t-0")
        integration.wait_for_log(self.node, "copied with its damage")
        self.assertEqual(self.site.read("t", "-o", str(second)), RECORDS[second:])
        with wire.Connection(self.node.port) as connection, self.assertRaisesRegex(RuntimeError, "error 2$"):
            processes.wait_until(lambda: connection.fetch("t", 0, 0), "the error")

    def test_clusters_with_one_id_and_prefix_leave_each_other_alone(self):
        self.start()
        self.fill()
        first, kept = self.site, self.objects()
        home = self.directory / "second"
        home.mkdir()
        self.node = moldau_broker.MoldauBroker(home, overrides=SMALL | tiers.NODE | directory_settings(self.root))
        properties = secured.write_properties(home / "format.properties", self.node.configuration())
        cluster_id = first.run("cluster", "id").strip()
        moldau_broker.run("storage", "format", "--config", properties, f"--cluster-id={cluster_id}", "--standalone")
        self.site = Site(self.enterContext(self.node).address)
        self.assertEqual(self.site.run("cluster", "id").strip(), cluster_id)
        self.fill()
        processes.wait_until(lambda: len(list(self.root.glob("moldau/*/backups"))) == 2, "the backups of both")
        self.site.run("topic", "delete", "t")
        processes.wait_until(lambda: self.objects() == kept, "the sweep")
        self.assertEqual(first.read("t", *NO_RESET), RECORDS)

    def test_nothing_is_deleted_or_reset_while_the_store_is_down(self):
        s3 = self.enterContext(StrictS3())
        self.start(s3_settings(s3.url))
        self.fill()
        local_start = tiers.segment_bases(self.node.data / "t-0")[0]
        s3.is_down = True
        self.site.write("t", RECORDS, *tiers.SMALL_BATCHES)
        reader = self.start_reader()
        integration.wait_for_log(self.node, "readers wait for remote storage")
        integration.wait_for_log(self.node, "tiering waits")
        self.assertGreater(self.metric("moldau_remote_backlog_bytes"), 300_000)
        self.assertEqual(tiers.segment_bases(self.node.data / "t-0")[0], local_start)
        self.assertNotIn(SECRET, self.node.log_path.read_text() + self.site.run("config", "describe", "--broker", 1))
        s3.faults["GET"], s3.faults["PUT"] = ["cut", "whole", 503], [503]
        s3.is_down = False
        self.assertEqual(reader.communicate(timeout=processes.DEADLINE_S)[0].split(), RECORDS * 2)
        tiers.wait_until_released(self.node.data / "t-0")
        self.assertEqual(self.metric("moldau_remote_backlog_bytes"), 0)

    def test_expired_segments_are_deleted_while_the_store_is_down(self):
        s3 = self.enterContext(StrictS3())
        quick = {"log.retention.check.interval.ms": 100, "log.initial.task.delay.ms": 0}
        self.start(s3_settings(s3.url), **quick)
        self.fill(retention_bytes=600_000)
        s3.is_down = True
        self.site.write("t", RECORDS * 2, *tiers.SMALL_BATCHES)
        replica = self.node.data / "t-0"
        processes.wait_until(lambda: tiers.segment_bases(replica)[0] > 2500, "the deletion of local segments", 40)
        s3.is_down = False
        tiers.wait_until_released(replica)
        left = self.site.read("t")
        self.assertEqual(left, (RECORDS * 2)[-len(left) :])
        self.assertTrue(2700 < len(left) < 3300, len(left))
        self.assertEqual(self.metric("moldau_remote_gaps"), 0)

    def test_slow_download_outlasts_fetches_and_delays_no_local_partition(self):
        s3 = self.enterContext(StrictS3())
        self.start(s3_settings(s3.url))
        self.fill()
        s3.is_open.clear()
        self.site.run("topic", "create", "local")
        self.site.write("local", ["a"])
        with wire.Connection(self.node.port) as connection:
            self.assertEqual(connection.fetch("t", 0, 0, max_wait_ms=50), b"")
        both = ["kcat", "-b", self.node.address, "-G", "g", "-o", "beginning", "-c", "1", "-q", "t", "local"]
        self.assertEqual(subprocess.check_output(both, timeout=processes.DEADLINE_S), b"a\n")
        s3.is_open.set()
        self.assertEqual(self.site.read("t", *NO_RESET), RECORDS)

    def test_search_does_not_skip_records_that_the_store_withholds(self):
        s3 = self.enterContext(StrictS3())
        self.start(s3_settings(s3.url), **{"moldau.console.listener": console_api.ANY_PORT})
        self.fill()
        console = console_api.Console(console_api.url_of(self.node.server))
        s3.is_open.clear()
        with self.assertRaisesRegex(console_api.RejectedError, "remote storage does not deliver offset 0"):
            console.page(topic="t", order="oldest")
        s3.is_open.set()
        self.assertEqual(console.page(topic="t", order="oldest")[0][0]["value"]["text"], RECORDS[0])

    def test_damaged_or_missing_object_is_reported_and_never_served(self):
        self.start()
        self.fill()
        damaged, missing = self.objects(".log")[:2]
        contents = {path: path.read_bytes() for path in (damaged, missing)}
        damaged.write_bytes(contents[damaged].replace(RECORDS[0].encode(), b"X" * len(RECORDS[0])))
        missing.unlink()
        with wire.Connection(self.node.port) as connection:
            for path in contents:
                with self.assertRaisesRegex(
                    RuntimeError, f"error ({CORRUPT_MESSAGE}|{STORAGE_ERROR_OF_OLD_VERSIONS})$"
                ):
                    deadline = time.monotonic() + processes.DEADLINE_S
                    while time.monotonic() < deadline:
                        self.assertEqual(connection.fetch("t", 0, int(path.name[:20])), b"")
        integration.wait_for_log(self.node, damaged.name)
        for path, content in contents.items():
            path.write_bytes(content)
        processes.wait_until(
            lambda: self.site.attempt("consume", "t", "--offset", 0, "-e").stdout.split() == RECORDS, "all"
        )

    def fill_both_tiers(self, records):
        tiers.create(self.site, "t", local_retention_bytes=-2)
        self.site.write("t", records, *tiers.SMALL_BATCHES)
        closed = len(tiers.segment_bases(self.node.data / "t-0")) - 1
        processes.wait_until(lambda: len(self.objects("manifest")) == closed, "the copies")
        processes.wait_until(lambda: tiers.sizes(self.site, "t")["backlog_bytes"] == 0, "their records")

    def release(self):
        self.site.run("config", "alter", "--topic", "t", "--add", "local.retention.bytes=0")

    def test_lost_and_damaged_objects_are_copied_again(self):
        self.start()
        self.fill_both_tiers(RECORDS)
        count = len(self.objects())
        lost = [self.objects(".log")[0], self.objects(".indexes")[3], *self.objects()[-3:]]
        self.objects(".log")[1].write_bytes(b"short")
        self.objects("manifest")[5].write_text("{")
        for path in lost:
            path.unlink()
        self.release()
        tiers.wait_until_released(self.node.data / "t-0")
        processes.wait_until(lambda: len(self.objects()) == count, "the removal of the damaged copies")
        self.node.kill()
        self.node.start()
        self.assertEqual(self.site.read("t", *NO_RESET), RECORDS)
        self.assertEqual(without_temporary_files(self.findings()), {})

    def test_only_copy_is_copied_again_but_not_into_an_empty_mount_point(self):
        self.start(**{"moldau.remote.backup.interval.ms": 0})
        self.fill_both_tiers(RECORDS[:300])
        (lost,) = self.objects(".log")
        lost.unlink()
        share = self.root.rename(self.directory / "share")
        self.root.mkdir()
        self.release()
        integration.wait_for_log(self.node, "lacks the earlier copies")
        share.rename(self.root)  # fails unless the mount point is empty
        tiers.wait_until_released(self.node.data / "t-0")
        self.assertEqual(self.site.read("t", *NO_RESET), RECORDS[:300])

    def test_lost_segment_without_a_copy_is_reported(self):
        self.start(**{"moldau.console.listener": console_api.ANY_PORT})
        self.fill()
        # The lag in bytes follows local.retention.bytes, so 0 there would copy at once.
        no_copies = ("remote.copy.lag.ms=3600000", "local.retention.ms=7200000", "local.retention.bytes=-2")
        self.site.run("config", "alter", "--topic", "t", *(f"--add={setting}" for setting in no_copies))
        self.site.write("t", RECORDS, *tiers.SMALL_BATCHES)
        self.node.stop()
        first = min((self.node.data / "t-0").glob("*.log"))
        first.unlink()
        self.node.start()
        integration.wait_for_log(self.node, f"offset {int(first.stem)} of t-0 is neither on this broker")
        self.assertIn("neither local nor", self.site.attempt("cluster", "health").stdout)
        topic = console_api.Console(console_api.url_of(self.node.server)).get("topic", name="t", with_bytes="true")
        self.assertEqual([each["kind"] for each in topic["problems"]], ["remote-gap"])
        self.assertEqual(topic["partitions"][0]["problem"], "remote-gap")

    def test_full_disk_is_freed_when_the_store_returns(self):
        mount = self.directory / "disk"
        mount.mkdir()
        if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=24m", "tmpfs", mount], capture_output=True).returncode:
            self.skipTest("a tmpfs cannot be mounted here")
        self.addCleanup(subprocess.run, ["umount", "-l", mount], check=True)
        s3 = self.enterContext(StrictS3())
        s3.is_down = True
        self.start(s3_settings(s3.url), **{"log.dirs": mount / "data"})
        tiers.create(self.site, "t", internal_segment_bytes=1 << 20)
        text = "".join(f"{each}\n" for each in tiers.values(0, 30_000, width=1000))
        self.site.rejects("produce", "t", "--delivery-timeout", "1s", "--batch-size", "64KiB", stdin=text)
        s3.is_down = False
        tiers.wait_until_released(mount / "data" / "t-0")
        self.site.write("t", ["last"])
        *stored, last = self.site.read("t", *NO_RESET)
        self.assertEqual((stored, last), (text.split()[: len(stored)], "last"))

    def test_node_with_an_unusable_store_serves_other_topics(self):
        self.start(s3_settings("ftp://host"))
        integration.wait_for_log(self.node, "tiered storage is off")
        self.site.run("topic", "create", "plain")
        self.assertIn(
            "no remote storage", self.site.rejects("topic", "create", "t", "-c", "remote.storage.enable=true")
        )


class AccessTest(OneNode):
    def test_right_to_all_topics_does_not_cover_the_catalogue(self):
        users = {"admin": "admin-secret", "app": "app-secret"}
        settings = {
            "sasl.enabled.mechanisms": "PLAIN",
            "sasl.mechanism.inter.broker.protocol": "PLAIN",
            "listener.name.plaintext.plain.sasl.jaas.config": secured.plain_users(**users),
            "authorizer.class.name": secured.AUTHORIZER,
            "super.users": "User:admin;User:ANONYMOUS",
        }
        settings |= SMALL | tiers.NODE | directory_settings(self.root)
        self.node = self.enterContext(integration.secured_broker("SASL_PLAINTEXT", **settings))

        def site_of(user):
            jaas = f'{secured.PLAIN_MODULE} required username="{user}" password="{users[user]}";'
            login = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN", "sasl.jaas.config": jaas}
            return Site(self.node.address, "--command-config", secured.write_properties(self.directory / user, login))

        self.site, app, catalogue = site_of("admin"), site_of("app"), "__remote_log_metadata"
        self.site.run("acl", "grant", "app", "--operation", "All", "--topic", "*")
        self.site.run("acl", "grant", "app", "--operation", "Create", "--cluster")
        self.assertIn("authorization_failed", app.rejects("topic", "create", catalogue).lower())
        self.fill()
        for command in (
            f"produce {catalogue}",
            f"topic delete {catalogue} --internal",
            f"topic trim {catalogue} --all --execute",
            f"config alter --topic {catalogue} --add retention.ms=1",
        ):
            with self.subTest(command):
                self.assertIn("authorization_failed", app.rejects(*command.split(), stdin="forged\n").lower())
        processes.wait_until(lambda: list(self.root.glob("moldau/*/backups/*.json")), "a backup")
        self.site.run("acl", "grant", "app", "--operation", "DescribeConfigs", "--cluster")
        self.site.run("config", "alter", "--brokers", "--add", "moldau.remote.clone=true")
        self.assertIn("authorization_failed", app.rejects("remote", "new-generation", "--execute").lower())
        self.site.run("remote", "new-generation", "--execute")


if __name__ == "__main__":
    unittest.main()
