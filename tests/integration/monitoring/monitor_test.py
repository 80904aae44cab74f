#!/usr/bin/env python3
"""What a broker tells monitoring over HTTP: /healthz, /readyz and /metrics, with real clients at work."""

import http.client
import time
import unittest
import urllib.error
import urllib.request

import integration
import processes
import wire
from prometheus import samples


class Monitor(unittest.TestCase):
    def setUp(self):
        self.port = processes.free_ports(1)[0]
        self.broker = integration.broker(**{"moldau.http.listener": f"127.0.0.1:{self.port}"})
        self.addCleanup(self.broker.close)

    def get(self, path):
        """Status and body."""
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.port}{path}", timeout=processes.DEADLINE_S) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as refusal:
            return refusal.code, refusal.read().decode()

    def scrape(self):
        status, text = self.get("/metrics")
        self.assertEqual(status, 200)
        return samples(text)

    def test_a_running_broker_is_alive_and_ready(self):
        self.broker.start()
        self.assertEqual(self.get("/healthz"), (200, "alive\n"))
        self.assertEqual(self.get("/readyz"), (200, "ready\n"))

    def test_a_stopping_broker_is_not_ready(self):
        self.broker.start()
        # An answer that its client does not read keeps the stop waiting.
        integration.create_topic(self.broker, "events")
        with wire.Connection(self.broker.port) as client:
            body = wire.fetch_body("events", 0, 0, max_wait_ms=3000, min_bytes=1)
            client.socket.sendall(wire.request(wire.FETCH, wire.FETCH_VERSION, 1, body))
            self.broker.server.process.terminate()
            seen = set()
            while self.broker.server.process.poll() is None:
                try:
                    seen.add(self.get("/readyz"))
                except OSError:
                    time.sleep(0.01)
        self.assertIn((503, "the broker is stopping\n"), seen)
        self.assertLessEqual(seen, {(200, "ready\n"), (503, "the broker is stopping\n")})

    def test_what_clients_do_is_counted(self):
        self.broker.start()
        integration.create_topic(self.broker, "events", partitions=2)
        produced = "".join(f"{i}\n" for i in range(100)).encode()
        integration.kcat(self.broker, "-P", "-t", "events", "-p", "1", stdin=produced)
        integration.kcat(self.broker, "-G", "readers", "-q", "-c", "60", "-X", "auto.offset.reset=earliest", "events")

        found = self.scrape()
        partition = 'topic="events",partition="1"'
        self.assertEqual(found['moldau_topic_received_records_total{topic="events"}'], 100)
        size = found[f"moldau_partition_size_bytes{{{partition}}}"]
        self.assertGreater(size, len(produced))
        self.assertEqual(found['moldau_topic_received_bytes_total{topic="events"}'], size)
        self.assertEqual(found['moldau_topic_sent_bytes_total{topic="events"}'], size)
        self.assertEqual(found[f"moldau_partition_log_start_offset{{{partition}}}"], 0)
        self.assertEqual(found[f"moldau_partition_high_watermark{{{partition}}}"], 100)
        self.assertEqual(found[f"moldau_partition_log_end_offset{{{partition}}}"], 100)
        self.assertEqual(found['moldau_partition_high_watermark{topic="events",partition="0"}'], 0)
        self.assertEqual(found[f'moldau_group_committed_offset{{group="readers",{partition}}}'], 60)
        self.assertEqual(found[f'moldau_group_lag{{group="readers",{partition}}}'], 40)
        self.assertEqual(found['moldau_group_members{group="readers"}'], 0)
        self.assertEqual(found['moldau_group_state{group="readers",state="Empty"}'], 1)
        self.assertEqual(found['moldau_request_duration_seconds_count{api="CreateTopics"}'], 1)
        self.assertGreater(found["moldau_flush_duration_seconds_count"], 0)
        self.assertEqual(found["moldau_partitions"], 2 + 50)
        self.assertEqual(found["moldau_offline_partitions"], 0)
        shards = int(integration.SHARDS) + 1  # the controller's has the name "control"
        for name in ("moldau_shard_busy_seconds_total", "moldau_connections"):
            self.assertEqual(len([each for each in found if each.startswith(name + "{")]), shards)
        directory = f'{{directory="{self.broker.data}"}}'
        sizes = [value for series, value in found.items() if series.startswith("moldau_partition_size_bytes")]
        self.assertEqual(found[f"moldau_log_directory_used_bytes{directory}"], sum(sizes))
        self.assertEqual(found['moldau_quorum_role{role="leader"}'], 1)
        self.assertGreater(found["moldau_quorum_appended_records_total"], 50)
        self.assertGreater(found["moldau_quorum_commit_duration_seconds_count"], 0)
        self.assertGreater(found[f'moldau_log_directory_free_bytes{{directory="{self.broker.data}"}}'], 0)

    def test_errors_are_counted_by_api_and_name(self):
        self.broker.start()
        integration.create_topic(self.broker, "events")
        with wire.Connection(self.broker.port) as client:
            for _ in range(3):
                with self.assertRaisesRegex(RuntimeError, "error 1$"):
                    client.fetch("events", 0, 7)
        name = 'moldau_request_errors_total{api="Fetch",error="OFFSET_OUT_OF_RANGE"}'
        self.assertEqual(self.scrape()[name], 3)

    def test_open_connections_are_counted(self):
        self.broker.start()

        def connections():
            return sum(value for name, value in self.scrape().items() if name.startswith("moldau_connections{"))

        clients = [wire.Connection(self.broker.port) for _ in range(5)]
        processes.wait_until(lambda: connections() == 5, lambda: f"5 connections, not {connections()}")
        for client in clients:
            client.close()
        processes.wait_until(lambda: connections() == 0, lambda: f"0 connections, not {connections()}")

    def test_a_connection_is_kept_for_the_next_scrape(self):
        self.broker.start()
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=processes.DEADLINE_S)
        self.addCleanup(connection.close)
        sockets = set()
        for method, path, status in (("GET", "/metrics", 200), ("HEAD", "/metrics", 200), ("GET", "/x", 404)):
            connection.request(method, path)
            answer = connection.getresponse()
            answer.read()
            self.assertEqual(answer.status, status)
            sockets.add(connection.sock)
        self.assertEqual(len(sockets), 1)

    def test_a_taken_port_ends_a_broker_that_was_told_to_use_it(self):
        self.broker.start()
        second = integration.broker(**{"moldau.http.listener": f"127.0.0.1:{self.port}"})
        self.addCleanup(second.close)
        with self.assertRaisesRegex(RuntimeError, f"moldau.http.listener: cannot listen on 127.0.0.1:{self.port}"):
            second.start()


if __name__ == "__main__":
    unittest.main()
