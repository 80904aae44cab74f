#!/usr/bin/env python3
"""An application's test passes through kill, pause and stop of the leader, the coordinator and the controller."""

import pathlib
import tempfile
import unittest

import interop

# isort: split
import sandbox_packages


class Failovers(unittest.TestCase):
    def test_application_passes_through_each(self):
        if interop.target != "moldau":
            self.skipTest("the sandbox is Moldau's own")
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        sandbox_packages.make(directory)
        done = sandbox_packages.run_pytest(directory, sandbox_packages.CASES / "failover_cases.py")
        self.assertIn(" 9 passed", done.stdout, done.stdout)


if __name__ == "__main__":
    interop.main()
