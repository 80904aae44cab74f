#!/usr/bin/env python3
"""A cluster starts from disks that are older than its newest backup."""

import re
import shlex
import shutil
import unittest

from disk_copies import CopiedDisks
from integration import processes
from restoring import HOUR_MS, RECORDS
from second_thoughts_test import MORE, OTHER

# isort: split
import backups
import moldau_broker
import tiers
from mirrors import Site
from schema_registry import avro_record


class OldDisksTest(CopiedDisks):
    def expect_question(self, site, topics):
        """Returns the options that the restore offers for the state before a loss, and for the latest state."""
        message = site.rejects(*self.restore, "--execute")
        self.assertIn(f"{topics} may have lost records", message)
        self.assertNotIn("records were deleted", site.attempt(*self.restore).stdout)
        return re.search(r"(--backup=\S+) restores the state before the loss, and (\S+)", message).groups()

    def put_back(self, copy):
        self.old_node.kill()
        shutil.rmtree(self.old_node.data)
        (copy / "data").rename(self.old_node.data)

    def await_loss_of(self, topic):
        """Returns the newest backup once its lost records are those of this topic alone."""
        return backups.wait_for(
            self.root, lambda each: [lost["name"] for lost in each.get("lost_records", [])] == [topic]
        )

    def objections_to_forgetting(self, site, backup_name):
        owner = backup_name.partition("/")[0]
        done = moldau_broker.run(
            "remote", "forget", *self.restore[2:], "-b", site.bootstrap, "--execute", "--", owner, check=False
        )
        self.assertEqual(done.returncode, 1)  # That cluster has written a backup just now.
        return done.stderr

    def follow_advice(self, site, message):
        advice = re.search(r"run 'moldau remote restore --config FILE ([^']*)'", message)[1]
        site.run(*self.restore, *shlex.split(advice))

    def test_forget_guards_lost_records_while_no_restored_topic_has_them(self):
        self.back_up("t")
        copy = self.copy_running_disk()
        self.back_up("t", MORE)
        self.put_back(copy)
        self.old_node.start()
        self.await_loss_of("t")
        last = backups.wait_for_end(self.root, "t", len(RECORDS))
        self.old_node.kill()
        _, site, _ = self.start()
        site.run(*self.restore, "--accept-loss", "--execute")
        self.follow_advice(site, self.objections_to_forgetting(site, last["name"]))
        self.assertTrue(site.read("NEW_NAME") == RECORDS + MORE)
        backups.wait_for_end(self.root, "NEW_NAME", len(RECORDS + MORE))
        self.assertNotIn("last copy", self.objections_to_forgetting(site, last["name"]))
        site.run("topic", "trim", "NEW_NAME", "--before", 1200, "--execute")
        backups.wait_for(self.root, lambda each: backups.partition(each, "NEW_NAME")["start"] == 1200)
        self.assertIn("may have lost records", self.objections_to_forgetting(site, last["name"]))

    def test_schemas_that_old_disks_lack_are_guarded(self):
        self.back_up("t")
        self.old_registry.register("early", avro_record("Early", "cents"))
        copy = self.copy_running_disk()
        late_id = self.old_registry.register("late", avro_record("Late", "cents"))
        backups.wait_for(self.root, lambda each: "Late" in str(each["schemas"]))
        self.put_back(copy)
        self.old_node.start()
        backups.wait_for(self.root, lambda each: each.get("forked_at") and each["schemas"] and not each["defects"])
        backups.wait_for_end(self.root, "t", len(RECORDS))
        last = self.await_loss_of("_schemas")
        self.old_node.kill()
        _, site, registry = self.start()
        self.assertEqual(self.objections_to_forgetting(site, last["name"]).count("last copy of some schemas"), 2)
        site.run(*self.restore, self.expect_question(site, "topic '_schemas'")[1], "--execute")
        backups.wait_for(self.root, lambda each: each["cluster_id"] != last["cluster_id"] and each["schemas"])
        objections = self.objections_to_forgetting(site, last["name"])
        self.assertEqual(objections.count("last copy of some schemas"), 1)
        self.follow_advice(site, objections)
        backups.wait_for(self.root, lambda each: "Late" in str(each["schemas"]))
        self.assertNotIn("some schemas", self.objections_to_forgetting(site, last["name"]))
        self.assertEqual(registry.register("late", avro_record("Late", "cents")), late_id)

    def test_forget_guards_the_schemas_of_a_deleted_registry(self):
        self.back_up("t")
        schema_id = self.old_registry.register("early", avro_record("Early", "cents"))
        backups.wait_for(self.root, lambda each: each["schemas"])
        self.old.run("topic", "alter", "_schemas", "--add", "moldau.protected=false")
        self.old.run("topic", "delete", "_schemas")
        last = backups.wait_for(self.root, lambda each: not each["schemas"])
        self.old_node.kill()
        _, site, registry = self.start()
        site.run(*self.restore, "--execute")
        self.follow_advice(site, self.objections_to_forgetting(site, last["name"]))
        backups.wait_for(self.root, lambda each: each["schemas"])
        self.assertNotIn("some schemas", self.objections_to_forgetting(site, last["name"]))
        self.assertEqual(registry.register("early", avro_record("Early", "cents")), schema_id)

    def test_old_copy_with_all_metadata_does_not_take_over_the_backups(self):
        self.back_up("t")
        copy = self.copy_running_disk()
        self.back_up("t", MORE)
        self.old_node.kill()
        with self.node_from(copy) as clone:
            Site(clone.address).write("t", OTHER)
            self.await_clone_mark(Site(clone.address))
        _, site, _ = self.start()
        site.run(*self.restore, "--execute")
        self.assertTrue(site.read("t") == RECORDS + MORE)

    def test_old_copy_that_lacks_a_topic_does_not_take_over_the_backups(self):
        self.back_up("t")
        copy = self.copy_running_disk()
        self.back_up("later")
        self.old_node.kill()
        # Restarts without the store let its metadata overtake that of the original.
        self.root.rename(self.directory / "away")
        clone = self.enterContext(self.node_from(copy))
        Site(clone.address).run("topic", "create", "wide", "--partitions", 50)
        clone.stop()
        (self.directory / "away").rename(self.root)
        clone.start()
        self.await_clone_mark(Site(clone.address))
        self.assertTrue(any("is a clone" in line for line in clone.server.lines()))

    def test_restore_asks_after_an_old_copy_was_declared_the_original(self):
        self.back_up("t")
        copy = self.copy_running_disk()
        self.back_up("t", MORE)
        self.old_node.kill()
        with self.node_from(copy) as successor:
            site = Site(successor.address)
            self.await_clone_mark(site)
            site.run("config", "alter", "--brokers", "--add", "moldau.remote.clone=false")
            site.write("t", OTHER[:100])
            backups.wait_for(self.root, lambda each: backups.end(each, "t") == 1100 and not backups.lagging(each))
            self.assertIn("may have lost records", site.rejects(*self.restore, "--topics", "t"))
            moldau_broker.run("remote", "verify", *self.restore[2:])
        _, site, _ = self.start()
        earlier, latest = self.expect_question(site, "topic 't'")
        last = latest.removeprefix("--backup=")
        self.assertIn(earlier, self.objections_to_forgetting(site, last))
        site.run(*self.restore, earlier, "--execute")
        self.assertTrue(site.read("t") == RECORDS + MORE)

        def lacks_only_the_latest_state():
            message = self.objections_to_forgetting(site, last)
            return "may have lost" not in message and "no other cluster's newest backup has, such as 't'" in message

        # The restored topic has all offsets of the latest state, but other records there.
        backups.wait_for(self.root, lambda each: "source" in str(each["topics"]) and backups.end(each, "t") == 1500)
        processes.wait_until(lacks_only_the_latest_state, "a backup of the restored topic")
        site.run(*self.restore, latest, "--topics", "t", "--as", "latest", "--execute")
        self.assertTrue(site.read("latest") == RECORDS + OTHER[:100])

    def test_restore_asks_about_a_topic_that_a_snapshot_at_the_same_address_lacks(self):
        self.back_up("idle")
        copy = self.copy_running_disk()
        self.back_up("later")
        self.put_back(copy)
        self.old_node.start()
        self.await_loss_of("later")
        self.old_node.kill()
        _, site, _ = self.start()
        site.run(*self.restore, self.expect_question(site, "topic 'later'")[0], "--execute")
        self.assertTrue(site.read("later") == RECORDS)

    def test_old_disks_are_still_recognised_after_their_first_backup_has_failed(self):
        self.back_up("idle")
        copy = self.copy_running_disk()
        owner = self.back_up("later")["name"].partition("/")[0]
        self.put_back(copy)
        # The next backup is named after the newest one, and a folder of that name makes it fail.
        folder, future = self.root / "moldau" / owner / "backups", int(backups.now()) + 30_000
        max(folder.glob("*.json")).rename(folder / f"{future:020}.json")
        obstacle = folder / f"{future + 1:020}.json"
        (obstacle / "in-the-way").mkdir(parents=True)
        self.old_node.start()
        processes.wait_until(lambda: any(obstacle.name in line for line in self.old_node.server.lines()), "the failure")
        self.old.run("topic", "create", "wide", "--partitions", 50)  # Its metadata overtakes that of the backup.
        self.old_node.stop()
        shutil.rmtree(obstacle)
        self.old_node.start()
        self.await_loss_of("later")

    def test_newer_disks_return_right_after_the_first_backup_of_older_ones(self):
        self.fill_tiered()
        older = self.copy_disk().rename(self.directory / "older")
        self.back_up("t", MORE)
        self.await_copies(self.old_node, "t", len(RECORDS + MORE))
        self.old.run("topic", "create", "wide", "--partitions", 50)  # Its metadata stays ahead.
        reached = backups.wait_for(self.root, lambda each: "wide" in each["declaration"])["writer"]["sequence"]
        self.old_node.stop()
        self.root.rename(self.directory / "away")
        self.old_node.start()
        ahead = f"moldau.remote.backup.sequence={reached + 100}"  # As after backups that have failed.
        self.old.run("config", "alter", "--topic", "__remote_log_metadata", "--add", ahead)
        newer = self.stop_and_copy()
        (self.directory / "away").rename(self.root)
        self.put_back(older)
        self.old_node.start(**{"moldau.remote.backup.interval.ms": HOUR_MS})
        first = backups.wait_for(self.root, lambda each: each.get("forked_at"))
        self.put_back(newer)
        self.old_node.start()
        backups.wait_for(self.root, lambda each: each["forked_at"] > first["forked_at"])
        last = self.back_up("t", OTHER)
        self.old.run(*self.restore, f"--backup={last['name']}", "--topics", "t", "--as", "again", "--execute")
        self.assertTrue(self.old.read("again") == RECORDS + MORE + OTHER)

    def test_old_copy_that_lacks_only_a_schema_is_a_clone(self):
        self.back_up("t")
        self.old_registry.register("early", avro_record("Early", "cents"))
        first = backups.wait_for(self.root, lambda each: each["schemas"])
        copy = self.copy_running_disk()
        self.old_registry.register("late", avro_record("Late", "cents"))
        last = backups.wait_for(self.root, lambda each: "Late" in str(each["schemas"]))
        self.assertGreater(last["writer"]["sequence"], first["writer"]["sequence"])
        self.old_node.kill()
        self.await_clone_mark(Site(self.enterContext(self.node_from(copy)).address))

    def test_sequence_of_the_backups_does_not_fall(self):
        reached = self.back_up("t")["writer"]["sequence"]
        self.old_node.stop()
        self.root.rename(self.directory / "away")  # No further backup raises it.
        self.old_node.start()
        catalogue = ("--topic", "__remote_log_metadata")
        change = ("config", "alter", *catalogue, "--add")
        self.assertIn("must not fall", self.old.rejects(*change, "moldau.remote.backup.sequence=0"))
        self.assertIn("be deleted", self.old.rejects(*change[:-1], "--delete", "moldau.remote.backup.sequence"))
        value = re.search(r"backup\.sequence\W+(\d+)", self.old.run("config", "describe", *catalogue))[1]
        self.assertGreaterEqual(int(value), reached)
        highest = 2**63 - 1
        self.old.run(*change, f"moldau.remote.backup.sequence=+{highest}")
        self.assertTrue(any(f"backup.sequence=+{highest}" in line for line in self.old_node.server.lines()))
        (self.directory / "away").rename(self.root)
        self.back_up("t", MORE)
        backups.wait_for(self.root, lambda each: each["writer"]["sequence"] == highest)

    def test_old_copy_without_backups_is_recognised(self):
        self.fill_tiered()
        copy = self.copy_running_disk()
        self.back_up("t", MORE)
        self.old_node.kill()
        self.await_clone_mark(Site(self.enterContext(self.clone_without_backups(copy)).address))

    def test_cluster_that_has_moved_with_all_records_continues_its_backups(self):
        self.back_up("t")
        self.back_up("deleted")
        self.back_up("t", MORE)
        self.old.run("topic", "delete", "deleted")
        self.old_node.kill()
        self.assertFalse(any("backup.sequence" in line for line in self.old_node.server.lines()))
        with self.node_from(self.copy_data()) as moved:
            Site(moved.address).write("t", OTHER)
            backups.wait_for_end(self.root, "t", len(RECORDS + MORE + OTHER))
        _, site, _ = self.start()
        site.run(*self.restore, "--execute")
        self.assertTrue(site.read("t") == RECORDS + MORE + OTHER)

    def test_backup_after_old_disks_were_put_back_has_only_their_history(self):
        tiers.create(self.old, "tiered", segment_ms=200)
        for topic in ("plain", "tiered"):
            self.back_up(topic)
        copy = self.copy_disk()
        for topic in ("plain", "tiered"):
            self.back_up(topic, MORE)
        self.await_copies(self.old_node, "tiered", len(RECORDS + MORE))
        self.old_node.stop()
        shutil.rmtree(self.old_node.data)
        (copy / "data").rename(self.old_node.data)
        # The next backup must find logs that are longer than it knows them.
        self.root.rename(self.directory / "away")
        self.old_node.start()
        for topic in ("plain", "tiered"):
            self.old.write(topic, OTHER, *tiers.SMALL_BATCHES)
        (self.directory / "away").rename(self.root)
        for topic in ("plain", "tiered"):
            backups.wait_for_end(self.root, topic, len(RECORDS + OTHER))
        self.old_node.kill()
        _, site, _ = self.start()
        earlier, latest = self.expect_question(site, "2 topics such as 'plain'")
        site.run(*self.restore, latest, "--execute")
        for topic in ("plain", "tiered"):
            self.assertTrue(site.read(topic) == RECORDS + OTHER, topic)
            site.run(*self.restore, earlier, "--topics", topic, "--as", f"{topic}-earlier", "--execute")
            self.assertTrue(site.read(f"{topic}-earlier") == RECORDS + MORE, topic)

    def test_time_finds_its_history_after_disks_were_put_back_twice(self):
        tiers.create(self.old, "t", segment_ms=200)
        self.back_up("t")
        self.await_copies(self.old_node, "t", len(RECORDS))
        copy, times = self.copy_disk(), []
        histories = (MORE, OTHER[:300], OTHER[200:])
        for values in histories:
            if times:
                self.old_node.stop()
                shutil.rmtree(self.old_node.data)
                shutil.copytree(copy / "data", self.old_node.data)
                self.old_node.start()
            self.old.write("t", values, *tiers.SMALL_BATCHES)
            end = len(RECORDS + values)
            backups.wait_for(self.root, lambda each, end=end: backups.partition(each, "t")["copied_end"] == end)
            times.append(backups.now())
            self.old.run("topic", "create", "keeps-that-backup")
            self.await_backup("keeps-that-backup")
        for time, values in zip(times, histories, strict=True):
            self.old.run(*self.restore, "--topics", "t", "--as", f"at{time}", "--at", time, "--execute")
            self.assertEqual(self.old.read(f"at{time}"), RECORDS + values)


if __name__ == "__main__":
    unittest.main()
