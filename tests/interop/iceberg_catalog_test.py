#!/usr/bin/env python3
"""Moldau's table writer works with Iceberg's reference catalog, SeaweedFS and three engines. No broker takes part."""

import collections
import datetime
import decimal
import itertools
import pathlib
import tempfile
import unittest

import interop

# isort: split
import processes
from apache_kafka import INTEROP, Unavailable
from iceberg_catalog import CatalogProxy, ReferenceCatalog, catalog_with_seaweedfs
from iceberg_readers import ENGINES, Engines, Table
from object_stores import SECRET

WRITER = INTEROP.parents[1] / "build/release/tests/unit/lake/append_rows"
FIRST_TIME = datetime.datetime(2024, 1, 1, tzinfo=datetime.UTC)
MERGED_MANIFESTS = 100
SHORT_HISTORY = {"history.expire.max-snapshot-age-ms": "1"}
NO_KEY = {"catalog.s3.access-key-id": "", "catalog.s3.secret-access-key": ""}
# For pyiceberg: the codecs of the manifest list and of its first manifest.
READ_CODECS = """
import fastavro, io
snapshot = table.current_snapshot()
paths = snapshot.manifest_list, snapshot.manifests(table.io)[0].manifest_path
result = [fastavro.reader(io.BytesIO(table.io.new_input(path).open().read())).codec for path in paths]
"""
numbers = itertools.count()
directory = catalog = engines = skip_reason = None


def setUpModule():
    global directory, catalog, engines, skip_reason
    directory = pathlib.Path(unittest.enterModuleContext(tempfile.TemporaryDirectory(prefix="moldau-iceberg-")))
    try:
        catalog = unittest.enterModuleContext(catalog_with_seaweedfs(directory))
    except Unavailable as missing:
        skip_reason = str(missing)  # A skipped module would count as passed.
    engines = unittest.enterModuleContext(Engines(directory))


def expected_row(offset, version):
    """Returns the row that append_rows.cpp writes, with the columns of the second version."""
    name, is_bad = f"näme-{offset}", offset % 10 == 7
    row = dict.fromkeys(("id", "name", "price", "tags", "sizes"))
    if offset % 10 not in (7, 8):
        row |= {"id": offset, "name": name, "price": decimal.Decimal(-offset) / 100}
        if version == 2:
            row |= {"tags": [name] * (offset % 3), "sizes": {"half": offset / 2}}
    return row | {
        "_kafka_partition": 0,
        "_kafka_offset": offset,
        "_kafka_timestamp": FIRST_TIME + datetime.timedelta(hours=offset),
        "_kafka_key": name.encode(),
        "_kafka_headers": [{"key": "origin", "value": name.encode()}],
        "_kafka_raw": name.encode() if is_bad else None,
        "_kafka_error": "bad" if is_bad else None,
    }


class TableTest(unittest.TestCase):
    """Each test has a table of its own."""

    maxDiff = None

    def setUp(self):
        if skip_reason:
            self.skipTest(skip_reason)
        self.name = f"table_{next(numbers)}"
        self.table = catalog.table(self.name)

    def start_writer(self, settings=None, changes=None):
        """The names of `changes` lack moldau.tables."""
        settings = settings or catalog.node_settings()
        settings = settings | {f"moldau.tables.{name}": value for name, value in (changes or {}).items()}
        file = directory / f"writer-{next(numbers)}.properties"
        file.write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
        writer = processes.Server("writer", [WRITER, file], file.with_suffix(".log"), has_input=True)
        self.addCleanup(writer.kill)
        return writer

    def try_append(self, writer, rows=1, rounds=1, version=1):
        return writer.ask(f"append {self.name} {rounds} {rows} {version}", ("done", "failed"), timeout_s=300)

    def append(self, writer, rows=1, rounds=1, version=1):
        self.assertRegex(self.try_append(writer, rows, rounds, version), "^done committed")

    def engine(self, function, *arguments, **options):
        try:
            return function(*arguments, **options)
        except Unavailable as missing:
            self.skipTest(str(missing))

    def rows(self, engine, **options):
        rows = self.engine(engines.rows, engine, self.table, **options)
        return sorted(rows, key=lambda row: row["_kafka_offset"])

    def spark(self, sql):
        return self.engine(engines.query, "spark", self.table, sql)

    def relative(self, location):
        return location.split(f"/{self.name}/")[1]

    def set_properties(self, properties):
        catalog.update(self.name, {"action": "set-properties", "updates": properties})

    def assert_offsets(self, offsets, readers=ENGINES):
        expected = list(offsets)
        for engine in readers:
            found = [row["_kafka_offset"] for row in self.rows(engine, columns=["_kafka_offset"])]
            self.assertEqual(found, expected, engine)


class Readers(TableTest):
    def assert_evolved_table_is_read(self, writer):
        self.append(writer, rows=30, rounds=2)
        self.append(writer, rows=30, version=2)
        expected = [expected_row(offset, 1 if offset < 60 else 2) for offset in range(90)]
        for engine in ENGINES:
            with self.subTest(engine):
                self.assertEqual(self.rows(engine), expected)
                self.assertEqual(self.rows(engine, where="id >= 59 AND id < 62"), expected[59:62])
                self.assertEqual(self.rows(engine, where="price < -0.85"), [expected[86], expected[89]])
                day = "_kafka_timestamp >= '2024-01-04T00:00:00+00:00'"
                self.assertEqual(self.rows(engine, where=day), expected[72:])

    def test_table_in_s3_is_read(self):
        self.assert_evolved_table_is_read(self.start_writer())

    def test_local_table_in_nested_namespace_is_read(self):
        local = self.enterContext(ReferenceCatalog(directory / "local"))
        self.table = local.table(self.name, "lake.kafka")
        self.assert_evolved_table_is_read(self.start_writer(local.node_settings(), {"namespace": "lake.kafka"}))
        (local.directory / "warehouse/other").mkdir()
        for location in ("", f"{local.location}/other"):
            writer = self.start_writer(local.node_settings(), {"namespace": "lake.kafka", "location": location})
            self.assertRegex(self.try_append(writer), "^failed .*moldau.tables.location")

    def test_table_in_directory_is_read(self):
        self.table = Table(self.name, directory=directory / "tables")
        self.table.directory.mkdir()
        self.assert_evolved_table_is_read(self.start_writer({"moldau.tables.directory": self.table.directory}))


class OtherWriters(TableTest):
    def test_merge_keeps_deleted_rows_away(self):
        writer = self.start_writer()
        self.append(writer, rows=2, rounds=45)
        self.set_properties({"write.delete.mode": "merge-on-read"})
        self.spark("DELETE FROM {table} WHERE _kafka_offset % 2 = 0")
        self.assertTrue(self.spark("SELECT file_path FROM {table}.delete_files"))
        self.append(writer, rows=2, rounds=MERGED_MANIFESTS - 40)
        self.assertLess(len(self.spark("SELECT path FROM {table}.manifests")), 20)
        self.assert_offsets(offset for offset in range(210) if offset >= 90 or offset % 2)

    def test_expiry_after_compaction_leaves_only_live_data_files(self):
        writer = self.start_writer()
        self.append(writer, rows=2, rounds=6)
        self.spark("CALL {catalog}.system.rewrite_data_files(table => '{name}', options => map('rewrite-all', 'true'))")
        self.set_properties(SHORT_HISTORY)
        self.append(writer, rows=2, rounds=3)
        snapshots = catalog.metadata(self.name)["snapshots"]
        self.assertLess(len(snapshots), 6)
        lists = [file for file in catalog.files(self.name) if "/snap-" in file or file.endswith("-list.avro")]
        self.assertEqual(lists, sorted(self.relative(snapshot["manifest-list"]) for snapshot in snapshots))
        self.spark("CALL {catalog}.system.expire_snapshots(table => '{name}', older_than => TIMESTAMP '2999-01-01')")
        live = [self.relative(row["file_path"]) for row in self.spark("SELECT * FROM {table}.data_files")]
        self.assertEqual(len(live), 4)
        self.assertEqual([file for file in catalog.files(self.name) if file.endswith(".parquet")], sorted(live))
        self.assertEqual(self.try_append(writer, rows=2), "done committed 20")
        self.assert_offsets(range(20))

    def test_expiry_keeps_tagged_snapshot(self):
        writer = self.start_writer()
        self.append(writer, rounds=2)
        self.spark("ALTER TABLE {table} CREATE TAG kept")
        self.set_properties(SHORT_HISTORY)
        self.append(writer, rounds=3)
        self.assertLess(len(catalog.metadata(self.name)["snapshots"]), 5)
        self.assertEqual(self.spark("SELECT count(*) AS n FROM {table} VERSION AS OF 'kept'"), [{"n": 2}])

    def test_append_follows_rewrites_with_each_codec(self):
        writer, deleted, end = self.start_writer(), set(), 4
        self.append(writer, rows=2, rounds=2)
        for codec, in_avro in {"gzip": "deflate", "snappy": "snappy", "zstd": "zstandard"}.items():
            self.set_properties({"write.avro.compression-codec": codec, "write.manifest.compression-codec": codec})
            self.spark("CALL {catalog}.system.rewrite_manifests('{name}')")
            self.append(writer, rows=2)
            self.spark(f"DELETE FROM {{table}} WHERE _kafka_offset = {end}")
            self.assertEqual(engines.run_pyiceberg(self.table, READ_CODECS)[1], in_avro)
            self.append(writer, rows=2)
            codecs = engines.run_pyiceberg(self.table, f"table.delete('_kafka_offset = {end + 2}')\n{READ_CODECS}")
            self.assertEqual(codecs, [in_avro, in_avro])
            deleted |= {end, end + 2}
            self.append(writer, rows=2)
            end += 6
            # DuckDB 1.5 aborts at the other engines' manifests with zstd.
            readers = ("pyiceberg", "spark") if codec == "zstd" else ENGINES
            self.assert_offsets(sorted(set(range(end)) - deleted), readers)

    def test_append_follows_changed_partitioning_and_columns(self):
        writer = self.start_writer()
        self.append(writer, rows=5)
        self.spark("ALTER TABLE {table} REPLACE PARTITION FIELD days(_kafka_timestamp) WITH hours(_kafka_timestamp)")
        self.spark("ALTER TABLE {table} ADD COLUMN note string")
        self.append(writer, rows=5, version=2)
        self.spark("ALTER TABLE {table} DROP PARTITION FIELD hours(_kafka_timestamp)")
        self.append(writer, rows=5, version=2)
        files = collections.Counter(row["spec_id"] for row in self.spark("SELECT spec_id FROM {table}.data_files"))
        self.assertEqual(files, {0: 1, 1: 5, 2: 1})
        self.assert_offsets(range(15))
        self.spark("ALTER TABLE {table} ADD PARTITION FIELD bucket(4, id)")
        self.assertRegex(self.try_append(writer), "^failed unsupported: .*partition")


class Faults(TableTest):
    def start_proxy(self, **options):
        self.proxy = self.enterContext(CatalogProxy(catalog.url, **options))
        return catalog.node_settings(self.proxy.url)

    def test_lost_commits_and_responses_repeat_no_row(self):
        writer = self.start_writer(self.start_proxy())
        self.append(writer)
        for end, fault in enumerate(("drop-request", "drop-response", "unknown", "late"), 2):
            self.proxy.faults.append(fault)
            self.assertEqual(self.try_append(writer), f"done committed {end}", fault)
        self.assertEqual(self.proxy.release(), [409])
        self.proxy.is_down = True
        self.assertRegex(self.try_append(writer), "^failed .*status 503")
        self.proxy.is_down = False
        self.append(writer)
        self.assert_offsets(range(6), ["pyiceberg", "duckdb"])

    def hold_commit(self, writer):
        self.append(writer)
        self.proxy.faults.append("hold")
        writer.write_line(f"append {self.name} 1 5 1")
        processes.wait_until(lambda: self.proxy.held, "a commit", server=writer)

    def test_late_writer_is_overtaken(self):
        slow = self.start_writer(self.start_proxy())
        self.hold_commit(slow)
        self.append(self.start_writer(), rows=2)
        self.assertEqual(self.proxy.release(), [409])
        self.assertEqual(slow.wait_for_line(("done", "failed"), skipped=1), "done overtaken 3")
        self.assert_offsets(range(3), ["pyiceberg"])

    def test_cancellation_ends_the_wait_for_a_commit(self):
        writer = self.start_writer(self.start_proxy())
        self.hold_commit(writer)
        self.assertRegex(writer.ask("cancel", ("done", "failed")), "^failed closed")
        self.assertEqual(self.proxy.release(), [200])
        self.assert_offsets(range(6), ["pyiceberg"])

    def test_oauth_client_gets_tokens_and_storage_credentials(self):
        settings = self.start_proxy(credential="moldau:pa55 word", vended=catalog.storage)
        changes = {"catalog.credential": "moldau:pa55 word", "catalog.s3.endpoint": "", **NO_KEY}
        writer = self.start_writer(settings, changes)
        self.append(writer, rounds=2)
        self.proxy.token = "revoked"
        self.append(writer)
        self.assertEqual(self.proxy.issued, 2)
        self.assert_offsets(range(3), ["pyiceberg"])

    def test_wrong_setting_gives_one_line_without_secret(self):
        settings = self.start_proxy(credential="moldau:pa55word")
        self.proxy.token = "right"
        (unused_port,) = processes.free_ports(1)
        self.append(self.start_writer())
        for changes, remedy in (
            ({"catalog.uri": f"http://127.0.0.1:{unused_port}"}, "moldau.tables.catalog.uri"),
            ({"catalog.uri": f"{catalog.url}/v1"}, "moldau.tables.catalog.uri"),
            ({"catalog.uri": catalog.s3_url}, "moldau.tables.catalog.uri"),
            ({"catalog.token": ""}, "set moldau.tables.catalog.token"),
            ({"catalog.token": "wr0ng-t0ken"}, "renew moldau.tables.catalog.token"),
            ({"catalog.token": "", "catalog.credential": "moldau:wr0ng"}, "correct moldau.tables.catalog.credential"),
            ({"catalog.s3.secret-access-key": "wr0ng"}, "moldau.tables.catalog.s3.access-key-id"),
            ({"catalog.s3.endpoint": f"http://127.0.0.1:{unused_port}"}, "moldau.tables.catalog.s3.endpoint"),
            (NO_KEY, "no credentials for S3; set moldau.tables.catalog.s3.access-key-id"),
        ):
            with self.subTest(changes):
                writer = self.start_writer(settings, {"catalog.token": "right", **changes})
                line = self.try_append(writer)
                self.assertRegex(line, f"^failed .*{remedy}")
                self.assertEqual(writer.lines(), [line])
                self.assertNotIn("wr0ng", line)
                self.assertNotIn(SECRET, line)


if __name__ == "__main__":
    interop.main()
