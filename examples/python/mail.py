"""Sends an e-mail for each order. Workers share a queue, which delivers an order again unless it is accepted."""

import sys

import orders
from confluent_kafka import AcknowledgeType, ShareConsumer

queue = ShareConsumer({**orders.CLUSTER, "group.id": "mail", "share.acknowledgement.mode": "explicit"})
queue.subscribe([orders.TOPIC])
remaining = int(sys.argv[1])
try:
    while remaining > 0:
        for message in queue.poll(1):
            order = orders.decode(message.value())
            print("mailed", order["id"], "to", order["customer"])
            queue.acknowledge(message, AcknowledgeType.ACCEPT)  # RELEASE would retry it, REJECT give it up
            remaining -= 1
        queue.commit_sync()
finally:
    queue.close()
