#!/usr/bin/env python3
"""Lets the release that MOLDAU names write a store with two backups, for backup_versions_test.py."""

import json
import pathlib
import shutil
import sys
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "lib"))

import backups
import moldau_broker
import processes
import stored_data
import tiers
from mirrors import Site
from object_stores import directory_settings
from schema_registry import Registry, avro_record

TOPICS = ("tiered", "plain", "compacted")


def write(site: Site, first: int, end: int) -> None:
    for topic in ("tiered", "plain"):
        site.write(topic, tiers.values(first, end - 10, 50), "--batch-size", "1KiB")
        stored_data.write_transactions(site, topic, tiers.values(end - 10, end, 50))


def back_up(node: moldau_broker.MoldauBroker, registry: Registry, root: pathlib.Path) -> dict[str, Any]:
    """Moves the group on. Returns the node's contents by the name of a backup that has them."""
    site = Site(node.address)
    for topic in TOPICS:
        site.run("consume", topic, "--group", stored_data.GROUP, "--from-beginning", "--max-messages", 2)
    served = stored_data.contents(site, registry, *TOPICS)
    last = {topic: int(served["records"][topic][-1].split("|")[0]) for topic in TOPICS}
    ends = {topic: offset + (1 if topic == "compacted" else 2) for topic, offset in last.items()}  # with the marker
    processes.wait_until(lambda: tiers.segment_bases(node.data / "tiered-0") == [ends["tiered"]], "the copies")
    since_ms = int(backups.now())
    site.run("config", "alter", "--topic", "plain", "--add", f"max.message.bytes={10_000 + ends['plain']}")

    def has_all(backup: dict[str, Any]) -> bool:
        is_new = int(backup["name"].split("/")[1]) > since_ms and not backups.lagging(backup)
        offsets = {each["name"]: each["offsets"][0][1] for group in backup["groups"] for each in group["topics"]}
        return is_new and offsets == served["offsets"] and all(backups.end(backup, t) == ends[t] for t in TOPICS)

    return {backups.wait_for(root, has_all)["name"]: served}


def fill(node: moldau_broker.MoldauBroker, registry: Registry, root: pathlib.Path) -> dict[str, Any]:
    site = Site(node.address)
    tiers.create(site, "tiered", retention_ms=-1, internal_segment_bytes=2000, segment_ms=1000)
    site.run("topic", "create", "plain", "-c", "retention.ms=-1")
    stored_data.write_compacted(site, "compacted")
    for topic in ("plain", "compacted"):
        site.run("config", "alter", "--topic", topic, "--add", f"{backups.RECORDS_KEY}=true")
    site.run("acl", "grant", "User:app", "--producer", "--topic", "plain")
    registry.register("tiered-value", avro_record("Order", "cents"))
    write(site, 0, 40)
    served = back_up(node, registry, root)
    first = {path: path.read_bytes() for name in served for path in root.glob(f"moldau/*/*/*{name[-13:]}.json")}

    registry.register("tiered-value", avro_record("Order", "cents", "count"))
    write(site, 40, 60)
    for topic in ("tiered", "plain"):
        site.run("topic", "trim", topic, "--before", 33, "--execute")
    site.write("compacted", ["f:1"], "-k", ":")
    served |= back_up(node, registry, root)
    node.kill()
    for path in root.glob("moldau/*/backups/*.json"):
        if f"{path.parts[-3]}/{int(path.stem)}" not in served:
            path.unlink()
    for path, content in first.items():  # Thinning may have removed it.
        path.write_bytes(content)
    return served


def main() -> None:
    root = stored_data.GOLDEN / f"backups/release-{stored_data.release()}"
    shutil.rmtree(root, ignore_errors=True)
    root.mkdir()
    registry = Registry(*processes.free_ports(1))
    own = {"moldau.registry.listener": registry.address, "log.cleaner.backoff.ms": 100, backups.DELAY_KEY: 86_400_000}
    with moldau_broker.MoldauBroker(overrides=tiers.NODE | stored_data.NODE | directory_settings(root) | own) as node:
        served = fill(node, registry, root)
    root.with_name(f"{root.name}.json").write_text(json.dumps(served) + "\n")


if __name__ == "__main__":
    main()
