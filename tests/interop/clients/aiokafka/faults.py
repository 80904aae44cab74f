"""The driver of aiokafka for faults. ../README.md describes the calls."""

import asyncio
import logging
import sys
import threading

import fault_calls
from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition

BOOTSTRAP = sys.argv[1]
TIMEOUT_MS, SESSION_MS = map(int, sys.argv[2:])


class Session:
    def __init__(self, name):
        self._name = name
        self._settings = {
            "bootstrap_servers": BOOTSTRAP,
            "client_id": name,
            "request_timeout_ms": TIMEOUT_MS,
            "retry_backoff_ms": 250,
        }

    async def producer(self, mode, topic, keys):
        self._topic, self._has_keys = topic, keys == "keys"
        transactional_id = self._name if mode == "transactional" else None
        self._client = AIOKafkaProducer(
            **self._settings,
            acks="all",
            linger_ms=fault_calls.LINGER_MS,
            enable_idempotence=mode != "plain",
            transactional_id=transactional_id,
        )
        await self._client.start()

    async def send(self, *batches):
        futures = []
        for batch in batches:
            for number in batch.split(","):
                key = number.encode() if self._has_keys else None
                futures.append(await self._client.send(self._topic, f"{self._name}/{number}".encode(), key))
            await asyncio.sleep(fault_calls.BATCH_PAUSE_S)
        await asyncio.wait(futures)
        await asyncio.gather(*futures)

    async def begin(self):
        await self._client.begin_transaction()

    async def send_offset(self, topic):
        await self._client.send_offsets_to_transaction({TopicPartition(topic, 0): 1}, self._name)

    async def commit(self):
        await self._client.commit_transaction()

    async def abort(self):
        await self._client.abort_transaction()

    async def consumer(self, _protocol, topic):
        self._topic = topic
        self._client = AIOKafkaConsumer(
            topic,
            **self._settings,
            group_id=self._name,
            session_timeout_ms=SESSION_MS,
            heartbeat_interval_ms=1000,
            enable_auto_commit=False,
            auto_offset_reset="earliest",
        )
        await self._client.start()

    async def poll(self):
        polled = await self._client.getmany(timeout_ms=500)
        return [f"{each.partition}:{each.value.decode()}" for records in polled.values() for each in records]

    async def commit_offset(self, offset):
        await self._client.commit({TopicPartition(self._topic, 0): int(offset)})

    async def close(self):
        await self._client.stop()


class BlockingSession:
    """Runs the calls of a session in the one event loop of the process."""

    def __init__(self, name):
        self._session = Session(name)

    def __getattr__(self, verb):
        method = getattr(self._session, verb)
        return lambda *arguments: asyncio.run_coroutine_threadsafe(method(*arguments), loop).result()


logging.disable()
loop = asyncio.new_event_loop()
threading.Thread(target=loop.run_forever, daemon=True).start()
fault_calls.serve(BlockingSession)
