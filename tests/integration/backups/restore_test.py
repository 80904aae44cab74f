#!/usr/bin/env python3
"""`moldau remote restore` rebuilds a node from its store."""

import json
import os
import re
import struct
import unittest

import integration
from integration import processes
from restoring import RECORDS, SETTINGS, RestoringTest

# isort: split
import backups
import tiers
from cutting_proxy import CuttingProxy
from mirrors import Site
from object_stores import find_orphans, remote, without_temporary_files
from schema_registry import avro_record

OFFSET_COMMIT = 8


class RestoreTest(RestoringTest):
    def test_records_settings_groups_acls_and_schemas_come_back(self):
        self.fill("t")
        self.old.run("topic", "create", "plain", "--partitions", 2, "--config", "retention.ms=1234567")
        self.old.run("topic", "trim", "t:0", "--before", 100, "--execute")
        self.old.run("consume", "t", "--group", "readers", "--from-beginning", "--max-messages", 400)
        self.old.run("acl", "grant", "app", "--producer", "--topic", "t")
        self.old_registry.register("first", avro_record("First", "a"))
        schema_id = self.old_registry.register("t-value", avro_record("Order", "a"))
        self.await_backup('"start":100,', "[0,500]", "User:app", "Order")
        self.old_node.kill()

        node, site, registry = self.start()
        self.assertIn("100 to 999", site.run(*self.restore))
        self.assertNotIn("plain", site.run("topic", "list"))
        for _ in range(2):
            site.run(*self.restore, "--execute")
        self.assertEqual(site.read("t", "-f", "%o:%s\n"), [f"{at}:{RECORDS[at]}" for at in range(100, 1000)])
        site.write("t", ["new"])
        self.assertEqual(site.run("consume", "t", "--group", "readers", "-e").split(), [*RECORDS[500:], "new"])
        self.assertIn("1234567", site.run("config", "describe", "--topic", "plain"))
        self.assertIn("User:app", site.run("acl", "list"))
        self.assertIn("Order", json.dumps(registry.schema(schema_id)))
        self.await_copies(node, "t", len(RECORDS) + 1)
        node.kill()
        node.start()
        self.assertEqual(site.read("t"), [*RECORDS[100:], "new"])
        self.assertEqual(without_temporary_files(find_orphans(self.directory, self.store, node.address)), {})

    def test_group_is_restored_although_its_coordinator_learns_of_the_topic_late(self):
        self.fill("orders")
        self.old.run("consume", "orders", "--group", "readers", "--from-beginning", "--max-messages", 400)
        self.await_backup("[0,400]")
        self.old_node.kill()
        (port,) = processes.free_ports(1)
        advertised = {"advertised.listeners": f"PLAINTEXT://127.0.0.1:{port}"}
        node = self.enterContext(integration.broker(**SETTINGS | self.store | advertised))
        hidden = []

        def hide_topic_from_first_commits(frame):
            if struct.unpack_from(">h", frame, 4)[0] != OFFSET_COMMIT or b"orders" not in frame or len(hidden) == 3:
                return frame
            hidden.append(frame)
            return frame.replace(b"orders", b"absent")

        proxy = CuttingProxy(port, node.port, seed=0)
        self.addCleanup(proxy.close)
        proxy.is_cutting, proxy.rewrite = False, hide_topic_from_first_commits
        site = Site(node.address)
        site.run(*self.restore, "--execute")
        self.assertEqual(len(hidden), 3)
        self.assertEqual(site.run("consume", "orders", "--group", "readers", "-e").split(), RECORDS[400:])

    def test_source_and_restored_topic_lose_nothing_to_each_other(self):
        for topic in ("a", "b", "unwanted"):
            self.fill(topic)
        self.await_backup("unwanted")
        _, site, _ = self.start()
        site.run(*self.restore, "--topics", "a,b", "--execute")
        self.assertNotIn("unwanted", site.run("topic", "list"))
        self.old.run("topic", "delete", "a")
        site.run("config", "alter", "--topic", "b", "--add", "retention.ms=1")
        for topic in ("a", "b"):
            processes.wait_until(
                lambda t=topic: len({path.parent for path in self.root.glob(f"{t}-*/0/*")}) == 1, topic
            )
        self.assertEqual(site.read("a"), RECORDS)
        self.assertEqual(self.old.read("b"), RECORDS)
        processes.wait_until(lambda: len(list(self.root.glob("moldau/*/backups"))) == 2, "backups of both clusters")
        self.assertIn("--backup", self.start()[1].rejects(*self.restore))

    def test_transaction_whose_end_was_not_copied_is_aborted(self):
        tiers.create(self.old, "t")
        self.old.write("t", ["first"])
        self.old.write("t", RECORDS, "--transactional", *tiers.SMALL_BATCHES)
        tiers.wait_until_released(self.old_node.data / "t-0")
        backups.wait_for_end(self.root, "t", tiers.segment_bases(self.old_node.data / "t-0")[0])
        _, site, _ = self.start()
        site.run(*self.restore, "--execute")
        site.write("t", ["new"])
        self.assertEqual(site.read("t"), ["first", "new"])

    def lose_segment(self, index):
        """Returns its offsets, and the flag that names the lost cluster."""
        self.fill("t")
        backup = backups.wait_for_end(self.root, "t", len(RECORDS))
        self.old_node.kill()
        manifests = sorted(self.root.glob("t-*/0/*.rsm-manifest"))
        starts = [*(int(path.name[:20]) for path in manifests), len(RECORDS)]
        manifests[index].unlink()
        index %= len(manifests)
        return starts[index], starts[index + 1], f"--backup={backup['name']}"

    def expect_loss(self, start, end, backup, flag, expected):
        _, site, _ = self.start()
        message = site.rejects(*self.restore, backup, "--execute")
        self.assertIn(f"lacks the offsets {start} to {end - 1}", message)
        self.assertIn(flag, message)
        self.assertNotIn("t", site.run("topic", "list").split())
        site.run(*self.restore, backup, flag, "--execute")
        self.assertEqual(site.read("t"), expected)

    def test_either_side_of_a_gap_is_restored_only_with_a_flag(self):
        start, end, backup = self.lose_segment(1)
        self.expect_loss(start, end, backup, "--accept-loss", RECORDS[:start])
        self.expect_loss(start, end, backup, "--after-gaps", RECORDS[end:])

    def test_missing_first_segment_is_a_loss(self):
        start, end, backup = self.lose_segment(0)
        self.expect_loss(start, end, backup, "--after-gaps", RECORDS[end:])

    def test_missing_last_segment_is_a_loss(self):
        start, end, backup = self.lose_segment(-1)
        self.expect_loss(start, end, backup, "--accept-loss", RECORDS[:start])

    def test_topic_that_only_the_store_knows_is_listed_and_can_be_restored(self):
        self.fill("known")
        self.old.run("topic", "create", "plain")
        first = self.await_backup('"plain"')
        self.fill("late")
        self.old_node.kill()
        for path in self.root.glob("moldau/*/backups/*.json"):
            if '"late"' in path.read_text():
                path.unlink()
        _, site, _ = self.start()
        owner = f"--backup={first['name'].split('/')[0]}"
        plan = site.json(*self.restore, owner, "--execute")
        self.assertEqual([each["topic"] for each in plan["omissions"]], ["late"])
        self.assertRegex("\n".join(plan["notes"]), "restored empty.*: plain")
        late = (*self.restore, owner, "--topics", "late", "--execute")
        self.assertIn("no backup names these topics", site.rejects(*late))
        site.run(*late, "--accept-loss")
        self.assertEqual(site.read("late"), RECORDS)

    def test_compacted_topic_whose_tiering_has_not_ended_returns_tiered(self):
        self.fill("t")
        backups.wait_for_end(self.root, "t", len(RECORDS))
        self.old_node.kill()
        path = max(self.root.glob("moldau/*/backups/*.json"))
        backup = json.loads(path.read_text())
        backup["declaration"], count = re.subn(
            r"( +)remote\.storage\.enable: .*", r"\1cleanup.policy: compact", backup["declaration"]
        )
        self.assertEqual(count, 1)
        path.write_text(json.dumps(backup))
        _, site, _ = self.start()
        self.assertIn("tiered topic without compaction", "\n".join(site.json(*self.restore, "--execute")["notes"]))
        self.assertEqual(site.read("t"), RECORDS)

    def test_segments_that_were_copied_after_the_last_backup_are_left_out(self):
        self.fill("t")
        backups.wait_for_end(self.root, "t", len(RECORDS))
        self.old_node.stop()
        self.old_node.start(**{"moldau.remote.backup.interval.ms": 0})
        self.old.write("t", RECORDS, *tiers.SMALL_BATCHES)
        self.await_copies(self.old_node, "t", 2 * len(RECORDS))
        self.old_node.kill()
        _, site, _ = self.start()
        plan = site.json(*self.restore, "--execute")
        self.assertEqual(site.read("t"), RECORDS)
        self.assertEqual([(each["start"], each["end"]) for each in plan["omissions"]], [(1000, 2000)])

    def test_earlier_backup_names_its_segments_after_its_packs_are_gone(self):
        self.fill("t")
        earlier = backups.wait_for_end(self.root, "t", len(RECORDS))
        for path in self.root.glob("moldau/*/packs/*.pack"):
            path.unlink(missing_ok=True)
        self.old.write("t", RECORDS, *tiers.SMALL_BATCHES)
        backups.wait_for_end(self.root, "t", 2 * len(RECORDS))
        self.old_node.kill()
        owner, time_ms = earlier["name"].split("/")
        (self.root / f"moldau/{owner}/backups/{int(time_ms):020}.json").write_text(json.dumps(earlier))
        _, site, _ = self.start()
        site.run(*self.restore, f"--backup={earlier['name']}", "--execute")
        self.assertEqual(site.read("t"), RECORDS)

    def test_segments_without_their_list_are_restored_only_with_a_flag(self):
        self.fill("t")
        backups.wait_for_end(self.root, "t", len(RECORDS))
        self.old_node.kill()
        for path in self.root.glob("moldau/*/packs/*.pack"):
            path.unlink()
        self.assertEqual(remote(self.directory, self.store, "verify").returncode, 1)
        _, site, _ = self.start()
        self.assertIn("list of remote segments cannot be read", site.rejects(*self.restore, "--execute"))
        site.run(*self.restore, "--accept-loss", "--execute")
        self.assertEqual(site.read("t"), RECORDS)

    def test_throttled_uploads_do_not_hold_up_the_list_of_segments(self):
        self.old.run("config", "alter", "--brokers", "--add", "remote.log.manager.copy.max.bytes.per.second=10")
        tiers.create(self.old, "t")
        self.old.write("t", RECORDS, *tiers.SMALL_BATCHES)
        backups.wait_for_end(self.root, "t", 1)

    def test_odd_names_and_a_large_schema_survive(self):
        self.fill("t")
        group, latin = "readers\u00a0", os.fsdecode(b"caf\xe9")
        self.old.run("consume", "t", "--group", group, "--from-beginning", "--max-messages", 400)
        self.old.run("config", "alter", "--group", group, "--add", "share.auto.offset.reset=earliest")
        self.old.run("config", "alter", "--topic", "t", "--add", f"confluent.schema.validation.context.name={latin}")
        fields = [{"name": f"f{number}", "type": "int"} for number in range(32_000)]
        large = json.dumps({"type": "record", "name": "Large", "fields": fields}, separators=(",", ":"))
        schema_id = self.old_registry.register("t-value", large)
        self.await_backup("f31999", "[0,400]")
        expected = self.old.run("export")
        self.old_node.kill()
        _, site, registry = self.start()
        site.run(*self.restore, "--execute")
        self.assertIn("f31999", json.dumps(registry.schema(schema_id)))
        self.assertEqual(site.run("consume", "t", "--group", group, "-e").split(), RECORDS[400:])
        exported = [line for line in site.run("export").splitlines() if "mirror" not in line]
        self.assertEqual(exported, expected.splitlines())

    def test_existing_topic_is_not_overwritten(self):
        self.fill("t")
        self.old.run("topic", "create", "plain")
        self.old.write("plain", ["old"])
        self.old.run("consume", "plain", "--group", "readers", "--from-beginning", "--max-messages", 1)
        name = self.await_backup("readers")["name"].split("/")[0]
        _, site, _ = self.start()
        site.run("topic", "create", "t", "plain")
        site.write("plain", ["other"])
        self.assertIn("exists already", site.rejects(*self.restore, "--execute"))
        site.run(*self.restore, f"--backup={name}", "--topics", "plain", "--execute")
        self.assertNotIn("readers", site.run("group", "list"))


if __name__ == "__main__":
    unittest.main()
