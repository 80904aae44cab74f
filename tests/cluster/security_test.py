#!/usr/bin/env python3
"""Secured clusters under load: kills, a full restart, renewed certificates, and the way from plaintext to security.

MOLDAU_ROUNDS sets the number of kills.
"""

import os
import re
import ssl
import struct
import time
import unittest
import unittest.mock

import rig

# isort: split
import moldau_broker
import processes
import secured
import wire
from cluster import Cluster

ROUNDS = int(os.environ.get("MOLDAU_ROUNDS", "3"))
DENIED = 6
DESCRIBE_ACLS = 29


def start_load(cluster, **settings):
    words = " ".join(f"{key}={value}" for key, value in settings.items())
    with unittest.mock.patch.dict(os.environ, CLUSTER_LOAD_SETTINGS=words):
        load = rig.Load(cluster, "produce")
    load.wait_for_progress()
    return load


class SecurityTest(rig.FaultTest):
    def test_nothing_is_lost_through_kills_restarts_and_renewals(self):
        settings = {**rig.SHORT_SESSIONS, "moldau.ssl.reload.interval.ms": 100}
        with secured.InitCluster(3, settings) as cluster:
            cluster.run("topic", "create", rig.TOPIC, "--partitions", rig.PARTITIONS)
            alice = cluster.directory / "alice"
            cluster.run("user", "create", "alice", "--write-config", alice)
            cluster.run("acl", "grant", "alice", "--producer", "--consumer", "--topic", rig.TOPIC, "--group", "*")
            cluster.run("acl", "grant", "alice", "--topic", "own-*", "--operation", "Create")
            self.check_forwarding(cluster, alice)
            load = start_load(
                cluster,
                **{
                    "security.protocol": "sasl_ssl",
                    "sasl.mechanisms": "SCRAM-SHA-512",
                    "sasl.username": "alice",
                    "sasl.password": re.search(r'password="(\w+)"', alice.read_text())[1],
                    "ssl.ca.location": cluster.files / "ca.pem",
                },
            )
            kills = []
            for number in range(ROUNDS):
                node_id, begin = number % 3 + 1, time.monotonic_ns()
                cluster.servers[node_id].kill()
                load.wait_for_progress()
                kills.append((begin, time.monotonic_ns()))
                cluster.start(node_id)
                cluster.wait_until_healthy()
            moldau_broker.run("security", "renew", str(cluster.files))
            for server in cluster.servers.values():
                processes.wait_until(
                    lambda server=server: "has reloaded" in server.tail(1000), "the reload", server=server
                )
            load.wait_for_progress()
            for server in cluster.servers.values():
                server.kill()
            cluster.start_all()
            load.wait_for_progress()
            cluster.wait_until_healthy()
            written = load.finish()
            print(rig.describe_pauses("after kill -9", [rig.longest_pause_s(written, *kill) for kill in kills]))
            self.check_records(written)

    def test_restarted_controller_does_not_apply_its_old_acls(self):
        cluster = secured.InitCluster(3, rig.SHORT_SESSIONS)
        properties = cluster.files / "node3/server.properties"
        port = int(re.search(r"CONTROLLER://127.0.0.1:(\d+)", properties.read_text())[1])
        login = re.search(r"(?m)^listener.name.controller.plain.sasl.jaas.config=.*(?=;)", properties.read_text())[0]
        with properties.open("a") as file:
            file.write(f"process.roles=controller\nlisteners=CONTROLLER://127.0.0.1:{port}\n")
            file.write(f'advertised.listeners=CONTROLLER://127.0.0.1:{port}\n{login} user_alice="a";\n')
            file.write("controller.quorum.fetch.max.bytes=1\n")  # it catches up batch by batch
        context = ssl.create_default_context(cafile=cluster.files / "ca.pem")

        def may_list_acls():
            with wire.Connection(port) as connection:
                connection.socket = context.wrap_socket(connection.socket, server_hostname="localhost")
                secured.log_in_plainly(connection, "alice", "a")
                any_acl = struct.pack(">bhbhhbb", 1, -1, 1, -1, -1, 1, 1)
                return struct.unpack_from(">ih", connection.call(DESCRIBE_ACLS, 1, any_acl))[1] == 0

        with cluster:
            cluster.run("acl", "grant", "alice", "--cluster", "--operation", "Describe")
            processes.wait_until(may_list_acls, "the grant")
            # After this restart it is a follower, which remembers its leader and so has no election to wait for.
            cluster.servers[3].stop()
            cluster.run("acl", "grant", "bob", "--cluster", "--operation", "Describe")
            cluster.start(3)
            cluster.servers[3].wait_for_line(moldau_broker.START_LINE)
            self.assertTrue(may_list_acls())
            cluster.servers[3].stop()
            for number in range(100):
                cluster.run("acl", "grant", f"user{number}", "--cluster", "--operation", "Describe")
            cluster.run("acl", "revoke", "alice", "--cluster")
            cluster.start(3)
            cluster.servers[3].wait_for_line(moldau_broker.START_LINE)
            self.assertFalse(may_list_acls())
            self.assertEqual(cluster.servers[3].stop(), 0)

    def check_forwarding(self, cluster, alice):
        """Each broker lets the controller see the client's principal."""
        for port in cluster.ports:
            at = ("--bootstrap", f"127.0.0.1:{port}")
            processes.wait_until(
                lambda at=at, port=port: cluster.run(
                    "topic", "create", f"own-{port}", *at, config=alice, check=False
                ).returncode
                == 0,
                "the grant",
            )
            self.assertEqual(cluster.run("topic", "create", "other", *at, config=alice, check=False).returncode, DENIED)
        logs = "".join(cluster.log_path(node_id).read_text() for node_id in cluster.ids)
        self.assertEqual(len(re.findall(r"topic own-\d+ created.* at 127.0.0.1 as User:alice", logs)), 2)

    def test_plaintext_cluster_is_secured_by_rolling_restarts(self):
        """The steps of docs/operating/security.md. Nodes log in by SCRAM, with sessions of a few seconds."""
        with Cluster(overrides=rig.SHORT_SESSIONS, has_initial_controllers=True) as cluster:
            cluster.create_topic(rig.TOPIC, rig.PARTITIONS)
            authority = secured.Authority(cluster.directory)
            moldau_broker.run(
                "user", "create", "node", "--password-file", "/dev/stdin", "-b", cluster.bootstrap, stdin="n"
            )
            admin = secured.write_properties(
                cluster.directory / "admin",
                {
                    "security.protocol": "SASL_SSL",
                    "sasl.mechanism": "SCRAM-SHA-256",
                    "sasl.username": "node",
                    "sasl.password": "n",
                    "ssl.ca.location": authority.certificate,
                },
            )
            ports = {node.id: processes.free_ports(2) for node in cluster.nodes}
            secure_bootstrap = ",".join(f"127.0.0.1:{port}" for port, _ in ports.values())
            login = f'{secured.SCRAM_MODULE} required username="node" password="n";'

            def roll(settings_of):
                for node in cluster.nodes:
                    node.stop()
                    with node.properties.open("a") as file:
                        file.writelines(f"{key}={value}\n" for key, value in settings_of(node).items())
                    node.start()
                    node.server.wait_for_line(moldau_broker.START_LINE)
                    if has_listeners:
                        moldau_broker.run(
                            "cluster", "health", "--wait", "80s", "--command-config", admin, "-b", secure_bootstrap
                        )
                    else:
                        cluster.wait_until_in_sync()
                    load.wait_for_progress()

            def listeners(node, with_plaintext):
                secure = f"SECURE://127.0.0.1:{ports[node.id][0]},QUORUM://127.0.0.1:{ports[node.id][1]}"
                plain = f",PLAINTEXT://127.0.0.1:{node.port},CONTROLLER://127.0.0.1:{node.controller_port}"
                return dict.fromkeys(("listeners", "advertised.listeners"), secure + (plain if with_plaintext else ""))

            load, has_listeners = start_load(cluster), False
            roll(
                lambda node: {
                    **listeners(node, True),
                    "controller.listener.names": "CONTROLLER,QUORUM",
                    "listener.security.protocol.map": (
                        "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:SASL_SSL,QUORUM:SASL_SSL"
                    ),
                    "ssl.keystore.location": authority.issue(f"node{node.id}"),
                    "ssl.truststore.location": authority.certificate,
                    "sasl.enabled.mechanisms": "SCRAM-SHA-256",
                    "sasl.mechanism.inter.broker.protocol": "SCRAM-SHA-256",
                    "sasl.mechanism.controller.protocol": "SCRAM-SHA-256",
                    "listener.name.secure.scram-sha-256.sasl.jaas.config": login,
                    "listener.name.quorum.scram-sha-256.sasl.jaas.config": login,
                    "listener.name.quorum.connections.max.reauth.ms": 2000,
                }
            )
            quorum = ",".join(f"127.0.0.1:{port}" for _, port in ports.values())
            roll(
                lambda _: {
                    "inter.broker.listener.name": "SECURE",
                    "controller.listener.names": "QUORUM,CONTROLLER",
                    "controller.quorum.bootstrap.servers": quorum,
                }
            )
            self.check_records(load.finish())
            as_node = ("--command-config", admin, "-b", secure_bootstrap)
            deletion = moldau_broker.run("user", "delete", "node", *as_node, check=False)
            self.assertIn("The nodes log in as 'node'", deletion.stderr)

            cluster.bootstrap, has_listeners = secure_bootstrap, True
            moldau_broker.run("topic", "delete", rig.TOPIC, "-b", secure_bootstrap, "--command-config", admin)
            moldau_broker.run(
                "topic", "create", rig.TOPIC, "--partitions", "3", "-b", secure_bootstrap, "--command-config", admin
            )
            load = start_load(
                cluster,
                **{
                    "security.protocol": "sasl_ssl",
                    "sasl.mechanisms": "SCRAM-SHA-256",
                    "sasl.username": "node",
                    "sasl.password": "n",
                    "ssl.ca.location": authority.certificate,
                },
            )
            roll(
                lambda node: {
                    **listeners(node, False),
                    "controller.listener.names": "QUORUM",
                    "authorizer.class.name": secured.AUTHORIZER,
                    "super.users": "User:node",
                }
            )
            self.check_records(load.finish())
            self.assertFalse(any(processes.answers(node.port) for node in cluster.nodes))


if __name__ == "__main__":
    rig.main()
