"""Apache Kafka's own verifiable producer and consumer, for scenarios of Kafka's system tests."""

import json
import unittest

import rig  # It makes the modules of tests/lib known.

# isort: split
import apache_kafka
import processes
from cluster import Cluster

# The tool sets no retries, because Kafka's oldest tests counted lost records.
PRODUCER_SETTINGS = {"enable.idempotence": "true", "retries": 2**31 - 1}
RECORDS_A_SECOND = 200
# The tool closes its producer on another thread than the one that sends. That record never leaves the process.
STOPPED_WHILE_SENDING = "Producer closed while send in progress"


class Tool:
    """A tool that prints an event a line, as JSON."""

    def __init__(self, cluster, name, main_class, *arguments):
        words = ("--bootstrap-server", cluster.bootstrap, *arguments)
        command = apache_kafka.java_command(main_class, *words)
        self._server = processes.Server(name, command, cluster.directory / f"{name}.log", on_line=self._take_line)

    def _take_line(self, line):
        if line.startswith("{"):
            self.take(json.loads(line))

    def take(self, event):
        raise NotImplementedError

    def stop(self):
        """Ends the tool orderly: the producer delivers what it has sent."""
        self._server.stop()


class Producer(Tool):
    """Sends increasing numbers. `acknowledged`: {number: (partition, offset)}."""

    def __init__(self, cluster, topic):
        self.acknowledged = {}
        self.errors = []
        settings = cluster.directory / "producer.properties"
        settings.write_text("".join(f"{key}={value}\n" for key, value in PRODUCER_SETTINGS.items()))
        rate = ("--throughput", RECORDS_A_SECOND, "--repeating-keys", 100)
        arguments = ("--topic", topic, "--command-config", settings, *rate)
        super().__init__(cluster, "verifiable-producer", apache_kafka.VERIFIABLE_PRODUCER, *arguments)

    def take(self, event):
        if event["name"] == "producer_send_success":
            self.acknowledged[int(event["value"])] = (event["partition"], event["offset"])
        elif event["name"] == "producer_send_error" and event["message"] != STOPPED_WHILE_SENDING:
            self.errors.append(event["message"])

    def wait_for_more(self, seconds=2):
        """Waits for so many acknowledgements as come in so many seconds of an undisturbed cluster."""
        count = len(self.acknowledged) + seconds * RECORDS_A_SECOND
        processes.wait_until(lambda: len(self.acknowledged) >= count, f"{count} acknowledgements", server=self._server)


class Consumer(Tool):
    """Reads a topic from its beginning. `records`: (number, partition, offset) of each record, in order of arrival."""

    def __init__(self, cluster, topic, group="verifiable", protocol="classic"):
        self.records = []
        arguments = ("--topic", topic, "--group-id", group, "--verbose", "--group-protocol", protocol)
        super().__init__(cluster, f"verifiable-consumer-{group}", apache_kafka.VERIFIABLE_CONSUMER, *arguments)

    def take(self, event):
        if event["name"] == "record_data":
            self.records.append((int(event["value"]), event["partition"], event["offset"]))

    def wait_for(self, acknowledged):
        """Waits until all these records have been read."""
        wanted = {(number, *place) for number, place in acknowledged.items()}
        processes.wait_until(lambda: wanted <= set(self.records), f"{len(wanted)} records read", server=self._server)


class VerifiableTest(unittest.TestCase):
    """Starts a cluster with a topic, and the two tools on it."""

    TOPIC = "verifiable"

    def setUp(self):
        try:
            apache_kafka.class_path()
        except apache_kafka.Unavailable as reason:
            self.skipTest(str(reason))

    def run_scenario(self, scenario, partitions=3, **cluster_options):
        """Lets `scenario(cluster, producer, consumer)` disturb the cluster. Acknowledged records must be read once."""
        with Cluster(target=rig.target, **cluster_options) as cluster:
            cluster.create_topic(self.TOPIC, partitions)
            producer, consumer = Producer(cluster, self.TOPIC), Consumer(cluster, self.TOPIC)
            producer.wait_for_more()
            scenario(cluster, producer, consumer)
            producer.wait_for_more()
            producer.stop()
            consumer.wait_for(producer.acknowledged)
            consumer.stop()
            self.assertFalse(producer.errors)
            numbers = [number for number, _, _ in consumer.records]
            self.assertEqual(len(numbers), len(set(numbers)), "each record was read once")
