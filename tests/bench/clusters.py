"""Clusters of three nodes in the benchmarks: what replicated records cost all nodes together."""

import contestants
import work
from cluster import Cluster, KafkaProgram, MoldauProgram

ROW = "cluster"  # measured only if it is named
NODES = 3
COUNT, SIZE, PARTITIONS = 300_000, 1024, 6
LIKE_KAFKA = "moldau.durability=page-cache"
SETTINGS = {"log.retention.check.interval.ms": 3_600_000, "log.segment.delete.delay.ms": 0}
SHIPPED_SESSIONS = {"broker.heartbeat.interval.ms": 500, "broker.session.timeout.ms": 3000}  # as in config/cluster


class ClusterContestant:
    """The nodes of one cluster, all on the core of the brokers."""

    def __init__(self, name, directory, prefix=(), overrides=None):
        self.name = name
        binary = contestants.before if name == "before" else None
        program = KafkaProgram(("-Xmx1g", "-XX:+UseG1GC")) if name == "kafka" else MoldauProgram(binary)
        prefix = (*prefix, *contestants.on_core(contestants.BROKER_CORE))
        settings = SETTINGS if name == "kafka" else {**SETTINGS, **SHIPPED_SESSIONS, **(overrides or {})}
        parent = contestants.fresh(directory / name)
        self.cluster = Cluster(NODES, overrides=settings, program=program, directory=parent, prefix=prefix)

    def load(self, command, **options):
        return work.run_load(self.cluster.bootstrap, command, topic=work.TOPIC, **options)

    def cpu_seconds(self):
        return sum(node.server.cpu_seconds() for node in self.cluster.nodes)

    def resident_bytes(self):
        return sum(node.server.resident_bytes() for node in self.cluster.nodes)


def produce(contestant, count, topic_config=None):
    """Returns megabytes a second, and the nodes' CPU seconds a gigabyte, until all replicas hold the records."""
    shape = {"partitions": PARTITIONS, "count": count}
    config = {"config": topic_config} if topic_config else {}
    contestant.load("create", partitions=PARTITIONS, replicas=NODES, **config)
    try:
        contestant.cluster.wait_until_in_sync()
        before = contestant.cpu_seconds()
        done = contestant.load("produce", size=SIZE, acks="all", idempotent="true", **shape)
        cpu = contestant.cpu_seconds() - before
        read = contestant.load("fetch", **shape)
        if (read["records"], read["checksum"]) != (done["records"], done["checksum"]):
            raise RuntimeError(f"{contestant.name}: what was read is not what was written: {read} after {done}")
    finally:
        contestant.load("delete")
    return done["bytes"] / 1e6 / done["seconds"], cpu / (done["bytes"] / 1e9)


def measure(table, names, rounds, directory, page_cache=None, quick=False):
    """Lets the clusters take turns, and adds their rows to the table."""
    count = COUNT // 1000 if quick else COUNT
    running = []
    try:
        for name in names:
            running.append(ClusterContestant(name, directory))
            running[-1].cluster.start()
            if name == "kafka":
                work.repeat_until_flat(lambda: produce(running[-1], max(count // 3, 10))[0])
            else:
                produce(running[-1], max(count // 3, 10))
        results = {each.name: [] for each in running}
        without_sync = {each.name: [] for each in running}
        for _ in range(rounds):
            for contestant in running:
                if page_cache:
                    page_cache.fill()
                results[contestant.name].append(produce(contestant, count))
                if contestant.name == "kafka":  # it never waits for the disk
                    without_sync[contestant.name].append(results[contestant.name][-1])
                    continue
                if page_cache:
                    page_cache.fill()
                without_sync[contestant.name].append(produce(contestant, count, LIKE_KAFKA))
        table.row(f"{NODES} nodes: produce 1 KiB, acks=all", "MB/s", results)
        table.row(f"{NODES} nodes: the same, page-cache", "MB/s", without_sync)
        memory = {each.name: [(each.resident_bytes() / 1e6, None)] for each in running}
        table.row(f"{NODES} nodes: resident, after load", "MB", memory)
    finally:
        for contestant in running:
            contestant.cluster.close()
