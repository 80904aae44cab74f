"""Converts orders to and from record values, and checks them against the registry's schema."""

import os
from typing import TypedDict, cast

from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

CLUSTER = {"bootstrap.servers": os.environ["MOLDAU_BOOTSTRAP"]}
TOPIC = "shop-orders"

registry = SchemaRegistryClient({"url": os.environ["MOLDAU_REGISTRY"]})
serializer = JSONSerializer(None, registry, conf={"auto.register.schemas": False, "use.latest.version": True})
deserializer = JSONDeserializer(None, schema_registry_client=registry)
context = SerializationContext(TOPIC, MessageField.VALUE)


class Order(TypedDict):
    id: str
    customer: str
    cents: int


def encode(order: Order) -> bytes:
    return cast(bytes, serializer(order, context))


def decode(value: bytes) -> Order:
    return cast(Order, deserializer(value, context))
