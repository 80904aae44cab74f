"""Runs `moldau sandbox` in tests, each with a TMPDIR of its own, so that it sees no other test's sandboxes."""

import json
import os
import pathlib
import re
import subprocess
import tempfile
import unittest

import moldau_broker
import processes


def is_alive(process_id):
    """A zombie has ended; a container's first process may never collect it."""
    try:
        return pathlib.Path(f"/proc/{process_id}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except (FileNotFoundError, ProcessLookupError):
        return False


def environment_in(home):
    """Returns variables with `home` as TMPDIR, and with the binary under test in PATH as `moldau`."""
    (home / "bin").mkdir()
    (home / "bin/moldau").symlink_to(pathlib.Path(moldau_broker.binary()).resolve())
    return {**os.environ, "TMPDIR": str(home), "PATH": f"{home}/bin:{os.environ['PATH']}"}


def write_page_examples(directory):
    """Writes the examples of "Test your application", whose first lines name their files, and `other.sh`."""
    page = (moldau_broker.ROOT / "docs/start/testing.md").read_text()
    examples = re.findall(r"(?ms)^```(?:python|js)\n((?:#|//) (\S+)\n.*?)^```", page)
    assert [name for _, name in examples] == ["test_orders.py", "orders.test.mjs"]
    for text, name in examples:
        (directory / name).write_text(text)
    script, output = re.search(r"(?ms)^```sh\n(.*?)^```\n\n```text\n(.*?)^```", page).groups()
    (directory / "other.sh").write_text(script)
    return output


class SandboxCase(unittest.TestCase):
    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.environment = environment_in(self.home)
        self.spawned = []

    def moldau(self, *words, check=True, input=""):
        command = ["moldau", *map(str, words)]
        done = subprocess.run(
            command, input=input, env=self.environment, capture_output=True, text=True, timeout=processes.DEADLINE_S
        )
        if check:
            self.assertEqual(done.returncode, 0, f"{command}\n{done.stdout}{done.stderr}")
        return done

    def query(self, *words):
        return json.loads(self.moldau(*words, "-o", "json").stdout)

    def run_script(self, script, *flags):
        return self.moldau("sandbox", *flags, "--", "sh", "-ec", script)

    def spawn(self, *words):
        process = subprocess.Popen(
            ["moldau", *map(str, words)], env=self.environment, stdout=subprocess.PIPE, text=True
        )
        self.enterContext(process)
        self.addCleanup(process.terminate)
        self.spawned.append(process)
        return process

    def start(self, *flags):
        """Returns the addresses of a sandbox that runs until the test ends."""
        return json.loads(self.spawn("sandbox", "--json", *flags).stdout.readline())

    def directories(self):
        return sorted(self.home.glob("moldau-sandbox-*"))
