#!/usr/bin/env python3
"""Responses that promise a change: the first coordinator exists, and deleted records stay deleted."""

import contextlib
import struct
import unittest

import rig  # It makes the modules of tests/lib known.

# isort: split
import moldau_broker
import processes
import wire
from cluster import Cluster

FIND_COORDINATOR = 10
GROUP, TRANSACTION = 0, 1
EARLIEST = -2


def find_coordinators_at_once(cluster, key_type):
    """Returns the error code of each broker."""
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(wire.Connection(node.port, host=node.host)) for node in cluster.brokers]
        for connection in connections:
            connection.socket.sendall(wire.request(FIND_COORDINATOR, 1, 1, wire.text("key") + bytes([key_type])))
        return [struct.unpack_from(">ih", connection.answer(1))[1] for connection in connections]


def find_log_start(node):
    with contextlib.suppress(RuntimeError), wire.Connection(node.port, host=node.host) as connection:
        return [connection.offset_of_time(rig.TOPIC, 0, EARLIEST)[1]]


class AcknowledgedChangesTest(unittest.TestCase):
    def test_concurrent_first_requests_find_the_coordinator(self):
        with Cluster(["controller", "broker", "broker", "broker"]) as cluster:
            for key_type in (GROUP, TRANSACTION):
                self.assertEqual(find_coordinators_at_once(cluster, key_type), [0, 0, 0])

    def test_deleted_records_stay_deleted_when_a_follower_leads_after_a_crash_of_all(self):
        settings = {**rig.SHORT_SESSIONS, "replica.high.watermark.checkpoint.interval.ms": 600000}
        with Cluster(overrides=settings) as cluster:
            cluster.create_topic(rig.TOPIC, 1)
            leader = cluster.wait_for_leader(rig.TOPIC)
            with wire.Connection(leader.port, host=leader.host) as connection:
                for _ in range(5):
                    rig.produce(connection, rig.TOPIC, b"record")
            trim = ("topic", "trim", rig.TOPIC, "--before", "3", "--execute")
            moldau_broker.run(*trim, "--bootstrap", cluster.bootstrap)
            for node in cluster.nodes:
                node.pause()
            for node in cluster.nodes:
                node.kill()
            for node in cluster.nodes:
                checkpoint = node.data / "log-start-offset-checkpoint"
                self.assertIn(f"{rig.TOPIC} 0 3", checkpoint.read_text() if checkpoint.exists() else "", node.id)
                if node is not leader:
                    node.start()
            successor = cluster.wait_for_leader(rig.TOPIC)
            self.assertEqual(processes.wait_until(lambda: find_log_start(successor), "the log start"), [3])


if __name__ == "__main__":
    rig.main()
