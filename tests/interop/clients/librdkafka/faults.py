"""The driver of librdkafka for faults. ../README.md describes the calls."""

import sys
import time

import fault_calls
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

BOOTSTRAP = sys.argv[1]
TIMEOUT_MS, SESSION_MS = map(int, sys.argv[2:])


class Session:
    def __init__(self, name):
        self._name = name
        self._client = None
        self._settings = {
            "bootstrap.servers": BOOTSTRAP,
            "client.id": name,
            "socket.timeout.ms": TIMEOUT_MS,
            "reconnect.backoff.max.ms": 1000,
            "log_level": 0,
        }

    def producer(self, mode, topic, keys):
        self._topic, self._has_keys = topic, keys == "keys"
        settings = {**self._settings, "request.timeout.ms": TIMEOUT_MS, "enable.idempotence": mode != "plain"}
        settings["linger.ms"] = fault_calls.LINGER_MS
        if mode == "transactional":
            settings["transactional.id"] = self._name
        self._client = Producer(settings)
        if mode == "transactional":
            self._client.init_transactions()

    def send(self, *batches):
        errors = []
        for batch in batches:
            for number in batch.split(","):
                key = number if self._has_keys else None
                self._client.produce(self._topic, f"{self._name}/{number}", key,
                                     on_delivery=lambda error, _: errors.append(error))
            time.sleep(fault_calls.BATCH_PAUSE_S)
        self._client.flush()
        if any(errors):
            raise KafkaException(next(filter(None, errors)))

    def begin(self):
        self._client.begin_transaction()

    def send_offset(self, topic):
        consumer = Consumer({"group.id": self._name, "log_level": 0})
        group = consumer.consumer_group_metadata()
        consumer.close()
        self._client.send_offsets_to_transaction([TopicPartition(topic, 0, 1)], group)

    def commit(self):
        self._client.commit_transaction()

    def abort(self):
        self._client.abort_transaction()

    def consumer(self, protocol, topic):
        self._topic = topic
        classic = {"session.timeout.ms": SESSION_MS, "heartbeat.interval.ms": 1000}
        self._client = Consumer({
            **self._settings,
            **(classic if protocol == "classic" else {}),
            "group.id": self._name,
            "group.protocol": protocol,
            "max.poll.interval.ms": SESSION_MS * 3 // 2,
            "enable.auto.commit": False,
            "auto.offset.reset": "earliest",
        })
        self._client.subscribe([topic])

    def poll(self):
        messages = self._client.consume(100, 0.5)
        if errors := [message.error() for message in messages if message.error()]:
            raise KafkaException(errors[0])
        return [f"{message.partition()}:{message.value().decode()}" for message in messages]

    def commit_offset(self, offset):
        (result,) = self._client.commit(offsets=[TopicPartition(self._topic, 0, int(offset))], asynchronous=False)
        if result.error:
            raise KafkaException(result.error)

    def close(self):
        if self._client is not None:
            self._client.close()


fault_calls.serve(Session)
