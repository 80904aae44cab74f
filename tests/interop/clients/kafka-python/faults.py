"""The driver of kafka-python for faults. ../README.md describes the calls."""

import sys
import time

import fault_calls
from kafka import KafkaConsumer, KafkaProducer, TopicPartition
from kafka.structs import OffsetAndMetadata

BOOTSTRAP = sys.argv[1]
TIMEOUT_MS, SESSION_MS = map(int, sys.argv[2:])


class Session:
    def __init__(self, name):
        self._name = name
        self._settings = {
            "bootstrap_servers": BOOTSTRAP,
            "client_id": name,
            "request_timeout_ms": TIMEOUT_MS,
            "reconnect_backoff_max_ms": 1000,
            "retry_backoff_ms": 250,
        }

    def producer(self, mode, topic, keys):
        self._topic, self._has_keys = topic, keys == "keys"
        transactional_id = self._name if mode == "transactional" else None
        self._client = KafkaProducer(
            **self._settings,
            acks="all",
            linger_ms=fault_calls.LINGER_MS,
            enable_idempotence=mode != "plain",
            transactional_id=transactional_id,
        )
        if transactional_id:
            self._client.init_transactions()

    def send(self, *batches):
        futures = []
        for batch in batches:
            for number in batch.split(","):
                key = number.encode() if self._has_keys else None
                futures.append(self._client.send(self._topic, f"{self._name}/{number}".encode(), key))
            time.sleep(fault_calls.BATCH_PAUSE_S)
        self._client.flush()
        for future in futures:
            future.get()

    def begin(self):
        self._client.begin_transaction()

    def send_offset(self, topic):
        self._client.send_offsets_to_transaction({TopicPartition(topic, 0): OffsetAndMetadata(1, "", -1)}, self._name)

    def commit(self):
        self._client.commit_transaction()

    def abort(self):
        self._client.abort_transaction()

    def consumer(self, _protocol, topic):
        self._topic = topic
        self._client = KafkaConsumer(
            topic,
            **self._settings,
            group_id=self._name,
            session_timeout_ms=SESSION_MS,
            heartbeat_interval_ms=1000,
            max_poll_interval_ms=SESSION_MS * 3 // 2,
            enable_auto_commit=False,
            auto_offset_reset="earliest",
        )

    def poll(self):
        polled = self._client.poll(timeout_ms=500)
        return [f"{each.partition}:{each.value.decode()}" for records in polled.values() for each in records]

    def commit_offset(self, offset):
        self._client.commit({TopicPartition(self._topic, 0): OffsetAndMetadata(int(offset), "", -1)})

    def close(self):
        self._client.close()


fault_calls.serve(Session)
