#!/usr/bin/env python3
"""Rights by group, rules and checked records where several nodes take part."""

import struct
import tempfile
import unittest

import rig  # It makes the modules of tests/lib known.

# isort: split
import processes
import secured
import wire
from cluster import Cluster
from mirrors import Site
from schema_registry import Registry, avro_record, framed

CREATE_DELEGATION_TOKEN = 38
NOT_ENOUGH_REPLICAS, TOKEN_REQUEST_NOT_ALLOWED = 19, 64


class SaslCluster(Cluster):
    def wait_until_complete(self):
        for node in self.brokers:
            node.wait_for_log("moldau ready")


class TeamsTest(unittest.TestCase):
    def test_groups_reach_the_controller_and_a_deny_wins(self):
        provider = secured.Provider(self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(provider.close)
        settings = {"moldau.oauthbearer.groups.claim": "realm.roles", "delegation.token.secret.key": "secret"}
        settings = secured.RIGHTS_BY_GROUP | provider.broker_settings() | settings
        cluster = self.enterContext(SaslCluster(["controller", "broker"], overrides=settings))

        def alice_in(*groups):
            login = provider.client_file("-".join(("as", *groups)), sub="alice", realm={"roles": groups})
            return Site(cluster.bootstrap, "--command-config", login)

        admin, member, intern, stranger = alice_in("admins"), alice_in("shop"), alice_in("shop", "interns"), alice_in()
        admin.run("acl", "grant", "Group:shop", "--operation", "All", "--topic", "shop-*")
        admin.run("acl", "deny", "group:interns", "--operation", "Write,Delete", "--topic", "*")
        member.run("topic", "create", "shop-a")
        for user in (intern, stranger):
            member.write("shop-a", ["a"])  # The broker remembers this decision.
            self.assertIn("AUTHORIZATION_FAILED", user.rejects("produce", "shop-a", stdin="a\n").upper())
            user.rejects("topic", "delete", "shop-a")
        self.assertIn("Group:a", admin.rejects("acl", "deny", "Groups:a", "--operation", "Read", "--topic", "t"))
        with wire.Connection(cluster.node(2).port) as connection:
            secured.log_in_by_token(connection, provider.token(realm={"roles": ["interns"]}))
            response = connection.call(CREATE_DELEGATION_TOKEN, 1, struct.pack(">iq", 0, -1))
            self.assertEqual(struct.unpack_from(">h", response), (TOKEN_REQUEST_NOT_ALLOWED,))
        admin.run("acl", "grant", "Group:ops", "--operation", "Describe,Alter,AlterConfigs", "--cluster")
        self.assertIn("may not describe", alice_in("ops").rejects("cluster", "drain", 2))
        explain = ("acl", "explain", "alice", "--topic", "shop-a", "--operation", "Write", "--member-of", "shop")
        self.assertIn("Allow Group:shop", admin.run(*explain))
        self.assertIn("Deny Group:interns", admin.attempt(*explain, "--member-of", "interns").stdout)

    def test_token_without_the_claim_escapes_no_denial(self):
        provider = secured.Provider(self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(provider.close)
        settings = secured.RIGHTS_BY_GROUP | provider.broker_settings()
        cluster = self.enterContext(SaslCluster(["controller", "broker"], overrides=settings))
        claims = {"admin": {"groups": ["admins"]}, "empty": {"groups": []}, "misspelled": {"group": ["interns"]}}
        admin, empty, misspelled = (
            Site(cluster.bootstrap, "--command-config", provider.client_file(name, sub="alice", **claim))
            for name, claim in claims.items()
        )
        admin.run("acl", "grant", "User:alice", "--operation", "All", "--topic", "shop-*")
        admin.run("acl", "grant", "Group:bank", "--operation", "All", "--topic", "bank-*")
        admin.run("acl", "deny", "Group:interns", "--operation", "Write,Delete", "--topic", "*")
        misspelled.run("topic", "create", "shop-a")
        misspelled.rejects("topic", "create", "bank-a")
        empty.write("shop-a", ["a"])
        self.assertIn("AUTHORIZATION_FAILED", misspelled.rejects("produce", "shop-a", stdin="a\n").upper())
        misspelled.rejects("topic", "delete", "shop-a")
        broker = cluster.node(2)
        broker.wait_for_log("lacks the claim 'groups'")
        broker.stop()
        broker.properties.write_text(broker.properties.read_text() + "moldau.oauthbearer.groups.claim.optional=true\n")
        broker.start()
        processes.wait_until(lambda: misspelled.attempt("topic", "delete", "shop-a").returncode == 0, "the deletion")

    def test_rule_for_replicas_holds_for_moves(self):
        site = Site(self.enterContext(Cluster(["broker,controller", "broker"])).bootstrap)
        site.run("topic", "create", "old", "--replica-assignment", 1)
        site.run("rule", "set", "safe", "--replicas", "2..")
        site.run("partition", "move", "old", "--replicas", 2, "--execute")
        site.run("partition", "move", "old", "--replicas", "2,1", "--execute")
        shrinking = ("partition", "move", "old", "--replicas", 2, "--fewer-replicas", "--execute")
        self.assertIn("rule 'safe'", site.rejects(*shrinking))

    def test_schemas_of_another_node_pass_at_once_and_are_deferred_without_it(self):
        registry = Registry(processes.free_ports(1)[0])
        cluster = Cluster(["broker,controller", "broker"], overrides={"min.insync.replicas": 1})
        cluster.node(2).own_settings["moldau.registry.listener"] = registry.address
        site = Site(self.enterContext(cluster).bootstrap)
        site.run("topic", "create", "_schemas", "--replica-assignment", 2, "-c", "cleanup.policy=compact")
        registry.register("t-value", avro_record("r"))
        site.run("topic", "create", "t", "--replica-assignment", 1, "-c", "confluent.value.schema.validation=true")
        cluster.node(1).wait_for_log("loaded 1 schema in")
        cluster.wait_until_in_sync("t")
        connection = self.enterContext(wire.Connection(cluster.node(1).port))
        for number in range(20):
            known = registry.register("t-value", avro_record("r", f"f{number}"))
            self.assertEqual(rig.produce(connection, "t", framed(known)), number)
        cluster.node(2).kill()
        self.assertEqual(rig.produce(connection, "t", framed(1)), 20)
        # The second batch must not overtake the first.
        connection.name_software()
        for sequence, schema_id in enumerate((known + 1, known)):
            with self.assertRaises(wire.Refused) as refusal:
                connection.produce("t", wire.idempotent_batch(framed(schema_id), 7, sequence))
            self.assertEqual(refusal.exception.code, NOT_ENOUGH_REPLICAS)
        self.assertEqual(cluster.node(1).stop(), 0)


if __name__ == "__main__":
    rig.main()
