#!/usr/bin/env python3
"""Producers hardly notice a rollout or a growth of the chart, although name servers keep the former addresses of pods.

Each release begins with the image and chart of Moldau's last release, or of the binary that MOLDAU_BEFORE names.
"""

import pathlib
import re
import subprocess
import unittest

import releases
from charts import CONFIGURATIONS, export_commit
from releases import RELEASE

# isort: split
import apache_kafka
import client_packages
import containers
import last_release
import processes
import soak

PRODUCERS = pathlib.Path(__file__).resolve().parent / "producers"
TOPIC, PARTITIONS = "steady", 8
commands = {}


def install(images):
    classes = apache_kafka.class_path(PRODUCERS / "java")
    commands["java"] = apache_kafka.java_command("moldau.kubernetes.SteadyProducer", classes=classes)
    commands["librdkafka"] = [client_packages.python("librdkafka"), PRODUCERS / "steady_producer.py"]
    before = last_release.binary()
    commit = re.search(r"commit (\w+)", subprocess.check_output([before, "version"], text=True))[1]
    sources = export_commit(commit, images.parent / "before")
    containers.build_image(images / "before.tar", "localhost/moldau:before", sources, before)


def setUpModule():
    releases.start_kubernetes(install)
    releases.dns.cache_s = 30


class RolloutTest(releases.RunningRelease):
    def start_producers(self, settings):
        self.producers, self.checked_records = {}, {}
        for name, command in commands.items():
            own = {"bootstrap.servers": f"{RELEASE}.{self.namespace}.svc.cluster.local:9092"} | settings.get(name, {})
            words = [*command, TOPIC, *(f"{key}={value}" for key, value in own.items())]
            log = releases.api.folder / "logs" / f"{self.namespace}-{name}.log"
            self.producers[name] = processes.Server(name, words, log, has_input=True)
            self.addCleanup(self.producers[name].kill)
        self.longest_waits("start")

    def stored_by(self, name):
        """Returns the wait of each record by its number."""
        lines = (re.match(r"stored \w+-(\d+) (\S+)", line) for line in self.producers[name].lines())
        return {int(found[1]): float(found[2]) for found in lines if found}

    def longest_waits(self, step):
        """Covers the records that were sent since the last call, and two more for each partition."""
        longest = {}
        for name in self.producers:
            numbers = range(self.checked_records.get(name, 0), max(self.stored_by(name), default=0) + 2 * PARTITIONS)
            self.pods.wait_until(lambda: self.stored_by(name).keys() >= set(numbers), f"{name}'s records")  # noqa: B023
            longest[name] = round(max(map(self.stored_by(name).get, numbers)), 2)
            self.checked_records[name] = numbers.stop
        print(f"{self.namespace}, {step}: longest waits in seconds: {longest}", flush=True)
        return longest

    def assert_no_stall(self, step):
        with self.subTest(step):
            self.assertLessEqual(max(self.longest_waits(step).values()), soak.speed_limit_s(3))

    def leaders(self):
        """Returns the leader and the preferred leader of each partition."""
        described = self.execute("kafka-topics", "--describe", "--topic", TOPIC)
        return re.findall(r"Leader: (\S+)\s+Replicas: (\d+)", described)

    def finish_rollout(self):
        self.wait_for_rollout()
        self.assertEqual([stop for stop in self.pods.stops if stop[1]], [])
        self.assertLessEqual({f"{RELEASE}-{number}" for number in range(3)}, dict(self.pods.stops).keys())
        self.pods.stops.clear()

    def check_lifecycle(self, values, settings):
        flags = ("--values", values, "--set", r"config.moldau\.shards=1")
        former = releases.api.folder / "before/packaging/helm/moldau"
        self.helm("install", *flags, "--set", "image.tag=before", chart=former)
        self.wait_for_rollout()
        self.moldau("topic", "create", TOPIC, "--partitions", PARTITIONS)
        self.start_producers(settings)
        self.helm("upgrade", "--reuse-values")
        self.finish_rollout()
        self.longest_waits("upgrade")

        self.kubectl("rollout", "restart", "statefulset", f"--selector=app.kubernetes.io/instance={RELEASE}")
        self.finish_rollout()
        self.pods.wait_until(lambda: all(leader == first for leader, first in self.leaders()), "the preferred leaders")
        self.assert_no_stall("rollout")

        self.helm("upgrade", "--reuse-values", "--set", "nodes=4")
        self.wait_for_rollout()
        self.moldau("cluster", "balance", "--execute")
        self.assertIn(("3", "3"), self.leaders())
        self.assertEqual(self.pods.stops, [])
        self.assert_no_stall("growth")
        self.check_records()

    def check_records(self):
        for producer in self.producers.values():
            producer.write_line("stop")
            producer.process.wait(processes.DEADLINE_S)
            self.assertEqual(producer.stop(), 0)
            self.assertEqual([line for line in producer.lines() if line.startswith("failed")], [])
        stored = [f"{name}-{number}" for name in self.producers for number in self.stored_by(name)]
        self.assertCountEqual(self.moldau("consume", TOPIC, "--from-beginning", "--exit-at-end").split(), stored)

    def test_default_chart(self):
        self.begin("plain")
        self.check_lifecycle(CONFIGURATIONS["default"], {})

    def test_secured_chart(self):
        self.begin("secured")
        self.set_secret("logins", {"admin-password": "Adm1n"})
        common = {"security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN"}
        module = "org.apache.kafka.common.security.plain.PlainLoginModule"
        java = {
            "ssl.truststore.type": "PEM",
            "ssl.truststore.location": self.authority.certificate,
            "sasl.jaas.config": f'{module} required username="admin" password="Adm1n";',
        }
        librdkafka = {
            "ssl.ca.location": self.authority.certificate,
            "sasl.username": "admin",
            "sasl.password": "Adm1n",
        }
        self.check_lifecycle(CONFIGURATIONS["secured"], {"java": common | java, "librdkafka": common | librdkafka})


if __name__ == "__main__":
    unittest.main()
