"""Copies of a node's disk, and nodes that start from them on the same store."""

import shutil

from integration import processes
from restoring import RECORDS, SETTINGS
from second_thoughts_test import WholeBackups

# isort: split
import backups
import tiers
from moldau_broker import MoldauBroker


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

    def node_from(self, copy):
        return MoldauBroker(copy, overrides=SETTINGS | self.settings | self.store)

    def copy_running_disk(self):
        self.old_node.server.pause()
        copy = self.copy_data()
        self.old_node.server.resume()
        return copy

    def await_clone_mark(self, site):
        processes.wait_until(lambda: "moldau.remote.clone" in site.run("config", "describe", "--brokers"), "the mark")

    def clone_without_backups(self, copy):
        without_backups = {"moldau.remote.backup.interval.ms": 0, backups.RECORDS_KEY: "false"}
        return MoldauBroker(copy, overrides=SETTINGS | self.settings | self.store | without_backups)

    def fill_tiered(self):
        tiers.create(self.old, "t", segment_ms=200)
        self.back_up("t")
        self.await_copies(self.old_node, "t", len(RECORDS))
        backups.wait_for(self.root, lambda each: backups.partition(each, "t")["copied_end"] == len(RECORDS))
