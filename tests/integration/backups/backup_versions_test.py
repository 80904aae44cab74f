#!/usr/bin/env python3
"""The stores of earlier releases restore whole."""

import json
import shutil
import unittest

from restoring import RestoringTest

# isort: split
import moldau_broker
import tiers
from object_stores import remote

STORE = moldau_broker.ROOT / "tests/golden/backups/release-0.6"
VALUES = tiers.values(0, 200, 20)
RECORDS = [f"{offset}::{VALUES[offset]}" for offset in range(7, 200)]


def as_of_release_0_5(backup):
    """That release knew neither the brokers that copy segments, nor the backup's id."""
    del backup["copiers"], backup["writer"]["sequence"]
    return backup


def as_version_1(backup):
    """It has the log starts, but neither packs nor the ends of the remote segments."""
    topics = [
        {
            "name": topic["name"],
            "id": topic["id"],
            "log_starts": [[each["index"], each["start"]] for each in topic["partitions"] if each["copied_end"] > 7],
        }
        for topic in backup["topics"]
    ]
    kept = {key: backup[key] for key in ("cluster_id", "declaration", "groups", "schemas")}
    return kept | {"version": 1, "topics": topics}


class BackupVersionsTest(RestoringTest):
    def put_store(self, convert=lambda backup: backup):
        shutil.copytree(STORE, self.root, dirs_exist_ok=True)
        (path,) = self.root.glob("moldau/*/backups/*.json")
        path.write_text(json.dumps(convert(json.loads(path.read_text()))))
        return f"--backup={path.parts[-3]}/{int(path.stem)}"

    def assert_restored(self, name, plain):
        self.assertEqual(remote(self.directory, self.store, "verify", name).returncode, 0)
        self.old.run(*self.restore, "--execute")
        self.assertEqual(self.read_with_offsets(self.old, "tiered"), RECORDS)
        self.assertEqual(self.read_with_offsets(self.old, "plain"), plain)
        self.assertEqual(self.old.run("consume", "tiered", "--group", "readers", "-e").split(), VALUES[100:])
        self.assertIn("User:app", self.old.run("acl", "list"))
        self.assertIn("Order", json.dumps(self.old_registry.schema(1)))

    def test_release_0_6(self):
        self.assert_restored(self.put_store(), RECORDS)

    def test_release_0_5(self):
        self.assert_restored(self.put_store(as_of_release_0_5), RECORDS)

    def test_version_1(self):
        self.assert_restored(self.put_store(as_version_1), [])

    def test_segment_of_a_replaced_history_is_left_out(self):
        last = max(STORE.glob("tiered-*/0/*.log"))
        start, segment_id = int(last.stem[:20]), last.stem[21:]

        def disown_last_segment(backup):
            (topic,) = (each for each in backup["topics"] if each["name"] == "tiered")
            topic["foreign_segments"] = [{"id": segment_id, "forked_at": -1}]
            topic["partitions"][0]["copied_end"] = start
            return backup | {"forked_at": 1}

        self.put_store(disown_last_segment)
        self.old.run(*self.restore, "--execute")
        self.assertEqual(self.old.read("tiered"), VALUES[7:start])


if __name__ == "__main__":
    unittest.main()
