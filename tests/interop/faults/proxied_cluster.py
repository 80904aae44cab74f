"""Three nodes that clients reach only through proxies, and the administration that the cases need."""

import struct

import cluster
import cluster_state
import processes
import wire

from faults.traps import TrapProxy

CREATE_TOPICS, ELECT_LEADERS, ALTER_PARTITION_REASSIGNMENTS = 19, 43, 45
NO_TAGS = cluster_state.NO_TAGS
TIMEOUT = struct.pack(">i", 30_000)
COORDINATOR_TOPICS = ("__consumer_offsets", "__transaction_state")


def numbers(values):
    return [struct.pack(">i", value) for value in values]


class ProxiedCluster(cluster.Cluster):
    """`traps` maps client ids to their traps. Clients begin at `proxy_addresses`."""

    def __init__(self, target, session_s):
        settings = {
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CLIENT:PLAINTEXT,CONTROLLER:PLAINTEXT",
            "auto.leader.rebalance.enable": "false",
            "broker.session.timeout.ms": 1000 * session_s,
            "broker.heartbeat.interval.ms": 1000,
            "controller.quorum.fetch.timeout.ms": 1000 * session_s,
            "group.consumer.min.heartbeat.interval.ms": 1000,
            "group.consumer.heartbeat.interval.ms": 1000,
            # With one partition each, one node coordinates all cases.
            "offsets.topic.num.partitions": 1,
            "transaction.state.log.num.partitions": 1,
        }
        super().__init__(3, target, settings)
        self.traps = {}
        self.successor = self.nodes[0]  # the second replica of the partitions that are created or moved from now on
        self._ports, self._proxies = {}, {}
        addresses = []
        for node in self.nodes:
            port, proxy_port = processes.free_ports(2)
            direct, controller = f"PLAINTEXT://{node.host}:{node.port}", f"{node.host}:{node.controller_port}"
            addresses.append(f"{node.host}:{proxy_port}")
            node.own_settings = {
                "listeners": f"{direct},CLIENT://{node.host}:{port},CONTROLLER://{controller}",
                "advertised.listeners": f"{direct},CLIENT://{addresses[-1]}",
            }
            self._ports[node] = proxy_port, port
        self.proxy_addresses = ",".join(addresses)

    def start(self):
        super().start()
        for node in self.nodes:
            self._open_proxy(node)
        for key_type, topic in enumerate(COORDINATOR_TOPICS):
            self._call(wire.FIND_COORDINATOR, 1, wire.text("any") + struct.pack("b", key_type))
            self.wait_until_in_sync(topic)
        return self

    def kill(self, node):
        """Closes the node's proxy too, so that clients get the refusals of a dead process."""
        self._proxies.pop(node).close()
        node.kill()

    def restore(self):
        """Starts killed nodes, and waits until all replicas are in sync."""
        for node in self.nodes:
            if not node.server:
                node.start()
                self._open_proxy(node)
        self.wait_until_complete()
        self.wait_until_in_sync()

    def add_topic(self, topic, leaders):
        """Creates a topic with a partition for each of the nodes `leaders`."""
        partitions = [
            struct.pack(">i", index) + wire.array(self._replicas(leader)) for index, leader in enumerate(leaders)
        ]
        described = wire.text(topic) + struct.pack(">ih", -1, -1) + wire.array(partitions) + wire.array([])
        self._call(CREATE_TOPICS, 2, wire.array([described]) + TIMEOUT + struct.pack("?", False))
        self.wait_until_in_sync(topic)

    def move_leaders(self, topics, node):
        """Lets the node lead all partitions of the topics, and waits until all nodes know that."""
        indexes = {topic: sorted(self.partitions(topic)) for topic in topics}
        replicas = wire.compact_array(self._replicas(node))
        targets = {topic: [each + replicas + NO_TAGS for each in numbers(indexes[topic])] for topic in topics}
        moves = [wire.compact_text(topic) + wire.compact_array(targets[topic]) + NO_TAGS for topic in topics]
        body = NO_TAGS + TIMEOUT + wire.compact_array(moves) + NO_TAGS
        elections = wire.array([wire.text(topic) + wire.array(numbers(indexes[topic])) for topic in topics])

        def move():
            self._call(ALTER_PARTITION_REASSIGNMENTS, 0, body)
            self._call(ELECT_LEADERS, 0, elections + TIMEOUT)
            return self.leaders(topics) == {node.id}

        processes.wait_until(move, f"node {node.id} as the leader of {topics}")

    def leaders(self, topics):
        """Returns the ids of the nodes that lead a partition of the topics in the view of any running node."""
        return {each.leader for view in self.views(topics).values() for each in view.partitions}

    def connect_to_leader(self, topic, index=0):
        return wire.Connection(self.wait_for_leader(topic, index).port)

    def _open_proxy(self, node):
        self._proxies[node] = TrapProxy(*self._ports[node], node.id, self.traps)

    def _replicas(self, leader):
        others = [node.id for node in self.nodes if node is not leader]
        return numbers([leader.id, *sorted(others, key=lambda node_id: node_id != self.successor.id)])

    def _call(self, api, version, body):
        with wire.Connection(next(node for node in self.nodes if node.is_running).port) as connection:
            connection.call(api, version, body)
