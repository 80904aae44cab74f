"""The part `restarts`: rolling restarts under heavy load from librdkafka cause no duplicate and no new producer epoch.

After some errors librdkafka takes a new epoch and numbers its waiting records again. Those that a leader has already
appended are then stored twice. Only a few of the changes of leaders provoke this, so more of them follow the restarts.
"""

import contextlib
import itertools
import subprocess

import cluster
import cluster_state
import hosts
import moldau_broker
import processes
import rig
from faults import stop_orderly
from workload import ENDS_WITH_PARENT

TOPIC, PARTITIONS = "flood", 12
PRODUCERS, RECORDS_PER_S = 2, 20_000
ELECTIONS_PER_RESTART = 3


class Restarts:
    def __init__(self, options, commands, directory, journal):
        self._options, self._command, self._journal = options, commands["librdkafka"], journal
        self._cluster = cluster.Cluster(
            overrides={**rig.SHORT_SESSIONS, "moldau.shards": 2},
            hosts=hosts.Hosts(3),
            directory=directory,
            prefix=ENDS_WITH_PARENT,
            has_initial_controllers=True,
        )
        self._epochs = [0] * PRODUCERS
        self._sent = []

    def run(self):
        with contextlib.closing(self._cluster):
            self._cluster.start()
            self._cluster.create_topic(TOPIC, PARTITIONS)
            producers = [self._start_producer(run) for run in range(PRODUCERS)]
            self._wait_for_records()
            for number, node in zip(range(1, self._options.restarts + 1), itertools.cycle(self._cluster.nodes)):
                self._journal.begin_round("restart")
                self._journal.say(f"restart {number}: node {node.id}")
                self._restart(node)
                self._journal.count("restarts")
                if self._journal.findings and not self._options.keep_going:
                    break
            else:
                self._change_leaders()
            for producer in producers:
                if (status := producer.stop()) != 0:
                    self._journal.find("client failed", f"status {status}: {producer.tail(3)}")
            self._check_records()

    def _start_producer(self, run):
        def take_line(line):
            verb, _, rest = line.partition(" ")
            if verb == "epoch" and int(rest) > self._epochs[run]:
                self._epochs[run] = int(rest)
                self._journal.find("new epoch", f"producer {run} has the epoch {rest}")
            elif verb == "error":
                self._journal.find("client failed", f"producer {run}: {rest}")
            elif verb == "sent":
                self._sent.append(int(rest))

        arguments = ("flood", self._cluster.bootstrap, TOPIC, PARTITIONS, run, RECORDS_PER_S // PRODUCERS)
        command, log_path = [*self._command, *map(str, arguments)], self._cluster.directory / f"producer-{run}.log"
        return processes.Server(f"producer {run}", command, log_path, on_line=take_line, keeps_lines=False)

    def _restart(self, node):
        def led():
            return {index for index, each in self._cluster.partitions(TOPIC).items() if each.leader == node.id}

        before = led()
        stop_orderly(node)
        node.start()
        self._cluster.wait_until_in_sync()
        processes.wait_until(lambda: led() >= before, f"the leaders' return to node {node.id}", poll_s=0.2)
        self._wait_for_records()

    def _change_leaders(self):
        count = ELECTIONS_PER_RESTART * self._options.restarts
        self._journal.begin_round("elections")
        self._journal.say(f"{count} elections of all leaders")
        for order in itertools.islice(itertools.cycle(("1,2,3", "2,3,1", "3,1,2")), count):
            flags = ("--replicas", order, "--execute", "--bootstrap", self._cluster.bootstrap)
            moldau_broker.run("partition", "move", TOPIC, *flags)
            self._wait_for_records()
            self._journal.count("elections")

    def _wait_for_records(self):
        """Waits until each partition has grown by the records of a quarter second."""

        def ask_ends():
            ends = {}
            for node in self._cluster.nodes:
                with contextlib.suppress(OSError), cluster_state.connect(node.address) as connection:
                    ends |= cluster_state.ask_latest_offsets(connection, TOPIC, PARTITIONS)
            return [ends[index][0] for index in range(PARTITIONS)] if len(ends) == PARTITIONS else []

        def has_grown():
            growth = [end - first for first, end in zip(begin, ask_ends(), strict=False)]
            return min(growth, default=0) >= RECORDS_PER_S // PARTITIONS // 4

        begin = processes.wait_until(ask_ends, "the ends of all partitions")
        processes.wait_until(has_grown, "new records in all partitions", poll_s=0.1)

    def _check_records(self):
        command = [*self._command, "count", self._cluster.bootstrap, TOPIC, str(PARTITIONS)]
        timeout_s = processes.DEADLINE_S + 10 * self._options.restarts
        lines = subprocess.run(command, capture_output=True, text=True, check=True, timeout=timeout_s).stdout
        for line in lines.splitlines():
            verb, _, rest = line.partition(" ")
            if verb == "repeated":
                self._journal.find("duplicate", f"topic, partition, offset, producer and number: {rest}")
            elif verb == "counted":
                in_order, _, skipped = map(int, rest.split())
                self._journal.count("records", in_order)
                if skipped or in_order != sum(self._sent):
                    self._journal.find("loss", f"{sum(self._sent)} were sent, {in_order} read, {skipped} skipped")
