#!/usr/bin/env python3
"""Backups go on while Apache Kafka is the controller, and leads partitions of `__remote_log_metadata`."""

import pathlib
import tempfile
import unittest

import rig  # It makes the modules of tests/lib known.

# isort: split
import backups
import tiers
from cluster import SHARED_FEATURES, Cluster, KafkaProgram, MoldauProgram
from mirrors import Site
from object_stores import directory_settings, remote


class BesideKafkaTest(unittest.TestCase):
    def test_backups_have_neither_an_id_nor_a_list_of_segments(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        root = directory / "store"
        root.mkdir()
        cluster = Cluster(["broker,controller", "broker"], program=KafkaProgram(features=SHARED_FEATURES))
        cluster.node(2).program = MoldauProgram()
        cluster.node(2).own_settings |= tiers.NODE | directory_settings(root) | {backups.RECORDS_KEY: "true"}
        cluster.node(2).own_settings["rlmm.config.remote.log.metadata.topic.replication.factor"] = 2
        site = Site(self.enterContext(cluster).bootstrap)
        site.run("topic", "create", "t", "--replica-assignment", "2")
        for end in (1, 2):
            site.write("t", ["value"])
            backup = backups.wait_for_end(root, "t", end)
        self.assertEqual((backup["writer"].get("sequence"), backup.get("catalogue")), (None, None))
        self.assertEqual(remote(directory, directory_settings(root), "verify").returncode, 0)


if __name__ == "__main__":
    rig.main()
