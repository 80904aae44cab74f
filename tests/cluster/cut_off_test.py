#!/usr/bin/env python3
"""A node is cut off from the other nodes while clients still reach it."""

import struct
import subprocess

import rig

# isort: split
import cluster_state
import moldau_broker
import processes
import prometheus
import wire
from cluster import Cluster

GROUP, TOPIC, OFFSETS_TOPIC = "readers", "orders", "__consumer_offsets"
SETTINGS = {**rig.SHORT_SESSIONS, "offsets.topic.num.partitions": 1}
DELETE_TOPICS, TXN_OFFSET_COMMIT = 20, 28
REQUEST_TIMED_OUT, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR = 7, 15, 16
LIST_GROUPS = 16


def connect(node):
    return wire.Connection(node.port, host=node.host)


def cut_off(network, cluster, node):
    for other in cluster.nodes:
        if other is not node:
            network.cut(node.id, other.id)
            network.cut(other.id, node.id)


def find_coordinator(node):
    """Returns the error code and the coordinator's id."""
    with connect(node) as connection:
        return struct.unpack_from(">hi", connection.call(wire.FIND_COORDINATOR, 0, wire.text(GROUP)))


def commit(cluster, offset, nodes):
    """Commits at whichever of `nodes` coordinates the group, and returns that node."""

    def attempt():
        error, coordinator = find_coordinator(nodes[0])
        if error or cluster.node(coordinator) not in nodes:
            return None
        with connect(cluster.node(coordinator)) as connection:
            return connection.commit(GROUP, TOPIC, [offset]) == 0 and cluster.node(coordinator)

    return processes.wait_until(attempt, f"the commit of offset {offset}")


def fetch_offset(node):
    with connect(node) as connection:
        return connection.committed(GROUP, TOPIC, 1)[0]


def try_commit_in_transaction(node):
    """Returns the error code."""
    offsets = wire.array([wire.text(TOPIC) + wire.array([struct.pack(">iq", 0, 1) + wire.text("")])])
    body = wire.text("copier") + wire.text(GROUP) + struct.pack(">qh", 1, 0) + offsets
    with connect(node) as connection:
        return int.from_bytes(connection.call(TXN_OFFSET_COMMIT, 0, body)[-2:])


def try_append(node, acks):
    """Returns the error code."""
    with connect(node) as connection:
        try:
            connection.produce(TOPIC, wire.record_batch([b"order"]), acks=acks)
        except wire.Refused as refusal:
            return refusal.code
    return 0


def run(node, *words):
    return moldau_broker.run(*words, "--bootstrap", f"{node.host}:{node.port}")


class CutOffTest(rig.FaultTest):
    def start(self, **options):
        cluster = self.enterContext(Cluster(overrides=SETTINGS, **options))
        cluster.create_topic(TOPIC, 1)
        return cluster

    def test_former_coordinator_and_leader_tell_nothing_old(self):
        network = self.make_hosts(3)
        cluster = self.start(hosts=network)
        cluster.create_topic("spread", 3)
        victim = commit(cluster, 1, cluster.nodes)
        others = [node for node in cluster.nodes if node is not victim]
        replicas = ",".join(str(node.id) for node in (victim, *others))
        run(victim, "partition", "move", f"{TOPIC}:0", "--replicas", replicas, "--execute")
        run(victim, "partition", "elect")
        processes.wait_until(lambda: try_append(victim, acks=-1) == 0, "the coordinator to lead the topic")
        cluster.wait_until_in_sync()
        self.assertEqual(fetch_offset(victim), (0, 1))

        cut_off(network, cluster, victim)
        commit(cluster, 2, others)
        self.assertRaises(ConnectionError, fetch_offset, victim)
        victim.wait_for_log("this broker is cut off")
        processes.wait_until(lambda: try_append(victim, acks=1) == rig.NOT_LEADER_OR_FOLLOWER, "acks=1 to be rejected")
        self.assertEqual(find_coordinator(victim), (COORDINATOR_NOT_AVAILABLE, -1))
        with connect(victim) as connection:
            self.assertEqual(
                struct.unpack_from(">h", connection.call(LIST_GROUPS, 0, b"")), (COORDINATOR_NOT_AVAILABLE,)
            )
        self.assertEqual(try_commit_in_transaction(victim), NOT_COORDINATOR)
        with connect(victim) as connection:
            connection.call(wire.FIND_COORDINATOR, 0, wire.text(GROUP))
            self.assertEqual(connection.socket.recv(1), b"", "librdkafka asks elsewhere only if the connection ends")
        with connect(victim) as connection:
            self.assertEqual(cluster_state.ask_latest_offsets(connection, TOPIC, 1), {})
        view = cluster_state.ask_metadata(victim.address, [TOPIC])
        self.assertEqual(view.brokers, {node.id for node in others}, "clients are sent to the other brokers")

        def withholds_leaders():
            old_view = cluster_state.ask_metadata(victim.address, ["spread"], with_epochs=False)
            return [partition.leader for partition in old_view.partitions] == [-1] * 3

        processes.wait_until(withholds_leaders, "clients without leader epochs to get no outdated leaders")

        network.heal()
        victim.wait_for_log("no longer cut off")
        cluster.wait_until_in_sync()
        commit(cluster, 3, cluster.nodes)
        # The group may move once more while the cluster heals.
        served = processes.wait_until(
            lambda: [offset for error, offset in map(fetch_offset, cluster.nodes) if error == 0], "a coordinator"
        )
        self.assertEqual(set(served), {3})

    def test_clients_that_know_only_the_former_leader_find_the_new_one(self):
        network = self.make_hosts(3)
        cluster = self.start(hosts=network)
        cluster.wait_until_in_sync()
        victim = cluster.wait_for_leader(TOPIC)
        witness = next(node for node in cluster.nodes if node is not victim)
        address = f"{victim.host}:{victim.port}"
        words = [moldau_broker.binary(), "produce", TOPIC, "--bootstrap", address]
        producer = self.enterContext(subprocess.Popen(words, stdin=subprocess.PIPE, text=True))
        self.addCleanup(producer.kill)
        print("before", file=producer.stdin, flush=True)
        run(victim, "consume", TOPIC, "--from-beginning", "-n", "1")

        cut_off(network, cluster, victim)
        victim.wait_for_log("this broker is cut off")
        processes.wait_until(lambda: victim.id not in cluster_state.ask_metadata(witness.address).brokers, "a fencing")
        producer.communicate("after\n", timeout=processes.DEADLINE_S)
        self.assertEqual(producer.returncode, 0)
        kcat = ["kcat", "-P", "-E", "-b", address, "-t", TOPIC]
        subprocess.run(kcat, input=b"kcat\n", check=True, timeout=processes.DEADLINE_S)
        records = run(victim, "consume", TOPIC, "--from-beginning", "-n", "3").stdout
        self.assertEqual(records.split(), ["before", "after", "kcat"])
        health = moldau_broker.run("cluster", "health", "--bootstrap", address, check=False).stdout
        self.assertIn(f"Fenced: broker {victim.id}", health)
        self.assertNotIn("no active controller", health)
        network.heal()

    def test_others_report_a_broker_whose_port_is_blocked(self):
        network = self.make_hosts(3)
        cluster = Cluster(overrides=SETTINGS, hosts=network)
        for node in cluster.nodes:
            node.own_settings = {"moldau.http.listener": f"{node.host}:9644"}
        self.enterContext(cluster).create_topic(TOPIC, 3)
        watcher, _, blocked = cluster.nodes

        def read_reports():
            return [series for series in prometheus.scrape(f"{watcher.host}:9644") if "unreachable" in series]

        rule = f"add rule inet cuts input tcp dport {blocked.port} reject with tcp reset"
        subprocess.run([*network.prefix(blocked.id), "nft", rule], check=True)
        processes.wait_until(lambda: read_reports() == ['moldau_broker_unreachable{node_id="3"}'], "the report")
        network.heal()
        processes.wait_until(lambda: not read_reports(), "the end of the report")

    def test_brokers_serve_without_controllers(self):
        cluster = self.start(nodes=["broker", "broker", "broker", "controller"])
        coordinator = commit(cluster, 1, cluster.brokers)
        leader = cluster.wait_for_leader(TOPIC)
        cluster.wait_until_in_sync()
        cluster.node(4).kill()
        for node in {coordinator, leader}:
            node.wait_for_log("the lease of this broker has ended")
        self.assertEqual(fetch_offset(commit(cluster, 2, cluster.brokers)), (0, 2))
        self.assertEqual((try_append(leader, acks=1), try_append(leader, acks=-1)), (0, 0))
        with connect(leader) as connection:
            self.assertEqual(cluster_state.ask_latest_offsets(connection, TOPIC, 1)[0][0], 2)

    def test_abandoned_deletion_spares_the_next_topic_of_its_name(self):
        network = self.make_hosts(3)
        cluster = self.start(hosts=network)
        controller = cluster.wait_for_controller()
        victim = next(node for node in cluster.nodes if node is not controller)
        run(victim, "topic", "create", "opens-the-link")
        with connect(victim) as connection:
            network.cut(victim.id, controller.id)
            answer = connection.call(DELETE_TOPICS, 1, wire.array([wire.text(TOPIC)]) + struct.pack(">i", 500))
        self.assertEqual(struct.unpack(">h", answer[-2:])[0], REQUEST_TIMED_OUT)
        with connect(controller) as connection:
            answer = connection.call(DELETE_TOPICS, 1, wire.array([wire.text(TOPIC)]) + struct.pack(">i", 30_000))
        self.assertEqual(answer[-2:], bytes(2))
        run(controller, "topic", "create", TOPIC, "--replication-factor", "2")

        def count_unsent():
            words = (*network.prefix(victim.id), "ss", "--no-header", "--tcp", "state", "fin-wait-1")
            return len(subprocess.run(words, check=True, capture_output=True).stdout.splitlines())

        network.heal()
        processes.wait_until(lambda: count_unsent() == 0, "the system to deliver what it still holds")
        run(victim, "topic", "create", "follows-the-deletion")
        cluster.wait_until_in_sync("follows-the-deletion")
        self.assertTrue(cluster.partitions(TOPIC), "the new topic is still there")


if __name__ == "__main__":
    rig.main()
