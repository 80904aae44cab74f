"""Server processes for tests: free ports, a bounded start, an orderly and a violent end, what they cost.

Every process is ended by its own id, and every wait has a deadline.
"""

import atexit
import collections
import contextlib
import os
import pathlib
import random
import signal
import socket
import struct
import subprocess
import threading
import time

# The deadline of every wait that only guards against hanging. No test may depend on its value. It stays well below
# ctest's limit of 240 s for a script, so that a failure names what was awaited.
DEADLINE_S = 135 if os.environ.get("MOLDAU_SANITIZE") else 90
POLL_S = 0.005
API_VERSIONS_V0 = struct.pack(">ihhih", 10, 18, 0, 1, -1)

_claims = []  # a socket for each port that this process has


def free_ports(count):
    """Returns `count` free ports of 127.0.0.1. No other test takes them while this process lives.

    They lie below the range from which the system takes ports for outgoing connections. In that range, any client could
    get the port before its server listens, or while the server restarts. A test claims a port by a Unix socket of that
    number, which ends with the process.
    """
    with open("/proc/sys/net/ipv4/ip_local_port_range", encoding="ascii") as file:
        end = int(file.read().split()[0])
    ports = []
    for port in random.sample(range(max(end - 16_000, 1024), end), 20 * count):
        claim = socket.socket(socket.AF_UNIX)
        with socket.socket() as probe:
            try:
                claim.bind(f"\0moldau-test-port-{port}")
                probe.bind(("127.0.0.1", port))
            except OSError:
                claim.close()
                continue
        _claims.append(claim)
        ports.append(port)
        if len(ports) == count:
            return ports
    raise RuntimeError(f"only {len(ports)} free ports were found below {end}")


def wait_until(reached, what, timeout_s=DEADLINE_S, poll_s=0.05, server=None):
    """Returns the first true value of `reached()`; raises TimeoutError after `timeout_s`.

    `what` names the awaited event. If it is a function, it is called after a failure and can report the last state.
    `server`: the wait fails at once if this Server ends, and each failure shows the end of its log.
    """
    deadline = time.monotonic() + timeout_s
    while not (value := reached()):
        has_ended = server and server.process.poll() is not None
        if has_ended or time.monotonic() > deadline:
            event = what() if callable(what) else what
            log = f"; the log of {server.name} is {server.log_path}:\n{server.tail()}" if server else ""
            if has_ended:
                raise RuntimeError(f"{server.name} ended with status {server.process.returncode} before {event}{log}")
            raise TimeoutError(f"waited {timeout_s} s for {event}{log}")
        time.sleep(poll_s)
    return value


def answers(port, timeout_s=1.0):
    """Whether a broker on 127.0.0.1:port answers an ApiVersions request."""
    try:
        with socket.create_connection(("127.0.0.1", port), timeout=timeout_s) as connection:
            connection.sendall(API_VERSIONS_V0)
            return len(connection.recv(8)) > 0
    except OSError:
        return False


class Server:
    """One server process whose output goes to a file. `on_line` is called with each line, by the thread that reads them.

    `has_input`: `write_line` gives it lines on its standard input.
    `keeps_lines`: false for a process that prints without end. Only `tail` and `on_line` see its lines then.
    """

    def __init__(self, name, command, log_path, environment=None, on_line=None, has_input=False, keeps_lines=True):
        self.name = name
        self.log_path = log_path
        self._lines = [] if keeps_lines else collections.deque(maxlen=100)
        self._seen = threading.Condition()
        self._on_line = on_line
        self._log = open(log_path, "ab")
        self.started_at = time.monotonic()
        # With PYTHONUNBUFFERED, print() writes each word alone, and lines of a library's log may come between the words.
        own_environment = {**os.environ, "PYTHONUNBUFFERED": "", **(environment or {})}
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE if has_input else subprocess.DEVNULL,
                                        stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                        env=own_environment)
        atexit.register(self.kill)
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def _read(self):
        for line in self.process.stdout:
            self._log.write(line)
            self._log.flush()
            text = line.decode(errors="replace").rstrip("\n")
            if self._on_line:
                self._on_line(text)
            with self._seen:
                self._lines.append(text)
                self._seen.notify_all()
        with self._seen:
            self._lines.append(None)
            self._seen.notify_all()

    def write_line(self, line):
        self.process.stdin.write(f"{line}\n".encode())
        self.process.stdin.flush()

    def ask(self, line, prefixes, timeout_s=DEADLINE_S):
        """Writes the line and returns the first line of output after it that begins with one of `prefixes`."""
        before = len(self.lines())
        self.write_line(line)
        return self.wait_for_line(prefixes, timeout_s, skipped=before)

    def wait_for_line(self, prefix, timeout_s=DEADLINE_S, skipped=0):
        """The first line of output that begins with `prefix`; fails when the process ends or the time is over.

        `skipped`: so many lines at the beginning do not count."""
        deadline = time.monotonic() + timeout_s
        position = skipped
        with self._seen:
            while True:
                while position < len(self._lines):
                    line = self._lines[position]
                    if line is None:
                        self._fail(f"ended with status {self.process.wait()} before it printed '{prefix}'")
                    if line.startswith(prefix):
                        return line
                    position += 1
                if not self._seen.wait(deadline - time.monotonic()):
                    self._fail(f"did not print '{prefix}' within {timeout_s} s")

    def wait_until_it_answers(self, port, timeout_s=DEADLINE_S):
        wait_until(lambda: answers(port), f"a response on port {port}", timeout_s, POLL_S, server=self)

    def stop(self, timeout_s=DEADLINE_S):
        """SIGTERM, then the exit status; a process that does not end in time is killed and the test fails."""
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGTERM)
        try:
            status = self.process.wait(timeout_s)
        except subprocess.TimeoutExpired:
            self.kill()
            self._fail(f"did not end within {timeout_s} s of SIGTERM")
        self._close()
        return status

    def kill(self):
        """SIGKILL: what a power cut leaves of the process, though not of the page cache."""
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait()
        self._close()

    def pause(self):
        """SIGSTOP: connections stay open, and nothing is answered until `resume`. Returns once all threads stand still."""
        self.process.send_signal(signal.SIGSTOP)
        wait_until(self._is_paused, "the pause", poll_s=POLL_S, server=self)

    def _is_paused(self):
        try:
            stats = [path.read_text() for path in pathlib.Path(f"/proc/{self.process.pid}/task").glob("*/stat")]
        except (FileNotFoundError, ProcessLookupError):  # A thread has just ended.
            return False
        return all(stat.rsplit(")", 1)[1].split()[0] == "T" for stat in stats)

    def resume(self):
        self.process.send_signal(signal.SIGCONT)

    def _close(self):
        atexit.unregister(self.kill)
        if self.process.stdin:
            with contextlib.suppress(BrokenPipeError):  # lines that a killed process has not read
                self.process.stdin.close()
        self._reader.join(DEADLINE_S)
        self.process.stdout.close()
        self._log.close()

    def lines(self):
        """What it has printed so far."""
        with self._seen:
            return [line for line in self._lines if line is not None]

    def tail(self, count=40):
        if self.process.poll() is not None:
            self._reader.join(DEADLINE_S)  # It may still read the last lines.
        with self._seen:
            return "\n".join(line for line in list(self._lines)[-count:] if line is not None)

    def _fail(self, what):
        raise RuntimeError(f"{self.name} {what}; its log is {self.log_path}:\n{self.tail()}")

    def cpu_seconds(self):
        """User and system time so far."""
        with open(f"/proc/{self.process.pid}/stat", encoding="ascii") as stat:
            fields = stat.read().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def resident_bytes(self):
        with open(f"/proc/{self.process.pid}/statm", encoding="ascii") as statm:
            return int(statm.read().split()[1]) * os.sysconf("SC_PAGE_SIZE")
