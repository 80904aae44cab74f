#!/usr/bin/env python3
"""Who may define a mirror, where it may connect, and what it says of a wrong login."""

import pathlib
import socket
import tempfile
import unittest

import integration
from integration import processes

# isort: split
import secured
from mirrors import ANY_LOOPBACK_PORT, Site

USERS = {"admin": "admin-secret", "mirror": "mirror-secret", "app": "app-secret"}
SECURED = {
    "sasl.enabled.mechanisms": "PLAIN",
    "sasl.mechanism.inter.broker.protocol": "PLAIN",
    "listener.name.plaintext.plain.sasl.jaas.config": secured.plain_users(**USERS),
    "authorizer.class.name": secured.AUTHORIZER,
    "super.users": "User:admin;User:ANONYMOUS",
    "offsets.topic.num.partitions": 1,
}


class SecuredNodes(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def login(self, file, user, password=None, **more):
        jaas = f'{secured.PLAIN_MODULE} required username="{user}" password="{password or USERS[user]}";'
        settings = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN", "sasl.jaas.config": jaas}
        return secured.write_properties(self.directory / file, {**settings, **more})

    def start_secured(self, **settings):
        node = self.enterContext(integration.secured_broker("SASL_PLAINTEXT", **SECURED, **settings))
        return Site(node.address, "--command-config", self.login("admin", "admin"))


class AccessTest(SecuredNodes):
    def test_broker_contacts_no_host_that_its_files_do_not_allow(self):
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        listener.setblocking(False)
        address = f"127.0.0.1:{listener.getsockname()[1]}"
        settings = {"moldau.mirror.config.dir": self.directory / "mirrors"}
        site = Site(self.enterContext(integration.broker(**settings)).address)
        self.login("x.properties", "app", **{"bootstrap.servers": address})
        create = ("--source", address, "--topics", ".*", "--execute")
        self.assertIn("moldau.mirror.allowed.hosts", site.rejects("mirror", "create", "dr", *create))
        self.assertIn("name", site.rejects("mirror", "create", "../x", *create))
        site.rejects("config", "alter", "--brokers", "--add", "moldau.mirror.allowed.hosts=127.0.0.1")
        self.assertEqual(site.json("mirror", "list"), [])

        keys = ("--add", f"moldau.mirror.dr.bootstrap.servers={address}", "--add", "moldau.mirror.dr.topics.include=t")
        site.run("config", "alter", "--brokers", *keys)
        processes.wait_until(lambda: "allowed.hosts" in site.run("mirror", "describe", "dr"), "the round's problem")
        self.assertRaises(BlockingIOError, listener.accept)

    def test_create_names_wrong_password_and_missing_rights_and_then_copies_acls(self):
        source = self.start_secured()
        target = self.start_secured(**{"moldau.mirror.config.dir": self.directory})
        source.run("topic", "create", "t")
        source.write("t", ["a", "b"])
        source.run("acl", "grant", "app", "--producer", "--topic", "t")
        create = ("mirror", "create", "dr", "--topics", "t", "--acls", "User:app", "--execute")
        address = {"bootstrap.servers": source.bootstrap}

        self.login("dr.properties", "mirror", "wrong-secret", **address)
        message = target.rejects(*create)
        self.assertIn("password", message)
        self.assertNotIn("wrong-secret", message)
        self.login("dr.properties", "mirror", **address)
        for right, resource in (("Describe", ("--topic", "t")), ("Read", ("--topic", "t"))):
            source.run("acl", "grant", "mirror", "--operation", right, *resource)
            self.assertIn("Read" if right == "Describe" else "DescribeConfigs", target.rejects(*create))
        source.run("acl", "grant", "mirror", "--operation", "DescribeConfigs", "--topic", "t")
        self.assertIn("Describe on the cluster", target.rejects(*create))
        self.assertEqual(target.json("mirror", "list"), [])

        source.run("acl", "grant", "mirror", "--operation", "Describe", "--cluster")
        target.run(*create)
        target.wait_for("dr", "t", high_watermark=2)
        acls = target.run("acl", "list")
        self.assertIn("User:app", acls)
        self.assertNotIn("User:mirror", acls)

        # After a failover the source decides no rights, even while the mirror copies another topic.
        target.run("mirror", "failover", "dr", "--execute")
        target.run("acl", "revoke", "app", "--all")
        source.run("topic", "create", "u")
        source.run("acl", "grant", "mirror", "--operation", "All", "--topic", "u")
        for _ in range(2):
            target.run("mirror", "alter", "dr", "--topics", "t,u", "--execute")
            target.wait_for("dr", "u", phase="copying")
        self.assertNotIn("User:app", target.run("acl", "list"))
        self.assertIn("ACLs are not copied", target.run("mirror", "describe", "dr"))
        self.assertIn("that the source lacks", target.rejects("mirror", "promote", "dr", "--execute"))
        target.run("mirror", "alter", "dr", "--acls", "", "--execute")
        target.run("mirror", "promote", "dr", "--execute")

    def test_paused_mirror_says_that_revoked_rights_stay(self):
        source = self.start_secured()
        target = self.start_secured(**{"moldau.mirror.config.dir": self.directory})
        self.login("dr.properties", "admin", **{"bootstrap.servers": source.bootstrap})
        source.run("topic", "create", "t")
        source.run("acl", "grant", "app", "--operation", "Read", "--topic", "t")
        target.run("mirror", "create", "dr", "--topics", "t", "--acls", "User:app", "--execute")
        target.run("mirror", "pause", "dr", "--execute")
        source.run("acl", "revoke", "app", "--all")
        self.assertIn("has 1 ACL that the source lacks", target.attempt("mirror", "verify", "dr").stdout)
        self.assertIn("ACLs are not copied", target.attempt("cluster", "health").stdout)
        target.run("mirror", "resume", "dr", "--execute")
        target.run("mirror", "verify", "dr")
        self.assertNotIn("User:app", target.run("acl", "list"))

    def test_group_that_the_source_hides_holds_promotion_back(self):
        source = self.start_secured()
        target = self.start_secured(**{"moldau.mirror.config.dir": self.directory})
        self.login("dr.properties", "mirror", **{"bootstrap.servers": source.bootstrap})
        source.run("topic", "create", "t")
        source.write("t", ["a", "b"])
        source.run("consume", "t", "--group", "readers", "--from-beginning", "--max-messages", 1)
        source.run("acl", "grant", "mirror", "--operation", "All", "--topic", "t")
        describe = ("mirror", "--operation", "Describe", "--group", "readers")
        source.run("acl", "grant", *describe)
        target.run("mirror", "create", "dr", "--topics", "t", "--execute")
        processes.wait_until(lambda: "readers" in target.run("group", "list"), "the copied offset")

        source.run("acl", "revoke", *describe)
        processes.wait_until(lambda: "may not describe" in target.run("mirror", "describe", "dr"), "the problem")
        self.assertIn("'readers'", target.rejects("mirror", "promote", "dr", "--wait", "1s", "--execute"))
        source.run("group", "delete", "readers")
        source.run("acl", "grant", *describe)
        target.run("mirror", "promote", "dr", "--execute")

    def test_only_right_to_alter_cluster_changes_keys_of_mirrors(self):
        source = Site(self.enterContext(integration.broker()).address)
        source.run("topic", "create", "t")
        admin = self.start_secured(**ANY_LOOPBACK_PORT)
        admin.run("mirror", "create", "dr", "--source", source.bootstrap, "--topics", "t", "--execute")
        admin.run("acl", "grant", "app", "--operation", "All", "--topic", "*")
        for right in ("AlterConfigs", "DescribeConfigs", "Create", "Describe"):
            admin.run("acl", "grant", "app", "--operation", right, "--cluster")
        app = Site(admin.bootstrap, "--command-config", self.login("app", "app"))
        for command in (
            "config alter --brokers --add moldau.mirror.dr.topics.include=.*",
            "mirror alter dr --throttle 1MiB --execute",
            "config alter --topic t --add moldau.mirror.state=promoted",
            "config alter --topic t --delete moldau.mirror.state",
            "topic create u --config moldau.mirror.name=dr --config moldau.mirror.state=mirroring",
            "mirror failover dr --execute",
        ):
            with self.subTest(command):
                self.assertIn("Alter", app.rejects(*command.split()))
        app.run("config", "alter", "--topic", "t", "--add", "min.insync.replicas=1")
        self.assertEqual(admin.states("dr"), {"t": "mirroring"})


if __name__ == "__main__":
    unittest.main()
