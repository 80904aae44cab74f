#!/usr/bin/env python3
"""packaging/toolchain installs only tools that are too old, and reports a failure. Scripts stand in for the tools."""

import os
import pathlib
import subprocess
import tempfile
import unittest

TOOLCHAIN = pathlib.Path(__file__).resolve().parents[2] / "packaging/toolchain"
# Like the real one, it prints nothing with --quiet.
OFFLINE_MICROMAMBA = 'case "$*" in *--quiet*) ;; *) echo "Could not resolve host" >&2 ;; esac; exit 1'


class ToolchainTest(unittest.TestCase):
    def require(self, tool, version):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, script in ((tool, f"echo {version}"), ("micromamba", OFFLINE_MICROMAMBA)):
            (folder / name).write_text(f"#!/bin/sh\n{script}\n")
            (folder / name).chmod(0o755)
        variables = {"PATH": f"{folder}:{os.environ['PATH']}"}
        return subprocess.run([TOOLCHAIN, folder / "toolchain", tool], env=variables, capture_output=True, text=True)

    def test_failed_download_ends_with_its_reason(self):
        done = self.require("g++", "12.2.0")
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr, "Could not resolve host\nmicromamba could not install GCC 16")

    def test_go_is_installed_only_if_it_is_too_old(self):
        self.assertEqual(self.require("go", "go version go1.27.1 linux/amd64").returncode, 0)
        self.assertIn("installing Go 1.27", self.require("go", "go version go1.19.8 linux/amd64").stderr)


if __name__ == "__main__":
    unittest.main()
