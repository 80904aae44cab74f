#!/usr/bin/env python3
"""A group commits only the records that the reader of `moldau consume` has taken."""

import shlex
import socket
import subprocess
import unittest

import integration
from integration import processes

# isort: split
from mirrors import Site
from moldau_broker import binary
from share_test import QUICK

VALUES = [str(number) for number in range(1000)]


class ClosedOutputTest(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(integration.broker(**QUICK))
        self.site = Site(self.node.address)
        self.site.run("topic", "create", "t")
        self.site.write("t", VALUES)

    def command(self, *flags):
        return [binary(), "consume", "t", *map(str, flags), "--bootstrap", self.node.address]

    def pipe(self, reader, *flags):
        script = ["bash", "-o", "pipefail", "-c", f"{shlex.join(self.command(*flags))} | {reader}"]
        done = subprocess.run(script, capture_output=True, text=True, timeout=processes.DEADLINE_S, check=False)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        return done.stdout.split()

    def rest(self, group):
        return self.site.run("consume", "t", "--group", group, "--exit-at-end").split()

    def test_records_that_head_drops_are_read_again(self):
        for group, flags in (("endless", ()), ("ending", ("--exit-at-end",)), ("counted", ("--max-count", 10))):
            with self.subTest(group):
                self.assertEqual(self.pipe("head -1", "--group", group, "--from-beginning", *flags), ["0"])
                self.assertEqual(self.rest(group), VALUES)

    def test_records_that_the_reader_takes_are_committed(self):
        self.assertEqual(self.pipe("head -5", "--group", "g", "--from-beginning", "--max-count", 5), VALUES[:5])
        self.assertEqual(self.pipe("cat", "--group", "g", "--exit-at-end"), VALUES[5:])
        self.assertEqual(self.rest("g"), [])

    def test_interrupt_leaves_unread_records_uncommitted(self):
        with subprocess.Popen(self.command("--group", "g", "--from-beginning"), stdout=subprocess.PIPE) as member:
            self.addCleanup(member.kill)
            self.assertEqual(member.stdout.raw.read(2), b"0\n")
            member.terminate()
            self.assertEqual(member.wait(processes.DEADLINE_S), 0)
        self.assertEqual(self.rest("g"), VALUES)

    def test_socket_counts_as_a_pipe(self):
        ours, theirs = socket.socketpair()
        with ours, theirs:
            member = subprocess.Popen(self.command("--group", "g", "--from-beginning", "-e"), stdout=theirs)
            self.addCleanup(member.kill)
            self.assertEqual(ours.recv(2), b"0\n")
        self.assertEqual(member.wait(processes.DEADLINE_S), 0)
        self.assertEqual(self.rest("g"), VALUES)

    def test_share_group_delivers_dropped_records_again(self):
        self.site.run("config", "alter", "--group", "g", "--add", "share.auto.offset.reset=earliest")
        self.assertEqual(self.pipe("head -1", "--share-group", "g"), ["0"])
        self.assertEqual(self.site.json("group", "describe", "g")[0]["partitions"][0]["lag"], len(VALUES) - 1)
        self.assertCountEqual(self.pipe("cat", "--share-group", "g", "--max-count", len(VALUES) - 1), VALUES[1:])


if __name__ == "__main__":
    unittest.main()
