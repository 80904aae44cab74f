#!/usr/bin/env python3
"""All nodes are killed at once under load, and two of three return: they go on without the third."""

import time

import rig

# isort: split
import soak

# The missing node's session must end first.
PROGRESS_LIMIT_S = soak.speed_limit_s(20)


class WholeCrashTest(rig.FaultTest):
    def test_two_returning_nodes_go_on(self):
        def crash(cluster, producer):
            draw = rig.random_from_seed()
            for node in cluster.nodes:
                node.kill()
            missing, *returning = draw.sample(cluster.nodes, 3)
            for node in returning:
                node.start()
            begin = time.monotonic()
            producer.wait_for_progress(PROGRESS_LIMIT_S)
            print(f"without node {missing.id}: progress after {time.monotonic() - begin:.1f} s", flush=True)
            missing.start()

        self.run_faults(crash)

    def test_new_controller_probes_the_absent_broker(self):
        # Only the probe can end so long a session within the test.
        with rig.Cluster(overrides={"broker.session.timeout.ms": 600_000}) as cluster:
            cluster.create_topic(rig.TOPIC, rig.PARTITIONS)
            for node in cluster.nodes:
                node.kill()
            for node in cluster.nodes[:2]:
                node.start()

            def is_fenced():
                return [view.brokers for view in cluster.views().values()] == [{1, 2}, {1, 2}]

            rig.processes.wait_until(is_fenced, "the absent broker to be fenced")


if __name__ == "__main__":
    rig.main()
