#!/usr/bin/env python3
"""Lets the release that MOLDAU names write a table and two log directories, for stored_directories_test.py.

The node `stopped` has the table. The node `killed` mirrors it, and leaves a saved tail and a journal.
"""

import contextlib
import json
import pathlib
import sys
import tarfile
import tempfile
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "lib"))

import iceberg_tables
import processes
import stored_data
import tiers
from mirrors import ANY_LOOPBACK_PORT, Site
from moldau_broker import MoldauBroker
from schema_registry import Registry

LEFT_OUT = ("/moldau.log", "/.moldau-spare")  # The spare file is 1 MiB of random bytes.
SMALL_FILES = {"log.index.size.max.bytes": 4096, "moldau.journal.bytes": 1 << 20}
SETTINGS = stored_data.NODE | SMALL_FILES | {"log.cleaner.backoff.ms": 100, "log.retention.ms": -1}


def fill_source(node: MoldauBroker, registry: Registry) -> dict[str, Any]:
    site = Site(node.address)
    site.run("topic", "create", "plain", "-c", "retention.ms=-1", "-c", "internal.segment.bytes=2000")
    site.write("plain", tiers.values(0, 50, 50), "--batch-size", "1KiB")
    stored_data.write_transactions(site, "plain", tiers.values(50, 60, 50))
    site.run("topic", "trim", "plain", "--before", 7, "--execute")
    stored_data.write_compacted(site, "compacted")
    for topic in ("plain", "compacted"):
        site.run("consume", topic, "--group", stored_data.GROUP, "--from-beginning", "--max-messages", 2)
    site.run("acl", "grant", "User:app", "--producer", "--topic", "plain")
    site.run("user", "create", "app", "--password-file", "/dev/stdin", stdin="a password\n")
    site.run("quota", "set", "--user", "app", "--produce", "1MB")
    registry.call("PUT", "/config", {"compatibility": "NONE"})
    iceberg_tables.create(site, "t", "schema", "retention.ms=-1")
    stored_data.add_row(node, registry, stored_data.order("int"), b"\2")
    return stored_data.contents(site, registry, "plain", "compacted")


def fill_mirror(node: MoldauBroker, source: str) -> list[str]:
    """Returns the records of the topic `journaled`."""
    site = Site(node.address)
    site.run("mirror", "create", "dr", "--source", source, "--topics", "plain,compacted", "--execute")
    processes.wait_until(lambda: site.attempt("mirror", "verify", "dr").returncode == 0, "the mirror")
    site.run("mirror", "failover", "dr", "--execute")
    site.write("plain", ["drill"])
    for step in ("attach", "restore"):
        site.run("mirror", step, "dr", "--execute")
    node.stop()  # This checkpoints the log starts.
    node.start()
    site.run("topic", "create", "journaled", "-c", "retention.ms=-1")
    for value in range(5):
        site.write("journaled", [value])
    return stored_data.records(site, "journaled")


def anonymous(member: tarfile.TarInfo) -> tarfile.TarInfo | None:
    member.uid, member.gid, member.uname, member.gname = 0, 0, "", ""
    return None if member.name.endswith(LEFT_OUT) else member


def main() -> None:
    target = stored_data.GOLDEN / f"directories/release-{stored_data.release()}.tar.xz"
    with tempfile.TemporaryDirectory() as name, contextlib.chdir(name):
        home = pathlib.Path(name)
        for folder in ("stopped", "killed"):
            (home / folder).mkdir()
        registry = Registry(*processes.free_ports(1))
        own = {"moldau.registry.listener": registry.address, "moldau.tables.directory": stored_data.LAKE}
        with (
            MoldauBroker(home / "stopped", overrides=SETTINGS | own) as stopped,
            MoldauBroker(home / "killed", overrides=SETTINGS | ANY_LOOPBACK_PORT) as killed,
        ):
            served = {"stopped": fill_source(stopped, registry)}
            journaled = fill_mirror(killed, stopped.address)
            killed.kill()
            stopped.stop()
        (home / "served.json").write_text(json.dumps(served | {"journaled": journaled}))
        with tarfile.open(target, "w:xz") as archive:
            for path in sorted(home.iterdir()):
                archive.add(path, path.name, filter=anonymous)


if __name__ == "__main__":
    main()
