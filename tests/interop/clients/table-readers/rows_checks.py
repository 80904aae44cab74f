"""Usage: WRITER SEED. Turns random records into Parquet files by WRITER, and compares what two readers return."""

import base64
import decimal
import json
import os
import pathlib
import random
import shutil
import subprocess
import sys
import tempfile
import unittest

import duckdb
import pyarrow as pa
import pyarrow.parquet as pq
import rows_avro
import rows_json
import rows_protobuf

WRITER, SEED = sys.argv[1], int(sys.argv[2])
SEEDS = range(SEED, SEED + 100)
PREFIX = b"\0\0\0\0\1"
decimal.getcontext().prec = 80


class Rows(unittest.TestCase):
    maxDiff = 4000

    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        rows_protobuf.write_imports(self.directory)
        self.duck = duckdb.connect(config={"autoinstall_known_extensions": False})
        self.duck.execute("set TimeZone = 'UTC'")

    def check(self, dice, records, count):
        """Returns the number of leaf columns."""
        data, rows = zip(*(records.draw(dice) for _ in range(count)), strict=True)
        request = records.request | {"records": [base64.b64encode(PREFIX + each).decode() for each in data]}
        content = subprocess.check_output([WRITER], input=json.dumps(request).encode())
        with tempfile.NamedTemporaryFile(dir=self.directory, suffix=".parquet") as file:
            file.write(content)
            file.flush()
            for table in pq.read_table(file.name), pa.table(self.duck.read_parquet(file.name)):
                self.assertEqual(table.column_names, list(rows[0]))
                for expected, found in zip(rows, table.to_pylist(), strict=True):
                    for name, cell in expected.items():
                        self.assertEqual(cell, found[name], (name, records.request["schema"]))
            return pq.read_metadata(file.name).num_columns - 1

    def check_random_schemas(self, draw_records):
        for seed in SEEDS:
            with self.subTest(seed=seed):
                dice = random.Random(seed)
                self.check(dice, draw_records(dice), 20)

    def test_random_avro_records_come_back_equal(self):
        self.check_random_schemas(lambda dice: rows_avro.Records(rows_avro.draw_schema(dice)))

    def test_random_json_records_come_back_equal(self):
        self.check_random_schemas(lambda dice: rows_json.Records(rows_json.draw_schema(dice)))

    @unittest.skipUnless(shutil.which("protoc"), "protoc is not installed")
    def test_random_protobuf_records_come_back_equal(self):
        def draw_records(dice):
            path = self.directory / "random.proto"
            path.write_text(rows_protobuf.draw_schema(dice))
            return rows_protobuf.Records(path, [self.directory])

        self.check_random_schemas(draw_records)

    @unittest.skipUnless("MOLDAU_SCHEMAS" in os.environ, "MOLDAU_SCHEMAS names no directory")
    def test_records_of_given_schemas_come_back_equal(self):
        directory = pathlib.Path(os.environ["MOLDAU_SCHEMAS"]).resolve()
        readers = {
            ".avsc": lambda path: rows_avro.Records(path.read_text()),
            ".json": lambda path: rows_json.Records(path.read_text()),
            ".proto": lambda path: rows_protobuf.Records(path, [directory, self.directory]),
        }
        paths = [path for path in sorted(directory.iterdir()) if path.suffix in readers]
        self.assertTrue(paths, f"{directory} has no schema")
        for path in paths:
            with self.subTest(schema=path.name):
                print(f"{path.name}: {self.check(random.Random(SEED), readers[path.suffix](path), 100)} columns")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)
