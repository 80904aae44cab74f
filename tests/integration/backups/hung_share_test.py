#!/usr/bin/env python3
"""The share with the tables and the remote segments hangs. The broker must still serve, stop in order and start."""

import pathlib
import subprocess
import tempfile
import unittest

import integration
from integration import processes

# isort: split
import hung_share
import iceberg_tables as tables
import tiers
from mirrors import Site
from object_stores import directory_settings

COUNT = 1000


class HungShareTest(unittest.TestCase):
    def test_broker_stops_in_order_and_starts_and_the_share_catches_up_later(self):
        share = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        lake, store = share / "lake", share / "store"
        store.mkdir()
        settings = {"moldau.tables.directory": lake, "offsets.topic.num.partitions": 1}
        node = self.enterContext(integration.broker(**settings | tiers.NODE | directory_settings(store)))
        site = Site(node.address)

        def write(part):
            site.write("t", tiers.values(part * COUNT, (part + 1) * COUNT), *tiers.SMALL_BATCHES)

        tiers.create(site, "t", moldau_table_mode="text", moldau_table_interval_ms=100)
        write(0)
        tables.catch_up(site, "t")
        tiers.wait_until_released(node.data / "t-0")

        with hung_share.hang(share):
            write(1)
            command = ["kcat", "-b", node.address, "-C", "-t", "t", "-o", "0"]
            reader = self.enterContext(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
            self.addCleanup(reader.kill)
            processes.wait_until(
                lambda: {"table", "download"} <= hung_share.waiting_threads(node.server.process.pid), "calls that hang"
            )
            self.assertEqual(node.server.stop(), 0)
            log = "\n".join(node.server.lines())
            self.assertRegex(log, r"(?s)without waiting for the tables.*without waiting for remote storage.* stopped")
            reader.kill()

            node.start()
            integration.wait_for_log(node, f"moldau.tables.directory: {lake} has not responded")
            write(2)
            self.assertEqual(node.server.stop(), 0)

        node.start()
        self.assertEqual(tables.catch_up(site, "t")["skipped_offsets"], 0)
        self.assertEqual(tables.row_count(lake, "t"), 3 * COUNT)
        tiers.wait_until_released(node.data / "t-0")
        self.assertEqual(site.read("t"), tiers.values(0, 3 * COUNT))
        node.stop()


if __name__ == "__main__":
    unittest.main()
