#!/usr/bin/env python3
"""One broker's metrics under Kafka's names. tests/cluster has the tests with several nodes."""

import re
import shutil
import subprocess
import unittest

import integration
import processes
import prometheus
import wire

NAMES, EXPORTER_NAMES = "moldau.metrics.kafka.names", "moldau.metrics.kafka.exporter.names"
TOPICS = "kafka_server_brokertopicmetrics"
INVALID_RECORD = 87


class KafkaNamesTest(unittest.TestCase):
    def setUp(self):
        self.address = f"127.0.0.1:{processes.free_ports(1)[0]}"
        settings = {"moldau.http.listener": self.address, "offsets.topic.num.partitions": 1}
        self.broker = integration.broker(**settings)
        self.addCleanup(self.broker.close)

    def start(self):
        self.broker.start(**{NAMES: "true"})
        integration.create_topic(self.broker, "events", partitions=2)
        return self.enterContext(wire.Connection(self.broker.port))

    def cli(self, *words):
        done = integration.cli(self.broker, *words)
        self.assertEqual(done.returncode, 0, done.stderr)

    def commit(self, client, group, offsets):
        self.cli("group", "reset-offsets", "first", "--topic", "events", "--to-earliest", "--execute")
        processes.wait_until(lambda: client.commit(group, "events", offsets) == 0, "a commit")

    def assert_series(self, expected):
        found = prometheus.scrape(self.address)
        self.assertEqual({series: found.get(series) for series in expected}, expected)

    def test_settings_switch_the_names_without_a_restart(self):
        def kafka_series():
            return {series for series in prometheus.scrape(self.address) if series.startswith("kafka_")}

        self.broker.start()
        self.assertEqual(kafka_series(), set())
        self.cli("config", "alter", "--broker-defaults", "--add", f"{NAMES}=TRUE")
        with_exporter = processes.wait_until(kafka_series, "Kafka's names")
        self.assertIn("kafka_brokers", with_exporter)
        self.cli("config", "alter", "--broker-defaults", "--add", f"{EXPORTER_NAMES}=false")
        processes.wait_until(lambda: "kafka_brokers" not in kafka_series(), "the end of kafka_exporter's names")
        self.assertIn("kafka_server_replicamanager_leadercount", kafka_series())

    def test_traffic_is_counted_in_both_spellings(self):
        client = self.start()
        self.cli("topic", "create", "keyed", "--config", "cleanup.policy=compact")
        batch = wire.record_batch([b"a", b"b", b"c"])
        for partition in (0, 1):
            client.produce("events", batch, partition)
        with self.assertRaises(wire.Refused) as refusal:
            client.produce("keyed", batch)
        self.assertEqual(refusal.exception.code, INVALID_RECORD)
        client.fetch("events", 1, 0)

        expected = {  # by events, keyed and all topics
            "messagesin": (6, 0, 6),
            "bytesin": (2 * len(batch), 0, 2 * len(batch)),
            "bytesout": (len(batch), 0, len(batch)),
            "totalproducerequests": (2, 1, 3),
            "failedproducerequests": (0, 1, 1),
            "totalfetchrequests": (1, 0, 1),
            "failedfetchrequests": (0, 0, 0),
        }
        for suffix in ("_total", "persec"):
            for name, values in expected.items():
                series = [f"{TOPICS}_{name}{suffix}{labels}" for labels in ('{topic="events"}', '{topic="keyed"}', "")]
                self.assert_series(dict(zip(series, values, strict=True)))
            requests = "kafka_network_requestmetrics"
            self.assert_series(
                {
                    f'{requests}_requests{suffix}{{request="Produce"}}': 3,
                    f'{requests}_errors{suffix}{{request="Produce",error="NONE"}}': 2,
                    f'{requests}_errors{suffix}{{request="Produce",error="INVALID_RECORD"}}': 1,
                }
            )

    def test_counter_of_all_topics_survives_a_deletion(self):
        self.start().produce("events", wire.record_batch([b"a"]))
        self.assert_series({f"{TOPICS}_messagesin_total": 1})
        self.cli("topic", "delete", "events")
        self.assert_series({f"{TOPICS}_messagesin_total": 1, f'{TOPICS}_messagesin_total{{topic="events"}}': None})

    def test_waiting_fetch_counts_once_and_shows_in_the_quantiles(self):
        client = self.start()
        body = wire.fetch_body("events", 0, 0, max_wait_ms=300, min_bytes=1 << 19)
        client.socket.sendall(wire.request(wire.FETCH, wire.FETCH_VERSION, 1, body))
        with wire.Connection(self.broker.port) as producer:
            for _ in range(3):
                producer.produce("events", wire.record_batch([b"a"]))
        client.answer(1)
        found = prometheus.scrape(self.address)
        self.assertEqual(found[f"{TOPICS}_totalfetchrequests_total"], 1)
        self.assertGreater(found['kafka_network_requestmetrics_totaltimems{request="Fetch",quantile="0.50"}'], 250)

    def test_damaged_batch_fails_a_fetch(self):
        self.start().produce("events", wire.record_batch([b"intact"]))
        self.broker.stop()
        segment = next((self.broker.data / "events-0").glob("*.log"))
        self.broker.start(**{NAMES: "true"})
        segment.write_bytes(segment.read_bytes().replace(b"intact", b"broken"))
        with wire.Connection(self.broker.port) as client, self.assertRaisesRegex(RuntimeError, "error 2$"):
            client.fetch("events", 0, 0)
        self.assert_series({f'{TOPICS}_failedfetchrequests_total{{topic="events"}}': 1})

    def test_group_id_is_escaped(self):
        client = self.start()
        client.produce("events", wire.record_batch([b"a"] * 5))
        self.commit(client, 'a "b"\\\nč', [2, 0])
        group = r'consumergroup="a \"b\"\\\nč"'
        self.assert_series(
            {
                f"kafka_consumergroup_members{{{group}}}": 0,
                f'kafka_consumergroup_lag{{{group},topic="events",partition="0"}}': 3,
                f'kafka_consumergroup_lag_sum{{{group},topic="events"}}': 3,
                f'kafka_consumergroup_current_offset_sum{{{group},topic="events"}}': 2,
            }
        )

    def test_manual_lists_every_name(self):
        self.commit(self.start(), "readers", [0, 0])
        served = re.findall(r"(?m)^# TYPE (kafka_\w+)", prometheus.read_page(self.address))
        self.assertEqual(len(served), len(set(served)), "no two spellings share a name")
        manual = (integration.ROOT / "docs/reference/kafka-metrics.md").read_text()
        listed = set()
        for prefixes, names in re.findall(r"(?m)^\| (`kafka_.*?) \| (.*?) \|", manual.partition("## Missing")[0]):
            strimzi, *confluent = re.findall(r"`(\w+)`", prefixes)
            for name in re.findall(r"`(\w+)`", names):
                listed |= {strimzi + name, *(prefix + name for prefix in confluent)}
        listed |= {re.sub("_total$", "persec", name) for name in listed} & set(served)
        self.assertEqual(listed, set(served))

    @unittest.skipUnless(shutil.which("promtool"), "promtool of Debian's package prometheus is not installed")
    def test_promtool_parses_the_page(self):
        self.commit(self.start(), 'a "b"\\\n', [0, 0])
        page = prometheus.read_page(self.address)
        checked = subprocess.run(["promtool", "check", "metrics"], input=page, capture_output=True, text=True)
        # Kafka's names do not follow Prometheus' conventions, so promtool remarks on them.
        self.assertEqual([line for line in checked.stderr.splitlines() if not line.startswith("kafka_")], [])


if __name__ == "__main__":
    unittest.main()
