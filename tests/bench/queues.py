"""Share groups: many members on one partition, bulk, the time to the first record, and memory with a backlog."""

import concurrent.futures
import contextlib
import itertools
import json
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import client_packages
import contestants
import moldau_broker
import work
from table import Table

ROW = "share"
SETTINGS = {
    "share.coordinator.state.topic.replication.factor": "1",
    "share.coordinator.state.topic.min.isr": "1",
    "group.share.min.heartbeat.interval.ms": "500",
}
# Beyond `count`, for the records that members get before the clock starts.
SPARE_RECORDS = 100_000
group_numbers = itertools.count()


@dataclass
class Work:
    topic: str
    members: int
    count: int
    limit: int = 0  # of records per fetch; 0 for the client's default
    joins_quickly: bool = True
    duration: str = "5s"  # after which fewer records are enough


def run(broker: Any, job: Work) -> dict[str, float]:
    """Lets a new group work. Returns the figures of its members, and the broker's processor time as `cpu`."""
    group = f"workers-{next(group_numbers)}"
    settings = "share.auto.offset.reset=earliest" + (",share.heartbeat.interval.ms=500" if job.joins_quickly else "")
    moldau_broker.run("config", "alter", "--group", group, "--add", settings, "-b", broker.address)
    flags = {"bootstrap": broker.address, "group": group, "topic": job.topic, "members": job.members}
    flags |= {"limit": job.limit, "count": job.count, "duration": job.duration}
    command = [*client_packages.command("franz-go-share-load"), *(f"-{key}={value}" for key, value in flags.items())]
    before = broker.server.cpu_seconds()
    done = subprocess.run(command, stdout=subprocess.PIPE, check=True, timeout=work.LOAD_TIMEOUT_S)
    return json.loads(done.stdout) | {"cpu": broker.server.cpu_seconds() - before}


def fill(broker: Any, topic: str, partitions: int, count: int, size: int) -> None:
    contestant = contestants.Contestant("", broker)
    work.load(contestant, "create", topic=topic, partitions=partitions)
    work.load(contestant, "produce", topic=topic, partitions=partitions, count=count + SPARE_RECORDS, size=size)


def fill_with_small_batches(broker: Any, topic: str, count: int) -> None:
    """Each batch has ten records of 100 bytes."""
    moldau_broker.run("topic", "create", topic, "--partitions", "1", "-b", broker.address)
    lines = f"{'x' * 100}\n" * (count + SPARE_RECORDS)
    moldau_broker.run("produce", topic, "--batch-size", "1220B", "--acks", "1", "-b", broker.address, stdin=lines)


def race(brokers: dict[str, Any], job: Work, rounds: int, unit: str, is_quick: bool) -> dict[str, list[Any]]:
    def once(broker: Any) -> tuple[float, float]:
        done = run(broker, job)
        amount = done["bytes"] / 1e6 if unit == "MB/s" else done["records"]
        return amount / done["seconds"], done["cpu"] / done["bytes"] * 1e9

    if "kafka" in brokers and not is_quick:
        work.repeat_until_flat(lambda: once(brokers["kafka"])[0])
    results = [{name: once(broker) for name, broker in brokers.items()} for _ in range(rounds)]
    return {name: [result[name] for result in results] for name in brokers}


def peak_resident(broker: Any, backlog: int) -> float:
    """Returns the most megabytes of a restarted broker while a group works off so many records."""
    topic = f"backlog-{backlog}"
    fill(broker, topic, 1, backlog, 100)
    broker.stop()
    broker.start(**SETTINGS)
    peak = 0
    with concurrent.futures.ThreadPoolExecutor(1) as threads:
        working = threads.submit(run, broker, Work(topic, 1, backlog, limit=2000, duration="1h"))
        while not working.done():
            peak = max(peak, broker.server.resident_bytes())
            time.sleep(0.02)
        working.result()
    return peak / 1e6


def measure(table: Table, makers: dict[str, Callable[[], Any]], rounds: int, is_quick: bool) -> None:
    scale = 1000 if is_quick else 1
    crowd, bulk = Work("crowd", 64, 500_000 // scale, limit=10), Work("bulk", 4, 1_000_000 // scale)
    with contextlib.ExitStack() as stack:
        brokers = {name: stack.enter_context(contextlib.closing(make())) for name, make in makers.items()}
        for broker in brokers.values():
            broker.start(**SETTINGS)
            fill_with_small_batches(broker, crowd.topic, crowd.count)
            fill(broker, bulk.topic, 4, bulk.count, 1024)
        subprocess.run(["sync"], check=True)
        for name, job, unit in (("64 members, one partition", crowd, "records/s"), ("bulk, 1 KiB", bulk, "MB/s")):
            table.row(f"share group: {name}", unit, race(brokers, job, rounds, unit, is_quick))
        lone = Work(crowd.topic, 1, 1, joins_quickly=False)
        firsts = {name: [(run(each, lone)["first"], None) for _ in range(rounds)] for name, each in brokers.items()}
        table.row("share group: join to first record", "s", firsts)
        for backlog in (1_000_000, 10_000_000) if "moldau" in brokers else ():
            peak = peak_resident(brokers["moldau"], backlog // scale)
            table.row(f"share group: resident, backlog of {backlog:,}", "MB", {"moldau": [(peak, None)]})
