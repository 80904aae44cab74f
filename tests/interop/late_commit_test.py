#!/usr/bin/env python3
"""A commit that librdkafka has given up and repeated arrives in its next transaction. Apache Kafka fails this test."""

import socket
import struct
import subprocess
import threading

import interop

# isort: split
import client_packages
import moldau_broker
import processes
from cutting_proxy import CuttingProxy, receive_frame

END_TXN = 26


class HoldingProxy(CuttingProxy):
    """Holds the first EndTxn, and ends only the client's side of that connection."""

    def __init__(self, port, broker_port):
        self._held = None
        self._is_answered = threading.Event()
        super().__init__(port, broker_port, seed=0)

    def _forward_requests(self, pair):
        try:
            while True:
                frame = receive_frame(pair.client)
                if self._held is None and struct.unpack_from(">h", frame, 4)[0] == END_TXN:
                    self._held = pair, frame
                    (pair.swallow,) = struct.unpack_from(">i", frame, 8)
                    pair.client.shutdown(socket.SHUT_RDWR)
                    return
                pair.broker.sendall(frame)
        except OSError:
            pair.end()

    def _cut(self, pair):
        super()._cut(pair)
        self._is_answered.set()

    def deliver(self):
        """Returns whether the broker has responded."""
        pair, frame = self._held
        pair.broker.sendall(frame)
        return self._is_answered.wait(processes.DEADLINE_S)


class LateCommit(interop.BrokerTest):
    @classmethod
    def setUpClass(cls):
        cls.port = processes.free_ports(1)[0]
        cls.broker_options = {"overrides": {"advertised.listeners": f"PLAINTEXT://127.0.0.1:{cls.port}"}}
        super().setUpClass()
        cls.proxy = HoldingProxy(cls.port, cls.broker.port)
        cls.addClassCleanup(cls.proxy.close)

    def test_next_transaction_can_still_be_aborted(self):
        address = f"127.0.0.1:{self.port}"
        moldau_broker.run("topic", "create", "late", "--partitions", "1", "--bootstrap", address)
        script = client_packages.CLIENTS / "librdkafka/commit_then_abort.py"
        command = [client_packages.python("librdkafka"), script, address, "late"]
        client = self.enterContext(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        self.addCleanup(client.kill)
        self.assertEqual(client.stdout.readline(), "open\n")
        self.assertTrue(self.proxy.deliver())
        client.communicate("\n", timeout=processes.DEADLINE_S)
        flags = ("--from-beginning", "--read-committed", "-n", "2")
        records = moldau_broker.run("consume", "late", *flags, "--bootstrap", address)
        self.assertEqual(records.stdout.split(), ["first", "last"])
        self.assertEqual(client.returncode, 0)


if __name__ == "__main__":
    interop.main()
