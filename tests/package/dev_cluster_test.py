#!/usr/bin/env python3
"""The script of `./dev cluster` serves console and registry at the addresses that it prints. Needs root."""

import pathlib
import re
import socket
import ssl
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import console_api
import hosts
import moldau_broker
import processes
import schema_registry

SCHEMA = schema_registry.avro_record("Order", "id")


class DevClusterTest(unittest.TestCase):
    def setUp(self):
        try:
            hosts.Hosts(0)  # The ports are fixed.
        except hosts.NotPermitted as reason:
            self.skipTest(str(reason))
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def start(self, *flags):
        command = [moldau_broker.ROOT / "config/cluster/run", *flags, "3", self.root]
        script = processes.Server("the cluster", command, self.root / "log", {"MOLDAU": moldau_broker.binary()})
        self.addCleanup(script.stop)
        script.wait_for_line("Data, logs")
        return script.tail()

    def test_nodes_serve_both_and_skip_a_taken_port(self):
        with socket.create_server(("127.0.0.1", 8080)):
            printed = self.start()
        self.assertIn("node 1 has no console, because port 8080 is taken", printed)
        self.assertIn("console at http://127.0.0.1:8280, registry at http://127.0.0.1:8281", printed)
        number = schema_registry.Registry(8081).register("orders-value", SCHEMA)
        self.assertEqual(schema_registry.Registry(8281).schema(number), SCHEMA)
        self.assertEqual(len(console_api.Console("http://127.0.0.1:8180").get("cluster")["brokers"]), 3)

    def test_second_start_leaves_the_running_cluster_alone(self):
        self.start()
        before = {path: path.read_text() for path in self.root.glob("node?.p*")}
        command = [moldau_broker.ROOT / "config/cluster/run", "3", self.root]
        second = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual(second.returncode, 1)
        self.assertIn("port 9092, which is taken", second.stderr)
        self.assertEqual({path: path.read_text() for path in before}, before)

    def test_secure_nodes_serve_both_after_a_login(self):
        self.assertIn("console at https://127.0.0.1:8080, registry at https://127.0.0.1:8081", self.start("--secure"))
        authority = self.root / "secure/ca.pem"
        password = re.search(r'password="(\w+)"', (self.root / "secure/admin.properties").read_text())[1]
        tls = ssl.create_default_context(cafile=authority)
        with self.assertRaisesRegex(schema_registry.Rejected, "^401"):
            schema_registry.Registry(8081, tls=tls).get("/subjects")
        registry = schema_registry.Registry(8081, tls=tls, login=("admin", password))
        self.assertEqual(registry.schema(registry.register("orders-value", SCHEMA)), SCHEMA)
        console = console_api.Console("https://127.0.0.1:8080", authority)
        with self.assertRaisesRegex(console_api.RejectedError, "^401"):
            console.get("cluster")
        console.post("login", user="admin", password=password)
        self.assertEqual(len(console.get("cluster")["brokers"]), 3)


if __name__ == "__main__":
    unittest.main()
