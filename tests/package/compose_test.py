#!/usr/bin/env python3
"""Docker Compose runs docker/compose.yaml in podman. The nodes serve registry and console, and a kill loses nothing."""

import os
import pathlib
import subprocess
import sys
import time
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import apache_kafka
import client_packages
import console_api
import containers
import moldau_broker
import processes
import schema_registry

BOOTSTRAP = "localhost:9092,localhost:9094,localhost:9096"
PARTITIONS = 6
RECORDS_PER_PHASE = 3000


class ComposeTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        try:
            cls.program = containers.conda_programs("docker-compose") / "docker-compose"
            cls.client = client_packages.command("librdkafka")
        except apache_kafka.Unavailable as reason:
            raise unittest.SkipTest(str(reason)) from reason
        cls.engine = containers.engine_or_skip()
        cls.compose("up", "--detach", "--pull", "never")
        cls.wait_until_healthy("node1")

    @classmethod
    def compose(cls, *words):
        command = [cls.program, "--progress=quiet", "--file", moldau_broker.ROOT / "docker/compose.yaml", *words]
        environment = os.environ | cls.engine.serve()
        return subprocess.check_output(command, env=environment, text=True, timeout=processes.DEADLINE_S)

    @classmethod
    def wait_until_healthy(cls, service):
        cls.compose("exec", "-T", service, "moldau", "cluster", "health", "--wait", "80s")

    def start_client(self, *words, on_line):
        log = self.engine.folder / "client.log"
        client = processes.Server(words[0], [*self.client, *map(str, words)], log, on_line=on_line, keeps_lines=False)
        self.addCleanup(client.kill)
        return client

    def test_every_node_serves_registry_and_console(self):
        schema = schema_registry.avro_record("Order", "id")
        number = schema_registry.Registry(8081).register("orders-value", schema)
        for port in (8080, 8180, 8280):
            self.assertEqual(schema_registry.Registry(port + 1).schema(number), schema)
            self.assertEqual(len(console_api.Console(f"http://localhost:{port}").get("cluster")["brokers"]), 3)

    def test_kill_of_each_container_loses_no_acknowledged_record(self):
        moldau_broker.run("topic", "create", "orders", "--partitions", str(PARTITIONS), "-b", BOOTSTRAP)
        acknowledged, read = {}, {}

        def collect(prefix, records):
            def on_line(line):
                if line.startswith(prefix):
                    partition, offset, number = line.split()[1:4]
                    records[partition, offset] = number.removeprefix("key-")

            return on_line

        words = ("produce", BOOTSTRAP, "orders", PARTITIONS, "none", 0, 10**9, 5, int(time.time() * 1000))
        producer = self.start_client(*words, on_line=collect("produced ", acknowledged))

        def wait_for_progress():
            goal = len(acknowledged) + RECORDS_PER_PHASE
            processes.wait_until(lambda: len(acknowledged) >= goal, "acknowledged records", server=producer)

        for service in ("node1", "node2", "node3"):
            wait_for_progress()
            self.compose("kill", "--signal", "KILL", service)
            wait_for_progress()
            self.assertNotIn(service, self.compose("ps", "--services", "--status", "running"))
            self.compose("start", service)
            self.wait_until_healthy(service)
        producer.kill()

        consumer = self.start_client("member", BOOTSTRAP, "orders", "readers", "a", on_line=collect("record ", read))
        processes.wait_until(lambda: acknowledged.keys() <= read.keys(), "all acknowledged offsets", server=consumer)
        consumer.kill()
        self.assertEqual({place: read[place] for place in acknowledged}, acknowledged)
        self.assertEqual(len(set(read.values())), len(read), "a record is stored twice")
        print(f"{len(acknowledged)} acknowledged records are at their offsets", file=sys.stderr)


if __name__ == "__main__":
    unittest.main()
