#!/usr/bin/env python3
"""System calls and hops of a replicated record. They must not grow with the number of idle partitions."""

import contextlib
import time

import rig

# isort: split
import moldau_broker
import processes
import prometheus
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
            (READS, f"/{TOPIC}-", 0.2),
            (SYNCS, f"/{TOPIC}-", 0.2),
            (WRITES, JOURNAL, 3.2),
            (SYNCS, JOURNAL, 3.2),
            (SENDS, port, 10),
            (RECEIVES, port, 1.4 * count(SENDS, port)),
        ):
            calls = count(names, subject)
            print(f"{names[0]} {subject}: {calls:.2f}")
            self.assertLessEqual(calls, most, f"{names} on {subject}")

    def start_monitored(self, settings, partitions=48):
        """Returns the cluster, and a function that returns the sum of a series over its nodes."""
        cluster = Cluster(overrides=settings)
        addresses = [f"127.0.0.1:{port}" for port in processes.free_ports(len(cluster.nodes))]
        for node, address in zip(cluster.nodes, addresses, strict=True):
            node.own_settings = {"moldau.http.listener": address}
        self.enterContext(cluster).create_topic(TOPIC, partitions)
        return cluster, lambda series: sum(prometheus.scrape(address).get(series, 0) for address in addresses)

    def test_hops_of_one_record_with_16_shards(self):
        cluster, total = self.start_monitored({"moldau.shards": 16, "moldau.replica.fetch.ahead": "never"}, 1)
        leader = cluster.wait_for_leader(TOPIC)
        # A session that began before the leader had opened the partition may live on another shard.
        for follower in (node for node in cluster.nodes if node is not leader):
            follower.stop()
            follower.start()
            cluster.wait_until_complete()
            cluster.wait_until_in_sync()
        connection = self.enterContext(wire.Connection(leader.port))

        def hops_of_a_record():
            before = total("moldau_shard_hops_total")
            for _ in range(RECORDS):
                rig.produce(connection, TOPIC, b"counted")
            return (total("moldau_shard_hops_total") - before) / RECORDS

        # Two for the Produce, two for each Fetch and one for each journal; the rest is for timers and scrapes.
        hops = min(hops_of_a_record() for _ in range(3))
        print(f"hops: {hops:.2f}")
        self.assertLessEqual(hops, 14)

    def test_idle_followers_fetch_rarely_and_wake_for_a_new_topic(self):
        cluster, total = self.start_monitored({"moldau.shards": 16})
        fetchers, fetches = 3 * 2 * 16, 'moldau_request_duration_seconds_count{api="Fetch"}'

        def is_idle():
            before, begin = total(fetches), time.monotonic()
            processes.wait_until(lambda: total(fetches) > before + 2 * fetchers, "two fetches of each fetcher")
            return time.monotonic() - begin > 1

        processes.wait_until(is_idle, "fewer than two fetches a second from each fetcher")
        reports = 'moldau_request_duration_seconds_count{api="ReportSynced"}'
        before = total(reports)
        cluster.create_topic("new", 48)
        processes.wait_until(lambda: total(reports) > before, "a follower to end its wait")

    def test_follower_that_fetches_ahead_reports_each_sync_once(self):
        cluster, total = self.start_monitored({"moldau.replica.fetch.ahead": "always"})
        connection = self.enterContext(wire.Connection(cluster.wait_for_leader(TOPIC).port))
        for _ in range(RECORDS):
            rig.produce(connection, TOPIC, b"counted")
        self.assertGreater(total("moldau_replica_fetches_ahead_total"), RECORDS)
        reports = total('moldau_request_duration_seconds_count{api="ReportSynced"}')
        self.assertTrue(RECORDS < reports < 2.2 * RECORDS, reports)

    def test_quota_does_not_throttle_the_reports(self):
        cluster, total = self.start_monitored({"moldau.replica.fetch.ahead": "always"})
        quota = "--client", "moldau-node", "--request-percentage", "0.001"
        moldau_broker.run("quota", "set", *quota, "--bootstrap", cluster.bootstrap)
        connection = self.enterContext(wire.Connection(cluster.wait_for_leader(TOPIC).port))
        for _ in range(RECORDS // 30):
            for _ in range(30):
                rig.produce(connection, TOPIC, b"counted")
            self.assertEqual(total("moldau_quota_throttle_seconds_total"), 0)


if __name__ == "__main__":
    rig.main()
