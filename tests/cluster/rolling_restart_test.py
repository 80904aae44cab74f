#!/usr/bin/env python3
"""All nodes are restarted one after the other under load, and no client notices. MOLDAU_ROLLS sets how often."""

import os
import time

import rig

# isort: split
import processes
import soak

ROLLS = int(os.environ.get("MOLDAU_ROLLS", "1"))
# Checked in soak runs only. Without a handover, clients would wait for the end of the broker's session, 9 s.
LONGEST_PAUSE_S = 1 if "MOLDAU_ROLLS" in os.environ else 5
ORDERLY_END = (0, 143)  # 143: a JVM after SIGTERM


def count_handovers(cluster, node):
    """Returns how often Moldau's controllers have logged an orderly stop of the node."""
    line = f"broker {node.id} is fenced, because it is shutting down cleanly"
    return sum(each.log_path.read_text().count(line) for each in cluster.controllers)


class RollingRestartTest(rig.FaultTest):
    def restart(self, cluster, node, producer):
        """Returns the node and the interval of its restart."""
        handovers = count_handovers(cluster, node)
        begin = time.monotonic_ns()
        self.assertIn(node.stop(), ORDERLY_END)
        if rig.target == "moldau":
            processes.wait_until(lambda: count_handovers(cluster, node) > handovers, f"the handover of node {node.id}")
        node.start()
        cluster.wait_until_in_sync()
        producer.wait_for_progress()
        # Its client waits half a second after an error, in which the next node must not stop.
        self.group.wait_for_progress()
        return node, begin, time.monotonic_ns()

    def restart_all(self, cluster, producer):
        return [self.restart(cluster, node, producer) for _ in range(ROLLS) for node in cluster.nodes]

    def check_clients(self, written, read, restarts):
        self.assertFalse(read["errors"], "errors that the consumers' application saw")
        longest = 0
        for node, begin, end in restarts:
            producing, consuming = (rig.longest_pause_s(report, begin, end) for report in (written, read))
            print(
                f"node {node.id}: no acknowledgement for {producing:.1f} s, no record to consume for {consuming:.1f} s"
            )
            longest = max(longest, producing, consuming)
        if soak.IS_SOAK:
            self.assertLessEqual(longest, LONGEST_PAUSE_S, "the longest pause of any partition")

    def test_no_client_notices_a_rolling_restart(self):
        self.run_faults(self.restart_all, self.check_clients)


if __name__ == "__main__":
    rig.main()
