#!/usr/bin/env python3
"""With moldau.remote.backup.records the backups hold the records that no remote segment has."""

import unittest

import integration
from integration import processes
from restoring import RECORDS, RestoringTest

# isort: split
import backups
import tiers
import wire
from mirrors import Site
from object_stores import StrictS3, s3_settings

COMPACTED = ("-c", "cleanup.policy=compact", "-c", "segment.ms=100", "-c", "min.cleanable.dirty.ratio=0")


class BackupTest(RestoringTest):
    settings = {backups.RECORDS_KEY: "true", "log.cleaner.backoff.ms": 100}  # noqa: RUF012

    def write_keys(self, topic, pairs, *flags):
        self.old.write(topic, [f"{key}:{value}" for key, value in pairs], "--key-separator", ":", *flags)

    def latest(self, site, topic):
        pairs = (line.split(":") for line in site.read(topic, "-f", "%k:%s\n"))
        return {key: value for key, value in dict(pairs).items() if value}

    def restored(self):
        self.old_node.kill()
        node, site, _ = self.start()
        site.run(*self.restore, "--execute")
        return node, site

    def test_all_kinds_of_topics_return_with_their_offsets(self):
        tiers.create(self.old, "tiered")
        self.old.run("topic", "create", "plain", "emptied", "unused", "aborted")
        self.old.run("topic", "create", "compacted", *COMPACTED)
        for topic in ("tiered", "plain", "emptied"):
            self.old.write(topic, RECORDS, *tiers.SMALL_BATCHES)
        self.old.write("aborted", RECORDS[:10], "--transactional")
        self.old.run("topic", "trim", "plain:0", "--before", 333, "--execute")
        self.old.run("topic", "trim", "emptied:0", "--before", 1000, "--execute")
        self.write_keys("compacted", enumerate(RECORDS))
        tiers.wait_until_released(self.old_node.data / "tiered-0")
        self.old.run("consume", "plain", "--group", "readers", "--from-beginning", "--max-messages", 67)
        for topic in ("tiered", "compacted"):
            backups.wait_for_end(self.root, topic, len(RECORDS))
        self.await_backup("[0,400]")
        topics = ("tiered", "plain", "emptied", "unused", "aborted", "compacted")
        expected = [self.read_with_offsets(self.old, topic) for topic in topics]

        node, site = self.restored()
        self.assertEqual([self.read_with_offsets(site, topic) for topic in topics], expected)
        node.kill()
        node.start()
        self.assertEqual([self.read_with_offsets(site, topic) for topic in topics], expected)
        for topic in ("tiered", "emptied"):
            site.write(topic, ["new"])
            self.assertEqual(self.read_with_offsets(site, topic)[-1], "1000::new")
        self.assertEqual(site.run("consume", "plain", "--group", "readers", "-e").split(), RECORDS[400:])

    def test_overwritten_topic_stays_in_proportion_to_its_log(self):
        self.old.run("topic", "create", "t", *COMPACTED)
        for lap in range(1, 16):
            self.write_keys("t", ((key, f"{lap:0200}") for key in range(200)))
            backups.wait_for_end(self.root, "t", 200 * lap)

        def is_in_proportion():
            return backups.pack_bytes(self.root) <= 2 * tiers.sizes(self.old, "t")["bytes"] < 300_000

        processes.wait_until(is_in_proportion, "the removal of packs")
        _, site = self.restored()
        self.assertEqual(self.latest(site, "t"), {str(key): f"{15:0200}" for key in range(200)})

    def test_key_whose_tombstone_was_removed_during_an_outage_stays_deleted(self):
        self.old.run("topic", "create", "t", *COMPACTED, "-c", "delete.retention.ms=100")
        self.write_keys("t", [("gone", "value"), *enumerate(RECORDS)])
        backups.wait_for_end(self.root, "t", 1001)
        self.root.rename(self.directory / "away")
        self.write_keys("t", [("gone", "null")], "--null", "null")
        self.end = 1002

        def is_removed():
            self.write_keys("t", [("filler", "x")])
            self.end += 1
            return "gone" not in self.old.read("t", "-f", "%k\n")

        processes.wait_until(is_removed, "the removal of the tombstone", poll_s=0.2)
        (self.directory / "away").rename(self.root)
        backups.wait_for_end(self.root, "t", self.end)
        expected = self.latest(self.old, "t")
        self.assertEqual(self.latest(self.restored()[1], "t"), expected)

    def test_lost_pack_is_written_again(self):
        self.old.run("topic", "create", "t")
        self.old.write("t", RECORDS)
        lost = backups.wait_for_end(self.root, "t", len(RECORDS))["packs"]
        for path in self.root.glob("moldau/*/packs/*.pack"):
            path.unlink()
        backups.wait_for(self.root, lambda each: each["packs"] and each["packs"][0] not in lost)
        backups.wait_for_end(self.root, "t", len(RECORDS))
        self.assertEqual(self.restored()[1].read("t"), RECORDS)

    def test_damaged_pack_fails_the_restore(self):
        self.old.run("topic", "create", "t")
        self.old.write("t", RECORDS)
        backups.wait_for_end(self.root, "t", len(RECORDS))
        self.old_node.kill()
        path = max(self.root.glob("moldau/*/packs/*.pack"))
        whole = path.read_bytes()
        path.write_bytes(b"\1" + whole[1:])  # Only the extent's checksum covers the base offset.
        _, site, _ = self.start()
        self.assertIn("is damaged", site.rejects(*self.restore, "--execute"))
        path.write_bytes(whole)
        site.run(*self.restore, "--execute")
        self.assertEqual(site.read("t"), RECORDS)

    def test_new_process_writes_only_new_records(self):
        self.old.run("topic", "create", "t")
        self.old.write("t", RECORDS)
        before = backups.wait_for_end(self.root, "t", len(RECORDS))
        self.old_node.kill()
        self.old_node.start()
        self.old.write("t", ["new"])
        after = backups.wait_for_end(self.root, "t", len(RECORDS) + 1)
        self.assertEqual(after["packs"][:-1], before["packs"])
        self.assertLess(after["packs"][-1][2], 100)
        self.assertGreater(self.listed()[0]["backup_bytes"], 200_000)
        self.assertEqual(integration.metric(self.metrics_port, "moldau_remote_backup_lagging_partitions"), 0)

    def test_target_keeps_its_minimum_of_replicas_and_its_retention_is_judged(self):
        self.old.run("config", "alter", "--brokers", "--add", "log.retention.ms=-1")
        self.old.run("topic", "create", "t")
        with wire.Connection(self.old_node.port) as connection:
            connection.produce("t", wire.record_batch([b"old"], first_timestamp=1000))
        backups.wait_for_end(self.root, "t", 1)
        self.old_node.kill()
        _, site, _ = self.start()
        site.run("config", "alter", "--brokers", "--add", "min.insync.replicas=2")
        self.assertIn("beyond its retention", site.rejects(*self.restore, "--topics", "t", "--set=retention.ms=1"))
        site.run(*self.restore, "--execute")
        self.assertEqual(site.read("t"), ["old"])
        self.assertIn("min.insync.replicas: 2", site.run("export"))


class HiddenTopicTest(RestoringTest):
    settings = {backups.RECORDS_KEY: "true", "super.users": "User:other", "allow.everyone.if.no.acl.found": "true"}  # noqa: RUF012

    def test_topic_that_the_broker_may_not_describe_makes_the_backup_incomplete(self):
        self.old.run("topic", "create", "t")
        self.old.write("t", RECORDS)
        backups.wait_for_end(self.root, "t", len(RECORDS))
        self.old.run("acl", "grant", "app", "--producer", "--topic", "t")
        backups.wait_for(self.root, lambda each: "may not describe" in str(each["defects"]))


class HangingStoreTest(unittest.TestCase):
    def test_round_that_waits_counts_as_failing(self):
        store = self.enterContext(StrictS3())
        (port,) = processes.free_ports(1)
        own = {backups.RECORDS_KEY: "true", "moldau.http.listener": f"127.0.0.1:{port}"}
        site = Site(self.enterContext(integration.broker(**tiers.NODE | s3_settings(store.url) | own)).address)
        site.run("topic", "create", "t")
        site.write("t", RECORDS)
        processes.wait_until(lambda: integration.metric(port, "moldau_remote_backup_size_bytes"), "a pack")
        store.is_open.clear()
        self.addCleanup(store.is_open.set)
        processes.wait_until(lambda: integration.metric(port, "moldau_remote_backup_failing_seconds"), "the report")


class WithoutStoreTest(unittest.TestCase):
    def test_setting_is_rejected(self):
        site = Site(self.enterContext(integration.broker()).address)
        self.assertIn("needs remote storage", site.rejects("topic", "create", "t", "-c", f"{backups.RECORDS_KEY}=true"))
        message = site.rejects("config", "alter", "--brokers", "--add", f"{backups.RECORDS_KEY}=true")
        self.assertIn("needs remote storage", message)


if __name__ == "__main__":
    unittest.main()
