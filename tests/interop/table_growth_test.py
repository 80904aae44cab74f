#!/usr/bin/env python3
"""Records with scattered times do not give a round of a table any number of files. It writes thousands of them."""

import pathlib
import tempfile
import unittest

import interop

# isort: split
import iceberg_tables as tables
import wire
from mirrors import Site


class TableGrowthTest(unittest.TestCase):
    def test_files_of_a_round_are_bounded(self):
        if interop.target != "moldau":
            self.skipTest("only Moldau has tables")
        lake = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "lake"
        node = self.enterContext(interop.new_broker(overrides={"moldau.tables.directory": lake}))
        site = Site(node.address)
        site.run("topic", "create", "t", "--config", "retention.ms=-1")
        with wire.Connection(node.port) as connection:
            connection.produce("t", wire.record_batch([b""] * 4500, timestamp_step=86_400_000))
        site.run("topic", "alter", "t", "--add", f"moldau.table.mode=text,{tables.OFTEN}")
        tables.catch_up(site, "t", timeout_s=300)
        files = [int(each["summary"]["added-data-files"]) for each in tables.metadata(lake, "t")["snapshots"]]
        self.assertEqual(sum(files), 4500)
        self.assertLessEqual(max(files), 4000)


if __name__ == "__main__":
    interop.main()
