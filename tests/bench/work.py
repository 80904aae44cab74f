"""The rows of the benchmarks: one kind of work each, and how one round of it is measured."""

import concurrent.futures
import json
import os
import statistics
import subprocess
import time
from dataclasses import dataclass, field

import consumer_groups
import contestants
import group_round
import machine
import polls

LOAD = contestants.ROOT / "build" / "release" / "tests" / "bench" / "moldau_bench_load"
LOAD_TIMEOUT_S = 300
TOPIC = "bench"
# What is read is read so often in a round: a reading is short.
READINGS = 3
WARM_GAIN, MAX_WARM_UP_ROUNDS = 1.05, 20
# Kafka is warm after so long, once a pass over all its loads has lowered the CPU of none by this share.
LEAST_WARM_UP_S, LONGEST_WARM_UP_S, WARM_SAVING = 240, 600, 0.1


@dataclass
class Row:
    """One kind of work. `count` is for the whole run, or for each producer where there are `producers`. `units`: what is told of it."""

    name: str
    command: str
    count: int
    size: int
    units: tuple
    partitions: int = 1
    options: dict = field(default_factory=dict)
    contestants: tuple = ("kafka", "moldau", "before")
    limit: object = None  # a function of `machine` that takes its turn beside the brokers


ACKED = ("kafka", "kafka-fsync", "moldau", "before")
RATE, BANDWIDTH, TRANSACTIONS = ("records/s",), ("MB/s",), ("transactions/s",)
CONSUMER_GROUP = ("join s", "change s", "CPU s", "stable CPU ms")  # the last: in each second without a change
ROWS = [
    Row("prepared produce, acks=all", "prepared-produce", 300_000, 1024, BANDWIDTH, 4, {}, ACKED, machine.durable_write),
    Row("prepared fetch, hot", "prepared-fetch", 300_000, 1024, BANDWIDTH, 4, limit=machine.send_file),
    Row("catch-up from disk", "catch-up", 300_000, 1024, ("reader MB/s", "producer MB/s"), 4),
    Row("acks=all, one in flight", "lone", 2_000, 1024, ("p50 us",), 1, {"acks": "all", "producers": 1}, ACKED, machine.one_sync),
    Row("acks=all, 4 producers with one each", "lone", 1_500, 1024, RATE, 4, {"acks": "all", "producers": 4}, ACKED),
    Row("prepared records of 32 producers", "prepared-lone", 1_000, 1024, (*RATE, "p99 us"), 8, {"producers": 32}),
    Row("prepared transactions of 32 producers", "prepared-transactions", 100, 100, TRANSACTIONS, 8, {"producers": 32}),
    Row("end to end, 1,000 records/s", "latency", 2_000, 100, ("p50 us",), 1, {"rate": 1000}),
    Row("group of 100 over 1,000 partitions", "group", 10, 0, ("ms",)),
    Row("fetches at the end, 8 connections", "polls", 50_000, 0, ("answers/s", "CPU us"), options={"connections": 8, "depth": 16, "max_wait_ms": 0}),
    Row("consumer group of 500", "consumer-group", 500, 0, CONSUMER_GROUP, 1000),
]


def load(contestant, command, **options):
    try:
        return run_load(contestant.broker.address, command, **options)
    except RuntimeError as error:
        raise RuntimeError(f"{contestant.name}: {error}\n{contestant.broker.server.tail(10)}") from error


def run_load(brokers, command, **options):
    words = [*contestants.on_core(contestants.LOAD_CORE), str(LOAD), command, "--brokers", brokers]
    for name, value in options.items():
        words += [f"--{name.replace('_', '-')}", str(value)]
    done = subprocess.run(words, capture_output=True, text=True, timeout=LOAD_TIMEOUT_S)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(words)}: {done.stderr.strip()}")
    return json.loads(done.stdout) if done.stdout else {}


def evict(contestant):
    """The topic's logs leave the page cache."""
    for path in contestant.broker.data.glob(f"{TOPIC}-*/*.log"):
        with open(path, "rb") as file:
            os.fdatasync(file.fileno())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def value_of(unit, done):
    match unit:
        case "records/s" | "transactions/s":
            return done["records"] / done["seconds"]
        case "MB/s":
            return done["bytes"] / 1e6 / done["seconds"]
    return done[unit.replace(" ", "_")]


def measure(row, contestant, count):
    """One round of one row: the value in each of its units and, where payload is moved, the broker's CPU seconds per gigabyte.

    Where none is moved, the CPU of an answer may be one of the units.
    """
    if row.command == "group":
        return [statistics.median(group_round.seconds_of_a_round(contestant.broker.port) * 1000 for _ in range(count))], None
    load(contestant, "create", topic=TOPIC, partitions=row.partitions, **({"config": contestant.config} if contestant.config else {}))
    try:
        if row.command == "consumer-group":
            done = consumer_groups.measure(contestant.broker, TOPIC, count, row.partitions)
            return [value_of(unit, done) for unit in row.units], None
        work = {"polls": measure_polls, "prepared-fetch": measure_reading, "catch-up": measure_catch_up}.get(row.command, measure_writing)
        done, cpu = work(row, contestant, {"topic": TOPIC, "partitions": row.partitions, "count": count})
    finally:
        load(contestant, "delete", topic=TOPIC)
        group_round.wait_until(lambda: not any(contestant.broker.data.glob(f"{TOPIC}-*")), f"{contestant.name}: the topic's directories stay")
    moved = sum(each["bytes"] for each in done) / 1e9
    return [statistics.median(value_of(unit, each) for each in done) for unit in row.units], cpu / moved if moved and cpu is not None else None


def repeat_until_flat(measure_speed):
    """Calls the function until its result has not gained 5 % on the best one twice in a row."""
    best, flat_rounds = 0, 0
    for _ in range(MAX_WARM_UP_ROUNDS):
        speed = measure_speed()
        flat_rounds = flat_rounds + 1 if speed < best * WARM_GAIN else 0
        best = max(best, speed)
        if flat_rounds == 2:
            return


def warm_up(name, measure_costs, is_quick):
    """`measure_costs` runs each load once, and returns the broker's CPU for each. Only a JVM needs more than one pass."""
    begin = time.monotonic()
    lowest = measure_costs()
    while name == "kafka" and not is_quick and time.monotonic() - begin < LONGEST_WARM_UP_S:
        costs = measure_costs()
        is_flat = all(cost > (1 - WARM_SAVING) * low for cost, low in zip(costs, lowest, strict=True))
        lowest = list(map(min, costs, lowest))
        if is_flat and time.monotonic() - begin >= LEAST_WARM_UP_S:
            return


def warm_up_with_rows(contestant, rows, is_quick):
    """A consumer group mostly waits for heartbeats, so one small group is enough."""

    def measure_costs():
        before = contestant.broker.server.cpu_seconds()
        for row in rows:
            if row.command != "consumer-group":
                measure(row, contestant, max(row.count // (1000 if is_quick else 2), 10))
        return [contestant.broker.server.cpu_seconds() - before]

    for row in rows:
        if row.command == "consumer-group" and contestant.name == "kafka" and not is_quick:
            measure(row, contestant, row.count // 3)
    warm_up(contestant.name, measure_costs, is_quick)


def measure_polls(row, contestant, shape):
    before = contestant.broker.server.cpu_seconds()
    seconds = polls.seconds_of(contestant.broker.port, TOPIC, shape["count"], **row.options)
    cpu = contestant.broker.server.cpu_seconds() - before
    return [{"answers/s": shape["count"] / seconds, "CPU_us": cpu / shape["count"] * 1e6, "bytes": 0}], None


def measure_writing(row, contestant, shape):
    before = contestant.broker.server.cpu_seconds()
    done = load(contestant, row.command, size=row.size, **row.options, **shape)
    cpu = contestant.broker.server.cpu_seconds() - before
    if row.command == "prepared-produce":
        check(row, contestant, load(contestant, "fetch", **{**shape, "count": done["records"]}), done)
    return [done], cpu


def run_together(contestant, commands, shape):
    """Returns the results of the commands, and the broker's CPU seconds."""
    before = contestant.broker.server.cpu_seconds()
    with concurrent.futures.ThreadPoolExecutor(len(commands)) as threads:
        done = list(threads.map(lambda command: load(contestant, command, **shape), commands))
    return done, contestant.broker.server.cpu_seconds() - before


def measure_catch_up(_row, contestant, shape):
    load(contestant, "prepared-produce", **shape)
    evict(contestant)
    (read, written), cpu = run_together(contestant, ["prepared-fetch", "prepared-produce"], shape)
    return [{"reader_MB/s": value_of("MB/s", read), "producer_MB/s": value_of("MB/s", written), "bytes": read["bytes"]}], cpu


def measure_reading(row, contestant, shape):
    load(contestant, "prepared-produce", **shape)
    os.sync()
    readings = [run_together(contestant, [row.command], shape) for _ in range(READINGS)]
    return [done for (done,), _ in readings], sum(cpu for _, cpu in readings)


def check(row, contestant, read, filled):
    if (read["records"], read["checksum"]) != (filled["records"], filled["checksum"]):
        raise RuntimeError(f"{contestant.name}: {row.name}: what was read is not what was written: {read} after {filled}")
