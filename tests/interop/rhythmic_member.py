"""A librdkafka consumer that hangs at a record "hang…": `rhythmic_member.py SETTINGS TOPIC [assign]`."""

import json
import sys

from confluent_kafka import Consumer, TopicPartition


def main(settings, topic, assigns=False):
    consumer = Consumer(json.loads(settings) | {"log_level": 3})
    if assigns:
        consumer.assign([TopicPartition(topic, 0), TopicPartition(topic, 1)])
    else:
        consumer.subscribe([topic])
    while True:
        message = consumer.poll(1)
        if message is not None and not message.error() and message.value().startswith(b"hang"):
            sys.stdin.read()
            return


if __name__ == "__main__":
    main(*sys.argv[1:])
