#!/usr/bin/env python3
"""After an abort, librdkafka gives the sequences of stored records to new ones. Apache Kafka fails this test."""

import socket
import subprocess

import interop

# isort: split
import client_packages
import moldau_broker
import processes
from cutting_proxy import CuttingProxy, receive_frame


class DelayingProxy(CuttingProxy):
    """Holds a request with the text "held back", and delivers it just before the first one with "committed"."""

    held = None

    def _forward_requests(self, pair):
        try:
            while True:
                frame = receive_frame(pair.client)
                if b"held back" in frame:
                    self.held = frame
                    continue
                if self.held and b"committed" in frame:
                    self._deliver_held()
                pair.broker.sendall(frame)
        except OSError:
            pair.end()

    def _deliver_held(self):
        with socket.create_connection(("127.0.0.1", self._broker_port), processes.DEADLINE_S) as connection:
            connection.sendall(self.held)
            receive_frame(connection)
        self.held = None


class ReusedSequences:
    def check(self, topic, count):
        address = self.broker.address
        moldau_broker.run("topic", "create", topic, "--bootstrap", address)
        command = [client_packages.python("librdkafka"), *self.command(topic), str(count)]
        errors = subprocess.check_output(command, text=True, timeout=processes.DEADLINE_S)
        flags = ("--from-beginning", "--read-committed", "--idle-timeout", "10s", "-n", str(count))
        records = moldau_broker.run("consume", topic, *flags, "--bootstrap", address, check=False)
        self.assertEqual(records.stdout.split(), ["committed"] * count, records.stderr)
        self.assertEqual(errors.split(), ["UNKNOWN_PRODUCER_ID"])

    def test_batch_of_another_size_does_not_end_the_producer(self):
        self.check("larger", 2)


class ReusedSequencesOfAStoredBatch(ReusedSequences, interop.BrokerTest):
    def command(self, topic):
        script = client_packages.CLIENTS / "librdkafka/abort_after_timeout.py"
        return [script, self.broker.address, topic, str(self.broker.server.process.pid)]

    def test_batch_of_the_same_size_is_not_lost(self):
        self.check("same", 1)


class ReusedSequencesOfALateBatch(ReusedSequences, interop.BrokerTest):
    """The late batch joins the next transaction. So one of its size counts as its retry, as in Apache Kafka."""

    @classmethod
    def setUpClass(cls):
        cls.port = processes.free_ports(1)[0]
        cls.broker_options = {"overrides": {"advertised.listeners": f"PLAINTEXT://127.0.0.1:{cls.port}"}}
        super().setUpClass()
        cls.addClassCleanup(DelayingProxy(cls.port, cls.broker.port, seed=0).close)

    def command(self, topic):
        return [client_packages.CLIENTS / "librdkafka/abort_before_arrival.py", f"127.0.0.1:{self.port}", topic]


if __name__ == "__main__":
    interop.main()
