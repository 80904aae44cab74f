#!/usr/bin/env python3
"""Topics that accept only records with a schema of their subject."""

import json
import struct
import unittest

import integration
from integration import processes

# isort: split
import wire
from mirrors import Site
from schema_registry import Registry, avro_record, framed

CORRUPT_MESSAGE, MESSAGE_TOO_LARGE, INVALID_RECORD = 2, 10, 87
VALUES, CONTENTS = "confluent.value.schema.validation=true", "moldau.schema.content.validation=true"
STRATEGY = "confluent.value.subject.name.strategy=io.confluent.kafka.serializers.subject."
PROTO = 'syntax = "proto3"; package p; message A { string s = 1; } message B { int32 n = 1; }'


class CheckedRecordsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        registry_port, cls.port = processes.free_ports(2)
        cls.registry = Registry(registry_port)
        listeners = {"moldau.registry.listener": cls.registry.address, "moldau.http.listener": f"127.0.0.1:{cls.port}"}
        cls.node = cls.enterClassContext(integration.broker(**listeners, **{"transaction.state.log.num.partitions": 1}))
        cls.site = Site(cls.node.address)
        cls.connection = cls.enterClassContext(wire.Connection(cls.node.port))

    @classmethod
    def tearDownClass(cls):
        cls.node.stop()

    def create(self, topic, *settings):
        self.site.run("topic", "create", topic, *(f"--config={each}" for each in settings))

    def errors(self, topic, values, keys=None):
        """Returns the reasons by the records' indexes."""
        batch = wire.record_batch(values, keys=keys)
        body = bytes(self.connection.call(wire.PRODUCE, 8, wire.produce_body(topic, [(0, batch)])))[14 + len(topic) :]
        code, count = struct.unpack_from(">h24xi", body)
        self.assertEqual(code, INVALID_RECORD if count else 0, body)
        reasons, rest = {}, body[30:]
        for _ in range(count):
            index, size = struct.unpack_from(">ih", rest)
            reasons[index], rest = rest[6 : 6 + size].decode(), rest[6 + size :]
        return reasons

    def test_batch_with_a_bad_record_is_not_stored(self):
        self.create("ids", VALUES)
        own, other = (self.registry.register(f"{name}-value", avro_record(name)) for name in ("ids", "other"))
        errors = self.errors("ids", [framed(own), b"text", framed(other), None, framed(9999), b"", framed(own)])
        self.assertEqual(list(errors), [1, 2, 4, 5])
        self.assertIn("no schema id", errors[1])
        self.assertIn("not in subject 'ids-value'", errors[2])
        self.assertIn("9999, which is not registered", errors[4])
        self.assertEqual(self.connection.produce("ids", wire.record_batch([framed(own, b"unchecked"), None])), 0)
        self.assertEqual(integration.metric(self.port, 'moldau_schema_rejected_batches_total{topic="ids"}'), 1)
        self.assertIn("no schema id", self.site.rejects("produce", "ids", "--transactional", "x", stdin="text\n"))

    def test_new_subject_counts_at_once_and_a_deleted_one_soon(self):
        self.create("late", VALUES)
        record = framed(self.registry.register("elsewhere", avro_record("late")))
        self.assertTrue(self.errors("late", [record]))
        self.registry.register("late-value", avro_record("late"))
        self.assertFalse(self.errors("late", [record]))
        self.registry.call("DELETE", "/subjects/late-value")
        processes.wait_until(lambda: self.errors("late", [record]), "a rejection")

    def test_retry_of_a_stored_batch_succeeds_after_its_schema_was_deleted(self):
        self.create("retry", VALUES)
        record = framed(self.registry.register("retry-value", avro_record("retry")))
        batch = wire.idempotent_batch(record, 7, 0)
        self.assertEqual(self.connection.produce("retry", batch), 0)
        self.registry.call("DELETE", "/subjects/retry-value")
        processes.wait_until(lambda: self.errors("retry", [record]), "a rejection")
        self.assertEqual(self.connection.produce("retry", batch), 0)

    def test_requests_keep_their_order_while_one_waits(self):
        self.create("order", VALUES)
        record = framed(self.registry.register("order-value", avro_record("order")))
        bodies = [wire.produce_body("order", [(0, wire.record_batch([each]))]) for each in (record, None, record, None)]
        frames = [wire.request(wire.PRODUCE, wire.PRODUCE_VERSION, number, body) for number, body in enumerate(bodies)]
        self.connection.socket.sendall(b"".join(frames))
        self.assertEqual([wire.produced(self.connection.answer(number)) for number in range(4)], [0, 1, 2, 3])

    def test_keys_are_checked_in_their_context_except_for_tombstones(self):
        self.create("keys", "confluent.key.schema.validation=true", "confluent.schema.validation.context.name=team")
        key = framed(self.registry.register(":.team:keys-key", '"string"'))
        self.assertEqual(list(self.errors("keys", [b"a", b"b", None, b"d"], [key, None, b"old", b"text"])), [3])

    def test_record_strategies_go_by_the_message(self):
        for topic, strategy, subject in (("r", "Record", "p.B"), ("tr", "TopicRecord", "tr-p.B")):
            self.create(topic, VALUES, f"{STRATEGY}{strategy}NameStrategy")
            schema_id = self.registry.register(subject, PROTO, schemaType="PROTOBUF")
            errors = self.errors(topic, [framed(schema_id, b"\2\2"), framed(schema_id, b"\0")])
            self.assertEqual(list(errors), [1])
            self.assertIn(f"'{subject[:-1]}A'", errors[1])

    def test_contents_must_fit(self):
        required = json.dumps({"type": "object", "required": ["n"]})
        for kind, schema, good, *bad in (
            ("AVRO", avro_record("c", "n"), b"\2", b"", b"\2\2"),
            ("JSON", required, b'{"n":1}', b"{}", b'{"n":1,}'),
            ("PROTOBUF", PROTO, b"\0\x0a\1a", b"\0\x0a\5a", b"\0\x08\1"),
        ):
            self.create(kind, VALUES, CONTENTS)
            schema_id = self.registry.register(f"{kind}-value", schema, schemaType=kind)
            errors = self.errors(kind, [framed(schema_id, each) for each in (good, *bad)])
            self.assertEqual(list(errors), [1, 2], kind)
            self.assertIn("does not fit", errors[1])
            self.assertFalse(self.errors(kind, [framed(schema_id, good)]))

    def test_damaged_and_huge_batches_keep_their_own_errors(self):
        self.create("odd", VALUES)
        damaged = wire.record_batch([b"text"]).replace(b"text", b"test")
        for batch, code in ((damaged, CORRUPT_MESSAGE), (wire.gzip_bomb(65 << 20), MESSAGE_TOO_LARGE)):
            with self.assertRaises(wire.Refused) as refusal:
                self.connection.produce("odd", batch)
            self.assertEqual(refusal.exception.code, code)

    def test_invalid_settings_are_rejected(self):
        for other in ("errors.deadletterqueue.group.enable=true", "confluent.schema.validation.context.name=:.a:"):
            self.assertIn("INVALID_CONFIG", self.site.rejects("topic", "create", "dlq.x", "-c", VALUES, "-c", other))
        self.assertIn("needs confluent.", self.site.rejects("topic", "create", "x", "-c", CONTENTS))
        self.assertIn("TopicNameStrategy", self.site.rejects("topic", "create", "x", "-c", f"{STRATEGY}Mine"))
        self.registry.register("any", '"int"')
        self.assertIn("internal", self.site.rejects("config", "alter", "--topic", "_schemas", "--add", VALUES))


if __name__ == "__main__":
    unittest.main()
