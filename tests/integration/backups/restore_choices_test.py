#!/usr/bin/env python3
"""Restores with a wrong time, a spare on the store, and schemas that have changed meanwhile."""

import json
import unittest
import uuid

from integration import processes
from restoring import HOUR_MS, IDLE, RECORDS, RestoringTest

# isort: split
import backups
import tiers
import wire
from schema_registry import avro_record, framed

MORE, OTHER = tiers.values(1000, 1500), tiers.values(5000, 5600)
FOREVER = "--config=retention.ms=-1"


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


class PlanTest(WholeBackups):
    def begin_restore(self, site):
        """Lets it fail after it has created the topics."""
        packs = {path: path.read_bytes() for path in self.root.glob("moldau/*/packs/*.pack")}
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
        for path in self.root.glob("moldau/*/backups/*.json"):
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
            advice = site.rejects(*self.restore, "--topics", "pay", *flags)
            self.assertIn("decode as something else", advice)
            self.assertNotIn("delete", advice)
        self.assertNotIn("pay", site.run("topic", "list").split())
        self.delete_for_good(registry, "users-value")
        site.run(*self.restore, "--topics", "pay", "--execute")
        self.assert_schema(registry)
        self.assertEqual(site.read("pay"), RECORDS)

    def back_up_letter(self, topic, value):
        """Gives the topic a record with the schema of another topic's subject."""
        with wire.Connection(self.old_node.port) as connection:
            connection.produce(topic, wire.record_batch([value]))
        backups.wait_for_end(self.root, topic, 1)

    def test_undo_brings_back_only_the_other_subjects_that_the_records_need(self):
        self.old_registry.register("unused-value", avro_record("Unused", "field"))
        self.old_registry.register("user-value", avro_record("User", "age"))
        guid = self.old_registry.get("/subjects/user-value/versions/1")["guid"]
        self.old.run("topic", "create", "by-id", "by-guid", FOREVER)
        self.back_up_letter("by-id", framed(self.schema_id, b"\2"))
        self.back_up_letter("by-guid", b"\1" + uuid.UUID(guid).bytes + b"\2")
        self.await_backup("unused-value", "user-value")
        self.old.run("topic", "delete", "by-id", "by-guid")
        backups.wait_for(self.root, lambda each: each["deletions"])
        for subject in ("pay-value", "unused-value", "user-value"):
            self.delete_for_good(self.old_registry, subject)
        for topic, subjects in (("by-id", ["pay-value"]), ("by-guid", ["pay-value", "user-value"])):
            self.old.run(*self.restore, "--topics", topic, "--execute")
            processes.wait_until(lambda subjects=subjects: self.old_registry.get("/subjects") == subjects, topic, 20)

    def test_topic_is_left_out_if_its_records_carry_a_taken_id_of_another_topics_subject(self):
        self.old.run("topic", "create", "letters", FOREVER)
        self.back_up_letter("letters", framed(self.schema_id, b"\2"))
        tiers.create(self.old, "tiered", FOREVER, **IDLE)
        self.back_up_letter("tiered", framed(self.schema_id, b"\2"))
        self.await_copies(self.old_node, "tiered", 1)
        self.back_up("plain")
        self.old_node.kill()
        _, site, registry = self.start()
        self.assertEqual(registry.register("users-value", avro_record("User", "age")), self.schema_id)
        printed = site.rejects(*self.restore, "--topics", "letters,tiered,plain", "--execute")
        for topic in ("letters", "tiered"):
            self.assertIn(f"topic '{topic}' is left out", printed)
            self.assertNotIn(topic, site.run("topic", "list").split())
        self.assertEqual(site.read("plain"), RECORDS)

    def test_deleted_topic_of_schemas_is_restored_by_its_name(self):
        self.old.run("topic", "alter", "_schemas", "--add", "moldau.protected=false")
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
