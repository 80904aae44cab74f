#!/usr/bin/env python3
"""Measures a scrape of one broker with 10,000 partitions, without and with Kafka's names.

A group has committed an offset in each partition. Fails if a scrape takes more than 200 ms.
"""

import pathlib
import statistics
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import moldau_broker
import processes
import prometheus

ROUNDS = 9
PARTITIONS = 10_000
MAX_SCRAPE_MS = 200


def scrape_ms(address):
    """Returns the time until the last byte. curl reads faster than Python."""
    command = ["curl", "--silent", "--fail", "--output", "/dev/null", "--write-out", "%{time_total}"]
    return 1000 * float(subprocess.run([*command, f"{address}/metrics"], capture_output=True, check=True).stdout)


def report(address, title):
    page = prometheus.read_page(address)
    times = [scrape_ms(address) for _ in range(ROUNDS)]
    print(
        f"{title:<50} {len(prometheus.samples(page)):>7} series, {len(page) / 1e6:4.1f} MB,",
        f"median {statistics.median(times):3.0f} ms, worst {max(times):3.0f} ms",
    )
    return statistics.median(times)


def measure(topic_count):
    address = f"127.0.0.1:{processes.free_ports(1)[0]}"
    settings = {"moldau.http.listener": address, "moldau.durability": "page-cache"}
    with moldau_broker.MoldauBroker(overrides=settings) as broker:

        def cli(*words):
            moldau_broker.run(*words, "--bootstrap", broker.address)

        names = [f"topic-{number:05}" for number in range(topic_count)]
        for first in range(0, topic_count, 500):
            some = names[first : first + 500]
            cli("topic", "create", *some, "-p", str(PARTITIONS // topic_count))
            cli(
                "group", "reset-offsets", "readers", *(f"--topic={name}" for name in some), "--to-earliest", "--execute"
            )
        title = f"{topic_count:>5} topics of {PARTITIONS // topic_count:>3} partitions"
        report(address, title)
        cli("config", "alter", "--broker-defaults", "--add", "moldau.metrics.kafka.names=true")
        processes.wait_until(lambda: "\nkafka_brokers " in prometheus.read_page(address), "Kafka's names")
        return report(address, f"{title}, with Kafka's names")


def main():
    if max(measure(count) for count in (100, PARTITIONS)) > MAX_SCRAPE_MS:
        sys.exit(f"a scrape takes more than {MAX_SCRAPE_MS} ms")


if __name__ == "__main__":
    main()
