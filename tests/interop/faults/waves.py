"""Runs cases in waves. The cases of a wave run at once, share two topics, and have one node as their victim."""

import concurrent.futures
import contextlib
import functools
import itertools
import time

import cluster_state
import processes
import wire

from faults import cases, scenarios
from faults.drivers import Driver, Timeouts
from faults.proxied_cluster import COORDINATOR_TOPICS
from faults.stored import Stored
from faults.traps import Gate, Trap

HOLD_TIMEOUTS = Timeouts(request_s=4, session_s=8)
# Only a pause lets requests time out. The other timeouts outlast the wait until all cases have reached their steps.
NODE_TIMEOUTS = {"move": Timeouts(20, 12), "pause": Timeouts(8, 12), "kill": Timeouts(20, 12)}
# So many cases are on the way to their step at once, which adapts the pace to the machine. With a node
# fault it is twice as many, because their requests wait for the last case.
STARTING_CASES = 12
# With a node fault, the other cases wait only so long for a slow one. If that misses the fault, it is repeated.
NODE_START_S = 6
MARKER_TIMEOUT_S = 15

_wave_numbers, _session_numbers = itertools.count(1), itertools.count(1)


def add_source_topic(cluster):
    cluster.add_topic(scenarios.SOURCE_TOPIC, cluster.nodes[:1])
    values = [b"source/%d" % number for number in range(scenarios.SOURCE_RECORDS)]
    with cluster.connect_to_leader(scenarios.SOURCE_TOPIC) as connection:
        connection.produce(scenarios.SOURCE_TOPIC, wire.record_batch(values, int(time.time() * 1000)))


def run(cluster, chosen, timeouts=HOLD_TIMEOUTS):
    """Returns the finished scenario of each chosen case."""
    finished = []
    for faults in (cases.CONNECTION_FAULTS, *((fault,) for fault in cases.NODE_FAULTS)):
        if members := [case for case in chosen if case.fault in faults]:
            started_at = time.monotonic()
            node_fault = faults[0] if faults[0] in cases.NODE_FAULTS else None
            finished += Wave(cluster, node_fault, NODE_TIMEOUTS.get(node_fault, timeouts)).run(members)
            print(f"{len(members)} cases of {', '.join(faults)}: {time.monotonic() - started_at:.0f} s", flush=True)
    return finished


class Wave:
    """The victim coordinates all groups and transactions, and leads three of the four partitions of its topics.

    It is never the active controller, so that the length of an outage does not depend on that choice. The active
    controller is always its successor, because KafkaJS drops a retry to the node that leads the fourth partition.
    """

    def __init__(self, cluster, node_fault, timeouts):
        self._cluster, self._node_fault, self._timeouts = cluster, node_fault, timeouts
        self._number = next(_wave_numbers)
        cluster.restore()
        self._controller = cluster.successor = cluster.wait_for_controller()
        self._victim, self._other = (node for node in cluster.nodes if node is not self._controller)
        self._topics = {True: f"keys-{self._number}", False: f"no-keys-{self._number}"}
        self._led_topics = [*COORDINATOR_TOPICS, *self._topics.values()]
        self._gate = Gate()
        if not node_fault:
            self._gate.opened.set()

    def run(self, members):
        self._prepare()
        with contextlib.ExitStack() as stack:
            drivers, directory = {}, self._cluster.directory
            for client in {case.client for case in members}:
                drivers[client] = Driver(client, self._cluster.proxy_addresses, self._timeouts, directory)
                stack.callback(drivers[client].server.kill)
            for driver in drivers.values():
                driver.server.wait_for_line("ready")
            if "java" in drivers:
                self._warm_up(drivers["java"])
            plays = [self._new_scenario(case, drivers[case.client]) for case in members]
            self._play(plays)
            for driver in drivers.values():
                driver.check()
        if self._node_fault != "kill":
            self._cluster.restore()
        self._judge(plays)
        self._cluster.traps.clear()
        return plays

    def _prepare(self):
        self._cluster.move_leaders(COORDINATOR_TOPICS, self._victim)
        self._cluster.move_leaders([scenarios.SOURCE_TOPIC], self._controller)
        self._cluster.add_topic(self._topics[True], [self._victim, self._other])
        self._cluster.add_topic(self._topics[False], [self._victim, self._victim])
        _committed_offset(self._cluster, "any")

    def _warm_up(self, driver):
        """Lets Java load its classes without a fault. Among the other cases, that takes longer than a stall."""
        steps = [step for step in cases.STEPS if step.name == "commit"]
        plays = [self._new_scenario(cases.Case("java", step, "lose-request"), driver) for step in steps]
        self._cluster.traps.clear()
        with concurrent.futures.ThreadPoolExecutor(len(plays)) as threads:
            list(threads.map(scenarios.Scenario.run, plays))

    def _new_scenario(self, case, driver):
        name = f"{case.name.replace(':', '.')}.{next(_session_numbers)}"
        trap = self._cluster.traps[name] = Trap(case, self._victim.id, self._timeouts.request_s, self._gate)
        topic = self._topics[case.step.has_keys]
        return scenarios.BY_MODE[case.step.mode](case, name, topic, driver, trap, self._timeouts.stall_s)

    def _play(self, plays):
        # Without `with`, because after a failure the threads must not delay the end of the drivers and nodes.
        threads = concurrent.futures.ThreadPoolExecutor(len(plays))
        futures, starting = {}, {}

        def wait_until_fewer_start(limit):
            while len(starting) >= limit:
                time.sleep(0.02)
                for play, started_at in list(starting.items()):
                    is_slow = self._node_fault and time.monotonic() > started_at + NODE_START_S
                    if play.trap.has_fired or futures[play].done() or is_slow:
                        del starting[play]

        for play in sorted(plays, key=_start_order) if self._node_fault else plays:
            wait_until_fewer_start(2 * STARTING_CASES if self._node_fault else STARTING_CASES)
            starting[play], futures[play] = time.monotonic(), threads.submit(play.run)
        wait_until_fewer_start(1)
        self._apply_node_fault()
        self._gate.opened.set()
        self._gate.is_fault_over = True
        for future in futures.values():
            future.result()
        threads.shutdown()

    def _apply_node_fault(self):
        if self._node_fault == "move":
            self._cluster.move_leaders(self._led_topics, self._controller)
        elif self._node_fault == "kill":
            self._cluster.kill(self._victim)
        elif self._node_fault == "pause":
            # The held requests wait in the victim's sockets. It reads them when others lead and clients have moved on.
            self._victim.pause()
            self._gate.opened.set()
            time.sleep(self._timeouts.request_s + 2)
            processes.wait_until(lambda: self._victim.id not in self._cluster.leaders(self._led_topics), "new leaders")
            self._victim.resume()

    def _judge(self, plays):
        finished = {play.name for play in plays if not play.harm["stalled"]}
        deadline = time.monotonic() + MARKER_TIMEOUT_S
        stored = Stored(self._cluster, self._topics.values())
        while stored.undecided & finished and time.monotonic() < deadline:
            time.sleep(0.5)
            stored = Stored(self._cluster, self._topics.values())
        for play in plays:
            play.judge(stored, functools.partial(_committed_offset, self._cluster, play.name))


def _start_order(play):
    """Transactions have the longest way. Members of groups start last, because the trap holds their heartbeats too."""
    is_transactional = play.case.step.mode == "transactional"
    is_member = play.case.step.mode in cases.GROUP_MODES or (is_transactional and play.case.client == "franz-go")
    return is_member, not is_transactional


def _committed_offset(cluster, group):
    """Returns the group's stable offset in the source topic. Waits while the coordinator loads or a marker is due."""

    def ask():
        # An unconfirmed coordinator closes the connection.
        with contextlib.suppress(ConnectionError), cluster.connect_to_leader(COORDINATOR_TOPICS[0]) as connection:
            return cluster_state.ask_stable_offsets(connection, group, scenarios.SOURCE_TOPIC, 1)
        return None

    return processes.wait_until(ask, f"the offset of {group}")[0]
