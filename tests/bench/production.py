"""Runs the loads of production_loads.py.

A bare client (`load/crowd_*.cpp`) shares all cores with the nodes, which have their default settings. A round ends when
the disk has its data.
"""

import contextlib
import json
import os
import pathlib
import resource
import subprocess
import time
from collections.abc import Iterator, Sequence
from typing import Any

import contestants
import machine
import processes
import secured
import work
from cluster import Cluster, KafkaProgram, MoldauProgram
from clusters import LIKE_KAFKA, SETTINGS
from production_loads import LISTED_PARTITIONS, LISTED_TOPICS, LOADS, LOADS_OF_ONE_NODE, METADATA, RATE_UNITS, Load
from table import PAGE_CACHE, Table

ROWS = {"production": 1, "production-3": 3}  # the nodes of each
SHARDS = "shards-"  # and a number: Moldau with this value of moldau.shards
WARM_ROUND_S = 6.0
BYSTANDER_TOPIC = "bystander"
# The first is Kafka's default. The second lets segments expire within a round.
SHARED_SETTINGS = {"offsets.topic.num.partitions": 50, "log.retention.check.interval.ms": 1000}

Figures = dict[tuple[str, str], float]  # by name and unit


class Racer:
    """One node or three. Each has a second listener with TLS, which the brokers also use among themselves."""

    def __init__(
        self, name: str, nodes: int, directory: pathlib.Path, authority: secured.Authority, prefix: Sequence[str] = ()
    ) -> None:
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
        self.cluster = Cluster(nodes, overrides=settings, program=program, directory=parent, prefix=prefix)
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
        config = f"{load.config} {config}".strip()
        self.create(work.TOPIC, load.partitions, **({"config": config} if config else {}))
        if load.bystander:
            self.create(BYSTANDER_TOPIC, load.bystander.partitions)
        yield
        self.delete(work.TOPIC)
        if load.bystander:
            self.delete(BYSTANDER_TOPIC)

    def start_clients(self, load: Load, seconds: float, topic: str = work.TOPIC) -> subprocess.Popen[str]:
        """Returns once all have connected. They begin at the end of their input."""
        is_listing = load.command == "crowd-metadata"
        options = {
            "brokers": self.tls_bootstrap if load.has_tls else self.cluster.bootstrap,
            "topic": "listed-0" if is_listing else topic,
            "partitions": 1 if is_listing else load.partitions,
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

    def run(self, load: Load, seconds: float, config: str = "", page_cache: Any = None) -> Figures:
        with self.topics_for(load, config), contextlib.ExitStack() as stack:
            parts = ((load, work.TOPIC), (load.bystander, BYSTANDER_TOPIC))
            programs = [stack.enter_context(self.start_clients(part, seconds, topic)) for part, topic in parts if part]
            os.sync()
            if page_cache:
                page_cache.fill()
            cpu, kernel = self.cpu_seconds(), machine.KernelThreads()
            done, *beside = run_to_end(programs)
            ended = time.monotonic()
            os.sync()
            elapsed = done["seconds"] + time.monotonic() - ended
            cpu = self.cpu_seconds() - cpu + kernel.cpu_seconds()
        if load.unit in RATE_UNITS:
            amount, scale = (done["bytes"] / 1e6, 1e3) if load.unit == "s/GB" else (done["records"], 1e6)
            return {("CPU", load.unit): cpu * scale / amount, ("rate", RATE_UNITS[load.unit]): amount / elapsed}
        figures: Figures = {("CPU", load.unit): cpu * 1000 / done["seconds"]}
        for bystander in beside:
            figures |= {
                ("p99", "ms"): done["p99_us"] / 1000,
                ("p99 of the bystander", "ms"): bystander["p99_us"] / 1000,
            }
        return figures

    def warm_up(self, loads: Sequence[Load], is_quick: bool) -> None:
        seconds = 0.1 if is_quick else WARM_ROUND_S if self.name == "kafka" else 1

        def measure_costs() -> list[float]:
            return [self.run(load, seconds)["CPU", load.unit] for load in loads]

        if len(loads) == 1 and self.name == "kafka" and not is_quick:
            work.repeat_until_flat(lambda: 1 / measure_costs()[0])
        else:
            work.warm_up(self.name, measure_costs, is_quick)


def run_to_end(programs: list[subprocess.Popen[str]]) -> list[dict[str, float]]:
    """Lets the waiting clients begin, and returns their reports."""
    for program in programs:
        assert program.stdin
        program.stdin.close()
    reports = []
    for program in programs:
        assert program.stdout
        if program.wait(work.LOAD_TIMEOUT_S) != 0:
            raise RuntimeError(f"the load has failed: {program.args!r}")
        reports.append(json.load(program.stdout))
    return reports


def race(table: Table, load: Load, racers: list[Racer], rounds: int, seconds: float, page_cache: Any) -> None:
    """Kafka never waits for the disk, so only Moldau has further rounds with `page-cache`."""
    results: dict[tuple[str, str], dict[str, list[tuple[float, None]]]] = {}

    def add(contestant: str, figures: Figures) -> None:
        for key, value in figures.items():
            results.setdefault(key, {}).setdefault(contestant, []).append((value, None))

    cluster = racers[0].cluster
    for _ in range(rounds):
        for racer in racers:
            add(racer.name, racer.run(load, seconds, "", page_cache))
            if load.is_bulk and racer.name not in ("kafka", "before"):
                add(racer.name + PAGE_CACHE, racer.run(load, seconds, LIKE_KAFKA, page_cache))
        if load is LOADS[0] and len(cluster.nodes) == 1:
            floor = machine.journaled_appends(cluster.directory, seconds, load.partitions, load.options["size"])
            add("machine", {("rate", RATE_UNITS[load.unit]): floor})
    prefix = f"{len(cluster.nodes)} nodes: " if len(cluster.nodes) > 1 else ""
    for (what, unit), figures in results.items():
        table.row(f"{prefix}{load.name}: {what}", unit, figures)


def choose_loads(nodes: int, names: Sequence[str]) -> list[list[Load]]:
    """Returns the named loads, or all, in sets that warm up together. Metadata comes last, because its topics stay."""
    sets = ((*LOADS, *LOADS_OF_ONE_NODE), (METADATA,)) if nodes == 1 else (LOADS,)
    chosen = [[load for load in loads if not names or load.name in names] for loads in sets]
    return [loads for loads in chosen if loads]


def measure(
    table: Table,
    names: list[str],
    nodes: int,
    rounds: int,
    directory: pathlib.Path,
    page_cache: Any,
    is_quick: bool,
    load_names: Sequence[str] = (),
) -> None:
    _, descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
    authority = secured.Authority(contestants.fresh(directory))
    with contextlib.ExitStack() as stack:
        racers = [Racer(name, nodes, directory, authority) for name in names]
        for racer in racers:
            stack.callback(racer.cluster.close)
            racer.cluster.start()
        for loads in choose_loads(nodes, load_names):
            for racer in racers:
                racer.warm_up(loads, is_quick)
            for load in loads:
                race(table, load, racers, rounds, 0.1 if is_quick else load.seconds, page_cache)
