#!/usr/bin/env python3
"""Clients of three libraries write and copy in transactions while they and the nodes are killed.

Each library has a topic, a producer that commits and aborts, and a group of one member that copies the topic.
Readers of committed records must see whole transactions, and the same in the copy. MOLDAU_ROUNDS sets how many kills.
"""

import collections
import itertools
import os
import threading
import time
import unittest

import rig  # It makes the modules of tests/lib known.

# isort: split
import apache_kafka
import client_lines
import client_packages
import cluster
import processes

ROUNDS = int(os.environ.get("MOLDAU_ROUNDS", "4"))
PARTITIONS = 3
RECORDS = 2 * PARTITIONS  # of one transaction
LAST = 100_000_000  # Each partition's last record has a number from here on: readers stop there.
PAUSE_S = 0.2  # before a program is started again
TRANSACTION_TIMEOUT_MS = 20_000
# Java's client and franz-go's; confluent-kafka has the newest librdkafka in it.
LIBRARIES = {
    "java": lambda: apache_kafka.java_command("moldau.interop.TransactionalClient"),
    "confluent-kafka": lambda: client_packages.command("librdkafka"),
    "franz-go": lambda: client_packages.command("franz-go"),
}


class Programs:
    """Starts the programs of one library (tests/interop/clients/README.md)."""

    def __init__(self, cluster_, library):
        self.library = library
        self._cluster = cluster_
        self._words = LIBRARIES[library]()
        self._count = itertools.count()

    def start(self, subcommand, *arguments, has_input=False):
        words = [*self._words, subcommand, self._cluster.bootstrap, *map(str, arguments)]
        name = f"{self.library}-{subcommand}-{next(self._count)}"
        return processes.Server(name, words, self._cluster.directory / f"{name}.log", has_input=has_input)


class Writer:
    """Writes transactions, and starts its producer again whenever that dies or reports a failure."""

    def __init__(self, programs, topic):
        self._programs, self._topic = programs, topic
        self.committed, self.aborted, self.unknown = [], [], []  # the first number of each transaction
        self.program = None
        self._is_ended = False
        self._failure = None
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _ask(self, *words):
        answers = ("sent", "committed", "aborted", "failed")
        answer = self.program.ask(" ".join(map(str, words)), answers)
        if answer.startswith("failed"):
            raise RuntimeError(answer)

    def _write(self, first, count, commit):
        """Puts the transaction into one of the lists."""
        outcome = self.aborted
        try:
            if self.program is None:
                arguments = (f"writer-{self._topic}", TRANSACTION_TIMEOUT_MS, self._topic, PARTITIONS)
                self.program = self._programs.start("transact", *arguments, has_input=True)
                self.program.wait_for_line("ready")
            self._ask("send", first, count)
            outcome = self.unknown if commit else self.aborted
            self._ask("commit" if commit else "abort")
            outcome = self.committed if commit else self.aborted
        except (RuntimeError, OSError, ValueError):  # killed, or failed: the next program ends what is open
            program, self.program = self.program, None
            program.kill()
            time.sleep(PAUSE_S)
        outcome.append(first)
        return outcome is self.committed

    def _run(self):
        try:
            for number in itertools.count():
                if self._is_ended:
                    break
                self._write(number * RECORDS, RECORDS, commit=number % 3 != 2)
            while not self._write(LAST, PARTITIONS, commit=True):
                pass
        except BaseException as failure:
            self._failure = failure
            raise

    def kill(self):
        if program := self.program:
            program.process.kill()

    def check(self):
        if self._failure:
            raise RuntimeError(f"the writer of {self._topic} has ended") from self._failure

    def finish(self):
        self._is_ended = True
        self._thread.join(processes.DEADLINE_S)
        self.check()
        if self._thread.is_alive():
            raise RuntimeError(f"the writer of {self._topic} does not end")
        self.program.kill()


class Copier:
    """Starts its program again whenever that has ended."""

    def __init__(self, programs, source, target):
        self._programs, self._arguments = programs, (f"copier-{target}", f"copiers-{target}", source, target)
        self._program = programs.start("copy", *self._arguments)
        self.restarts = 0

    def kill(self):
        self._program.process.kill()

    def count(self):
        """Transactions that the present program has committed."""
        if self._program.process.poll() is not None:
            self._program.kill()
            self._program = self._programs.start("copy", *self._arguments)
            self.restarts += 1
        return sum(line.startswith("copied") for line in self._program.lines())

    def wait_for_progress(self):
        before, program = self.count(), self._program

        def has_copied():
            nonlocal before, program
            count = self.count()
            if program is not self._program:
                before, program = 0, self._program
            return count > before

        processes.wait_until(has_copied, f"a copied transaction of {self._programs.library}")

    def finish(self):
        self._program.kill()


class CopiersTest(unittest.TestCase):
    def read(self, programs, topic, copier):
        """Committed numbers of each partition in their order, without the last."""
        reader = programs.start("read", topic, PARTITIONS, LAST)

        def is_done():
            copier.count()  # It may still end: librdkafka's abort times out if a leader has just moved.
            return "done" in reader.lines()

        try:
            processes.wait_until(is_done, f"the last records of {topic}")
        finally:
            reader.kill()
        return client_lines.committed_numbers(reader.lines(), LAST)

    def check_source(self, writer, numbers):
        """Expects whole transactions in order: all acknowledged ones, no aborted one, and any of the others."""
        present = {number for partition in numbers.values() for number in partition}
        committed = sorted(writer.committed + [first for first in writer.unknown if first in present])
        expected = collections.defaultdict(list)
        for first in committed:
            for number in range(first, first + RECORDS if first < LAST else first):
                expected[number % PARTITIONS].append(number)
        self.assertEqual(numbers, dict(expected))

    def cause_faults(self, cluster_, pairs):
        draw = rig.random_from_seed()
        for _ in range(ROUNDS):
            time.sleep(draw.uniform(0, 0.5))
            begin = time.monotonic()
            node, (_, writer, copier) = draw.choice(cluster_.nodes), draw.choice(pairs)
            kind = draw.choice(["node", "writer", "copier"])
            if kind == "node":
                node.kill()
                time.sleep(draw.choice([0, 1]))
                node.start()
            else:
                {"writer": writer, "copier": copier}[kind].kill()
            for _, each_writer, each_copier in pairs:
                each_writer.check()
                each_copier.wait_for_progress()
            print(f"killed a {kind}: all copy again after {time.monotonic() - begin:.1f} s", flush=True)
            if kind == "node":
                cluster_.wait_until_in_sync()

    def test_copies_are_exact_in_spite_of_kills(self):
        # librdkafka's send_offsets_to_transaction hangs if the coordinator that it knows has left the cluster.
        # The end of an idle connection resumes the call (docs/concepts/guarantees.md).
        settings = {**rig.SHORT_SESSIONS, "group.min.session.timeout.ms": 1000, "connections.max.idle.ms": 20_000}
        with cluster.Cluster(target=rig.target, overrides=settings) as cluster_:
            pairs = []
            for library in LIBRARIES:
                programs = Programs(cluster_, library)
                for topic in (library, f"copy-{library}"):
                    cluster_.create_topic(topic, PARTITIONS)
                pairs.append((programs, Writer(programs, library), Copier(programs, library, f"copy-{library}")))
            for _, _, copier in pairs:
                copier.wait_for_progress()
            self.cause_faults(cluster_, pairs)
            for programs, writer, copier in pairs:
                writer.finish()
                numbers = self.read(programs, programs.library, copier)
                self.check_source(writer, numbers)
                self.assertEqual(self.read(programs, f"copy-{programs.library}", copier), numbers, programs.library)
                print(f"{programs.library}: {sum(map(len, numbers.values()))} records; transactions committed: "
                      f"{len(writer.committed)}, aborted: {len(writer.aborted)}, cut off: {len(writer.unknown)}; "
                      f"copiers started again: {copier.restarts}", flush=True)
                copier.finish()


if __name__ == "__main__":
    rig.main()
