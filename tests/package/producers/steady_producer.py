"""steady_producer.py TOPIC KEY=VALUE…: writes 20 records a second, to each partition in turn, until it gets input.

Prints "stored" or "failed" for each record, with its value and the seconds that it has waited.
"""

import functools
import select
import sys
import time

from confluent_kafka import Producer


def report(begin, error, record):
    print("failed" if error else "stored", record.value().decode(), time.monotonic() - begin, flush=True)


def main(topic, *settings):
    producer = Producer(dict(each.split("=", 1) for each in settings) | {"enable.idempotence": True})
    partitions = len(producer.list_topics(topic).topics[topic].partitions)
    number = 0
    while not select.select([sys.stdin], [], [], 0.05)[0]:
        callback = functools.partial(report, time.monotonic())
        producer.produce(topic, f"librdkafka-{number}", partition=number % partitions, on_delivery=callback)
        producer.poll(0)
        number += 1
    producer.flush()


if __name__ == "__main__":
    main(*sys.argv[1:])
