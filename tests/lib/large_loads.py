"""Loads that are large in number rather than in bytes, and what a node says about its turns."""

import contextlib
import selectors
import socket
import struct
import threading
import time
from collections.abc import Iterator

import cluster_state
import processes
import prometheus
import wire

ALL_TOPICS = cluster_state.NULL_ARRAY + cluster_state.NO_TOPIC_CREATION
PIPELINED = 500


def longest_turn_s(metrics_address: str) -> float:
    """Returns the processor time of the node's longest turn in the last one or two minutes."""
    page = prometheus.read_page(metrics_address).splitlines()
    turns = [float(line.split()[-1]) for line in page if line.startswith("moldau_shard_longest_turn_cpu_seconds")]
    return max(turns, default=0)


def peak_bytes(server: processes.Server, reset: bool = False) -> int:
    """Returns the most resident memory since the last reset."""
    if reset:
        with open(f"/proc/{server.process.pid}/clear_refs", "w", encoding="ascii") as references:
            references.write("5")
    with open(f"/proc/{server.process.pid}/status", encoding="ascii") as status:
        return 1024 * next(int(line.split()[1]) for line in status if line.startswith("VmHWM"))


def ask_all_topics(address: tuple[str, int], clients: int, limit_s: float) -> list[int]:
    """Sends one Metadata request from each of so many connections at once. Returns the sizes of the responses."""
    deadline, buffer, sizes = time.monotonic() + limit_s, bytearray(1 << 20), []
    with contextlib.ExitStack() as stack:
        selector = stack.enter_context(selectors.DefaultSelector())
        connections = [stack.enter_context(socket.create_connection(address)) for _ in range(clients)]
        for connection in connections:
            connection.sendall(wire.request(wire.METADATA, 7, 1, ALL_TOPICS))
            selector.register(connection, selectors.EVENT_READ, {})
        while len(sizes) < clients:
            if time.monotonic() > deadline:
                raise TimeoutError(f"{len(sizes)} of {clients} clients were served within {limit_s} s")
            for key, _ in selector.select(1):
                state = key.data
                if not state:
                    state["size"] = state["left"] = struct.unpack(">i", key.fileobj.recv(4, socket.MSG_WAITALL))[0]
                    continue
                if not (count := key.fileobj.recv_into(buffer)):
                    raise ConnectionError("the broker closed a connection")
                state["left"] -= count
                if state["left"] == 0:
                    sizes.append(state["size"])
                    selector.unregister(key.fileobj)
    return sizes


@contextlib.contextmanager
def producing(port: int, topic: str) -> Iterator[list[float]]:
    """Yields the waits of a producer that sends single records meanwhile. Fails at the end if one was refused."""
    waits, failures, done = [], [], threading.Event()

    def produce() -> None:
        try:
            with wire.Connection(port) as connection:
                while not done.wait(0.02):
                    begin = time.monotonic()
                    connection.produce(topic, wire.record_batch([b"beside"]))
                    waits.append(time.monotonic() - begin)
        except (OSError, wire.Refused) as failure:
            failures.append(failure)

    thread = threading.Thread(target=produce)
    thread.start()
    try:
        processes.wait_until(lambda: waits or failures, "the first record")
        yield waits
    finally:
        done.set()
        thread.join()
    if failures:
        raise failures[0]


def pipeline(connection: wire.Connection, api_key: int, version: int, bodies: list[bytes]) -> list[bytes]:
    """Returns the responses."""
    responses = []
    for first in range(0, len(bodies), PIPELINED):
        some = bodies[first : first + PIPELINED]
        connection.socket.sendall(b"".join(wire.request(api_key, version, 0, body) for body in some))
        responses += [connection.answer(0) for _ in some]
    return responses


def produce_as_many(connection: wire.Connection, topic: str, partitions: int, producers: int) -> None:
    """Appends one record from each of so many idempotent producers."""
    plain = wire.idempotent_batch(b"v", 0, 0)

    def checksum(producer: int) -> int:
        return struct.unpack_from(">I", wire.idempotent_batch(b"v", producer, 0), 17)[0]

    # A CRC is linear, and three lookups are much quicker than computing it in Python.
    low, middle, high = ([checksum(value << shift) for value in range(256)] for shift in (0, 8, 16))

    def batch(producer: int) -> bytes:
        crc = low[producer & 255] ^ middle[producer >> 8 & 255] ^ high[producer >> 16]
        return plain[:17] + struct.pack(">I", crc) + plain[21:43] + struct.pack(">q", producer) + plain[51:]

    for first in range(0, producers, PIPELINED * partitions):
        bodies = [
            wire.produce_body(topic, [(index, batch(producer + index)) for index in range(partitions)])
            for producer in range(first, min(first + PIPELINED * partitions, producers), partitions)
        ]
        for response in pipeline(connection, wire.PRODUCE, wire.PRODUCE_VERSION, bodies):
            wire.produced(response)
