#!/usr/bin/env python3
"""Users move from Karapace to the broker's registry and back, on the same topic _schemas."""

import json
import unittest
from urllib.parse import quote

import interop

# isort: split
import karapace
import processes
from schema_registry import Registry, Rejected, avro_record

ITEM = 'syntax = "proto3";\npackage shop;\nmessage Item { string name = 1; }'
ORDER = 'syntax = "proto3";\npackage shop;\nimport "item.proto";\nmessage Order { repeated Item items = 1; }'
USES_ITEM = [{"name": "item.proto", "subject": "item", "version": 1}]
SCHEMAS = (
    ("orders-value", avro_record("Order"), {}),
    ("orders-value", avro_record("Order", "count"), {}),
    ("größe", json.dumps({"type": "fixed", "name": "Size", "namespace": "shop", "size": 4}, indent=2), {}),
    ("item", ITEM, {"schemaType": "PROTOBUF"}),
    ("order", ORDER, {"schemaType": "PROTOBUF", "references": USES_ITEM}),
    # Karapace sorts the keys, and without `normalize` their order matters.
    ("json", '{"properties": {"a": {}, "b": {"type": "string"}}, "type": "object"}', {"schemaType": "JSON"}),
)


def content_of(registry):
    """Returns all live versions, and the subjects that are only soft-deleted too."""
    versions = {
        (subject, version): registry.get(f"/subjects/{quote(subject)}/versions/{version}")["id"]
        for subject in registry.get("/subjects")
        for version in registry.get(f"/subjects/{quote(subject)}/versions")
    }
    return versions, sorted(registry.get("/subjects?deleted=true")), registry.get("/config/item")


def takes_writes(registry):
    try:
        return registry.call("PUT", "/config", {"compatibility": "BACKWARD"})
    except Rejected as rejected:
        if "Another schema registry" not in rejected.message:
            raise
        return False


@unittest.skipUnless(karapace.PYTHON, karapace.MISSING)
class Karapace(unittest.TestCase):
    def start_karapace(self, broker):
        server, registry = karapace.start(broker)
        self.addCleanup(server.kill)
        return server, registry

    def test_both_read_the_topic_of_the_other(self):
        if interop.target != "moldau":
            self.skipTest("Apache Kafka has no schema registry")
        ours = Registry(*processes.free_ports(1))
        broker = self.enterContext(interop.new_broker(overrides={"moldau.registry.listener": ours.address}))
        server, theirs = self.start_karapace(broker)
        ids = [theirs.register(subject, schema, **fields) for subject, schema, fields in SCHEMAS]
        theirs.call("PUT", "/config/item", {"compatibility": "FULL"})
        for subject in ("soft", "gone"):
            highest = theirs.register(subject, avro_record(subject))
            theirs.call("DELETE", f"/subjects/{subject}")
        theirs.call("DELETE", "/subjects/gone?permanent=true")

        self.assertEqual(content_of(ours), content_of(theirs))
        self.assertEqual([ours.register(subject, schema, **fields) for subject, schema, fields in SCHEMAS], ids)
        with self.assertRaisesRegex(Rejected, "Another schema registry"):
            ours.register("new", avro_record("New"))

        server.stop()
        processes.wait_until(lambda: takes_writes(ours), "the end of Karapace's group session")
        self.assertEqual(
            [ours.register(f"copy-{n}", schema, **fields) for n, (_, schema, fields) in enumerate(SCHEMAS)], ids
        )
        self.assertEqual(ours.register("new", avro_record("New")), highest + 1)
        ours.call("DELETE", "/subjects/orders-value/versions/1")
        ours.call("DELETE", "/subjects/soft?permanent=true")
        ours.call("DELETE", "/subjects/json")
        ours.call("PUT", "/config/item", {"compatibility": "NONE"})

        _, theirs = self.start_karapace(broker)
        self.assertEqual(content_of(theirs), content_of(ours))
        self.assertEqual(json.loads(theirs.schema(highest + 1)), json.loads(avro_record("New")))


if __name__ == "__main__":
    interop.main()
