"""The torture's clients on librdkafka: `librdkafka_client.py ROLE BOOTSTRAP ARGUMENT…`. README.md has their output."""

import faulthandler
import json
import os
import random
import signal
import sys
import threading
import time

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Producer, TopicPartition

PARTITIONS, KEYS, VALUE_BYTES = 3, 50, 200
TICK_S, BURST, BURST_GAP_S = 0.2, 4, 0.001
TRANSACTION_S, ABORTED_SHARE = 0.5, 0.15
CALL_TIMEOUT_S = 10
PRODUCER = {"batch_size": 8192, "request_timeout_ms": 5000}  # a batch must fit into the small segments
FENCED = 3  # exit status of a copier that cannot go on

is_stopping = threading.Event()
_output = threading.Lock()


def say(*lines):
    with _output:
        sys.stdout.write("".join(f"{line}\n" for line in lines))
        sys.stdout.flush()


def leave(status, reason):
    say(f"error {reason}")
    os._exit(status)


def report_state(text):
    """Prints what explains a hang: the states of the client, and partitions that it keeps away from their leader."""
    statistics = json.loads(text)
    eos, group = statistics.get("eos", {}), statistics.get("cgrp", {})
    states = [eos.get("idemp_state"), eos.get("txn_state"), group.get("state"), group.get("join_state")]
    for name, topic in statistics["topics"].items():
        for index, partition in topic["partitions"].items():
            if index != "-1" and partition["broker"] != partition["leader"]:
                states.append(f"{name}-{index}:at={partition['broker']},leader={partition['leader']}")
    say(f"state {statistics['name']} {' '.join(filter(None, states))}")
    if eos.get("producer_epoch", 0) > 0 and eos["txn_state"] == "Init":
        say(f"epoch {eos['producer_epoch']}")


def settings(bootstrap, **more):
    """Returns the settings of a client; an underscore in a name stands for a dot."""
    common = {
        "bootstrap.servers": bootstrap,
        "socket.timeout.ms": 6000,
        "socket.connection.setup.timeout.ms": 5000,
        "reconnect.backoff.max.ms": 1000,
        "statistics.interval.ms": 5000,
        "stats_cb": report_state,
    }
    if debug := os.environ.get("MOLDAU_LIBRDKAFKA_DEBUG"):
        common["debug"] = debug
    return common | {name.replace("_", "."): value for name, value in more.items()}


def describe(message):
    run, number, sent_ms, _ = message.value().decode().split(" ")
    offset = -1 if message.offset() is None else message.offset()
    return f"{message.topic()} {message.partition()} {offset} {run} {number} {sent_ms}"


def produce(bootstrap, library, run):
    """Sends bursts of single records, because librdkafka has several batches in flight only if they are tiny."""
    producer = Producer(settings(bootstrap, enable_idempotence=True, linger_ms=0, message_timeout_ms=0, **PRODUCER))
    lines = []

    def take_report(error, message):
        lines.append(f"error {error.name()} for {describe(message)}" if error else f"acknowledged {describe(message)}")

    def send(topic, number):
        value = f"{run} {number} {time.time_ns() // 1_000_000} ".ljust(VALUE_BYTES, ".")
        for index in range(PARTITIONS):
            producer.produce(topic, value, str(number % KEYS), index, on_delivery=take_report)

    tick = 0
    while not is_stopping.wait(TICK_S):
        for number in range(tick * BURST, (tick + 1) * BURST):
            send(f"{library}-source", number)
            time.sleep(BURST_GAP_S)
        send(f"{library}-table", tick)
        tick += 1
        producer.poll(0)
        say(*lines)
        lines.clear()
    producer.flush()
    say(*lines)


def poll_for(consumer, seconds, records):
    """Adds the records that arrive within that time."""
    time.sleep(seconds)
    while (message := consumer.poll(0)) is not None:
        if not message.error():
            records.append(message)
        elif message.error().fatal() or message.error().code() == KafkaError._FATAL:
            leave(FENCED, message.error())
        else:
            say(f"note {message.error()}")


def next_offsets(records):
    ends = {(each.topic(), each.partition()): each.offset() + 1 for each in records}
    return [TopicPartition(topic, index, offset) for (topic, index), offset in ends.items()]


def read(bootstrap, library):
    options = {"group_protocol": "consumer", "enable_auto_commit": False, "auto_offset_reset": "earliest"}
    consumer = Consumer(settings(bootstrap, group_id=f"{library}-readers", fetch_min_bytes=1 << 20, **options))
    consumer.subscribe([f"{library}-source", f"{library}-copy"])
    while not is_stopping.is_set():
        records = []
        poll_for(consumer, TRANSACTION_S, records)
        if records:
            say(*(f"read {describe(each)}" for each in records))
            consumer.commit(offsets=next_offsets(records))


class Copier:
    """One member of the group that copies the source exactly once."""

    def __init__(self, bootstrap, library, member):
        name = f"{library}-copier-{member}"
        self._target = f"{library}-copy"
        self._records = []
        # The end of an idle connection resumes a search for the group's coordinator (docs/concepts/guarantees.md).
        timeouts = {"transaction_timeout_ms": 20_000, "connections_max_idle_ms": 10_000}
        self._producer = Producer(settings(bootstrap, transactional_id=name, **timeouts, **PRODUCER))
        self._retry(self._producer.init_transactions)
        group = {"group_id": f"{library}-copiers", "group_instance_id": name, "session_timeout_ms": 10_000}
        options = {"enable_auto_commit": False, "auto_offset_reset": "earliest", "fetch_min_bytes": 1 << 20}
        self._consumer = Consumer(settings(bootstrap, heartbeat_interval_ms=1000, **group, **options))
        # After a rebalance all partitions begin at their committed offsets.
        self._consumer.subscribe([f"{library}-source"], on_revoke=lambda *_: self._records.clear())

    def run(self):
        while True:
            self._records.clear()
            poll_for(self._consumer, TRANSACTION_S, self._records)
            if not self._records:
                continue
            if self._try_to_copy():
                last = {each.partition(): each for each in self._records}
                say(*(f"copied {describe(each)}" for each in last.values()))
            else:
                self._retry(self._producer.abort_transaction)
                say("aborted")
                self._rewind()

    def _try_to_copy(self):
        producer, group = self._producer, self._consumer.consumer_group_metadata()
        try:
            producer.begin_transaction()
            for each in self._records:
                producer.produce(self._target, each.value(), each.key(), each.partition())
            self._retry(self._send_offsets, next_offsets(self._records), group)
            if random.random() < ABORTED_SHARE:
                return False
            self._retry(producer.commit_transaction)
        except KafkaException as failure:
            if failure.args[0].fatal():
                raise
            say(f"note {failure}")
            return False
        return True

    def _send_offsets(self, offsets, group, timeout_s):
        """Reports a call that outlasts its own timeout, which no broker can be blamed for."""
        name = threading.get_ident()
        watch = threading.Timer(2 * timeout_s, say, [f"state {name} ignores-timeout"])
        watch.daemon = True
        watch.start()
        try:
            self._producer.send_offsets_to_transaction(offsets, group, timeout_s)
        finally:
            if not watch.is_alive():
                say(f"state {name} returned")
            watch.cancel()

    def _rewind(self):
        while True:
            try:
                committed = self._consumer.committed(next_offsets(self._records), CALL_TIMEOUT_S)
                if not any(each.error for each in committed):
                    break
            except KafkaException as failure:
                say(f"note {failure}")
            time.sleep(TICK_S)
        for each in committed:
            offset = each.offset if each.offset >= 0 else OFFSET_BEGINNING
            self._consumer.seek(TopicPartition(each.topic, each.partition, offset))

    @staticmethod
    def _retry(call, *arguments):
        while True:
            try:
                return call(*arguments, CALL_TIMEOUT_S)
            except KafkaException as failure:
                if not failure.args[0].retriable():
                    raise
                say(f"note {failure}")


def copy(bootstrap, library):
    def run_member(member):
        try:
            Copier(bootstrap, library, member).run()
        except KafkaException as failure:
            leave(FENCED, failure)

    for member in range(2):
        threading.Thread(target=run_member, args=(member,), daemon=True).start()
    is_stopping.wait()


def read_to_end(bootstrap, targets):
    """Yields all records of the partitions, each at least up to its offset in `targets`, {(topic, index): offset}."""
    options = {"enable_partition_eof": True, "enable_auto_commit": False, "auto_offset_reset": "earliest"}
    consumer = Consumer(settings(bootstrap, group_id="audit", fetch_wait_max_ms=50, check_crcs=True, **options))
    consumer.assign([TopicPartition(topic, index, OFFSET_BEGINNING) for topic, index in targets])
    while targets:
        for message in consumer.consume(10_000, 0.1):
            key = (message.topic(), message.partition())
            if key not in targets:
                continue
            if not message.error():
                yield message
            elif message.error().code() == KafkaError._PARTITION_EOF and message.offset() > targets[key]:
                del targets[key]


def audit(bootstrap, *targets):
    wanted = {(topic, int(index)): int(offset) for topic, index, offset in (each.split(":") for each in targets)}
    for message in read_to_end(bootstrap, wanted):
        say(f"found {describe(message)}")


def flood(bootstrap, topic, partitions, run, rate):
    """Sends `rate` numbered records a second, with the client's own timeouts."""
    partitions, rate = int(partitions), int(rate)
    options = {"enable_idempotence": True, "linger_ms": 2, "queue_buffering_max_messages": 0}
    defaults = {"socket_timeout_ms": 60_000, "reconnect_backoff_max_ms": 10_000}
    producer = Producer(
        settings(bootstrap, delivery_report_only_error=True, statistics_interval_ms=500, **options, **defaults)
        | {"on_delivery": lambda error, _: say(f"error {error}")}
    )
    begin, sent = time.monotonic(), 0
    while not is_stopping.is_set():
        while sent < (time.monotonic() - begin) * rate:
            producer.produce(topic, f"{run} {sent // partitions}", partition=sent % partitions)
            sent += 1
        producer.poll(0.001)
    producer.flush()
    producer.poll(1)  # the last statistics
    say(f"sent {sent}")


def count(bootstrap, topic, partitions):
    """Reads what floods have sent, and counts the records that are in order, repeated and skipped."""
    expected = {}
    in_order = repeated = skipped = 0
    for message in read_to_end(bootstrap, {(topic, index): -1 for index in range(int(partitions))}):
        run, number = message.value().split()
        key = (message.partition(), run)
        gap = int(number) - expected.get(key, 0)
        if gap < 0:
            repeated += 1
            say(f"repeated {topic} {message.partition()} {message.offset()} {message.value().decode()}")
        else:
            in_order, skipped, expected[key] = in_order + 1, skipped + gap, int(number) + 1
    say(f"counted {in_order} {repeated} {skipped}")


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: is_stopping.set())
    faulthandler.register(signal.SIGQUIT)  # prints the stacks, as Java does
    threading.excepthook = lambda failure: leave(1, repr(failure.exc_value))
    roles = {role.__name__: role for role in (produce, read, copy, audit, flood, count)}
    roles[sys.argv[1]](*sys.argv[2:])
    os._exit(0)  # Closing a client can wait for a node that is gone.
