#!/usr/bin/env python3
"""The stores that earlier releases have written restore whole."""

import json
import shutil
import unittest

from restoring import RestoringTest

# isort: split
import stored_data
from object_stores import remote

STORES = stored_data.GOLDEN / "backups"


def as_version_1(backup):
    """Release 0.3 wrote the log starts, but neither packs nor the ends of the remote segments."""
    topics = [
        {
            "name": topic["name"],
            "id": topic["id"],
            "log_starts": [[each["index"], each["start"]] for each in topic["partitions"] if not each["extents"]],
        }
        for topic in backup["topics"]
    ]
    kept = {key: backup[key] for key in ("cluster_id", "declaration", "groups", "schemas")}
    return kept | {"version": 1, "topics": topics}


class BackupVersionsTest(RestoringTest):
    def put_store(self, release):
        """Returns the contents that the release has served, by the names of its backups. The newest comes last."""
        shutil.copytree(STORES / f"release-{release}", self.root, dirs_exist_ok=True)
        return json.loads((STORES / f"release-{release}.json").read_text())

    def put_changed_store(self, release, change):
        """Changes the newest backup, and returns its contents."""
        *_, (name, served) = self.put_store(release).items()
        path = max(self.root.glob(f"moldau/{name.split('/')[0]}/backups/*.json"))
        path.write_text(json.dumps(change(json.loads(path.read_text()))))
        return served

    def assert_restored(self, release, knows_ends=True):
        (earlier, served_earlier), (newest, served) = self.put_store(release).items()
        for name in (earlier, newest):
            verified = remote(self.directory, self.store, "verify", f"--backup={name}")
            self.assertEqual(verified.returncode, 0, verified.stdout + verified.stderr)
        self.old.run(*self.restore, "--execute")
        self.assertEqual(stored_data.contents(self.old, self.old_registry, *served["records"]), served)
        self.assertIn("User:app", self.old.run("acl", "list"))
        self.assertIn("cleanup.policy: compact", self.old.run("export"))
        _, site, registry = self.start()
        owner, time_ms = earlier.split("/")
        site.run(*self.restore, f"--backup={owner}", "--at", int(time_ms) + 1, "--execute")
        if not knows_ends:
            tiered = served_earlier["records"]["tiered"]
            tiered += [each for each in served["records"]["tiered"] if each not in tiered]
        self.assertEqual(stored_data.contents(site, registry, *served["records"]), served_earlier)

    def test_release_0_4(self):
        self.assert_restored("0.4", knows_ends=False)

    def test_release_0_5(self):
        self.assert_restored("0.5")

    def test_release_0_6(self):
        self.assert_restored("0.6")

    def test_version_1(self):
        served = self.put_changed_store("0.4", as_version_1)
        self.old.run(*self.restore, "--execute")
        found = stored_data.contents(self.old, self.old_registry, *served["records"])
        self.assertEqual(found["records"], {"tiered": served["records"]["tiered"], "plain": [], "compacted": []})
        self.assertEqual(found["offsets"]["tiered"], served["offsets"]["tiered"])
        self.assertEqual(found["schemas"], served["schemas"])
        self.assertIn("User:app", self.old.run("acl", "list"))

    def test_segment_of_a_replaced_history_is_left_out(self):
        last = max(STORES.glob("release-0.6/tiered-*/0/*.log"))
        start, segment_id = int(last.stem[:20]), last.stem[21:]

        def disown_last_segment(backup):
            (topic,) = (each for each in backup["topics"] if each["name"] == "tiered")
            topic["foreign_segments"] = [{"id": segment_id, "forked_at": -1}]
            topic["partitions"][0]["copied_end"] = start
            return backup | {"forked_at": 1}

        records = self.put_changed_store("0.6", disown_last_segment)["records"]["tiered"]
        self.old.run(*self.restore, "--execute")
        earlier = [each for each in records if int(each.split("|")[0]) < start]
        self.assertLess(len(earlier), len(records))
        self.assertEqual(stored_data.records(self.old, "tiered"), earlier)


if __name__ == "__main__":
    unittest.main()
