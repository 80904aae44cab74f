#!/usr/bin/env python3
"""The log directories and tables that earlier releases have written open whole, and go on."""

import contextlib
import os
import pathlib
import tempfile
import unittest

import integration
from integration import processes

# isort: split
import iceberg_tables as tables
import stored_data
from mirrors import Site
from schema_registry import Registry


class Release04Test(unittest.TestCase):
    release = "0.4"

    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(contextlib.chdir(self.home))
        self.served = stored_data.unpack_directories(self.release, self.home)
        self.registry = Registry(*processes.free_ports(1))

    def start(self, name, own):
        settings = stored_data.NODE | {"moldau.shards": integration.SHARDS} | own
        node = self.enterContext(integration.MoldauBroker(self.home / name, overrides=settings))
        return node, Site(node.address)

    def start_stopped(self):
        own = {"moldau.registry.listener": self.registry.address, "moldau.tables.directory": stored_data.LAKE}
        return self.start("stopped", own)

    def test_directory_opens_whole_after_a_stop(self):
        _, site = self.start_stopped()
        self.assertEqual(stored_data.contents(site, self.registry, "plain", "compacted"), self.served["stopped"])
        for listed in ("acl", "user", "quota"):
            self.assertRegex(site.run(listed, "list"), r"\bapp\b")
        site.write("plain", ["new"], "--transactional", "writer")
        self.assertEqual(site.read("plain")[-1], "new")
        site.run("cluster", "health", "--wait", "20s")

    def test_table_goes_on(self):
        node, site = self.start_stopped()
        before = tables.metadata(stored_data.LAKE, "t")
        stored_data.continue_table(node, self.registry)
        status = tables.catch_up(site, "t")
        self.assertEqual((status["bad_records"], status["inexact_records"], status["skipped_offsets"]), (0, 0, 0))
        self.assertEqual(tables.metadata(stored_data.LAKE, "t")["table-uuid"], before["table-uuid"])
        self.assertEqual(tables.columns(stored_data.LAKE, "t"), {"userId": "int", "userId_double": "double"})
        self.assertEqual(tables.row_count(stored_data.LAKE, "t"), 3)

    def test_journal_restores_the_records_that_a_power_cut_has_taken(self):
        (segment,) = self.home.glob("killed/data/journaled-0/*.log")
        # Of five equal batches, only the first was synced in the segment.
        os.truncate(segment, segment.stat().st_size // 5)
        _, site = self.start("killed", {})
        self.assertEqual(stored_data.records(site, "journaled"), self.served["journaled"])

    def test_mirror_goes_on_and_keeps_its_tail(self):
        _, source = self.start_stopped()
        _, site = self.start("killed", {"moldau.mirror.allowed.hosts": source.bootstrap})
        for topic, records in self.served["stopped"]["records"].items():
            self.assertEqual(stored_data.records(site, topic), records)
        site.run("mirror", "alter", "dr", "--source", source.bootstrap, "--execute")
        source.write("plain", ["new"])
        site.run("mirror", "verify", "dr", "--records")
        site.run("mirror", "promote", "dr", "--execute")
        self.assertEqual(stored_data.records(site, "plain"), stored_data.records(source, "plain"))
        site.run("topic", "create", "saved")
        site.run("cluster", "tails", "--to", "saved", "--execute")
        self.assertEqual(site.read("saved"), ["drill"])


class Release05Test(Release04Test):
    release = "0.5"


class Release06Test(Release04Test):
    release = "0.6"


if __name__ == "__main__":
    unittest.main()
