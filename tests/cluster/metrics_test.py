#!/usr/bin/env python3
"""The metrics of a separate controller and two brokers, through moves, an unclean election and a lost controller."""

import unittest

import rig

# isort: split
import cluster_state
import console_api
import moldau_broker
import processes
import prometheus
import wire
from cluster import Cluster
from mirrors import Site

CONTROLLER = "kafka_controller_kafkacontroller"
RAFT, CHANNEL = "kafka_server_raftmetrics", "kafka_server_raftchannelmetrics"


class MetricsTest(unittest.TestCase):
    def setUp(self):
        settings = {**rig.SHORT_SESSIONS, "moldau.metrics.kafka.names": "true", "min.insync.replicas": 1}
        self.cluster = Cluster(["controller", "broker", "broker"], overrides=settings)
        for node, port in zip(self.cluster.nodes, processes.free_ports(3), strict=True):
            node.own_settings = {"moldau.http.listener": f"127.0.0.1:{port}"}
        self.enterContext(self.cluster)
        self.controller, self.first, self.second = self.cluster.nodes

    def cli(self, *words):
        moldau_broker.run(*words, "--bootstrap", self.cluster.bootstrap)

    def scrape(self, node):
        return prometheus.scrape(node.own_settings["moldau.http.listener"])

    def expect(self, node, expected):
        """Waits for these values; None stands for a series that the node does not report."""

        def read():
            found = self.scrape(node)
            return {series: found.get(series) for series in expected}

        processes.wait_until(lambda: read() == expected, lambda: f"{expected} on node {node.id}, not {read()}")

    def test_nodes_report_the_series_of_their_roles(self):
        self.cluster.create_topic("events", 2)
        roles = {
            f"{CONTROLLER}_activecontrollercount": (1, None, None),
            f"{CONTROLLER}_globalpartitioncount": (2, None, None),
            f"{CONTROLLER}_activebrokercount": (2, None, None),
            "kafka_server_replicamanager_leadercount": (None, 1, 1),
            "kafka_server_kafkaserver_brokerstate": (None, 3, 3),
            f'{RAFT}_current_state{{current_state="leader"}}': (1, None, None),
            f'{RAFT}_current_state{{current_state="observer"}}': (None, 1, 1),
            f"{RAFT}_current_vote": (1, -1, -1),
            "kafka_brokers": (None, 2, None),
            'kafka_topic_partitions{topic="events"}': (None, 2, None),
        }
        for at, node in enumerate(self.cluster.nodes):
            self.expect(node, {series: values[at] for series, values in roles.items()})

    def test_brokers_count_the_fetches_that_the_controller_serves(self):
        def total(series):
            return sum(self.scrape(node)[series] for node in self.cluster.brokers)

        fetches = 'kafka_network_requestmetrics_requests_total{request="Fetch"}'
        responses = total(f"{CHANNEL}_response_total")
        served = self.scrape(self.controller)[fetches]
        requests = total(f"{CHANNEL}_request_total")
        self.assertTrue(0 < responses <= served <= requests, (responses, served, requests))
        processes.wait_until(lambda: total(f"{CHANNEL}_response_total") >= served, "the responses to those fetches")

    def test_topic_counter_keeps_the_traffic_of_a_replica_that_left(self):
        self.cli("topic", "create", "events", "--replica-assignment", "2,2")
        with wire.Connection(self.first.port) as client:
            rig.produce(client, "events", b"1")
        received = 'moldau_topic_received_records_total{topic="events"}'
        self.expect(self.first, {received: 1, "moldau_partitions": 2})
        self.cli("partition", "move", "events:0", "--replicas", "3", "--execute")
        self.expect(self.first, {"moldau_partitions": 1, "moldau_in_sync_expansions_total": 1})
        self.assertEqual(self.scrape(self.first)[received], 1)

    def test_unclean_election_is_counted(self):
        self.cli("topic", "create", "events", "--replica-assignment", "2:3")
        self.cluster.wait_until_in_sync("events")
        self.second.stop()
        self.expect(self.first, {"moldau_under_replicated_partitions": 1})
        self.first.stop()
        self.second.start()
        processes.wait_until(lambda: self.cluster.views().get(3), "the restarted broker")
        partition = '{topic="events",partition="0"}'
        leaderless = {
            f"kafka_topic_partition_under_replicated_partition{partition}": 1,
            f"kafka_topic_partition_current_offset{partition}": None,
            "kafka_brokers": 1,
        }
        self.expect(self.second, leaderless)
        self.expect(self.controller, {f"{CONTROLLER}_offlinepartitionscount": 1, "moldau_unclean_elections_total": 0})
        self.cli("partition", "elect", "--unclean", "--topic", "events")
        self.expect(self.controller, {f"{CONTROLLER}_offlinepartitionscount": 0, "moldau_unclean_elections_total": 1})
        self.expect(self.controller, {"kafka_controller_controllerstats_uncleanleaderelections_total": 1})

    def test_starting_broker_reports_the_quorum_but_no_cluster_series(self):
        self.first.stop()
        self.controller.kill()
        self.first.start()
        self.first.wait_for_log("metrics on")
        starting = {"moldau_ready": 0, "moldau_active_controller": 0, "kafka_server_kafkaserver_brokerstate": 1}
        self.expect(self.first, {**starting, "kafka_brokers": None})
        self.controller.start()
        self.cluster.wait_until_complete()
        with cluster_state.connect(self.controller.controller_address) as connection:
            leader, epoch = cluster_state.ask_quorum(connection)
        self.expect(self.first, {"moldau_quorum_leader": leader, "moldau_quorum_epoch": epoch, "kafka_brokers": 2})


class RunningMoveTest(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(["broker,controller", "broker", "broker"])
        self.address = f"127.0.0.1:{processes.free_ports(1)[0]}"
        self.cluster.node(1).own_settings = {
            "moldau.http.listener": self.address,
            "moldau.metrics.kafka.names": "true",
            "moldau.console.listener": console_api.ANY_PORT,
        }
        self.enterContext(self.cluster)
        self.site = Site(self.cluster.bootstrap)
        self.site.run("topic", "create", "t", "--replica-assignment", "1:2")
        self.site.write("t", ["x" * 9999] * 1200)
        self.site.run("partition", "move", "t", "--replicas", "3,2", "--throttle", "1KiB", "--execute", "--no-wait")
        processes.wait_until(lambda: prometheus.scrape(self.address)["moldau_moving_partitions"], "the move")

    def under_replicated(self):
        """Returns the number of such partitions by each of the ways to ask."""
        metrics = prometheus.scrape(self.address)
        console = console_api.Console(console_api.url_of(self.cluster.node(1).server))
        health = self.site.attempt("cluster", "health", "--timeout", "1s", "-o", "json").stdout
        return {
            "metric": metrics["moldau_under_replicated_partitions"],
            "Kafka's metric": metrics["kafka_server_replicamanager_underreplicatedpartitions"],
            "partition's metric": metrics['kafka_cluster_partition_underreplicated{topic="t",partition="0"}'],
            "cluster page": console.get("cluster")["under_replicated"],
            "topic page": console.get("topic", name="t", with_bytes="true")["under_replicated"],
            "describe": len(self.site.json("topic", "describe", "--under-replicated-partitions")),
            "health": health.count('"partition-under-'),
        }

    def test_only_a_missing_original_replica_is_under_replicated(self):
        found = self.under_replicated()
        self.assertEqual(found, dict.fromkeys(found, 0))
        self.cluster.node(2).stop()
        processes.wait_until(lambda: set(self.under_replicated().values()) == {1}, self.under_replicated)

    def test_cancel_keeps_the_preferred_leader(self):
        def replicas():
            return self.site.json("topic", "describe", "t")[0]["partitions"][0]["replicas"]

        self.site.run("partition", "cancel", "t")
        processes.wait_until(lambda: len(replicas()) == 2, "the end of the move")
        self.assertEqual(replicas(), [1, 2])


if __name__ == "__main__":
    rig.main()
