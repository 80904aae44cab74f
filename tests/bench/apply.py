#!/usr/bin/env python3
"""Times `moldau apply` and `moldau export` on three nodes: `apply.py [topics]`; by default 1,000.

Each topic has three partitions of three replicas, two settings and two ACLs; each tenth has a quota and a schema.
The export of one cluster is applied to an empty one, whose export must be the same.
"""

import json
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import moldau_broker
import processes
from cluster import Cluster
from schema_registry import avro_record

ACLS_ON = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
}


def declaration(count):
    names = [f"topic-{number}" for number in range(count)]
    config = {"retention.ms": 86400000, "cleanup.policy": "compact"}
    return json.dumps(
        {
            "topics": [{"name": name, "partitions": 3, "replicas": 3, "config": config} for name in names],
            "acls": [{"principal": name, "topic": name, "operations": ["Read", "Write"]} for name in names],
            "quotas": [{"user": name, "limits": {"producer_byte_rate": 1000000}} for name in names[::10]],
            "schemas": [{"subject": f"{name}-value", "schema": avro_record("R", "a")} for name in names[::10]],
        }
    )


def apply_and_export(text):
    """Returns the export of a new cluster after `text` was applied, and prints the times."""
    registry = f"127.0.0.1:{processes.free_ports(1)[0]}"
    cluster = Cluster(overrides=ACLS_ON)
    cluster.nodes[0].own_settings["moldau.registry.listener"] = registry
    with cluster:
        apply = ("apply", "-f", "-", "--execute", "--prune")
        for name, arguments in (("apply", apply), ("apply again", apply), ("export", ("export",))):
            start = time.monotonic()
            done = moldau_broker.run(*arguments, "-b", cluster.bootstrap, "--registry", registry, stdin=text)
            print(f"{name}: {time.monotonic() - start:.2f} s", end="; ", flush=True)
        print(f"{len(done.stdout):,} bytes")
        return done.stdout


if __name__ == "__main__":
    exported = apply_and_export(declaration(int(sys.argv[1]) if sys.argv[1:] else 1000))
    if apply_and_export(exported) != exported:
        sys.exit("the exports differ")
