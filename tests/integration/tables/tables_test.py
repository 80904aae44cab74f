#!/usr/bin/env python3
"""Topics as Iceberg tables in a directory. tests/interop/tables_test.py reads their rows with other engines."""

import json
import pathlib
import shutil
import subprocess
import tempfile
import time
import unittest
import unittest.mock

import integration
from integration import processes

# isort: split
import console_api
import hung_share
import iceberg_tables as tables
import secured
import wire
from mirrors import Site
from schema_registry import Registry, avro_record, framed

SMALL_SEGMENTS = "internal.segment.bytes=200"


class NodeTest(unittest.TestCase):
    def settings(self):
        return {}

    def setUp(self):
        self.lake = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "lake"
        registry_port, self.port = processes.free_ports(2)
        self.registry = Registry(registry_port)
        settings = tables.QUICK_RETENTION | {
            "moldau.tables.directory": self.lake,
            "moldau.registry.listener": self.registry.address,
            "moldau.http.listener": f"127.0.0.1:{self.port}",
            "moldau.console.listener": console_api.ANY_PORT,
            "offsets.topic.num.partitions": 1,
            "transaction.state.log.num.partitions": 1,
        }
        self.node = self.enterContext(integration.broker(**settings | self.settings()))
        self.site = Site(self.node.address)

    def tearDown(self):
        self.node.stop()

    def produce(self, topic, *values):
        with wire.Connection(self.node.port) as connection:
            connection.produce(topic, wire.record_batch(values))


class RowsTest(NodeTest):
    def test_table_begins_with_the_oldest_record_and_survives_a_kill(self):
        self.site.run("topic", "create", "Shop.orders", "--partitions", 3)
        self.site.write("Shop.orders", range(100))
        self.site.run("topic", "alter", "Shop.orders", "--add", f"moldau.table.mode=text,{tables.OFTEN}")
        status = tables.catch_up(self.site, "Shop.orders")
        self.assertEqual((status["table"], status["writer"]), ("shop_orders", 1))
        self.assertEqual(tables.row_count(self.lake, "shop_orders"), 100)
        self.assertEqual(tables.columns(self.lake, "shop_orders"), {"value": "string"})
        self.assertEqual(integration.metric(self.port, 'moldau_table_copied_offsets_total{topic="Shop.orders"}'), 100)
        self.assertRegex(self.site.run("table", "list"), r"Shop.orders +shop_orders +text +1 +running +0 +0")
        self.site.write("Shop.orders", range(50))
        self.node.kill()
        self.node.start()
        self.site.run("topic", "alter", "Shop.orders", "--partitions", 5)
        self.site.write("Shop.orders", range(7), "--partition", 4)
        tables.catch_up(self.site, "Shop.orders")
        self.assertEqual(tables.row_count(self.lake, "shop_orders"), 157)

    def test_only_committed_records_become_rows(self):
        tables.create(self.site, "t", "bytes")
        self.site.write("t", range(3), "--transactional", "a")
        command = ["kcat", "-b", self.node.address, "-P", "-t", "t", "-X", "transactional.id=b"]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL) as writer:
            try:
                writer.stdin.write(b"open\n" * 20000)  # kcat reads large pieces
                writer.stdin.flush()
                uncommitted = ("-X", "isolation.level=read_uncommitted")
                processes.wait_until(lambda: "open" in self.site.read("t", *uncommitted), "the open transaction")
            finally:
                writer.kill()
        self.site.write("t", range(2))
        waiting = {"partition": 0, "next_offset": 4, "lag": unittest.mock.ANY}
        self.assertGreater(tables.wait_for(self.site, "t", partitions=[waiting])["lag"], 2)
        self.assertEqual(tables.row_count(self.lake, "t"), 3)
        self.site.run("txn", "force-terminate", "b")
        processes.wait_until(lambda: tables.row_count(self.lake, "t") == 5, "the rows after the abort")
        tables.catch_up(self.site, "t")

    def test_schemas_of_the_subject_add_columns_and_other_records_are_bad_rows(self):
        first = self.registry.register("t-value", avro_record("r", "a"))
        second = self.registry.register("t-value", avro_record("r", "a", "b"))
        foreign = self.registry.register("other-value", avro_record("r", "stray"))
        self.registry.call("DELETE", "/subjects/t-value/versions/1")
        tables.create(self.site, "t", "schema")
        bad = [framed(foreign, b"\2"), framed(9999), framed(second, b"\2"), b"text"]
        self.produce("t", framed(first, b"\2"), *bad, None, framed(second, b"\2\4"))
        self.assertEqual(tables.catch_up(self.site, "t")["bad_records"], len(bad))
        self.produce("t", framed(self.registry.register("t-value", avro_record("r", "a", "b", "c")), b"\2\4\6"))
        self.assertEqual(tables.catch_up(self.site, "t")["bad_records"], len(bad))
        self.assertEqual(tables.columns(self.lake, "t"), dict.fromkeys("abc", "int"))
        self.assertEqual(tables.row_count(self.lake, "t"), 8)

    def test_type_that_does_not_fit_gets_a_second_column_that_it_keeps_after_a_restart(self):
        number = self.registry.register("t-value", avro_record("r", "a"))
        text = json.dumps({"type": "record", "name": "r", "fields": [{"name": "a", "type": "double"}]})
        records = framed(number, b"\2"), framed(self.registry.register("t-value", text), bytes(8))
        tables.create(self.site, "t", "schema")
        for rows in (2, 4):
            self.produce("t", *records)
            self.assertEqual(tables.catch_up(self.site, "t")["bad_records"], 0)
            self.assertEqual(tables.row_count(self.lake, "t"), rows)
            self.assertEqual(tables.columns(self.lake, "t"), {"a": "int", "a_double": "double"})
            self.node.stop()
            self.node.start()
            tables.catch_up(self.site, "t")

    def test_bad_and_inexact_rows_are_counted_and_shown_by_health(self):
        time_type = {"type": "long", "logicalType": "timestamp-millis"}
        text = json.dumps({"type": "record", "name": "r", "fields": [{"name": "until", "type": time_type}]})
        infinity = framed(self.registry.register("t-value", text), b"\xfe" + b"\xff" * 8 + b"\1")
        tables.create(self.site, "t", "schema")
        self.produce("t", *[framed(self.registry.register("secret-value", avro_record("r", "a")), b"\2")] * 10)
        self.assertNotRegex(tables.catch_up(self.site, "t")["last_bad_record"], "secret|[0-9]")
        health = self.site.attempt("cluster", "health", "-o", "json")
        self.assertEqual([each["kind"] for each in json.loads(health.stdout)["problems"]], ["table-bad-records"])
        self.produce("t", infinity)
        tables.wait_for(self.site, "t", bad_records=10, inexact_records=1)
        notices = self.site.notices()
        self.assertEqual([each["kind"] for each in notices], ["table-incomplete-rows"])
        processes.wait_until(lambda: integration.metric(self.port, 'moldau_table_inexact_records{topic="t"}'), "metric")

    def test_late_schema_is_waited_for_and_a_missing_one_only_for_the_set_time(self):
        next_id = self.registry.register("other-value", avro_record("r", "x")) + 1
        tables.create(self.site, "t", "schema", "moldau.table.schema.wait.ms=3600000")
        self.produce("t", framed(next_id, b"\2"))
        self.assertIn("waits for its schema", tables.wait_for(self.site, "t", state="failing")["reason"])
        self.assertEqual(self.registry.register("t-value", avro_record("r", "a")), next_id)
        self.assertEqual(tables.catch_up(self.site, "t")["bad_records"], 0)
        self.site.run("topic", "alter", "t", "--add", "moldau.table.schema.wait.ms=500")
        self.produce("t", *(framed(9000 + number) for number in range(200)))
        self.assertEqual(tables.catch_up(self.site, "t")["bad_records"], 200)

    def test_flush_and_deletion_do_not_wait_for_the_interval(self):
        declared = self.lake.with_name("topics.yaml")
        declared.write_text("topics: []")
        commands = {
            "flushed": ("table", "flush", "flushed"),
            "deleted": ("topic", "delete", "deleted"),
            "pruned": ("apply", "-f", declared, "--prune", "--execute"),
        }
        for topic, command in commands.items():
            settings = ("-c", "moldau.table.mode=text", "-c", "moldau.table.interval.ms=3600000")
            self.site.run("topic", "create", topic, "--partitions", 2, *settings)
            tables.catch_up(self.site, topic)
            self.site.write(topic, range(7))
            self.site.run(*command)
            self.assertEqual(tables.row_count(self.lake, topic), 7)
            self.assertNotIn("moldau.table.flush", self.site.run("export"))
        self.assertEqual(self.site.json("table", "list"), [])

    def test_schema_beyond_a_limit_pauses_the_table_at_its_record(self):
        self.registry.call("PUT", "/config", {"compatibility": "NONE"})
        number = self.registry.register("t-value", avro_record("r", "a"))
        # Each of its columns has a path of 22 kB.
        deep = json.loads(avro_record("leaves", *(f"f{each}" for each in range(950))))
        for level in range(22):
            deep = {"type": "record", "name": f"r{level}", "fields": [{"name": "n" * 1000, "type": deep}]}
        too_deep = self.registry.register("t-value", json.dumps(deep))
        tables.create(self.site, "t", "schema")
        self.produce("t", framed(number, b"\2"), framed(too_deep, bytes(950)))
        status = tables.wait_for(self.site, "t", state="paused", lag=1)
        self.assertEqual(tables.row_count(self.lake, "t"), 1)
        health = self.site.attempt("cluster", "health", "-o", "json")
        (problem,) = json.loads(health.stdout)["problems"]
        self.assertEqual((health.returncode, problem["kind"]), (1, "table-paused"))
        self.assertIn(status["reason"], problem["message"])
        shown = console_api.Console(console_api.url_of(self.node.server)).get("topic", name="t", with_bytes="true")
        self.assertEqual((shown["table"]["state"], shown["problems"][0]["kind"]), ("paused", "table-paused"))
        self.assertEqual(integration.metric(self.port, 'moldau_table_state{topic="t",state="paused"}'), 1)

    def test_recreated_topic_and_shared_name_pause_and_leave_the_table(self):
        tables.create(self.site, "t", "text")
        self.site.write("t", range(5))
        tables.catch_up(self.site, "t")
        tables.create(self.site, "u", "text", "moldau.table.name=t")
        tables.wait_for(self.site, "u", state="paused")
        self.site.run("topic", "delete", "t")
        tables.create(self.site, "t", "text")
        self.site.write("t", range(9))
        self.assertIn("moldau.table.name", tables.wait_for(self.site, "t", state="paused", lag=9)["reason"])
        self.site.run("topic", "alter", "t", "--add", "moldau.table.name=t2")
        tables.catch_up(self.site, "t")
        self.assertEqual([tables.row_count(self.lake, name) for name in ("t", "t2")], [5, 9])

    def test_resume_continues_a_table_only_if_its_topic_is_gone_and_the_new_one_has_its_records(self):
        def create(topic, batches):
            tables.create(self.site, topic, "text", "moldau.table.name=t", "retention.ms=-1")
            for number in range(batches):
                self.produce(topic, b"%d" % number)

        create("t", 3)
        tables.catch_up(self.site, "t")
        create("restored", 2)
        self.assertIn("table resume", tables.wait_for(self.site, "restored", state="paused")["reason"])
        self.assertIn("still exists", self.site.rejects("table", "resume", "restored"))
        self.site.run("topic", "delete", "t")
        self.assertIn("up to offset 3", self.site.rejects("table", "resume", "restored"))
        self.produce("restored", b"2")
        self.produce("restored", b"3")
        self.site.run("table", "resume", "restored")
        tables.catch_up(self.site, "restored")
        self.assertEqual(tables.row_count(self.lake, "t"), 4)
        self.assertNotIn("moldau.table.resume", self.site.run("export"))


class NeighbourTest(NodeTest):
    def test_costly_records_delay_neither_another_table_nor_the_stop(self):
        tables.create(self.site, "good", "text")
        tables.create(self.site, "costly", "text")
        day_ms, count = 86_400_000, 2000
        with wire.Connection(self.node.port) as connection:
            for batch in range(100):  # each of 20,000 days needs a file, which is more than one round writes
                first_ms = batch % 10 * count * day_ms
                connection.produce("costly", wire.record_batch([b""] * count, first_ms, timestamp_step=day_ms))
        processes.wait_until((self.lake / "moldau/costly/data").exists, "the costly round")
        self.site.write("good", range(3))
        tables.catch_up(self.site, "good")
        self.assertGreater(tables.wait_for(self.site, "costly", skipped_offsets=0)["lag"], 0)

    def test_record_with_too_many_headers_is_a_bad_row(self):
        tables.create(self.site, "t", "bytes")
        integration.kcat(self.node, "-P", "-t", "t", *["-Ha"] * 10_001, stdin=b"value\n")
        self.assertIn("10000 headers", tables.wait_for(self.site, "t", bad_records=1)["last_bad_record"])

    def test_record_with_megabytes_of_header_names_is_a_bad_row(self):
        tables.create(self.site, "t", "bytes")
        names = ["-H" + "a" * 100_000] * 11
        large = ("-z", "zstd", "-Xmessage.max.bytes=2000000")
        integration.kcat(self.node, "-P", "-t", "t", *large, *names, stdin=b"value\n")
        self.assertIn("names of the record's", tables.wait_for(self.site, "t", bad_records=1)["last_bad_record"])


class HangingNeighbourTest(NodeTest):
    def test_table_whose_storage_hangs_does_not_block_another(self):
        for topic in ("hangs", "good"):
            tables.create(self.site, topic, "text")
            tables.catch_up(self.site, topic)
        with hung_share.hang(self.lake / "moldau/hangs"):
            processes.wait_until(lambda: hung_share.waiting_threads(self.node.server.process.pid), "a call that hangs")
            self.site.write("good", range(3))
            tables.catch_up(self.site, "good")


class HoldTest(NodeTest):
    def write_segments(self, topic, count=10):
        for number in range(count):
            self.produce(topic, b"%100d" % number)

    def wait_for_retention_pass(self):
        """Returns once retention has deleted records of a topic without a table that were written after this call."""
        self.site.run("topic", "create", "plain", "-c", "retention.ms=1", "-c", SMALL_SEGMENTS)
        self.write_segments("plain")
        processes.wait_until(lambda: not self.site.read("plain"), "the retention of the other topic")

    def lose_the_directory(self, topic):
        tables.catch_up(self.site, topic)
        self.lake.rename(self.lake.with_name("away"))
        self.lake.mkdir()  # as the mount point of a share
        self.assertIn("mount it again", tables.wait_for(self.site, topic, state="paused")["reason"])

    def test_retention_waits_for_the_table_also_after_a_reset_of_its_group(self):
        tables.create(self.site, "t", "text", "retention.ms=1", SMALL_SEGMENTS)
        self.lose_the_directory("t")
        self.write_segments("t")
        self.site.run("group", "reset-offsets", "moldau-table-t", "--topic", "t", "--to-latest", "--execute")
        self.wait_for_retention_pass()
        self.assertEqual(len(self.site.read("t")), 10)
        self.lake.with_name("away").rename(self.lake)
        self.assertEqual(tables.catch_up(self.site, "t")["skipped_offsets"], 0)
        self.assertEqual(tables.row_count(self.lake, "t"), 10)
        processes.wait_until(lambda: not self.site.read("t"), "the retention after the commit")

    def test_deletion_needs_a_flag_while_the_table_cannot_take_its_records(self):
        tables.create(self.site, "t", "text")
        self.lose_the_directory("t")
        self.site.write("t", range(10))
        self.assertRegex(self.site.rejects("topic", "delete", "t"), "lacks up to 10 records.*mount it.*--accept-loss")
        console = console_api.Console(console_api.url_of(self.node.server))
        with self.assertRaisesRegex(console_api.RejectedError, "lacks up to 10 records"):
            console.post("topic/delete", name="t")
        self.assertRegex(self.site.rejects("topic", "delete", "t", "--dry-run"), "lacks up to 10 .*--accept-loss")
        self.assertIn("Would delete", self.site.run("topic", "delete", "t", "--dry-run", "--accept-loss"))
        self.assertEqual(len(self.site.read("t")), 10)
        self.site.run("topic", "delete", "t", "--accept-loss")

    def test_trim_needs_a_flag_and_is_reported_as_a_gap(self):
        tables.create(self.site, "t", "text")
        self.lose_the_directory("t")
        self.site.write("t", range(10))
        trim = ("topic", "trim", "t", "--before", 4, "--execute")
        self.assertIn("--accept-loss", self.site.rejects(*trim))
        self.site.run(*trim, "--accept-loss")
        self.lake.with_name("away").rename(self.lake)
        self.assertEqual(tables.catch_up(self.site, "t")["last_gap"], "offsets 0 to 3 of partition 0")
        self.assertEqual(tables.row_count(self.lake, "t"), 6)
        self.assertEqual([each["kind"] for each in self.site.notices()], ["table-gap"])
        self.site.run("topic", "trim", "t", "--before", 10, "--execute")

    def test_lost_table_is_not_replaced_until_its_group_is_deleted(self):
        tables.create(self.site, "t", "text")
        self.site.write("t", range(3))
        tables.catch_up(self.site, "t")
        self.node.stop()
        shutil.rmtree(self.lake / "moldau")
        self.node.start()
        self.assertIn("group delete moldau-table-t", tables.wait_for(self.site, "t", state="paused")["reason"])
        self.assertFalse((self.lake / "moldau/t").exists())

        def has_begun_again():
            self.site.attempt("group", "delete", "moldau-table-t")  # a round in progress may store it again
            return (self.lake / "moldau/t").exists()

        processes.wait_until(has_begun_again, "a new table")
        tables.catch_up(self.site, "t")
        self.assertEqual(tables.row_count(self.lake, "t"), 3)

    def test_node_restored_from_a_copy_pauses_the_table_although_the_log_has_grown_again(self):
        def write_and_stop(time_ms):
            with wire.Connection(self.node.port) as connection:
                connection.produce("t", wire.record_batch([b"v"] * 5, time_ms))
            tables.catch_up(self.site, "t")
            self.node.stop()

        tables.create(self.site, "t", "text", "retention.ms=-1")
        write_and_stop(1000)
        copy = shutil.copytree(self.node.data, self.node.directory / "copy")
        self.node.start()
        write_and_stop(2000)
        shutil.rmtree(self.node.data)
        copy.rename(self.node.data)
        self.node.start()
        with wire.Connection(self.node.port) as connection:
            connection.produce("t", wire.record_batch([b"v"] * 20, 3000))
        self.assertIn("before offset 10", tables.wait_for(self.site, "t", state="paused", lag=25)["reason"])
        self.site.run("topic", "trim", "t", "--before", 15, "--execute", "--accept-loss")
        paused_at = tables.wait_for(self.site, "t")["reported_at"]
        processes.wait_until(lambda: tables.wait_for(self.site, "t")["reported_at"] > paused_at, "another round")
        self.assertEqual(tables.wait_for(self.site, "t")["state"], "paused")
        self.assertEqual(tables.row_count(self.lake, "t"), 10)

    def test_table_whose_uploads_fail_never_reads_running(self):
        tables.create(self.site, "t", "text")
        tables.catch_up(self.site, "t")
        obstacle = self.lake / "moldau/t/data"
        obstacle.touch()
        self.site.write("t", range(3))
        reports = {}

        def has_failed_thrice():
            status = tables.wait_for(self.site, "t")
            if reports or status["state"] != "running":
                reports[status["reported_at"]] = status["state"]
            return len(reports) >= 3

        processes.wait_until(has_failed_thrice, "three rounds")
        self.assertNotIn("running", reports.values())
        obstacle.unlink()
        tables.catch_up(self.site, "t")
        self.assertEqual(tables.row_count(self.lake, "t"), 3)

    def test_turning_it_off_needs_a_flag_while_it_holds_records_and_leaves_the_table(self):
        tables.create(self.site, "t", "text", "retention.ms=1", SMALL_SEGMENTS)
        self.lose_the_directory("t")
        self.write_segments("t")
        declared = self.lake.with_name("topics.yaml")
        declared.write_text("topics: [{name: t, config: {retention.ms: 1}}]")
        off = ("--add", "moldau.table.mode=off")
        for command in (
            ("topic", "alter", "t", *off),
            ("topic", "alter", "t", "--add", "moldau.table.mode= off,retention.ms=-1,cleanup.policy=compact"),
            ("config", "alter", "--topic", "t", "--delete", "moldau.table.mode"),
            ("apply", "-f", declared, "--prune", "--execute"),
        ):
            self.assertRegex(self.site.rejects(*command), "lacks up to 10 records.*--accept-loss")
        console = console_api.Console(console_api.url_of(self.node.server))
        with self.assertRaisesRegex(console_api.RejectedError, "lacks up to 10 records"):
            console.post("configs/change", kind="topic", name="t", key="moldau.table.mode")
        self.site.run("topic", "alter", "t", "--add", "moldau.table.mode=off,retention.ms=-1", "--dry-run")
        self.wait_for_retention_pass()
        self.assertEqual(len(self.site.read("t")), 10)
        self.site.run("topic", "alter", "t", *off, "--accept-loss")
        processes.wait_until(lambda: not self.site.read("t"), "the retention")
        self.assertEqual(self.site.json("table", "list"), [])
        self.assertEqual(tables.row_count(self.lake.with_name("away"), "t"), 0)

    def test_table_that_lacks_only_records_within_the_retention_is_turned_off_without_a_flag(self):
        tables.create(self.site, "t", "text")
        self.lose_the_directory("t")
        self.site.write("t", range(10))
        self.site.run("topic", "alter", "t", "--delete", "moldau.table.mode")
        self.assertEqual(self.site.json("table", "list"), [])

    def test_records_from_the_future_count_as_due_for_compaction(self):
        tables.create(self.site, "t", "text")
        self.lose_the_directory("t")
        soon_ms = int(time.time() + 1800) * 1000
        with wire.Connection(self.node.port) as connection:
            connection.produce("t", wire.record_batch([b"v"] * 3, first_timestamp=soon_ms, keys=[b"k"] * 3))
        rejection = self.site.rejects("topic", "alter", "t", "--add", "moldau.table.mode=off,cleanup.policy=compact")
        self.assertIn("lacks up to 3 records", rejection)


class RightsTest(NodeTest):
    def settings(self):
        self.provider = secured.Provider(self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(self.provider.close)
        return secured.RIGHTS_BY_GROUP | self.provider.broker_settings()

    def log_in(self):
        return (
            Site(self.node.address, "--command-config", self.provider.client_file(user, groups=groups))
            for user, groups in (("root", ["admins"]), ("alice", []))
        )

    def test_mode_needs_read_on_the_topic(self):
        admin, alice = self.log_in()
        rights = ("--operation", "Create", "--operation", "AlterConfigs", "--operation", "Describe")
        admin.run("acl", "grant", "User:alice", *rights, "--topic", "t")
        self.assertIn("need Read", alice.rejects("topic", "create", "t", "-c", "moldau.table.mode=text"))
        alice.run("topic", "create", "t")
        admin.write("t", range(3))
        change = ("config", "alter", "--topic", "t", "--add")
        self.assertIn("need Read", alice.rejects(*change, "moldau.table.mode=text"))
        alice.run(*change, "moldau.table.mode=off")
        admin.run("acl", "grant", "User:alice", "--operation", "Read", "--topic", "t")
        alice.run(*change, f"moldau.table.mode=text,{tables.OFTEN}")
        tables.catch_up(admin, "t")
        self.assertEqual(tables.row_count(self.lake, "t"), 3)
        self.assertEqual(tables.wait_for(alice, "t")["state"], "running")

    def test_user_who_may_not_see_the_settings_deletes_no_records_that_the_table_lacks(self):
        admin, alice = self.log_in()
        admin.run("topic", "create", "t", "-c", "moldau.table.mode=text", "-c", "moldau.table.interval.ms=3600000")
        admin.run("topic", "create", "plain")
        tables.catch_up(admin, "t")
        admin.write("t", range(3))
        admin.run("acl", "grant", "User:alice", "--operation", "Delete", "--topic", "*")
        tables.wait_for(alice, "t", state="running", mode="text", lag=3)
        alice.run("topic", "delete", "t", "plain")
        self.assertEqual(tables.row_count(self.lake, "t"), 3)

    def test_reader_of_all_groups_cannot_steer_a_table(self):
        admin, alice = self.log_in()
        tables.create(admin, "t", "text")
        admin.write("t", range(3))
        tables.catch_up(admin, "t")
        admin.run("acl", "grant", "User:alice", "--operation", "All", "--topic", "t")
        admin.run("acl", "grant", "User:alice", "--operation", "All", "--group", "*")
        reset = ("group", "reset-offsets", "moldau-table-t", "--topic", "t", "--to-latest", "--execute")
        join = ("consume", "t", "--group", "moldau-table-t", "-e")
        for command in (reset, join, ("group", "delete", "moldau-table-t")):
            self.assertRegex(alice.rejects(*command), "(?i)authoriz|not allowed|denied|may not")
        self.assertIn("Alter on the cluster", alice.rejects("topic", "alter", "t", "--add", "moldau.table.resume=t"))
        alice.run("consume", "t", "--group", "own", "-e")
        admin.run(*reset)


class SetupTest(unittest.TestCase):
    def test_node_without_a_catalog_rejects_the_mode(self):
        with integration.broker() as node:
            message = Site(node.address).rejects("topic", "create", "t", "-c", "moldau.table.mode=schema")
        self.assertIn("no broker has a catalog", message)

    def test_catalog_that_is_down_is_reported_and_delays_no_stop(self):
        uri = f"http://127.0.0.1:{processes.free_ports(1)[0]}"
        settings = {"moldau.tables.catalog.uri": uri, "moldau.tables.catalog.token": "hush"}
        with integration.broker(**settings, **{"offsets.topic.num.partitions": 1}) as node:
            site = Site(node.address)
            tables.create(site, "t", "text")
            site.write("t", range(3))
            self.assertIn(uri, tables.wait_for(site, "t", state="failing", lag=3)["reason"])
            node.stop()
            self.assertNotIn("hush", node.log_path.read_text())


if __name__ == "__main__":
    unittest.main()
