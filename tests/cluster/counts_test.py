#!/usr/bin/env python3
"""System calls of a replicated record. They must not grow with the number of idle partitions."""

import contextlib

import rig

# isort: split
import wire
from cluster import Cluster
from system_calls import NotPermitted, SystemCalls

TOPIC, PARTITIONS, RECORDS = "counted", 30, 300
WRITES, READS, SYNCS = ("pwrite64", "pwritev", "pwritev2"), ("pread64", "preadv", "preadv2"), ("fdatasync", "fsync")
SENDS, RECEIVES = ("sendto", "sendmsg", "sendfile"), ("recvfrom", "recvmsg")
JOURNAL = "/.moldau-journal-"


class CountsTest(rig.FaultTest):
    def trace(self, cluster, work):
        names = WRITES + READS + SYNCS + SENDS + RECEIVES
        with contextlib.ExitStack() as stack:
            try:
                traces = [stack.enter_context(SystemCalls(node.server.process.pid, names)) for node in cluster.nodes]
            except NotPermitted as reason:
                self.skipTest(f"strace may not attach here: {reason}")
            work()
        return traces

    def test_calls_of_one_record(self):
        cluster = self.enterContext(Cluster(overrides={"replica.high.watermark.checkpoint.interval.ms": 600_000}))
        cluster.create_topic(TOPIC, PARTITIONS)
        cluster.wait_until_in_sync()
        leader = cluster.wait_for_leader(TOPIC)
        connection = self.enterContext(wire.Connection(leader.port, host=leader.host))

        def produce(count):
            for _ in range(count):
                rig.produce(connection, TOPIC, b"counted")

        produce(5)  # creates the journals
        traces = self.trace(cluster, lambda: produce(RECORDS))

        def count(names, subject):
            return sum(len(trace.about(names, subject)) for trace in traces) / RECORDS

        port = f":{leader.port}"
        # The bounds leave room for heartbeats and idle fetches.
        for names, subject, most in (
            (WRITES, f"/{TOPIC}-", 3.2),
            (READS, f"/{TOPIC}-", 2.2),
            (SYNCS, f"/{TOPIC}-", 0.2),
            (WRITES, JOURNAL, 3.2),
            (SYNCS, JOURNAL, 3.2),
            (SENDS, port, 10),
            (RECEIVES, port, 1.4 * count(SENDS, port)),
        ):
            calls = count(names, subject)
            print(f"{names[0]} {subject}: {calls:.2f}")
            self.assertLessEqual(calls, most, f"{names} on {subject}")


if __name__ == "__main__":
    rig.main()
