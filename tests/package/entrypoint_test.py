#!/usr/bin/env python3
"""The container's entry point chooses between the broker and other commands; a script stands in for the binary."""

import os
import pathlib
import subprocess
import tempfile
import unittest

ENTRYPOINT = pathlib.Path(__file__).resolve().parents[2] / "docker" / "entrypoint"


class Entrypoint(unittest.TestCase):
    def run_with(self, *arguments):
        """The arguments that moldau gets."""
        with tempfile.TemporaryDirectory() as folder:
            binary = pathlib.Path(folder, "moldau")
            binary.write_text('#!/bin/sh\nprintf "%s\\n" "$@"\n')
            binary.chmod(0o755)
            done = subprocess.run([ENTRYPOINT, *arguments], env={"PATH": f"{folder}:{os.environ['PATH']}"}, text=True,
                                  capture_output=True, check=True)
        return done.stdout.splitlines()

    def test_without_arguments_the_broker_runs_with_the_image_settings(self):
        words = self.run_with()
        self.assertEqual(words[0], "broker")
        self.assertIn("log.dirs=/var/lib/moldau/data", words)

    def test_options_follow_the_image_settings_of_the_broker(self):
        words = self.run_with("--override", "advertised.listeners=PLAINTEXT://myhost:9092")
        self.assertEqual(words[0], "broker")
        self.assertEqual(words[-2:], ["--override", "advertised.listeners=PLAINTEXT://myhost:9092"])

    def test_anything_else_is_a_command(self):
        self.assertEqual(self.run_with("topic", "list"), ["topic", "list"])
        with_file = ["broker", "--config", "/its/server.properties"]
        self.assertEqual(self.run_with(*with_file), with_file)
        self.assertEqual(self.run_with("moldau", "topic", "list"), ["topic", "list"])

    def test_command_that_is_also_a_word_of_the_shell_goes_to_moldau(self):
        self.assertEqual(self.run_with("export"), ["export"])


if __name__ == "__main__":
    unittest.main()
