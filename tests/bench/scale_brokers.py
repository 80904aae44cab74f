"""21 real brokers in three racks under a producer and a group: a rolling restart, and the loss and return of a rack."""

import re
import subprocess
import tempfile
import time

import large_loads
import moldau_broker
import processes
import rig
from cluster import Cluster

BROKERS, RACKS, LOADED_PARTITIONS, PARTITIONS_OF_TOPIC, LIMIT_S = 21, 3, 63, 500, 900
# One disk cannot sync for 21 brokers.
DATA = "/dev/shm"
SETTINGS = {"moldau.shards": 1, "moldau.journal.bytes": 4 << 20}


def is_whole(node):
    words = ["curl", "--silent", "--fail", "--max-time", "10", f"{node.metrics_address}/syncz"]
    return subprocess.run(words, capture_output=True, check=False).returncode == 0


def wait_until_whole(cluster, nodes):
    for node in nodes:
        processes.wait_until(
            lambda node=node: cluster.check() or is_whole(node), f"node {node.id} in sync", LIMIT_S, 0.5
        )


def count_in_logs(nodes, pattern):
    return sum(len(re.findall(pattern, node.log_path.read_text())) for node in nodes)


def make_cluster(stack):
    directory = stack.enter_context(tempfile.TemporaryDirectory(dir=DATA))
    cluster = Cluster(["controller"] * RACKS + ["broker"] * BROKERS, overrides=SETTINGS, directory=directory)
    for node, port in zip(cluster.nodes, processes.free_ports(len(cluster.nodes)), strict=True):
        node.metrics_address = f"127.0.0.1:{port}"
        node.own_settings = {"moldau.http.listener": node.metrics_address, "broker.rack": f"rack{node.id % RACKS}"}
    return stack.enter_context(cluster)


def create(cluster, partitions):
    def create_topics(names, count):
        moldau_broker.run("topic", "create", *names, "-p", str(count), "--bootstrap", cluster.bootstrap)
        wait_until_whole(cluster, cluster.brokers)

    create_topics([rig.TOPIC], LOADED_PARTITIONS)
    names = [f"topic-{number}" for number in range(partitions // PARTITIONS_OF_TOPIC)]
    for first in range(0, len(names), 10):
        create_topics(names[first : first + 10], PARTITIONS_OF_TOPIC)


def real_brokers(stack, partitions, watch_turns):
    cluster, begin = make_cluster(stack), time.monotonic()
    turns = watch_turns(stack, cluster.nodes)
    create(cluster, partitions)
    yield "moldau", {"21 brokers: creating the partitions, s": time.monotonic() - begin}
    options = {"partitions": LOADED_PARTITIONS, "limit": 7200}
    producer = rig.Load(cluster, "produce", rate=300, **options)
    group = rig.Load(cluster, "consume", group="readers", **options)
    stack.callback(producer.kill)
    stack.callback(group.kill)

    def wait_for_clients():
        producer.wait_for_progress(LIMIT_S)
        group.wait_for_progress(LIMIT_S)

    wait_for_clients()
    for node in cluster.brokers:
        begin = time.monotonic()
        turns.longest_ms([node])
        node.stop()
        node.start()
        wait_until_whole(cluster, [node])
        wait_for_clients()
        yield "moldau", {"restart of one broker until it is in sync, s": time.monotonic() - begin}

    wait_until_whole(cluster, cluster.brokers)
    lost = [node for node in cluster.nodes if node.id % RACKS == cluster.wait_for_controller().id % RACKS]
    turns.longest_ms(lost)
    begin = time.monotonic()
    for node in lost:
        node.pause()
    wait_for_clients()
    yield (
        "moldau",
        {"from the loss of a rack with the active controller until clients go on, s": time.monotonic() - begin},
    )
    begin = time.monotonic()
    for node in lost:
        node.kill()
    for node in lost:
        node.start()
    wait_until_whole(cluster, cluster.brokers)
    wait_for_clients()
    yield "moldau", {"return of the rack until all is in sync, s": time.monotonic() - begin}

    written, read = producer.finish(), group.finish()
    rig.FaultTest().check_records(written)
    if read["went_back"] or read["skipped"]:
        raise RuntimeError(f"the group has repeated or skipped records: {read['examples']}")
    silent = count_in_logs(cluster.controllers, r"is fenced, because it has sent no heartbeat")
    yield (
        "moldau",
        {
            "records, none lost or repeated": written["acknowledged"],
            "brokers fenced for silence, 7 of them lost": silent,
            "longest turn, ms": turns.longest_ms(),
            "most memory of a broker, MB": max(large_loads.peak_bytes(node.server) for node in cluster.brokers) / 1e6,
        },
    )
