"""Three nodes with thousands of replicated partitions: start, creation, cost while idle, and failover."""

import time

import first_records
import work
from clusters import NODES, ClusterContestant
from processes import wait_until

ROW = "cluster"  # measured only if it is named
PARTITIONS = 3_000
TOPIC = "many"
IDLE_S, LIMIT_S = 10, 240


def leaders(node, cluster):
    """Returns who leads the topic's partitions as the node sees it; -1 stands for nobody."""
    view = cluster.views([TOPIC]).get(node.id)
    return {partition.leader for partition in view.partitions} if view and view.partitions else {-1}


def leading_broker(cluster, controller):
    """Returns a node that leads partitions and is not the active controller."""
    others = leaders(controller, cluster) - {controller.id}
    if not others:
        raise RuntimeError("the active controller leads all partitions")
    return cluster.node(min(others))


def seconds_of_failover(cluster):
    """Kills a broker that is not the active controller, and waits until others lead all partitions."""
    controller = cluster.wait_for_controller()
    victim = leading_broker(cluster, controller)
    witness = next(node for node in cluster.nodes if node is not victim)
    begin = time.monotonic()
    victim.kill()
    wait_until(lambda: leaders(witness, cluster).isdisjoint({-1, victim.id}), "other leaders", LIMIT_S)
    return time.monotonic() - begin


def seconds_of_silence(cluster, is_controller):
    """Pauses the active controller or another node that leads partitions, and waits until others lead all."""
    controller = cluster.wait_for_controller()
    victim = controller if is_controller else leading_broker(cluster, controller)
    witness = next(node for node in cluster.nodes if node is not victim)
    begin = time.monotonic()
    victim.pause()
    wait_until(lambda: leaders(witness, cluster).isdisjoint({-1, victim.id}), "other leaders", LIMIT_S)
    seconds = time.monotonic() - begin
    victim.resume()
    cluster.wait_until_complete()
    cluster.wait_until_in_sync(TOPIC, LIMIT_S)
    return seconds


def settled_idle_ms(contestant):
    """Returns the CPU time of an idle second, once it has stopped falling."""
    last = None
    for _ in range(LIMIT_S // IDLE_S):
        before = contestant.cpu_seconds()
        time.sleep(IDLE_S)
        idle = 1000 * (contestant.cpu_seconds() - before) / IDLE_S
        if last is not None and 0.8 * last <= idle < 500:
            break
        last = idle
    return idle


def measure_one(name, directory, partitions):
    """Returns the figures in the order of the rows."""
    contestant = ClusterContestant(name, directory)
    cluster = contestant.cluster
    try:
        begin = time.monotonic()
        cluster.start()
        started = time.monotonic()
        work.run_load(cluster.bootstrap, "create", topic=TOPIC, partitions=partitions, replicas=NODES)
        cluster.wait_until_in_sync(TOPIC, LIMIT_S)
        created = time.monotonic()
        first_records.write_to_cluster(cluster, TOPIC, partitions)
        written = time.monotonic()
        idle = settled_idle_ms(contestant)
        memory = contestant.resident_bytes() / 1e6
        failovers = [seconds_of_silence(cluster, is_controller) for is_controller in (False, True)]
        failovers.append(seconds_of_failover(cluster))
        return started - begin, created - started, written - started, idle, memory, *failovers
    finally:
        cluster.close()


def measure(table, names, directory, quick=False):
    """Measures one cluster after the other, since idle ones would cost each other time, and adds their rows."""
    figures = {name: measure_one(name, directory, PARTITIONS // (100 if quick else 1)) for name in names}
    rows = (
        ("format and start", "s"),
        (f"create {PARTITIONS:,} partitions", "s"),
        ("until each has taken a record", "s"),
        ("CPU while idle, of a second", "ms"),
        ("resident", "MB"),
        ("others lead after a broker fell silent", "s"),
        ("the same for the active controller", "s"),
        ("others lead after kill -9", "s"),
    )
    for i, (row, unit) in enumerate(rows):
        table.row(f"{NODES} nodes: {row}", unit, {name: [(values[i], None)] for name, values in figures.items()})
