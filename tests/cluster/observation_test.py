#!/usr/bin/env python3
"""What operators see of a cluster: its logs, `moldau cluster health`, /syncz and the lag of groups."""

import json
import re
import struct
import unittest
import urllib.error
import urllib.request

import rig
import wire
from cluster import LOOPBACK, Cluster, MoldauProgram
from cluster_state import Answer
from moldau_broker import run
from processes import DEADLINE_S, free_ports, wait_until

DESCRIBE_CLUSTER, CONTROLLER_ENDPOINTS = 60, 2


class Monitored(MoldauProgram):
    """Gives each node a port for HTTP."""

    def __init__(self, *flags):
        super().__init__()
        self._flags, self._ports = flags, {}

    def command(self, properties):
        port = self._ports.setdefault(properties, free_ports(1)[0])
        return [*super().command(properties), *self._flags, "--override", f"moldau.http.listener={LOOPBACK}:{port}"]

    def get(self, node, path):
        url = f"http://{LOOPBACK}:{self._ports[node.properties]}{path}"
        try:
            with urllib.request.urlopen(url, timeout=DEADLINE_S) as response:
                return response.status, response.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()
        except OSError as error:
            return None, str(error)


class SeparateNodes(Cluster):
    """Nodes that were each formatted as a cluster of their own by mistake."""

    def _format(self):
        self.nodes[0].program.format(self.id, self.nodes, "--standalone")

    def wait_until_complete(self):
        for node in self.nodes:
            wait_for_log(node, "moldau ready")


def address(node):
    return f"{node.host}:{node.port if node.is_broker else node.controller_port}"


def wait_for_log(node, pattern):
    wait_until(lambda: re.search(pattern, node.log_path.read_text()), f"'{pattern}' from node {node.id}")


def wait_for_probe(node, status, text):
    def matches():
        actual, body = node.program.get(node, "/syncz")
        return actual == status and text in body

    wait_until(matches, f"'{text}' on /syncz of node {node.id}")


def problems(bootstrap):
    report = json.loads(run("cluster", "health", "-o", "json", "-b", bootstrap, check=False).stdout)
    return [problem["kind"] for problem in report["problems"]]


def wait_for_problems(bootstrap, kinds):
    """Waits, because a node that has just started has other problems for a moment."""
    wait_until(lambda: problems(bootstrap) == kinds, lambda: f"the problems {kinds}, not {problems(bootstrap)}")


def named_controller(node):
    """Returns the node to which Kafka's tools send their requests after --bootstrap-controller."""
    with wire.Connection(node.controller_port) as connection:
        answer = Answer(connection.call(DESCRIBE_CLUSTER, 1, struct.pack("b?bb", 0, False, CONTROLLER_ENDPOINTS, 0)))
    answer.skip_tags()
    for form in "ihbb":  # throttle time, error, null message, endpoint type
        answer.number(form)
    answer.compact_text()
    return answer.number("i")


class ObservationTest(unittest.TestCase):
    def test_logs_explain_stops_crashes_and_lagging_followers(self):
        settings = {"replica.lag.time.max.ms": 1000, "min.insync.replicas": 1, "broker.session.timeout.ms": 20_000}
        with Cluster(["controller", "broker", "broker"], overrides=settings) as cluster:
            controller, survivor, victim = cluster.nodes
            cluster.create_topic("t", 2)
            victim.stop()
            wait_for_log(controller, "info +broker 3 is fenced, because it is shutting down cleanly")
            wait_for_log(controller, r"info +t-\d: leader 3 -> 2, .*because broker 3 is shutting down cleanly")
            # A second follows in which the controller finds the port closed.
            waited = run("cluster", "health", "--wait", "1s", "-b", address(controller), check=False)
            self.assertEqual(waited.returncode, 1)
            self.assertIn("Fenced: broker 3", waited.stdout)
            self.assertNotIn("is gone", controller.log_path.read_text())

            victim.start()
            run("cluster", "health", "--wait", "-b", address(victim))
            wait_for_log(controller, "broker 3 is registered .* after an orderly stop")
            wait_for_log(survivor, "follower 3 joins the in-sync replicas, because")
            cluster.wait_until_in_sync()  # The line may be about t-1 alone.

            victim.pause()
            with wire.Connection(survivor.port) as connection:
                rig.produce(connection, "t", b"x", acks=1)
            wait_for_log(survivor, "t-0: follower 3 leaves .* within replica.lag.time.max.ms")
            victim.kill()
            wait_for_log(controller, "warning +broker 3 is fenced, because it (refuses conn|has sent no heartbeat)")

    def test_every_controller_serves_tools_and_probes(self):
        with Cluster(["controller"] * 3 + ["broker"], program=Monitored()) as cluster:
            cluster.create_topic("t", 2)
            for node in cluster.controllers:
                wait_until(lambda at=node: named_controller(at) == cluster.wait_for_controller().id, "leader")
                health = run("cluster", "health", "--wait", "-b", address(node))
                self.assertIn("Partitions:  2", health.stdout)
                self.assertRegex(run("cluster", "quorum", "-b", address(node)).stdout, "Leader: [123] ")
            for node in cluster.nodes:
                wait_for_probe(node, 200, "in sync, with a quorum")
            for node in cluster.controllers[1:]:
                node.kill()
            wait_for_probe(cluster.node(1), 503, "no quorum")
            for node in (cluster.node(1), cluster.node(4)):
                run("config", "alter", "--broker-logger", str(node.id), "--add", "root=DEBUG", "-b", address(node))

    def test_probe_waits_for_a_lagging_replica_but_not_for_a_partition_without_leader(self):
        settings = {"min.insync.replicas": 1, "default.replication.factor": 2, "broker.session.timeout.ms": 20_000}
        with Cluster(["controller", "broker", "broker"], program=Monitored(), overrides=settings) as cluster:
            _, follower, leader = cluster.nodes
            cluster.create_topic("t", 1)
            follower.stop()
            wait_until(lambda: cluster.wait_for_leader("t") is leader, "the other replica as the leader")
            leader.pause()
            follower.start()
            wait_for_probe(follower, 503, "not in sync: 1")
            leader.kill()
            wait_for_probe(follower, 200, "in sync")
            self.assertIn("offline", run("topic", "describe", "t", "-b", address(follower)).stdout)

    def test_log_level_changes_at_run_time_and_lines_are_json(self):
        with Cluster(["controller", "broker"], program=Monitored("--log-format", "json")) as cluster:
            for node in cluster.nodes:
                logger = ("--broker-logger", str(node.id), "-b", cluster.bootstrap)
                run("config", "alter", *logger, "--add", "root=DEBUG", "--dry-run")
                wrong = run("config", "alter", *logger, "--add", "root=LOUD", check=False)
                self.assertIn("is no log level", wrong.stderr)
                self.assertRegex(run("config", "describe", *logger).stdout, "root +INFO")
                self.assertNotIn('"debug"', node.log_path.read_text())
                run("config", "alter", *logger, "--add", "root=DEBUG")
                self.assertRegex(run("config", "describe", *logger).stdout, "root +DEBUG")
                wait_for_log(node, '"level":"debug"')
            for node in reversed(cluster.nodes):
                node.stop()
                for line in node.log_path.read_text().splitlines():
                    self.assertEqual(list(json.loads(line)), ["time", "level", "message"])

    def test_group_lag_covers_partitions_of_other_brokers(self):
        with Cluster(2, program=Monitored(), overrides={"default.replication.factor": 1}) as cluster:
            cluster.create_topic("t", 2)
            for index in range(2):
                run("produce", "t", "--partition", str(index), "-b", cluster.bootstrap, stdin="x\n" * (3 + index))
            run("group", "reset-offsets", "g", "--topic", "t", "--to-earliest", "--execute", "-b", cluster.bootstrap)

            def lags():
                pages = "".join(node.program.get(node, "/metrics")[1] for node in cluster.nodes)
                return re.findall(r"^moldau_group_lag{.*} (\d+)", pages, re.MULTILINE)

            wait_until(lambda: lags() == ["3", "4"], "the lag of both partitions")

    def test_health_finds_two_voters(self):
        with Cluster(2) as cluster:
            wait_until(lambda: "two-voters" in problems(cluster.bootstrap), "the problem two-voters")

    def test_health_finds_nodes_that_were_each_formatted_standalone(self):
        with SeparateNodes(3, is_quorum_dynamic=True) as cluster:
            wait_for_problems(address(cluster.node(2)), ["single-voter"])
            wait_for_problems(cluster.bootstrap, ["single-voter", "separate-cluster", "separate-cluster"])

    def test_health_finds_a_broker_that_advertises_the_address_of_another(self):
        with Cluster(["broker,controller", "broker"]) as cluster:
            first, second = cluster.nodes
            second.stop()
            wrong = {"advertised.listeners": f"PLAINTEXT://{address(first)}"}
            second.write_properties({**cluster.settings(), **second.program.settings, **wrong})
            second.start()
            cluster.wait_until_complete()
            wait_for_problems(address(first), ["broker-unreachable"])


if __name__ == "__main__":
    rig.main()
