#!/usr/bin/env python3
"""Who is connected, who may know it, and what commands say without a quorum."""

import contextlib
import json
import subprocess
import tempfile
import unittest

import integration
from integration import processes

# isort: split
import moldau_broker
import secured
import wire
from cluster import Cluster
from mirrors import Site


@contextlib.contextmanager
def running(*command):
    with subprocess.Popen(
        command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True
    ) as process:
        try:
            yield process
        finally:
            process.kill()


class ClientsTest(unittest.TestCase):
    def test_connections_to_all_brokers_make_one_row(self):
        cluster = self.enterContext(Cluster(3))
        cluster.create_topic("t", 3)
        site = Site(cluster.bootstrap)
        site.write("t", [f"{n}:{'x' * 1000}" for n in range(300)], "-k", ":")
        self.enterContext(running("kcat", "-b", cluster.bootstrap, "-C", "-t", "t", "-X", "client.id=reader"))
        writer = self.enterContext(running(moldau_broker.binary(), "produce", "t", "-b", cluster.bootstrap))

        def find():
            print("a", file=writer.stdin, flush=True)
            clients = site.json("client", "list")
            readers = [each for each in clients if each["reads"] and each["connections"] >= 3]
            writers = [each for each in clients if each["writes"] and each["write_bytes_per_second"] > 0]
            return readers and writers and (readers, writers)

        (reader,), (writing,) = processes.wait_until(find, "both clients")
        expected = {"user": "User:ANONYMOUS", "address": "127.0.0.1", "client_id": "reader", "software": "librdkafka"}
        self.assertLessEqual(expected.items(), reader.items())
        self.assertEqual((reader["reads"], reader["writes"], writing["writes"]), (["t"], [], ["t"]))

    def test_tenant_learns_nothing_about_the_others(self):
        provider = secured.Provider(self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(provider.close)
        settings = secured.RIGHTS_BY_GROUP | provider.broker_settings() | {"moldau.group.stall.ms": 100}
        node = self.enterContext(integration.broker(**settings, **{"offsets.topic.num.partitions": 1}))
        admin, tenant = (
            Site(node.address, "--command-config", provider.client_file(user, groups=groups))
            for user, groups in (("root", ["admins"]), ("alice", []))
        )
        admin.run("topic", "create", "own", "secret")
        admin.run("acl", "grant", "User:alice", "--consumer", "--topic", "own", "--group", "shared")
        admin.write("secret", ["a"])
        for group in ("shared", "other"):
            admin.run("group", "reset-offsets", group, "--topic=own", "--topic=secret", "--to-earliest", "--execute")
        processes.wait_until(lambda: "secret-0" in admin.run("group", "describe", "shared"), "the cause")
        self.assertNotIn("secret", tenant.run("group", "describe", "shared"))
        self.assertNotIn("secret", tenant.rejects("group", "describe", "other"))
        self.assertIn("Describe on the cluster", tenant.rejects("client", "list"))

        # A member of the tenant's group that never fetches, and a throttled stranger with its address and client id.
        admin.write("own", ["x" * 1000] * 100)
        admin.run("quota", "set", "--user", "bob", "--consume", "1KiB")
        member, stranger = (self.enterContext(wire.Connection(node.port)) for _ in range(2))
        secured.log_in_by_token(member, provider.token(sub="alice", groups=[]))
        secured.log_in_by_token(stranger, provider.token(sub="bob", groups=["admins"]))
        member.call(wire.CONSUMER_GROUP_HEARTBEAT, 1, wire.consumer_group_heartbeat_body("shared", "m", 0, ["own"], {}))
        stranger.fetch("own", 0, 0)

        def has_quota_cause(site):
            return any(cause["kind"] == "quota" for cause in site.json("group", "describe", "shared")[0]["causes"])

        processes.wait_until(lambda: has_quota_cause(admin), "the stranger's quota")
        self.assertFalse(has_quota_cause(tenant))
        admin.run("quota", "set", "--user", "alice", "--consume", "1KiB")
        processes.wait_until(lambda: has_quota_cause(tenant), "the tenant's own quota")

    def test_lost_quorum_is_named(self):
        cluster = self.enterContext(Cluster(3))
        cluster.create_topic("t", 3)
        survivor = cluster.nodes[0]
        site = Site(f"{survivor.host}:{survivor.port}")
        partitions = site.json("topic", "describe", "t")[0]["partitions"]
        elsewhere = {each["partition"] for each in partitions if each["leader"] != survivor.id}
        for node in cluster.nodes[1:]:
            node.kill()
        creation = self.enterContext(running(moldau_broker.binary(), "topic", "create", "u", "-b", site.bootstrap))
        self.assertIn("quorum", creation.stderr.readline())
        processes.wait_until(lambda: "quorum" in site.attempt("topic", "list").stderr, "the warning")
        problems = json.loads(site.attempt("cluster", "health", "-o", "json").stdout)["problems"]
        (offline,) = (each["partitions"] for each in problems if each["kind"] == "partition-offline")
        self.assertLessEqual(elsewhere, {each["partition"] for each in offline if each["topic"] == "t"})


if __name__ == "__main__":
    unittest.main()
