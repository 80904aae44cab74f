"""client.py image variant value: starts the image by the Kafka module, produces the value and prints it as consumed."""

import sys

from confluent_kafka import Consumer, Producer
from testcontainers.community.kafka import KafkaContainer

TIMEOUT_S = 60

image, variant, value = sys.argv[1:]
container = KafkaContainer(image)
with container.with_kraft() if variant == "kraft" else container as kafka:
    servers = {"bootstrap.servers": kafka.get_bootstrap_server()}
    producer = Producer(servers)
    producer.produce("greetings", value)
    producer.flush(TIMEOUT_S)
    consumer = Consumer(servers | {"group.id": "readers", "auto.offset.reset": "earliest"})
    consumer.subscribe(["greetings"])
    print("consumed", consumer.poll(TIMEOUT_S).value().decode())
    consumer.close()
