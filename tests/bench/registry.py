#!/usr/bin/env python3
"""Benchmarks of the schema registry: `registry.py [start] [load] [lookups]`; by default all.

start    the broker's start and idle memory, without and with the registry and the console
load     the time from the start of the process until the last of 100,000 schemas is served
lookups  requests by id over 32 connections, by Debian's wrk; beside Karapace if KARAPACE_PYTHON names it

The server is pinned to core 0 and the load to core 1.
"""

import json
import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import karapace
import moldau_broker
import processes
from schema_registry import Registry, avro_record

SERVER_CORE, LOAD_CORE = ("taskset", "-c", "0"), ("taskset", "-c", "1")
ROUNDS = 5
LOOKUP_SCHEMAS, LOOKUP_SECONDS = 1000, 3
LOAD_SCHEMAS = 100_000
RANDOM_IDS = f'request = function() return wrk.format("GET", "/schemas/ids/" .. math.random({LOOKUP_SCHEMAS})) end'


def schema_of(number):
    return avro_record(f"Record{number}", *(f"field_{index}" for index in range(10)))


def broker_with_services(prefix=()):
    port, console_port = processes.free_ports(2)
    listeners = {
        "moldau.registry.listener": f"127.0.0.1:{port}",
        "moldau.console.listener": f"127.0.0.1:{console_port}",
    }
    return moldau_broker.MoldauBroker(overrides=listeners, prefix=prefix), Registry(port)


def fill(broker, count):
    """Writes schemas straight into the topic, five versions to a subject."""
    moldau_broker.run(
        "topic", "create", "_schemas", "--config", "cleanup.policy=compact", "--bootstrap", broker.address
    )
    lines = []
    for index in range(count):
        name = {"subject": f"topic-{index // 5}-value", "version": index % 5 + 1}
        key = json.dumps({"keytype": "SCHEMA", **name, "magic": 1}, separators=(",", ":"))
        value = json.dumps({**name, "id": index + 1, "schema": schema_of(index + 1), "deleted": False})
        lines.append(f"{key}\t{value}\n")
    subprocess.run(
        ["kcat", "-b", broker.address, "-P", "-t", "_schemas", "-K", "\t"], input="".join(lines), text=True, check=True
    )


def measure_start():
    for name, broker in (
        ("without services", moldau_broker.MoldauBroker()),
        ("with services", broker_with_services()[0]),
    ):
        with broker:
            times = []
            for _ in range(4 * ROUNDS):
                broker.stop()
                times.append(float(re.search(r"([\d.]+) ms$", broker.start().start_line.strip())[1]))
            time.sleep(3)  # The registry polls in the meantime.
            megabytes = broker.server.resident_bytes() / 1e6
            print(f"start {name}: {statistics.median(times):.1f} ms, idle {megabytes:.1f} MB")


def measure_load():
    broker, registry = broker_with_services(SERVER_CORE)
    with broker:
        fill(broker, LOAD_SCHEMAS)
        rounds = []
        for _ in range(ROUNDS):
            broker.stop()
            begin = time.monotonic()
            broker.start()
            assert registry.schema(LOAD_SCHEMAS) == schema_of(LOAD_SCHEMAS)
            rounds.append((time.monotonic() - begin, broker.server.cpu_seconds(), broker.server.resident_bytes() / 1e6))
        seconds, cpu_seconds, megabytes = map(statistics.median, zip(*rounds, strict=True))
        what = f"{LOAD_SCHEMAS} schemas of {len(schema_of(LOAD_SCHEMAS))} bytes"
        print(f"load of {what}: {seconds:.2f} s, {cpu_seconds:.2f} s of CPU, {megabytes:.0f} MB")


def look_up(registry, server, script):
    """Returns the requests per second, and per second of the server's CPU time."""
    assert json.loads(registry.schema(LOOKUP_SCHEMAS)) == json.loads(schema_of(LOOKUP_SCHEMAS))
    before = server.cpu_seconds()
    command = [*LOAD_CORE, "wrk", "-t1", "-c32", f"-d{LOOKUP_SECONDS}s", "-s", script, registry.url]
    report = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    assert "Non-2xx" not in report, report
    count = int(re.search(r"(\d+) requests in", report)[1])
    return float(re.search(r"Requests/sec: +([\d.]+)", report)[1]), count / (server.cpu_seconds() - before)


def measure_lookups():
    if not shutil.which("wrk"):
        sys.exit("wrk is not installed: apt-get install wrk")
    broker, registry = broker_with_services(SERVER_CORE)
    with broker:
        fill(broker, LOOKUP_SCHEMAS)
        script = broker.directory / "ids.lua"
        script.write_text(RANDOM_IDS)
        servers = {"Moldau": (broker.server, registry)}
        if karapace.PYTHON:
            servers["Karapace"] = karapace.start(broker, SERVER_CORE)
        else:
            print(f"without Karapace: {karapace.MISSING}")
        rounds = {name: [] for name in servers}
        for _ in range(ROUNDS):
            for name, (server, client) in servers.items():
                rounds[name].append(look_up(client, server, script))
        for name, (server, _) in servers.items():
            rate, per_cpu_second = map(statistics.median, zip(*rounds[name], strict=True))
            print(f"look-ups by id, {name}: {rate:.0f} a second, {per_cpu_second:.0f} a second of CPU")
            server.kill()


if __name__ == "__main__":
    measures = {"start": measure_start, "load": measure_load, "lookups": measure_lookups}
    if set(sys.argv[1:]) - set(measures):
        sys.exit(__doc__)
    for chosen in sys.argv[1:] or measures:
        measures[chosen]()
