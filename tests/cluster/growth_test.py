#!/usr/bin/env python3
"""An operator grows a cluster from one node to three and five and back to three, with `moldau` alone and under load."""

import collections
import json
import signal

import rig

# isort: split
import moldau_broker
import processes
from cluster import BOTH_ROLES, Cluster

SINGLE_NODE = {
    "default.replication.factor": 1,
    "min.insync.replicas": 1,
    "offsets.topic.replication.factor": 1,
    **rig.SHORT_SESSIONS,
}


class GrowthTest(rig.FaultTest):
    def command(self, *words):
        return [*map(str, words), "--bootstrap", self.cluster.bootstrap]

    def moldau(self, *words, **options):
        return moldau_broker.run(*self.command(*words), **options)

    def ask(self, *words):
        return json.loads(self.moldau(*words, "-o", "json").stdout)

    def start(self, *node_ids):
        for node in map(self.cluster.node, node_ids):
            node.start()
            node.wait_for_log(moldau_broker.START_LINE)
            self.cluster.brokers.append(node)
        self.cluster.wait_until_complete()

    def replicas_of(self, topic):
        return [each["replicas"] for each in self.ask("topic", "describe", topic)[0]["partitions"]]

    def is_throttled(self):
        settings = self.ask("config", "describe", "--topic", "bulk") + self.ask("config", "describe", "--broker", 1)
        return any("throttled" in each["key"] for each in settings)

    def check_even(self, brokers):
        def counts():
            partitions = [each for topic in self.ask("topic", "describe") for each in topic["partitions"]]
            replicas = collections.Counter(node for each in partitions for node in each["replicas"])
            return replicas, collections.Counter(each["leader"] for each in partitions)

        def is_even():
            return all(set(each) == brokers and max(each.values()) - min(each.values()) <= 1 for each in counts())

        processes.wait_until(is_even, lambda: f"even replicas and leaders: {counts()}")
        self.assertEqual(self.ask("cluster", "balance")["partitions"], [])

    def grow_to_three(self):
        self.start(2, 3)
        for node in self.cluster.controllers[1:]:
            adding = ("cluster", "quorum", "add-controller", "--config", node.properties)
            processes.wait_until(lambda words=adding: self.moldau(*words, check=False).returncode == 0, "a new voter")
        self.assertIn("--replication-factor 3", self.moldau("cluster", "balance").stderr)
        self.moldau("cluster", "balance", "--replication-factor", 3)
        self.assertEqual(self.replicas_of("bulk")[0], [1], "without --execute nothing moves")
        self.moldau("cluster", "balance", "--replication-factor", 3, "--execute")
        self.check_even({1, 2, 3})
        setting = self.ask("config", "describe", "--topic", "__consumer_offsets", "min.insync.replicas")
        self.assertEqual(setting[0]["value"], "2")
        self.moldau("cluster", "health", "--wait")

    def interrupt_and_cancel(self):
        before = self.replicas_of("bulk")
        words = self.command("partition", "move", "bulk", "--from", 1, "--to", 4, "--throttle", "1KiB", "--execute")
        mover = processes.Server("move", [moldau_broker.binary(), *words], self.cluster.directory / "move.log")
        processes.wait_until(lambda: self.ask("partition", "moves")["partitions"], "running moves", server=mover)
        mover.process.send_signal(signal.SIGINT)
        self.assertNotEqual(mover.process.wait(processes.DEADLINE_S), 0)
        self.assertTrue(self.is_throttled())
        self.moldau("partition", "cancel", "--all")
        processes.wait_until(lambda: not self.is_throttled(), "the end of the throttle")
        # The first response may have copied some partitions before the throttle held the others back.
        unmoved = lambda: sum(set(a) == set(b) for a, b in zip(before, self.replicas_of("bulk"), strict=True))  # noqa: E731
        processes.wait_until(unmoved, "the original replicas")

    def grow_to_five(self):
        self.start(4, 5)
        self.interrupt_and_cancel()
        self.moldau("cluster", "balance", "--throttle", "1KiB", "--no-wait", "--execute")
        continued = self.moldau("cluster", "balance", "--throttle", "1GiB", "--execute")
        self.assertIn("Removed the throttle", continued.stdout)
        processes.wait_until(lambda: not self.is_throttled(), "the end of the throttle")
        self.check_even({1, 2, 3, 4, 5})

    def shrink_to_three(self):
        refused = self.moldau("cluster", "decommission", 3, 4, 5, "--execute", check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("needs 3 brokers", refused.stderr)
        self.cluster.node(5).kill()
        processes.wait_until(lambda: 5 not in self.cluster.views()[1].brokers, "the fencing of broker 5")
        done = self.moldau("cluster", "decommission", 4, 5, "--execute").stdout
        self.assertIn("Broker 5 has no replicas and is unregistered", done)
        self.moldau("topic", "create", "late", "--partitions", 6, "--replication-factor", 3)
        self.assertFalse([each for each in self.replicas_of("late") if 4 in each], "broker 4 is cordoned")
        self.cluster.node(4).stop()
        processes.wait_until(lambda: self.moldau("cluster", "unregister", 4, check=False).returncode == 0, "its end")
        del self.cluster.brokers[3:]
        self.check_even({1, 2, 3})
        self.moldau("cluster", "health", "--wait")

    def change_replicas_by_hand(self):
        self.moldau("topic", "create", "placed", "--replica-assignment", "3:1,2:3")
        self.assertEqual(self.replicas_of("placed"), [[3, 1], [2, 3]])
        plan = self.cluster.directory / "plan.json"
        plan.write_text(self.moldau("partition", "move", "placed:1", "--replicas", "1,2", "-o", "json").stdout)
        self.moldau("partition", "move", "--from-file", plan, "--execute")
        self.moldau("topic", "alter", "placed", "--add", "min.insync.replicas=1")
        self.moldau("topic", "alter", "placed", "--replication-factor", 1, "--execute")
        processes.wait_until(lambda: self.replicas_of("placed") == [[3], [1]], "single replicas")
        self.assertIn("no broker 9", self.moldau("partition", "move", "placed", "--replicas", 9, check=False).stderr)

    def test_cluster_grows_and_shrinks_without_loss(self):
        roles = [BOTH_ROLES] * 3 + ["broker"] * 2
        cluster = self.cluster = Cluster(roles, overrides=SINGLE_NODE, is_quorum_dynamic=True)
        cluster.brokers = cluster.nodes[:1]
        cluster.idle = cluster.nodes[1:]
        with cluster:
            cluster.create_topic(rig.TOPIC, rig.PARTITIONS)
            cluster.create_topic("bulk", 24)
            self.moldau("produce", "bulk", "-k", ":", stdin="".join(f"{i}:{'x' * 10_000}\n" for i in range(3000)))
            producer, group = rig.Load(cluster, "produce"), rig.Load(cluster, "consume", group="readers")
            for step in (self.grow_to_three, self.grow_to_five, self.shrink_to_three, self.change_replicas_by_hand):
                producer.wait_for_progress()
                group.wait_for_progress()
                step()
            self.check_records(producer.finish())
            self.check_offsets(group.finish(), cluster)
            self.check_replicas(cluster)


if __name__ == "__main__":
    rig.main()
