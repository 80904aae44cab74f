#!/usr/bin/env python3
"""Volumes that are lost or restored from an old copy, and the repairs of docs/operating/recovery.md."""

import json
import shutil
import unittest

import rig  # It makes the modules of tests/lib known.

# isort: split
import moldau_broker
import processes
import replicas
from cluster import Cluster
from truncation_test import TOPIC, produce

METADATA = "__cluster_metadata-0"
WAITS = "does not vote, because it started with an empty or restored metadata log; it waits for controllers"


def write(cluster, values):
    for value in values:
        produce(cluster.wait_for_leader(TOPIC), value.encode())


def command(cluster, *words, check=True):
    return moldau_broker.run(*words, "--bootstrap", cluster.bootstrap, check=check)


def declare(node, statement):
    moldau_broker.run("storage", statement, "--config", str(node.properties))


def stop_all(cluster):
    """Returns the nodes in the order of their stops. The last one was the active controller, and is alone in sync."""
    last = cluster.wait_for_controller()
    order = [*(node for node in cluster.nodes if node is not last), last]
    for node in order:
        node.stop()
    return order


def epoch_of(node):
    return json.loads((node.data / METADATA / "quorum-state").read_text())["leaderEpoch"]


def restore(node, copy):
    shutil.rmtree(node.data)
    shutil.copytree(copy, node.data)


class LostVolumeTest(unittest.TestCase):
    def make_cluster(self, **options):
        cluster = self.enterContext(Cluster(overrides=rig.SHORT_SESSIONS, **options))
        cluster.create_topic(TOPIC, 1)
        write(cluster, ["first"])
        return cluster

    def check_records(self, cluster, expected):
        read = command(cluster, "consume", TOPIC, "--from-beginning", "--max-messages", str(len(expected)))
        self.assertEqual(read.stdout.split(), expected)

    def check_whole(self, cluster, expected):
        cluster.wait_until_complete()
        cluster.wait_until_in_sync(TOPIC)
        command(cluster, "cluster", "health", "--wait", "1m")
        replicas.wait_until_equal([node.data / f"{TOPIC}-0" for node in cluster.brokers])
        self.check_records(cluster, expected)

    def lose_last_volume(self, cluster):
        first, second, last = stop_all(cluster)
        cluster.replace_disk(last)
        last.start()
        first.start()
        last.wait_for_log(f"{WAITS} [{second.id}]")
        first.wait_for_log(f"controllers [{second.id}] do not respond, and [{last.id}] withhold their vote")
        self.assertIsNone(cluster.active_controller())
        return first, second, last

    def test_lost_volume_waits_for_whole_copies(self):
        for has_initial_controllers in (True, False):
            with self.subTest(has_initial_controllers=has_initial_controllers):
                cluster = self.make_cluster(has_initial_controllers=has_initial_controllers)
                _, second, last = self.lose_last_volume(cluster)
                second.start()
                self.check_whole(cluster, ["first"])
                last.wait_for_log(f"controller {last.id} has recovered")
                last.wait_for_log(f"the volume of broker {last.id} was lost or restored")
            self.doCleanups()

    def test_declared_old_copy_waits_for_whole_copies(self):
        cluster = self.make_cluster(has_initial_controllers=True)
        for node in stop_all(cluster):
            shutil.copytree(node.data, node.directory / "copy")
            node.start()
        cluster.wait_until_in_sync(TOPIC)
        write(cluster, ["second"])
        first, second, last = stop_all(cluster)
        restore(last, last.directory / "copy")
        declare(last, "declare-restored")
        last.start()
        first.start()
        last.wait_for_log(f"{WAITS} [{second.id}]")
        second.start()
        self.check_whole(cluster, ["first", "second"])

    def test_skipped_recovery_continues_without_missing_voter(self):
        cluster = self.make_cluster(has_initial_controllers=True)
        first, _, last = self.lose_last_volume(cluster)
        declare(last, "skip-recovery")
        last.stop()
        last.start()
        self.assertIs(cluster.wait_for_controller(), first)
        last.wait_for_log("moldau ready")
        # The first node to stop is not known to have all records.
        command(cluster, "config", "alter", "--topic", TOPIC, "--add", "unclean.leader.election.enable=true")
        self.check_records(cluster, ["first"])

    def test_node_stops_at_conflicting_metadata_and_its_history_can_be_kept(self):
        cluster = self.make_cluster()
        *others, whole = stop_all(cluster)
        for node in others:
            cluster.replace_disk(node)
            node.start()
        # The new history must reach a higher epoch, or the two would follow the old one.
        while epoch_of(leader := cluster.wait_for_controller()) <= epoch_of(whole):
            leader.stop()
            leader.start()
        stored = {path.name: path.read_bytes() for path in (whole.data / METADATA).glob("*.log")}
        for _ in ("start", "restart"):
            whole.start()
            self.assertNotEqual(whole.server.process.wait(processes.DEADLINE_S), 0)
            self.assertIn("The cluster has two histories", whole.server.tail())
            whole.kill()
        self.assertEqual({path.name: path.read_bytes() for path in (whole.data / METADATA).glob("*.log")}, stored)

        for node in others:
            node.stop()
        for node in others:
            shutil.move(node.data / METADATA, node.directory / METADATA)
            declare(node, "skip-recovery")
        (whole.data / METADATA / "moldau.conflict").unlink()
        for node in cluster.nodes:
            node.start()
        self.check_whole(cluster, ["first"])

    def test_two_lost_controllers_return_with_their_directory_ids(self):
        cluster = self.make_cluster(has_initial_controllers=True)
        *others, _ = stop_all(cluster)
        for node in others:
            cluster.replace_disk(node)
            declare(node, "skip-recovery")
        for node in cluster.nodes:
            node.start()
        self.check_whole(cluster, ["first"])

    def test_nodes_start_without_quorum_state(self):
        cluster = self.make_cluster()
        for files in (["quorum-state"], ["quorum-state", "moldau.vote"]):
            for node in stop_all(cluster):
                for name in files:
                    (node.data / METADATA / name).unlink()
                node.start()
            self.check_whole(cluster, ["first"])

    def test_static_voters_become_dynamic(self):
        cluster = self.make_cluster()
        upgrade = ("cluster", "features", "upgrade", "kraft.version=1")
        processes.wait_until(lambda: command(cluster, *upgrade, "--dry-run", check=False).returncode == 0, "an upgrade")
        leader = cluster.wait_for_controller()
        node = next(each for each in cluster.nodes if each is not leader)
        remove = ("cluster", "quorum", "remove-controller", str(node.id))
        self.assertIn("features upgrade kraft.version=1", command(cluster, *remove, check=False).stderr)
        command(cluster, *upgrade)
        self.assertIs(cluster.wait_for_controller(), leader)
        self.assertIn("Can't downgrade", command(cluster, *upgrade[:-1], "kraft.version=0", check=False).stderr)

        node.stop()
        command(cluster, *remove)
        settings = {**cluster.settings(), **node.program.settings, **rig.SHORT_SESSIONS}
        voters = settings.pop("controller.quorum.voters").split(",")
        settings["controller.quorum.bootstrap.servers"] = ",".join(voter.split("@")[1] for voter in voters)
        node.write_properties(settings)
        shutil.rmtree(node.data)
        node.program.format(cluster.id, [node], "--no-initial-controllers")
        node.start()
        node.wait_for_log("moldau ready")
        command(cluster, "cluster", "quorum", "add-controller", "--config", str(node.properties))
        for each in stop_all(cluster):
            each.start()
        self.check_whole(cluster, ["first"])


if __name__ == "__main__":
    rig.main()
