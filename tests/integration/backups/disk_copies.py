"""Copies of a node's disk, and nodes that start from them on the same store."""

import json
import shutil

from integration import processes
from restore_choices_test import WholeBackups
from restoring import RECORDS, SETTINGS

# isort: split
import backups
import moldau_broker
import tiers


def owner_of(backup):
    return backup["name"].partition("/")[0]


class CopiedDisks(WholeBackups):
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

    def copy_running_disk(self):
        self.old_node.server.pause()
        copy = self.copy_data()
        self.old_node.server.resume()
        return copy

    def node_from(self, copy, **settings):
        return moldau_broker.MoldauBroker(copy, overrides=SETTINGS | self.settings | self.store | settings)

    def clone_without_backups(self, copy):
        return self.node_from(copy, **{"moldau.remote.backup.interval.ms": 0, backups.RECORDS_KEY: "false"})

    def fill_tiered(self, values=RECORDS):
        """Returns a backup in which remote segments have all records of topic t."""
        tiers.create(self.old, "t", "--if-not-exists", segment_ms=200)
        self.back_up("t", values)
        end = len(self.old.read("t"))
        self.await_copies(self.old_node, "t", end)
        return backups.wait_for(self.root, lambda each: backups.partition(each, "t")["copied_end"] == end)

    def problems(self, site):
        return [each["kind"] for each in json.loads(site.attempt("cluster", "health", "-o", "json").stdout)["problems"]]

    def await_lockout(self, site):
        processes.wait_until(lambda: "remote-locked-out" in self.problems(site), "the lockout")

    def begin_generation(self, site):
        """Returns the new owner."""
        self.await_lockout(site)
        return site.json("remote", "new-generation", "--execute")["owner"]

    def stored(self):
        """Omits the one object that a cluster writes while it is locked out."""
        paths = (path for path in backups.objects(self.root, "**/*") if path.name != "locked-out")
        return {path: path.read_bytes() for path in paths if path.is_file()}

    def forget(self, site, owner, *flags):
        words = ("remote", "forget", *self.restore[2:], "-b", site.bootstrap, "--execute", *flags, "--", owner)
        return moldau_broker.run(*map(str, words), check=False)
