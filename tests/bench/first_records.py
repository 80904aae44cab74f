"""Writes the first records into thousands of new partitions, which Apache Kafka may still be opening."""

import time

import wire
import work
from cluster_state import Answer
from processes import wait_until

LIMIT_S = 600


def write_to_broker(broker, topic, partitions):
    """Writes two records to each. Tries again, because the load waits only a minute."""

    def attempt():
        try:
            return work.run_load(broker.address, "produce", topic=topic, partitions=partitions, count=2 * partitions)
        except RuntimeError as error:
            print(error, flush=True)
            return None

    wait_until(attempt, "a record in each partition", LIMIT_S)


def produce(node, topic, indexes):
    """Sends one request with a record for each partition. Returns those that acknowledged it with acks=all."""
    batch = wire.record_batch([b"x" * 100], first_timestamp=int(time.time() * 1000))
    body = wire.produce_body(topic, [(index, batch) for index in indexes])
    with wire.Connection(node.port, LIMIT_S) as connection:
        response = Answer(connection.call(wire.PRODUCE, wire.PRODUCE_VERSION, body))
    response.number("i")  # one topic
    response.text()
    results = [[response.number(form) for form in "ihqq"] for _ in range(response.number("i"))]
    return {index for index, error, _offset, _time in results if not error}


def write_to_cluster(cluster, topic, partitions):
    """Sends one request to each leader, and repeats it for the partitions that failed.

    librdkafka would send a request for each partition, and Apache Kafka replicates those one after the other.
    """
    missing = set(range(partitions))
    begin = time.monotonic()

    def attempt():
        known = cluster.partitions(topic)
        for node in cluster.nodes:
            led = sorted(index for index in missing & known.keys() if known[index].leader == node.id)
            if led:
                missing.difference_update(produce(node, topic, led))
        if missing:
            # Rejected requests cost the nodes processor time, so the pauses grow.
            time.sleep((time.monotonic() - begin) / 10)
        return not missing

    wait_until(attempt, "a record in each partition", LIMIT_S)
