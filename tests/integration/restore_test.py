#!/usr/bin/env python3
"""`moldau remote restore` rebuilds a node from its store."""

import json
import pathlib
import tempfile
import unittest

import integration
from integration import processes

# isort: split
import secured
import tiers
from mirrors import Site
from object_stores import directory_settings, remote
from schema_registry import Registry, avro_record

SETTINGS = {
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
    "authorizer.class.name": secured.AUTHORIZER,
    "super.users": "User:ANONYMOUS",
    **tiers.NODE,
}
RECORDS = tiers.values(0, 1000)
IDLE = {"segment_ms": 200}


class RestoreTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = self.directory / "store"
        self.root.mkdir()
        self.store = directory_settings(self.root)
        self.restore = ("remote", "restore", "--config", secured.write_properties(self.directory / "c", self.store))
        self.old_node, self.old, self.old_registry = self.start()

    def start(self):
        (port,) = processes.free_ports(1)
        own = {"moldau.registry.listener": f"127.0.0.1:{port}"}
        node = self.enterContext(integration.broker(**SETTINGS | self.store | own))
        return node, Site(node.address), Registry(port)

    def fill(self, topic):
        tiers.create(self.old, topic, **IDLE)
        self.old.write(topic, RECORDS, *tiers.SMALL_BATCHES)
        self.await_copies(self.old_node, topic, len(RECORDS))

    def await_copies(self, node, topic, end):
        processes.wait_until(lambda: tiers.segment_bases(node.data / f"{topic}-0") == [end], "the copies")

    def await_backup(self, *texts):
        def is_written():
            newest = max(self.root.glob("moldau/*/backups/*.json"), default=None)
            return newest and all(text in newest.read_text() for text in texts)

        processes.wait_until(is_written, f"a backup with {texts}")

    def test_records_settings_groups_acls_and_schemas_come_back(self):
        self.fill("t")
        self.old.run("topic", "create", "plain", "--partitions", 2, "--config", "retention.ms=1234567")
        self.old.run("topic", "trim", "t:0", "--before", 100, "--execute")
        self.old.run("consume", "t", "--group", "readers", "--from-beginning", "--max-messages", 400)
        self.old.run("acl", "grant", "app", "--producer", "--topic", "t")
        self.old_registry.register("first", avro_record("First", "a"))
        schema_id = self.old_registry.register("t-value", avro_record("Order", "a"))
        self.await_backup("[0,100]", "[0,500]", "User:app", "Order")
        self.old_node.kill()

        node, site, registry = self.start()
        self.assertIn("100 to 999", site.run(*self.restore))
        self.assertNotIn("plain", site.run("topic", "list"))
        for _ in range(2):
            site.run(*self.restore, "--execute")
        self.assertEqual(site.read("t", "-f", "%o:%s\n"), [f"{at}:{RECORDS[at]}" for at in range(100, 1000)])
        site.write("t", ["new"])
        self.assertEqual(site.run("consume", "t", "--group", "readers", "-e").split(), [*RECORDS[500:], "new"])
        self.assertIn("1234567", site.run("config", "describe", "--topic", "plain"))
        self.assertIn("User:app", site.run("acl", "list"))
        self.assertIn("Order", json.dumps(registry.schema(schema_id)))
        self.await_copies(node, "t", len(RECORDS) + 1)
        node.kill()
        node.start()
        self.assertEqual(site.read("t"), [*RECORDS[100:], "new"])
        self.assertEqual(remote(self.directory, self.store, "orphans", "-b", node.address).returncode, 0)

    def test_source_and_restored_topic_lose_nothing_to_each_other(self):
        for topic in ("a", "b", "unwanted"):
            self.fill(topic)
        self.await_backup("unwanted")
        _, site, _ = self.start()
        site.run(*self.restore, "--topics", "a,b", "--execute")
        self.assertNotIn("unwanted", site.run("topic", "list"))
        self.old.run("topic", "delete", "a")
        site.run("config", "alter", "--topic", "b", "--add", "retention.ms=1")
        for topic in ("a", "b"):
            processes.wait_until(
                lambda t=topic: len({path.parent for path in self.root.glob(f"{t}-*/0/*")}) == 1, topic
            )
        self.assertEqual(site.read("a"), RECORDS)
        self.assertEqual(self.old.read("b"), RECORDS)
        processes.wait_until(lambda: len(list(self.root.glob("moldau/*/backups"))) == 2, "backups of both clusters")
        self.assertIn("--backup", self.old.rejects(*self.restore, "--topics", "a"))

    def test_transaction_whose_end_was_not_copied_is_aborted(self):
        tiers.create(self.old, "t")
        self.old.write("t", ["first"])
        self.old.write("t", RECORDS, "--transactional", *tiers.SMALL_BATCHES)
        tiers.wait_until_released(self.old_node.data / "t-0")
        self.await_backup('"t"')
        _, site, _ = self.start()
        site.run(*self.restore, "--execute")
        site.write("t", ["new"])
        self.assertEqual(site.read("t"), ["first", "new"])

    def test_gap_is_reported_and_either_side_of_it_is_restored(self):
        self.fill("t")
        self.await_backup('"t"')
        self.old_node.kill()
        _, lost, after, *_ = sorted(self.root.glob("t-*/0/*.rsm-manifest"))
        lost.unlink()
        start, end = (int(path.name[:20]) for path in (lost, after))
        (backup,) = {path.name for path in self.root.glob("moldau/*")}
        for flags, expected in (((), RECORDS[:start]), (("--after-gaps",), RECORDS[end:])):
            _, site, _ = self.start()
            message = site.rejects(*self.restore, f"--backup={backup}", *flags, "--execute")
            self.assertIn(f"lacks the offsets {start} to {end - 1}", message)
            self.assertEqual(site.read("t"), expected)

    def test_existing_topic_is_not_overwritten(self):
        self.fill("t")
        self.old.run("topic", "create", "plain")
        self.old.write("plain", ["old"])
        self.old.run("consume", "plain", "--group", "readers", "--from-beginning", "--max-messages", 1)
        self.await_backup("readers")
        _, site, _ = self.start()
        site.run("topic", "create", "t", "plain")
        site.write("plain", ["other"])
        self.assertIn("exists already", site.rejects(*self.restore, "--execute"))
        site.run(*self.restore, "--topics", "plain", "--execute")
        self.assertNotIn("readers", site.run("group", "list"))


if __name__ == "__main__":
    unittest.main()
