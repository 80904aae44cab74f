#!/usr/bin/env python3
"""Restores with a wrong time, a spare or a clone on the store, old disks, and schemas that have changed meanwhile."""

import json
import re
import shutil
import unittest

from integration import processes
from restoring import HOUR_MS, RECORDS, SETTINGS, RestoringTest

# isort: split
import backups
import moldau_broker
import tiers
import wire
from mirrors import Site
from moldau_broker import MoldauBroker
from schema_registry import avro_record

MORE, OTHER = tiers.values(1000, 1500), tiers.values(5000, 5600)


class WholeBackups(RestoringTest):
    settings = {backups.DELAY_KEY: HOUR_MS, backups.RECORDS_KEY: "true"}  # noqa: RUF012

    def back_up(self, topic, values=RECORDS):
        """Creates the topic unless it exists, and returns the backup that has the values."""
        self.old.run("topic", "create", topic, "--if-not-exists")
        self.old.write(topic, values, *tiers.SMALL_BATCHES)
        return backups.wait_for_end(self.root, topic, len(self.old.read(topic)))

    def owners(self):
        return {path.parts[-2] for path in self.root.glob("moldau/*/backups")}


class OriginTest(WholeBackups):
    def test_undo_after_a_trial_in_a_spare_takes_the_own_backups(self):
        first = self.back_up("t")
        spare_node, spare, _ = self.start()
        spare.run(*self.restore, "--execute")
        backups.wait_for(self.root, lambda each: each["cluster_id"] != first["cluster_id"] and backups.end(each, "t"))
        spare_node.kill()
        self.old.run("consume", "t", "--group", "readers", "--from-beginning", "--max-messages", 400)
        self.back_up("t", MORE)
        self.old.run("topic", "delete", "t")
        self.old.run(*self.restore, "--topics", "t", "--execute")
        self.assertEqual(self.old.run("consume", "t", "--group", "readers", "-e").split(), RECORDS[400:] + MORE)

    def test_backup_is_chosen_by_its_cluster(self):
        first = self.back_up("t")
        _, spare, _ = self.start()
        spare.run("topic", "create", "other")
        processes.wait_until(lambda: len(self.owners()) == 2, "backups of both clusters")
        _, site, _ = self.start()
        self.assertIn(first["cluster_id"], site.rejects(*self.restore))
        site.run(*self.restore, f"--backup={first['cluster_id']}", "--execute")
        self.assertEqual(site.read("t"), RECORDS)

    def test_second_run_with_an_earlier_time_does_not_keep_the_bad_records(self):
        self.back_up("t")
        before = backups.now()
        self.old.run("topic", "create", "keeps-that-backup")
        self.back_up("t", MORE)
        self.old.run("topic", "delete", "t")
        self.old.run(*self.restore, "--topics", "t", "--execute")
        earlier = (*self.restore, "--topics", "t", "--at", before, "--execute")
        self.assertIn("--as NEW_NAME", self.old.rejects(*earlier))
        self.old.run(*earlier, "--as", "good")
        self.assertEqual([self.old.read(topic) for topic in ("t", "good")], [RECORDS + MORE, RECORDS])

    def test_second_deletion_is_undone_without_a_choice(self):
        for values in (RECORDS, MORE, OTHER):
            self.back_up("t", values)
            self.old.run("topic", "delete", "t")
            backups.wait_for(self.root, lambda each: not each["topics"])
            self.old.run(*self.restore, "--topics", "t", "--execute")
        self.assertEqual(self.old.read("t"), RECORDS + MORE + OTHER)

    def copy_data(self):
        shutil.copytree(self.old_node.data, self.directory / "copy" / "data")
        return self.directory / "copy"

    def stop_and_copy(self):
        self.old_node.stop()
        return self.copy_data()

    def copy_disk(self):
        copy = self.stop_and_copy()
        self.old_node.start()
        return copy

    def node_from(self, copy):
        return MoldauBroker(copy, overrides=SETTINGS | self.settings | self.store)

    def expect_question(self, site, topics):
        """Returns the options that the restore offers for the state before a loss, and for the latest state."""
        message = site.rejects(*self.restore, "--execute")
        self.assertIn(f"{topics} may have lost records", message)
        self.assertNotIn("records were deleted", site.attempt(*self.restore).stdout)
        return re.search(r"(--backup=\S+) restores the state before the loss, and (\S+)", message).groups()

    def copy_running_disk(self):
        self.old_node.server.pause()
        copy = self.copy_data()
        self.old_node.server.resume()
        return copy

    def await_clone_mark(self, site):
        processes.wait_until(lambda: "moldau.remote.clone" in site.run("config", "describe", "--brokers"), "the mark")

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
        owner = earlier.removeprefix("--backup=").partition("/")[0]
        forget = ("remote", "forget", owner, *self.restore[2:], "--execute")
        self.assertIn(earlier, site.rejects(*forget))
        site.run(*self.restore, earlier, "--execute")
        self.assertTrue(site.read("t") == RECORDS + MORE)

        def lacks_only_the_latest_state():
            message = site.rejects(*forget)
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
        self.old_node.kill()
        shutil.rmtree(self.old_node.data)
        (copy / "data").rename(self.old_node.data)
        self.old_node.start()
        backups.wait_for(self.root, lambda each: [lost["name"] for lost in each.get("lost_records", [])] == ["later"])
        self.old_node.kill()
        _, site, _ = self.start()
        site.run(*self.restore, self.expect_question(site, "topic 'later'")[0], "--execute")
        self.assertTrue(site.read("later") == RECORDS)

    def test_old_disks_are_still_recognised_after_their_first_backup_has_failed(self):
        self.back_up("idle")
        copy = self.copy_running_disk()
        owner = self.back_up("later")["name"].partition("/")[0]
        self.old_node.kill()
        shutil.rmtree(self.old_node.data)
        (copy / "data").rename(self.old_node.data)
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
        backups.wait_for(self.root, lambda each: [lost["name"] for lost in each.get("lost_records", [])] == ["later"])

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
        self.old.run("config", "alter", *catalogue, "--add", "moldau.remote.backup.sequence=0")
        value = re.search(r"backup\.sequence\W+(\d+)", self.old.run("config", "describe", *catalogue))[1]
        self.assertGreaterEqual(int(value), reached)
        self.assertTrue(any("backup.sequence=0" in line for line in self.old_node.server.lines()))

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

    def clone_without_backups(self, copy):
        without_backups = {"moldau.remote.backup.interval.ms": 0, backups.RECORDS_KEY: "false"}
        return MoldauBroker(copy, overrides=SETTINGS | self.settings | self.store | without_backups)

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

    def fill_tiered(self):
        tiers.create(self.old, "t", segment_ms=200)
        self.back_up("t")
        self.await_copies(self.old_node, "t", len(RECORDS))
        backups.wait_for(self.root, lambda each: backups.partition(each, "t")["copied_end"] == len(RECORDS))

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


class PlanTest(WholeBackups):
    def begin_restore(self, site):
        """Lets it fail after it has created the topics."""
        packs = {path: path.read_bytes() for path in self.root.glob("moldau/*/packs/*")}
        for path, content in packs.items():
            path.write_bytes(bytes(len(content)))
        site.rejects(*self.restore, "--execute")
        for path, content in packs.items():
            path.write_bytes(content)

    def test_backups_during_a_restore_are_incomplete(self):
        self.back_up("t")
        self.old_node.kill()
        second_node, second, _ = self.start()
        self.begin_restore(second)
        second.run("topic", "create", "marker")
        partial = backups.wait_for(self.root, lambda each: '"marker"' in json.dumps(each["topics"]))
        second_node.kill()
        (listed,) = (each for each in self.listed("--backups") if each["backup"] == partial["name"])
        self.assertFalse(listed["complete"])
        _, third, _ = self.start()
        owner = f"--backup={partial['name'].split('/')[0]}"
        self.assertIn("being restored", third.rejects(*self.restore, owner, "--execute"))

    def test_repeated_run_applies_its_settings(self):
        self.back_up("t")
        self.old_node.kill()
        _, site, _ = self.start()
        self.begin_restore(site)
        site.run(*self.restore, "--set", "retention.ms=-1", "--execute")
        self.assertEqual(site.json("config", "describe", "--topic", "t", "retention.ms")[0]["value"], "-1")

    def test_step_back_to_a_complete_backup_names_the_newer_topic(self):
        self.back_up("t")
        self.old.run("topic", "create", "newer")
        self.await_backup('"newer"')
        self.old_node.kill()
        for path in self.root.glob("moldau/*/backups/*"):
            if '"newer"' in path.read_text():
                path.write_text(json.dumps(json.loads(path.read_text()) | {"defects": [{"text": "it lacks offsets"}]}))
        _, site, _ = self.start()
        self.assertIn("topic 'newer' is left out", site.rejects(*self.restore, "--execute"))
        self.assertEqual(site.read("t"), RECORDS)

    def test_time_ends_a_tiered_topic_within_a_segment(self):
        tiers.create(self.old, "t", f"--config={backups.RECORDS_KEY}=false")
        self.old.write("t", RECORDS, *tiers.SMALL_BATCHES)
        self.old.run("topic", "create", "after-the-records")
        self.await_backup("after-the-records")
        self.old.run("topic", "create", "after-that-round")
        self.await_backup("after-that-round")
        before = backups.now()
        self.old.run("topic", "create", "keeps-that-backup")
        self.old.write("t", MORE, *tiers.SMALL_BATCHES)
        backups.wait_for_end(self.root, "t", len(RECORDS) + 1)
        plan = self.old.json(*self.restore, "--topics", "t", "--as", "earlier", "--at", before, "--execute")
        self.assertEqual(self.old.read("earlier"), RECORDS)
        self.assertEqual([each["start"] for each in plan["omissions"]], [len(RECORDS)])


class SchemasTest(WholeBackups):
    def setUp(self):
        super().setUp()
        self.payment = avro_record("Payment", "cents")
        self.schema_id = self.old_registry.register("pay-value", self.payment)
        self.back_up("pay")

    def assert_schema(self, registry):
        def read():
            return json.loads(registry.call("GET", "/schemas?deleted=true")[0]["schema"])

        processes.wait_until(lambda: registry.get("/schemas?deleted=true"), "the schema", 20)
        self.assertEqual((read(), json.loads(registry.schema(self.schema_id))), (json.loads(self.payment),) * 2)

    def delete_for_good(self, registry, subject):
        for query in ("", "?permanent=true"):
            registry.call("DELETE", f"/subjects/{subject}{query}")

    def test_undo_brings_back_a_subject_that_was_deleted_for_good(self):
        self.old.run("topic", "delete", "pay")
        backups.wait_for(self.root, lambda each: each["deletions"])
        self.delete_for_good(self.old_registry, "pay-value")
        plan = self.old.json(*self.restore, "--topics", "pay", "--execute")
        self.assert_schema(self.old_registry)
        self.assertEqual(plan["schemas"], [{"id": self.schema_id, "action": "restore", "subjects": ["pay-value"]}])

    def test_topic_does_not_open_while_its_id_stands_for_another_schema(self):
        self.old_node.kill()
        _, site, registry = self.start()
        self.assertEqual(registry.register("users-value", avro_record("User", "age")), self.schema_id)
        for flags in ((), ("--execute",)):
            self.assertIn("decode as something else", site.rejects(*self.restore, "--topics", "pay", *flags))
        self.assertNotIn("pay", site.run("topic", "list").split())
        self.delete_for_good(registry, "users-value")
        site.run(*self.restore, "--topics", "pay", "--execute")
        self.assert_schema(registry)
        self.assertEqual(site.read("pay"), RECORDS)

    def test_deleted_topic_of_schemas_is_restored_by_its_name(self):
        self.old.run("topic", "delete", "_schemas")
        self.old.run(*self.restore, "--topics", "_schemas", "--execute")
        self.assert_schema(self.old_registry)

    def test_metadata_of_offsets_returns(self):
        with wire.Connection(self.old_node.port) as connection:
            connection.call(10, 0, wire.text("g"))  # FindCoordinator creates the topic of offsets.
            body = wire.commit_body("g", "pay", [7], "checkpoint-42")
            request = (wire.OFFSET_COMMIT, wire.OFFSET_COMMIT_VERSION, body)
            processes.wait_until(lambda: connection.call(*request)[-2:] == b"\0\0", "a commit")
        self.await_backup("[0,7]")
        self.old_node.kill()
        node, site, _ = self.start()
        site.run(*self.restore, "--execute")
        wanted = wire.text("g") + wire.array([wire.text("pay") + wire.array([bytes(4)])])
        with wire.Connection(node.port) as connection:
            self.assertIn(b"checkpoint-42", connection.call(wire.OFFSET_FETCH, wire.OFFSET_FETCH_VERSION, wanted))


if __name__ == "__main__":
    unittest.main()
