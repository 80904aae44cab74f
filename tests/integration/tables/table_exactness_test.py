#!/usr/bin/env python3
"""A record without a schema id gives an exact row only if every version of its subject reads it alike."""

import json
import unittest

import tables_test

# isort: split
import iceberg_tables as tables
from schema_registry import avro_record


def avro(*fields):
    return json.dumps({"type": "record", "name": "r", "fields": fields})


def states(*symbols):
    return avro({"name": "state", "type": {"type": "enum", "name": "e", "symbols": symbols}})


def proto(*messages):
    return 'syntax="proto3"; ' + " ".join(messages)


ORDER = "message Order { int32 cents = 1; }"
# The type, the first version, the second one, and a record of the first.
AMBIGUOUS = {
    "symbol": ("AVRO", states("NEW", "SENT", "LOST"), states("NEW", "PACKED", "SENT", "LOST"), b"\4"),
    "replaced": ("AVRO", avro_record("r", "cents"), avro_record("r", "weight"), b"\4"),
    "optional": (
        "AVRO",
        avro({"name": "a", "type": "int"}),
        avro({"name": "a", "type": ["null", "int"], "default": None}),
        b"\0",
    ),
    "message": ("PROTOBUF", proto(ORDER), proto("message Address { int32 zip = 1; }", ORDER), b"\x08\x05"),
}
CLEAR = {
    "appended-symbol": ("AVRO", states("NEW", "SENT"), states("NEW", "SENT", "LOST"), b"\2"),
    "appended-field": ("AVRO", avro_record("r", "a"), avro_record("r", "a", "b"), b"\2"),
    "added-field": ("PROTOBUF", proto(ORDER), proto("message Order { int32 cents = 1; int32 n = 2; }"), b"\x08\x05"),
}


class ExactnessTest(tables_test.NodeTest):
    def count_inexact(self, topic, kind, first, second, record):
        for text in (first, second):
            self.registry.register(f"{topic}-value", text, schemaType=kind)
        tables.create(self.site, topic, "schema", "moldau.table.schema.latest=true")
        self.produce(topic, record)
        status = tables.catch_up(self.site, topic)
        self.assertEqual(status["bad_records"], 0)
        return status["inexact_records"]

    def test_record_that_two_versions_read_differently_is_inexact(self):
        self.assertEqual(
            {topic: self.count_inexact(topic, *case) for topic, case in AMBIGUOUS.items()}, dict.fromkeys(AMBIGUOUS, 1)
        )

    def test_record_with_one_reading_stays_exact(self):
        self.assertEqual(
            {topic: self.count_inexact(topic, *case) for topic, case in CLEAR.items()}, dict.fromkeys(CLEAR, 0)
        )


if __name__ == "__main__":
    unittest.main()
