#!/usr/bin/env python3
"""A restarted node leads its partitions again long before leader.imbalance.check.interval.seconds has passed."""

import unittest

import rig

# isort: split
import processes


class LeaderReturnTest(unittest.TestCase):
    def test_restarted_node_leads_again(self):
        with rig.Cluster(overrides={"leader.imbalance.check.interval.seconds": 3600}) as cluster:
            cluster.create_topic(rig.TOPIC, 3)
            node = cluster.wait_for_leader(rig.TOPIC)
            node.stop()
            self.assertIsNot(cluster.wait_for_leader(rig.TOPIC), node)
            node.start()
            processes.wait_until(lambda: cluster.wait_for_leader(rig.TOPIC) is node, "the return of the leader")


if __name__ == "__main__":
    rig.main()
