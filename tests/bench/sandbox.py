#!/usr/bin/env python3
"""The time from launch to a group's first record, beside franz-go's kfake; and the cost of an idle sandbox.

The rounds alternate. The client is franz-go with its defaults. It is already running at the launch.
Needs Go.
"""

import argparse
import contextlib
import json
import pathlib
import statistics
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import client_packages
import moldau_broker

IDLE_S = 20


@contextlib.contextmanager
def started(command):
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield process
        finally:
            process.terminate()


def first_record(client, broker):
    """Returns the broker's addresses after the client has read its record."""
    addresses = json.loads(broker.stdout.readline())
    print(addresses["bootstrap_servers"], file=client.stdin, flush=True)
    if client.stdout.readline() != "tea\n":
        sys.exit("the client has read no record")
    return addresses


def time_to_first_record_ms(program, command):
    with started([program, "first-record"]) as client:
        client.stdout.readline()
        began = time.monotonic()
        with started(command) as broker:
            first_record(client, broker)
            return 1000 * (time.monotonic() - began)


def idle_cost(program, command):
    """Returns the proportional memory in MB and the percentage of a core, of the sandbox and its nodes together."""
    with started([program, "first-record"]) as client, started(command) as sandbox:
        client.stdout.readline()
        nodes = first_record(client, sandbox)["nodes"]
        folders = [pathlib.Path(f"/proc/{each}") for each in (sandbox.pid, *(node["pid"] for node in nodes))]

        def cpu_s():
            return sum(int(each.read_text().split()[0]) for at in folders for each in at.glob("task/*/schedstat")) / 1e9

        time.sleep(2)
        before = cpu_s()
        time.sleep(IDLE_S)
        kilobytes = sum(int((at / "smaps_rollup").read_text().partition("Pss:")[2].split()[0]) for at in folders)
        return kilobytes * 1024 / 1e6, 100 * (cpu_s() - before) / IDLE_S


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=21)
    rounds = parser.parse_args().rounds
    (program,) = client_packages.command(pathlib.Path(__file__).resolve().parent / "kfake")
    commands = {"kfake": [program, "serve", "1"]}
    for nodes in (1, 3):
        commands[f"sandbox --nodes {nodes}"] = [
            moldau_broker.binary(),
            "sandbox",
            "--json",
            "--topic=orders",
            f"-n{nodes}",
        ]
    times = {name: [] for name in commands}
    for _ in range(rounds + 1):
        for name, command in commands.items():
            times[name].append(time_to_first_record_ms(program, command))
    print("| | to a group's first record | ratio | memory | idle, of a core |\n|---|---|---|---|---|")
    for name, (_, *measured) in times.items():  # The first round warms the caches.
        median = statistics.median(measured)
        cost = " | " if name == "kfake" else "{:.0f} MB | {:.2f} %".format(*idle_cost(program, commands[name]))
        ratio = median / statistics.median(times["kfake"][1:])
        print(f"| {name} | {median:.0f} ms ({min(measured):.0f} to {max(measured):.0f}) | {ratio:.2f}\u00d7 | {cost} |")


if __name__ == "__main__":
    main()
