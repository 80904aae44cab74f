#!/usr/bin/env python3
"""A listener on port 0 gets a free port, and advertises it."""

import pathlib
import re
import socket
import tempfile
import unittest

from integration import processes

# isort: split
import moldau_broker
from mirrors import Site


class PortZeroTest(unittest.TestCase):
    def test_clients_are_sent_to_the_port_that_was_bound(self):
        listeners = {"listeners": "PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0"}
        with tempfile.TemporaryDirectory() as directory:
            overrides = listeners | {"log.dirs": directory}
            overrides |= {f"moldau.{each}.listener": "" for each in ("http", "registry", "console")}
            command = [
                moldau_broker.binary(),
                "broker",
                *(f"--override={key}={value}" for key, value in overrides.items()),
            ]
            server = processes.Server("moldau", command, pathlib.Path(directory + ".log"))
            self.addCleanup(pathlib.Path(directory + ".log").unlink)
            try:
                port = int(re.search(r"127.0.0.1:(\d+)", server.wait_for_line(moldau_broker.START_LINE))[1])
                socket.create_connection(("127.0.0.1", port)).close()
                site = Site(f"127.0.0.1:{port}")
                site.run("topic", "create", "t")
                site.write("t", ["value"])
                self.assertEqual(site.read("t"), ["value"])
            finally:
                server.kill()


if __name__ == "__main__":
    unittest.main()
