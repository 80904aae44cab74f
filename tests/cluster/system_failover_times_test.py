#!/usr/bin/env python3
"""The times that docs/concepts/guarantees.md promises for one failed node. They are limits only in a soak run."""

import time

import rig
from cut_off_test import TOPIC, cut_off, run, try_append

# isort: split
import cluster_state
import processes
import soak

SESSION_S = rig.SHORT_SESSIONS["broker.session.timeout.ms"] / 1000


class FailoverTimesTest(rig.FaultTest):
    def start(self, is_controller, **options):
        """Sets `victim`, which leads the topic, and `witness`."""
        self.cluster = self.enterContext(rig.Cluster(**options))
        controller = self.cluster.wait_for_controller()
        nodes = sorted(self.cluster.nodes, key=lambda node: (node is controller) != is_controller)
        self.victim, self.witness, _ = nodes
        run(self.witness, "topic", "create", TOPIC, "--replica-assignment", ":".join(str(node.id) for node in nodes))
        self.cluster.wait_until_in_sync(TOPIC)
        processes.wait_until(lambda: try_append(self.victim, acks=-1) == 0, "the first record")

    def is_replaced(self):
        (partition,) = cluster_state.ask_metadata(self.witness.address, [TOPIC]).partitions
        return partition.leader == self.witness.id

    def assert_within(self, limit_s, cause_fault, is_reached):
        cause_fault()
        begin = time.monotonic()
        processes.wait_until(is_reached, "the reaction to the fault")
        seconds = time.monotonic() - begin
        print(f"{self._testMethodName}: {seconds:.2f} s, limit {limit_s} s", flush=True)
        self.cluster.close()
        self.assertLessEqual(seconds, soak.speed_limit_s(limit_s))

    def test_ended_process(self):
        for is_controller in (False, True):
            self.start(is_controller)
            self.assert_within(1, self.victim.kill, self.is_replaced)

    def test_paused_process(self):
        for is_controller, further_s in ((False, 1.5), (True, 5)):
            self.start(is_controller, overrides=rig.SHORT_SESSIONS)
            self.assert_within(SESSION_S + further_s, self.victim.pause, self.is_replaced)

    def test_cut_off_leader(self):
        network = self.make_hosts(3)
        self.start(False, hosts=network)
        self.assert_within(
            7.5,
            lambda: cut_off(network, self.cluster, self.victim),
            lambda: try_append(self.victim, acks=1) == rig.NOT_LEADER_OR_FOLLOWER,
        )


if __name__ == "__main__":
    rig.main()
