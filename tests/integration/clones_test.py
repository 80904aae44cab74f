#!/usr/bin/env python3
"""A clone runs from a copy of the disks, and shares the store with the original."""

import unittest

from disk_copies import CopiedDisks
from integration import processes
from restoring import RECORDS
from second_thoughts_test import MORE, OTHER

# isort: split
import backups
import tiers
from mirrors import Site


class ClonesTest(CopiedDisks):
    def test_clone_stops_and_says_so(self):
        self.back_up("t")
        copy = self.copy_disk()
        self.back_up("t", MORE)
        clone = self.enterContext(self.node_from(copy))
        Site(clone.address).write("t", OTHER)
        processes.wait_until(lambda: any("is a clone" in line for line in clone.server.lines()), "the warning", 20)
        self.back_up("t", ["last"])
        self.old_node.kill()
        _, site, _ = self.start()
        site.run(*self.restore, "--execute")
        self.assertEqual(site.read("t"), [*RECORDS, *MORE, "last"])

    def test_clone_without_backups_stops_until_it_is_declared_the_original(self):
        tiers.create(self.old, "t", segment_ms=200)
        self.back_up("t")
        self.await_copies(self.old_node, "t", len(RECORDS))
        copy = self.copy_disk()
        # The original's metadata stays ahead, so the clone recognises it at once.
        self.old.run("topic", "create", "wide", "--partitions", 200)
        self.back_up("t", MORE)
        self.old_node.kill()
        clone = self.enterContext(self.clone_without_backups(copy))
        processes.wait_until(lambda: any("is a clone" in line for line in clone.server.lines()), "the warning", 20)
        site = Site(clone.address)
        self.await_clone_mark(site)
        site.run("config", "alter", "--brokers", "--add", "moldau.remote.clone=false")
        site.write("t", OTHER, *tiers.SMALL_BATCHES)
        self.await_copies(clone, "t", len(RECORDS + OTHER))

    def copy_segments_unseen(self):
        """Stops the original. A node from a copy of its disk then adds remote segments, but no backup."""
        with self.clone_without_backups(self.stop_and_copy()) as clone:
            Site(clone.address).write("t", OTHER, *tiers.SMALL_BATCHES)
            self.await_copies(clone, "t", len(RECORDS + OTHER))

    def test_restore_leaves_out_segments_of_a_clone_that_the_original_never_saw(self):
        self.fill_tiered()
        self.copy_segments_unseen()
        self.old_node.start()
        self.back_up("t", MORE)
        self.old_node.kill()
        _, site, _ = self.start()
        plan = site.json(*self.restore, "--execute")
        self.assertTrue(site.read("t") == RECORDS + MORE)
        starts = [each["start"] for each in plan["omissions"] if "backups do not know" in each["reason"]]
        self.assertEqual(min(starts), len(RECORDS))

    def test_restore_asks_about_segments_of_a_broker_that_started_after_the_last_backup(self):
        self.fill_tiered()
        self.copy_segments_unseen()
        _, site, _ = self.start()
        message = site.rejects(*self.restore, "--execute")
        self.assertRegex(message, "offsets 1000 to 1599 of t-0 .*--accept-unconfirmed")
        self.assertNotIn("t", site.run("topic", "list").split())
        for flag, expected in (("--accept-loss", RECORDS), ("--accept-unconfirmed", RECORDS + OTHER)):
            name = flag.strip("-")
            site.run(*self.restore, "--topics", "t", "--as", name, flag, "--execute")
            self.assertTrue(site.read(name) == expected, flag)

    def test_copy_of_running_disks_leaves_out_the_later_segments_of_its_source(self):
        self.fill_tiered()
        self.old_node.server.pause()
        copy = self.copy_data()
        earlier = {path: path.read_bytes() for path in self.root.glob("moldau/*/*/*")}
        self.old_node.server.resume()
        self.old.write("t", OTHER, *tiers.SMALL_BATCHES)
        self.await_copies(self.old_node, "t", len(RECORDS + OTHER))
        self.old_node.kill()
        # As if the source had been lost before its next backup.
        for path in self.root.glob("moldau/*/*/*"):
            path.unlink()
        for path, content in earlier.items():
            path.write_bytes(content)
        with self.node_from(copy) as successor:
            Site(successor.address).write("t", MORE, *tiers.SMALL_BATCHES)
            backups.wait_for_end(self.root, "t", len(RECORDS + MORE))
        _, site, _ = self.start()
        site.run(*self.restore, "--execute")
        self.assertTrue(site.read("t") == RECORDS + MORE)

    def test_time_does_not_choose_the_backup_of_a_clone(self):
        self.back_up("t")
        # The copy is newer than all backups, so the clone takes itself for the same cluster at a new address.
        self.old_node.server.pause()
        with self.node_from(self.copy_data()) as clone:
            Site(clone.address).write("t", OTHER)
            backups.wait_for_end(self.root, "t", len(RECORDS + OTHER))
        during_clone = backups.now()
        self.old_node.server.resume()
        backups.wait_for(self.root, lambda each: each.get("clone_writers"), "a backup that names the clone")
        self.old.run(*self.restore, "--topics", "t", "--as", "then", "--at", during_clone, "--execute")
        self.assertTrue(self.old.read("then") == RECORDS)

    def test_undo_asks_before_it_takes_the_backup_of_another_cluster(self):
        self.back_up("t")
        copy = self.stop_and_copy()
        before_clone = backups.now()
        with self.node_from(copy) as clone:
            Site(clone.address).run("topic", "create", "wide", "--partitions", 200)  # Its metadata stays ahead.
            Site(clone.address).write("t", OTHER)
            backups.wait_for_end(self.root, "t", len(RECORDS + OTHER))
        self.old_node.start()
        self.old.run("topic", "delete", "t")
        undo = (*self.restore, "--topics", "t", "--execute")
        self.assertIn(f"written by the broker at {clone.address}", self.old.rejects(*undo))
        self.old.run(*undo, "--at", before_clone)
        self.assertTrue(self.old.read("t") == RECORDS)

    def test_topic_without_a_backup_is_not_rebuilt_from_unknown_segments(self):
        self.back_up("t")
        with self.clone_without_backups(self.stop_and_copy()) as clone:
            tiers.create(Site(clone.address), "later", segment_ms=200)
            Site(clone.address).write("later", OTHER, *tiers.SMALL_BATCHES)
            self.await_copies(clone, "later", len(OTHER))
        _, site, _ = self.start()
        self.assertIn("--accept-unconfirmed", site.rejects(*self.restore, "--topics", "later", "--execute"))
        site.run(*self.restore, "--topics", "later", "--accept-unconfirmed", "--execute")
        self.assertTrue(site.read("later") == OTHER)


if __name__ == "__main__":
    unittest.main()
