#!/usr/bin/env python3
"""Clusters without settings, with Java's clients: lost disks, and upgrades from the last release and Apache Kafka."""

import subprocess
import unittest

import rig

# isort: split
import apache_kafka
import last_release
import processes
import verifiable
from cluster import BareCluster, KafkaProgram, MoldauProgram
from mirrors import Site

RECORD_COUNT = 100_000


def run_tool(main_class, *arguments, stdin=None):
    command = apache_kafka.java_command(main_class, *arguments)
    return subprocess.run(command, input=stdin, capture_output=True, text=True, check=True, timeout=300).stdout


class LostDisksTest(unittest.TestCase):
    def test_group_reads_each_record_once_while_each_disk_is_lost(self):
        cluster = self.enterContext(BareCluster())
        topic = ("--bootstrap-server", cluster.bootstrap, "--topic", "t")
        records = [str(number) for number in range(RECORD_COUNT)]
        run_tool(apache_kafka.CONSOLE_PRODUCER, *topic, stdin="\n".join(records) + "\n")
        read = []

        def read_a_quarter():
            reading = ("--group", "readers", "--from-beginning", "--max-messages", RECORD_COUNT // 4)
            read.extend(run_tool(apache_kafka.CONSOLE_CONSUMER, *topic, *reading).split())

        read_a_quarter()
        for node in cluster.nodes:
            Site(cluster.bootstrap).run("cluster", "health", "--wait")
            node.kill()
            cluster.replace_disk(node)
            node.start()
            cluster.wait_until_complete()
            read_a_quarter()
        self.assertEqual(read, records)
        self.assertEqual(Site(cluster.bootstrap).read("t"), records)


class UpgradeTest(unittest.TestCase):
    def roll(self, cluster, producers, program):
        """The topics with several replicas take records while a node is down."""
        for node in cluster.nodes:
            node.stop()
            for replicas, producer in producers.items():
                if replicas > 1:
                    producer.wait_for_more(1)
            node.program = program
            node.write_properties(cluster.settings() | program.settings)
            node.start()
            cluster.wait_until_complete()
            cluster.wait_until_in_sync()
            producers[1].wait_for_more(1)

    def upgrade_from(self, before):
        cluster = self.enterContext(BareCluster(program=before))
        site = Site(cluster.bootstrap)
        producers = {}
        for replicas in (1, 2, 3):
            site.run("topic", "create", f"t{replicas}", "--partitions", 3, "--replication-factor", replicas)
            producers[replicas] = verifiable.Producer(cluster, f"t{replicas}")
        self.roll(cluster, producers, MoldauProgram())

        def minimum(topic):
            return site.json("config", "describe", "--topic", topic, "min.insync.replicas")[0]["value"]

        processes.wait_until(lambda: minimum("t3") == "2", "the higher minimum")
        self.assertEqual(minimum("t2"), "1")
        self.assertIn("destroys records: t1.", site.attempt("cluster", "health").stdout)
        site.run("topic", "create", "created")
        self.assertEqual(len(site.json("topic", "describe", "created")[0]["partitions"][0]["replicas"]), 3)
        self.roll(cluster, producers, before)
        for replicas, producer in producers.items():
            producer.stop()
            self.assertEqual(producer.errors, [])
            self.assertEqual(sorted(map(int, site.read(f"t{replicas}"))), sorted(producer.acknowledged))

    def test_cluster_of_the_last_release_takes_writes_on_the_way_up_and_back(self):
        self.upgrade_from(MoldauProgram(last_release.binary()))

    def test_cluster_of_apache_kafka_takes_writes_on_the_way_over_and_back(self):
        self.upgrade_from(KafkaProgram())


if __name__ == "__main__":
    rig.main()
