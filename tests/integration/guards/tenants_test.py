#!/usr/bin/env python3
"""One tenant's rights and requests end where those of the others begin."""

import json
import select
import struct
import tempfile
import unittest

import integration
from integration import processes

# isort: split
import secured
import wire
from costly_batches import costly_schema, produce_request, repeated
from mirrors import Site
from schema_registry import Registry, avro_record, framed

VALUES, CONTENTS = "confluent.value.schema.validation=true", "moldau.schema.content.validation=true"
BY_RECORD = "confluent.value.subject.name.strategy=io.confluent.kafka.serializers.subject.RecordNameStrategy"


class TenantsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.provider = secured.Provider(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.addClassCleanup(cls.provider.close)

    def setUp(self):
        self.port = processes.free_ports(1)[0]
        self.registry = self.registry_for(["admins"])
        settings = secured.RIGHTS_BY_GROUP | self.provider.broker_settings()
        settings["moldau.registry.listener"] = self.registry.address
        self.node = self.enterContext(integration.broker(**settings))
        self.admin = self.site_of("root", "admins")
        self.admin.run("acl", "grant", "User:*", "--producer", "--topic", "t")

    def registry_for(self, groups):
        return Registry(self.port, headers={"Authorization": f"Bearer {self.provider.token(groups=groups)}"})

    def site_of(self, user, *groups):
        return Site(self.node.address, "--command-config", self.provider.client_file(user, groups=groups))

    def connect(self, user):
        connection = self.enterContext(wire.Connection(self.node.port))
        connection.socket.settimeout(6 * processes.DEADLINE_S)
        secured.log_in_by_token(connection, self.provider.token(sub=user, groups=[]))
        return connection

    def create(self, *settings, partitions=1):
        self.admin.run("topic", "create", "t", "--partitions", partitions, *(f"--config={each}" for each in settings))

    def response_to(self, batch, partitions=1):
        body = wire.produce_body("t", [(index, batch) for index in range(partitions)])
        return bytes(self.connect("alice").call(wire.PRODUCE, 8, body))

    def test_denials_cover_subgroups_and_grants_do_not(self):
        self.create()
        self.admin.run("acl", "deny", "Group:/interns", "--operation", "Write", "--topic", "t")
        self.admin.run("acl", "grant", "Group:/shop", "--operation", "All", "--topic", "shop")
        for group in ("/interns/2026", "/interns/2026/summer"):
            self.assertIn("AUTHORIZATION_FAILED", self.site_of("ian", group).rejects("produce", "t", stdin="a\n"))
        self.site_of("ian", "/interns-alumni", "/old/interns").write("t", ["a"])
        self.site_of("ian", "/shop/guests", "admins/guests").rejects("topic", "create", "shop")
        self.site_of("ian", "/shop").run("topic", "create", "shop")

    def test_denial_of_a_folder_of_groups_names_the_right_spelling(self):
        for principal in ("Group:/temps/", "Group:/temps/*"):
            done = self.admin.attempt("acl", "deny", principal, "--operation", "Write", "--topic", "t")
            self.assertIn("A denial of 'Group:/temps' also covers", done.stderr)

    def test_token_with_a_thousand_groups_reaches_the_registry(self):
        groups = [f"{number:036}" for number in range(1000)]
        self.assertEqual(self.registry_for(groups).register("t-value", '"int"'), 1)

    def test_dead_letter_topic_needs_write(self):
        self.admin.run("acl", "grant", "alice", "--operation", "All", "--group", "workers")
        choose = ("config", "alter", "--group", "workers", "--add", "errors.deadletterqueue.topic.name=dlq.bank")
        self.assertIn("needs Write", self.site_of("alice").rejects(*choose))
        self.admin.run("acl", "grant", "alice", "--producer", "--topic", "dlq.bank")
        self.site_of("alice").run(*choose)

    def test_errors_have_names_only_of_readable_schemas(self):
        self.create(VALUES, CONTENTS, BY_RECORD)
        foreign = framed(self.registry.register("bank-value", avro_record("Takeover", "price")))
        unfit = framed(self.registry.register("Salary", avro_record("Salary", "bonus")), b"")
        for record, name, topic in ((foreign, b"Takeover", "bank"), (unfit, b"bonus", "Salary")):
            response = self.response_to(repeated(record))
            self.assertIn(b"record 0 of the batch", response)
            self.assertNotIn(name, response)
            self.admin.run("acl", "grant", "alice", "--operation", "Describe", "--topic", topic)
            self.assertIn(name, self.response_to(repeated(record)))

    def test_id_in_header_does_not_cover_foreign_id_in_prefix(self):
        self.create(VALUES)
        own = self.registry.register("t-value", avro_record("Five", *"abcde"))
        foreign = self.registry.register("bank-value", '"string"')
        header = (b"__value_schema_id", framed(own, b""))
        self.assertIn(b"not in subject 't-value'", self.response_to(repeated(framed(foreign, b"\2x"), 1, header)))
        alice = self.connect("alice")
        for offset, value in enumerate((framed(foreign, b""), framed(own, b"\2" * 5), framed(99, b"x"), b"text")):
            self.assertEqual(alice.produce("t", repeated(value, 1, header)), offset)

    def test_check_ends_at_the_requests_limit_of_decompression(self):
        self.create(VALUES, partitions=20)
        record = framed(self.registry.register("t-value", '"bytes"'), bytes(60 << 20))
        self.assertEqual(self.response_to(repeated(record), 20).count(b"too large together"), 3)
        integration.wait_for_log(self.node, "topic t rejects a batch of User:alice")
        alice, small = self.connect("alice"), wire.record_batch([record[:6]])
        self.assertEqual([alice.produce("t", small, partition=index) for index in range(20)], [1] * 17 + [0] * 3)

    def test_batches_that_a_worker_validates_follow_the_topics_settings(self):
        self.create(VALUES, "message.timestamp.type=LogAppendTime")
        record = framed(self.registry.register("t-value", '"bytes"'), b"x" * (2 << 20))
        alice = self.connect("alice")
        # A batch of several repeated records is rebuilt, because they have one offset.
        self.assertEqual([alice.produce("t", repeated(record, count)) for count in (1, 3, 1)], [0, 1, 4])
        lines = self.admin.run("consume", "t", "--from-beginning", "--exit-at-end", "--json").splitlines()
        records = [json.loads(line) for line in lines]
        self.assertEqual([each["offset"] for each in records], list(range(5)))
        self.assertGreater(min(each["timestamp"] for each in records), 0)
        self.admin.run("config", "alter", "--topic", "t", "--add", "cleanup.policy=compact")
        self.assertIn(b"must have a key", self.response_to(repeated(record)))

    def test_costly_batches_do_not_delay_another_user(self):
        self.create(VALUES, CONTENTS)
        costly = framed(self.registry.register("t-value", costly_schema(), schemaType="JSON"), b"1")
        busy = [self.connect("alice") for _ in range(12)]
        for connection in busy:
            connection.socket.sendall(produce_request("t", repeated(costly, 100_000)))
        self.assertEqual(self.connect("bob").produce("t", repeated(costly)), 0)
        self.assertEqual(select.select([each.socket for each in busy], [], [], 0)[0], [])

    def test_costly_batches_of_an_unchecked_topic_do_not_delay_another_user(self):
        self.create("max.message.bytes=100000000")
        alice, bob = self.connect("alice"), self.connect("bob")
        alice.socket.sendall(produce_request("t", repeated(b"", 5_000_000)))
        offsets = [bob.produce("t", repeated(b"small"), acks=1) for _ in range(20)]
        self.assertEqual(offsets, list(range(20)))

    def test_batches_of_a_connection_keep_their_order_whatever_they_cost(self):
        self.create()
        alice = self.connect("alice")
        batches = [repeated(bytes(9 << 20)), wire.record_batch([b"plain"]), repeated(b"small")] * 2
        for turn, codec in enumerate(("producer", "zstd")):
            self.admin.run("config", "alter", "--topic", "t", "--add", f"compression.type={codec}")
            alice.socket.sendall(b"".join(produce_request("t", batch) for batch in batches))
            offsets = [wire.produced(alice.answer(1)) for _ in batches]
            self.assertEqual(offsets, list(range(6 * turn, 6 * turn + 6)))

    def test_time_of_a_check_counts_towards_the_request_quota(self):
        self.create(VALUES, CONTENTS)
        costly = framed(self.registry.register("t-value", costly_schema(), schemaType="JSON"), b"1")
        self.admin.run("quota", "set", "--user", "alice", "--request-percentage", 0.5)
        (throttle_ms,) = struct.unpack(">i", self.response_to(repeated(costly, 30))[-4:])
        self.assertGreater(throttle_ms, 0)


if __name__ == "__main__":
    unittest.main()
