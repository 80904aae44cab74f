#!/usr/bin/env python3
"""Tiered topics of three nodes: kills and a failing store under load, new replicas, and a restore.

MOLDAU_KILLS sets the number of kills. MOLDAU_STORE chooses a real server, `seaweedfs` or `rclone`.
"""

import os
import pathlib
import random
import tempfile
import unittest

import rig  # It makes the modules of tests/lib known.

# isort: split
import exactly_once_test
import kill_test
import processes
import s3_servers
import tiers
import wire
from cluster import Cluster
from mirrors import Site
from object_stores import StrictS3, directory_settings, remote, s3_settings

KILLS = int(os.environ.get("MOLDAU_KILLS", "2"))
SERVER = os.environ.get("MOLDAU_STORE")
LOCAL_BYTES = 10_000
RECORDS = tiers.values(0, 1000)


class StoreTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        if SERVER:
            self.url = self.enterContext(getattr(s3_servers, SERVER)(self.directory))
        else:
            self.url = self.enterContext(StrictS3()).url

    def settings(self, url=None):
        return rig.SHORT_SESSIONS | tiers.NODE | s3_settings(url or self.url)


class LoadTest(StoreTest, exactly_once_test.ExactlyOnceTest):
    def choose_fault(self, method):
        # A hung request waits for 30 s.
        faults = [each for each in s3_servers.FAULTS if each != "hang" or (SERVER and method == "PUT")]
        if not self.has_faults or random.random() > 0.1:
            return None
        fault = random.choice(faults)
        return None if fault == "hang" and self.proxy.injected["hang"] >= 3 else fault

    def cause_faults(self, cluster, producer):
        site = Site(cluster.bootstrap)
        cluster.create_topic(exactly_once_test.COPY, rig.PARTITIONS)
        settings = {"remote.storage.enable": "true", "segment.ms": 500, "local.retention.bytes": LOCAL_BYTES}
        for topic in (rig.TOPIC, exactly_once_test.COPY):
            site.run("config", "alter", "--topic", topic, *(f"--add={key}={value}" for key, value in settings.items()))
        copiers = exactly_once_test.Copiers(cluster)
        draw = rig.random_from_seed()
        for number in range(KILLS):
            copiers.kill(number % exactly_once_test.COPIERS)
            kill_test.kill(cluster, producer, draw)
        least = 10 * LOCAL_BYTES * rig.PARTITIONS
        processes.wait_until(lambda: tiers.sizes(site, rig.TOPIC)["remote_bytes"] > least, "enough copies", poll_s=1)
        return cluster, copiers

    def check_copies(self, written, read, faults):
        super().check_copies(written, read, faults)
        self.has_faults = False
        site = Site(faults[0].bootstrap)
        for topic in (rig.TOPIC, exactly_once_test.COPY):
            processes.wait_until(lambda t=topic: tiers.sizes(site, t)["backlog_bytes"] == 0, "the copies", poll_s=1)
            print(f"{topic}: {tiers.sizes(site, topic)['remote_bytes']} remote bytes")
        print(f"requests by their fault: {dict(self.proxy.injected)}")
        done = remote(self.directory, s3_settings(self.url), "orphans", "-b", site.bootstrap)
        self.assertNotIn("missing", done.stdout)
        self.assertIn(done.returncode, (0, 1), done.stderr)

    def test_copies_are_exact_in_spite_of_kills(self):
        self.has_faults = True
        self.proxy = self.enterContext(s3_servers.FaultyProxy(self.url, self.choose_fault))
        self.run_faults(
            self.cause_faults, self.check_copies, overrides=exactly_once_test.SETTINGS | self.settings(self.proxy.url)
        )


class ReplicaTest(StoreTest):
    def start(self, **settings):
        cluster = self.enterContext(Cluster(overrides=self.settings() | settings))
        return cluster, Site(cluster.bootstrap)

    def test_new_replica_copies_only_the_tail_and_knows_the_producers_of_lost_snapshots(self):
        cluster, site = self.start(**{"producer.id.expiration.ms": 2**31 - 1})
        settings = {"retention_ms": -1, "message_timestamp_type": "LogAppendTime", "remote_storage_enable": "false"}
        tiers.create(site, "t", "--replica-assignment", "1", **settings)
        cluster.wait_until_in_sync("t")
        with wire.Connection(cluster.node(1).port) as connection:
            connection.produce("t", wire.idempotent_batch(b"once", 12345, 0))
        site.write("t", RECORDS, *tiers.SMALL_BATCHES)
        cluster.node(1).stop()
        snapshots = sorted((cluster.node(1).data / "t-0").glob("*.snapshot"))[:-1]
        self.assertTrue(snapshots)
        for snapshot in snapshots:
            snapshot.unlink()
        cluster.node(1).start()
        tiers.enable(site, "t")
        tiers.wait_until_released(cluster.node(1).data / "t-0")
        site.run("partition", "move", "t", "--replicas", 2, "--execute")
        cluster.node(2).wait_for_log("skips the offsets 0 to")
        with wire.Connection(cluster.wait_for_leader("t").port) as connection:
            self.assertEqual(connection.produce("t", wire.idempotent_batch(b"once", 12345, 0)), 0)
        self.assertEqual(site.read("t"), ["once", *RECORDS])

    def test_tiering_waits_until_all_brokers_have_a_store(self):
        cluster = Cluster(["broker,controller", "broker"], overrides=self.settings())
        cluster.node(2).own_settings["remote.log.storage.system.enable"] = "false"
        with cluster:
            message = Site(cluster.bootstrap).rejects("topic", "create", "t", "-c", "remote.storage.enable=true")
            self.assertIn("broker 2 has no remote storage", message)

    def start_with_unmounted_share(self, **settings):
        """Node 1 sees the share. Node 2 sees an empty mount point."""
        share, mount_point = self.directory / "share", self.directory / "mount"
        share.mkdir()
        mount_point.mkdir()
        cluster = Cluster(["broker,controller", "broker"], overrides=tiers.NODE | directory_settings(share) | settings)
        cluster.node(2).own_settings |= directory_settings(mount_point)
        return self.enterContext(cluster), share, mount_point

    def test_first_copy_waits_until_all_brokers_see_one_store(self):
        # Once there is a backup, node 2 writes no marker into the mount point.
        cluster, share, mount_point = self.start_with_unmounted_share(**{"moldau.remote.backup.interval.ms": 0})
        site = Site(cluster.bootstrap)
        tiers.create(site, "t", "--replica-assignment", "2")
        site.write("t", RECORDS, *tiers.SMALL_BATCHES)
        cluster.node(2).wait_for_log("no marker of broker 1")
        processes.wait_until(lambda: list(mount_point.glob("moldau/*/brokers/2")), "its own marker")
        hidden = mount_point.rename(self.directory / "hidden")
        mount_point.symlink_to(share)
        tiers.wait_until_released(cluster.node(2).data / "t-0")
        self.assertEqual(list(hidden.glob("t-*")), [])
        self.assertEqual(site.read("t"), RECORDS)

    def test_store_without_the_backups_gets_no_marker(self):
        cluster, share, mount_point = self.start_with_unmounted_share()
        site = Site(cluster.bootstrap)
        cluster.node(2).stop()
        tiers.create(site, "first", "--replica-assignment", "1")
        processes.wait_until(lambda: "backup.owner" in site.run("config", "describe", "--brokers"), "a backup")
        cluster.node(2).start()
        cluster.node(2).wait_for_log("has none of this cluster's backups")
        hidden = mount_point.rename(self.directory / "hidden")
        mount_point.symlink_to(share)
        tiers.create(site, "t", "--replica-assignment", "2")
        site.write("t", RECORDS, *tiers.SMALL_BATCHES)
        tiers.wait_until_released(cluster.node(2).data / "t-0")
        self.assertEqual([path for path in hidden.rglob("*") if path.is_file()], [])
        self.assertEqual(site.read("t"), RECORDS)

    def test_other_replica_copies_a_segment_that_is_damaged_at_the_leader(self):
        cluster, site = self.start()
        tiers.create(site, "t", "--replica-assignment", "1:2", remote_storage_enable="false")
        site.write("t", RECORDS, *tiers.SMALL_BATCHES)
        tiers.damage_first_batch(cluster.node(1).data / "t-0")
        tiers.enable(site, "t")
        tiers.wait_until_released(cluster.node(1).data / "t-0", cluster.node(2).data / "t-0")
        cluster.node(1).wait_for_log("broker 2 takes over")
        self.assertEqual(site.read("t"), RECORDS)

    def test_follower_with_other_boundaries_replaces_a_copy_that_the_leader_has_released(self):
        root = self.directory / "store"
        root.mkdir()
        settings = rig.SHORT_SESSIONS | tiers.NODE | directory_settings(root)
        cluster = self.enterContext(Cluster(overrides=settings))
        site, leader, follower = Site(cluster.bootstrap), cluster.node(1), cluster.node(2)
        tiers.create(site, "t", "--replica-assignment", "1", remote_storage_enable="false", min_insync_replicas=1)
        site.write("t", RECORDS, *tiers.SMALL_BATCHES)
        site.run("config", "alter", "--topic", "t", "--add", "internal.segment.bytes=30000")
        site.run("partition", "move", "t", "--replicas", "1,2", "--execute")
        cluster.wait_until_in_sync()
        self.assertNotEqual(tiers.segment_bases(leader.data / "t-0"), tiers.segment_bases(follower.data / "t-0"))
        site.run("config", "alter", "--topic", "t", "--add", "local.retention.bytes=-2")
        tiers.enable(site, "t")
        processes.wait_until(lambda: list(root.glob("t-*/0/*manifest")), "a copy")
        follower.stop()
        site.run("config", "alter", "--topic", "t", "--add", "local.retention.bytes=0")
        tiers.wait_until_released(leader.data / "t-0")
        for lost in sorted(root.glob("t-*/0/*.log"))[:2]:
            lost.unlink()
        follower.start()
        processes.wait_until(lambda: follower.log_path.read_text().count("are copied again") == 2, "the replacements")
        self.assertEqual(site.read("t"), RECORDS)
        site.run("remote", "orphans", "--config", leader.properties)

    def test_copies_of_another_history_are_not_served(self):
        cluster, site = self.start()
        first, second = cluster.node(1), cluster.node(2)
        tiers.create(site, "t", "--replica-assignment", "1:2", min_insync_replicas=1)
        site.write("t", RECORDS[:100])
        second.stop()
        site.write("t", [f"lost{each}" for each in RECORDS], *tiers.SMALL_BATCHES)
        tiers.wait_until_released(first.data / "t-0")
        first.stop()
        second.start()
        elect = ("partition", "elect", "t", "--unclean")
        processes.wait_until(lambda: site.attempt(*elect).returncode == 0, lambda: site.attempt(*elect).stderr)
        site.write("t", RECORDS[100:], *tiers.SMALL_BATCHES)
        tiers.wait_until_released(second.data / "t-0")
        self.assertEqual(site.read("t"), RECORDS)
        first.start()
        cluster.wait_until_in_sync()
        second.stop()
        self.assertEqual(site.read("t"), RECORDS)

    def test_cluster_is_restored_after_the_loss_of_all_directories(self):
        with Cluster(overrides=self.settings()) as lost:
            site = Site(lost.bootstrap)
            tiers.create(site, "t", "--partitions", 3, segment_ms=500)
            for index in range(3):
                site.write("t", RECORDS, "--partition", index, *tiers.SMALL_BATCHES)
            read_before = site.run("consume", "t", "-g", "readers", "--from-beginning", "-n", 1500, "-f", "%p:%o:%v\\n")
            for replica in lost.directory.glob("node-*/data/t-*"):
                processes.wait_until(lambda r=replica: tiers.segment_bases(r) == [len(RECORDS)], "the copies")
            self.await_next_backup(site)
        cluster, site = self.start()
        site.run("remote", "restore", "--config", cluster.node(1).properties, "--execute")
        cluster.node(1).kill()
        read_after = site.run("consume", "t", "-g", "readers", "--from-beginning", "-e", "-f", "%p:%o:%v\\n")
        expected = [f"{index}:{offset}:{value}" for index in range(3) for offset, value in enumerate(RECORDS)]
        self.assertEqual(sorted((read_before + read_after).split()), sorted(expected))
        site.write("t", ["new"], "--partition", 0)
        self.assertEqual(site.read("t", "-p", "0", "-o", "-1", "-f", "%o"), [str(len(RECORDS))])

    def await_next_backup(self, site):
        """Waits for two, because the first may have begun earlier."""

        def backups():
            return remote(self.directory, s3_settings(self.url), "list", "--backups").stdout

        for name in ("first", "second"):
            before = backups()
            site.run("topic", "create", name)
            processes.wait_until(lambda known=before: backups() != known, "a backup")


class EndingTest(unittest.TestCase):
    """Broker 1 has the records from `self.low` on, and broker 2 those from `self.high` on."""

    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        settings = rig.SHORT_SESSIONS | tiers.NODE | directory_settings(self.root)
        self.cluster = self.enterContext(Cluster(overrides=settings))
        self.site, self.records = Site(self.cluster.bootstrap), tiers.values(0, 2000)
        tiers.create(self.site, "t", "--replica-assignment", "1", local_retention_bytes=250_000, min_insync_replicas=1)
        self.site.write("t", self.records, *tiers.SMALL_BATCHES)
        processes.wait_until(lambda: tiers.sizes(self.site, "t")["backlog_bytes"] == 0, "the copies")
        processes.wait_until(lambda: self.local_bytes(1) < 300_000, "the release")
        self.move("1,2")
        self.low, self.high = self.local_start(1), self.local_start(2)
        self.assertTrue(0 < self.low < self.high, (self.low, self.high))

    def local_bytes(self, node):
        return sum(path.stat().st_size for path in self.cluster.node(node).data.glob("t-0/*.log"))

    def local_start(self, node):
        return tiers.segment_bases(self.cluster.node(node).data / "t-0")[0]

    def move(self, replicas):
        self.site.run("partition", "move", "t", "--replicas", replicas, "--fewer-replicas", "--execute")
        self.cluster.wait_until_in_sync()

    def lead(self, replicas):
        self.move(replicas)

        def leads():
            self.site.attempt("partition", "elect", "t")
            return self.cluster.wait_for_leader("t").id == int(replicas[0])

        processes.wait_until(leads, "the election")

    def wait_for_health(self, text):
        def health():
            return " ".join(self.site.attempt("cluster", "health").stdout.split())

        processes.wait_until(lambda: text in health(), health)

    def wait_for_records(self, first):
        def read():
            return self.site.read("t")

        processes.wait_until(lambda: read() == self.records[first:], lambda: f"{first}, but {read()[:1]}")

    def wait_for_end(self):
        processes.wait_until(lambda: not list(self.root.glob("t-*")), "the deletion of all copies")

    def test_records_of_the_fuller_replica_outlast_elections_pruning_and_restarts(self):
        tiers.end(self.site, "t")
        self.wait_for_records(self.low)
        self.lead("2,1")
        self.assertEqual(self.site.read("t"), self.records[self.low :])
        self.site.run("config", "alter", "--topic", "t", "--delete", "remote.log.delete.on.disable")
        for node in self.cluster.nodes:
            node.kill()
        for node in self.cluster.nodes:
            node.start()
        self.cluster.wait_until_in_sync()
        self.lead("2,1,3")
        self.wait_for_health(f"moldau topic trim t:0 --before {self.high}")
        self.assertEqual(self.site.read("t"), self.records[self.low :])
        self.lead("3,2,1")
        self.assertEqual(self.site.read("t"), self.records[self.low :])
        self.site.run("topic", "trim", "t:0", "--before", self.high, "--execute")
        self.wait_for_end()
        self.assertEqual(self.site.read("t"), self.records[self.high :])

    def test_ending_waits_for_a_stopped_replica_and_ends_once_the_shorter_one_is_gone(self):
        self.lead("2,1")
        self.cluster.node(1).stop()
        tiers.end(self.site, "t")
        self.assertEqual(self.site.read("t"), self.records)
        self.wait_for_health("the replica on broker 1 is not in sync")
        self.cluster.node(1).start()
        self.wait_for_records(self.low)
        self.lead("1,2")
        self.move("1,3")
        self.wait_for_end()
        self.lead("3,1")
        self.assertEqual(self.site.read("t"), self.records[self.low :])

    def test_tiering_is_turned_off_and_on_again(self):
        tiers.end(self.site, "t")
        self.wait_for_records(self.low)
        tiers.enable(self.site, "t")
        self.lead("2,1")
        self.site.run("config", "alter", "--topic", "t", "--add", "local.retention.bytes=0")
        tiers.wait_until_released(*(self.cluster.node(node).data / "t-0" for node in (1, 2)))
        self.assertEqual(self.site.read("t"), self.records[self.low :])


if __name__ == "__main__":
    rig.main()
