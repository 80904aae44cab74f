"""What the recipes in tests/golden share with the tests of the data that earlier releases have written by them."""

import json
import pathlib
import re
import struct
import subprocess
import tarfile
from typing import Any

import iceberg_tables
import moldau_broker
import processes
import secured
import wire
from mirrors import Site
from schema_registry import Registry, framed

GOLDEN = moldau_broker.ROOT / "tests/golden"
RELEASES = ("0.4", "0.5", "0.6")
GROUP = "readers"
# A table holds absolute paths. This one is valid wherever the working directory has the table.
LAKE = pathlib.Path("/proc/self/cwd/lake")
NODE = {
    "authorizer.class.name": secured.AUTHORIZER,
    "super.users": "User:ANONYMOUS",
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
    "offsets.retention.minutes": 2**31 - 1,  # Stored offsets grow old.
}


def release() -> str:
    """Returns the release of the program under test, such as 0.5."""
    return re.findall(r"\d+\.\d+", moldau_broker.run("--version").stdout)[0]


def records(site: Site, topic: str) -> list[str]:
    """Returns the committed records, with offset, time, key, value and headers."""
    return site.read(topic, "-Z", "-X", "check.crcs=true", "-f", "%o|%T|%k|%s|%h\n")


def contents(site: Site, registry: Registry, *topics: str) -> dict[str, Any]:
    """Returns what clients read from a node: records, the group's offsets and schemas."""
    found = {topic: records(site, topic) for topic in topics}

    def find_offsets() -> dict[str, int]:
        with wire.Connection(int(site.bootstrap.rpartition(":")[2])) as connection:
            committed = {topic: connection.committed(GROUP, topic, 1)[0] for topic in topics}
        is_loaded = not any(error for error, _ in committed.values())
        return {topic: offset for topic, (_, offset) in committed.items()} if is_loaded else {}

    return {
        "records": found,
        "offsets": processes.wait_until(find_offsets, "the group's offsets"),
        "schemas": [
            [each["subject"], each["version"], each["id"], each["schema"]] for each in registry.get("/schemas")
        ],
    }


def write_transactions(site: Site, topic: str, values: list[str]) -> None:
    """Aborts a transaction, and commits the values in the next one."""
    command = [moldau_broker.binary(), "produce", topic, "-b", site.bootstrap, "--transactional", "writer"]
    with subprocess.Popen(command, stdin=subprocess.PIPE) as producer:
        assert producer.stdin
        try:
            producer.stdin.write(b"aborted\n")
            producer.stdin.flush()
            uncommitted = ("-X", "isolation.level=read_uncommitted")
            processes.wait_until(lambda: "aborted" in site.read(topic, *uncommitted), "the open transaction")
        finally:
            producer.kill()
    site.write(topic, values, "--transactional", "writer", "-z", "zstd", "-H", "origin=shop")


def write_compacted(site: Site, topic: str) -> None:
    """Leaves gaps between the offsets, and a tombstone. No later compaction changes the records."""
    settings = ("cleanup.policy=compact", "segment.ms=1", "min.cleanable.dirty.ratio=0", f"delete.retention.ms={2**50}")
    site.run("topic", "create", topic, *(f"--config={each}" for each in settings))
    for lines in (["a:1", "b:1", "c:1", "d:1"], ["a:2", "c:null"], ["e:1"]):
        site.write(topic, lines, "-k", ":", "--null", "null")
    processes.wait_until(lambda: site.read(topic, "-f", "%o\n") == ["1", "3", "4", "5", "6"], "the compaction")


def unpack_directories(name: str, target: pathlib.Path) -> dict[str, Any]:
    """Returns the contents that the release `name` served from them."""
    with tarfile.open(GOLDEN / f"directories/release-{name}.tar.xz") as archive:
        archive.extractall(target, filter="data")
    served: dict[str, Any] = json.loads((target / "served.json").read_text())
    return served


def order(kind: str) -> dict[str, Any]:
    return {"type": "record", "name": "Order", "fields": [{"name": "userId", "type": kind}]}


def add_row(node: moldau_broker.MoldauBroker, registry: Registry, schema: object, data: bytes) -> None:
    """Waits until the table of the topic `t` has the record."""
    site = Site(node.address)
    iceberg_tables.catch_up(site, "t")
    record = framed(registry.register("t-value", json.dumps(schema)), data)
    with wire.Connection(node.port) as connection:
        connection.produce("t", wire.record_batch([record]))
    iceberg_tables.catch_up(site, "t")


def continue_table(node: moldau_broker.MoldauBroker, registry: Registry) -> None:
    """After the stored row with `userId` 1, adds 2.5 as a double, and 3 in a union and with other settings."""
    add_row(node, registry, order("double"), struct.pack("<d", 2.5))
    for change in ("partitioning=none", "lower.case.names=true"):
        Site(node.address).run("topic", "alter", "t", "--add", f"moldau.table.{change}")
    add_row(node, registry, ["null", order("int")], b"\2\6")
