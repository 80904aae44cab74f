"""Small batches whose check against a schema takes long."""

import gzip
import json
import struct

import wire


def repeated(value, count=1, header=None):
    """Returns a compressed batch that has one record so many times. `header` is a key and a value."""
    headers = wire.varint(1) + b"".join(map(wire.optional, header)) if header else wire.varint(0)
    record = b"\0\0\0" + wire.optional(None) + wire.optional(value) + headers
    records = gzip.compress((wire.varint(len(record)) + record) * count)
    checked = struct.pack(">hiqqqhii", 1, count - 1, 0, 0, -1, -1, -1, count) + records
    return struct.pack(">qiibI", 0, len(checked) + 9, -1, 2, wire.crc32c(checked)) + checked


def costly_schema(levels=18):
    """Returns a JSON Schema that visits a number 2 ** levels times."""
    parts = {f"d{n}": {"allOf": [{"$ref": f"#/definitions/d{n + 1}"}] * 2} for n in range(levels)}
    return json.dumps({"definitions": parts | {f"d{levels}": {"type": "integer"}}, "$ref": "#/definitions/d0"})


def produce_request(topic, batch, partitions=1):
    body = wire.produce_body(topic, [(index, batch) for index in range(partitions)], 1)
    return wire.request(wire.PRODUCE, wire.PRODUCE_VERSION, 1, body)
