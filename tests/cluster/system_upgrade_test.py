#!/usr/bin/env python3
"""A cluster of an earlier release is upgraded node by node under load. MOLDAU_BEFORE names its binary."""

import os

import rig

# isort: split
import moldau_broker
from cluster import MoldauProgram

BEFORE = os.environ.get("MOLDAU_BEFORE")


class UpgradeTest(rig.FaultTest):
    def upgrade(self, cluster, producer):
        for node in cluster.nodes:
            cluster.create_topic(f"before-{node.id}", 50)
            # The new release must open the directory after either end.
            node.kill() if node.id == 2 else node.stop()
            node.program = MoldauProgram()
            node.start()
            cluster.wait_until_in_sync()
            producer.wait_for_progress()
            self.group.wait_for_progress()
        moldau_broker.run("cluster", "health", "--wait", "1m", "--bootstrap", cluster.bootstrap, timeout_s=90)

    def test_cluster_upgrades_node_by_node(self):
        if not BEFORE:
            self.skipTest("MOLDAU_BEFORE is not set")
        self.run_faults(self.upgrade, program=MoldauProgram(BEFORE), overrides=rig.SHORT_SESSIONS)


if __name__ == "__main__":
    rig.main()
