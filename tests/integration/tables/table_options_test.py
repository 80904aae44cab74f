#!/usr/bin/env python3
"""The settings of a table that are off by default, and the rarer ways to continue a table."""

import json
import unittest

import tables_test

# isort: split
import iceberg_tables as tables
import processes
import wire
from schema_registry import avro_record, framed

LATEST, DECODED_KEY = "moldau.table.schema.latest=true", "_kafka_decoded_key"
CREATED = {"name": "createdAt", "type": {"type": "long", "logicalType": "timestamp-millis"}}


def current(content, kind, id_name, choice):
    (found,) = (each for each in content[kind] if each[id_name] == content[choice])
    return found["fields"]


class OptionsTest(tables_test.NodeTest):
    def produce_keyed(self, topic, *pairs):
        keys, values = zip(*pairs, strict=True)
        with wire.Connection(self.node.port) as connection:
            connection.produce(topic, wire.record_batch(values, keys=keys))

    def key_type(self, table):
        fields = current(tables.metadata(self.lake, table), "schemas", "schema-id", "current-schema-id")
        return {each["name"]: each["type"] for each in fields}[DECODED_KEY]

    def partitioning(self):
        fields = current(tables.metadata(self.lake, "t"), "partition-specs", "spec-id", "default-spec-id")
        return [each["name"] for each in fields]

    def test_records_without_an_id_are_read_by_the_newest_schema(self):
        samples = {
            # This Avro record begins like a prefix.
            "avro": ("AVRO", avro_record("r", *"abcde"), bytes(5), dict.fromkeys("abcde", "int")),
            "json": ("JSON", '{"properties":{"a":{"type":"integer"}}}', b'{"a":1}', {"a": "long"}),
            "proto": ("PROTOBUF", 'syntax="proto3"; message M { int32 a = 1; }', b"\x08\x01", {"a": "int"}),
        }
        for topic, (kind, text, record, columns) in samples.items():
            self.registry.register(f"{topic}-value", text, schemaType=kind)
            tables.create(self.site, topic, "schema", LATEST)
            self.produce(topic, record, b"\xff")
            self.assertEqual(tables.catch_up(self.site, topic)["bad_records"], 1, topic)
            self.assertEqual(tables.columns(self.lake, topic), columns)
        self.registry.register("avro-value", avro_record("r", *"abcdef"))
        older = self.registry.register("avro-value", avro_record("r", *"abcde"))
        self.produce("avro", bytes(6), bytes(5), framed(older, bytes(5)))
        self.assertEqual(tables.catch_up(self.site, "avro")["bad_records"], 1)
        self.assertIn("f", tables.columns(self.lake, "avro"))
        strategy = "confluent.value.subject.name.strategy=io.confluent.kafka.serializers.subject.RecordNameStrategy"
        self.assertIn("TopicNameStrategy", self.site.rejects("topic", "alter", "avro", "--add", strategy))

    def test_key_that_does_not_decode_makes_its_row_only_inexact(self):
        key = self.registry.register("t-key", avro_record("k", "id"))
        value = framed(self.registry.register("t-value", avro_record("r", "a")), b"\2")
        tables.create(self.site, "t", "schema", "moldau.table.key.mode=schema")
        good = [(framed(key, b"\2"), value), (framed(key, b"\4"), None), (None, value)]
        self.produce_keyed("t", *good, (b"text", value), (value, value), (framed(key), None))
        status = tables.catch_up(self.site, "t")
        self.assertEqual((status["bad_records"], status["inexact_records"]), (0, 3))
        self.assertIn("the key does not fit schema", status["last_bad_record"])
        self.assertEqual([each["name"] for each in self.key_type("t")["fields"]], ["id"])
        tables.create(self.site, "u", "bytes", "moldau.table.key.mode=text")
        self.produce_keyed("u", (b"text", b"v"), (b"\xff", b"v"))
        self.assertEqual(tables.catch_up(self.site, "u")["inexact_records"], 1)
        self.assertEqual(self.key_type("u"), "string")

    def test_small_key_that_decodes_to_megabytes_is_not_decoded(self):
        symbols = {"type": "array", "items": {"type": "enum", "name": "e", "symbols": ["A" * 1000]}}
        key = self.registry.register("t-key", json.dumps(symbols))
        tables.create(self.site, "t", "bytes", "moldau.table.key.mode=schema")
        self.produce_keyed("t", *[(framed(key, wire.varint(count) + bytes(count + 1)), b"v") for count in (10, 2000)])
        status = tables.catch_up(self.site, "t")
        self.assertEqual((status["bad_records"], status["inexact_records"]), (0, 1))
        self.assertIn("the key takes more than 1 MiB", status["last_bad_record"])

    def test_partitioning_properties_and_names_follow_the_settings(self):
        text = json.dumps({"type": "record", "name": "r", "fields": [CREATED]})
        record = framed(self.registry.register("t-value", text), b"\2")
        settings = ("lower.case.names=true", "partitioning=month(createdAt)", "properties=comment=Orders")
        tables.create(self.site, "t", "schema", *(f"moldau.table.{each}" for each in settings))
        self.produce("t", record)
        self.assertFalse(tables.catch_up(self.site, "t")["lacks_partition_column"])
        self.assertEqual(tables.columns(self.lake, "t"), {"createdat": "timestamptz"})
        self.assertEqual(self.partitioning(), ["createdat_month"])
        self.assertEqual(tables.metadata(self.lake, "t")["properties"]["comment"], "Orders")
        self.site.run("topic", "alter", "t", "--add", "moldau.table.partitioning=day(craeted)")
        tables.wait_for(self.site, "t", state="running", lacks_partition_column=True)
        notices = self.site.notices()
        self.assertEqual([each["kind"] for each in notices], ["table-partitioning"])
        plain = "moldau.table.partitioning=none,moldau.table.lower.case.names=false"
        self.site.run("topic", "alter", "t", "--add", plain)
        self.produce("t", record)
        tables.wait_for(self.site, "t", lag=0, lacks_partition_column=False)
        self.assertEqual((self.partitioning(), list(tables.columns(self.lake, "t"))), ([], ["createdat"]))
        self.site.rejects("topic", "alter", "t", "--add", "moldau.table.partitioning=[day(a),month(b)]")
        moved = "moldau.table.properties=write.data.path=/tmp"
        self.assertIn("only be set in the catalog", self.site.rejects("topic", "alter", "t", "--add", moved))

    def test_record_keeps_its_columns_in_a_union_at_the_top_level(self):
        order, refund = json.loads(avro_record("Order", "id")), json.loads(avro_record("Refund", "sum"))
        versions = ((order, b"\2"), (["null", order], b"\2\2"), (["null", order, refund], b"\2\2"))
        tables.create(self.site, "t", "schema")
        self.produce("t", *(framed(self.registry.register("t-value", json.dumps(s)), data) for s, data in versions))
        status = tables.catch_up(self.site, "t")
        self.assertEqual((status["bad_records"], status["inexact_records"]), (0, 0))
        columns = tables.columns(self.lake, "t")
        self.assertEqual((columns["id"], [each["name"] for each in columns["value"]["fields"]]), ("int", ["Refund"]))

    def test_copy_of_a_table_resumes_only_at_offsets_that_the_topic_has(self):
        tables.create(self.site, "t", "text")
        self.site.write("t", range(3))
        tables.catch_up(self.site, "t")
        self.node.stop()
        content = tables.metadata(self.lake, "t") | {"properties": {}}
        tables.metadata_file(self.lake, "t").write_text(json.dumps(content))
        self.node.start()
        self.site.write("t", range(2))
        tables.wait_for(self.site, "t", state="paused")
        self.assertIn("--offsets", self.site.rejects("table", "resume", "t"))
        self.assertIn("up to offset 6", self.site.rejects("table", "resume", "t", "--offsets", "0:6"))
        self.assertIn("has 3 rows", self.site.rejects("table", "resume", "t", "--offsets", "0:2"))
        self.assertEqual(self.site.attempt("table", "resume", "t", "--offsets", "3").returncode, 2)
        self.site.run("table", "resume", "t", "--offsets", "0:3")
        tables.catch_up(self.site, "t")
        self.assertEqual(tables.row_count(self.lake, "t"), 5)
        self.assertIn("no effect", self.site.rejects("table", "resume", "t", "--offsets", "0:4"))

    def test_topic_with_other_records_does_not_get_the_table(self):
        def create(topic, timestamp):
            tables.create(self.site, topic, "text", "moldau.table.name=t", "retention.ms=-1")
            with wire.Connection(self.node.port) as connection:
                connection.produce(topic, wire.record_batch([b"v"], timestamp))

        create("t", 1)
        tables.catch_up(self.site, "t")
        self.site.run("topic", "delete", "t")
        for topic, timestamp in (("other", 2), ("restored", 1)):
            create(topic, timestamp)
            tables.wait_for(self.site, topic, state="paused")
        self.assertIn("no longer has the records", self.site.rejects("table", "resume", "other"))
        self.site.run("table", "resume", "restored")

    def test_topic_whose_table_is_gone_is_not_deleted_unasked(self):
        tables.create(self.site, "t", "text")
        self.site.write("t", range(3))
        tables.catch_up(self.site, "t")
        # In one step, because the writer puts a missing version-hint.text back.
        (self.lake / "moldau/t").rename(self.lake.with_name("away"))
        self.site.run("topic", "alter", "t", "--add", "moldau.table.properties=comment=again")
        processes.wait_until(
            lambda: "no longer has the table" in tables.wait_for(self.site, "t", state="paused")["reason"], "the loss"
        )
        self.assertIn("no longer has the table", self.site.rejects("topic", "delete", "t"))

    def test_json_text_and_strings_share_no_column(self):
        tables.create(self.site, "t", "schema")
        for kind in ("string", ["string", "integer"]):
            text = json.dumps({"properties": {"sku": {"type": kind}}})
            self.produce("t", framed(self.registry.register("t-value", text, schemaType="JSON"), b'{"sku":"A-1"}'))
        tables.catch_up(self.site, "t")
        self.assertEqual(tables.columns(self.lake, "t"), {"sku": "string", "sku_json": "string"})

    def test_long_list_of_an_older_schema_does_not_grow_with_the_table(self):
        def register(count):
            fields = [{"name": f"f{number}", "type": "int", "default": 0} for number in range(count)]
            items = {"type": "array", "items": {"type": "record", "name": "item", "fields": fields[::-1]}}
            text = json.dumps({"type": "record", "name": "r", "fields": [{"name": "list", "type": items}]})
            return self.registry.register("t-value", text)

        narrow, wide = register(1), register(900)
        lists = [framed(narrow, wire.varint(count) + bytes(count + 1)) for count in (40_000, 100)]
        tables.create(self.site, "t", "schema")
        self.produce("t", framed(wide, b"\0"), *lists)
        status = tables.catch_up(self.site, "t")
        self.assertEqual((status["bad_records"], status["inexact_records"]), (0, 1))


if __name__ == "__main__":
    unittest.main()
