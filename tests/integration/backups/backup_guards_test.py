#!/usr/bin/env python3
"""Backups that stop are reported, advice works when it is followed, and no last copy goes unasked."""

import json
import re
import shlex
import shutil
import time
import unittest

import integration
from integration import processes
from restore_choices_test import MORE, WholeBackups
from restoring import HOUR_MS, RECORDS

# isort: split
import backups
import iceberg_tables as tables
import moldau_broker
import tiers
import wire
from object_stores import remote
from schema_registry import avro_record, framed


class StoppedBackupsTest(WholeBackups):
    settings = {backups.DELAY_KEY: HOUR_MS}  # noqa: RUF012

    def setUp(self):
        super().setUp()
        self.old.run("config", "alter", "--brokers", "--add", f"{backups.RECORDS_KEY}=true")

    def await_failure(self):
        processes.wait_until(
            lambda: integration.metric(self.metrics_port, "moldau_remote_backup_failing_seconds") > 0, "the metric", 20
        )

    def await_refusal(self):
        """Returns the log's line. Health says the same after a minute."""
        self.await_failure()
        return next(line for line in self.old_node.server.lines() if "none of this cluster's backups" in line)

    def test_restart_without_a_setting_of_the_store_is_reported(self):
        self.back_up("t")
        for lost, cause in (
            ({"rsm.config.storage.backend.class": ""}, "a setting of the store is missing"),
            ({"remote.log.storage.system.enable": "false"}, "remote.log.storage.system.enable"),
            ({"moldau.remote.backup.interval.ms": 0}, "moldau.remote.backup.interval.ms is 0"),
        ):
            with self.subTest(cause):
                self.old_node.stop()
                self.old_node.start(**lost)
                self.await_failure()
                health = self.old.attempt("cluster", "health")
                self.assertEqual((health.returncode, cause in health.stdout), (1, True), health.stdout)

    def test_verify_rejects_a_newest_backup_that_is_overdue(self):
        newest = self.back_up("t")
        self.old_node.kill()
        owner = newest["name"].split("/")[0]
        for path in sorted(self.root.glob("moldau/*/backups/*.json")):
            earlier = int(path.stem) - HOUR_MS // 2
            path.with_stem(f"{earlier:020}").write_text(json.dumps(json.loads(path.read_text())))
            path.unlink()
        done = remote(self.directory, self.store, "verify")
        self.assertEqual(done.returncode, 1)
        advised = re.search(rf"30 minutes old.*(--backup={owner}/\d+)", done.stderr)
        self.assertEqual(remote(self.directory, self.store, "verify", advised[1]).returncode, 0)

    def test_empty_mount_point_gets_no_backup(self):
        self.back_up("t")
        for restarts in (False, True):
            with self.subTest(restarts=restarts):
                if restarts:
                    self.old_node.stop()
                self.root.rename(self.directory / "unmounted")
                self.root.mkdir()
                if restarts:
                    self.old_node.start()
                self.old.write("t", MORE)
                self.await_refusal()
                self.assertEqual([path for path in self.root.rglob("*") if path.is_file()], [])
                shutil.rmtree(self.root)
                (self.directory / "unmounted").rename(self.root)
                backups.wait_for_end(self.root, "t", len(self.old.read("t")))

    def test_new_store_is_used_after_the_advised_command(self):
        self.back_up("t")
        self.old_node.stop()
        shutil.rmtree(self.root)
        self.root.mkdir()
        self.old_node.start()
        advice = re.search(r"run 'moldau (config alter[^']*)'", self.await_refusal())
        self.old.run(*shlex.split(advice[1]))
        backups.wait_for_end(self.root, "t", len(RECORDS))
        self.assertEqual(remote(self.directory, self.store, "verify").returncode, 0)


class LastCopyTest(WholeBackups):
    def test_forget_names_a_topic_that_was_deleted_before_the_loss(self):
        self.back_up("kept")
        owner = self.back_up("deleted")["name"].split("/")[0]
        self.old.run("topic", "delete", "deleted")
        backups.wait_for(self.root, lambda each: each["deletions"])
        self.old_node.kill()
        _, site, _ = self.start()
        site.run(*self.restore, "--execute")
        site.write("kept", MORE)
        backups.wait_for_end(self.root, "kept", len(RECORDS + MORE))
        forget = ("remote", "forget", "--config", str(self.restore[-1]), "-b", site.bootstrap, "--", owner)
        advice = re.search(r"'deleted' was deleted.*run 'moldau (remote restore [^']*)'", self.complaints(forget))
        site.run(*shlex.split(advice[1].replace("--config FILE", f"--config {self.restore[-1]}")))
        self.assertEqual(site.read("deleted"), RECORDS)
        backups.wait_for_end(self.root, "deleted", len(RECORDS))
        self.assertNotIn("last copy", self.complaints(forget))

    def complaints(self, command):
        done = moldau_broker.run(*command, check=False)
        return done.stdout + done.stderr

    def test_advice_on_removed_objects_restores_the_records(self):
        tiers.create(self.old, "t", segment_ms=200)
        self.back_up("t")
        self.await_copies(self.old_node, "t", len(RECORDS))
        backup = backups.wait_for(self.root, lambda each: backups.partition(each, "t")["copied_end"] == len(RECORDS))
        self.old_node.stop()
        versions = shutil.copytree(self.root, self.directory / "versions")
        self.old_node.start()
        self.old.run("config", "alter", "--brokers", "--add", f"{backups.DELAY_KEY}=0")
        self.old.run("topic", "delete", "t")
        processes.wait_until(lambda: not list(self.root.glob("t-*/0/*")), "the removal")
        owner, time_ms = backup["name"].split("/")
        named = f"moldau/{owner}/backups/{int(time_ms):020}.json"
        undo = (*self.restore, "--topics", "t", f"--backup={backup['name']}", "--execute")

        def find_advice():
            shutil.copy(versions / named, self.root / named)  # Thinning removes it too.
            message = self.old.rejects(*undo)
            return "The store lacks objects" in message and message

        advice = processes.wait_until(find_advice, "the advice")
        self.old.run(*shlex.split(re.search(r"moldau (config alter .*)", advice)[1]))
        for key in (named, *re.findall(r"(?m)^   (\S+/\S*)$", advice)):
            copy = shutil.copy if (versions / key).is_file() else self.copy_folder
            copy(versions / key, self.root / key)
        for number in range(5):
            self.back_up(f"round{number}", ["value"])
        self.old.run(*undo)
        self.assertEqual(self.old.read("t"), RECORDS)

    def copy_folder(self, source, target):
        shutil.copytree(source, target, dirs_exist_ok=True)

    def test_restore_does_not_write_into_the_topic_of_schemas(self):
        self.back_up("t")
        self.assertIn("schema registry", self.old.rejects(*self.restore, "--topics", "t", "--as", "_schemas"))

    def test_protection_survives_a_restore_into_a_cluster_with_shorter_defaults(self):
        self.old.run("config", "alter", "--brokers", "--add", "log.retention.ms=-1")
        self.old.run("topic", "create", "t", "--config", "moldau.protected=true")
        self.old.write("t", [json.dumps({"value": "old", "timestamp": 1000})], "--json")
        backups.wait_for_end(self.root, "t", 1)
        self.old_node.kill()
        _, site, _ = self.start()
        site.run(*self.restore, "--topics", "t", "--execute")
        self.assertIn("protected", site.rejects("topic", "alter", "t", "--delete", "retention.ms"))


class RenamedTableTest(WholeBackups):
    def start(self):
        self.lake = self.directory / "lake"
        self.settings = self.settings | {"moldau.tables.directory": self.lake}
        return super().start()

    def test_table_of_a_topic_under_a_new_name_finds_its_schemas(self):
        schema_id = self.old_registry.register("t-value", avro_record("r", "a"))
        self.old.run("topic", "create", "t")
        with wire.Connection(self.old_node.port) as connection:
            connection.produce("t", wire.record_batch([framed(schema_id, b"\2")] * 3, int(time.time() * 1000)))
        backups.wait_for_end(self.root, "t", 3)
        self.old.run(*self.restore, "--topics", "t", "--as", "renamed", "--execute")
        self.old.run("topic", "alter", "renamed", "--add", f"moldau.table.mode=schema,{tables.OFTEN}")
        self.assertEqual(tables.catch_up(self.old, "renamed")["bad_records"], 0)
        self.assertEqual(tables.row_count(self.lake, "renamed"), 3)
        self.assertEqual(tables.columns(self.lake, "renamed"), {"a": "int"})


if __name__ == "__main__":
    unittest.main()
