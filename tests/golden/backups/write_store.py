#!/usr/bin/env python3
"""Writes the store that backup_versions_test.py restores. MOLDAU names the program of release 0.6."""

import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "lib"))

import backups
import moldau_broker
import processes
import secured
import tiers
from mirrors import Site
from object_stores import directory_settings
from schema_registry import Registry, avro_record


def fill(site: Site, node: moldau_broker.MoldauBroker, root: pathlib.Path) -> None:
    own = {"retention_ms": -1, "internal_segment_bytes": 2000, "segment_ms": 200}
    tiers.create(site, "tiered", **own)
    site.run("topic", "create", "plain", "-c", "retention.ms=-1", "-c", f"{backups.RECORDS_KEY}=true")
    for topic in ("tiered", "plain"):
        site.write(topic, tiers.values(0, 200, 20), "--batch-size", "1KiB")
        site.run("topic", "trim", topic, "--before", 7, "--execute")
    processes.wait_until(lambda: tiers.segment_bases(node.data / "tiered-0") == [200], "the copies")
    site.run("acl", "grant", "app", "--producer", "--topic", "plain")
    site.run("consume", "tiered", "--group", "readers", "--from-beginning", "--max-messages", 93)
    backups.wait_for(root, lambda each: "[0, 100]" in str(each["groups"]) and backups.end(each, "tiered") == 200)
    backups.wait_for_end(root, "plain", 200)


def main() -> None:
    root = pathlib.Path(__file__).resolve().parent / "release-0.6"
    shutil.rmtree(root, ignore_errors=True)
    root.mkdir()
    registry = Registry(*processes.free_ports(1))
    own = {"authorizer.class.name": secured.AUTHORIZER, "super.users": "User:ANONYMOUS"}
    own["moldau.registry.listener"] = registry.address
    with moldau_broker.MoldauBroker(overrides=tiers.NODE | directory_settings(root) | own) as node:
        registry.register("tiered-value", avro_record("Order", "cents"))
        fill(Site(node.address), node, root)
    for earlier in sorted(root.glob("moldau/*/backups/*.json"))[:-1]:
        earlier.unlink()


if __name__ == "__main__":
    main()
