#!/usr/bin/env python3
"""Runs the commands of the README, the tutorial and each section "Try it", and compares the output that they show.

- Each line of an `sh` block is a command, and must succeed. Servers run beside the shell, as in a second terminal.
- A `text` block directly after it is the output of the whole block. "…" stands for any text within a line, and alone
  on a line for any number of lines. The widths of columns do not count.
- A block that only inspects the cluster is repeated until its output matches, so no page needs `sleep`.

Each page gets its own network namespace, and a directory with a `./dev` that builds nothing.
"""

import contextlib
import dataclasses
import os
import pathlib
import re
import shutil
import signal
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import hosts
import moldau_broker
import processes
from moldau_broker import ROOT

BLOCK = re.compile(r"(?ms)^```sh\n(.*?)^```\n(?:\n```text\n(.*?)^```)?")
TRY_IT = re.compile(r"(?ms)^##+ Try it\n(.*?)(?=^##+ |\Z)")
SERVER = re.compile(r"\./dev (run|cluster)\b|\S*moldau broker\b|moldau sandbox(?!.* -- ) --")
READY_LINES = ("moldau ready on", "Data, logs and configurations are in")
INSPECTION = re.compile(r"moldau \w+ (describe|list|sizes)\b")
# The clients report a slow cluster in such lines.
NOTE = "moldau: "
STATUS = "exit status of the command: "
DEV_DISPATCH = "\ncommand=${1:-help}\n"
DEV_STUBS = "".join(f"\n{name}() {{ :; }}" for name in ("install_packages", "build_program", "build", "run_tests"))
# Otherwise a loaded machine or a sanitizer causes failovers that the page does not show.
LONG_TIMEOUTS = {
    "broker.session.timeout.ms": 30000,
    "controller.quorum.fetch.timeout.ms": 10000,
    "moldau.disk.timeout.ms": 60000,
}


@dataclasses.dataclass
class Block:
    commands: list[str]
    shown: str | None

    def matches(self, lines):
        if self.shown is None:
            return True
        pattern = "".join(
            r"(?:.*\n)*" if line == "…" else re.escape(" ".join(line.split())).replace("…", ".*") + "\n"
            for line in self.shown.splitlines()
        )
        output = "".join(" ".join(line.split()) + "\n" for line in lines if not line.startswith(NOTE))
        return re.fullmatch(pattern, output) is not None

    def describe(self, lines):
        return "\n".join([*self.commands, "--- the page shows", self.shown or "", "--- the output is", *lines])


def read_blocks(text):
    blocks = [Block(match[1].replace("\\\n", "").splitlines(), match[2]) for match in BLOCK.finditer(text)]
    if not blocks or text.count("```") != sum(2 if block.shown is None else 4 for block in blocks):
        raise ValueError("the text needs unindented `sh` blocks, and no others but their output")
    return blocks


def make_checkout(directory):
    """Fills the directory with the files that the commands use in a built checkout."""
    definitions, dispatch = (ROOT / "dev").read_text().split(DEV_DISPATCH)
    (directory / "dev").write_text(definitions + DEV_STUBS + DEV_DISPATCH + dispatch)
    (directory / "dev").chmod(0o755)
    shutil.copytree(ROOT / "config", directory / "config")
    (directory / "build/release").mkdir(parents=True)
    overrides = " ".join(f"--override={key}={value}" for key, value in LONG_TIMEOUTS.items())
    (directory / "build/release/moldau").write_text(
        f'#!/bin/bash\n[[ "$1 $2" != "sandbox --"* ]] || set -- sandbox {overrides} "${{@:2}}"\n'
        f'exec {pathlib.Path(moldau_broker.binary()).resolve()} "$@"\n'
    )
    (directory / "build/release/moldau").chmod(0o755)


def kill_group(server):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(server.process.pid, signal.SIGKILL)
    server.kill()


class Terminals:
    """A reader's shell and servers. `cleanup` ends them with their children."""

    def __init__(self, cleanup, is_installed):
        self._is_installed = is_installed
        self._cleanup = cleanup
        self._directory = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="moldau-manual-")))
        make_checkout(self._directory)
        self._shell = self._start("the shell", "-o", "pipefail")
        self.servers = []

    def _start(self, name, *arguments):
        unset = [f"--unset={variable}" for variable in os.environ if variable.startswith("MOLDAU")]
        command = ["setsid", "env", f"--chdir={self._directory}", *unset, "bash", *arguments]
        environment = {"XDG_DATA_HOME": str(self._directory / "data"), "TMPDIR": str(self._directory)}
        if self._is_installed:
            environment["PATH"] = f"{self._directory}/build/release:{os.environ['PATH']}"
        server = processes.Server(name, command, self._directory / "log", environment, has_input=True)
        self._cleanup.callback(kill_group, server)
        return server

    def _run_command(self, command):
        if SERVER.match(command):
            server = self._start(command, "-c", f"exec {command}")
            self.servers.append(server)
            server.wait_for_line(READY_LINES)
            return True, server.lines()
        before = len(self._shell.lines())
        status = self._shell.ask(f"{{ {command}\n}} </dev/null; printf '\\n{STATUS}%s\\n' $?", STATUS)
        return status == f"{STATUS}0", "\n".join(self._shell.lines()[before:-1]).splitlines()

    def run(self, block):
        """Raises an error unless the block's commands succeed with the shown output."""
        output = []

        def attempt():
            output.clear()
            for command in block.commands:
                has_succeeded, lines = self._run_command(command)
                output.extend(lines)
                if not has_succeeded:
                    output.append(f"--- failed: {command}")
                    return False
            return block.matches(output)

        if all(INSPECTION.match(command) for command in block.commands):
            processes.wait_until(attempt, lambda: block.describe(output), poll_s=0.5)
        elif not attempt():
            raise AssertionError(block.describe(output))


class CommandsTest(unittest.TestCase):
    def follow(self, text, is_installed=False):
        try:
            hosts.Hosts(0)
        except hosts.NotPermitted as reason:
            self.skipTest(str(reason))
        with contextlib.ExitStack() as cleanup:
            terminals = Terminals(cleanup, is_installed)
            for block in read_blocks(text):
                terminals.run(block)
            for server in reversed(terminals.servers):
                self.assertEqual(server.stop(), 0, server.tail())

    def test_readme(self):
        self.follow((ROOT / "README.md").read_text(), is_installed=True)

    def test_tutorial(self):
        self.follow((ROOT / "docs/start/tutorial.md").read_text(), is_installed=True)

    def test_each_try_it(self):
        pages = sorted(ROOT.glob("docs/**/*.md"))
        sections = [(page.name, text) for page in pages for text in TRY_IT.findall(page.read_text())]
        self.assertIn("tiering.md", dict(sections))
        for name, text in sections:
            with self.subTest(name):
                self.follow(text)

    def test_failed_command_is_reported(self):
        with self.assertRaisesRegex(AssertionError, "failed: false"):
            self.follow("```sh\nfalse | cat\ntrue\n```\n")

    def test_other_output_is_reported(self):
        for shown in ("1\n2", "1…3", "…\n4"):
            with self.assertRaisesRegex(AssertionError, "the output is\n1\n2\n3"):
                self.follow(f"```sh\nseq 3\n```\n\n```text\n{shown}\n```\n")


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Runs the cleanup, which ends the servers.
    unittest.main()
