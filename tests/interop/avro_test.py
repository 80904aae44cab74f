#!/usr/bin/env python3
"""Verdicts, canonical texts and records equal those of Apache Avro's Java library, on random pairs of schemas."""

import base64
import datetime
import decimal
import json
import os
import pathlib
import random
import struct
import subprocess
import unittest

import avro_schemas
import interop
from interop import apache_kafka, moldau_broker

AVRO = apache_kafka.INTEROP / "avro"
PAIRS = 10_000
SEED = int(os.environ.get("MOLDAU_SEED", "1"))
PREFIX = b"\0\0\0\0\1"


def ask(command, requests):
    lines = "".join(json.dumps(request) + "\n" for request in requests)
    done = subprocess.run(command, input=lines, capture_output=True, encoding="utf-8", timeout=600)
    if done.returncode != 0:
        raise RuntimeError(f"{command[0]} ended with status {done.returncode}: {done.stderr[-3000:]}")
    return [json.loads(line) for line in done.stdout.split("\n")[:-1]]


def comparable(type_, value, is_ours):
    """Returns one form for our JSON and for the Judge's."""
    logical = type_.attributes.get("logicalType", "")
    if type_.kind == "union":
        branch, value = our_branch(type_, value) if is_ours else (type_.children[value[0]], value[1])
        return branch.label, comparable(branch, value, is_ours)
    if type_.kind == "record":
        assert list(value) == [field.name for field in type_.fields]
        return [comparable(field.type, value[field.name], is_ours) for field in type_.fields]
    if type_.kind == "array":
        return [comparable(type_.children[0], item, is_ours) for item in value]
    if type_.kind == "map":
        return {key: comparable(type_.children[0], item, is_ours) for key, item in value.items()}
    if type_.kind in ("float", "double"):
        return struct.pack(type_.kind[0], float(value))
    if logical == "decimal":
        return decimal.Decimal(value).as_tuple()
    if "timestamp" in logical:
        return datetime.datetime.fromisoformat(value)
    return datetime.time.fromisoformat(value) if logical.startswith("time") else value


def our_branch(union, value):
    others = [child for child in union.children if child.kind != "null"]
    if value is None:
        return avro_schemas.Type("null"), None
    if len(others) == 1:
        return others[0], value
    [(label, value)] = value.items()
    return next(child for child in others if child.label == label), value


class Avro(unittest.TestCase):
    def test_random_pairs(self):
        generator = avro_schemas.Generator(random.Random(SEED))
        pairs = [generator.pair() for _ in range(PAIRS)]
        requests = [
            {"format": "AVRO", "writer": generator.text(writer), "reader": generator.text(reader)}
            for writer, reader in pairs
        ]
        judge = apache_kafka.java_command("moldau.avro.Judge", classes=apache_kafka.class_path(AVRO, AVRO / "pom.xml"))
        probe = pathlib.Path(moldau_broker.binary()).parent / "tests" / "unit" / "schema" / "schema_probe"
        theirs = ask(judge, requests)

        # Confluent's serializers write bytes at the top level without their length.
        def framed(writer, record):
            data = base64.b64decode(record)
            return base64.b64encode(PREFIX + (data[1:] if writer.kind == "bytes" else data)).decode()

        def unframed(writer, record):
            data = base64.b64decode(record).removeprefix(PREFIX)
            return base64.b64encode(bytes([2 * len(data)]) + data if writer.kind == "bytes" else data).decode()

        ours = ask(
            [probe],
            [
                {**request, "record": framed(writer, their["record"])}
                for (writer, _), request, their in zip(pairs, requests, theirs, strict=True)
            ],
        )
        self.assertEqual(
            [(our["error"], request) for our, request in zip(ours, requests, strict=True) if "error" in our][:3], []
        )
        read_back = ask(
            judge,
            [
                {**request, "record": unframed(writer, our["encoded"])}
                for (writer, _), request, our in zip(pairs, requests, ours, strict=True)
            ],
        )

        for (writer, _), request, our, their, back in zip(pairs, requests, ours, theirs, read_back, strict=True):
            self.assertEqual(not our["problems"], their["compatible"], (request, our["problems"]))
            self.assertEqual(our["text"], their["text"])
            value = json.loads(our["decoded"], parse_float=decimal.Decimal)
            self.assertEqual(comparable(writer, value, True), comparable(writer, their["value"], False), request)
            self.assertEqual(back["value"], their["value"], request)
        compatible = sum(their["compatible"] for their in theirs)
        print(f"{compatible} of {PAIRS} pairs are compatible")
        self.assertTrue(PAIRS / 4 < compatible < PAIRS * 3 / 4)


if __name__ == "__main__":
    interop.main(AVRO)
