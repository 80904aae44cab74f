#!/usr/bin/env python3
"""Three nodes without settings replicate, and nothing takes replicas away unless it is asked to."""

import subprocess
import unittest

import rig

# isort: split
import console_api
import processes
import repairs
from cluster import BareCluster
from mirrors import Site

RECORDS = [str(number) for number in range(100)]


class DefaultReplicationTest(unittest.TestCase):
    def start(self, idle=(), **options):
        self.cluster = BareCluster(**options)
        self.cluster.idle = [self.cluster.node(each) for each in idle]
        self.enterContext(self.cluster)
        self.site = Site(self.cluster.bootstrap)

    def produce(self, topic):
        """librdkafka's producer with its defaults, which creates the topic."""
        command = ["kcat", "-b", self.cluster.bootstrap, "-P", "-t", topic]
        subprocess.run(command, input="\n".join(RECORDS), text=True, check=True, timeout=processes.DEADLINE_S)

    def replicas_of(self, topic):
        return sorted(self.site.json("topic", "describe", topic)[0]["partitions"][0]["replicas"])

    def setting(self, *words):
        return self.site.json("config", "describe", *words)[0]["value"]

    def wait_for_health(self):
        self.site.run("cluster", "health", "--wait")

    def test_created_topic_outlives_its_leaders_disk(self):
        self.start()
        self.produce("t")
        self.assertEqual(self.replicas_of("t"), [1, 2, 3])
        self.assertEqual(self.setting("--topic", "t", "min.insync.replicas"), "2")
        self.assertEqual(self.setting("--broker", 1, "default.replication.factor"), "3")
        self.cluster.wait_until_in_sync("t")
        leader = self.cluster.wait_for_leader("t")
        leader.stop()
        self.produce("while-one-is-down")
        self.assertEqual(self.replicas_of("while-one-is-down"), [1, 2, 3])
        self.cluster.replace_disk(leader)
        leader.start()
        self.wait_for_health()
        self.assertEqual(self.site.read("t"), RECORDS)

    def test_segment_that_vanishes_before_a_checkpoint_costs_no_record(self):
        self.start(overrides={"replica.high.watermark.checkpoint.interval.ms": 3_600_000})
        for topic, choose in (("first", min), ("last", max)):
            with self.subTest(topic):
                self.site.run("topic", "create", topic, "--config", repairs.SMALL_SEGMENTS)
                self.cluster.wait_until_in_sync(topic)
                self.site.write(topic, repairs.VALUES, "--batch-size", 500)
                leader = self.cluster.wait_for_leader(topic)
                leader.kill()
                lost = choose(repairs.segments(leader.data / f"{topic}-0"))
                for path in lost.parent.glob(f"{lost.stem}.*"):
                    path.unlink()
                leader.start()
                self.cluster.wait_until_in_sync(topic)
                self.site.run("partition", "elect", topic)
                processes.wait_until(lambda t=topic, node=leader: self.cluster.wait_for_leader(t) is node, "its return")
                self.assertEqual(self.site.read(topic), repairs.VALUES)

    def test_node_that_has_never_started_gets_its_replicas(self):
        self.start(idle=[3], has_initial_controllers=True)
        self.produce("t")
        self.assertEqual(self.replicas_of("t"), [1, 2, 3])
        self.assertEqual(self.setting("--topic", "t", "min.insync.replicas"), "2")
        self.assertEqual(self.site.run("consume", "t", "--group", "g", "--from-beginning", "-e").split(), RECORDS)
        self.cluster.node(3).start()
        self.cluster.wait_until_complete()
        self.wait_for_health()
        self.site.run("partition", "move", "t", "--replicas", "3,1,2", "--execute")
        self.assertEqual(self.site.read("t"), RECORDS)

    def test_settings_of_an_operator_hold(self):
        self.start(overrides={"default.replication.factor": 1})
        self.produce("t")
        self.assertEqual(len(self.replicas_of("t")), 1)
        self.assertEqual([each["kind"] for each in self.site.notices()], ["topic-unreplicated"])

    def test_health_names_a_single_replica_and_its_remedy_stops_no_producer(self):
        self.start()
        self.site.run("topic", "create", "lonely", "--replication-factor", 1)
        self.site.write("lonely", ["x" * 100_000] * 50)
        health = self.site.attempt("cluster", "health")
        self.assertEqual(health.returncode, 1)
        self.assertIn("one lost disk destroys records: lonely.", health.stdout)
        adding = ("topic", "alter", "lonely", "--replication-factor", 3, "--execute")
        self.site.run(*adding, "--throttle", "1KiB", "--no-wait")
        self.produce("lonely")
        self.assertTrue(self.site.json("partition", "moves")["partitions"], "the records came during the move")
        self.site.run(*adding, "--throttle", "1GiB")
        self.wait_for_health()

    def test_fewer_replicas_must_be_asked_for(self):
        self.start(overrides={"moldau.console.listener": console_api.ANY_PORT})
        console = console_api.Console(console_api.url_of(self.cluster.node(1).server))
        self.site.run("topic", "create", "t", "--replication-factor", 3)
        self.cluster.wait_until_in_sync("t")
        for brokers in ([1], [1, 2]):
            moves = [{"topic": "t", "partition": 0, "to": brokers}]
            with self.assertRaisesRegex(console_api.RejectedError, "has 3 replicas"):
                console.post("moves/plan", goal="given", moves=moves)
            with self.assertRaisesRegex(console_api.RejectedError, "has 3 replicas"):
                console.post("moves/start", moves=moves)
        move = ("partition", "move", "t", "--execute", "--replicas")
        self.assertIn("--fewer-replicas", self.site.rejects(*move, "1,2"))
        rejection = self.site.rejects(*move, 1, "--fewer-replicas")
        self.assertIn("min.insync.replicas is 2", rejection)
        self.assertNotIn("lower --replication-factor", rejection)
        self.assertEqual(self.replicas_of("t"), [1, 2, 3])
        self.site.run(*move, "1,2", "--fewer-replicas")
        self.site.run("topic", "alter", "t", "--add", "min.insync.replicas=1")
        console.post("moves/start", moves=[{"topic": "t", "partition": 0, "to": [1]}], fewer_replicas=True)
        processes.wait_until(lambda: self.replicas_of("t") == [1], "the end of the move")


if __name__ == "__main__":
    rig.main()
