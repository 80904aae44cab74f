#!/usr/bin/env python3
"""ACLs and quotas on a node from `moldau security init`, managed by the command line."""

import base64
import json
import re
import ssl
import struct
import subprocess
import unittest

from integration import SHARDS, processes

# isort: split
import secured
import wire

USAGE, NOT_FOUND, EXISTS, DENIED = 2, 4, 5, 6
CREATE_DELEGATION_TOKEN = 38


class SecuredNodeTest(unittest.TestCase):
    def setUp(self):
        settings = {
            "moldau.shards": SHARDS,
            "group.initial.rebalance.delay.ms": 0,
            "quota.window.num": 2,
            "offsets.topic.num.partitions": 2,
            "transaction.state.log.num.partitions": 2,
            "controller.quota.window.num": 1,
        }
        self.cluster = self.enterContext(secured.InitCluster(1, settings))
        self.admin("topic create orders logs-a logs-secret")
        self.alice_file = self.cluster.directory / "alice.properties"
        self.admin(f"user create alice --write-config {self.alice_file}")
        self.password = re.search(r'password="(\w+)"', self.alice_file.read_text())[1]

    def tearDown(self):
        self.assertEqual(self.cluster.servers[1].stop(), 0)

    def admin(self, command, **options):
        return self.cluster.run(*command.split(), **options)

    def alice(self, command, stdin=None):
        return self.cluster.run(*command.split(), config=self.alice_file, stdin=stdin, check=False)

    def connect(self, token_file=None):
        """Returns a connection on which alice has logged in, by her password or a token."""
        connection = self.enterContext(wire.Connection(self.cluster.ports[0]))
        context = ssl.create_default_context(cafile=self.cluster.files / "ca.pem")
        connection.socket = context.wrap_socket(connection.socket, server_hostname="localhost")
        if token_file:
            login = re.findall(r'username="(.*?)" password="(.*?)"', token_file.read_text())[-1]
            secured.log_in_by_scram(connection, *login, extensions=",tokenauth=true")
        else:
            secured.log_in_by_scram(connection, "alice", self.password)
        return connection

    def test_producer_may_write_one_topic_only(self):
        self.assertEqual(self.alice("produce orders", "x\n").returncode, DENIED)
        self.admin("acl grant alice --producer --topic orders")
        self.assertEqual(self.alice("produce orders --idempotent", "x\n").returncode, 0)
        self.assertEqual([row.split()[0] for row in self.alice("topic list").stdout.splitlines()[1:]], ["orders"])
        for command in (
            "produce logs-a",
            "consume orders --from-beginning --exit-at-end",
            "topic delete orders",
            "topic create more",
            "acl grant alice --cluster --operation All",
            "user list",
            "quota list",
            "quota set --user alice --produce 1GB",
            "user delete alice",
            "config describe --topic orders",
        ):
            with self.subTest(command):
                done = self.alice(command, "x\n")
                self.assertEqual(done.returncode, DENIED, done.stderr)
        self.assertIn(
            "User:alice at 127.0.0.1 is denied Read on Topic 'orders': no ACL allows it",
            self.cluster.log_path(1).read_text(),
        )
        self.admin("acl revoke alice --topic orders")
        self.assertEqual(self.alice("produce orders", "x\n").returncode, DENIED)
        self.assertEqual(self.admin("acl revoke alice --topic orders", check=False).returncode, NOT_FOUND)
        self.assertEqual(
            self.admin(f"user create alice --write-config {self.alice_file}", check=False).returncode, EXISTS
        )
        self.assertEqual(
            [
                path.name
                for path in self.cluster.files.rglob("*.p*")
                if path.stat().st_mode & 0o044
                and re.search(b"PRIVATE KEY|password", path.read_bytes())
                and "data" not in path.parts
            ],
            [],
        )

    def test_deny_overrules_a_prefix_and_survives_a_restart(self):
        self.admin("acl grant alice --consumer --topic logs-* --group readers")
        self.admin("acl deny alice --topic logs-secret --operation Read --host 127.0.0.0/8")
        self.admin("produce logs-a", stdin="open\n")
        self.cluster.servers[1].kill()
        self.cluster.start_all()
        self.assertEqual(self.alice("consume logs-a --group readers --from-beginning --exit-at-end").stdout, "open\n")
        self.assertEqual(self.alice("consume logs-a --group others --exit-at-end").returncode, DENIED)
        self.assertRaisesRegex(RuntimeError, "error 29$", self.connect().fetch, "logs-secret", 0, 0)
        explained = self.admin("acl explain alice --consumer --topic logs-secret --host 127.0.0.1", check=False)
        self.assertEqual(explained.returncode, DENIED)
        self.assertIn("may not Read Topic 'logs-secret': Deny User:alice at 127.0.0.0/8", explained.stdout)
        self.assertIn("may Describe Topic 'logs-secret': Allow User:alice", explained.stdout)
        self.assertIn("it is in super.users", self.admin("acl explain admin --cluster --operation Alter").stdout)
        self.assertEqual(len(json.loads(self.admin("acl list --topic logs-secret -o json").stdout)), 3)

    def test_transactions_and_kcat_run_with_the_least_grants(self):
        self.admin("acl grant alice --topic orders --transactional-id tx --operation Write")
        self.assertEqual(self.alice("produce orders --transactional-id other", "no\n").returncode, DENIED)
        self.assertEqual(self.alice("produce orders --transactional-id tx", "yes\n").returncode, 0)
        self.admin("acl grant alice --topic orders --operation Read")
        settings = {
            "security.protocol": "sasl_ssl",
            "sasl.mechanisms": "SCRAM-SHA-512",
            "sasl.username": "alice",
            "sasl.password": self.password,
            "ssl.ca.location": self.cluster.files / "ca.pem",
        }
        file = secured.write_properties(self.cluster.directory / "kcat", settings)
        read = subprocess.run(
            ["kcat", "-F", file, "-b", self.cluster.bootstrap, "-C", "-t", "orders", "-c", "1"],
            capture_output=True,
            text=True,
            timeout=processes.DEADLINE_S,
        )
        self.assertEqual(read.stdout, "yes\n", read.stderr)

    def test_regular_expression_matches_only_topics_that_the_member_may_describe(self):
        self.admin("acl grant alice --consumer --topic logs-a --group readers")
        self.alice("consume logs-a --group readers --exit-at-end")  # Creates the coordinator's topic.
        null = b"\0"
        body = (
            null
            + wire.compact_text("readers")
            + wire.compact_text("member")
            + struct.pack(">i", 0)
            + 2 * null
            + struct.pack(">i", 60_000)
            + null
            + wire.compact_text("logs-.*")
            + null
            + wire.compact_array([])
            + null
        )
        response = bytes(self.connect().call(wire.CONSUMER_GROUP_HEARTBEAT, 1, body))
        assignment = response.partition(b"member")[2][8:]
        self.assertEqual(assignment[:2], b"\x01\x02", "an assignment of one topic")

    def test_connections_share_a_byte_quota(self):
        self.admin("acl grant alice --producer --consumer --topic orders")
        self.admin("quota set --default-user --produce 1GB")
        self.admin("quota set --user User:alice --produce 1000 --consume 1kB")
        self.assertRegex(self.admin("quota list --user alice").stdout, r"alice +- +- +consumer_byte_rate +1000\n")

        def produce_throttle_ms(size):
            body = wire.produce_body("orders", [(0, wire.record_batch([bytes(size)]))])
            return struct.unpack(">i", self.connect().call(wire.PRODUCE, wire.PRODUCE_VERSION, body)[-4:])[0]

        def fetch():
            response = self.connect().call(wire.FETCH, wire.FETCH_VERSION, wire.fetch_body("orders", 0, 0))
            return struct.unpack_from(">i", response)[0], len(response)

        self.assertAlmostEqual(produce_throttle_ms(300_000), 299_000, delta=1000)
        self.assertGreater(produce_throttle_ms(1), 100_000)
        (first_ms, first_size), (second_ms, second_size) = fetch(), fetch()
        self.assertGreater(min(first_ms, second_ms, first_size), 100_000)
        self.assertLess(second_size, 100, "a client over its quota gets no records")
        self.admin("quota remove --user alice")
        self.assertEqual((produce_throttle_ms(1), fetch()[0]), (0, 0))
        self.assertRegex(self.admin("quota list").stdout, r"\(default\) +- +- +producer_byte_rate")
        self.admin("quota remove --default-user")

    def test_password_of_one_user_does_not_replace_the_file_of_another(self):
        done = self.admin(f"user alter alice --write-config {self.cluster.admin}", check=False)
        self.assertEqual(done.returncode, EXISTS)
        self.admin(f"user alter alice --write-config {self.alice_file}")

    def create_token(self, connection):
        """Returns the id of a new delegation token, and the file of a client that logs in by it."""
        response = connection.call(CREATE_DELEGATION_TOKEN, 1, wire.array([]) + struct.pack(">q", -1))
        if error := struct.unpack_from(">h", response)[0]:
            raise wire.Refused("CreateDelegationToken", error)
        token_id, secret = response[-94:-72].decode(), base64.b64encode(response[-68:-4]).decode()
        login = f'username="{token_id}" password="{secret}" tokenauth=true;'
        file = self.cluster.directory / f"token-{token_id}"
        file.write_text(f"{self.alice_file.read_text()}sasl.jaas.config={secured.SCRAM_MODULE} required {login}\n")
        self.assertTrue(self.logs_in(file))
        return token_id, file

    def logs_in(self, file):
        code = self.cluster.run("topic", "list", config=file, check=False).returncode
        self.assertIn(code, (0, DENIED))
        return code == 0

    def test_tokens_end_with_their_user_but_not_with_a_password(self):
        connection = self.connect()
        _, file = self.create_token(connection)
        for mechanism in ("SCRAM-SHA-256", "SCRAM-SHA-512"):
            self.admin(f"user alter alice --mechanism {mechanism} --password-file /dev/stdin", stdin="new")
        self.assertTrue(self.logs_in(file))
        by_token = self.connect(file)
        by_token.name_software()
        self.admin("user delete alice")
        self.assertFalse(self.logs_in(file))
        self.assertRaises(OSError, by_token.name_software)
        self.assertRaises(OSError, self.create_token, connection)

    def test_administrator_expires_any_token(self):
        (first, first_file), (second, second_file) = (self.create_token(self.connect()) for _ in range(2))
        bob = self.cluster.directory / "bob.properties"
        self.admin(f"user create bob --write-config {bob}")
        self.admin("acl grant bob --user-principal alice --operation DescribeTokens")
        self.assertEqual(self.admin(f"token expire {first}", config=bob, check=False).returncode, DENIED)
        self.admin("acl grant bob --cluster --operation Alter")
        self.admin(f"token expire {first}", config=bob)
        self.assertEqual([self.logs_in(first_file), self.logs_in(second_file)], [False, True])
        listed = json.loads(self.admin("token list -o json").stdout)
        self.assertEqual([(each["token"], each["owner"]) for each in listed], [(second, "User:alice")])
        self.assertEqual(self.admin("token expire --owner bob", check=False).returncode, NOT_FOUND)
        self.admin("token expire --owner alice")
        self.assertFalse(self.logs_in(second_file))
        self.assertRegex(self.cluster.log_path(1).read_text(), f"{first} for User:alice.* as User:bob")

    def test_one_command_removes_the_acls_of_one_user(self):
        self.admin("acl grant alice --consumer --topic logs-* --group readers --host 10.0.0.1")
        self.admin("acl deny alice --cluster --operation Alter")
        self.admin("acl grant * --topic orders --operation Read")
        self.assertEqual(self.admin("acl revoke alice --all --topic orders", check=False).returncode, USAGE)
        self.assertEqual(self.admin("acl revoke alice --all").stdout.count("Removed"), 4)
        self.assertEqual([acl["principal"] for acl in json.loads(self.admin("acl list -o json").stdout)], ["User:*"])
        self.assertEqual(self.admin("acl revoke alice --all", check=False).returncode, NOT_FOUND)

    def test_regular_expression_in_an_acl_gets_a_warning(self):
        for arguments, warning in (
            ("bob --topic logs-.*", "If you meant the expression, remove this ACL and write 'logs-*'"),
            (r"bob --group ^app\.a.+$", "write 'app.a*'"),
            ("bob --topic logs.*", "write 'logs*'"),
            ("bob --topic a|b", "Add an ACL for each name"),
            ("app-* --topic orders", "principals have no prefixes"),
        ):
            self.assertIn(warning, self.admin(f"acl deny {arguments} --operation Read").stderr)
        self.assertEqual(self.admin("acl deny * --topic logs.a-* --group * --operation Read").stderr, "")
        self.assertEqual(self.admin("acl grant bob --topic com.acme.* --operation Read").stderr, "")
        self.assertEqual(self.admin("acl revoke bob --topic logs-.* --denials").stderr, "")

    def test_mutations_and_connections_are_limited(self):
        self.admin("acl grant alice --topic * --operation Create")
        self.admin("quota set --user alice --mutations 0.01")
        self.assertEqual(self.alice("topic create first --partitions 5").returncode, 0)
        self.assertIn("controller_mutation_rate", self.alice("topic create second").stderr)
        self.admin("topic create second")
        self.admin("quota set --ip 127.0.0.1 --connections 1")
        for _ in range(20):
            self.enterContext(wire.Connection(self.cluster.ports[0]))
        log = self.cluster.log_path(1)
        processes.wait_until(
            lambda: "connection_creation_rate of 1 connections" in log.read_text(), "a closed connection"
        )


if __name__ == "__main__":
    unittest.main()
