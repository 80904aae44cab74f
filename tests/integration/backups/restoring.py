"""A node with a directory store, from which tests restore into it or into new nodes."""

import json
import pathlib
import tempfile
import unittest

import integration
from integration import processes

# isort: split
import backups
import secured
import tiers
from mirrors import Site
from object_stores import directory_settings, remote
from schema_registry import Registry

SETTINGS = {
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
    "authorizer.class.name": secured.AUTHORIZER,
    "super.users": "User:ANONYMOUS",
    **tiers.NODE,
}
RECORDS = tiers.values(0, 1000)
IDLE = {"segment_ms": 200}
HOUR_MS = 3_600_000


class RestoringTest(unittest.TestCase):
    settings = {}  # noqa: RUF012

    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = self.directory / "store"
        self.root.mkdir()
        self.store = directory_settings(self.root)
        self.restore = ("remote", "restore", "--config", secured.write_properties(self.directory / "c", self.store))
        self.old_node, self.old, self.old_registry = self.start()

    def start(self, environment=None):
        registry_port, self.metrics_port = processes.free_ports(2)
        own = {"moldau.registry.listener": f"127.0.0.1:{registry_port}"}
        own["moldau.http.listener"] = f"127.0.0.1:{self.metrics_port}"
        node = self.enterContext(integration.broker(environment, **SETTINGS | self.settings | self.store | own))
        return node, Site(node.address), Registry(registry_port)

    def fill(self, topic):
        tiers.create(self.old, topic, **IDLE)
        self.old.write(topic, RECORDS, *tiers.SMALL_BATCHES)
        self.await_copies(self.old_node, topic, len(RECORDS))

    def await_copies(self, node, topic, end):
        processes.wait_until(lambda: tiers.segment_bases(node.data / f"{topic}-0") == [end], "the copies")

    def await_backup(self, *texts):
        def has_texts(backup):
            return all(text in json.dumps(backup, separators=(",", ":")) for text in texts)

        return backups.wait_for(self.root, has_texts, f"a backup with {texts}")

    def listed(self, *flags):
        return json.loads(remote(self.directory, self.store, "list", "-o", "json", *flags).stdout)

    def read_with_offsets(self, site, topic):
        return site.read(topic, "-f", "%o:%k:%s\n")
