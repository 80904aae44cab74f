#!/usr/bin/env python3
"""Clusters of Apache Kafka move to Moldau and back, node by node, by the steps of docs/start/migration.md.

Meanwhile an idempotent producer, transactional copiers and groups of both protocols run. MOLDAU_KILLS sets the number
of kill -9 while the cluster is mixed.
"""

import concurrent.futures
import json
import os
import socket
import unittest.mock

import rig

# isort: split
import apache_kafka
import exactly_once_test
import moldau_broker
import processes
import secured
import verifiable
import wire
from cluster import Cluster, KafkaProgram, MoldauProgram

KILLS = int(os.environ.get("MOLDAU_KILLS", "10"))
NUMBERS = "numbers"
# As the manual advises: with more requests in flight, librdkafka can fail between two brokers of Apache Kafka too.
ONE_IN_FLIGHT = "max.in.flight=1"
# With the load's short timeouts, a killed follower makes the copiers abort a batch that is stored. A leader of Apache
# Kafka then loses their next batch, as interop/reused_sequences_test.py shows.
DEFAULT_TIMEOUTS = "socket.timeout.ms=60000 transaction.timeout.ms=60000 session.timeout.ms=45000"
LIBRDKAFKA = f"{ONE_IN_FLIGHT} {DEFAULT_TIMEOUTS}"


def is_listening(node):
    with socket.socket() as probe:
        return probe.connect_ex(node.address if node.is_broker else node.controller_address) == 0


def secure(cluster):
    """Puts nodes and load on SASL_SSL with ACLs. The test itself observes through the plaintext listener."""
    authority = secured.Authority(cluster.directory)
    users = secured.plain_users(admin="secret", load="password")
    shared = {
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,SECURE:SASL_SSL,CONTROLLER:SASL_SSL",
        "sasl.enabled.mechanisms": "PLAIN",
        "sasl.mechanism.inter.broker.protocol": "PLAIN",
        "sasl.mechanism.controller.protocol": "PLAIN",
        "listener.name.secure.plain.sasl.jaas.config": users,
        "listener.name.controller.plain.sasl.jaas.config": users,
        "ssl.keystore.type": "PEM",
        "ssl.keystore.location": authority.issue("node"),
        "ssl.truststore.type": "PEM",
        "ssl.truststore.location": authority.certificate,
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:admin;User:ANONYMOUS",
    }
    addresses = []
    for node in cluster.nodes:
        node.own_settings = dict(shared)
        if node.is_broker:
            addresses.append(f"{node.host}:{processes.free_ports(1)[0]}")
            listeners = f"PLAINTEXT://{node.host}:{node.port},SECURE://{addresses[-1]}"
            node.own_settings |= {"listeners": listeners, "advertised.listeners": listeners}
            node.own_settings["inter.broker.listener.name"] = "SECURE"
    login = "security.protocol=sasl_ssl sasl.mechanisms=PLAIN sasl.username=load sasl.password=password"
    return ",".join(addresses), f"{login} ssl.ca.location={authority.certificate}"


class MigrationTest(rig.FaultTest):
    def moldau(self, *words):
        return moldau_broker.run(*map(str, words), "--bootstrap", self.admin_bootstrap, timeout_s=300).stdout

    def wait_until_it_may_stop(self, node):
        return json.loads(self.moldau("migrate", "status", "--node", node.id, "--wait", "4m", "-o", "json"))

    def restart(self, node, end, program):
        self.wait_until_it_may_stop(node)
        end()
        node.program = program
        node.start()
        # Until then the cluster may still count the former process as running.
        limit_s = apache_kafka.START_TIMEOUT_S
        processes.wait_until(lambda: is_listening(node), f"node {node.id} to listen", limit_s, server=node.server)
        self.wait_until_it_may_stop(node)
        for load in self.loads:
            load.wait_for_progress()
        print(f"node {node.id} runs {type(program).__name__}", flush=True)

    def swap_all(self, cluster, program, name, kills=0):
        draw = rig.random_from_seed()
        for node in reversed(cluster.nodes):
            self.restart(node, node.stop, program)
            for _ in range(kills // (len(cluster.nodes) - 1) if node is not cluster.nodes[0] else 0):
                victim = draw.choice(cluster.nodes)
                self.restart(victim, victim.kill, victim.program)
        shown = {each["runs"] for each in self.wait_until_it_may_stop(cluster.nodes[0]) if "broker" in each["roles"]}
        self.assertEqual(shown, {name})

    def migrate(self, cluster, kills=0, protocol="consumer", load_bootstrap=None, load_settings=""):
        kafka = cluster.nodes[0].program
        self.admin_bootstrap = cluster.bootstrap
        for topic in (rig.TOPIC, exactly_once_test.COPY, NUMBERS):
            cluster.create_topic(topic, rig.PARTITIONS)
        java_producer = verifiable.Producer(cluster, NUMBERS)
        java_consumer = verifiable.Consumer(cluster, NUMBERS, protocol=protocol)
        if load_bootstrap:
            rights = ("--producer", "--consumer", "--topic", "*", "--group", "*", "--transactional-id", "*")
            self.moldau("acl", "grant", "load", *rights)
            cluster.bootstrap = load_bootstrap
        self.enterContext(unittest.mock.patch.dict(os.environ, CLUSTER_LOAD_SETTINGS=f"{LIBRDKAFKA} {load_settings}"))
        producer, group = rig.Load(cluster, "produce"), rig.Load(cluster, "consume", group="readers")
        copiers = exactly_once_test.Copiers(cluster)
        self.loads = (producer, group, copiers)
        copiers.wait_for_progress()
        files = [word for node in cluster.nodes for word in ("--config", node.properties)]
        self.assertIn("No obstacles", self.moldau("migrate", "check", *files))

        self.swap_all(cluster, MoldauProgram(), "Moldau", kills)
        self.swap_all(cluster, kafka, "Apache Kafka")

        java_producer.stop()
        java_consumer.wait_for(java_producer.acknowledged)
        java_consumer.stop()
        self.assertFalse(java_producer.errors)
        self.assertEqual(len(java_consumer.records), len(java_producer.acknowledged))
        written, read = producer.finish(), group.finish()
        self.check_records(written)
        self.check_offsets(read, cluster)
        exactly_once_test.ExactlyOnceTest.check_copies(self, written, read, (cluster, copiers))
        self.check_replicas(cluster)
        print(f"{written['acknowledged']} records and copies, {len(java_consumer.records)} of Java's clients")

    def test_default_cluster_with_kills_while_it_is_mixed(self):
        with Cluster(program=KafkaProgram()) as cluster:
            self.migrate(cluster, KILLS)

    def test_secured_cluster_with_separate_controllers_and_two_disks(self):
        cluster = Cluster(["controller"] * 3 + ["broker"] * 3, program=KafkaProgram())
        for node in cluster.brokers:
            node.further_log_dirs = [node.directory / "second"]
        load_bootstrap, load_settings = secure(cluster)
        with cluster:
            self.migrate(cluster, load_bootstrap=load_bootstrap, load_settings=load_settings)
            for node in cluster.brokers:
                self.assertTrue(list(node.further_log_dirs[0].glob("*/*.log")), "the second disk has replicas")

    def test_kafka_3_9(self):
        with Cluster(program=KafkaProgram(version="3.9.1")) as cluster:
            self.migrate(cluster, protocol="classic")


class HandoverTest(unittest.TestCase):
    """A leader of Moldau stops while a batch waits for its paused follower of Apache Kafka."""

    def setUp(self):
        cluster = self.enterContext(Cluster(["controller", "broker", "broker"], "mixed"))
        self.controller, (self.follower, self.leader) = cluster.node(1), cluster.brokers
        cluster.create_topic(rig.TOPIC, 2)
        self.index = next(index for index in range(2) if cluster.wait_for_leader(rig.TOPIC, index) is self.leader)
        processes.wait_until(lambda: self.send(b"first") == 0, "the leader")
        segment = next(self.leader.find_replica(f"{rig.TOPIC}-{self.index}").glob("*.log"))
        self.follower.pause()
        threads = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        self.waiting = threads.submit(self.send, b"waiting")
        processes.wait_until(lambda: b"waiting" in segment.read_bytes(), "the append")
        self.stopping = threads.submit(self.leader.stop)

    def send(self, value, acks=-1, timeout_s=processes.DEADLINE_S):
        """Returns the error code."""
        with wire.Connection(self.leader.port, timeout_s) as connection:
            try:
                connection.produce(rig.TOPIC, wire.record_batch([value]), self.index, acks)
            except wire.Refused as refusal:
                return refusal.code
        return 0

    def test_stored_batch_is_acknowledged_before_kafka_takes_over(self):
        def holds_new_records():
            try:
                self.send(b"late", acks=1, timeout_s=0.3)
            except TimeoutError:
                return "refusing new ones" in self.leader.log_path.read_text()
            return False

        processes.wait_until(holds_new_records, "a request without a response")
        self.follower.resume()
        self.assertEqual((self.waiting.result(), self.stopping.result()), (0, 0))

    def test_new_records_are_refused_only_after_the_handover(self):
        processes.wait_until(lambda: self.send(b"late", acks=1) == rig.NOT_LEADER_OR_FOLLOWER, "a refusal")
        decisions = self.controller.log_path.read_text()
        self.follower.resume()
        self.assertIn(f"broker {self.leader.id} hands over its partitions", decisions)


class LostVolumeTest(unittest.TestCase):
    def test_voter_recovers_from_a_leader_of_kafka(self):
        cluster = Cluster(target="mixed")
        cluster.node(3).program = cluster.node(2).program
        with cluster:
            voter = cluster.node(1)
            voter.kill()
            cluster.replace_disk(voter)
            voter.start()
            voter.wait_for_log("has recovered")
            cluster.node(2).kill()
            cluster.node(3).kill()
            cluster.node(3).start()
            self.assertIn(cluster.wait_for_controller().id, (1, 3))  # A majority needs the recovered voter.


if __name__ == "__main__":
    rig.main()
