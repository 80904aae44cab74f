#!/usr/bin/env python3
"""After an abort, librdkafka gives the sequences of stored records to new ones. Apache Kafka fails this test."""

import subprocess

import interop

# isort: split
import client_packages
import moldau_broker
import processes


class ReusedSequences(interop.BrokerTest):
    def check(self, topic, count):
        address = self.broker.address
        moldau_broker.run("topic", "create", topic, "--bootstrap", address)
        program = [client_packages.python("librdkafka"), client_packages.CLIENTS / "librdkafka/abort_after_timeout.py"]
        arguments = [address, topic, str(self.broker.server.process.pid), str(count)]
        errors = subprocess.check_output([*program, *arguments], text=True, timeout=processes.DEADLINE_S)
        flags = ("--from-beginning", "--read-committed", "--idle-timeout", "10s", "-n", str(count))
        records = moldau_broker.run("consume", topic, *flags, "--bootstrap", address, check=False)
        self.assertEqual(records.stdout.split(), ["committed"] * count, records.stderr)
        self.assertEqual(errors.split(), ["UNKNOWN_PRODUCER_ID"])

    def test_batch_of_the_same_size_is_not_lost(self):
        self.check("same", 1)

    def test_batch_of_another_size_does_not_end_the_producer(self):
        self.check("larger", 2)


if __name__ == "__main__":
    interop.main()
