"""The clients of a run: starts them, enters their output into the ledgers, and audits the logs."""

import collections
import itertools
import math
import pathlib
import re
import signal
import subprocess
import time

import apache_kafka
import client_packages
import moldau_broker
import processes
from ledger import Ledger, Record

HERE = pathlib.Path(__file__).resolve().parent
PARTITIONS = 3
LIBRARIES = ("java", "librdkafka")
FENCED = 3  # the exit status of a copier that cannot go on; its operator starts it again
# Processes end with the torture even if that is killed. Start them from the main thread.
ENDS_WITH_PARENT = ("setpriv", "--pdeathsig", "KILL")
# The topics that each role handles. A role waits for those before it.
ROLES = {"produce": ("source", "table"), "copy": ("source",), "read": ("source", "copy")}
TOPIC_SETTINGS = {
    "source": ("internal.segment.bytes=65536",),
    "copy": ("internal.segment.bytes=65536",),
    "table": ("internal.segment.bytes=16384", "cleanup.policy=compact", "min.cleanable.dirty.ratio=0.1"),
}


def librdkafka_command():
    """Returns the words before a role. The first call installs the library."""
    return [*ENDS_WITH_PARENT, client_packages.python("librdkafka"), str(HERE / "librdkafka_client.py")]


def java_command():
    """As librdkafka_command."""
    classes = apache_kafka.class_path(HERE / "java")
    return [*ENDS_WITH_PARENT, *apache_kafka.java_command("moldau.torture.Client", classes=classes)]


class Client:
    """One role of one library, and the process that plays it now."""

    def __init__(self, library, role, command, ledgers, directory, journal):
        self.library, self.role, self.name = library, role, f"{library}-{role}"
        self.server = None
        self._command, self._ledgers, self._directory, self._journal = command, ledgers, directory, journal
        self._runs = itertools.count()
        self._states = {}
        self._hang_ended_at = -math.inf

    def start(self):
        run = next(self._runs)
        words = [*self._command, str(run)] if self.role == "produce" else self._command
        log_path = self._directory / f"{self.name}-{run}.log"
        self._states, self._epoch, self._error = {}, 0, ""
        self.server = processes.Server(self.name, words, log_path, on_line=self._take_line, keeps_lines=False)

    def replace(self):
        self.server.kill()
        self.start()

    def supervise(self):
        """Starts the client again if it has ended."""
        if (status := self.server.process.poll()) is None:
            return
        self.server.tail()  # waits for its last lines
        text = f"{self.name} ended with status {status}: {self._error}"
        if status == FENCED and self.role == "copy" and not re.search("OUT_OF_ORDER|OutOfOrder", self._error):
            self._journal.say(text)
            self._journal.count(f"restarts of {self.name} after a fatal error")
        else:
            self._journal.find("client failed", text)
        self.replace()

    def lagging(self, since_ms):
        """Returns the partitions in which it has handled no record that was sent after that time."""
        topics = [f"{self.library}-{kind}" for kind in ROLES[self.role]]
        ledgers = (self._ledgers[topic, index] for topic in topics for index in range(PARTITIONS))
        return [ledger.name for ledger in ledgers if ledger.sent_ms[self.role] <= since_ms]

    def dump_stacks(self):
        """Makes the client print its stacks into its log."""
        self.server.process.send_signal(signal.SIGQUIT)

    def shows_known_hang(self, within_s):
        """Returns whether its last state has the mark of one of librdkafka's own hangs, or a hung call has just ended.

        The transaction of such a call has expired, so the client ends, and its successor needs time to start.
        """
        if time.monotonic() - self._hang_ended_at < within_s:
            return True
        return bool(re.search(r"ignores-timeout|:at=-?\d+,leader=\d", " ".join(self._states.values())))

    def describe(self):
        return "; ".join([str(self.server.log_path), *self._states.values()])

    def _take_line(self, line):
        verb, _, rest = line.partition(" ")
        fields = rest.split(" ")
        # The last line of a killed process may be cut off.
        if verb in ("acknowledged", "read", "copied") and len(fields) == 6 and len(fields[5]) == 13:
            self._take_record(verb, fields[0], *map(int, fields[1:]))
        elif verb == "aborted":
            self._journal.count("transactions aborted")
        elif verb == "state":
            self._states[fields[0]] = rest
            if fields[1:] == ["returned"]:
                self._hang_ended_at = time.monotonic()
        elif verb == "epoch" and int(rest) > self._epoch:
            self._journal.say(f"{self.name} has taken the epoch {rest}")
            self._journal.count(f"new epochs of {self.name}", int(rest) - self._epoch)
            self._epoch = int(rest)
        elif verb == "error" and self.role == "produce":
            self._journal.find("client failed", f"{self.name}: {rest}")
        elif verb == "error":
            self._error = rest

    def _take_record(self, verb, topic, index, offset, run, number, sent_ms):
        ledger = self._ledgers[topic, index]
        if verb == "copied":
            ledger.copied_offset = max(ledger.copied_offset, offset)
        else:
            (ledger.read if verb == "read" else ledger.acknowledge)(Record(run, number), offset)
            self._journal.count(f"records {verb}")
        ledger.sent_ms[self.role] = max(ledger.sent_ms[self.role], sent_ms)


class Workload:
    """For each library: a producer of a source and a compacted table, copiers of the source, and readers."""

    def __init__(self, cluster, commands, journal):
        """`commands`: the words before a role, by library."""
        self._cluster, self._commands, self._journal = cluster, commands, journal
        self.topics = [f"{library}-{kind}" for library in LIBRARIES for kind in TOPIC_SETTINGS]
        keys = itertools.product(self.topics, range(PARTITIONS))
        self.ledgers = {key: Ledger(*key, journal) for key in keys}
        self.clients = []

    def start(self):
        for topic in self.topics:
            settings = [word for each in TOPIC_SETTINGS[topic.split("-")[1]] for word in ("--config", each)]
            flags = ("--partitions", str(PARTITIONS), "--bootstrap", self._cluster.bootstrap)
            moldau_broker.run("topic", "create", topic, *settings, *flags)
        self._cluster.wait_until_in_sync(self.topics[-1])
        for library, role in itertools.product(LIBRARIES, ROLES):
            command = [*self._commands[library], role, self._cluster.bootstrap, library]
            self.clients.append(Client(library, role, command, self.ledgers, self._cluster.directory, self._journal))
            self.clients[-1].start()

    def stalled(self, since_ms):
        """Returns the first client of each library that lags."""
        first = {}
        for client in self.clients:
            if client.lagging(since_ms):
                first.setdefault(client.library, client)
        return list(first.values())

    def stop_producers(self):
        """Ends the producers once all their records are acknowledged."""
        for client in [each for each in self.clients if each.role == "produce"]:
            client.server.stop()
            self.clients.remove(client)

    def unread(self):
        """Returns the partitions in which the readers have not seen all acknowledged records."""
        return [
            ledger.name
            for ledger in self.ledgers.values()
            if not ledger.is_compacted
            and not ledger.is_read_as_far_as(self.ledgers[ledger.topic.replace("-copy", "-source"), ledger.index])
        ]

    def audit(self):
        """Reads all partitions with a new consumer. Returns the highest offset that it has verified, by ledger."""
        expected = {ledger: ledger.stored() for ledger in self.ledgers.values()}
        ends = {ledger: max(records, default=-1) for ledger, records in expected.items()}
        targets = [f"{ledger.topic}:{ledger.index}:{end}" for ledger, end in ends.items()]
        command = [*self._commands["librdkafka"], "audit", self._cluster.bootstrap, *targets]
        log_path = self._cluster.directory / "audit.log"
        with log_path.open("wb") as log:
            try:
                subprocess.run(command, stdout=log, stderr=subprocess.DEVNULL, check=True, timeout=processes.DEADLINE_S)
            except subprocess.TimeoutExpired:
                self._journal.find("stall", "a new consumer does not reach the last records that were seen")
        found = collections.defaultdict(list)
        for line in log_path.read_text().splitlines():
            if line.startswith("found "):
                _, topic, *fields = line.split(" ")
                index, offset, run, number, _ = map(int, fields)
                found[self.ledgers[topic, index]].append((offset, Record(run, number)))
        for ledger, records in expected.items():
            ledger.audit(records, found[ledger])
        return ends

    def close(self):
        for client in self.clients:
            client.server.kill()
