"""Clusters of three nodes in the benchmarks."""

import contestants
import work
from cluster import Cluster, KafkaProgram, MoldauProgram

NODES = 3
LIKE_KAFKA = "moldau.durability=page-cache"
# For both brokers. The timeouts are Kafka's defaults.
SETTINGS = {
    "log.retention.check.interval.ms": 3_600_000,
    "log.segment.delete.delay.ms": 0,
    "broker.heartbeat.interval.ms": 2000,
    "broker.session.timeout.ms": 9000,
}


class ClusterContestant:
    """The nodes of one cluster, all on the core of the brokers."""

    def __init__(self, name, directory, prefix=()):
        self.name = name
        binary = contestants.before if name == "before" else None
        program = KafkaProgram(("-Xmx1g", "-XX:+UseG1GC")) if name == "kafka" else MoldauProgram(binary)
        prefix = (*prefix, *contestants.on_core(contestants.BROKER_CORE))
        parent = contestants.fresh(directory / name)
        self.cluster = Cluster(NODES, overrides=SETTINGS, program=program, directory=parent, prefix=prefix)

    def load(self, command, **options):
        return work.run_load(self.cluster.bootstrap, command, topic=work.TOPIC, **options)

    def cpu_seconds(self):
        return sum(node.server.cpu_seconds() for node in self.cluster.nodes)

    def resident_bytes(self):
        return sum(node.server.resident_bytes() for node in self.cluster.nodes)
