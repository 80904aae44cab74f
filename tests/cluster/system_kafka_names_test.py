#!/usr/bin/env python3
"""A real Prometheus scrapes three nodes under load, and the series with Kafka's names are compared with the truth.

The truth is what the test has sent, what the protocol reports, and what the files and /proc hold. Needs root.
"""

import pathlib
import re
import tempfile
import unittest

import rig

# isort: split
import cluster_state
import moldau_broker
import processes
import wire
from cluster import Cluster
from ext4_disk import Ext4Disk
from prometheus import Prometheus, count_firing

BROKER, TOPICS = "kafka_server_replicamanager", "kafka_server_brokertopicmetrics"
CONTROLLER = "kafka_controller_kafkacontroller"
RAFT, CHANNEL = "kafka_server_raftmetrics", "kafka_server_raftchannelmetrics"
UNCLEAN_ELECTIONS = "kafka_controller_controllerstats_uncleanleaderelections_total"
BATCH = wire.record_batch([b"record"] * 600)
NOT_ENOUGH_REPLICAS = 19


def target_labels(node):
    """Returns the labels that Strimzi's dashboards expect from relabeling."""
    pod = f"shop-node-{node.id}"
    cluster = {"namespace": "kafka", "strimzi_io_cluster": "shop", "strimzi_io_name": "shop-kafka"}
    return {**cluster, "pod": pod, "kubernetes_pod_name": pod}


def on(node):
    return f'{{pod="{target_labels(node)["pod"]}"}}'


def read_io(node, field):
    return int(re.search(rf"(?m)^{field}: (\d+)", pathlib.Path(f"/proc/{node.server.process.pid}/io").read_text())[1])


def count_accepted(port):
    """Returns the number of established TCP connections whose local end is `port`."""
    sockets = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return sum(local.endswith(f":{port:04X}") and state == "01" for _, local, _, state, *_ in sockets)


def read_log(node, name):
    return b"".join(path.read_bytes() for path in sorted(node.find_replica(name).glob("*.log")))


def metadata_log(node):
    return read_log(node, f"{cluster_state.METADATA_TOPIC}-0")


class KafkaNamesTest(unittest.TestCase):
    """The topics are `load` and `orders` with three partitions on all nodes, and the offsets topic likewise.

    `strict` needs all three replicas, `tight` has exactly its minimum, and `lone` is on node 3 only.
    """

    def setUp(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.disk = Ext4Disk(directory)
        self.addCleanup(self.disk.remove)
        self.disk.insert_new()
        # A set number leaves no spare shards, which the idle share would omit.
        settings = {"moldau.metrics.kafka.names": "true", "moldau.shards": 2}
        self.cluster = Cluster(overrides={**rig.SHORT_SESSIONS, **settings})
        targets = {}
        for node, port in zip(self.cluster.nodes, processes.free_ports(3), strict=True):
            node.own_settings = {"moldau.http.listener": f"127.0.0.1:{port}"}
            targets[f"127.0.0.1:{port}"] = target_labels(node)
        self.cluster.node(1).further_log_dirs = [self.disk.mount / "data"]
        self.enterContext(self.cluster)
        self.prometheus = Prometheus(directory, targets)
        self.addCleanup(self.prometheus.server.kill)
        self.expect = self.prometheus.expect
        self.cluster.create_topic(rig.TOPIC, rig.PARTITIONS)
        self.addCleanup(rig.Load(self.cluster, "produce").kill)
        self.cli("topic", "create", "orders", "--replica-assignment", "1:2:3,2:3:1,3:1:2")
        self.cli("topic", "create", "strict", "--replica-assignment", "1:2:3", "--config", "min.insync.replicas=3")
        self.cli("topic", "create", "tight", "--replica-assignment", "1:2")
        self.cli("topic", "create", "lone", "--replica-assignment", "3")
        self.cli("group", "reset-offsets", "readers", "--topic", "orders", "--to-earliest", "--execute")
        self.cluster.wait_until_in_sync("lone")

    def cli(self, *words):
        moldau_broker.run(*words, "--bootstrap", self.cluster.bootstrap)

    def expect_growing(self, expression, measure):
        """Expects a value between two measurements of a quantity that never decreases."""
        least = measure()
        (value,) = self.prometheus.wait_for(expression, lambda found: found and found[0] >= least, f"{least} or more")
        self.assertLessEqual(value, measure(), expression)

    def expect_near(self, expression, reference, tolerance):
        """For gauges over a window, which Prometheus computes from Moldau's counters with another window."""
        self.expect(f"count(abs({expression} - on (pod) ({reference})) < {tolerance})", 3)

    def test_series_match_the_truth(self):
        self.check_traffic()
        self.check_healthy_cluster()
        self.check_groups()
        self.check_processes()
        self.check_quorum()
        self.check_lost_node()
        self.check_failed_disk()
        self.cluster.node(2).kill()
        self.expect(f"sum({CONTROLLER}_activecontrollercount)", 0)

    def check_traffic(self):
        for index, node in enumerate(self.cluster.nodes):
            with wire.Connection(node.port) as client:
                for _ in range(index + 1):
                    client.produce("orders", BATCH, index)
                self.assertEqual(len(client.fetch("orders", index, 600 * index)), len(BATCH))
        with wire.Connection(self.cluster.node(3).port) as client:
            for _ in range(2):
                client.fetch("lone", 0, 0, max_wait_ms=0)
        orders = '{topic="orders"}'
        for suffix in ("_total", "persec"):
            self.expect(f"{TOPICS}_messagesin{suffix}{orders}", 600, 1200, 1800)
            self.expect(f"{TOPICS}_bytesin{suffix}{orders}", len(BATCH), 2 * len(BATCH), 3 * len(BATCH))
            self.expect(f"{TOPICS}_bytesout{suffix}{orders}", *[len(BATCH)] * 3)
            self.expect(f"{TOPICS}_totalproducerequests{suffix}{orders}", 1, 2, 3)
            self.expect(f'{TOPICS}_totalfetchrequests{suffix}{{topic="lone"}}', 2)
            self.expect(f"sum({TOPICS}_failedproducerequests{suffix}{orders})", 0)
            self.expect(f"sum({TOPICS}_failedfetchrequests{suffix})", 0)
        self.expect(f'sum({TOPICS}_bytesin_total{{topic=""}}) - sum({TOPICS}_bytesin_total{{topic!=""}})', 0)
        sizes = [len(read_log(node, f"orders-{index}")) for node in self.cluster.nodes for index in range(3)]
        self.expect(f"kafka_log_log_size{orders}", *sizes)
        self.expect(f"kafka_log_log_logendoffset{orders}", *[600, 1200, 1800] * 3)
        self.cli("topic", "trim", "orders:2", "--before", "50", "--execute")
        self.expect(f"kafka_log_log_logstartoffset{orders}", *[0, 0, 50] * 3)
        self.expect(f"kafka_topic_partition_oldest_offset{orders}", 0, 0, 50)
        self.expect(f"kafka_topic_partition_current_offset{orders}", 600, 1200, 1800)
        self.expect(f"kafka_topic_partition_leader{orders}", 1, 2, 3)

    def check_healthy_cluster(self):
        self.expect("kafka_brokers", 3)
        self.expect("kafka_broker_info", 1, 1, 1)
        self.expect("kafka_topic_partitions", 3, 3, 3, 1, 1, 1)
        self.expect(f"{CONTROLLER}_globaltopiccount", 6, 6, 6)
        self.expect(f"{CONTROLLER}_globalpartitioncount", 12, 12, 12)
        self.expect(f"{CONTROLLER}_offlinepartitionscount", 0, 0, 0)
        self.expect(f"{BROKER}_partitioncount", 11, 11, 11)
        self.expect(f"{BROKER}_leadercount", 5, 3, 4)
        self.expect(f"sum({BROKER}_underreplicatedpartitions)", 0)
        self.expect("sum(kafka_cluster_partition_replicascount)", 33)
        self.expect("sum(kafka_cluster_partition_atminisr)", 3)
        self.expect("sum(kafka_cluster_partition_underminisr)", 0)
        self.expect("sum(kafka_topic_partition_replicas)", 33)
        self.expect("sum(kafka_topic_partition_in_sync_replica)", 33)
        self.expect("sum(kafka_topic_partition_leader_is_preferred)", 12)
        self.expect("kafka_log_logmanager_offlinelogdirectorycount", 0, 0, 0)

    def check_groups(self):
        codes = []
        for node in self.cluster.nodes:
            with wire.Connection(node.port) as client:
                codes.append(client.commit("readers", "orders", [600, 700, 100]))
        self.assertEqual(codes.count(0), 1, "one node is the coordinator")
        self.expect("kafka_consumergroup_current_offset", 600, 700, 100)
        self.expect("kafka_consumergroup_lag", 0, 500, 1700)
        self.expect("kafka_consumergroup_lag_sum", 2200)
        self.expect("kafka_consumergroup_members", 0)

    def check_processes(self):
        node = self.cluster.node(2)
        for name, field in (("read", "read_bytes"), ("write", "write_bytes")):
            series = f"kafka_server_kafkaserver_linux_disk_{name}_bytes{on(node)}"
            self.expect_growing(series, lambda field=field: read_io(node, field))
        for listener, port in (("PLAINTEXT", node.port), ("CONTROLLER", node.controller_port)):
            for group in ("socket_server_metrics", "socketservermetrics"):
                series = f'sum(kafka_server_{group}_connection_count{on(node)[:-1]}, listener="{listener}"}})'
                self.prometheus.wait_for(
                    series, lambda found, port=port: found == [count_accepted(port)], "as in /proc"
                )
        idle = '1 - avg by (pod) (rate(moldau_shard_busy_seconds_total{shard!="control"}[10s]))'
        self.expect_near("kafka_network_socketserver_networkprocessoravgidle_percent", idle, 0.02)
        self.expect_near("kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent", idle, 0.02)

    def check_quorum(self):
        leader = self.cluster.wait_for_controller()
        follower = next(node for node in self.cluster.nodes if node is not leader)
        with cluster_state.connect(leader.controller_address) as connection:
            _, epoch = cluster_state.ask_quorum(connection)
        self.expect(
            f"{CONTROLLER}_activecontrollercount{on(leader)} == on () sum({CONTROLLER}_activecontrollercount)", 1
        )
        self.expect(f'{RAFT}_current_state{{current_state="follower"}}', 1, 1)
        self.expect(f'{RAFT}_current_state{on(leader)[:-1]}, current_state="leader"}}', 1)
        self.expect(f"{RAFT}_current_leader", *[leader.id] * 3)
        self.expect(f"{RAFT}_current_epoch", *[epoch] * 3)
        self.expect(f"count({RAFT}_current_vote == {leader.id}) >= bool 2", 1)
        for name in ("log_end_offset", "high_watermark"):
            self.expect_growing(f"{RAFT}_{name}{on(follower)}", lambda: wire.end_offset(metadata_log(follower), 0))

        # The leader appends each record, and two followers fetch it.
        rate = f"{RAFT}_append_records_rate + {RAFT}_fetch_records_rate"
        self.expect_near(f"({rate})", f"deriv({RAFT}_log_end_offset[10s])", 0.5)
        self.expect(f"{RAFT}_fetch_records_rate{on(leader)} + on () {RAFT}_append_records_rate{on(follower)}", 0)
        commits = "moldau_quorum_commit_duration_seconds"
        mean_ms = f"1000 * rate({commits}_sum[30s]) / rate({commits}_count[30s])"
        self.expect(f"count(abs({RAFT}_commit_latency_avg / ({mean_ms}) - 1) < 0.3)", 1)

        # A follower's link carries the whole log. Each fetch and each response adds a header of 50 to 200 bytes.
        least_bytes = len(metadata_log(follower))
        requests, responses = (f"{CHANNEL}_{name}_total{on(follower)}" for name in ("request", "response"))
        self.expect(f"({responses} < bool {requests}) * ({responses} > bool 0)", 1)
        self.expect(f"({CHANNEL}_outgoing_byte_total{on(follower)} / {responses} > 50) < bool 200", 1)
        self.expect(f"(({CHANNEL}_incoming_byte_total{on(follower)} - {least_bytes}) / {responses} > 50) < bool 200", 1)

    def check_lost_node(self):
        self.cluster.node(3).kill()
        self.expect(count_firing("Down"), 1)
        self.expect("kafka_brokers", 2)
        self.expect(f"{CONTROLLER}_fencedbrokercount", 1, 1)
        self.expect(f"{CONTROLLER}_offlinepartitionscount", 1, 1)
        self.expect(f"{CONTROLLER}_preferredreplicaimbalancecount", 4, 4)
        self.expect(f"sum({BROKER}_underreplicatedpartitions)", 10)
        self.expect(f"sum({BROKER}_underminisrpartitioncount)", 1)
        self.expect("sum(kafka_cluster_partition_underminisr)", 1)
        self.expect("sum(kafka_cluster_partition_atminisr)", 10)
        partitions = self.cluster.views(topics=None)[1].partitions
        self.expect("kafka_topic_partition_in_sync_replica", *[len(each.in_sync) for each in partitions])
        lacking = sum(each.in_sync != each.replicas for each in partitions)
        self.expect("sum(kafka_topic_partition_under_replicated_partition)", lacking)
        self.expect("sum(kafka_topic_partition_leader_is_preferred)", 8)
        self.expect("count(kafka_topic_partition_current_offset)", 11)
        self.expect("kafka_consumergroup_lag", 0, 500, 1700)
        with wire.Connection(self.cluster.node(1).port) as client, self.assertRaises(wire.Refused) as refusal:
            client.produce("strict", BATCH)
        self.assertEqual(refusal.exception.code, NOT_ENOUGH_REPLICAS)
        self.expect(f'sum({TOPICS}_failedproducerequests_total{{topic="strict"}})', 1)
        self.expect(f"sum({UNCLEAN_ELECTIONS})", 0)

    def check_failed_disk(self):
        node = self.cluster.node(1)
        self.cli(
            "partition", "move", rig.TOPIC, "--broker", "1", "--log-dir", str(node.further_log_dirs[0]), "--execute"
        )
        self.disk.fail()
        self.expect("kafka_log_logmanager_offlinelogdirectorycount", 0, 1)
        self.expect(count_firing("DirectoryFailed"), 1)


if __name__ == "__main__":
    rig.main()
