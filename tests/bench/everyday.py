#!/usr/bin/env python3
"""Measures the pipe of `consume --json` into `produce --json`, and the causes of lag with many groups."""

import argparse
import base64
import hashlib
import pathlib
import random
import statistics
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import console_api
import large_loads
import moldau_broker
import processes
import prometheus
import wire
from mirrors import Site

RECORDS = 500_000
RECORD_BYTES = 1024
OFFSET_COMMIT = 8


def digest_of(address: str, topic: str) -> str:
    command = ["kcat", "-b", address, "-C", "-t", topic, "-eq", "-f", "%o %T %S %s"]
    return hashlib.sha256(subprocess.run(command, capture_output=True, check=True).stdout).hexdigest()


def pipe() -> None:
    with moldau_broker.MoldauBroker() as node:
        site = Site(node.address)
        site.run("topic", "create", "source")
        values = (base64.b64encode(random.randbytes(RECORD_BYTES)).decode() for _ in range(RECORDS))
        site.write("source", (f'{{"value_base64":"{value}"}}' for value in values), "--json")
        expected = digest_of(node.address, "source")
        consume = [moldau_broker.binary(), "consume", "source", "--from-beginning", "-e", "--json", "-b", node.address]
        rates = []
        for topic in ("copy-1", "copy-2", "copy-3"):
            site.run("topic", "create", topic)
            began = time.monotonic()
            with subprocess.Popen(consume, stdout=subprocess.PIPE) as reader:
                produce = [moldau_broker.binary(), "produce", topic, "--json", "-b", node.address]
                subprocess.run(produce, stdin=reader.stdout, check=True)
            rates.append(RECORDS * RECORD_BYTES / (time.monotonic() - began) / 1e6)
            if digest_of(node.address, topic) != expected:
                sys.exit(f"{topic} differs from its source")
        print(f"pipe: {statistics.median(rates):.0f} MB/s ({min(rates):.0f} to {max(rates):.0f})")


def groups(count: int) -> None:
    metrics = f"127.0.0.1:{processes.free_ports(1)[0]}"
    settings = {"moldau.http.listener": metrics, "moldau.console.listener": "127.0.0.1:0", "moldau.group.stall.ms": 100}
    with moldau_broker.MoldauBroker(overrides=settings) as node, wire.Connection(node.port) as connection:
        site = Site(node.address)
        site.run("topic", "create", "t")
        site.write("t", ["x" * 100] * count)
        for number in range(200):  # loads every coordinator
            site.run("group", "reset-offsets", f"g{number}", "--topic", "t", "--to-earliest", "--execute")
        bodies = [wire.commit_body(f"g{number}", "t", {0: number}) for number in range(count)]
        for first in range(0, count, 1000):
            large_loads.pipeline(connection, OFFSET_COMMIT, 2, bodies[first : first + 1000])
        times = []
        for _ in range(8):
            began = time.monotonic()
            page = prometheus.read_page(metrics)
            times.append(time.monotonic() - began)
        named = page.count("\nmoldau_group_lag_cause{")
        print(f"{count} groups: a scrape takes {statistics.median(times):.2f} s; {named} causes after {len(times)}")
        began = time.monotonic()
        (group,) = site.json("group", "describe", f"g{count - 1}")
        print(f"group describe: {time.monotonic() - began:.3f} s, cause {group['causes'][0]['kind']}")
        began = time.monotonic()
        listed = console_api.Console(console_api.url_of(node.server)).get("groups")
        print(f"the console lists {len(listed)} groups in {time.monotonic() - began:.2f} s")
        print(f"longest turn: {large_loads.longest_turn_s(metrics):.3f} s")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("what", choices=("pipe", "groups"))
    parser.add_argument("--groups", type=int, default=100_000)
    arguments = parser.parse_args()
    if arguments.what == "pipe":
        pipe()
    else:
        groups(arguments.groups)


if __name__ == "__main__":
    main()
