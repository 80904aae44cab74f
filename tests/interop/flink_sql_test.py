#!/usr/bin/env python3
"""Flink SQL reads, aggregates and writes topics in the format avro-confluent, with Confluent's Java client."""

import json
import struct
import unittest

import interop
from interop import apache_kafka

# isort: split
import moldau_broker
import processes
import wire
from schema_registry import Registry

FLINK_SQL = apache_kafka.INTEROP / "flink_sql"
CUSTOMERS = ("ada", "bob", "cy")
ORDERS = 300


def order_schema(*more_fields):
    fields = [{"name": "customer", "type": "string"}, {"name": "amount", "type": "long"}, *more_fields]
    return json.dumps({"type": "record", "name": "record", "fields": fields})


def encode(schema_id, customer, *numbers):
    """Returns a record of a string and longs in Avro, after the registry's prefix."""
    return struct.pack(">bi", 0, schema_id) + wire.optional(customer.encode()) + b"".join(map(wire.varint, numbers))


class FlinkSql(unittest.TestCase):
    def setUp(self):
        if interop.target != "moldau":
            self.skipTest("Apache Kafka has no schema registry")
        self.registry = Registry(*processes.free_ports(1))
        self.broker = self.enterContext(
            interop.new_broker(overrides={"moldau.registry.listener": self.registry.address})
        )
        moldau_broker.run("topic", "create", "orders", "totals", "--bootstrap", self.broker.address)

    def table(self, topic, columns):
        options = {
            "connector": "kafka",
            "topic": topic,
            "properties.bootstrap.servers": self.broker.address,
            "scan.startup.mode": "earliest-offset",
            "scan.bounded.mode": "latest-offset",
            "format": "avro-confluent",
            "avro-confluent.url": self.registry.url,
        }
        listed = ", ".join(f"{key!r} = {value!r}" for key, value in options.items())
        return f"CREATE TABLE {topic} ({columns}) WITH ({listed})"

    def test_query_sums_records_of_two_versions(self):
        old = self.registry.register("orders-value", order_schema())
        new = self.registry.register("orders-value", order_schema({"name": "items", "type": "long", "default": 1}))
        orders = [(CUSTOMERS[amount % 3], amount) for amount in range(ORDERS)]
        with wire.Connection(self.broker.port) as connection:
            values = [encode(new, *order, 7) if order[1] % 2 else encode(old, *order) for order in orders]
            connection.produce("orders", wire.record_batch(values))

        apache_kafka.java(
            "moldau.flink.RunSql",
            self.table("orders", "customer STRING NOT NULL, amount BIGINT NOT NULL"),
            self.table("totals", "customer STRING NOT NULL, total BIGINT NOT NULL"),
            "INSERT INTO totals SELECT customer, SUM(amount) FROM orders GROUP BY customer",
            classes=apache_kafka.class_path(FLINK_SQL, FLINK_SQL / "pom.xml"),
            timeout_s=600,
        )

        registered = self.registry.get("/subjects/totals-value/versions/latest")
        self.assertEqual([field["name"] for field in json.loads(registered["schema"])["fields"]], ["customer", "total"])
        with wire.Connection(self.broker.port) as connection:
            written = [value for _, value in wire.batch_values(connection.fetch("totals", 0, 0))]
        totals = {name: sum(amount for customer, amount in orders if customer == name) for name in CUSTOMERS}
        self.assertCountEqual(written, [encode(registered["id"], *each) for each in totals.items()])


if __name__ == "__main__":
    interop.main(FLINK_SQL)
