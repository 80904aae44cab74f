"""The cost of security: logins, many ACLs, and how closely a quota holds."""

import concurrent.futures
import contextlib
import os
import pathlib
import socket
import ssl
import struct
import time
import unittest.mock
from collections.abc import Callable
from typing import Any

import apache_kafka
import contestants
import moldau_broker
import processes
import secured
import wire
import work
from table import Table

ROW = "security"
SMALL_REQUESTS = work.Row("", "lone", 2_000, 100, work.RATE, 8, {"acks": "1", "producers": 32})
LOGINS, LOGIN_THREADS, ACLS, QUOTA_BYTES = 500, 4, 10_000, 10_000_000
Rounds = dict[str, list[tuple[float, float | None]]]


def start(name: str, directory: pathlib.Path, authority: secured.Authority, **more: str) -> Any:
    """Returns a broker with the listeners PLAINTEXT, SSL (its `address`) and SASL_SSL (its `login_port`)."""
    ports = processes.free_ports(4)
    listeners = f"PLAINTEXT://127.0.0.1:{ports[0]},SSL://127.0.0.1:{ports[2]},SASL_SSL://127.0.0.1:{ports[3]}"
    overrides = {
        "listeners": f"{listeners},CONTROLLER://127.0.0.1:{ports[1]}",
        "advertised.listeners": listeners,
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL,SASL_SSL:SASL_SSL",
        "ssl.keystore.type": "PEM",
        "ssl.keystore.location": authority.issue(name),
        "sasl.enabled.mechanisms": "PLAIN",
        "listener.name.sasl_ssl.plain.sasl.jaas.config": secured.plain_users(alice="secret"),
        "log.segment.delete.delay.ms": 0,
        **more,
    }
    common = {
        "directory": contestants.fresh(directory / name),
        "ports": ports[:2],
        "overrides": overrides,
        "prefix": contestants.on_core(contestants.BROKER_CORE),
    }
    broker = (
        apache_kafka.KafkaBroker(heap="1g", is_quick=False, **common)
        if name == "kafka"
        else moldau_broker.MoldauBroker(executable=contestants.before if name == "before" else None, **common)
    )
    broker.start()
    broker.plain_address, broker.address, broker.login_port = broker.address, f"127.0.0.1:{ports[2]}", ports[3]
    return broker


def log_in(port: int, context: ssl.SSLContext) -> None:
    with socket.create_connection(("127.0.0.1", port)) as plain:
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with context.wrap_socket(plain, server_hostname="127.0.0.1") as stream, stream.makefile("rb") as reader:
            for api, body in (
                (secured.SASL_HANDSHAKE, wire.text("PLAIN")),
                (secured.SASL_AUTHENTICATE, wire.sized(b"\0alice\0secret")),
            ):
                stream.sendall(wire.sized(struct.pack(">hhih", api, 1, 0, 0) + body))
                if reader.read(struct.unpack(">i", reader.read(4))[0])[4:6] != b"\0\0":
                    raise RuntimeError("the login has failed")


def logins(broker: Any, authority: secured.Authority, count: int) -> tuple[float, float]:
    """Returns the logins a second, and the broker's microseconds of CPU for each."""
    context = ssl.create_default_context(cafile=authority.certificate)
    context.set_ecdh_curve("prime256v1")
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    began, cpu = time.monotonic(), broker.server.cpu_seconds()
    with concurrent.futures.ThreadPoolExecutor(LOGIN_THREADS) as threads:
        list(threads.map(lambda _: log_in(broker.login_port, context), range(count)))
    return count / (time.monotonic() - began), (broker.server.cpu_seconds() - cpu) / count * 1e6


def take_turns(brokers: dict[str, Any], rounds: int, once: Callable[[Any], Any]) -> dict[str, list[Any]]:
    """Returns what `once` gave for each broker in each round but the first, which warms up."""
    results = [
        {name: once(contestants.Contestant(name, broker)) for name, broker in brokers.items()}
        for _ in range(rounds + 1)
    ]
    return {name: [result[name] for result in results[1:]] for name in brokers}


def measure_logins(
    table: Table, brokers: dict[str, Any], authority: secured.Authority, rounds: int, scale: int
) -> None:
    results = take_turns(
        brokers, rounds, lambda contestant: logins(contestant.broker, authority, max(LOGINS // scale, 10))
    )
    for index, (name, unit) in enumerate(
        (("TLS and PLAIN: logins", "logins/s"), ("TLS and PLAIN: CPU for a login", "us"))
    ):
        table.row(name, unit, {broker: [(each[index], None) for each in values] for broker, values in results.items()})


def measure_quota(table: Table, brokers: dict[str, Any], scale: int) -> None:
    """The first load uses up what a new client may send at once."""
    results: Rounds = {}
    for name, broker in brokers.items():
        moldau_broker.run("quota", "set", "--default-client", "--produce", str(QUOTA_BYTES), "-b", broker.plain_address)
        contestant = contestants.Contestant(name, broker)
        work.load(contestant, "create", topic="quota", partitions=1)
        for _ in range(2):
            done = work.load(
                contestant, "produce", topic="quota", partitions=1, count=150_000 // scale, size=1024, acks="1"
            )
        results[name] = [(work.value_of("MB/s", done), None)]
    table.row("produce with a quota of 10 MB/s", "MB/s", results)


def measure_acls(table: Table, brokers: dict[str, Any], rounds: int, scale: int) -> None:
    """The broker `acls` has ACLs for names close to the topic's. The clients are no super users."""
    at = ("-b", brokers["acls"].plain_address)
    moldau_broker.run("acl", "grant", "ANONYMOUS", "--topic", f"{work.TOPIC}*", "--operation", "All", *at)
    for first in range(0, ACLS // scale, 1000):
        topics = [f"--topic={work.TOPIC}-{number}{'*' * (number % 2)}" for number in range(first, first + 1000)]
        moldau_broker.run("acl", "grant", "ANONYMOUS", "--operation", "Write", *topics, *at)
    for broker in brokers.values():
        broker.address = broker.plain_address
    results = take_turns(
        brokers,
        3 * rounds,
        lambda contestant: work.measure(SMALL_REQUESTS, contestant, max(SMALL_REQUESTS.count // scale, 10))[1],
    )
    for name, title in (("no-acls", "CPU for a Produce of 100 B"), ("acls", "the same with 10,000 ACLs")):
        table.row(
            title,
            "us",
            {"moldau": [(seconds_per_gb * SMALL_REQUESTS.size / 1000, None) for seconds_per_gb in results[name]]},
        )


def measure(table: Table, names: list[str], rounds: int, directory: pathlib.Path, is_quick: bool) -> None:
    scale = 1000 if is_quick else 1
    authority = secured.Authority(contestants.fresh(directory))
    with (
        contextlib.ExitStack() as stack,
        unittest.mock.patch.dict(os.environ, MOLDAU_BENCH_CA=str(authority.certificate)),
    ):
        brokers = {name: stack.enter_context(contextlib.closing(start(name, directory, authority))) for name in names}
        measure_logins(table, brokers, authority, rounds, scale)
        measure_quota(table, brokers, scale)
    enforced = {"authorizer.class.name": secured.AUTHORIZER, "allow.everyone.if.no.acl.found": "true"}
    with contextlib.ExitStack() as stack:
        brokers = {
            name: stack.enter_context(contextlib.closing(start(name, directory, authority, **more)))
            for name, more in (("no-acls", {}), ("acls", enforced))
        }
        measure_acls(table, brokers, rounds, scale)
