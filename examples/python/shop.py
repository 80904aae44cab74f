"""Sends orders. The customer is the key, so the orders of one customer stay in sequence."""

import sys
import uuid

import orders
from confluent_kafka import KafkaError, KafkaException, Message, Producer

CUSTOMERS = ("ada", "bob", "cy")


def on_delivery(error: KafkaError | None, message: Message) -> None:
    if error:
        raise KafkaException(error)
    print("ordered", orders.decode(message.value())["id"])


# This partitioner sends a key to the same partition as the clients for Java and Go do.
producer = Producer({**orders.CLUSTER, "enable.idempotence": True, "partitioner": "murmur2_random"})
for number in range(int(sys.argv[1])):
    order = orders.Order(id=str(uuid.uuid4()), customer=CUSTOMERS[number % 3], cents=1000 + number)
    producer.produce(orders.TOPIC, key=order["customer"], value=orders.encode(order), on_delivery=on_delivery)
    producer.poll(0)
producer.flush()
