"""Three nodes that grow to five and lose one, without a command: for a test and for a benchmark."""

import collections

import processes
from cluster import BOTH_ROLES, Cluster
from mirrors import Site

SETTINGS = {
    "moldau.balance.enable": "true",
    "moldau.balance.interval.ms": 200,
    "moldau.balance.settle.ms": 500,
    "moldau.balance.lost.broker.ms": 1500,
    "moldau.balance.disk.percent": 100,  # The nodes share this machine's disk, however full it is.
}
WAIT_S = 360


def make_cluster(settings):
    cluster = Cluster([BOTH_ROLES] * 3 + ["broker"] * 2, overrides=SETTINGS | settings)
    cluster.idle = cluster.nodes[3:]
    return cluster


def count(cluster):
    """Returns the replicas and the leaders of each broker."""
    partitions = cluster.views(topics=None)[2].partitions
    replicas = collections.Counter(broker for each in partitions for broker in each.replicas)
    return dict(replicas), dict(collections.Counter(each.leader for each in partitions))


def wait_until_balanced(cluster):
    """Waits until the running brokers, and only these, have replicas and leaders within 10 % or 1."""
    running = {node.id for node in cluster.nodes if node.is_running}

    def is_even(counts):
        gap = max(counts.values()) - min(counts.values())
        return set(counts) == running and gap <= max(1, sum(counts.values()) / len(counts) / 10)

    def status():
        return Site(cluster.bootstrap).attempt("balancer", "status").stdout

    def is_balanced():
        return all(map(is_even, count(cluster))) and "balanced" in status()

    processes.wait_until(is_balanced, lambda: f"a balance of {count(cluster)}:\n{status()}", WAIT_S, poll_s=0.5)


def grow(cluster):
    for node in cluster.idle:
        node.start()
    wait_until_balanced(cluster)


def lose_balancer(cluster):
    cluster.node(1).kill()
    wait_until_balanced(cluster)
