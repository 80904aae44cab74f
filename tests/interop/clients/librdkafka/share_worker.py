"""A share consumer of confluent-kafka that works as ShareWorker.java does: `bootstrap group topic`."""

import sys
import time

from confluent_kafka import AcknowledgeType, ShareConsumer


def report(event, message):
    print(event, message.value().decode(), int(time.time() * 1000), flush=True)


def outcome(message):
    rest = int(message.value()) % 100
    if rest == 7:
        return AcknowledgeType.REJECT
    if rest == 9 or (rest == 11 and message.delivery_count() == 1):
        return AcknowledgeType.RELEASE
    return AcknowledgeType.ACCEPT


def main(bootstrap, group, topic):
    consumer = ShareConsumer(
        {
            "bootstrap.servers": bootstrap,
            "group.id": group,
            "share.acknowledgement.mode": "explicit",
            "max.poll.records": 50,
            "fetch.wait.max.ms": 100,
            "reconnect.backoff.max.ms": 200,
        }
    )
    consumer.subscribe([topic])
    while True:
        accepted = []
        for message in consumer.poll(0.5):
            report("got", message)
            if outcome(message) == AcknowledgeType.ACCEPT:
                report("accepting", message)
                accepted.append(message)
            consumer.acknowledge(message, outcome(message))
        stored = {partition.partition for partition, error in consumer.commit_sync(3).items() if error is None}
        for message in accepted:
            if message.partition() in stored:
                report("confirmed", message)


if __name__ == "__main__":
    main(*sys.argv[1:])
