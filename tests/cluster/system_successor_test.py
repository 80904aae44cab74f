#!/usr/bin/env python3
"""The active controller dies amid a fencing or a hand-over. Its successor is Apache Kafka's, or of the last release."""

import unittest

import rig

# isort: split
import last_release
import processes
from cluster import SHARED_FEATURES, KafkaProgram, MoldauProgram
from large_cluster import large_cluster

BROKERS, PARTITIONS = 6, 30_000
# The others wait longer, so node 1 becomes the active controller.
PATIENT = {"controller.quorum.fetch.timeout.ms": 6000, "controller.quorum.election.timeout.ms": 6000}


class Successor:
    def interrupt(self, large):
        """Kills node 1 when some partitions have new leaders."""
        log = next(large.witness.data.glob("__cluster_metadata-0/*.log"))
        size = log.stat().st_size
        large.wait(lambda: log.stat().st_size > size + 50_000, "the first slices", poll_s=0.001)
        large.cluster.node(1).kill()

    def run_with(self, begin):
        other = self.make_program()
        with large_cluster(BROKERS, [MoldauProgram(), other, other], settings={2: PATIENT, 3: PATIENT}) as large:
            while (active := large.cluster.wait_for_controller()).id != 1:
                active.kill()
                large.wait(large.cluster.active_controller, "another controller")
                active.start()
            large.create(PARTITIONS)
            large.fenced_but([])
            leaving = begin(large)
            self.interrupt(large)
            ids = {broker.id for broker in leaving}
            led = sum(each.replicas[0] in ids for each in large.tail.partitions.values())
            self.assertTrue(0 < large.count_led_by(leaving) < led, "the change was cut midway")
            large.await_fencing(leaving)
            # The tail does not follow a change of the controller.
            view = processes.wait_until(lambda: large.cluster.views(None).get(large.witness.id), "all partitions")
            self.assertEqual(len(view.partitions), PARTITIONS)
            wrong = [each for each in view.partitions if each.leader not in each.in_sync or ids & each.in_sync]
            self.assertEqual(wrong[:3], [])
            self.assertEqual(len(view.brokers), BROKERS + 1 - len(ids))

    def test_fencing_goes_on(self):
        self.run_with(lambda large: large.silence_rack())

    def test_hand_over_goes_on(self):
        def stop(large):
            large.brokers[0].begin_stop()
            return large.brokers[:1]

        self.run_with(stop)


class KafkaSuccessor(Successor, unittest.TestCase):
    def make_program(self):
        return KafkaProgram(("-Xmx1g", "-XX:+UseSerialGC"), features=SHARED_FEATURES)


class LastReleaseSuccessor(Successor, unittest.TestCase):
    def make_program(self):
        return MoldauProgram(last_release.binary())


if __name__ == "__main__":
    rig.main()
