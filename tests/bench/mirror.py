#!/usr/bin/env python3
"""Measures a mirror beside MirrorMaker 2: `mirror.py [--rounds N] [row …]`.

Source and target are single Moldau nodes for both, so only the copying differs. All processes share the cores and the
disk. The rounds alternate, and each has a new target.
"""

import asyncio
import contextlib
import pathlib
import random
import re
import statistics
import subprocess
import sys
import threading
import time
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import apache_kafka
import moldau_broker
import processes
import wire
from mirrors import ANY_LOOPBACK_PORT, Site
from rows import run_rows

PARTITIONS = 12
BACKLOG_MB = 2000
RECORDS_A_SECOND, LATENCY_S, WARMING_S = 5000, 10, 10
MANY_PARTITIONS = 1000
VERIFIED_TOPICS, PARTITIONS_A_TOPIC = 300, 10
DELAY_S = 0.05
WAIT_S = 600
LATEST = -1


class Node(Site):
    def __init__(self, stack, ports=None, **settings):
        self.metrics_port = processes.free_ports(1)[0]
        own = {"moldau.http.listener": f"127.0.0.1:{self.metrics_port}", "group.initial.rebalance.delay.ms": 0}
        broker = moldau_broker.MoldauBroker(ports=ports, overrides={**own, **ANY_LOOPBACK_PORT, **settings})
        self.broker = stack.enter_context(broker)
        super().__init__(self.broker.address)

    def copy(self, name, source_address, topics=".*"):
        self.run("mirror", "create", name, "--source", source_address, "--topics", topics, "--execute")

    def fill(self, topic, megabytes, *flags):
        """Writes records of 1,000 bytes, which lz4 halves."""
        block = "".join(2 * random.randbytes(250).hex() + "\n" for _ in range(10_000)).encode()
        command = [moldau_broker.binary(), "produce", topic, "-b", self.bootstrap, "--batch-size", "64KiB", *flags]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL) as producer:
            for _ in range(megabytes // 10):
                producer.stdin.write(block)

    def ends(self, topic, partitions=PARTITIONS):
        try:
            with wire.Connection(self.broker.port) as connection:
                return [connection.offset_of_time(topic, index, LATEST)[1] for index in range(partitions)]
        except RuntimeError:
            return [0] * partitions

    def metric(self, name):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.metrics_port}/metrics") as response:
            return sum(map(float, re.findall(rf"(?m)^{name}\S* (\S+)", response.read().decode())))


def peak_bytes(server):
    status = pathlib.Path(f"/proc/{server.process.pid}/status").read_text()
    return 1024 * int(re.search(r"VmHWM:\s+(\d+)", status)[1])


def start_mirror(stack, source, target, topic):
    target.copy("dr", source.bootstrap, topic)
    return [target.broker.server]


def start_mirror_maker(stack, source, target, topic):
    """With lz4 and large batches; its defaults would be slower and store more."""
    settings = {
        "clusters": "a, b",
        "a.bootstrap.servers": source.bootstrap,
        "b.bootstrap.servers": target.bootstrap,
        "replication.factor": 1,
        "a->b.enabled": "true",
        "a->b.topics": topic,
        "b.producer.compression.type": "lz4",
        "b.producer.batch.size": 262144,
        "replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
        "sync.group.offsets.enabled": "true",
        "emit.heartbeats.enabled": "false",
        "emit.checkpoints.interval.seconds": 1,
        "sync.group.offsets.interval.seconds": 1,
    }
    for own in ("checkpoints.topic", "offset-syncs.topic", "offset.storage", "config.storage", "status.storage"):
        settings[f"{own}.replication.factor"] = 1
    properties = target.broker.directory / "mirror-maker.properties"
    properties.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    jars = apache_kafka.jars(apache_kafka.INTEROP / "connect/pom.xml")
    logging = f"-Dlog4j2.configurationFile={apache_kafka.INTEROP / 'log4j2.xml'}"
    command = ["java", "-Xmx2g", logging, "-cp", f"{jars}/*", "org.apache.kafka.connect.mirror.MirrorMaker", properties]
    server = processes.Server("MirrorMaker", list(map(str, command)), properties.with_suffix(".log"))
    stack.callback(server.kill)
    return [target.broker.server, server]


COPIERS = {"Moldau": start_mirror, "MirrorMaker 2": start_mirror_maker}


def copy_backlog(source, start):
    """The start of MirrorMaker is not counted: its time and CPU begin with the first copied record."""
    with contextlib.ExitStack() as stack:
        target = Node(stack)
        idle_bytes = peak_bytes(target.broker.server)
        begun, cpu_before = time.monotonic(), target.broker.server.cpu_seconds()
        servers = start(stack, source, target, "backlog")
        if start is start_mirror_maker:
            processes.wait_until(lambda: any(target.ends("backlog")), "the first record", WAIT_S, poll_s=0.1)
            begun, cpu_before = time.monotonic(), sum(each.cpu_seconds() for each in servers)
        ends = source.ends("backlog")
        processes.wait_until(lambda: target.ends("backlog") == ends, "all records", WAIT_S, poll_s=0.05)
        figures = {
            "backlog, MB/s": BACKLOG_MB / (time.monotonic() - begun),
            "backlog, CPU s": sum(each.cpu_seconds() for each in servers) - cpu_before,
            "backlog, more MB of memory": (sum(map(peak_bytes, servers)) - idle_bytes) / 1e6,
        }
        if start is start_mirror:
            target.run("mirror", "promote", "dr", "--execute")
        with wire.Connection(target.broker.port) as connection:

            def offsets():
                connection.call(10, 0, wire.text("readers"))
                found = [offset for _, offset in connection.committed("readers", "backlog", PARTITIONS)]
                return min(found) >= 0 and found

            copied = processes.wait_until(offsets, "the group's offsets", WAIT_S, poll_s=1)
        return {**figures, "records that a group reads twice": sum(end // 2 for end in ends) - sum(copied)}


def backlog(stack, rounds):
    source = Node(stack)
    source.run("topic", "create", "backlog", "--partitions", PARTITIONS)
    source.fill("backlog", BACKLOG_MB, "--compression", "lz4")
    with wire.Connection(source.broker.port) as connection:
        connection.call(10, 0, wire.text("readers"))
        middles = [end // 2 for end in source.ends("backlog")]
        processes.wait_until(lambda: connection.commit("readers", "backlog", middles) == 0, "the commit")
    for _ in range(rounds):
        for name, start in COPIERS.items():
            yield name, copy_backlog(source, start)


def measure_latency(stack, start):
    source, target = Node(stack), Node(stack)
    source.run("topic", "create", "live", "--partitions", PARTITIONS)
    source.write("live", [0])
    start(stack, source, target, "live")
    processes.wait_until(lambda: any(target.ends("live")), "the first record", WAIT_S, poll_s=0.2)
    count = RECORDS_A_SECOND * (WARMING_S + LATENCY_S)
    words = ("consume", "live", "--from-beginning", "--max-messages", str(count + 1), "-b", target.bootstrap)
    consumer = subprocess.Popen([moldau_broker.binary(), *words], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    stack.callback(consumer.kill)
    delays = []
    reader = threading.Thread(target=lambda: delays.extend(time.time_ns() - int(line) for line in consumer.stdout))
    reader.start()
    command = [moldau_broker.binary(), "produce", "live", "--linger", "0ms", "-b", source.bootstrap]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL, bufsize=0) as producer:
        begun, step = time.monotonic(), RECORDS_A_SECOND // 1000
        for sent in range(0, count, step):
            time.sleep(max(0, begun + sent / RECORDS_A_SECOND - time.monotonic()))
            producer.stdin.write(step * b"%0100d\n" % (step * (time.time_ns(),)))
    reader.join()
    return {"5,000 records/s, p99 ms": statistics.quantiles(delays[-RECORDS_A_SECOND * LATENCY_S :], n=100)[98] / 1e6}


def latency(_, rounds):
    for _ in range(rounds):
        for name, start in COPIERS.items():
            with contextlib.ExitStack() as stack:
                yield name, measure_latency(stack, start)


def seconds_of(site, *words):
    begun = time.monotonic()
    site.run("mirror", *words, "--execute")
    site.write("t", ["first"], "--partition", MANY_PARTITIONS - 1)
    return time.monotonic() - begun


def change_roles(stack):
    """The times reach from the start of a command to the first record of the last partition."""
    a, b = Node(stack), Node(stack)
    a.run("topic", "create", "t", "--partitions", MANY_PARTITIONS)
    a.fill("t", 200)
    b.copy("dr", a.bootstrap)
    a.copy("back", b.bootstrap)
    processes.wait_until(lambda: b.ends("t", MANY_PARTITIONS) == a.ends("t", MANY_PARTITIONS), "the copy")
    failover_s = seconds_of(b, "failover", "dr")
    size_before = sum(path.stat().st_size for path in b.broker.data.glob("t-*/*.log"))
    b.fill("t", 200)
    difference = sum(path.stat().st_size for path in b.broker.data.glob("t-*/*.log")) - size_before
    a.run("mirror", "attach", "back", "--execute")
    processes.wait_until(lambda: b.ends("t", MANY_PARTITIONS) == a.ends("t", MANY_PARTITIONS), "the way back")
    return {
        "failover of 1,000 partitions, s": failover_s,
        "failback, bytes by the difference": a.metric("moldau_mirror_bytes_total") / difference,
        "switch of 1,000 partitions, s": seconds_of(a, "switch", "back"),
    }


def roles(_, rounds):
    for _ in range(rounds):
        with contextlib.ExitStack() as stack:
            yield "Moldau", change_roles(stack)


def verify(stack, rounds):
    a, b = Node(stack), Node(stack)
    for number in range(VERIFIED_TOPICS):
        a.run("topic", "create", f"t{number}", "--partitions", PARTITIONS_A_TOPIC)
        a.write(f"t{number}", [f"{key}:value" for key in range(100)], "--key-separator", ":")
    a.run("topic", "trim", "t.*", "--before", 1, "--execute")
    a.fill("t0", 200)
    b.copy("dr", a.bootstrap)
    processes.wait_until(lambda: b.attempt("mirror", "verify", "dr").returncode == 0, "the copy")
    for _ in range(rounds):
        figures = {}
        for name, flags in (("verify of 3,000 partitions, s", ()), ("with 200 MB of records, s", ["--records"])):
            begun = time.monotonic()
            b.run("mirror", "verify", "dr", *flags)
            figures[name] = time.monotonic() - begun
        yield "Moldau", figures


async def forward_late(reader, writer):
    loop = asyncio.get_running_loop()
    with contextlib.suppress(OSError):
        while data := await reader.read(1 << 20):
            loop.call_later(DELAY_S, writer.write, data)
    loop.call_later(DELAY_S, writer.close)


async def serve_far(port, target_port):
    async def connect(reader, writer):
        other_reader, other_writer = await asyncio.open_connection("127.0.0.1", target_port, limit=1 << 20)
        await asyncio.gather(forward_late(reader, other_writer), forward_late(other_reader, writer))

    await (await asyncio.start_server(connect, "127.0.0.1", port)).serve_forever()


def distance(stack, rounds):
    """A proxy delays each direction by 50 ms. It does not show the limit of TCP's window."""
    port, controller_port, hidden_port, far_port = processes.free_ports(4)
    settings = {
        "listeners": f"PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller_port},FAR://127.0.0.1:{hidden_port}",
        "advertised.listeners": f"PLAINTEXT://127.0.0.1:{port},FAR://127.0.0.1:{far_port}",
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,FAR:PLAINTEXT",
    }
    source = Node(stack, (port, controller_port), **settings)
    threading.Thread(target=asyncio.run, args=(serve_far(far_port, hidden_port),), daemon=True).start()
    source.run("topic", "create", "t")
    source.fill("t", 200)
    for _ in range(rounds):
        with contextlib.ExitStack() as inner:
            yield "Moldau", copy_from_far(Node(inner), f"127.0.0.1:{far_port}", source.ends("t", 1))


def copy_from_far(target, address, ends):
    target.copy("dr", address)
    processes.wait_until(lambda: any(target.ends("t", 1)), "the first record")
    begun, copied = time.monotonic(), target.ends("t", 1)[0]
    processes.wait_until(lambda: target.ends("t", 1) == ends, "all records")
    return {"one partition at 100 ms, MB/s": (ends[0] - copied) / 1000 / (time.monotonic() - begun)}


if __name__ == "__main__":
    run_rows(__doc__, backlog, latency, roles, verify, distance)
