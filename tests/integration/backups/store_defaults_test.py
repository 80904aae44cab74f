#!/usr/bin/env python3
"""With nothing but a store set, metadata is backed up, lost objects are reported, and a restore loses no setting."""

import json
import shutil
import time
import unittest

import integration
from integration import processes
from restoring import HOUR_MS, RECORDS, RestoringTest

# isort: split
import backups
import wire
from mirrors import Site


def problems(site):
    """Returns the messages by kind."""
    found = json.loads(site.attempt("cluster", "health", "-o", "json").stdout)["problems"]
    return {each["kind"]: each["message"] for each in found}


class MetadataBackupTest(RestoringTest):
    def test_cluster_without_tiered_topics_or_backed_up_records_is_restored(self):
        self.old.run("topic", "create", "t", "--config", "retention.ms=123456")
        self.await_backup("123456")
        self.old_node.kill()
        _, site, _ = self.start()
        site.run("acl", "grant", "User:new", "--producer", "--topic", "t")
        self.await_backup("User:new")
        site.run(*self.restore, "--execute")
        self.assertIn("retention.ms: 123456", site.run("export"))

    def test_store_that_is_set_but_not_used_is_reported(self):
        wrong = self.store | {"remote.log.storage.system.enable": "true", "rsm.config.storage.backend.class": "none"}
        turned_off = self.store | {"remote.log.storage.system.enable": "false"}
        not_enabled = {key: value for key, value in self.store.items() if key.startswith("rsm.")}
        for settings, kinds in ((wrong, ["remote-backup"]), (not_enabled, ["remote-backup"]), (turned_off, [])):
            with self.subTest(settings), integration.broker(**settings) as node:
                self.assertEqual(list(problems(Site(node.address))), kinds)


class LostObjectsTest(RestoringTest):
    def await_gap(self):
        return processes.wait_until(lambda: problems(self.old).get("remote-gap"), "the lost objects in health")

    def await_no_gap(self):
        processes.wait_until(lambda: "remote-gap" not in problems(self.old), "health without lost objects")

    def test_switch_to_an_empty_store_is_reported_until_the_objects_are_there(self):
        self.fill("t")
        self.old_node.stop()
        former = self.root.rename(self.directory / "former")
        self.root.mkdir()
        self.old_node.start()
        self.assertIn(f"between the offsets 0 and {len(RECORDS) - 1}", self.await_gap())
        self.assertEqual(integration.metric(self.metrics_port, "moldau_remote_gaps"), 1)
        shutil.copytree(former, self.root, dirs_exist_ok=True)
        self.await_no_gap()
        self.assertEqual(self.old.read("t"), RECORDS)

    def test_object_that_vanishes_later_is_reported_until_its_records_are_trimmed(self):
        self.old_node.stop()
        self.old_node.start(**{"remote.log.manager.task.interval.ms": 20})
        self.fill("t")
        _, lost, later, *_ = sorted(self.root.glob("t-*/0/*.log"))
        lost.unlink()
        self.assertIn(lost.name, self.await_gap())
        self.old.run("topic", "trim", "t", "--before", int(later.name[:20]), "--execute")
        self.await_no_gap()


class EffectiveSettingsTest(RestoringTest):
    settings = {backups.RECORDS_KEY: "true", "log.retention.hours": -1, "message.max.bytes": 2_000_000}  # noqa: RUF012

    def restore_into_cluster_with_other_defaults(self, strips_defaults=False):
        """Returns the settings of the restored topic, once retention has run."""
        self.old.run("topic", "create", "t")
        month_ago = int(time.time() * 1000) - 720 * HOUR_MS
        with wire.Connection(self.old_node.port) as connection:
            connection.produce("t", wire.record_batch([b"old"], first_timestamp=month_ago))
        backups.wait_for_end(self.root, "t", 1)
        self.old_node.kill()
        for path in self.root.glob("moldau/*/backups/*.json") if strips_defaults else ():
            backup = json.loads(path.read_text())
            backup.pop("topic_defaults", None)
            path.write_text(json.dumps(backup))
        self.settings = {"log.retention.check.interval.ms": 50, "log.initial.task.delay.ms": 0}
        node, site, _ = self.start()
        site.run(*self.restore, "--execute")
        site.run("topic", "create", "expiring")
        with wire.Connection(node.port) as connection:
            for _ in range(2):  # A whole run of the retention lies between two deletions.
                connection.produce("expiring", wire.record_batch([b"old"], first_timestamp=month_ago))
                processes.wait_until(lambda: site.read("expiring") == [], "the retention")
        self.assertEqual(site.read("t"), ["old"])
        return site.run("export")

    def test_topic_keeps_the_defaults_of_the_lost_cluster(self):
        declared = self.restore_into_cluster_with_other_defaults()
        self.assertIn("max.message.bytes: 2000000", declared)
        self.assertNotIn("cleanup.policy", declared)

    def test_backup_without_defaults_loses_no_record(self):
        self.restore_into_cluster_with_other_defaults(strips_defaults=True)


if __name__ == "__main__":
    unittest.main()
