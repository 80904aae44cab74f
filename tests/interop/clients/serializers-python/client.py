"""Confluent's serializers for Python; ../README.md has the protocol."""

import base64
import json
import pathlib
import sys

from confluent_kafka import Consumer, Producer, TopicPartition, schema_registry
from confluent_kafka.schema_registry import avro, json_schema, protobuf
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, json_format, message_factory

HEADER = "__value_schema_id"


def order_class(path):
    files = descriptor_pb2.FileDescriptorSet.FromString(pathlib.Path(path).read_bytes()).file
    return message_factory.GetMessages(files)["shop.Order"]


def write(url, kind, topic, path):
    client = schema_registry.SchemaRegistryClient({"url": url})
    order = order_class(path) if kind == "protobuf" else None
    values = [json.loads(line) for line in sys.stdin]
    for place in (schema_registry.prefix_schema_id_serializer, schema_registry.header_schema_id_serializer):
        settings = {"schema.id.serializer": place}
        if kind == "avro":
            serializer = avro.AvroSerializer(client, pathlib.Path(path).read_text(), conf=settings)
        elif kind == "json":
            serializer = json_schema.JSONSerializer(pathlib.Path(path).read_text(), client, conf=settings)
        else:
            serializer = protobuf.ProtobufSerializer(order, client, settings)
        for value in values:
            context = SerializationContext(topic, MessageField.VALUE, [])
            data = serializer(json_format.ParseDict(value, order()) if order else value, context)
            print_record(data, context.headers)


def read(url, kind, topic, path):
    client = schema_registry.SchemaRegistryClient({"url": url})
    if kind == "avro":
        deserializer = avro.AvroDeserializer(client)
    elif kind == "json":
        deserializer = json_schema.JSONDeserializer(None, schema_registry_client=client)
    else:
        deserializer = protobuf.ProtobufDeserializer(order_class(path), {}, client)
    for data, headers in records():
        value = deserializer(data, SerializationContext(topic, MessageField.VALUE, headers))
        if kind == "protobuf":
            value = json_format.MessageToDict(value, preserving_proto_field_name=True)
        print(json.dumps(value))


def send(address, topic, codec="none"):
    settings = {"enable.idempotence": True, "compression.type": codec, "linger.ms": 100}
    producer, errors = Producer({"bootstrap.servers": address} | settings), []
    for data, headers in records():
        producer.produce(topic, data, headers=headers, on_delivery=lambda error, _: errors.append(error))
    assert producer.flush(60) == 0 and not any(errors), errors


def receive(address, topic, count):
    consumer = Consumer({"bootstrap.servers": address, "group.id": "unused", "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, 0, 0)])
    for message in consumer.consume(int(count), 60):
        print_record(message.value(), message.headers())
    consumer.close()


def print_record(data, headers):
    header = dict(headers or []).get(HEADER, b"")
    print(json.dumps({"value": base64.b64encode(data).decode(), "header": base64.b64encode(header).decode()}))


def records():
    for record in map(json.loads, sys.stdin):
        yield (
            base64.b64decode(record["value"]),
            [(HEADER, base64.b64decode(record["header"]))] if record["header"] else [],
        )


if __name__ == "__main__":
    {"write": write, "read": read, "send": send, "receive": receive}[sys.argv[1]](*sys.argv[2:])
