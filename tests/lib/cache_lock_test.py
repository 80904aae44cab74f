"""Tests that start together with an empty cache install what they share only once."""

import concurrent.futures
import os
import pathlib
import tempfile
import unittest
from unittest import mock

import apache_kafka
import containers

CALLERS = 8
# Stands in for both mvn and micromamba.
INSTALLER = """#!/bin/sh
echo called >> "$0.calls"
while [ $# -gt 0 ]; do
  case $1 in
    -DoutputDirectory=*) mkdir -p "${1#*=}/installed" ;;
    --prefix) mkdir -p "$2/bin/installed" ;;
  esac
  shift
done
"""


class EmptyCache(unittest.TestCase):
    def assert_installed_once(self, module, program, get_folder):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (directory / program).write_text(INSTALLER)
        (directory / program).chmod(0o755)
        self.enterContext(mock.patch.dict(os.environ, PATH=f"{directory}:{os.environ['PATH']}"))
        self.enterContext(mock.patch.object(module, "CACHE", directory / "cache"))
        with concurrent.futures.ThreadPoolExecutor(CALLERS) as threads:
            found = list(threads.map(lambda _: os.listdir(get_folder()), range(CALLERS)))
        self.assertEqual(found, [["installed"]] * CALLERS)
        self.assertEqual((directory / f"{program}.calls").read_text(), "called\n")

    def test_jars_are_fetched_once(self):
        self.assert_installed_once(apache_kafka, "mvn", apache_kafka.jars)

    def test_conda_package_is_installed_once(self):
        self.assert_installed_once(containers, "micromamba", lambda: containers.conda_programs("rclone"))


if __name__ == "__main__":
    unittest.main()
