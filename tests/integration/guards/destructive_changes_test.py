#!/usr/bin/env python3
"""Each destructive change has the same result by our command, the console, and the new and the legacy admin API."""

import base64
import dataclasses
import struct
import unittest
from collections.abc import Callable

import integration  # noqa: F401 - It makes the other folders known.
import tables_test

# isort: split
import console_api
import iceberg_tables as tables
import wire
from cluster import BareCluster
from mirrors import Site
from schema_registry import avro_record

DELETE_TOPICS, DELETE_RECORDS, ALTER_CONFIGS, INCREMENTAL_ALTER_CONFIGS = 20, 21, 33, 44
ALTER_PARTITION_REASSIGNMENTS = 45
INVALID_REPLICATION_FACTOR, POLICY_VIOLATION = 38, 44
TOPIC = b"\2"
SET, DELETE = b"\0", b"\1"
TIMEOUT = struct.pack(">i", 30_000)
NO_TAGS = b"\0"
CLIENTS = ("command", "console", "new_api", "legacy_api")
RECORDS = 10


def succeeds(console, path, **body):
    try:
        console.post(path, **body)
    except console_api.RejectedError:
        return False
    return True


def has_no_error(response, position):
    (code,) = struct.unpack_from(">h", response, position)
    assert code in (0, INVALID_REPLICATION_FACTOR, POLICY_VIOLATION), f"error {code} is no refusal by a guard"
    return code == 0


# A change has a method for each client, which returns whether the cluster has made the change.


class Deletion:
    def command(self, test, topic):
        return test.site.attempt("topic", "delete", topic).returncode == 0

    def console(self, test, topic):
        return succeeds(test.console, "topic/delete", name=topic)

    def new_api(self, test, topic):
        by_id = b"\0" + base64.urlsafe_b64decode(test.describe(topic)["id"] + "==") + NO_TAGS
        response = test.connection.call(DELETE_TOPICS, 6, NO_TAGS + wire.compact_array([by_id]) + TIMEOUT + NO_TAGS)
        return has_no_error(response, 6 + len(wire.compact_text(topic)) + 16)

    def legacy_api(self, test, topic):
        return has_no_error(test.connection.call(DELETE_TOPICS, 1, wire.array([wire.text(topic)]) + TIMEOUT), -2)


class Trim:
    TO_THE_END = struct.pack(">iq", 0, -1)

    def command(self, test, topic):
        return test.site.attempt("topic", "trim", topic, "--all", "--execute").returncode == 0

    def console(self, test, topic):
        return succeeds(test.console, "topic/empty", name=topic)

    def new_api(self, test, topic):
        entry = wire.compact_text(topic) + wire.compact_array([self.TO_THE_END + NO_TAGS]) + NO_TAGS
        body = NO_TAGS + wire.compact_array([entry]) + TIMEOUT + NO_TAGS
        return has_no_error(test.connection.call(DELETE_RECORDS, 2, body), -5)

    def legacy_api(self, test, topic):
        entry = wire.text(topic) + wire.array([self.TO_THE_END])
        return has_no_error(test.connection.call(DELETE_RECORDS, 0, wire.array([entry]) + TIMEOUT), -2)


@dataclasses.dataclass
class Setting:
    key: str
    value: str | None  # None removes it.

    def command(self, test, topic):
        flag = f"--delete={self.key}" if self.value is None else f"--add={self.key}={self.value}"
        return test.site.attempt("topic", "alter", topic, flag).returncode == 0

    def console(self, test, topic):
        value = {} if self.value is None else {"value": self.value}
        return succeeds(test.console, "configs/change", kind="topic", name=topic, key=self.key, **value)

    def new_api(self, test, topic):
        change = wire.text(self.key) + (DELETE + wire.text("") if self.value is None else SET + wire.text(self.value))
        return self.send(test, INCREMENTAL_ALTER_CONFIGS, topic, [change])

    def legacy_api(self, test, topic):
        settings = test.describe(topic)["configs"] | {self.key: self.value}
        changes = [wire.text(key) + wire.text(value) for key, value in settings.items() if value is not None]
        return self.send(test, ALTER_CONFIGS, topic, changes)

    def send(self, test, api_key, topic, changes):
        body = wire.array([TOPIC + wire.text(topic) + wire.array(changes)]) + b"\0"
        return has_no_error(test.connection.call(api_key, 0, body), 8)


class MoveToOneBroker:
    """Each client says that it wants fewer replicas, if it can."""

    def command(self, test, topic):
        words = ("partition", "move", topic, "--replicas", 1, "--fewer-replicas", "--execute")
        return test.site.attempt(*words).returncode == 0

    def console(self, test, topic):
        moves = [{"topic": topic, "partition": 0, "to": [1]}]
        return succeeds(test.console, "moves/start", moves=moves, fewer_replicas=True)

    def new_api(self, test, topic):
        return self.send(test, topic, allows_another_factor=b"\1")

    def legacy_api(self, test, topic):
        return self.send(test, topic, allows_another_factor=b"")

    def send(self, test, topic, allows_another_factor):
        version = len(allows_another_factor)
        partition = struct.pack(">i", 0) + wire.compact_array([struct.pack(">i", 1)]) + NO_TAGS
        entry = wire.compact_text(topic) + wire.compact_array([partition]) + NO_TAGS
        body = NO_TAGS + TIMEOUT + allows_another_factor + wire.compact_array([entry]) + NO_TAGS
        response = test.connection.call(ALTER_PARTITION_REASSIGNMENTS, version, body)
        return has_no_error(response, 14 + version + len(wire.compact_text(topic)))


# A subject prepares a topic, for which it may take the proposed name, and returns its name.


def protected(test, name):
    test.site.run("topic", "create", name, "-c", "moldau.protected=true", "-c", "retention.ms=-1")
    test.site.write(name, range(RECORDS))
    return name


def schemas(test, name):
    test.registry.register(f"{name}-value", avro_record("R", "a"))
    return "_schemas"


def offsets(test, name):
    protected(test, name)
    test.site.run("consume", name, "--group", name, "--from-beginning", "--exit-at-end")
    return "__consumer_offsets"


def slow_table(test, name, is_stuck=False):
    """Its table lacks all records, which are due for deletion."""
    settings = ("moldau.table.mode=text", "moldau.table.interval.ms=3600000", "retention.ms=1")
    test.site.run("topic", "create", name, *(f"--config={each}" for each in settings))
    tables.catch_up(test.site, name)
    if is_stuck:
        (test.lake / "moldau" / name / "data").touch()
    test.produce(name, *[b"v"] * RECORDS)
    return name


def stuck_table(test, name):
    return slow_table(test, name, is_stuck=True)


def replicated(test, name):
    test.site.run("topic", "create", name)
    test.cluster.wait_until_in_sync(name)
    return name


@dataclasses.dataclass
class Row:
    subject: Callable
    change: object
    is_made: bool = False  # If so, the topic's table has got all records first.


TABLE_OFF = Setting("moldau.table.mode", "off")
ROWS = {
    "delete_protected_topic": Row(protected, Deletion()),
    "trim_protected_topic": Row(protected, Trim()),
    "shorten_protected_topic": Row(protected, Setting("retention.ms", "1")),
    "reset_retention_of_protected_topic": Row(protected, Setting("retention.ms", None)),
    "compact_protected_topic": Row(protected, Setting("cleanup.policy", "compact")),
    "delete_schemas": Row(schemas, Deletion()),
    "trim_schemas": Row(schemas, Trim()),
    "replace_compaction_of_schemas": Row(schemas, Setting("cleanup.policy", "delete")),
    "reset_compaction_of_schemas": Row(schemas, Setting("cleanup.policy", None)),
    "delete_offsets": Row(offsets, Deletion()),
    "replace_compaction_of_offsets": Row(offsets, Setting("cleanup.policy", "delete")),
    "delete_topic_of_slow_table": Row(slow_table, Deletion(), is_made=True),
    "trim_topic_of_slow_table": Row(slow_table, Trim(), is_made=True),
    "end_slow_table": Row(slow_table, TABLE_OFF, is_made=True),
    "delete_topic_of_stuck_table": Row(stuck_table, Deletion()),
    "trim_topic_of_stuck_table": Row(stuck_table, Trim()),
    "end_stuck_table": Row(stuck_table, TABLE_OFF),
}
CLUSTER_ROWS = {"move_below_the_minimum": Row(replicated, MoveToOneBroker())}


class ByEachClient:
    def describe(self, topic):
        (described,) = self.site.json("topic", "describe", topic)
        return described

    def state(self, topic):
        """Returns all that a refused change must leave as it is."""
        described = self.describe(topic)
        replicas = [each["replicas"] for each in described["partitions"]]
        starts = [each["log_start_offset"] for each in self.site.json("topic", "offsets", topic)]
        return described["id"], replicas, starts, described["configs"]

    def test_each_change_has_the_same_result_by_each_client(self):
        self.connection = self.enterContext(wire.Connection(self.node.port))
        self.console = console_api.Console(console_api.url_of(self.node.server))
        for name, row in self.rows.items():
            for client in CLIENTS:
                with self.subTest(change=name, client=client):
                    topic = row.subject(self, f"{name}_{client}")
                    before = self.state(topic)
                    self.assertEqual(getattr(row.change, client)(self, topic), row.is_made)
                    if row.is_made:
                        self.assertEqual(tables.row_count(self.lake, topic), RECORDS)
                    else:
                        self.assertEqual(self.state(topic), before)


class SingleNodeTest(ByEachClient, tables_test.NodeTest):
    rows = ROWS


class ClusterTest(ByEachClient, unittest.TestCase):
    rows = CLUSTER_ROWS

    def setUp(self):
        self.cluster = self.enterContext(BareCluster(overrides={"moldau.console.listener": console_api.ANY_PORT}))
        self.node, self.site = self.cluster.node(1), Site(self.cluster.bootstrap)


if __name__ == "__main__":
    unittest.main()
