#!/usr/bin/env python3
"""Many sandboxes start at once on a busy machine, and none leaves anything behind, whenever it is killed."""

import concurrent.futures
import os
import pathlib
import random
import signal
import subprocess
import sys
import time
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import processes
from sandboxes import SandboxCase

SANDBOXES = int(os.environ.get("MOLDAU_SANDBOXES", 1000))
AT_ONCE, KILLS = 20, 200
SEED = int(os.environ.get("MOLDAU_SEED", time.time()))
WORK = """
    echo tea | moldau produce orders --transactional
    moldau consume orders --group billing --from-beginning --read-committed --max-messages 1"""


class ManySandboxes(SandboxCase):
    def survivors(self):
        """Returns the processes that have this test's TMPDIR. A zombie has no variables."""
        found = {}
        for path in pathlib.Path("/proc").glob("[0-9]*"):
            try:
                if f"TMPDIR={self.home}\0".encode() in (path / "environ").read_bytes():
                    found[path.name] = (path / "cmdline").read_bytes()
            except OSError:
                continue
        return found

    def test_each_serves_a_transaction_and_a_group(self):
        busy = self.enterContext(subprocess.Popen(["timeout", "3600", "sh", "-c", "while :; do :; done"]))
        self.addCleanup(busy.terminate)

        def run(number):
            return self.run_script(WORK, "--topic", "orders", "--nodes", 3 if number % 10 == 0 else 1).stdout

        with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as threads:
            self.assertEqual(list(threads.map(run, range(SANDBOXES))), ["tea\n"] * SANDBOXES)
        self.assertEqual((self.survivors(), self.directories()), ({}, []))

    def kill_at_random(self, seed):
        draw = random.Random(seed)
        flags = ["--nodes", draw.choice("113"), *draw.choice([[], [], ["--secure"]])]
        kills_runner = draw.random() < 0.5
        if kills_runner:
            # As the wrappers do, the runner reads the addresses from a pipe.
            script = "import subprocess, sys; subprocess.run(sys.argv[1:], stdout=subprocess.PIPE)"
            command = [sys.executable, "-S", "-c", script, "moldau", "sandbox", "--json", *flags]
        else:
            command = ["moldau", "sandbox", *flags, *draw.choice([[], ["--", "sleep", "600"]])]
        silent = subprocess.DEVNULL
        with subprocess.Popen(command, env=self.environment, stdout=silent, stderr=silent) as victim:
            # Most moments fall into the start, which takes some tenths of a second.
            time.sleep(2 * draw.random() ** 3)
            victim.kill()
        self.assertEqual(victim.returncode, -signal.SIGKILL)

    def test_nothing_stays_after_a_kill_at_any_moment(self):
        print(f"seed {SEED}")
        with concurrent.futures.ThreadPoolExecutor(4) as threads:
            list(threads.map(self.kill_at_random, range(SEED, SEED + KILLS)))
        processes.wait_until(lambda: not self.survivors(), lambda: f"the end of {self.survivors()}")
        self.run_script("true")
        self.assertEqual(self.directories(), [])


if __name__ == "__main__":
    unittest.main()
