"""Proxies between clients and a broker. Proxy passes whole frames on, and its subclasses lose or hold some of them."""

import contextlib
import random
import socket
import struct
import threading

import processes

PRODUCE = 0


def receive(connection, count):
    data = bytearray()
    while len(data) < count:
        more = connection.recv(count - len(data))
        if not more:
            raise ConnectionError("ended")
        data += more
    return bytes(data)


def receive_frame(connection):
    size = receive(connection, 4)
    return size + receive(connection, struct.unpack(">i", size)[0])


class Proxy:
    """Listens on `port`. Each direction of each connection has a thread. Subclasses override the `_on_…` methods."""

    def __init__(self, port, broker_port):
        self._broker_port = broker_port
        self._listener = socket.create_server(("127.0.0.1", port), backlog=1024)
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self):
        with contextlib.suppress(OSError):
            self._listener.shutdown(socket.SHUT_RDWR)  # wakes the accepting thread, which keeps the port open
        self._listener.close()

    def _on_request(self, pair, frame):
        pair.broker.sendall(frame)

    def _on_response(self, pair, frame):
        pair.client.sendall(frame)

    def _on_client_end(self, pair):
        pair.end()

    def _accept(self):
        while True:
            try:
                client, _ = self._listener.accept()
            except OSError:
                return
            try:
                broker = socket.create_connection(("127.0.0.1", self._broker_port), processes.DEADLINE_S)
            except OSError:
                client.close()
                continue
            for each in (client, broker):
                each.settimeout(processes.DEADLINE_S)
                each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            pair = _Pair(client, broker)
            threading.Thread(target=self._forward_requests, args=(pair,), daemon=True).start()
            threading.Thread(target=self._forward_responses, args=(pair,), daemon=True).start()

    def _forward_requests(self, pair):
        try:
            while True:
                self._on_request(pair, receive_frame(pair.client))
        except OSError:
            self._on_client_end(pair)

    def _forward_responses(self, pair):
        try:
            while True:
                self._on_response(pair, receive_frame(pair.broker))
        except OSError:
            pair.end()


class CuttingProxy(Proxy):
    """Of every ten Produces one, at random, reaches the broker and is the last of its connection. `cuts` counts."""

    def __init__(self, port, broker_port, seed):
        self._draw = random.Random(seed)
        self._lock = threading.Lock()
        self.cuts = 0
        self.is_cutting = True
        self.rewrite = bytes  # gets each request, and returns what the broker receives
        super().__init__(port, broker_port)

    def _draw_cut(self):
        """Nothing, or when to cut: "at once" or with the "answer" at hand."""
        with self._lock:
            if not self.is_cutting or self._draw.randrange(10) > 0:
                return None
            return self._draw.choice(["at once", "answer"])

    def _cut(self, pair):
        with self._lock:
            self.cuts += 1
        pair.end()

    def _on_request(self, pair, frame):
        key, _, correlation_id = struct.unpack_from(">hhi", frame, 4)
        cut = self._draw_cut() if key == PRODUCE else None
        if cut == "answer":
            pair.swallow = correlation_id
        pair.broker.sendall(self.rewrite(frame))
        if cut == "at once":
            self._cut(pair)

    def _on_response(self, pair, frame):
        if struct.unpack_from(">i", frame, 4)[0] == pair.swallow:
            self._cut(pair)
        else:
            pair.client.sendall(frame)


class _Pair:
    def __init__(self, client, broker):
        self.client, self.broker = client, broker
        self.swallow = None  # correlation id of the answer that is not passed on

    def end(self):
        for each in (self.client, self.broker):
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)  # wakes the other direction's thread
            each.close()
