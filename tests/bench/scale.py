#!/usr/bin/env python3
"""Large clusters, with all timeouts at their defaults. MOLDAU_PARTITIONS replaces the size of a row.

All rows take about 35 minutes. Beside the stand-ins, one real broker shows when a change has arrived. The row zone
measures three losses after one that warms the cluster, and Moldau's rounds run before Kafka's. In the row brokers, a
producer and a group use 63 of the partitions at 300 records a second.
"""

import functools
import os
import pathlib
import resource
import struct
import sys
import tempfile
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))
sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "cluster"))

import large_loads
import moldau_broker
import processes
import rig
import wire
from cluster import Cluster, KafkaProgram, MoldauProgram
from large_cluster import LIMIT_S, SESSION_S, large_cluster
from rows import run_rows
from scale_brokers import real_brokers

INIT_PRODUCER_ID = 22
LARGE_JVM = ("-Xmx3g", "-XX:+UseG1GC")


def size(usual):
    return int(os.environ.get("MOLDAU_PARTITIONS", usual))


def require(is_true, what):
    if not is_true:
        raise RuntimeError(what)


class Turns:
    """Reads the longest turn of some nodes often enough to miss none."""

    def __init__(self, stack, nodes):
        self._nodes, self._longest, self._done = nodes, 0, threading.Event()
        thread = threading.Thread(target=self._watch)
        thread.start()
        stack.callback(thread.join)
        stack.callback(self._done.set)

    def _watch(self):
        while not self._done.wait(30):
            self.longest_ms()

    def longest_ms(self, nodes=None):
        for node in nodes or self._nodes:
            if not node.is_running:
                continue
            try:
                self._longest = max(self._longest, large_loads.longest_turn_s(node.metrics_address))
            except OSError:
                continue  # it restarts
        return 1000 * self._longest


def lose_zone(large):
    """Returns the lost brokers, and the seconds from the end of the first session until all have been replaced."""
    lost = large.silence_rack()
    first_session_end = min(broker.heard_at for broker in lost) + SESSION_S
    large.await_fencing(lost)
    seconds = time.monotonic() - first_session_end
    require(large.count_led_by(lost) + large.count_leaderless() == 0, "partitions are left without a living leader")
    return lost, seconds


def stand_ins(stack, _):
    """A rolling restart of ten brokers, a change of the active controller, and the loss and return of a zone."""
    large = stack.enter_context(large_cluster(100))
    turns, begin = Turns(stack, large.cluster.nodes), time.monotonic()

    def check(expected, epoch):
        require(not (fenced := large.fenced_but(expected)), f"living brokers were fenced: {fenced}")
        require(large.quorum_epoch() == epoch, "the controllers had an unplanned election")

    epoch = large.quorum_epoch()
    large.create(size(1_000_000))
    yield "moldau", {"creating the partitions, s": time.monotonic() - begin}
    for broker in large.brokers[:10]:
        yield "moldau", {"hand-over of one broker, s": large.stop(broker)}
        large.bring_back([broker])
    check(large.brokers[:10], epoch)

    active, begin = large.cluster.wait_for_controller(), time.monotonic()
    turns.longest_ms()
    active.kill()
    large.create_on_witness("after-the-change")
    yield "moldau", {"from the kill of the active controller to the next change, s": time.monotonic() - begin}
    epoch, begin = large.quorum_epoch(), time.monotonic()
    active.start()
    active.wait_for_log(moldau_broker.START_LINE)
    yield "moldau", {"start of a controller, s": time.monotonic() - begin}

    lost, seconds = lose_zone(large)
    yield "moldau", {"new leaders after the loss of a zone, s": seconds}
    large.bring_back(lost)
    large.wait(lambda: large.count_led_by(lost) >= len(large.tail.partitions) // 3, "the return of the leaders", 1)
    check(lost, epoch)
    memory = max(large_loads.peak_bytes(node.server) for node in large.cluster.controllers)
    yield "moldau", {"longest turn, ms": turns.longest_ms(), "most memory of a controller, MB": memory / 1e6}


def zone(stack, rounds):
    """The first loss warms each cluster. Only one runs at a time, because each stand-in has a thread."""
    for name, program in (("moldau", MoldauProgram()), ("kafka", KafkaProgram(LARGE_JVM))):
        with large_cluster(100, [program] * 4) as large:
            large.create(size(100_000))
            for round_number in range(rounds + 1):
                lost, seconds = lose_zone(large)
                if round_number > 0:
                    yield name, {"100,000 partitions: new leaders after the loss of a zone, s": seconds}
                large.bring_back(lost)
                large.elect_preferred_leaders()


def metadata(stack, rounds):
    large = stack.enter_context(large_cluster(30))
    large.create(size(100_000))
    large.create_on_witness("beside")
    witness = large.witness
    for _ in range(rounds):
        before, begin = large_loads.peak_bytes(witness.server, reset=True), time.monotonic()
        with large_loads.producing(witness.port, "beside") as waits:
            large_loads.ask_all_topics(witness.address, 500, LIMIT_S)
        require(not large.fenced_but([]), "a broker was fenced")
        yield (
            "moldau",
            {
                "500 clients ask for all partitions, s": time.monotonic() - begin,
                "further memory, MB": (large_loads.peak_bytes(witness.server) - before) / 1e6,
                "longest wait of a producer, ms": 1000 * max(waits),
                "longest turn, ms": 1000 * large_loads.longest_turn_s(witness.metrics_address),
            },
        )


def small_cluster(stack, nodes, **settings):
    overrides = {"moldau.durability": "page-cache"} | {key.replace("_", "."): each for key, each in settings.items()}
    cluster = Cluster(nodes, overrides=overrides, directory=stack.enter_context(tempfile.TemporaryDirectory()))
    for node, port in zip(cluster.nodes, processes.free_ports(nodes), strict=True):
        node.metrics_address = node.own_settings["moldau.http.listener"] = f"127.0.0.1:{port}"
    return stack.enter_context(cluster)


def seconds_of_health(cluster):
    begin = time.monotonic()
    moldau_broker.run("cluster", "health", "--bootstrap", cluster.bootstrap)
    return time.monotonic() - begin


def producers(stack, _):
    cluster = small_cluster(stack, 1, log_segment_bytes=32 << 20, log_retention_ms=-1)
    turns = Turns(stack, cluster.nodes)
    cluster.create_topic(rig.TOPIC, 2)
    with wire.Connection(cluster.wait_for_leader(rig.TOPIC).port) as connection:
        rig.produce(connection, rig.TOPIC, b"first")
        large_loads.produce_as_many(connection, rig.TOPIC, 2, size(2_000_000))
    yield "moldau", {"2 million producers: cluster health, s": seconds_of_health(cluster)}
    yield "moldau", {"longest turn, ms": turns.longest_ms()}


def find_coordinator(cluster, key, key_type=0):
    def find():
        with wire.Connection(next(node for node in cluster.nodes if node.is_running).port) as connection:
            response = connection.call(wire.FIND_COORDINATOR, 1, wire.text(key) + struct.pack(">b", key_type))
        error, message_size = struct.unpack_from(">hh", response, 4)
        node = error == 0 and cluster.node(struct.unpack_from(">i", response, 8 + max(message_size, 0))[0])
        return node and node.is_running and node

    return processes.wait_until(find, "a coordinator")


def commit_offsets(cluster, offsets):
    cluster.create_topic(rig.TOPIC, 1000)
    with wire.Connection(find_coordinator(cluster, "group-0").port) as connection:
        processes.wait_until(lambda: connection.commit("group-0", rig.TOPIC, [0]) == 0, "the coordinator")
        for number in range(offsets // 1000):
            require(connection.commit(f"group-{number}", rig.TOPIC, [0] * 1000) == 0, "a commit was refused")


def console(stack, _):
    """The figure has all that the node does."""
    address = f"127.0.0.1:{processes.free_ports(1)[0]}"
    cluster = small_cluster(stack, 1, moldau_console_listener=address, offsets_topic_num_partitions=1)
    commit_offsets(cluster, size(1_000_000))
    time.sleep(30)  # until it has seen the offsets once
    server, seconds = cluster.nodes[0].server, 300
    before = server.cpu_seconds()
    time.sleep(seconds)
    yield (
        "moldau",
        {"a million offsets, unwatched console, % of a core": 100 * (server.cpu_seconds() - before) / seconds},
    )


def seconds_of_move(cluster, key, key_type, is_served):
    """Stops the coordinator, and waits until another one has loaded its partition."""
    node, begin = find_coordinator(cluster, key, key_type), time.monotonic()
    node.stop()

    def has_moved():
        with wire.Connection(find_coordinator(cluster, key, key_type).port) as connection:
            return is_served(connection)

    processes.wait_until(has_moved, "the next coordinator")
    seconds = time.monotonic() - begin
    node.start()
    cluster.wait_until_in_sync()
    return seconds


def begin_transactions(connection, numbers):
    bodies = [wire.text(f"transactor-{number}") + struct.pack(">i", 60_000) for number in numbers]
    return all(each[4:6] == b"\0\0" for each in large_loads.pipeline(connection, INIT_PRODUCER_ID, 0, bodies))


def coordinators(stack, _):
    """All offsets are in one partition, and so are all transactional ids."""
    options = {"offsets_topic_num_partitions": 1, "transaction_state_log_num_partitions": 1}
    cluster = small_cluster(stack, 3, auto_leader_rebalance_enable="false", **options)
    turns, count = Turns(stack, cluster.nodes), size(1_000_000)
    commit_offsets(cluster, count)
    move = functools.partial(seconds_of_move, cluster)
    seconds = move("group-0", 0, lambda connection: connection.committed("group-0", rig.TOPIC, 1) == [(0, 0)])
    yield "moldau", {"move of a million offsets, s": seconds}
    with wire.Connection(find_coordinator(cluster, "transactor-0", 1).port) as connection:
        processes.wait_until(lambda: begin_transactions(connection, [0]), "the coordinator")
        for first in range(0, count // 10, 1000):
            processes.wait_until(functools.partial(begin_transactions, connection, range(first, first + 1000)), "ids")
    seconds = move("transactor-0", 1, lambda connection: begin_transactions(connection, [0]))
    yield "moldau", {"move of 100,000 transactional ids, s": seconds, "cluster health, s": seconds_of_health(cluster)}
    yield "moldau", {"longest turn, ms": turns.longest_ms()}


def brokers(stack, _):
    yield from real_brokers(stack, size(100_000), Turns)


if __name__ == "__main__":
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    run_rows(__doc__, stand_ins, zone, metadata, brokers, producers, console, coordinators)
