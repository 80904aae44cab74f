"""Aborts a transaction while a stored batch waits for its retry, then commits new records: `bootstrap topic pid count`.

It pauses the broker's process `pid`, so that the request times out.
"""

import logging
import os
import signal
import sys
import time

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition


def produce_until_timeout(producer, log, topic, value):
    messages = []
    log.addFilter(lambda record: messages.append(record.getMessage()))
    producer.produce(topic, value, partition=0)
    while not any("REQTMOUT" in message for message in messages):
        producer.poll(0.1)


def store_without_response(producer, log, bootstrap, topic, pid):
    os.kill(pid, signal.SIGSTOP)
    try:
        produce_until_timeout(producer, log, topic, "aborted")
    finally:
        os.kill(pid, signal.SIGCONT)
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": topic, "isolation.level": "read_uncommitted"})
    while consumer.get_watermark_offsets(TopicPartition(topic, 0))[1] < 2:
        time.sleep(0.05)


def begin(bootstrap, topic, log):
    times = {"socket.timeout.ms": 3000, "retry.backoff.ms": 5000, "retry.backoff.max.ms": 5000, "linger.ms": 100}
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": topic, **times}, logger=log)
    producer.init_transactions()
    producer.begin_transaction()
    producer.produce(topic, "aborted", partition=0)
    producer.flush()
    return producer


def commit_after_abort(producer, topic, count):
    while True:
        producer.abort_transaction()
        producer.begin_transaction()
        try:
            for _ in range(count):
                producer.produce(topic, "committed", partition=0)
            return producer.commit_transaction()
        except KafkaException as failure:
            if not failure.args[0].txn_requires_abort():
                raise
            print(failure.args[0].name())


def main(bootstrap, topic, pid, count):
    log = logging.getLogger("producer")
    producer = begin(bootstrap, topic, log)
    store_without_response(producer, log, bootstrap, topic, int(pid))
    commit_after_abort(producer, topic, int(count))


if __name__ == "__main__":
    main(*sys.argv[1:])
