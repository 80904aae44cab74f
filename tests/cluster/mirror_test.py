#!/usr/bin/env python3
"""Two clusters of three nodes: one is lost, the other takes over, and they change back, while nodes are killed.

MOLDAU_KILLS is the number of kills. With MOLDAU_DISTANCE_MS the nodes run on hosts with slow links (root, wirefilter).
"""

import contextlib
import os
import threading
import unittest

import rig

# isort: split
import hosts
import processes
import replicas
import slow_hosts
from cluster import Cluster
from mirrors import ANY_LOOPBACK_PORT, Site
from moldau_broker import MoldauBroker

KILLS = int(os.environ.get("MOLDAU_KILLS", "4"))
DISTANCE_MS = int(os.environ.get("MOLDAU_DISTANCE_MS", "0"))
TOPIC = rig.TOPIC


class SecondHalf:
    """Hosts 4 to 6 of a network, as hosts 1 to 3."""

    def __init__(self, network):
        self.address = lambda number: network.address(number + 3)
        self.prefix = lambda number: network.prefix(number + 3)


class Writer:
    """Writes numbers in small transactions until the topic is read-only or it is stopped."""

    def __init__(self, site, name):
        self.acknowledged = []
        self._is_stopped = threading.Event()
        self._thread = threading.Thread(target=self._write, args=(site, name), daemon=True)
        self._thread.start()

    def _write(self, site, name):
        for number in range(10**6):
            values = [f"{name}-{number}-{index}" for index in range(30)]
            lines = "".join(f"{value}:{value}\n" for value in values)
            done = site.attempt("produce", TOPIC, "--key-separator", ":", "--transactional", name, stdin=lines)
            if done.returncode == 0:
                self.acknowledged += values
            if self._is_stopped.wait(0.02) or "read-only" in done.stderr:
                return

    def wait_for_progress(self):
        count = len(self.acknowledged)
        processes.wait_until(lambda: len(self.acknowledged) > count + 30, "acknowledged records")

    def stop(self):
        self._is_stopped.set()
        self._thread.join()
        return self.acknowledged


class MirrorTest(unittest.TestCase):
    def start_clusters(self):
        places = (None, None)
        if DISTANCE_MS:
            try:
                self.network = slow_hosts.SlowHosts(6)
            except hosts.NotPermitted as reason:
                self.skipTest(str(reason))
            self.network.slow_down(delay_ms=DISTANCE_MS // 2)
            places = (self.network, SecondHalf(self.network))
        settings = {**rig.SHORT_SESSIONS, "moldau.mirror.allowed.hosts": "*"}
        return [self.enterContext(Cluster(overrides=settings, hosts=place)) for place in places]

    def kill_nodes(self, clusters, writer, count):
        for turn in range(count):
            cluster = clusters[turn % 2]
            node = self.random.choice(cluster.nodes)
            node.kill()
            writer.wait_for_progress()
            node.start()
            cluster.wait_until_complete()
            cluster.wait_until_in_sync()

    def wait_until_copied(self, site, mirror, source):
        expected = set(source.read(TOPIC))
        processes.wait_until(lambda: expected <= set(site.read(TOPIC)), f"the records of mirror {mirror}")

    def test_lose_one_fail_over_go_back_and_switch(self):
        self.random = rig.random_from_seed()
        first, second = clusters = self.start_clusters()
        a, b = Site(first.bootstrap), Site(second.bootstrap)
        first.create_topic(TOPIC, rig.PARTITIONS)
        b.run("mirror", "create", "dr", "--source", a.bootstrap, "--topics", ".*", "--execute")
        writer = Writer(a, "first")
        self.kill_nodes(clusters, writer, KILLS // 2)
        kept = writer.stop()
        self.wait_until_copied(b, "dr", a)

        b.run("mirror", "pause", "dr", "--execute")
        a.write(TOPIC, ["diverged"], "--partition", 0)
        first.close()
        b.run("mirror", "failover", "dr", "--execute")
        writer = Writer(b, "second")
        writer.wait_for_progress()

        for node in first.nodes:
            node.start()
        first.wait_until_complete()
        a.run("mirror", "create", "back", "--source", b.bootstrap, "--topics", ".*", "--execute")
        a.run("mirror", "attach", "back", "--execute")
        a.run("mirror", "restore", "back", "--execute")
        self.kill_nodes(clusters, writer, KILLS - KILLS // 2)
        a.run("mirror", "switch", "back", "--execute")
        kept += writer.stop()
        a.write(TOPIC, ["last"])

        self.wait_until_copied(b, "dr", a)
        values = a.read(TOPIC)
        self.assertEqual(len(values), len(set(values)), "records are stored twice")
        self.assertFalse(set(kept) - set(values), "acknowledged records are missing")
        self.assertNotIn("diverged", values)
        for index in range(rig.PARTITIONS):
            replicas.wait_until_equal([node.data / f"{TOPIC}-{index}" for node in (*first.nodes, *second.nodes)])
        tails = [path for path in first.directory.rglob("moldau-tail-*") if path.is_file()]
        self.assertTrue(any(b"diverged" in path.read_bytes() for path in tails), "the diverged record is saved")
        b.run("cluster", "health", "--wait", "60s")
        self.assertIn("moldau storage tails list", a.attempt("cluster", "health").stdout)
        a.run("topic", "create", "rescued")
        a.run("cluster", "tails", "--to", "rescued", "--discard", "--execute")
        self.assertEqual(a.read("rescued"), ["diverged"])
        a.run("cluster", "health", "--wait", "60s")
        print(f"{len(kept)} acknowledged records, {KILLS} kills")

    def test_restore_brings_back_values_that_compaction_removed_for_the_tail(self):
        first = self.enterContext(Cluster(overrides={**ANY_LOOPBACK_PORT, "log.cleaner.backoff.ms": 100}))
        second = self.enterContext(MoldauBroker(overrides=ANY_LOOPBACK_PORT))
        a, b = Site(first.bootstrap), Site(second.address)
        settings = ("cleanup.policy=compact", "segment.ms=1", "min.cleanable.dirty.ratio=0.01")
        a.run("topic", "create", TOPIC, *(f"--config={each}" for each in settings))
        a.write(TOPIC, ["1:old-value", "2:other"], "-k", ":")
        b.run("mirror", "create", "dr", "--source", a.bootstrap, "--topics", TOPIC, "--execute")
        b.run("mirror", "promote", "dr", "--execute")
        directories = [node.data / f"{TOPIC}-0" for node in first.nodes]

        def is_compacted():
            a.write(TOPIC, ["1:new"], "-k", ":")
            with contextlib.suppress(FileNotFoundError):
                return not any(b"old-value" in batch for each in directories for _, batch in replicas.batches(each))

        processes.wait_until(is_compacted, "the compaction of all replicas")
        late = next(node for node in first.nodes if node is not first.wait_for_leader(TOPIC))
        late.stop()
        a.run("mirror", "create", "back", "--source", b.bootstrap, "--topics", TOPIC, "--execute")
        a.run("mirror", "attach", "back", "--execute")
        a.run("mirror", "restore", "back", "--execute")
        a.run("mirror", "switch", "back", "--execute")
        self.assertEqual(a.read(TOPIC), ["old-value", "other"])
        late.start()
        replicas.wait_until_equal([*directories, second.data / f"{TOPIC}-0"])
        a.run("topic", "create", "rescued")
        first.wait_until_complete()
        a.run("cluster", "tails", "--to", "rescued", "--execute")
        self.assertEqual(set(a.read("rescued")), {"new"}, "only the records that the other cluster lacks")

    def test_topic_gets_replicas_of_source_unless_default_is_set_or_brokers_lack(self):
        source = self.enterContext(Cluster())
        target = Cluster(overrides=ANY_LOOPBACK_PORT)
        settings = target.settings()
        del settings["default.replication.factor"]
        target.settings = lambda: settings
        b = Site(self.enterContext(target).bootstrap)
        single = Site(self.enterContext(MoldauBroker(overrides=ANY_LOOPBACK_PORT)).address)
        source.create_topic(TOPIC, 1)
        create = ("mirror", "create", "dr", "--source", source.bootstrap, "--topics", TOPIC, "--execute")
        self.assertNotIn("fewer replicas", b.attempt(*create).stderr)
        self.assertEqual(len(list(target.directory.glob(f"*/*/{TOPIC}-0"))), 3)
        self.assertIn("1 instead of 3", single.attempt(*create).stderr)

    def test_promotion_waits_for_records_that_only_the_sources_leader_has(self):
        source = self.enterContext(Cluster(nodes=["broker,controller", "broker"]))
        target = self.enterContext(MoldauBroker(overrides=ANY_LOOPBACK_PORT))
        leader = f"127.0.0.1:{source.node(1).port}"
        a, b = Site(leader), Site(target.address)
        a.run("topic", "create", TOPIC, "--replica-assignment", "1:2")
        source.wait_until_in_sync(TOPIC)
        b.run("mirror", "create", "dr", "--source", leader, "--topics", TOPIC, "--execute")
        source.node(2).pause()
        a.write(TOPIC, ["uncommitted"], "--acks", 1)
        self.assertIn(f"{TOPIC}-0", b.rejects("mirror", "promote", "dr", "--wait", "1s", "--execute"))
        source.node(2).resume()
        b.run("mirror", "promote", "dr", "--execute")
        self.assertEqual(b.read(TOPIC), ["uncommitted"])

    def test_former_source_waits_until_the_new_one_has_committed_the_common_records(self):
        first = self.enterContext(MoldauBroker(overrides=ANY_LOOPBACK_PORT))
        settings = {"default.replication.factor": 2, "min.insync.replicas": 2, **ANY_LOOPBACK_PORT}
        second = self.enterContext(Cluster(nodes=["broker,controller", "broker"], overrides=settings))
        a, b = Site(first.address), Site(f"127.0.0.1:{second.node(1).port}")
        a.run("topic", "create", TOPIC)
        a.write(TOPIC, ["committed"])
        b.run("mirror", "create", "dr", "--source", a.bootstrap, "--topics", TOPIC, "--execute")
        b.wait_for("dr", TOPIC, high_watermark=1)
        # A leader that takes over alone may not know this commit, and then copies nothing more.
        b.run("partition", "move", TOPIC, "--replicas", "1,2", "--execute")
        processes.wait_until(lambda: second.wait_for_leader(TOPIC).id == 1, "node 1 as the leader")
        b.wait_for("dr", TOPIC, high_watermark=1)
        a.run("mirror", "create", "back", "--source", b.bootstrap, "--topics", TOPIC, "--execute")
        second.node(2).stop()
        a.write(TOPIC, ["uncommitted"])
        directory = second.node(1).data / f"{TOPIC}-0"
        processes.wait_until(lambda: len(list(replicas.batches(directory))) == 2, "the copy on the leader")
        b.run("mirror", "failover", "dr", "--execute")
        a.run("mirror", "attach", "back", "--execute")
        a.wait_for("back", TOPIC, problem="the source has not yet committed all common records")
        second.node(2).start()
        a.wait_for("back", TOPIC, phase="copying", high_watermark=2)


if __name__ == "__main__":
    rig.main()
