"""Writes exactly one invoice for each order: a transaction commits the invoice and the group's offset together."""

import os
import sys

import orders
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

settings = {"transactional.id": os.environ["BILLING_ID"], "partitioner": "murmur2_random"}
# Without this, librdkafka's send_offsets_to_transaction can hang after the group's coordinator has failed.
producer = Producer({**orders.CLUSTER, **settings, "connections.max.idle.ms": 10_000})
producer.init_transactions()  # aborts a transaction that the last run has left open
group = {"group.id": "billing", "auto.offset.reset": "earliest", "enable.auto.commit": False}
consumer = Consumer({**orders.CLUSTER, **group})
consumer.subscribe([orders.TOPIC])
remaining = int(sys.argv[1])
try:
    while remaining > 0:
        if (message := consumer.poll(1)) is None:
            continue
        if message.error():
            raise KafkaException(message.error())
        order = orders.decode(message.value())
        next_offset = TopicPartition(message.topic(), message.partition(), message.offset() + 1)
        producer.begin_transaction()
        producer.produce("shop-invoices", key=order["customer"], value=f"{order['id']} {order['cents']}")
        producer.send_offsets_to_transaction([next_offset], consumer.consumer_group_metadata())
        producer.commit_transaction()
        print("billed", order["id"])
        remaining -= 1
finally:
    consumer.close()
