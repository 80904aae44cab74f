#!/usr/bin/env python3
"""A running node gets back the records that a mistake has deleted, from the store alone."""

import json
import re
import time
import unittest

from integration import processes
from restoring import HOUR_MS, IDLE, RECORDS, RestoringTest

# isort: split
import backups
import tiers

MORE = tiers.values(1000, 1500)


class UndoTest(RestoringTest):
    settings = {backups.DELAY_KEY: HOUR_MS}  # noqa: RUF012

    def await_deletion(self, topic, kind):
        def find():
            return next((each for each in self.listed() if (each["topic"], each.get("deleted")) == (topic, kind)), None)

        until_ms = processes.wait_until(find, f"the deletion in {topic}")["restorable_until"]
        self.assertAlmostEqual(until_ms, time.time() * 1000 + HOUR_MS, delta=1000 * processes.DEADLINE_S)

    def fill_compacted(self, topic):
        self.old.run("topic", "create", topic, "-c", "cleanup.policy=compact", "-c", f"{backups.RECORDS_KEY}=true")
        self.old.write(topic, [f"{number}:{value}" for number, value in enumerate(RECORDS)], "--key-separator", ":")

    def test_one_command_brings_a_deleted_topic_back_with_its_offsets(self):
        self.fill("tiered")
        self.fill_compacted("compacted")
        for topic in ("tiered", "compacted"):
            self.old.run("consume", topic, "--group", topic, "--from-beginning", "--max-messages", 400)
            backups.wait_for_end(self.root, topic, len(RECORDS))
        backups.wait_for(self.root, lambda each: str(each["groups"]).count("[0, 400]") == 2)
        self.old.run("topic", "delete", "tiered", "compacted")
        for topic in ("tiered", "compacted"):
            self.await_deletion(topic, "topic")
        self.old_node.kill()
        self.old_node.start()
        for topic in ("tiered", "compacted"):
            for _ in range(2):
                self.old.run(*self.restore, "--topics", topic, "--execute")
            self.assertEqual(self.old.read(topic), RECORDS)
            self.assertEqual(self.old.run("consume", topic, "--group", topic, "-e").split(), RECORDS[400:])

    def test_advice_for_a_present_topic_keeps_its_records(self):
        self.fill("t")
        backups.wait_for_end(self.root, "t", len(RECORDS))
        message = self.old.rejects(*self.restore, "--topics", "t", "--execute")
        self.assertNotIn("delet", message)
        self.assertIn("--topics t --as NEW_NAME", message)
        self.old.run(*self.restore, "--topics", "t", "--as", "beside", "--execute")
        self.assertEqual([self.old.read(topic) for topic in ("t", "beside")], [RECORDS, RECORDS])

    def test_topic_that_a_client_has_created_again_does_not_hide_the_deleted_one(self):
        self.fill("t")
        first_id = backups.wait_for_end(self.root, "t", len(RECORDS))["topics"][0]["id"]
        self.old.run("topic", "delete", "t")
        self.old.run("topic", "create", "t")
        backups.wait_for(self.root, lambda each: [topic for topic in each["topics"] if topic["id"] != first_id])
        self.assertIn("you may also delete it", self.old.rejects(*self.restore, "--topics", "t", "--execute"))
        self.old.run("topic", "delete", "t")
        self.old.run(*self.restore, "--topics", "t", "--execute")
        self.assertEqual(self.old.read("t"), RECORDS)

    def test_deleted_topic_and_its_successor_with_records_need_a_choice(self):
        self.fill_compacted("t")
        backups.wait_for_end(self.root, "t", len(RECORDS))
        self.old.run("topic", "delete", "t")
        self.old.run("topic", "create", "t", "-c", f"{backups.RECORDS_KEY}=true")
        self.old.write("t", ["later"])
        backups.wait_for(self.root, lambda each: backups.end(each, "t") == 1)
        asked = self.old.rejects(*self.restore, "--topics", "t", "--as", "first", "--execute")
        advised = self.old.rejects(*self.restore, "--topics", "t", "--execute")
        for name, message in (("first", asked), ("second", advised)):
            flag = re.search(r"--backup=[\w/-]+", message).group()
            self.old.run(*self.restore, "--topics", "t", "--as", name, flag, "--execute")
            self.assertEqual(self.old.read(name), RECORDS)

    def test_topics_that_were_deleted_at_different_times_do_not_share_a_backup(self):
        for topic in ("a", "b"):
            self.fill_compacted(topic)
            backups.wait_for_end(self.root, topic, len(RECORDS))
        self.old.run("topic", "delete", "a")
        self.await_deletion("a", "topic")
        self.old.write("b", ["key:later"], "--key-separator", ":")
        backups.wait_for_end(self.root, "b", len(RECORDS) + 1)
        self.old.run("topic", "delete", "b")
        self.assertIn("more records of topic 'b'", self.old.rejects(*self.restore, "--topics", "a,b", "--execute"))
        self.assertIn("'typo' matches no topic", self.old.rejects(*self.restore, "--topics", "a,typo"))
        self.old.run(*self.restore, "--topics", "b", "--execute")
        self.assertEqual(self.old.read("b"), [*RECORDS, "later"])

    def test_topic_whose_segments_no_backup_lists_is_not_restored_empty(self):
        tiers.create(self.old, "t", **IDLE)
        self.await_backup('"t"')
        self.old_node.stop()
        self.old_node.start(**{"moldau.remote.backup.interval.ms": 0})
        self.old.write("t", RECORDS, *tiers.SMALL_BATCHES)
        self.await_copies(self.old_node, "t", len(RECORDS))
        self.old.run("topic", "delete", "t")
        undo = (*self.restore, "--topics", "t", "--execute")
        self.assertIn("--all-segments takes those", self.old.rejects(*undo))
        self.old.run(*undo, "--all-segments")
        self.assertEqual(self.old.read("t"), RECORDS)

    def test_list_of_a_catalogue_that_has_lost_records_replaces_no_earlier_one(self):
        self.fill("t")
        earlier = backups.wait_for_end(self.root, "t", len(RECORDS))
        self.old_node.kill()
        owner, time_ms = earlier.pop("name").split("/")
        for path in self.root.glob("moldau/*/*/*"):
            path.unlink()
        emptied = [each | {"extents": [], "truncations": 1} for each in earlier["catalogue"]]
        for time_of_backup, backup in ((int(time_ms), earlier), (int(time_ms) + 1, earlier | {"catalogue": emptied})):
            (self.root / f"moldau/{owner}/backups/{time_of_backup:020}.json").write_text(json.dumps(backup))
        _, site, _ = self.start()
        chosen = (*self.restore, f"--backup={owner}/{time_ms}", "--execute")
        self.assertIn("list of remote segments cannot be read", site.rejects(*chosen))
        site.run(*chosen, "--accept-loss")
        self.assertEqual(site.read("t"), RECORDS)

    def test_objects_that_a_lost_catalogue_named_are_no_orphans(self):
        self.fill("t")
        self.old.run("topic", "alter", "__remote_log_metadata", "--add", "moldau.protected=false")
        self.old.run("topic", "delete", "__remote_log_metadata")

        def find_problems():
            done = self.old.attempt("remote", "orphans", *self.restore[2:], "-o", "json")
            return {each["problem"] for each in json.loads(done.stdout or "[]")}

        self.assertEqual(processes.wait_until(find_problems, "the objects"), {"may fill a gap"})

    def test_backup_from_the_future_makes_a_time_unreliable(self):
        self.fill("t")
        backups.wait_for_end(self.root, "t", len(RECORDS))
        path = max(self.root.glob("moldau/*/backups/*.json"))
        path.with_name(f"{int(path.stem) + HOUR_MS:020}.json").write_bytes(path.read_bytes())
        message = self.old.rejects(*self.restore, "--topics", "t", "--as", "u", "--at", backups.now())
        self.assertIn("a clock is or was wrong", message)

    def test_restore_after_a_trim_begins_where_the_backup_does(self):
        """The segment with the offsets from 1000 on is copied after the trim, and its first records have epoch 0."""
        self.fill("t")
        self.old.run("config", "alter", "--topic", "t", "--add", "segment.ms=3600000")
        self.old.write("t", MORE[:50])
        self.old_node.stop()
        self.old_node.start()
        self.old.write("t", MORE[50:100])
        backups.wait_for(self.root, lambda each: backups.partition(each, "t").get("seen_end") == 1100)
        before = backups.now()
        self.old.run("topic", "trim", "t:0", "--before", 1075, "--execute")
        self.old.write("t", MORE[100:], *tiers.SMALL_BATCHES)
        self.old.run("config", "alter", "--topic", "t", "--add", "segment.ms=200")
        backups.wait_for_end(self.root, "t", 1500)
        self.await_deletion("t", "records")
        plan = self.old.json(*self.restore, "--topics", "t", "--as", "undone", "--execute")
        self.assertEqual([(each["start"], each["end"]) for each in plan["omissions"]], [(0, 1075)])
        undo = (*self.restore, "--topics", "t", "--at", before, "--execute", "--as")
        self.assertIn("was restored before", self.old.rejects(*undo, "undone"))
        self.old.run(*undo, "whole")
        self.old_node.kill()
        self.old_node.start()
        self.assertEqual(self.old.read("whole"), RECORDS + MORE[:100])

    def test_records_that_a_lowered_retention_has_deleted_return(self):
        self.fill("t")
        backups.wait_for_end(self.root, "t", len(RECORDS))
        before = backups.now()
        self.old.run("config", "alter", "--topic", "t", "--add", "retention.ms=1")
        self.await_deletion("t", "records")
        self.old.write("t", MORE, *tiers.SMALL_BATCHES)
        backups.wait_for(self.root, lambda each: backups.partition(each, "t")["start"] == 1500)
        self.old.run(*self.restore, "--topics", "t", "--as", "whole", "--at", before, "--execute")
        self.assertEqual(self.old.read("whole")[:1000], RECORDS)

    def test_restore_of_records_that_expire_at_once_needs_another_retention(self):
        self.old.run("topic", "create", "t", "-c", "retention.ms=1", "-c", f"{backups.RECORDS_KEY}=true")
        self.old.write("t", RECORDS)
        backups.wait_for_end(self.root, "t", len(RECORDS))
        self.old.run("topic", "delete", "t")
        self.assertIn("--set retention.ms=-1", self.old.rejects(*self.restore, "--topics", "t", "--execute"))
        self.old.run(*self.restore, "--topics", "t", "--set", "retention.ms=-1", "--execute")
        self.assertEqual(self.old.read("t"), RECORDS)


if __name__ == "__main__":
    unittest.main()
