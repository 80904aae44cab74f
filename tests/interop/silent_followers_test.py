#!/usr/bin/env python3
"""Consumers ask for their offsets while the coordinator's followers are paused, and then read on from those offsets."""

import concurrent.futures
import struct
import threading
import unittest

import interop

# isort: split
import apache_kafka
import processes
import wire
from faults import cases, drivers, scenarios, waves
from faults.proxied_cluster import ProxiedCluster

OFFSETS_TOPIC, TOPIC = "__consumer_offsets", scenarios.SOURCE_TOPIC
COMMITTED = scenarios.SOURCE_RECORDS // 2
# A paused follower stays in sync for longer than OffsetFetch waits for it, and no client gives up by itself.
BROKER_SESSION_S = 12
TIMEOUTS = drivers.Timeouts(request_s=60, session_s=45)


class HeldOffsetFetch:
    """A trap that holds a client's OffsetFetch until `released` is set."""

    def __init__(self, released):
        self._released = released
        self._request = None  # its connection and correlation id
        self._has_response = False

    @property
    def has_arrived(self):
        return self._request is not None

    @property
    def has_ended(self):
        """Whether the broker has responded or closed the connection."""
        return self._has_response or self._request[0].broker.fileno() == -1

    def on_request(self, _node_id, pair, frame):
        api, _, correlation_id = struct.unpack_from(">hhi", frame, 4)
        if api == wire.OFFSET_FETCH and not self._released.is_set():
            self._request = pair, correlation_id
            self._released.wait(2 * processes.DEADLINE_S)
        pair.broker.sendall(frame)

    def on_response(self, _node_id, pair, frame):
        self._has_response |= (pair, struct.unpack_from(">i", frame, 4)[0]) == self._request
        pair.client.sendall(frame)

    def keeps_open(self, _pair):
        return False


def read_to_the_end(driver, group, protocol, given_up):
    """Returns the numbers of the records. Like most applications, it polls again after an error."""
    numbers = []
    driver.start_call(group, "consumer", protocol, TOPIC).get(timeout=processes.DEADLINE_S)
    while scenarios.SOURCE_RECORDS - 1 not in numbers and not given_up.is_set():
        status, *words = driver.start_call(group, "poll").get(timeout=2 * processes.DEADLINE_S).split()
        if status == "ok":
            numbers += [int(word.split("/")[1]) for word in words]
        else:
            given_up.wait(scenarios.RETRY_PAUSE_S)
    return numbers


class SilentFollowers(unittest.TestCase):
    def setUp(self):
        try:
            for client in cases.CLIENTS:
                drivers.command(client)
        except apache_kafka.Unavailable as missing:
            self.skipTest(str(missing))
        self.cluster = self.enterContext(ProxiedCluster(interop.target, BROKER_SESSION_S))
        # The active controller stays, and so does the coordinator.
        self.coordinator = self.cluster.wait_for_controller()
        self.followers = [node for node in self.cluster.nodes if node is not self.coordinator]
        waves.add_source_topic(self.cluster)
        self.cluster.move_leaders([OFFSETS_TOPIC, TOPIC], self.coordinator)
        self.released, self.given_up = threading.Event(), threading.Event()
        self.threads = self.enterContext(concurrent.futures.ThreadPoolExecutor(2 * len(cases.CLIENTS)))
        self.readings = {}
        for client, missing in cases.CLIENTS.items():
            driver = drivers.Driver(client, self.cluster.proxy_addresses, TIMEOUTS, self.cluster.directory)
            self.addCleanup(driver.server.kill)
            driver.server.wait_for_line("ready")
            for protocol in set(cases.GROUP_MODES) - missing:
                self.start_consumer(driver, f"{client}.{protocol}", protocol)
        self.addCleanup(self.given_up.set)
        self.addCleanup(self.released.set)
        self.traps = self.cluster.traps.values()
        processes.wait_until(lambda: all(trap.has_arrived for trap in self.traps), "each consumer's OffsetFetch")

    def start_consumer(self, driver, group, protocol):
        with self.cluster.connect_to_leader(OFFSETS_TOPIC) as connection:
            processes.wait_until(lambda: connection.commit(group, TOPIC, [COMMITTED]) == 0, "the first commit")
        self.cluster.traps[group] = HeldOffsetFetch(self.released)
        self.readings[group] = self.threads.submit(read_to_the_end, driver, group, protocol, self.given_up)

    def check_that_all_read_on(self, paused):
        self.released.set()
        processes.wait_until(lambda: all(trap.has_ended for trap in self.traps), "the end of each OffsetFetch")
        for node in paused:
            node.resume()
        concurrent.futures.wait(self.readings.values(), processes.DEADLINE_S)
        self.given_up.set()
        expected = list(range(COMMITTED, scenarios.SOURCE_RECORDS))
        read = {group: reading.result() for group, reading in self.readings.items()}
        self.assertEqual({group: numbers for group, numbers in read.items() if numbers != expected}, {})

    def test_one_follower_is_paused(self):
        self.followers[0].pause()
        self.check_that_all_read_on(self.followers[:1])

    def test_coordinator_is_cut_off(self):
        for node in self.followers:
            node.pause()
        if interop.target == "moldau":
            self.coordinator.wait_for_log("this broker is cut off")
        self.check_that_all_read_on(self.followers)


if __name__ == "__main__":
    interop.main()
