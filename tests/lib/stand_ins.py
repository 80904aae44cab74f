"""Brokers that register with the real controllers and send heartbeats, but store nothing."""

import contextlib
import socket
import struct
import threading
import time
import uuid
from collections.abc import Callable, Iterator

import processes
import wire
from cluster import LOOPBACK, Cluster
from cluster_state import NO_TAGS, Answer

BROKER_REGISTRATION, BROKER_HEARTBEAT = 62, 63
NOT_CONTROLLER, REQUEST_TIMED_OUT, DUPLICATE_BROKER_REGISTRATION = 41, 7, 101
# As Apache Kafka's brokers with their defaults.
HEARTBEAT_INTERVAL_S, HEARTBEAT_TIMEOUT_S, RETRY_S = 2.0, 4.5, 0.1
CAUGHT_UP = 1 << 60  # as a metadata offset


class ControllerLink:
    """A connection that follows the active controller. For one thread."""

    def __init__(self, cluster: Cluster, timeout_s: float) -> None:
        self._ports = [node.controller_port for node in cluster.controllers]
        self._timeout_s = timeout_s
        self._connection: wire.Connection | None = None

    def close(self) -> None:
        if self._connection:
            self._connection.close()
        self._connection = None

    def turn_to_next(self) -> None:
        self.close()
        self._ports.append(self._ports.pop(0))

    def call(self, api_key: int, version: int, body: bytes) -> bytes | None:
        """Returns the response, or None if this controller gives none."""
        try:
            self._connection = self._connection or wire.Connection(self._ports[0], self._timeout_s)
            return self._connection.call(api_key, version, body)
        except OSError:
            self.turn_to_next()
            return None

    def ask(self, api_key: int, version: int, body: bytes) -> Answer | None:
        """For flexible responses that begin with a throttle time and an error. Returns None if it is worth a retry."""
        response = self.call(api_key, version, NO_TAGS + body + NO_TAGS)
        if response is None:
            return None
        answer = Answer(response)
        answer.skip_tags()
        answer.number("i")
        error = answer.number("h")
        if error == NOT_CONTROLLER:
            self.turn_to_next()
        elif error not in (0, REQUEST_TIMED_OUT, DUPLICATE_BROKER_REGISTRATION):
            raise wire.Refused(f"API {api_key}", error)
        return None if error else answer


def supported_features(cluster: Cluster) -> bytes:
    """Returns those of a controller, encoded as in a registration."""
    with wire.Connection(cluster.controllers[0].controller_port) as connection:
        body = NO_TAGS + wire.compact_text("stand-in") + wire.compact_text("1") + NO_TAGS
        response = connection.call(wire.API_VERSIONS, 4, body)
    apis, position = wire.read_uvarint(response, 2)
    _, position = wire.read_uvarint(response, position + 7 * (apis - 1) + 4)
    size, position = wire.read_uvarint(response, position + 1)  # of the first tagged field
    return response[position : position + size]


class StandIn:
    """Its methods are for one thread; it has one of its own for the heartbeats."""

    def __init__(self, cluster: Cluster, node_id: int, rack: str, features: bytes) -> None:
        self.id, self.rack = node_id, rack
        self.epoch = -1
        self.is_serving = False
        self.heard_at = 0.0  # when its last heartbeat was sent
        self.keeps_connection = True  # between heartbeats
        self._cluster, self._features = cluster, features
        self._directory = uuid.uuid4().bytes
        self._link = ControllerLink(cluster, HEARTBEAT_TIMEOUT_S)
        # Nobody accepts: it is enough that the controller's probes are not refused.
        self._listener = socket.create_server((LOOPBACK, 0), backlog=1024)
        self._woken = threading.Event()
        self._wants_to_stop = self._is_silent = False
        self._thread: threading.Thread | None = None

    def start(self) -> None:
        """Begins a new process, which registers and is unfenced by itself."""
        self._link.close()
        self._wants_to_stop = self._is_silent = False
        self._thread = threading.Thread(target=self._live, daemon=True)
        self._thread.start()

    def begin_stop(self) -> None:
        self._wants_to_stop = True
        self._woken.set()

    def has_stopped(self) -> bool:
        return not (self._thread and self._thread.is_alive())

    def fall_silent(self) -> None:
        """As a machine without power: its connection is not closed."""
        self._is_silent = True
        self._woken.set()

    def close(self) -> None:
        self.fall_silent()
        if self._thread:
            self._thread.join()
        self._link.close()
        self._listener.close()

    def _rest(self, seconds: float) -> None:
        self._woken.wait(seconds)
        self._woken.clear()

    def _retry(self, api_key: int, version: int, body: Callable[[], bytes]) -> Answer | None:
        while not self._is_silent:
            if answer := self._link.ask(api_key, version, body()):
                return answer
            self._rest(RETRY_S)
        return None

    def _registration(self) -> bytes:
        port = self._listener.getsockname()[1]
        listener = wire.compact_text("PLAINTEXT") + wire.compact_text(LOOPBACK) + struct.pack(">Hh", port, 0) + NO_TAGS
        identity = struct.pack(">i", self.id) + wire.compact_text(self._cluster.id) + uuid.uuid4().bytes
        offer = wire.compact_array([listener]) + self._features + wire.compact_text(self.rack)
        return identity + offer + b"\0" + wire.compact_array([self._directory]) + struct.pack(">q", self.epoch)

    def _heartbeat(self) -> bytes:
        self.heard_at = time.monotonic()
        return struct.pack(">iqq??", self.id, self.epoch, CAUGHT_UP, False, self._wants_to_stop)

    def _live(self) -> None:
        registration = self._registration()
        if answer := self._retry(BROKER_REGISTRATION, 4, lambda: registration):
            self.epoch = answer.number("q")
        while answer := self._retry(BROKER_HEARTBEAT, 1, self._heartbeat):
            _, is_fenced, may_stop = (answer.number("?") for _ in range(3))
            self.is_serving = not is_fenced
            if may_stop or not self.keeps_connection:
                self._link.close()
            if may_stop:
                break
            self._rest(RETRY_S if is_fenced or self._wants_to_stop else HEARTBEAT_INTERVAL_S)
        self.is_serving = False


@contextlib.contextmanager
def running(cluster: Cluster, count: int, racks: int) -> Iterator[list[StandIn]]:
    """Yields unfenced stand-ins, which are spread over the racks in turn."""
    features = supported_features(cluster)
    brokers = [StandIn(cluster, 1000 + number, f"rack{number % racks}", features) for number in range(count)]
    try:
        for broker in brokers:
            broker.start()
        processes.wait_until(lambda: all(broker.is_serving for broker in brokers), "unfenced stand-ins")
        yield brokers
    finally:
        for broker in brokers:
            broker.fall_silent()
        for broker in brokers:
            broker.close()
