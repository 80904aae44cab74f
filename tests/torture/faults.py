"""The faults. Each is a generator: it causes the fault, yields a description, and ends the fault when it is resumed.

Its arguments are the machines, the workload, the node that was drawn, and the source of random numbers. Nodes that a
fault has stopped are started by the caller.
"""

from collections.abc import Callable
from typing import NamedTuple

import hosts


class Fault(NamedTuple):
    cause: Callable
    is_tolerated: bool  # clients must make progress while it lasts
    ends_nodes: bool


FAULTS = {}


def fault(is_tolerated, ends_nodes):
    def register(cause):
        FAULTS[cause.__name__.replace("_", "-")] = Fault(cause, is_tolerated, ends_nodes)
        return cause

    return register


def peers(machines, node):
    return [other.id for other in machines.nodes if other is not node]


def unplug_cable(machines, node):
    for other in peers(machines, node):
        machines.hosts.cut(other, node.id)
        machines.hosts.cut(node.id, other)
    machines.hosts.cut(hosts.BRIDGE, node.id)


def stop_orderly(node):
    if node.server and (status := node.stop()) != 0:
        raise RuntimeError(f"node {node.id} ended with status {status} after SIGTERM; its log is {node.log_path}")


@fault(is_tolerated=True, ends_nodes=True)
def restart(machines, workload, node, draw):
    stop_orderly(node)
    yield f"node {node.id}"


@fault(is_tolerated=True, ends_nodes=True)
def kill(machines, workload, node, draw):
    machines.kill([node])
    yield f"node {node.id}"


@fault(is_tolerated=True, ends_nodes=True)
def kill_all(machines, workload, node, draw):
    machines.kill(machines.nodes)
    for other in peers(machines, node):
        machines.cluster.node(other).start()
    yield f"node {node.id} returns last"


@fault(is_tolerated=True, ends_nodes=True)
def power_cut(machines, workload, node, draw):
    unplug_cable(machines, node)  # A machine without power does not close its connections.
    machines.cut_power([node])
    yield f"node {node.id}"
    machines.hosts.heal()


@fault(is_tolerated=True, ends_nodes=True)
def power_cut_all(machines, workload, node, draw):
    machines.cut_power(machines.nodes)
    for other in peers(machines, node):
        machines.cluster.node(other).start()
    yield f"node {node.id} returns last"


@fault(is_tolerated=False, ends_nodes=True)
def power_cut_full(machines, workload, node, draw):
    """The node starts on a full disk. That directory may stay offline until the next start."""
    disk = draw.choice(machines.data_disks[node])
    machines.cut_power([node])
    disk.fill()
    node.start()
    yield f"node {node.id}, {disk.mount.parent.name}"
    disk.free()
    machines.kill([node])


def freeze(node, disk):
    disk.freeze()
    yield f"node {node.id}, {disk.mount.parent.name}"
    disk.thaw()


@fault(is_tolerated=True, ends_nodes=False)
def freeze_data(machines, workload, node, draw):
    yield from freeze(node, draw.choice(machines.data_disks[node]))


@fault(is_tolerated=True, ends_nodes=False)
def freeze_metadata(machines, workload, node, draw):
    yield from freeze(node, machines.metadata_disk[node])


def fill(node, disk):
    disk.fill()
    yield f"node {node.id}, {disk.mount.parent.name}"
    disk.free()


@fault(is_tolerated=False, ends_nodes=False)
def fill_data(machines, workload, node, draw):
    yield from fill(node, draw.choice(machines.data_disks[node]))


@fault(is_tolerated=False, ends_nodes=False)
def fill_metadata(machines, workload, node, draw):
    yield from fill(node, machines.metadata_disk[node])


@fault(is_tolerated=True, ends_nodes=False)
def pause(machines, workload, node, draw):
    node.pause()
    yield f"node {node.id}"
    node.resume()


@fault(is_tolerated=True, ends_nodes=False)
def unplug(machines, workload, node, draw):
    unplug_cable(machines, node)
    yield f"node {node.id}"
    machines.hosts.heal()


def isolate(machines, node, block):
    """Cuts a node off from its peers, while clients reach it."""
    for other in peers(machines, node):
        block(other, node.id)
        block(node.id, other)
    yield f"node {node.id}"
    machines.hosts.heal()


@fault(is_tolerated=True, ends_nodes=False)
def isolate_dropping(machines, workload, node, draw):
    yield from isolate(machines, node, machines.hosts.cut)


@fault(is_tolerated=True, ends_nodes=False)
def isolate_rejecting(machines, workload, node, draw):
    yield from isolate(machines, node, machines.hosts.reject)


@fault(is_tolerated=False, ends_nodes=False)
def cut_link(machines, workload, node, draw):
    other = draw.choice(peers(machines, node))
    block = draw.choice([machines.hosts.cut, machines.hosts.reject])
    block(node.id, other)
    yield f"{block.__name__} from node {node.id} to node {other}"
    machines.hosts.heal()


@fault(is_tolerated=False, ends_nodes=False)
def kill_client(machines, workload, node, draw):
    client = draw.choice(workload.clients)
    client.replace()
    yield client.name
