#!/usr/bin/env python3
"""The entry point starts brokers from the variables of other images, and their health checks and set-up lines work."""

import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import aliases
import moldau_broker
import processes


class ContainerTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.port, self.controller_port = processes.free_ports(2)
        self.environment = {
            "PATH": aliases.install(self.root),
            "MOLDAU_CONFIG": str(self.root / "server.properties"),
            "BROKER": f"127.0.0.1:{self.port}",
        }

    def variables(self, prefix):
        settings = {
            "NODE_ID": "1",
            "PROCESS_ROLES": "broker,controller",
            "LISTENERS": f"PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{self.controller_port}",
            "CONTROLLER_QUORUM_VOTERS": f"1@127.0.0.1:{self.controller_port}",
            "GROUP_INITIAL_REBALANCE_DELAY_MS": "0",
            "LOG_DIRS": str(self.root / "data"),
            "MOLDAU_HTTP_LISTENER": "",
        }
        return {prefix + name: value for name, value in settings.items()}

    def start(self, variables):
        noise = {"KAFKA_HEAP_OPTS": "-Xmx1g", "KAFKA_PORT": "tcp://10.0.0.1:9092"}
        environment = self.environment | variables | noise
        command = [self.root / "etc/kafka/docker/run"]
        server = processes.Server("container", command, self.root / "log", environment)
        self.addCleanup(server.kill)
        return server

    def shell(self, line, status=0):
        done = subprocess.run(
            ["sh", "-c", line],
            env=os.environ | self.environment,
            capture_output=True,
            text=True,
            timeout=processes.DEADLINE_S,
        )
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stderr if status else done.stdout

    def tool(self, name, arguments, status=0):
        return self.shell(f"kafka-{name} --bootstrap-server $BROKER {arguments}", status)

    def test_node_keeps_its_data_and_rejects_another_cluster_id(self):
        variables = self.variables("KAFKA_") | {"CLUSTER_ID": "MkU3OEVBNTcwNTJENDM2Qk"}
        self.tool("broker-api-versions", "", status=1)
        server = self.start(variables)
        self.assertEqual(self.tool("topics.sh", "--create --if-not-exists --topic a"), "Created topic a.\n")
        self.assertEqual(server.stop(), 0)
        server = self.start(variables)
        self.assertEqual(self.tool("topics", "--create --if-not-exists --topic a"), "")
        shown = self.shell("kafka-cluster.sh cluster-id --bootstrap-server PLAINTEXT://$BROKER")
        self.assertEqual(shown, "Cluster ID: MkU3OEVBNTcwNTJENDM2Qk\n")
        self.assertNotIn("KAFKA_", server.tail())
        server.stop()
        server = self.start(variables | {"CLUSTER_ID": "5L6g3nShT-eMCtK--X86sw"})
        self.assertNotEqual(server.process.wait(processes.DEADLINE_S), 0)
        self.assertIn("Invalid cluster.id", server.tail())

    def test_tools_do_the_usual_work(self):
        self.start(self.variables("KAFKA_CFG_"))
        keyed = "--property parse.key=true --property key.separator=:"
        self.shell(f"printf 'k:1\\nk:2\\n' | kafka-console-producer --broker-list $BROKER --topic new {keyed}")
        self.assertEqual(self.tool("topics", "--list"), "new\n")
        self.assertRegex(self.tool("broker-api-versions.sh", ""), r"\(id: 1 rack: null.*\n\tProduce\(0\): ")
        reading = "--topic new --from-beginning --property print.key=true"
        self.assertEqual(self.tool("console-consumer", f"{reading} --group g --max-messages 1"), "k\t1\n")
        self.assertRegex(self.tool("consumer-groups", "--describe --group g"), r"\ng +new +0 +1 +2 +1 +-")
        self.assertEqual(self.tool("console-consumer", "--topic new --timeout-ms 100"), "")
        (self.root / "settings").write_bytes(b"\xef\xbb\xbfretention.ms = 5000\r\n\r\n")
        self.tool("configs", f"--alter --entity-type topics --entity-name new --add-config-file {self.root}/settings")
        self.assertIn("  retention.ms=5000 sensitive=false", self.tool("configs", "--describe --topic new"))
        self.assertEqual(len(self.shell("kafka-storage.sh random-uuid").strip()), 22)
        self.assertIn("--delete-config is not supported", self.tool("topics", "--alter --delete-config a", status=1))
        self.assertIn("missing", self.tool("topics", "--describe --topic missing", status=1))

        words = ("perf", "-n", "1000", "-o", "json", "-b", self.environment["BROKER"])
        self.assertEqual(json.loads(moldau_broker.run(*words).stdout)["consume"]["records"], 1000)
        self.assertEqual(self.tool("topics", "--list --exclude-internal"), "new\n")


if __name__ == "__main__":
    unittest.main()
