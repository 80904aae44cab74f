"""Usage: WRITER SEED. Writes tables into a directory by WRITER, and compares what pyiceberg and DuckDB return."""

import importlib.resources
import itertools
import math
import pathlib
import random
import subprocess
import sys
import tempfile
import unittest
import warnings

import duckdb
import pyarrow as pa
from iceberg_engines import connect
from pyiceberg.catalog.noop import NoopCatalog
from pyiceberg.expressions import EqualTo, IsNull
from pyiceberg.table import CommitTableResponse, StaticTable, Table
from pyiceberg.table.update import update_table_metadata
from pyiceberg.transforms import HourTransform, MonthTransform
from pyiceberg.types import NestedField, StringType, StructType, UUIDType
from random_rows import comparable, draw_structure, draw_value, encode, encode_field

WRITER, SEED = sys.argv[1], int(sys.argv[2])
DAY_MS = 86_400_000
SIMPLE = pa.struct([("n", pa.int32()), ("text", pa.string())])


class Directory(NoopCatalog):
    """Lets pyiceberg commit the next version, which it cannot do by itself."""

    def commit_table(self, table, requirements, updates):
        metadata = update_table_metadata(table.metadata, updates)
        hint = pathlib.Path(metadata.location, "metadata/version-hint.text")
        version = int(hint.read_text()) + 1
        path = hint.with_name(f"v{version}.metadata.json")
        path.write_text(metadata.model_dump_json())
        hint.write_text(str(version))
        return CommitTableResponse(metadata=metadata, metadata_location=str(path))


class Subject:
    """A table, and the rows that it should have."""

    def __init__(self, root, name):
        self.folder = root / "moldau" / name
        self.command = [WRITER, root, name]
        self.rows, self.words, self.kinds = [], [], []
        self.offsets = itertools.count()

    def add(self, kind, content, time=0, key=None, headers=(), raw=None):
        """`content` is a row, the reason for a bad row, or None. `raw` is what _kafka_raw should have."""
        if kind not in self.kinds:
            self.kinds.append(kind)
            self.words.append(b"schema " + encode_field(pa.field("table", kind), itertools.repeat(0)))
        parts = [key, raw or b"value", [part for header in headers for part in header], content]
        self.words.append(b"record %d %d " % (self.kinds.index(kind), time) + b"".join(map(encode, parts)))
        self.rows.append(
            (content if isinstance(content, dict) else {"_kafka_error": content})
            | {"_kafka_partition": 0, "_kafka_offset": next(self.offsets), "_kafka_key": key, "_kafka_raw": raw}
            | {"_kafka_timestamp": None if time == -1 else time * 1000}
            | {"_kafka_headers": [{"key": name.decode(errors="replace"), "value": value} for name, value in headers]}
        )

    def end_round(self):
        self.words.append(b"commit ")
        self.kinds = []

    def write(self):
        self.end_round()
        subprocess.run(self.command, input=b"".join(self.words), check=True, timeout=300)
        self.words = []

    def write_simple(self, rounds=1, time=0):
        for _ in range(rounds):
            for _ in range(2):
                self.add(SIMPLE, {"n": len(self.rows), "text": "same"}, time)
            self.end_round()
        self.write()

    def load(self):
        static = StaticTable.from_metadata(str(self.folder))
        return Table(("moldau", "t"), static.metadata, static.metadata_location, static.io, Directory("directory"))


def draw_version(dice, kind):
    """Returns an earlier or later form of a type: with fewer, reordered or narrower fields."""
    if pa.types.is_struct(kind):
        fields = dice.sample(list(kind), dice.randint(1, kind.num_fields))
        return pa.struct([(field.name, draw_version(dice, field.type)) for field in fields])
    if pa.types.is_map(kind):
        return pa.map_(kind.key_type, draw_version(dice, kind.item_type))
    if pa.types.is_list(kind):
        return pa.list_(pa.field("element", draw_version(dice, kind.value_type)))
    if pa.types.is_decimal(kind):
        return pa.decimal128(dice.randint(max(kind.scale, 1), kind.precision), kind.scale)
    return dice.choice([kind, {pa.int64(): pa.int32(), pa.float64(): pa.float32()}.get(kind, kind)])


class Tables(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.table = Subject(self.root, "t")
        self.duck = self.enterContext(connect())
        for name in ("avro", "iceberg"):
            folder = importlib.resources.files(f"duckdb_extension_{name}") / f"extensions/v{duckdb.__version__}"
            self.duck.execute(f"LOAD '{folder}/{name}.duckdb_extension'")
        warnings.simplefilter("ignore")

    def query(self, subject, columns="*", where="true", values=()):
        sql = f"select {columns} from iceberg_scan('{subject.folder}') where {where} order by _kafka_offset"
        return self.duck.execute(sql, values).to_arrow_table()

    def check_rows(self, subject):
        """Returns the expected table."""
        table = subject.load()
        expected = pa.Table.from_pylist(subject.rows, table.schema().as_arrow())
        read = {"pyiceberg": table.scan().to_arrow().sort_by("_kafka_offset"), "DuckDB": self.query(subject)}
        for reader, rows in read.items():
            self.assertEqual(len(rows), len(expected), reader)
            for row, wanted in zip(rows.to_pylist(), expected.to_pylist(), strict=True):
                texts = [repr(comparable(each)) for each in (row, wanted)]
                if reader == "pyiceberg":  # it returns a null list of structs as empty, from any writer
                    texts = [text.replace("[]", "None") for text in texts]
                self.assertEqual(*texts, reader)
        return expected

    def check_filters(self, subject, expected, name):
        """A reader that trusts partitions and statistics must find the nulls, and the least and the greatest value."""
        column = expected[name].to_pylist()
        values = [
            value for value in column if value is not None and not (isinstance(value, float) and math.isnan(value))
        ]
        for value in [None, min(values), max(values)] if values else [None]:
            wanted = [offset for offset, each in zip(expected["_kafka_offset"], column, strict=True) if each == value]
            where = (f'"{name}" is null', []) if value is None else (f'"{name}" = ?', [value])
            # DuckDB looks for times before 1970 in the wrong partition, also in pyiceberg's tables.
            if not (name in ("_kafka_timestamp", "at") and value and value.year < 1970):
                self.assertEqual(list(self.query(subject, "_kafka_offset", *where)[0]), wanted, (name, value))
            if isinstance(value, float) and math.isinf(value):
                continue  # pyiceberg has no such literal
            scan = subject.load().scan(IsNull(name) if value is None else EqualTo(name, value), ("_kafka_offset",))
            self.assertEqual(list(scan.to_arrow().sort_by("_kafka_offset")[0]), wanted, (name, value))

    def test_rows_of_changing_schemas_come_back_equal(self):
        for seed in range(SEED, SEED + 20):
            with self.subTest(seed=seed):
                dice, subject = random.Random(seed), Subject(self.root, f"random{seed}")
                whole, nulls = draw_structure(dice, 3, 8), dice.choice([0, 0.2, 0.6])
                for _ in range(3):
                    kinds = [draw_version(dice, whole) for _ in range(2)]
                    for _ in range(dice.choice([1, 12])):
                        kind = dice.choice(kinds)
                        row = {field.name: draw_value(dice, field.type, nulls) for field in kind}
                        content = dice.choice([row, row, row, row, None, "no schema"])
                        subject.add(
                            kind,
                            content,
                            time=dice.choice([-1, -2, 20_000 * DAY_MS + dice.randrange(DAY_MS)]),
                            key=dice.choice([None, b"", dice.randbytes(70)]),
                            headers=dice.choice([[], [(b"a\xff\xc3\xa9", None), (b"", b"\0")]]),
                            raw=b"\xfe" if isinstance(content, str) else None,
                        )
                    subject.write()
                expected = self.check_rows(subject)
                for field in expected.schema:
                    if field.name in ("_kafka_timestamp", "_kafka_key") or (
                        field.name.startswith("f") and not pa.types.is_nested(field.type)
                    ):
                        self.check_filters(subject, expected, field.name)

    def test_odd_names_get_columns_or_stay_in_raw(self):
        names = ["with-dash", "a.b", "größe", "1st", 'quo"te', "ID"]
        lost = ["_kafka_offset"]
        kind = pa.struct([(name, pa.int32()) for name in names + lost])
        self.table.add(kind, dict.fromkeys(names, 7))
        self.table.add(kind, dict.fromkeys(names + lost, 8), raw=b"all of it")
        self.table.write()
        self.assertEqual(self.check_rows(self.table).num_columns, 7 + len(names))

    def test_merges_and_expiry_keep_rows_tags_and_statistics(self):
        self.table.write_simple()
        table = self.table.load()
        table.manage_snapshots().create_tag(table.current_snapshot().snapshot_id, "first").commit()
        limits = {"history.expire.max-snapshot-age-ms": 1, "write.metadata.previous-versions-max": 2}
        table.transaction().set_properties(limits).commit_transaction()
        for day in range(3):
            self.table.write_simple(70, day * DAY_MS)
        self.check_filters(self.table, self.check_rows(self.table), "_kafka_timestamp")

        table = self.table.load()
        self.assertEqual(len(table.current_snapshot().manifests(table.io)), 211 - 2 * 99)
        self.assertEqual(table.current_snapshot().summary["total-records"], "422")
        self.assertEqual(len(list(table.scan("n == 301").plan_files())), 1)
        self.assertEqual(len(table.scan(snapshot_id=table.refs()["first"].snapshot_id).to_arrow()), 2)
        lists = {str(path) for path in self.table.folder.glob("metadata/moldau/*-list.avro")}
        self.assertEqual(lists, {snapshot.manifest_list for snapshot in table.snapshots()})
        self.assertLess(len(lists), 10)
        self.assertEqual(len(list(self.table.folder.glob("metadata/*.json"))), 3)
        entries = table.inspect.entries().sort_by("sequence_number")["sequence_number"].to_pylist()
        self.assertEqual(entries, [number for number in range(1, 214) if number not in (101, 201)])

    def test_rounds_follow_rewrites_with_each_codec(self):
        self.table.write_simple(2)
        for offset, codec in enumerate(["gzip", "snappy", "zstd", "null"]):
            table = self.table.load()
            table.transaction().set_properties({"write.avro.compression-codec": codec}).commit_transaction()
            table.delete(f"_kafka_offset == {offset}")
            del self.table.rows[0]
            self.table.write_simple()
            if codec != "zstd":  # DuckDB aborts at such a manifest; the next deletion replaces it
                self.check_rows(self.table)

    def test_rounds_follow_changed_columns(self):
        self.table.write_simple()
        with self.table.load().update_schema() as change:
            change.rename_column("text", "old_text").delete_column("_kafka_key")
            change.add_column("id", UUIDType(), doc="from elsewhere").move_first("n")
            change.add_column("note", StructType(NestedField(1, "must", StringType(), required=True)))
        for row in self.table.rows:
            row["old_text"] = row.pop("text")
        self.table.write_simple()
        self.check_rows(self.table)
        self.assertEqual(self.table.load().schema().find_field("id").doc, "from elsewhere")

    def test_rounds_follow_changed_partitions(self):
        kind = pa.struct([("at", pa.timestamp("us"))])
        for name, source, transform in [
            (None, None, None),
            ("by hour", "_kafka_timestamp", HourTransform()),
            ("months", "at", MonthTransform()),
            (None, None, None),
        ]:
            if self.table.rows:
                table = self.table.load()
                with table.update_spec() as change:
                    change.remove_field(table.spec().fields[0].name)
                    if name:
                        change.add_field(source, transform, name)
            for time in (-1, -3_600_001, 0, 59 * DAY_MS - 1, 59 * DAY_MS):
                self.table.add(kind, {"at": None if time == -1 else time * 1000}, time)
            self.table.write()
            expected = self.check_rows(self.table)
            for column in ("_kafka_timestamp", "at"):
                self.check_filters(self.table, expected, column)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)
