"""A librdkafka client that lags for a given reason: `lagging_member.py ADDRESS PROTOCOL BEHAVIOUR NAME`.

NAME is its topic, group and client id. It ends with its standard input.
"""

import select
import sys
import time

from confluent_kafka import Consumer, Producer


def pause(seconds):
    if select.select([sys.stdin], [], [], seconds)[0]:
        sys.exit()


def hold_transaction(address, name):
    producer = Producer({"bootstrap.servers": address, "transactional.id": name, "transaction.timeout.ms": 900_000})
    producer.init_transactions()
    producer.begin_transaction()
    producer.produce(name, b"open")
    producer.flush()
    pause(900)


def commit_old_events(address, name):
    producer = Producer({"bootstrap.servers": address, "transactional.id": name})
    producer.init_transactions()
    for _ in range(1000):
        producer.begin_transaction()
        producer.produce(name, b"old", timestamp=int(time.time() - 600) * 1000)
        producer.flush()
        pause(0.7)
        producer.commit_transaction()


def consume(address, protocol, behaviour, name):
    settings = {"bootstrap.servers": address, "group.id": name, "client.id": name, "group.protocol": protocol}
    settings |= {"auto.offset.reset": "earliest", "enable.auto.commit": False, "log_level": 3}
    if behaviour == "throttled":
        settings["max.partition.fetch.bytes"] = 1000
    consumer = Consumer(settings)
    consumer.subscribe([name])
    while True:
        pause(0.2 if behaviour == "slow" else 0)
        if behaviour == "resubscribing":
            consumer.subscribe([name, f"{name}-{int(time.time() / 2) % 2}"])
        message = consumer.poll(0.2)
        if message is None or message.error():
            continue
        if behaviour == "crashing":
            consumer.close()
            return
        if behaviour not in ("silent", "resubscribing") and (behaviour != "stuck" or message.offset() < 3):
            consumer.commit(message, asynchronous=False)
        if behaviour == "leaving":
            consumer.close()
            sys.exit()


def main(address, protocol, behaviour, name):
    if behaviour == "transaction":
        hold_transaction(address, name)
    if behaviour == "pipeline":
        commit_old_events(address, name)
    for _ in range(1000):
        consume(address, protocol, behaviour, name)
        pause(1)


if __name__ == "__main__":
    main(*sys.argv[1:])
