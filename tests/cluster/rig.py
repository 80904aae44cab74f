"""What the cluster tests share: the cluster under test, its load, and what must hold whatever the faults were.

`<name>_test.py --target kafka` runs a test against Apache Kafka, which shows that it asks for nothing impossible.
"""

import argparse
import json
import os
import pathlib
import random
import signal
import statistics
import sys
import time
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import cluster_state
import hosts
import processes
import replicas
import soak
import wire
from cluster import TARGETS, Cluster
from leader_watch import LeaderWatch
from moldau_broker import ROOT

LOAD = os.environ.get("CLUSTER_LOAD", str(ROOT / "build/release/tests/cluster/cluster_load"))
TOPIC, PARTITIONS = "load", 3
NOT_LEADER_OR_FOLLOWER = 6
# Quick runs see a whole failover in seconds; long runs keep Kafka's defaults.
SHORT_SESSIONS = {"broker.session.timeout.ms": 3000, "broker.heartbeat.interval.ms": 500}

target = "moldau"


class Load:
    """One run of the load program (tests/cluster/load). `kind`: "produce", "consume", "copy" or "check-copy"."""

    def __init__(self, cluster, kind, topic=TOPIC, partitions=PARTITIONS, **options):
        words = [LOAD, kind, "--brokers", cluster.bootstrap, "--topic", topic, "--partitions", str(partitions)]
        for name, value in options.items():
            words += [f"--{name.replace('_', '-')}", str(value)]
        self.times = ()
        self._cluster_started_at = cluster.started_at
        log_path = cluster.directory / f"{kind}.log"
        self._server = processes.Server(f"load {kind}", words, log_path, on_line=self._take_line)

    def _take_line(self, line):
        if line.startswith("progress "):
            self.times = tuple(map(int, line.split()[1:]))

    def wait_for_progress(self, timeout_s=processes.DEADLINE_S):
        """Waits until records of all partitions that were sent after this call are acknowledged, or consumed."""
        since = time.monotonic_ns()

        def has_advanced():
            self.check()
            return self.times and min(self.times) > since

        processes.wait_until(has_advanced, "progress on all partitions", timeout_s, poll_s=0.01)

    def kill(self):
        self._server.kill()

    def check(self):
        """Fails if the load has ended by itself."""
        if self._server.process.poll() is not None:
            raise RuntimeError(f"the load ended by itself:\n{self._server.tail()}")

    def _finish_limit_s(self):
        """The load reads everything back at its end, so a long run needs more time."""
        return processes.DEADLINE_S + round(time.monotonic() - self._cluster_started_at)

    def wait(self):
        """Waits until the load ends by itself, and returns its report."""
        self._server.process.wait(self._finish_limit_s())
        return self.finish()

    def finish(self):
        """Ends the load and returns its report."""
        status = self._server.stop(self._finish_limit_s())
        lines = [line for line in self._server.lines() if line.startswith("{")]
        if status != 0 or not lines:
            raise RuntimeError(f"the load ended with status {status}:\n{self._server.tail()}")
        return json.loads(lines[-1])


class FaultTest(unittest.TestCase):
    """Causes faults in a cluster under load. What must hold in spite of them is checked here.

    The load is an idempotent producer with acks=all, and a consumer group that commits its offsets.
    """

    def make_hosts(self, count):
        """Returns hosts whose links can be cut; skips the test where that is not possible."""
        try:
            return hosts.Hosts(count)
        except hosts.NotPermitted as reason:
            self.skipTest(str(reason))

    def run_faults(self, cause_faults, check=None, prepare=None, **cluster_options):
        """Returns the producer's report and what `cause_faults(cluster, producer)` returned.

        `check(written, read, faults)` gets them too, with the group's report. If it fails, the nodes' logs are kept.
        `prepare(cluster)` runs before the nodes are formatted.
        """
        cluster = Cluster(target=target, **cluster_options)
        if prepare:
            prepare(cluster)
        with cluster:
            cluster.create_topic(TOPIC, PARTITIONS)
            producer, group = Load(cluster, "produce"), Load(cluster, "consume", group="readers")
            self.group = group
            with LeaderWatch(cluster, TOPIC, PARTITIONS) as watch:
                producer.wait_for_progress()
                group.wait_for_progress()
                faults = cause_faults(cluster, producer)
                cluster.wait_until_in_sync()
                written = producer.finish()
                read = group.finish()
            print(f"{written['acknowledged']} records; the load itself stalled for {written['longest_stall_ms']} ms")
            self.check_records(written)
            self.check_offsets(read, cluster)
            self.assertGreater(watch.observed(), PARTITIONS, "the leaders of quorum and partitions were observed")
            self.assertFalse(watch.conflicts(), "two leaders in one epoch")
            self.check_replicas(cluster)
            if check:
                check(written, read, faults)
        return written, faults

    def check_records(self, written):
        self.assertGreater(written["acknowledged"], 0)
        wrong = {key: written[key] for key in ("missing", "doubled", "disordered", "moved") if written[key]}
        self.assertFalse(wrong, "\n".join(written["examples"]))
        self.assertFalse(written["errors"], "errors that the producer's application saw")

    def check_offsets(self, read, cluster):
        self.assertEqual((read["went_back"], read["skipped"]), (0, 0), "\n".join(read["examples"]))
        ends = {}
        for node in cluster.brokers:
            with wire.Connection(node.port, host=node.host) as connection:
                ends.update(cluster_state.ask_latest_offsets(connection, TOPIC, PARTITIONS))
        expected = [ends[index][0] for index in range(PARTITIONS)]
        self.assertEqual(read["committed"], expected, f"ends of the partitions; errors: {read['errors']}")

    def check_replicas(self, cluster):
        for index in range(PARTITIONS):
            replicas.wait_until_equal([node.find_replica(f"{TOPIC}-{index}") for node in cluster.brokers])
        # It grows all the time, by a record every half second.
        metadata_logs = [node.data / f"{cluster_state.METADATA_TOPIC}-0" for node in cluster.controllers]
        replicas.wait_until_equal(metadata_logs, to_the_end=False)


def produce(connection, topic, value, acks=-1):
    """Appends one record to partition 0 and returns its offset.

    A broker names itself as leader before it has opened the partition, so NOT_LEADER_OR_FOLLOWER is retried.
    """

    def try_append():
        try:
            return [connection.produce(topic, wire.record_batch([value]), acks=acks)]
        except wire.Refused as refusal:
            if refusal.code != NOT_LEADER_OR_FOLLOWER:
                raise
            return None

    return processes.wait_until(try_append, f"the broker to lead {topic}-0")[0]


def longest_pause_s(report, begin_ns, end_ns):
    """Returns the longest time in which any partition stood still and that ended within the interval, or 0.

    The load reports pauses from 0.2 s on.
    """
    pauses = [pause for partition in report["pauses"] for pause in partition]
    return max(((end - begin) / 1e9 for begin, end in pauses if begin_ns < end < end_ns), default=0)


def describe_pauses(what, seconds):
    if not seconds:
        return f"{what}: none"
    return f"{what}: median {statistics.median(seconds):.1f} s, worst {max(seconds):.1f} s of {len(seconds)}"


def random_from_seed():
    """Returns a source of random numbers whose seed is printed; MOLDAU_SEED repeats a run's choices."""
    seed = soak.choose_seed()
    print(f"seed {seed}", flush=True)
    return random.Random(seed)


def main():
    global target
    parser = argparse.ArgumentParser(add_help=False)
    parser.add_argument("--target", choices=TARGETS, default=target)
    chosen, others = parser.parse_known_args()
    target = chosen.target
    # An end from outside runs the exit handlers, which end the nodes.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    unittest.main(module="__main__", argv=[sys.argv[0], *others])
