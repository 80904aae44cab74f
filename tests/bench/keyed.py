"""Java's default producer with random keys on three nodes: many partitions, each with small batches."""

import contextlib
import json
import os
import subprocess

import apache_kafka
import contestants
import first_records
import work
from clusters import NODES, ClusterContestant
from counts import counted

ROW = "keyed"  # measured only if it is named
PARTITIONS = 300
STEADY_RATE = 2_000
ROUND_S = 5
COUNTS = (("system calls", "calls/record"), ("syncs", "syncs/s"))


def disk_writes(path):
    """Returns the number of writes that the device of `path` has completed."""
    device = path.stat().st_dev
    with open(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat") as statistics:
        return int(statistics.read().split()[4])


class Racer:
    """A cluster with its producer."""

    def __init__(self, name, directory, stack):
        self.name = name
        self.contestant = ClusterContestant(name, directory)
        self.cluster = self.contestant.cluster
        stack.callback(self.cluster.close)
        self.cluster.start()
        command = [
            *contestants.on_core(contestants.LOAD_CORE),
            *("java", "-Xmx512m", f"-Dlog4j2.configurationFile={apache_kafka.INTEROP / 'log4j2.xml'}"),
            *("-cp", apache_kafka.class_path(), "moldau.interop.KeyedLoad", self.cluster.bootstrap),
        ]
        self.producer = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        stack.callback(self.producer.kill)

    def create(self, partitions):
        self.topic = f"{ROW}-{partitions}"
        work.run_load(self.cluster.bootstrap, "create", topic=self.topic, partitions=partitions, replicas=NODES)
        self.cluster.wait_until_in_sync(self.topic, work.LOAD_TIMEOUT_S)
        # Java's producer can stall on a partition that Apache Kafka opens between its first two batches.
        first_records.write_to_cluster(self.cluster, self.topic, partitions)

    def run(self, seconds, rate=0):
        """Returns the figures of one round by their units."""
        writes, cpu = disk_writes(self.cluster.directory), self.contestant.cpu_seconds()
        print(self.topic, seconds, rate, file=self.producer.stdin, flush=True)
        done = json.loads(self.producer.stdout.readline())
        writes, cpu = disk_writes(self.cluster.directory) - writes, self.contestant.cpu_seconds() - cpu
        return {
            **done,
            "records/s": done["records"] / done["seconds"],
            "writes/record": writes / done["records"],
            "writes/s": writes / done["seconds"],
            "us/record": cpu * 1e6 / done["records"],
            "ms": done["p99_us"] / 1000,
        }

    def count(self, seconds, rate):
        with counted(node.server for node in self.cluster.nodes) as counts:
            done = self.run(seconds, rate)
        return {"calls/record": counts["calls"] / done["records"], "syncs/s": counts["syncs"] / done["seconds"]}

    def warm_up(self, seconds, is_quick):
        """The producer is a JVM too, so it also runs until its rate has stopped rising."""
        rates = (0, STEADY_RATE)
        work.warm_up(self.name, lambda: [self.run(2 * seconds, rate)["us/record"] for rate in rates], is_quick)
        work.repeat_until_flat(lambda: self.run(seconds)["records/s"])

    def check_nobody_was_fenced(self):
        fenced = [line for node in self.cluster.nodes for line in node.server.lines() if "sent no heartbeat" in line]
        if fenced:
            raise RuntimeError(f"{self.name}: {fenced[0]}")


def race(table, title, racers, rounds, seconds, rate, rows, run=Racer.run):
    """Lets the racers take turns. Before each round the pages of the one before are written."""
    results = {racer.name: [] for racer in racers}
    for _ in range(rounds):
        for racer in racers:
            os.sync()
            results[racer.name].append(run(racer, seconds, rate))
    for row, unit in rows:
        figures = {name: [(each[unit], None) for each in done] for name, done in results.items()}
        table.row(f"{title}: {row}", unit, figures)


def measure(table, names, rounds, directory, quick=False):
    seconds = 1 if quick else ROUND_S
    with contextlib.ExitStack() as stack:
        racers = [Racer(name, directory, stack) for name in names]
        for racer in racers:
            racer.create(PARTITIONS)
            racer.warm_up(seconds, quick)
        rows = (("1,000 in flight", "records/s"), ("disk", "writes/record"), ("CPU", "us/record"))
        race(table, f"{PARTITIONS} partitions", racers, rounds, seconds, 0, rows)
        rows = (("disk", "writes/s"), ("CPU", "us/record"), ("p99", "ms"))
        race(table, "steady", racers, rounds, seconds, STEADY_RATE, rows)
        race(table, "steady", racers, rounds, seconds, STEADY_RATE, COUNTS, Racer.count)
        memory = {each.name: [(each.contestant.resident_bytes() / NODES / 1e6, None)] for each in racers}
        table.row("steady: resident, one node", "MB", memory)
        for racer in racers:
            racer.check_nobody_was_fenced()
