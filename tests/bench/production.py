"""The loads that production has: compressed batches of many producers, TLS, several groups, commits and Metadata.

A bare client (`load/crowd_*.cpp`) shares all cores with the nodes, which have their default settings. A round ends when
the disk has its data.
"""

import contextlib
import json
import os
import pathlib
import subprocess
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

import contestants
import machine
import processes
import secured
import work
from cluster import Cluster, KafkaProgram, MoldauProgram
from clusters import LIKE_KAFKA, SETTINGS
from table import PAGE_CACHE, Table

ROWS = {"production": 1, "production-3": 3}  # the nodes of each
SHARDS = "shards-"  # and a number: Moldau with this value of moldau.shards
PARTITIONS, LISTED_TOPICS, LISTED_PARTITIONS = 48, 31, 100
ROUND_S, WARM_ROUND_S = 3.0, 6.0
SHARED_SETTINGS = {"offsets.topic.num.partitions": 50}  # as in Kafka


@dataclass(frozen=True)
class Load:
    """`unit` is that of the CPU: for a gigabyte before compression, a batch or a request."""

    name: str
    command: str
    unit: str
    options: dict[str, Any] = field(default_factory=dict)
    has_tls: bool = False


def medium_batches(name: str, codec: str) -> Load:
    return Load(name, "crowd-produce", "s/GB", {"clients": 50, "batches": 4, "size": 16_384, "codec": codec})


SMALL = {"clients": 60, "batches": 8, "size": 1024, "codec": "lz4"}
FOLLOWED = {"clients": 16, "batches": 1, "size": 16_384, "codec": "lz4", "groups": 5}
LOADS = (
    medium_batches("uncompressed", "none"),
    medium_batches("lz4", "lz4"),
    medium_batches("gzip", "gzip"),
    Load("small batches with TLS", "crowd-produce", "us/batch", SMALL, has_tls=True),
    Load("five groups with TLS", "crowd-produce", "us/batch", FOLLOWED, has_tls=True),
    Load("commits", "crowd-commit", "us/request", {"clients": 100}),
    Load("Metadata", "crowd-metadata", "us/request", {"clients": 8, "listed": LISTED_TOPICS * LISTED_PARTITIONS}),
)
RATE_UNITS = {"s/GB": "MB/s", "us/batch": "batches/s", "us/request": "requests/s"}


class Racer:
    """One node or three. Each has a second listener with TLS, which the brokers also use among themselves."""

    def __init__(self, name: str, nodes: int, directory: pathlib.Path, authority: secured.Authority) -> None:
        self.name, self.authority = name, authority
        binary = contestants.before if name == "before" else None
        program = KafkaProgram(("-Xmx1g", "-XX:+UseG1GC")) if name == "kafka" else MoldauProgram(binary)
        settings = {
            **SETTINGS,
            **SHARED_SETTINGS,
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL",
            "inter.broker.listener.name": "SSL",
            "ssl.keystore.type": "PEM",
            "ssl.keystore.location": authority.issue(name),
            "ssl.truststore.type": "PEM",
            "ssl.truststore.location": authority.certificate,
            **({"moldau.shards": name.removeprefix(SHARDS)} if name.startswith(SHARDS) else {}),
        }
        parent = contestants.fresh(directory / name)
        self.cluster = Cluster(nodes, overrides=settings, program=program, directory=parent)
        ports = processes.free_ports(nodes)
        self.tls_bootstrap = ",".join(f"127.0.0.1:{port}" for port in ports)
        for node, port in zip(self.cluster.nodes, ports, strict=True):
            listeners = f"PLAINTEXT://127.0.0.1:{node.port},SSL://127.0.0.1:{port}"
            node.own_settings = {
                "listeners": f"{listeners},CONTROLLER://127.0.0.1:{node.controller_port}",
                "advertised.listeners": listeners,
            }

    def cpu_seconds(self) -> float:
        return sum(node.server.cpu_seconds() for node in self.cluster.nodes)

    def create(self, topic: str, partitions: int, **options: Any) -> None:
        shape = {"partitions": partitions, "replicas": len(self.cluster.nodes)}
        work.run_load(self.cluster.bootstrap, "create", topic=topic, **shape, **options)
        self.cluster.wait_until_in_sync(topic)

    def delete(self, topic: str) -> None:
        work.run_load(self.cluster.bootstrap, "delete", topic=topic)
        nodes = self.cluster.nodes
        processes.wait_until(lambda: not any(any(node.data.glob(f"{topic}-*")) for node in nodes), "the deletion")

    @contextlib.contextmanager
    def topics_for(self, load: Load, config: str) -> Iterator[None]:
        """The listed topics stay, because thousands of partitions take long to create."""
        if load.command == "crowd-metadata":
            if not self.cluster.partitions("listed-0"):
                for number in range(LISTED_TOPICS):
                    self.create(f"listed-{number}", LISTED_PARTITIONS)
            yield
            return
        self.create(work.TOPIC, PARTITIONS, **({"config": config} if config else {}))
        yield
        self.delete(work.TOPIC)

    def start_clients(self, load: Load, seconds: float) -> subprocess.Popen[str]:
        """Returns once all have connected. They begin at the end of their input."""
        is_listing = load.command == "crowd-metadata"
        options = {
            "brokers": self.tls_bootstrap if load.has_tls else self.cluster.bootstrap,
            "topic": "listed-0" if is_listing else work.TOPIC,
            "partitions": 1 if is_listing else PARTITIONS,
            "ms": round(seconds * 1000),
            "gated": 1,
            **load.options,
        }
        words = [word for name, value in options.items() for word in (f"--{name}", str(value))]
        environment = {**os.environ, **({"MOLDAU_BENCH_CA": str(self.authority.certificate)} if load.has_tls else {})}
        clients = subprocess.Popen(
            [work.LOAD, load.command, *words], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=environment
        )
        assert clients.stdout
        clients.stdout.readline()
        return clients

    def run(self, load: Load, seconds: float, config: str = "", page_cache: Any = None) -> tuple[float, float]:
        """Returns the CPU and the rate of one round, in the load's units."""
        with self.topics_for(load, config), self.start_clients(load, seconds) as clients:
            os.sync()
            if page_cache:
                page_cache.fill()
            cpu = self.cpu_seconds()
            output, _ = clients.communicate(timeout=work.LOAD_TIMEOUT_S)
            if clients.returncode != 0:
                raise RuntimeError(f"{self.name}: the load '{load.name}' has failed")
            cpu, ended = self.cpu_seconds() - cpu, time.monotonic()
            os.sync()
            done = json.loads(output)
            elapsed = done["seconds"] + time.monotonic() - ended
        if load.unit == "s/GB":
            return cpu / (done["bytes"] / 1e9), done["bytes"] / 1e6 / elapsed
        return cpu * 1e6 / done["records"], done["records"] / elapsed

    def warm_up(self, loads: list[Load], is_quick: bool) -> None:
        seconds = 0.1 if is_quick else WARM_ROUND_S if self.name == "kafka" else 1
        work.warm_up(self.name, lambda: [self.run(load, seconds)[0] for load in loads], is_quick)


def race(table: Table, load: Load, racers: list[Racer], rounds: int, seconds: float, page_cache: Any) -> None:
    """Kafka never waits for the disk, so only Moldau has further rounds with `page-cache`."""
    results: dict[str, list[tuple[float, float]]] = {}
    floors = []
    for _ in range(rounds):
        if load is LOADS[0] and len(racers[0].cluster.nodes) == 1:
            directory = racers[0].cluster.directory
            floors.append((machine.journaled_appends(directory, seconds, PARTITIONS, load.options["size"]), None))
        for racer in racers:
            results.setdefault(racer.name, []).append(racer.run(load, seconds, "", page_cache))
            if load.command == "crowd-produce" and racer.name != "kafka":
                results.setdefault(racer.name + PAGE_CACHE, []).append(racer.run(load, seconds, LIKE_KAFKA, page_cache))
    prefix = f"{len(racers[0].cluster.nodes)} nodes: " if len(racers[0].cluster.nodes) > 1 else ""
    for index, (what, unit) in enumerate((("CPU", load.unit), ("rate", RATE_UNITS[load.unit]))):
        figures = {name: [(each[index], None) for each in done] for name, done in results.items()}
        if floors and what == "rate":
            figures["machine"] = floors
        table.row(f"{prefix}{load.name}: {what}", unit, figures)


def measure(
    table: Table, names: list[str], nodes: int, rounds: int, directory: pathlib.Path, page_cache: Any, is_quick: bool
) -> None:
    """Metadata is answered by one node alone, so three nodes omit it."""
    authority = secured.Authority(contestants.fresh(directory))
    loads = [load for load in LOADS if nodes == 1 or load.command != "crowd-metadata"]
    with contextlib.ExitStack() as stack:
        racers = [Racer(name, nodes, directory, authority) for name in names]
        for racer in racers:
            stack.callback(racer.cluster.close)
            racer.cluster.start()
            racer.warm_up(loads, is_quick)
        for load in loads:
            race(table, load, racers, rounds, 0.1 if is_quick else ROUND_S, page_cache)
