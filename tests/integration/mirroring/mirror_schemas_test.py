#!/usr/bin/env python3
"""A mirror brings the schemas of its topics, and stops a topic whose ids mean other schemas here."""

import unittest

import mirror_access_test
from integration import processes
from mirror_test import TwoNodes

# isort: split
import wire
from schema_registry import Registry, avro_record, framed

ORDER, PERSON = avro_record("Order", "price", "count"), avro_record("Person", "age", "id")


class SchemasTest(TwoNodes):
    def setUp(self):
        self.theirs, self.ours = (Registry(port) for port in processes.free_ports(2))
        self.start({"moldau.registry.listener": self.theirs.address}, {"moldau.registry.listener": self.ours.address})
        self.a.run("topic", "create", "orders", "plain")

    def order(self, schema_id):
        with wire.Connection(self.node_a.port) as connection:
            connection.produce("orders", wire.record_batch([framed(schema_id, b"\2\4")]))

    def assert_all_say(self, reason):
        processes.wait_until(lambda: reason in self.b.attempt("cluster", "health").stdout, "the problem")
        self.assertEqual(self.b.attempt("cluster", "health").returncode, 1)
        verified = self.b.attempt("mirror", "verify", "dr")
        self.assertEqual(verified.returncode, 1)
        self.assertIn(reason, verified.stdout)
        self.assertIn(reason, self.b.rejects("mirror", "promote", "dr", "--execute"))

    def test_schemas_come_with_their_references_and_contexts_and_later_ones_before_their_records(self):
        self.theirs.register("other-value", PERSON)
        self.theirs.register("money-value", avro_record("Money", "cents"))
        priced = '{"type":"record","name":"Order","fields":[{"name":"price","type":"Money"}]}'
        references = [{"name": "Money", "subject": "money-value", "version": 1}]
        first = self.theirs.register("orders-value", priced, references=references)
        self.theirs.register(":.shop:orders-key", '"long"')
        self.order(first)
        self.mirror("orders")
        self.b.wait_for("dr", "orders", high_watermark=1)
        self.assertEqual(self.ours.schema(first), priced)
        subjects = self.ours.get("/subjects?subjectPrefix=:*:")
        self.assertEqual(sorted(subjects), [":.shop:orders-key", "money-value", "orders-value"])

        later = self.theirs.register("orders-key", ORDER)
        self.order(later)
        self.b.wait_for("dr", "orders", high_watermark=2)
        self.assertEqual(self.ours.schema(later), ORDER)
        self.b.run("mirror", "promote", "dr", "--execute")
        self.assertEqual(self.ours.register("people-value", PERSON), later + 1)

    def test_topic_stops_while_its_id_is_taken(self):
        self.assertEqual(self.ours.register("people-value", PERSON), self.theirs.register("orders-value", ORDER))
        self.order(1)
        self.a.write("plain", ["text"])
        self.mirror("orders,plain")
        self.b.wait_for("dr", "plain", high_watermark=1)
        self.b.wait_for("dr", "orders", phase="stopped", high_watermark=0)
        self.assert_all_say("id 1 of subject 'orders-value'")
        self.assertEqual(self.ours.schema(1), PERSON)
        self.assertNotIn("delete", self.b.partitions("dr")["orders", 0]["problem"])

        for flags in ("", "?permanent=true"):
            self.ours.call("DELETE", f"/subjects/people-value{flags}")
        self.b.wait_for("dr", "orders", high_watermark=1)
        self.assertEqual(self.ours.schema(1), ORDER)

    def test_record_with_a_later_taken_id_never_arrives(self):
        self.order(self.theirs.register("orders-value", ORDER))
        self.mirror("orders")
        self.b.wait_for("dr", "orders", high_watermark=1)
        taken = self.ours.register("people-value", PERSON)
        self.assertEqual(self.theirs.register("orders-value", avro_record("Order", "price")), taken)
        self.order(taken)
        self.b.wait_for("dr", "orders", phase="stopped", high_watermark=1)
        self.assert_all_say(f"id {taken} of subject 'orders-value'")
        self.b.run("mirror", "alter", "dr", "--without-schemas", "orders", "--execute")
        self.b.wait_for("dr", "orders", high_watermark=2)

    def test_topic_stops_at_a_taken_id_of_another_topics_subject(self):
        self.assertEqual(self.ours.register("people-value", PERSON), self.theirs.register("elsewhere-value", ORDER))
        self.a.write("orders", ["text"])
        self.mirror("orders")
        self.b.wait_for("dr", "orders", high_watermark=1)
        self.order(1)
        self.b.wait_for("dr", "orders", phase="stopped", high_watermark=1)
        self.assert_all_say("given its id 1 to another schema")

    def test_id_of_another_topics_subject_is_not_given_out_here(self):
        foreign = self.theirs.register("elsewhere-value", ORDER)
        self.order(foreign)
        self.mirror("orders")
        self.b.run("mirror", "promote", "dr", "--execute")
        self.assertGreater(self.ours.register("people-value", PERSON), foreign)

    def test_schema_from_a_failover_takes_no_id_of_the_source_and_goes_back(self):
        self.order(self.theirs.register("orders-value", ORDER))
        unmirrored = self.theirs.register("people-value", PERSON)
        self.mirror("orders")
        self.b.wait_for("dr", "orders", high_watermark=1)
        self.b.run("mirror", "failover", "dr", "--execute")
        self.assertGreater(self.ours.register("orders-value", avro_record("Order", "price")), unmirrored)
        self.b.run("produce", "orders", "--schema", "--registry", self.ours.url, stdin='{"price":7}\n')
        self.a.run("mirror", "rejoin", "back", "--source", self.b.bootstrap, "--topics", "orders", "--execute")
        self.a.wait_for("back", "orders", high_watermark=2)
        decoded = self.a.run("consume", "orders", "--from-beginning", "-e", "--decode", "--registry", self.theirs.url)
        self.assertEqual(decoded.split(), ['{"price":1,"count":2}', '{"price":7}'])

    def test_mirror_of_all_topics_adds_all_schemas_to_a_registry_of_its_own(self):
        for registry in (self.ours, self.theirs):
            registry.register("people-value", PERSON)
        self.theirs.register("unused-value", ORDER)
        self.mirror()
        self.b.run("mirror", "promote", "dr", "--execute")
        self.assertEqual(self.ours.schema(2), ORDER)


class HiddenRegistryTest(mirror_access_test.SecuredNodes):
    def test_topic_stops_beside_other_schemas_until_the_mirror_may_read_those_of_the_source(self):
        ours = Registry(*processes.free_ports(1), login=("admin", mirror_access_test.USERS["admin"]))
        source = self.start_secured()
        settings = {"moldau.mirror.config.dir": self.directory, "moldau.registry.listener": ours.address}
        target = self.start_secured(**settings)
        self.login("dr.properties", "mirror", **{"bootstrap.servers": source.bootstrap})
        source.run("topic", "create", "t")
        source.run("acl", "grant", "mirror", "--operation", "All", "--topic", "t")
        target.run("mirror", "create", "dr", "--topics", "t", "--execute")
        verified = target.attempt("mirror", "verify", "dr")
        self.assertEqual(verified.returncode, 0)
        self.assertIn("no schemas are copied", verified.stderr)

        ours.register("people-value", PERSON)
        source.write("t", ["a"])
        stopped = target.wait_for("dr", "t", phase="stopped", high_watermark=0)
        self.assertIn("Read on _schemas", stopped["problem"])
        source.run("acl", "grant", "mirror", "--operation", "Read", "--topic", "_schemas")
        target.wait_for("dr", "t", high_watermark=1)


if __name__ == "__main__":
    unittest.main()
