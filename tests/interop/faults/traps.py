"""The proxy of the cases. It finds a case's trap by the client id of a request, and the trap applies the fault."""

import contextlib
import struct
import threading
import time

import processes
from cutting_proxy import Proxy

from faults.cases import NODE_FAULTS

# A connection stays open for so long after a lost response, so that further batches are in flight when it breaks.
CUT_DELAY_S = 0.2
# Longer than any client waits for a JoinGroup: the rebalance timeout and 5 s.
LONGEST_HOLD_S = 20
# A late JoinGroup or SyncGroup may get its response only after a rebalance.
LATE_RESPONSE_TIMEOUT_S = 2
FETCH = 1
TRACED_BYTES = 400


def client_id(request):
    (size,) = struct.unpack_from(">h", request, 12)
    return request[14 : 14 + max(size, 0)].decode()


class TrapProxy(Proxy):
    """The proxy of one node. `traps` maps client ids to traps, and all other clients pass."""

    def __init__(self, port, broker_port, node_id, traps):
        self._node_id, self._traps = node_id, traps
        super().__init__(port, broker_port)

    def _on_request(self, pair, frame):
        pair.trap = self._traps.get(client_id(frame))
        if pair.trap:
            pair.trap.on_request(self._node_id, pair, frame)
        else:
            pair.broker.sendall(frame)

    def _on_response(self, pair, frame):
        if getattr(pair, "trap", None):
            pair.trap.on_response(self._node_id, pair, frame)
        else:
            pair.client.sendall(frame)

    def _on_client_end(self, pair):
        if not (getattr(pair, "trap", None) and pair.trap.keeps_open(pair)):
            pair.end()


class Gate:
    """The state of a wave's node fault, which all its traps share. A pause goes on after the gate has opened."""

    def __init__(self):
        self.opened = threading.Event()
        self.is_fault_over = False


class Trap:
    """Applies the fault of one case to one request. The proxy's threads and the scenario's thread call it.

    A hold lasts until the client gives up. If the client then goes on with the same connection, the held frames come
    first. Otherwise a held request reaches the broker late: when the client's next call has returned.
    A node fault holds the request (kill: the response) until the wave has acted on the node and opens `gate`.
    """

    def __init__(self, case, victim_id, timeout_s, gate):
        self._step, self._fault = case.step, case.fault
        self._victim_id, self._timeout_s, self._gate = victim_id, timeout_s, gate
        self._lock = threading.Lock()
        self._remaining = None  # requests until the hit; None before the step's phase
        self._pair = self._correlation_id = self._hit_at = None  # of the request that was hit
        self._held_requests = []  # this request and the later ones of its connection
        self._given_up_at = None  # when the client gave up on the connection that was hit
        self._release = threading.Event()  # ends the hold of a response
        self._late_id = None  # correlation id of the last request that was delivered late
        self._late_response = threading.Event()
        self._fetches = set()  # They are too many for the trace.
        self.has_fired = False
        self.trace = []

    def note(self, text):
        self.trace.append(f"{time.time() % 3600:.3f} {text}")

    def enter(self, phase):
        if phase == self._step.phase:
            self._remaining = self._step.number

    @property
    def is_due(self):
        """Whether the fault can still fire."""
        return not self.has_fired and not (self._fault in NODE_FAULTS and self._gate.opened.is_set())

    @property
    def is_holding(self):
        """Whether the client waits because of the fault. That time is no stall."""
        if not self.has_fired or self._fault.startswith("lose"):
            return False
        if self._fault.startswith("hold"):
            return self._given_up_at is None and not self._release.is_set()
        return not self._gate.is_fault_over

    def on_request(self, node_id, pair, frame):
        api, version, correlation_id = struct.unpack_from(">hhi", frame, 4)
        if api == FETCH:
            self._fetches.add((pair, correlation_id))
        else:
            self.note(f"> node {node_id} api {api} v{version} #{correlation_id} {frame[:TRACED_BYTES].hex()}")
        is_of_step = api == self._step.api and node_id == self._victim_id
        with self._lock:
            is_hit = is_of_step and self._remaining == 1 and self.is_due
            if is_of_step and self._remaining:
                self._remaining -= 1
            if is_hit:
                self._pair, self._correlation_id, self._hit_at = pair, correlation_id, time.monotonic()
            elif self.is_holding and self._fault.startswith("hold"):
                self._look_for_timeout(pair, is_of_step)
            if self._fault == "hold-request" and pair is self._pair and (is_hit or self._held_requests):
                self._held_requests.append(frame)
                return self._fire() if is_hit else None
        if is_hit and self._fault in ("lose-request", "move", "pause"):
            self._fire()
        if is_hit and self._fault == "lose-request":
            return pair.end()
        if is_of_step and self.has_fired:
            self._gate.opened.wait(processes.DEADLINE_S)
        pair.broker.sendall(frame)

    def on_response(self, node_id, pair, frame):
        (correlation_id,) = struct.unpack_from(">i", frame, 4)
        if (pair, correlation_id) not in self._fetches:
            self.note(f"< node {node_id} #{correlation_id} {frame[:TRACED_BYTES].hex()}")
        if pair is self._pair and self._late_id is not None:
            if correlation_id == self._late_id:
                self._late_response.set()
            return
        if pair is self._pair and correlation_id == self._correlation_id and self.is_due:
            self._fire()
            if self._fault == "hold-response":
                self._release.wait()
            else:
                self._gate.opened.wait(processes.DEADLINE_S)
                time.sleep(CUT_DELAY_S)
                return pair.end()
        pair.client.sendall(frame)

    def keeps_open(self, pair):
        """Notes that the client has closed a connection. Returns whether the broker's side must stay open."""
        with self._lock:
            if pair is not self._pair:
                return False
            self._give_up()
            return bool(self._held_requests)

    def deliver_late(self, call_started_at):
        """Delivers the held requests if the client had given them up before this call."""
        with self._lock:
            if not self._held_requests or self._given_up_at is None or self._given_up_at > call_started_at:
                return
            (self._late_id,) = struct.unpack_from(">i", self._held_requests[-1], 8)
            self._deliver()
        self._late_response.wait(LATE_RESPONSE_TIMEOUT_S)
        self._pair.end()

    def _fire(self):
        self.note(f"fault: {self._fault}")
        self.has_fired = True
        if self._fault.startswith("hold"):
            timer = threading.Timer(LONGEST_HOLD_S, self._end_long_hold)
            timer.daemon = True
            timer.start()

    def _look_for_timeout(self, pair, is_of_step):
        """Takes a request that comes a timeout after the hit as the sign that the client no longer waits."""
        if time.monotonic() - self._hit_at < 0.9 * self._timeout_s:
            return
        if pair is self._pair:
            self._deliver()
        elif is_of_step:
            self._give_up()

    def _give_up(self):
        self.note("the client gives up")
        self._given_up_at = self._given_up_at or time.monotonic()
        self._release.set()

    def _end_long_hold(self):
        with self._lock:
            if self.is_holding:
                self._deliver()

    def _deliver(self):
        self.note("the hold ends")
        with contextlib.suppress(OSError):
            self._pair.broker.sendall(b"".join(self._held_requests))
        self._held_requests = []
        self._release.set()
