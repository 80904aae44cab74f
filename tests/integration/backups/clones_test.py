#!/usr/bin/env python3
"""A clone runs from a copy of the disks, and shares the store with the original."""

import unittest

import integration
from disk_copies import CopiedDisks, owner_of
from integration import processes
from restore_choices_test import MORE, OTHER
from restoring import RECORDS

# isort: split
import backups
import tiers
from mirrors import Site

PAUSED_REMOVAL = "another generation of this cluster may need them"


class ClonesTest(CopiedDisks):
    def test_outdated_clone_is_locked_out_and_the_original_goes_on(self):
        self.back_up("t")
        copy = self.copy_disk()
        self.back_up("t", MORE)
        clone = self.enterContext(self.node_from(copy))
        Site(clone.address).write("t", OTHER)
        self.await_lockout(Site(clone.address))
        processes.wait_until(lambda: any("remote new-generation" in line for line in clone.server.lines()), "advice")
        self.back_up("t", ["last"])
        self.assertEqual(self.problems(self.old), [])
        self.assertIn("not locked out", self.old.rejects("remote", "new-generation", "--execute"))
        self.old_node.kill()
        _, site, _ = self.start()
        site.run(*self.restore, "--execute")
        self.assertEqual(site.read("t"), [*RECORDS, *MORE, "last"])

    def test_fresh_clone_locks_the_original_out_until_its_new_generation(self):
        former = owner_of(self.back_up("t"))
        self.old_node.server.pause()
        with self.node_from(self.copy_data()) as clone:
            Site(clone.address).write("t", OTHER)
            backups.wait_for_end(self.root, "t", len(RECORDS + OTHER))
        self.old_node.server.resume()
        self.await_lockout(self.old)
        self.assertEqual(integration.metric(self.metrics_port, "moldau_remote_locked_out"), 1)
        self.old.write("t", MORE)
        self.assertIn("would back up", self.old.run("remote", "new-generation"))
        owner = self.begin_generation(self.old)
        backups.wait_for_end(self.root, "t", len(RECORDS + MORE), owner=owner)
        self.assertEqual(self.problems(self.old), [])
        self.assertEqual(integration.metric(self.metrics_port, "moldau_remote_locked_out"), 0)
        self.old.run(*self.restore, "--topics", "t", "--as", "undone", "--execute")
        self.assertTrue(self.old.read("undone") == RECORDS + MORE)
        _, site, _ = self.start()
        self.assertRegex(site.rejects(*self.restore), rf"(?s)several clusters.*--backup={former}")

    def test_clone_without_backups_is_locked_out_until_its_new_generation(self):
        self.fill_tiered()
        copy = self.copy_disk()
        self.back_up("t", MORE)
        self.old_node.kill()
        clone = self.enterContext(self.clone_without_backups(copy))
        site = Site(clone.address)
        self.await_lockout(site)
        site.write("t", OTHER, *tiers.SMALL_BATCHES)
        processes.wait_until(lambda: any("tiering waits" in line for line in clone.server.lines()), "the refusal")
        site.run("config", "alter", "--brokers", "--add", "moldau.remote.clone=false")  # As in Moldau 0.6.
        self.await_copies(clone, "t", len(RECORDS + OTHER))

    def test_restore_leaves_out_the_segments_of_a_clone_that_wrote_no_backup(self):
        self.fill_tiered()
        with self.clone_without_backups(self.stop_and_copy()) as clone:
            Site(clone.address).write("t", OTHER, *tiers.SMALL_BATCHES)
            self.await_copies(clone, "t", len(RECORDS + OTHER))
        _, site, _ = self.start()
        site.run(*self.restore, "--topics", "t", "--as", "first", "--execute")
        self.assertTrue(site.read("first") == RECORDS)
        self.old_node.start()
        owner = owner_of(self.fill_tiered(MORE))
        self.old_node.kill()
        plan = site.json(*self.restore, f"--backup={owner}", "--execute")
        self.assertTrue(site.read("t") == RECORDS + MORE)
        left_out = [(each["start"], each["end"]) for each in plan["omissions"] if each["topic"] == "t"]
        self.assertEqual(left_out, [(1000, 1600)])

    def test_undo_asks_before_it_takes_the_backup_of_another_cluster(self):
        self.back_up("t")
        self.old.run("topic", "create", "keeps-that-backup")
        owner, time_ms = self.await_backup("keeps-that-backup")["name"].split("/")
        with self.node_from(self.stop_and_copy()) as clone:
            Site(clone.address).run("topic", "create", "of-the-clone")
            Site(clone.address).write("t", OTHER)
            backups.wait_for_end(self.root, "t", len(RECORDS + OTHER))
        self.old_node.start()
        self.await_lockout(self.old)
        self.old.run("topic", "delete", "t")
        undo = (*self.restore, "--topics", "t", "--execute")
        self.assertIn("another copy of this cluster's disks", self.old.rejects(*undo))
        self.begin_generation(self.old)
        self.assertIn("another copy of this cluster's disks", self.old.rejects(*undo))
        self.old.run(*undo, f"--backup={owner}", "--at", time_ms)
        self.assertTrue(self.old.read("t") == RECORDS)

    def test_generations_that_run_together_remove_no_segment_of_each_other(self):
        tiers.create(self.old, "other", segment_ms=200)
        self.back_up("other")
        self.await_copies(self.old_node, "other", len(RECORDS))
        self.fill_tiered()
        copy = self.copy_disk()
        self.back_up("t", MORE)
        clone = self.enterContext(self.node_from(copy))
        site = Site(clone.address)
        owner = self.begin_generation(site)
        backups.wait_for_end(self.root, "t", len(RECORDS), owner=owner)
        for node, topic in ((clone, "t"), (self.old_node, "other")):
            Site(node.address).run("config", "alter", "--brokers", "--add", f"{backups.DELAY_KEY}=0")
            Site(node.address).run("topic", "delete", topic)
            processes.wait_until(lambda of=node: any(PAUSED_REMOVAL in line for line in of.server.lines()), "the pause")
        self.assertTrue(self.old.read("t") == RECORDS + MORE)
        self.assertTrue(site.read("other") == RECORDS)
        self.assertEqual(self.problems(self.old), ["remote-generations"])
        self.assertIn("Stop it first", self.forget(self.old, owner, "--accept-loss").stderr)
        clone.kill()
        self.assertEqual(self.forget(self.old, owner, "--accept-loss").returncode, 0)
        processes.wait_until(lambda: not list(self.root.glob("other-*/0/*")), "the removal")
        self.assertTrue(self.old.read("t") == RECORDS + MORE)
        processes.wait_until(lambda: not self.problems(self.old), "a healthy cluster")

    def test_clone_removes_no_segment_of_the_original_that_it_has_locked_out(self):
        self.fill_tiered()
        self.old_node.server.pause()
        clone = self.enterContext(self.node_from(self.copy_data()))
        site = Site(clone.address)
        site.run("topic", "create", "of-the-clone")
        self.await_backup("of-the-clone")
        self.old_node.server.resume()
        (marker,) = processes.wait_until(lambda: list(self.root.glob("moldau/*/locked-out")), "the marker")
        site.run("config", "alter", "--brokers", "--add", f"{backups.DELAY_KEY}=0")
        site.run("topic", "delete", "t")
        processes.wait_until(lambda: self.problems(site) == ["remote-generations"], "the pause")
        self.assertIn("locked out", self.forget(site, marker.parent.name).stderr)
        self.assertTrue(self.old.read("t") == RECORDS)
        self.assertEqual(self.begin_generation(self.old), marker.parent.name)

    def test_third_cluster_that_forgets_a_clone_leaves_the_segments_of_the_locked_out_original(self):
        owner = owner_of(self.fill_tiered())
        self.old_node.server.pause()
        with self.node_from(self.copy_data()) as clone:
            Site(clone.address).run("topic", "create", "of-the-clone")
            self.await_backup("of-the-clone")
        self.old_node.server.resume()
        (marker,) = processes.wait_until(lambda: list(self.root.glob("moldau/*/locked-out")), "the marker")
        _, site, _ = self.start()
        site.run("topic", "create", "of-the-third")
        objections = self.forget(site, owner).stderr
        segments = set(self.root.glob("t-*/0/*"))
        self.assertEqual(self.forget(site, owner, "--accept-loss").returncode, 0)
        self.assertEqual(set(self.root.glob("t-*/0/*")), segments)
        self.assertTrue(self.old.read("t") == RECORDS)
        self.assertIn(f"the generation {marker.parent.name} has no complete backup", objections)


if __name__ == "__main__":
    unittest.main()
