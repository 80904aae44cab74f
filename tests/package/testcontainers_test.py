#!/usr/bin/env python3
"""The Kafka modules of Testcontainers start the image, and a client produces and consumes through it.

The programs are in the folder `testcontainers`. A language whose toolchain or packages are missing is skipped.
"""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import apache_kafka
import client_packages
import containers
import processes
import secured

PROGRAMS = pathlib.Path(__file__).resolve().parent / "testcontainers"
# Some modules choose their start script by the tag, which they take for a version of Confluent's image.
TAGS = ("7.3.0", "8.0.0")


def java_command():
    classes = apache_kafka.class_path(PROGRAMS / "java", PROGRAMS / "java/pom.xml")
    return apache_kafka.java_command("moldau.testcontainers.RoundTrip", classes=classes)


def node_command():
    os.environ["PATH"] = f"{containers.conda_programs('nodejs=22.22')}:{os.environ['PATH']}"
    return client_packages.command(PROGRAMS / "node")


INSTALLERS = {
    "java": java_command,
    "python": lambda: client_packages.command(PROGRAMS / "python"),
    "go": lambda: client_packages.command(PROGRAMS / "go"),
    "node": node_command,
}


class TestcontainersTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.commands = {}
        for language, install in INSTALLERS.items():
            try:
                cls.commands[language] = install()
            except apache_kafka.Unavailable as reason:
                cls.commands[language] = reason
        cls.engine = containers.engine_or_skip()
        for tag in TAGS:
            cls.engine.podman("tag", containers.IMAGE, f"moldau:{tag}")
        # Ryuk is another image. Python would otherwise take this machine for a container and look for its gateway.
        settings = {"TESTCONTAINERS_RYUK_DISABLED": "true", "TESTCONTAINERS_CONNECTION_MODE": "docker_host"}
        cls.environment = os.environ | cls.engine.serve() | settings | {"TESTCONTAINERS_HOST_OVERRIDE": "127.0.0.1"}

    def check(self, language, tag, variant, *arguments):
        command = self.commands[language]
        if isinstance(command, apache_kafka.Unavailable):
            self.skipTest(str(command))
        self.addCleanup(self.engine.remove_containers)
        value = str(uuid.uuid4())
        with self.subTest(tag=tag, variant=variant):
            words = [*command, f"moldau:{tag}", variant, value, *arguments]
            done = subprocess.run(
                words, env=self.environment, capture_output=True, text=True, timeout=processes.DEADLINE_S
            )
            self.assertEqual((done.returncode, done.stdout), (0, f"consumed {value}\n"), done.stderr[-5000:])

    def test_java(self):
        for variant in ("apache", "confluent", "old-zookeeper", "old-kraft"):
            self.check("java", "latest", variant)

    def test_java_with_three_brokers(self):
        log_dirs = "/opt/kafka/bin/kafka-log-dirs.sh --bootstrap-server localhost:9093 --describe"
        self.check("java", "latest", "apache-cluster", f"{log_dirs} | grep -o '\"broker\"'")
        segment = f"/var/lib/kafka/data/__cluster_metadata-0/{0:020}.log"
        self.check("java", "latest", "confluent-cluster", f"kafka-metadata-shell --snapshot {segment} ls /brokers")

    def test_python(self):
        self.check("python", "latest", "zookeeper")
        self.check("python", "8.0.0", "kraft")

    def test_go(self):
        self.check("go", "latest", "default")
        self.check("go", "latest", "cluster-id")

    def test_node(self):
        self.check("node", "8.0.0", "default")
        self.check("node", "7.3.0", "default")
        self.check("node", "7.3.0", "kraft")

    def test_node_with_sasl_over_tls(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        secured.Authority(folder).issue("node")
        files = ("-in", folder / "node.crt", "-inkey", folder / "node.key", "-out", folder / "node.p12")
        secured.openssl("pkcs12", "-export", *files, "-passout", "pass:changeit")
        self.check("node", "8.0.0", "sasl", str(folder))


if __name__ == "__main__":
    unittest.main()
