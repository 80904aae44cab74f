#!/usr/bin/env python3
"""Requests and settings that Apache Kafka accepts have the same effect here."""

import pathlib
import re
import struct
import unittest

from integration import broker, create_topic, kcat, told

# isort: split
import wire

DESCRIBE_CONFIGS = 32
TOPIC, BROKER, CLIENT_METRICS, GROUP = 2, 4, 16, 32


def read_text(data, position):
    """Returns a nullable string and the position after it."""
    size = struct.unpack_from(">h", data, position)[0]
    end = position + 2 + max(size, 0)
    return (None if size < 0 else data[position + 2 : end].decode()), end


def describe_configs(connection, kind, name):
    resource = struct.pack(">b", kind) + wire.text(name) + struct.pack(">i", -1)
    body = connection.call(DESCRIBE_CONFIGS, 1, wire.array([resource]) + b"\0")
    _, position = read_text(body, 10)
    _, position = read_text(body, position + 1)
    count, position, values = struct.unpack_from(">i", body, position)[0], position + 4, {}
    for _ in range(count):
        key, position = read_text(body, position)
        values[key], position = read_text(body, position)
        position += 7  # three flags, and no synonyms
    return values


def bytes_read(under_test):
    return int(pathlib.Path(f"/proc/{under_test.server.process.pid}/io").read_text().split()[1])


class Retries(unittest.TestCase):
    def test_retry_does_not_read_the_stored_batches(self):
        stored = wire.with_producer(wire.gzip_bomb(16 << 20), producer_id=7, sequence=0)
        retry = wire.idempotent_batch(b"x", producer_id=7, sequence=0)
        with broker() as under_test, wire.Connection(under_test.port) as connection:
            create_topic(under_test, "events", 10)
            for partition in range(10):
                connection.produce("events", stored, partition)
            before = bytes_read(under_test)
            offsets = [connection.produce("events", retry, partition) for partition in range(10)]
            self.assertEqual(offsets, [0] * 10)
            self.assertLess(bytes_read(under_test) - before, 5 * len(stored))


class Settings(unittest.TestCase):
    def test_own_settings_are_never_null(self):
        with broker() as under_test, wire.Connection(under_test.port) as connection:
            create_topic(under_test, "events")
            self.assertNotIn(None, describe_configs(connection, TOPIC, "events").values())
            for kind, name in ((BROKER, "1"), (GROUP, "readers"), (CLIENT_METRICS, "all")):
                values = describe_configs(connection, kind, name)
                self.assertTrue(values)
                self.assertEqual([key for key in values if key.startswith("moldau.") and values[key] is None], [])
            shown = told(under_test, "config", "describe", "--topic", "events", "--all")
            self.assertIn("moldau.table.name", str(shown), "people still see what they can set")

    def test_assignor_in_java_prevents_the_start(self):
        under_test = broker(**{"group.consumer.assignors": "uniform,com.example.Assignor"})
        self.addCleanup(under_test.close)
        with self.assertRaisesRegex(RuntimeError, "group.consumer.assignors=com.example.Assignor"):
            under_test.start()

    def test_metrics_reporter_in_java_is_named_in_a_warning(self):
        with broker(**{"metric.reporters": "com.example.Reporter"}) as under_test:
            self.assertRegex(under_test.log_path.read_text(), "(?i)warn.*metric.reporters=com.example.Reporter")


class FreePorts(unittest.TestCase):
    def test_node_advertises_and_registers_the_ports_that_it_has_bound(self):
        settings = {
            "listeners": "PLAINTEXT://127.0.0.1:0,OUTSIDE://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
            "advertised.listeners": "OUTSIDE://localhost:0",
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,OUTSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT",
            "controller.quorum.bootstrap.servers": "localhost:0",
        }
        with broker(**settings) as under_test:
            for run in range(2):
                ports = dict(re.findall(r"(\w+)://127.0.0.1:(\d+)", under_test.start_line))
                for name, host in (("OUTSIDE", "localhost"), ("PLAINTEXT", "127.0.0.1")):
                    under_test.address = f"127.0.0.1:{ports[name]}"
                    self.assertIn(f"broker 1 at {host}:{ports[name]}", kcat(under_test, "-L").stdout.decode())
                kcat(under_test, "-P", "-t", "events", stdin=b"record\n")
                self.assertEqual(kcat(under_test, "-C", "-t", "events", "-e").stdout, b"record\n" * (run + 1))
                voter = told(under_test, "cluster", "quorum")["replicas"][0]
                self.assertEqual(voter["listeners"][0]["port"], int(ports["CONTROLLER"]))
                under_test.stop()
                under_test.start()


if __name__ == "__main__":
    unittest.main()
