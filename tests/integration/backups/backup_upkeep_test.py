#!/usr/bin/env python3
"""Backups say what they can restore, and neither a tenant, a clock nor a full store stops them."""

import json
import os
import struct
import time
import unittest

import integration
from integration import processes
from restore_choices_test import MORE, WholeBackups
from restoring import HOUR_MS, RECORDS, RestoringTest

# isort: split
import backups
import moldau_broker
import tiers
import wire
from mirrors import Site
from object_stores import StrictS3, remote, s3_settings

BUILT_CLOCK = moldau_broker.ROOT / "build/release/tests/integration/libshifted_clock.so"
SHIFTED_CLOCK = os.environ.get("SHIFTED_CLOCK", str(BUILT_CLOCK))


class VerifyTest(WholeBackups):
    def verify(self):
        return remote(self.directory, self.store, "verify")

    def damage(self, path):
        whole = path.read_bytes()
        middle = len(whole) // 2
        path.write_bytes(whole[:middle] + b"damage" + whole[middle + 6 :])
        return whole

    def test_damage_in_any_object_is_found_without_a_cluster(self):
        tiers.create(self.old, "tiered", segment_ms=200)
        self.back_up("tiered")
        backups.wait_for(self.root, lambda each: backups.partition(each, "tiered")["copied_end"] == len(RECORDS))
        time_ms = max(self.back_up("plain")["packs"], key=lambda row: row[2])[0]
        self.old_node.kill()
        self.assertEqual(self.verify().returncode, 0)
        objects = (f"moldau/*/packs/{time_ms:020}-*.pack", "tiered-*/0/*.log", "tiered-*/0/*.indexes")
        for path in (min(self.root.glob(pattern)) for pattern in objects):
            whole = path.read_bytes()
            path.write_bytes(whole[:-1]) if path.suffix == ".indexes" else self.damage(path)
            self.assertEqual(self.verify().returncode, 1, path)
            path.write_bytes(whole)

    def test_damaged_pack_costs_only_its_damaged_batches(self):
        newest = self.back_up("t")
        self.old_node.kill()
        value = RECORDS[500].encode()
        for path in self.root.glob("moldau/*/packs/*.pack"):
            path.write_bytes(path.read_bytes().replace(value, b"x" * len(value)))
        _, site, _ = self.start()
        chosen = (*self.restore, f"--backup={newest['name']}", "--execute")
        self.assertIn("--accept-loss", site.rejects(*chosen))
        site.run(*chosen, "--accept-loss")
        restored = site.read("t")
        self.assertEqual(restored, RECORDS[: len(restored)])
        self.assertTrue(460 < len(restored) <= 500, len(restored))  # A batch holds fewer than 40 records.


class ExpiryTest(RestoringTest):
    def test_backup_whose_records_have_expired_is_not_complete(self):
        self.fill("t")
        backup = backups.wait_for_end(self.root, "t", len(RECORDS))
        self.old.run("topic", "delete", "t")
        processes.wait_until(lambda: not list(self.root.glob("t-*/0/*")), "the removal")
        self.old_node.kill()
        owner, time_ms = backup.pop("name").split("/")
        # Thinning may have removed it.
        (self.root / f"moldau/{owner}/backups/{int(time_ms):020}.json").write_text(json.dumps(backup))
        paths = sorted(self.root.glob("moldau/*/backups/*.json"))
        promising = [backups.end(json.loads(path.read_text()), "t") > 0 for path in paths]
        self.assertIn(True, promising)
        self.assertEqual([not each["complete"] for each in self.listed("--backups")], promising)


class ForgetTest(WholeBackups):
    def test_objects_of_a_lost_cluster_go_and_those_of_the_new_one_stay(self):
        tiers.create(self.old, "t", segment_ms=200)
        owner = self.back_up("t")["name"].split("/")[0]
        self.await_copies(self.old_node, "t", len(RECORDS))
        forget = ("remote", "forget", "--config", self.restore[-1], "--execute")
        _, site, _ = self.start()

        def attempt(*words):
            return moldau_broker.run(*map(str, (*forget, "-b", site.bootstrap, *words)), check=False)

        self.assertIn("may still run", attempt("--", owner).stderr)
        self.old_node.kill()
        self.assertIn("no other cluster's newest backup", attempt("--", owner).stderr)
        site.run(*self.restore, "--execute")
        site.write("t", MORE, *tiers.SMALL_BATCHES)
        own = backups.wait_for_end(self.root, "t", len(RECORDS + MORE))["name"].split("/")[0]
        self.assertEqual(attempt("--accept-loss", "--", own).returncode, 2)
        # Only the age of its last backup is left to accept.
        done = attempt("--accept-loss", "--", owner)
        self.assertEqual((done.returncode, "no other cluster's" in done.stderr), (0, False), done.stderr)
        self.assertEqual({path.parts[-3] for path in backups.objects(self.root, "moldau/*/*/*")}, {own})
        self.assertEqual(len({path.parent for path in self.root.glob("t-*/0/*")}), 1)
        self.assertEqual(site.read("t"), RECORDS + MORE)
        self.assertEqual(remote(self.directory, self.store, "verify").returncode, 0)

    def test_copy_that_lacks_the_first_records_is_no_copy(self):
        self.old.run("topic", "create", "t")
        owner = self.back_up("t")["name"].split("/")[0]
        self.old_node.kill()
        _, site, _ = self.start()
        site.run(*self.restore, "--execute")
        site.run("topic", "trim", "t", "--before", 5, "--execute")
        site.write("t", MORE, *tiers.SMALL_BATCHES)
        backups.wait_for_end(self.root, "t", len(RECORDS + MORE))
        forget = ("remote", "forget", "--config", str(self.restore[-1]), "--execute", "-b", site.bootstrap, "--", owner)
        self.assertIn("no other cluster's newest backup", moldau_broker.run(*forget, check=False).stderr)


class LargeGroupsTest(WholeBackups):
    def test_largest_groups_are_left_out_and_named(self):
        self.back_up("t")
        self.old.run("consume", "t", "--group", "readers", "--from-beginning", "--max-messages", 400)
        self.old_node.stop()
        self.old_node.start(**{"moldau.remote.backup.interval.ms": HOUR_MS})
        with wire.Connection(self.old_node.port) as connection:
            processes.wait_until(lambda: connection.commit("first", "t", [1]) == 0, "the coordinator")
            # JSON needs six bytes for each of these characters.
            for number in range(1450):
                self.assertEqual(connection.commit(f"{number}" + "\1" * 32_000, "t", [1]), 0)
        self.old.write("t", MORE)
        self.old_node.stop()
        self.old_node.start(**{"moldau.remote.backup.interval.ms": 60_000})
        metric = "moldau_remote_backup_omitted_entries"
        # The round encodes more than 256 MiB, and may begin only after the interval.
        processes.wait_until(
            lambda: integration.metric(self.metrics_port, metric), "a backup", timeout_s=360, poll_s=0.5
        )
        self.assertIn("the offsets of group", self.old.attempt("cluster", "health").stdout)
        self.old_node.kill()
        newest = backups.newest(self.root)
        self.assertEqual((backups.end(newest, "t"), newest["defects"]), (len(RECORDS + MORE), []))
        self.assertIn("readers", [each["id"] for each in newest["groups"]])


class ClockTest(WholeBackups):
    def start(self):
        self.lead = self.directory / "lead"
        self.lead.write_bytes(bytes(8))
        return super().start({"LD_PRELOAD": SHIFTED_CLOCK, "CLOCK_LEAD": str(self.lead)})

    def set_lead(self, days):
        with self.lead.open("r+b") as file:
            file.write(struct.pack("q", days * 86_400))

    def test_jump_of_two_days_removes_nothing_and_dates_nothing(self):
        tiers.create(self.old, "t", segment_ms=200)
        self.back_up("t")
        self.await_copies(self.old_node, "t", len(RECORDS))
        self.old.run("topic", "delete", "t")
        backups.wait_for(self.root, lambda each: each["deletions"])
        self.set_lead(2)
        for number in range(10):
            self.back_up(f"ahead{number}", ["value"])
        self.set_lead(0)
        self.old.run("topic", "create", "afterwards")
        newest = self.await_backup("afterwards")
        self.old.run(*self.restore, "--topics", "t", "--execute")
        self.assertEqual(self.old.read("t"), RECORDS)
        self.assertLess(int(newest["name"].split("/")[1]), time.time() * 1000 + HOUR_MS)


if os.environ.get("MOLDAU_SANITIZE"):
    del ClockTest, LargeGroupsTest  # Sanitizers take no preloaded library, and need minutes for 256 MiB of JSON.


class S3Test(unittest.TestCase):
    def start(self, settings, **of_store):
        self.s3 = self.enterContext(StrictS3(page_keys=1000))
        own = {backups.RECORDS_KEY: "true"} | settings | s3_settings(self.s3.url, **of_store)
        return Site(self.enterContext(integration.broker(**tiers.NODE | own)).address)

    def newest(self):
        objects = dict(self.s3.objects)
        return json.loads(objects.get(max((key for key in objects if "/backups/" in key), default=""), "{}"))

    def await_topics(self, *names):
        def has_them():
            return {each["name"] for each in self.newest().get("topics", [{"name": None}])} == set(names)

        processes.wait_until(has_them, f"a backup with {names}", 40)

    def test_full_store_frees_itself(self):
        site = self.start({backups.DELAY_KEY: 3000})
        site.run("topic", "create", "t", "stays")
        site.write("t", RECORDS)
        processes.wait_until(lambda: self.newest() and backups.end(self.newest(), "t") == len(RECORDS), "the backup")
        site.run("topic", "delete", "t")
        self.await_topics("stays")
        self.s3.capacity_bytes = 100_000
        site.run("topic", "create", "later")
        self.await_topics("stays", "later")

    def test_only_segments_get_the_storage_class(self):
        site = self.start({}, s3_storage_class="STANDARD_IA")
        site.run("topic", "create", "plain")
        tiers.create(site, "tiered")
        for topic in ("plain", "tiered"):
            site.write(topic, RECORDS, *tiers.SMALL_BATCHES)

        def find_classes():
            written = dict(self.s3.written_with)
            classes = {key.rpartition(".")[2]: each["x-amz-storage-class"] for key, each in written.items()}
            return {"log", "pack", "json"} <= classes.keys() and classes

        classes = processes.wait_until(find_classes, "the objects")
        self.assertEqual([classes[kind] for kind in ("log", "pack", "json")], ["STANDARD_IA", None, None])


if __name__ == "__main__":
    unittest.main()
