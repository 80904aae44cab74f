"""An application works through each fault of each role. ../../sandbox_failovers_test.py runs this with pytest."""

import time

import pytest
from confluent_kafka import Consumer, KafkaError, Producer

# librdkafka waits a minute for a frozen broker by default.
TIMEOUTS = {"socket.timeout.ms": 3000, "topic.metadata.refresh.interval.ms": 1000}


def consume(consumer):
    numbers = []
    for record in consumer.consume(100, 0.1):
        if not record.error():
            numbers.append(int(record.value()))
        elif record.error().code() == KafkaError.NOT_COORDINATOR:
            # librdkafka does not repeat an OffsetFetch that went to the former coordinator, also with Apache Kafka.
            consumer.assign(consumer.assignment())
    return numbers


@pytest.mark.parametrize("role", ["leader", "coordinator", "controller"])
@pytest.mark.parametrize("fault", ["kill", "pause", "stop"])
def test_each_order_is_read_once_and_in_order(moldau_cluster, fault, role):
    topic = moldau_cluster.create_topic()
    settings = {"bootstrap.servers": moldau_cluster.bootstrap_servers, **TIMEOUTS}
    producer = Producer({**settings, "enable.idempotence": True})
    consumer = Consumer({**settings, "group.id": topic, "auto.offset.reset": "earliest", "enable.auto.commit": False})
    consumer.subscribe([topic])
    read = []

    def exchange(numbers):
        for number in numbers:
            producer.produce(topic, str(number))
        assert producer.flush(60) == 0
        deadline = time.monotonic() + 60
        while len(read) < numbers.stop and time.monotonic() < deadline:
            read.extend(consume(consumer))
        assert read == list(range(numbers.stop))
        assert consumer.commit(asynchronous=False)[0].offset == numbers.stop

    exchange(range(100))
    node = moldau_cluster.controller() if role == "controller" else getattr(moldau_cluster, role)(topic)
    getattr(node, fault)()
    exchange(range(100, 200))
    node.start()
    exchange(range(200, 300))
    consumer.close()
