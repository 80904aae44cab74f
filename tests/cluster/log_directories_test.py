#!/usr/bin/env python3
"""Brokers with two log directories, under load: replicas move between them, and one disk fails and is replaced."""

import json
import pathlib
import shutil
import subprocess
import tempfile

import rig

# isort: split
import moldau_broker
from ext4_disk import Ext4Disk

NAMES = [f"{rig.TOPIC}-{index}" for index in range(rig.PARTITIONS)]


def move(cluster, node, partitions, directory, *flags):
    words = ("partition", "move", partitions, "--broker", str(node.id), "--log-dir", str(directory), *flags)
    return moldau_broker.run(*words, "--bootstrap", cluster.bootstrap).stdout


def find_problems(cluster):
    command = [moldau_broker.binary(), "cluster", "health", "-o", "json", "--bootstrap", cluster.bootstrap]
    report = json.loads(subprocess.run(command, capture_output=True, text=True).stdout)
    return {problem["kind"] for problem in report["problems"]}


def add_second_directories(cluster):
    for node in cluster.nodes:
        node.further_log_dirs = [node.directory / "second"]


class LogDirectoriesTest(rig.FaultTest):
    def test_replicas_move_between_directories(self):
        def move_back_and_forth(cluster, producer):
            for node in cluster.nodes:
                second = node.further_log_dirs[0]
                self.assertEqual({node.find_replica(name).parent for name in NAMES}, {node.data, second})
                before = [node.find_replica(name) for name in NAMES]
                self.assertIn(str(second), move(cluster, node, rig.TOPIC, second))
                self.assertEqual([node.find_replica(name) for name in NAMES], before, "a plan moves nothing")
                for target in (node.data, second):
                    move(cluster, node, f"{rig.TOPIC},__consumer_offsets", target, "--execute", "--throttle", "50MiB")
                    self.assertEqual({node.find_replica(name).parent for name in NAMES}, {target})
                    producer.wait_for_progress()
            node.kill()
            node.start()
            cluster.wait_until_complete()
            self.assertEqual({node.find_replica(name).parent for name in NAMES}, {second})

        self.run_faults(move_back_and_forth, prepare=add_second_directories, overrides=rig.SHORT_SESSIONS)

    def mount_disk(self):
        disk = Ext4Disk(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="second-disk-"))))
        self.addCleanup(disk.remove)
        try:
            disk.insert_new()
        except (OSError, subprocess.CalledProcessError) as error:
            self.skipTest(f"no file system can be mounted here: {error}")
        return disk

    def test_other_disk_serves_while_one_has_failed(self):
        disk = self.mount_disk()

        def prepare(cluster):
            cluster.node(1).further_log_dirs = [disk.mount / "data"]

        def fail_and_replace(cluster, producer):
            node = cluster.node(1)
            led, followed, _ = sorted(cluster.partitions(rig.TOPIC).values(), key=lambda each: each.leader != node.id)
            failing = {led.index, followed.index}
            move(cluster, node, rig.TOPIC, node.data, "--execute")
            move(cluster, node, f"{rig.TOPIC}:{led.index},{followed.index}", disk.mount / "data", "--execute")
            producer.wait_for_progress()

            def serves_the_rest():
                partitions = cluster.partitions(rig.TOPIC).values()
                return {each.index for each in partitions if node.id not in (each.leader, *each.in_sync)} == failing

            def check_without_disk():
                rig.processes.wait_until(serves_the_rest, "exactly the failed replicas out of sync")
                producer.wait_for_progress()
                self.assertIn("disk-failed", find_problems(cluster))

            disk.fail()
            check_without_disk()
            self.assertEqual(node.stop(), 0)
            node.start()
            cluster.wait_until_complete()
            check_without_disk()

            node.stop()
            disk.remove()
            disk.insert_new()
            node.program.format(cluster.id, [node], "--ignore-formatted")
            node.start()
            cluster.wait_until_in_sync()
            producer.wait_for_progress()
            self.assertNotIn("disk-failed", find_problems(cluster))

        # For the returning leaders, see full_disk_test.py.
        self.run_faults(fail_and_replace, prepare=prepare, overrides={"auto.leader.rebalance.enable": "false"})

    def test_failed_disk_without_replicas_gets_no_further_ones(self):
        disk = self.mount_disk()
        cluster = rig.Cluster(1)
        node = cluster.node(1)
        node.further_log_dirs = [disk.mount / "data"]
        with cluster:
            cluster.create_topic("before", 1)
            self.assertEqual(node.find_replica("before-0").parent, node.data)
            checkpoint = disk.mount / "data" / "replication-offset-checkpoint"
            rig.processes.wait_until(checkpoint.exists, "the last write of an idle directory")
            disk.fail()
            moldau_broker.run("topic", "create", "unlucky", "--bootstrap", cluster.bootstrap)
            rig.processes.wait_until(lambda: "disk-failed" in find_problems(cluster), "the report of the disk")
            moldau_broker.run("topic", "create", "after", "--bootstrap", cluster.bootstrap)
            cluster.wait_for_leader("after")
            with rig.wire.Connection(node.port, host=node.host) as connection:
                self.assertEqual(rig.produce(connection, "after", b"record"), 0)

    def test_mistakes_in_log_dirs_lose_nothing(self):
        cluster = rig.Cluster(1)
        add_second_directories(cluster)
        with cluster:
            node = cluster.node(1)
            first, second = node.data, node.further_log_dirs[0]
            cluster.create_topic(rig.TOPIC, 1)
            move(cluster, node, rig.TOPIC, second, "--execute")

            def append():
                cluster.wait_for_leader(rig.TOPIC)
                with rig.wire.Connection(node.port, host=node.host) as connection:
                    return rig.produce(connection, rig.TOPIC, b"record")

            def start_with(*directories):
                node.own_settings["log.dirs"] = ",".join(map(str, directories))
                node.write_properties({**cluster.settings(), **node.program.settings})
                node.start()

            self.assertEqual(append(), 0)
            node.stop()
            for directories, message in (((second,), "never held the metadata log"), ((second, first), "expected in")):
                start_with(*directories)
                node.wait_for_log(message)
                node.stop()
            start_with(first)
            node.wait_for_log("missing from log.dirs")
            node.stop()
            start_with(first, second)
            self.assertEqual(append(), 1)
            node.stop()
            (second / NAMES[0]).rename(first / NAMES[0])
            start_with(first)
            self.assertEqual(append(), 2)

    def test_replica_that_moved_unreported_to_a_missing_directory_is_lost(self):
        cluster = rig.Cluster(1)
        add_second_directories(cluster)
        with cluster:
            node = cluster.node(1)
            first, second = node.data, node.further_log_dirs[0]
            cluster.create_topic(rig.TOPIC, 1)
            move(cluster, node, rig.TOPIC, first, "--execute")
            with rig.wire.Connection(node.port, host=node.host) as connection:
                rig.produce(connection, rig.TOPIC, b"record")
            node.kill()
            # The files as a move leaves them just before it reports the new directory.
            shutil.copytree(first / NAMES[0], second / NAMES[0])
            (first / NAMES[0]).rename(first / f"{NAMES[0]}.{'0' * 31}1-future")
            for checkpoint in first.glob("*-offset-checkpoint"):
                checkpoint.unlink()

            node.own_settings["log.dirs"] = str(first)
            node.write_properties({**cluster.settings(), **node.program.settings})
            checked = moldau_broker.run("storage", "check", str(node.properties), check=False)
            node.start()
            cluster.wait_until_complete()
            self.assertFalse((first / NAMES[0]).exists(), "an empty replica")
            node.wait_for_log("missing from log.dirs")
            self.assertLess(cluster.partitions(rig.TOPIC)[0].leader, 0)
            self.assertIn("missing from log.dirs", checked.stdout)


if __name__ == "__main__":
    rig.main()
