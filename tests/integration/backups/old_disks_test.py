#!/usr/bin/env python3
"""A cluster starts from disks that are older than its newest backup."""

import json
import re
import shlex
import shutil
import unittest

from disk_copies import CopiedDisks, owner_of
from integration import processes
from restore_choices_test import MORE, OTHER
from restoring import RECORDS

# isort: split
import backups
import tiers
from mirrors import Site
from object_stores import find_orphans, remote, without_temporary_files
from schema_registry import avro_record

CATALOGUE = ("config", "alter", "--topic", "__remote_log_metadata")


class OldDisksTest(CopiedDisks):
    def put_back(self, copy):
        self.old_node.kill()
        shutil.rmtree(self.old_node.data)
        shutil.copytree(copy / "data", self.old_node.data)

    def objections_to_forgetting(self, site, owner):
        done = self.forget(site, owner)
        self.assertEqual(done.returncode, 1)  # That cluster has written a backup just now.
        return done.stderr

    def follow_advice(self, site, message):
        advice = re.search(r"run 'moldau remote restore --config FILE ([^']*)'", message)
        self.assertIsNotNone(advice, message)
        site.run(*self.restore, *shlex.split(advice[1]))

    def test_old_disks_change_nothing_in_the_store_also_after_a_restart(self):
        self.fill_tiered()
        copy = self.copy_disk()
        self.fill_tiered(MORE)
        self.put_back(copy)
        before = self.stored()
        for _ in range(2):
            self.old_node.start(**{backups.DELAY_KEY: 0})
            self.await_lockout(self.old)
            self.old.write("t", OTHER, *tiers.SMALL_BATCHES)
            self.old.run("topic", "trim", "t", "--before", 500, "--execute")
            processes.wait_until(
                lambda: any("tiering waits" in line for line in self.old_node.server.lines()), "the refusal"
            )
            self.old_node.stop()
        self.assertTrue(self.stored() == before)
        _, site, _ = self.start()
        site.run(*self.restore, "--execute")
        self.assertTrue(site.read("t") == RECORDS + MORE)

    def test_each_generation_restores_its_own_records(self):
        self.back_up("plain")
        self.fill_tiered()
        copy = self.copy_disk()
        self.back_up("plain", MORE)
        histories = {owner_of(self.fill_tiered(MORE)): MORE}
        for values in (OTHER[:300], OTHER):
            self.put_back(copy)
            self.old_node.start()
            histories[self.begin_generation(self.old)] = values
            self.old.write("plain", values)
            self.old.write("t", values, *tiers.SMALL_BATCHES)
            self.await_copies(self.old_node, "t", len(RECORDS + values))
            for topic in ("plain", "t"):
                backups.wait_for_end(self.root, topic, len(RECORDS + values), owner=list(histories)[-1])
        self.assertIn(
            "must not be deleted", self.old.rejects(*CATALOGUE, "--delete", "moldau.remote.backup.generation")
        )
        self.old_node.kill()
        self.assertEqual(len(histories), 3)
        for owner, values in histories.items():
            _, site, _ = self.start()
            site.run(*self.restore, f"--backup={owner}", "--execute")
            self.assertTrue([site.read(topic) for topic in ("plain", "t")] == [RECORDS + values] * 2, owner)

    def test_forget_guards_the_former_generation_and_keeps_the_common_segments(self):
        self.fill_tiered()
        copy = self.copy_disk()
        former = owner_of(self.fill_tiered(MORE))
        self.put_back(copy)
        self.old_node.start()
        owner = self.begin_generation(self.old)
        self.fill_tiered(OTHER)  # It has all offsets of the former generation, but other records there.
        objections = self.objections_to_forgetting(self.old, former)
        self.assertIn("no other cluster's newest backup has, such as 't'", objections)
        self.follow_advice(self.old, objections)
        self.assertTrue(self.old.read("NEW_NAME") == RECORDS + MORE)
        backups.wait_for_end(self.root, "NEW_NAME", len(RECORDS + MORE))
        self.assertNotIn("no other cluster's", self.objections_to_forgetting(self.old, former))
        self.assertEqual(self.forget(self.old, owner, "--accept-loss").returncode, 2)
        self.assertEqual(self.forget(self.old, former, "--accept-loss").returncode, 0)
        self.assertEqual(backups.objects(self.root, f"moldau/{former}/*/*"), [])
        self.assertTrue(self.old.read("t") == RECORDS + OTHER)
        self.assertEqual(without_temporary_files(find_orphans(self.directory, self.store, self.old.bootstrap)), {})
        self.assertEqual(remote(self.directory, self.store, "verify").returncode, 0)

    def test_backup_without_a_list_is_not_restored_beside_another_generation(self):
        self.fill_tiered()
        copy = self.copy_disk()
        former = owner_of(self.fill_tiered(MORE))
        self.put_back(copy)
        self.old_node.start()
        self.begin_generation(self.old)
        self.fill_tiered(OTHER)
        for path in self.root.glob(f"moldau/{former}/backups/*.json"):  # As Moldau 0.6 has written them.
            backup = json.loads(path.read_text())
            backup.pop("catalogue", None)
            path.write_text(json.dumps(backup))
        undo = (*self.restore, f"--backup={former}", "--topics", "t", "--as", "former", "--accept-loss")
        self.assertIn("another generation of the cluster", self.old.rejects(*undo, "--execute"))

    def test_forget_waits_for_the_first_backup_of_the_new_generation(self):
        self.fill_tiered()
        copy = self.copy_disk()
        former = owner_of(self.fill_tiered(MORE))
        self.put_back(copy)
        self.old_node.start(**{"moldau.remote.backup.interval.ms": 0, backups.RECORDS_KEY: "false"})
        self.begin_generation(self.old)
        self.assertIn("could stay in the store for good", self.objections_to_forgetting(self.old, former))

    def test_records_that_a_log_has_lost_are_guarded_while_no_restored_topic_has_them(self):
        self.back_up("t")
        copy = self.copy_running_disk()
        owner = owner_of(self.back_up("t", MORE))
        self.put_back(copy)
        # With a higher id the old disks pass for the newest ones, and their log looks as after an unclean election.
        self.root.rename(self.directory / "away")
        self.old_node.start()
        self.old.run(*CATALOGUE, "--add", f"moldau.remote.backup.sequence={2**62}")
        self.old.write("t", OTHER)
        (self.directory / "away").rename(self.root)
        backups.wait_for(self.root, lambda each: each.get("lost_records"))
        backups.wait_for_end(self.root, "t", len(RECORDS + OTHER))
        self.old_node.kill()
        _, site, _ = self.start()
        self.assertIn("topic 't' may have lost records", site.rejects(*self.restore, "--execute"))
        site.run(*self.restore, "--accept-loss", "--execute")
        self.assertTrue(site.read("t") == RECORDS + OTHER)
        self.follow_advice(site, self.objections_to_forgetting(site, owner))
        self.assertTrue(site.read("NEW_NAME") == RECORDS + MORE)
        backups.wait_for_end(self.root, "NEW_NAME", len(RECORDS + MORE))
        self.assertNotIn("last copy", self.objections_to_forgetting(site, owner))
        site.run("topic", "trim", "NEW_NAME", "--before", 1200, "--execute")
        backups.wait_for(self.root, lambda each: backups.partition(each, "NEW_NAME")["start"] == 1200)
        self.assertIn("may have lost records", self.objections_to_forgetting(site, owner))

    def test_forget_guards_the_schemas_that_old_disks_lack(self):
        self.back_up("t")
        self.old_registry.register("early", avro_record("Early", "cents"))
        backups.wait_for(self.root, lambda each: each["schemas"])
        copy = self.copy_running_disk()
        late_id = self.old_registry.register("late", avro_record("Late", "cents"))
        former = owner_of(backups.wait_for(self.root, lambda each: "Late" in str(each["schemas"])))
        self.put_back(copy)
        self.old_node.start()
        owner = self.begin_generation(self.old)
        backups.wait_for_end(self.root, "t", len(RECORDS), owner=owner)
        objections = self.objections_to_forgetting(self.old, former)
        self.assertIn("last copy of some schemas", objections)
        self.follow_advice(self.old, objections)
        backups.wait_for(self.root, lambda each: "Late" in str(each["schemas"]), owner=owner)
        self.assertNotIn("some schemas", self.objections_to_forgetting(self.old, former))
        self.assertEqual(self.old_registry.register("late", avro_record("Late", "cents")), late_id)

    def test_forget_guards_the_schemas_of_a_deleted_registry(self):
        self.back_up("t")
        schema_id = self.old_registry.register("early", avro_record("Early", "cents"))
        backups.wait_for(self.root, lambda each: each["schemas"])
        self.old.run("topic", "alter", "_schemas", "--add", "moldau.protected=false")
        self.old.run("topic", "delete", "_schemas")
        # The round that meets the deletion may write an incomplete backup, which a restore would pass over.
        lost = owner_of(backups.wait_for(self.root, lambda each: not each["schemas"] and not each["defects"]))
        self.old_node.kill()
        _, site, registry = self.start()
        site.run(*self.restore, "--execute")
        self.follow_advice(site, self.objections_to_forgetting(site, lost))
        backups.wait_for(self.root, lambda each: each["schemas"])
        self.assertNotIn("some schemas", self.objections_to_forgetting(site, lost))
        self.assertEqual(registry.register("early", avro_record("Early", "cents")), schema_id)

    def test_failed_backups_neither_lock_a_cluster_out_nor_let_its_copy_overtake(self):
        folder = self.root / "moldau" / owner_of(self.back_up("t")) / "backups"
        self.old_node.stop()
        # The next backup is named after the newest one, and a folder of that name makes it fail.
        future = int(backups.now()) + 50_000
        max(folder.glob("*.json")).rename(folder / f"{future:020}.json")
        obstacle = folder / f"{future + 1:020}.json"
        (obstacle / "in-the-way").mkdir(parents=True)
        copy, ids = self.copy_data(), set()
        self.old_node.start()

        def has_recorded_several():
            ids.add(self.old.run("config", "describe", *CATALOGUE[2:], "moldau.remote.backup.sequence"))
            return len(ids) > 3

        processes.wait_until(has_recorded_several, "several attempts")
        self.assertNotIn("remote-locked-out", self.problems(self.old))
        self.old_node.kill()
        shutil.rmtree(obstacle)
        with self.node_from(copy) as successor:
            Site(successor.address).write("t", MORE)
            backups.wait_for_end(self.root, "t", len(RECORDS + MORE))
            Site(successor.address).write("t", ["last"])
            backups.wait_for_end(self.root, "t", len(RECORDS + MORE) + 1)
        self.old_node.start()
        self.await_lockout(self.old)

    def test_id_of_the_backups_does_not_fall(self):
        self.back_up("t")
        self.assertIn("must not fall", self.old.rejects(*CATALOGUE, "--add", "moldau.remote.backup.sequence=0"))
        self.assertIn("be deleted", self.old.rejects(*CATALOGUE, "--delete", "moldau.remote.backup.sequence"))
        highest = 2**63 - 1
        self.old.run(*CATALOGUE, "--add", f"moldau.remote.backup.sequence=+{highest}")
        self.assertTrue(any(f"backup.sequence=+{highest}" in line for line in self.old_node.server.lines()))
        self.back_up("t", MORE)
        backups.wait_for(self.root, lambda each: each["writer"]["sequence"] == highest)

    def test_cluster_that_has_moved_with_its_newest_disks_continues_its_backups(self):
        owner = owner_of(self.back_up("t"))
        self.old_node.kill()
        self.assertFalse(any("backup.sequence" in line for line in self.old_node.server.lines()))
        with self.node_from(self.copy_data()) as moved:
            Site(moved.address).write("t", OTHER)
            backups.wait_for_end(self.root, "t", len(RECORDS + OTHER), owner=owner)
        _, site, _ = self.start()
        site.run(*self.restore, "--execute")
        self.assertTrue(site.read("t") == RECORDS + OTHER)


if __name__ == "__main__":
    unittest.main()
