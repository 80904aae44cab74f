#!/usr/bin/env python3
"""Nodes find each other by name: after they have exchanged their addresses, and past an address that drops packets."""

import pathlib
import tempfile
import time

import rig
import wire
from hosts import run
from moldau_broker import binary

PORTS = (9092, 9093)  # Each node has a network namespace of its own.


class AddressesTest(rig.FaultTest):
    def setUp(self):
        self.hosts = self.make_hosts(4)
        self.names = pathlib.Path(self.enterContext(tempfile.NamedTemporaryFile()).name)
        # Runs a command with a private /etc/hosts.
        self.with_names = ("unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', self.names)

    def place(self, cluster, numbers, **settings):
        """Moves the nodes to the hosts with these numbers. Their names do not follow."""
        for node, number in zip(cluster.nodes, numbers, strict=True):
            node.move(self.hosts.address(number), PORTS, (*self.hosts.prefix(number), *self.with_names))
            names = {
                "controller.quorum.voters": ",".join(f"{each.id}@node{each.id}:{PORTS[1]}" for each in cluster.nodes),
                "advertised.listeners": f"PLAINTEXT://node{node.id}:{PORTS[0]},CONTROLLER://node{node.id}:{PORTS[1]}",
                **settings,
            }
            node.write_properties({**cluster.settings(), **node.program.settings, **rig.SHORT_SESSIONS, **names})

    def publish_names(self, cluster):
        self.names.write_text("".join(f"{node.host} node{node.id}\n" for node in cluster.nodes))

    def test_cluster_recovers_once_names_follow_exchanged_addresses(self):
        with rig.Cluster(hosts=self.hosts, overrides=rig.SHORT_SESSIONS) as cluster:
            cluster.create_topic(rig.TOPIC, 1)
            self.publish_names(cluster)
            cluster.close()
            self.place(cluster, (2, 3, 1))
            for node in cluster.nodes:
                node.start()
            for node in cluster.nodes:
                node.wait_for_log("another node listens at")
            self.publish_names(cluster)
            cluster.wait_until_complete()
            cluster.wait_until_in_sync()
            leader = cluster.wait_for_leader(rig.TOPIC)
            with wire.Connection(leader.port, host=leader.host) as connection:
                self.assertEqual(rig.produce(connection, rig.TOPIC, b"record"), 0)

    def test_leadership_returns_only_after_name_has_followed_new_address(self):
        settings = {"moldau.address.cache.ms": 8000, "leader.imbalance.check.interval.seconds": 1}
        with rig.Cluster(hosts=self.hosts, overrides=rig.SHORT_SESSIONS) as cluster:
            cluster.close()
            self.place(cluster, (1, 2, 3), **settings)
            self.publish_names(cluster)
            for node in cluster.nodes:
                node.start()
            cluster.wait_until_complete()
            controller = cluster.wait_for_controller()
            moved = next(node for node in cluster.nodes if node is not controller)
            replicas = ":".join(str(node.id) for node in sorted(cluster.nodes, key=lambda node: node is not moved))
            create = ("topic", "create", rig.TOPIC, "--replica-assignment", replicas, "-b", f"node1:{PORTS[0]}")
            run(*self.with_names, binary(), *create)

            def wait_for_return():
                rig.processes.wait_until(lambda: cluster.wait_for_leader(rig.TOPIC) is moved, "the leader's return")

            # This return shows that the controller knows the first address.
            moved.stop()
            moved.start()
            wait_for_return()
            moved.stop()
            self.place(cluster, [4 if node is moved else node.id for node in cluster.nodes], **settings)
            moved.start()
            cluster.wait_until_in_sync()

            def has_decided():
                waits = any(f"returns to broker {moved.id} once" in line for line in controller.server.lines())
                return waits or cluster.wait_for_leader(rig.TOPIC) is moved

            rig.processes.wait_until(has_decided, "the controller's decision")
            self.assertIsNot(cluster.wait_for_leader(rig.TOPIC), moved)
            published_at = time.monotonic()
            self.publish_names(cluster)
            wait_for_return()
            self.assertGreater(time.monotonic() - published_at, 8)

    def test_dynamic_quorum_moves_to_new_addresses_all_at_once(self):
        with rig.Cluster(has_initial_controllers=True, overrides=rig.SHORT_SESSIONS) as cluster:
            cluster.create_topic(rig.TOPIC, 1)
            ports = rig.processes.free_ports(2 * len(cluster.nodes))
            cluster.close()
            for node in cluster.nodes:
                node.move(node.host, (ports.pop(), ports.pop()), ())
            for node in cluster.nodes:
                node.write_properties({**cluster.settings(), **node.program.settings, **rig.SHORT_SESSIONS})
                node.start()
            cluster.wait_until_in_sync(rig.TOPIC)
            # The two that remain reach each other only if the log has their new addresses.
            cluster.wait_for_controller().stop()
            cluster.wait_for_controller()
            leader = cluster.wait_for_leader(rig.TOPIC)
            with wire.Connection(leader.port, host=leader.host) as connection:
                self.assertEqual(rig.produce(connection, rig.TOPIC, b"record"), 0)

    def test_name_is_reached_although_its_first_address_drops_packets(self):
        with rig.Cluster(1, hosts=self.hosts) as cluster:
            run(*self.hosts.prefix(2), "nft", "add rule inet cuts input drop")
            self.names.write_text(f"{self.hosts.address(2)} broker\n{self.hosts.address(1)} broker\n")
            # The timeout outlasts the test, so the second address must be tried before the first has timed out.
            options = ("--timeout", "1h", "--bootstrap", f"broker:{cluster.node(1).port}")
            run(*self.with_names, binary(), "cluster", "id", *options)


if __name__ == "__main__":
    rig.main()
