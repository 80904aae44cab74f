#!/usr/bin/env python3
"""The image in real containers: alone, under other users, and as a secured cluster from Bitnami's variables."""

import datetime
import pathlib
import re
import statistics
import sys
import time
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import containers
import moldau_broker
import processes
import soak

STARTS = 10


class ImageTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.engine = containers.engine_or_skip()

    def setUp(self):
        self.addCleanup(self.engine.remove_containers)

    def run_once(self, *command):
        return self.engine.podman("run", "--rm", "--network=none", containers.IMAGE, *command).stdout

    def test_libraries_that_are_loaded_at_first_use_are_installed(self):
        paths = [*(moldau_broker.ROOT / "src").rglob("*.cpp"), *(moldau_broker.ROOT / "include").rglob("*.h")]
        sources = "".join(path.read_text() for path in paths)
        libraries = re.findall(r'"(lib\w+\.so\.\d+)"', sources)
        self.assertGreaterEqual(len(libraries), 2)
        installed = self.run_once("/sbin/ldconfig", "--print-cache").split()
        self.assertEqual([name for name in libraries if name not in installed], [])

    def test_data_outlives_the_container(self):
        flags = ("--publish=127.0.0.1:9092:9092", "--volume=data:/var/lib/moldau")
        first = self.engine.start(*flags)
        first.wait_for_log()
        self.engine.podman("run", "--rm", f"--network=container:{first.name}", containers.IMAGE, "topic", "create", "a")
        moldau_broker.run("produce", "a", stdin="hello\n")
        self.engine.podman("stop", first.name)
        self.assertEqual(first.wait_for_exit(), 0)
        self.engine.start(*flags).wait_for_log()
        self.assertEqual(moldau_broker.run("consume", "a", "--from-beginning", "--exit-at-end").stdout, "hello\n")

    def test_confluent_command_runs_as_another_user_with_a_read_only_root(self):
        flags = ("--user=1000", "--read-only", "--volume=kafka:/var/lib/kafka/data")
        variables = {"KAFKA_ZOOKEEPER_CONNECT": "zookeeper:2181", "KAFKA_NUM_PARTITIONS": "3"}
        node = self.engine.start(*flags, variables=variables, command=["/etc/confluent/docker/run"])
        self.assertIn("data in /var/lib/kafka/data;", node.wait_for_log())
        tool = ("kafka-topics", "--bootstrap-server", "localhost:9092", "--topic", "a")
        node.run(*tool, "--create")
        self.assertIn("PartitionCount: 3", node.run(*tool, "--describe").stdout)
        node.run("cub", "kafka-ready", "-b", "localhost:9092", "1", "60")
        self.assertIn("partitions: 3", node.run("moldau", "export").stdout)
        self.assertIn("--allow-principal", node.run("kafka-acls", "--help").stdout)

    def test_bitnami_variables_form_a_cluster_with_logins(self):
        self.engine.podman("network", "create", "bitnami")
        common = {
            "KAFKA_CFG_PROCESS_ROLES": "controller,broker",
            "KAFKA_CFG_CONTROLLER_QUORUM_VOTERS": "0@kafka-0:9093,1@kafka-1:9093,2@kafka-2:9093",
            "KAFKA_CFG_LISTENERS": "CLIENT://:9092,CONTROLLER://:9093,INTERNAL://:9094",
            "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP": ",".join(
                f"{name}:SASL_PLAINTEXT" for name in ("CLIENT", "CONTROLLER", "INTERNAL")
            ),
            "KAFKA_CFG_INTER_BROKER_LISTENER_NAME": "INTERNAL",
            "KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL": "SCRAM-SHA-512",
            "KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL": "PLAIN",
            "KAFKA_CLIENT_USERS": "alice",
            "KAFKA_CLIENT_PASSWORDS": "first",
            "KAFKA_INTER_BROKER_PASSWORD": "second",
            "KAFKA_CONTROLLER_PASSWORD": "third",
        }
        nodes = []
        for number in range(3):
            name = f"kafka-{number}"
            advertised = f"CLIENT://{name}:9092,INTERNAL://{name}:9094"
            own = {"KAFKA_CFG_NODE_ID": number, "KAFKA_CFG_ADVERTISED_LISTENERS": advertised}
            nodes.append(self.engine.start("--network=bitnami", f"--name={name}", variables=common | own))
        for node in nodes:
            node.wait_for_log()
        login = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n"
        login += "sasl.username=alice\nsasl.password=first\n"
        script = """cat > /tmp/alice; export MOLDAU_COMMAND_CONFIG=/tmp/alice
            moldau topic create a --replication-factor 3 --config min.insync.replicas=3 >&2
            echo hello | moldau produce a
            moldau consume a --from-beginning --exit-at-end"""
        self.assertEqual(nodes[0].run("sh", "-ec", script, stdin=login).stdout, "hello\n")
        self.assertIn("a login", nodes[1].run("moldau", "topic", "list", check=False).stderr)

    @unittest.skipUnless(soak.IS_SOAK, "a bound on time needs a quiet machine")
    def test_image_is_ready_within_a_second(self):
        for name, variables in (("no variables", {}), ("variables", {"KAFKA_NUM_PARTITIONS": "3"})):
            inside_s, whole_s = [], []
            for _ in range(STARTS):
                called_at = time.time()
                node = self.engine.start("--publish=127.0.0.1:9092:9092", variables=variables)
                processes.wait_until(lambda: processes.answers(9092), "a response", poll_s=processes.POLL_S)
                whole_s.append(time.time() - called_at)
                node.wait_for_log("Kafka Server started")
                line = re.search(r"(\S+) in Apache", self.engine.podman("logs", "--timestamps", node.name).stdout)
                started_at = datetime.datetime.fromisoformat(node.inspect("{{json .State.StartedAt}}").strip('"'))
                inside_s.append((datetime.datetime.fromisoformat(line[1]) - started_at).total_seconds())
                self.engine.remove_containers()
            for start, times in (("the container's start", inside_s), ("podman run", whole_s)):
                print(f"{name}, from {start}: median {statistics.median(times):.3f} s, at most {max(times):.3f} s")
            self.assertLess(max(inside_s), 1)


if __name__ == "__main__":
    unittest.main()
