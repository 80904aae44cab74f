"""Usage: WRITER SEED. Writes random schemas and rows by WRITER, and compares what two readers return."""

import io
import itertools
import math
import pathlib
import random
import subprocess
import sys
import tempfile
import unittest

import duckdb
import pyarrow as pa
import pyarrow.parquet as pq
from random_rows import comparable, draw_structure, draw_value, encode, encode_field

WRITER, SEED = sys.argv[1], int(sys.argv[2])


class Files(unittest.TestCase):
    def setUp(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.paths = (directory / f"{number}.parquet" for number in itertools.count())
        self.duck = duckdb.connect(config={"autoinstall_known_extensions": False})
        self.duck.execute("set TimeZone = 'UTC'")

    def write(self, kind, rows):
        """Returns the file, the expected table, and the tables that the readers return."""
        path = next(self.paths)
        words = encode_field(pa.field("table", kind), itertools.count()) + b"".join(map(encode, rows))
        path.write_bytes(subprocess.check_output([WRITER], input=words))
        read = pq.read_table(path), pa.table(self.duck.read_parquet(str(path)))
        return path, pa.Table.from_pylist(rows, pa.schema(kind)), read

    def check_filters(self, path, field):
        """A reader that trusts the bounds must find the least and the greatest value."""
        values = self.duck.sql(f"select list_sort(list({field.name})) from '{path}'").fetchall()[0][0]
        values = [value for value in values if value is not None]
        for value in values[:1] + values[-1:]:
            found = self.duck.execute(f"select count(*) from '{path}' where {field.name} = ?", [value]).fetchall()[0][0]
            self.assertGreater(found, 0, (field, value))
            if not (isinstance(value, float) and math.isnan(value)):
                filters = [(field.name, "=", pa.scalar(value, field.type))]
                self.assertEqual(len(pq.read_table(path, columns=[], filters=filters)), found, (field, value))

    def test_random_rows_come_back_equal(self):
        for seed in range(SEED, SEED + 150):
            with self.subTest(seed=seed):
                dice = random.Random(seed)
                kind, nulls = draw_structure(dice, 4, 10), dice.choice([0, 0.2, 0.9])
                count = dice.choice([1, 3, 9, 60])
                rows = [{field.name: draw_value(dice, field.type, nulls) for field in kind} for _ in range(count)]
                path, expected, read = self.write(kind, rows)
                self.assertEqual(read[0].schema, expected.schema)
                self.assertEqual(read[0].field(0).metadata[b"PARQUET:field_id"], b"1")
                for table in read:
                    self.assertTrue(comparable(table.to_pylist()) == comparable(expected.to_pylist()), kind)
                for field in kind:
                    if not pa.types.is_nested(field.type):
                        self.check_filters(path, field)

    def test_file_of_many_pages_is_equal_and_small(self):
        dice = random.Random(SEED)
        columns = {
            "offset": (pa.int64(), lambda i: i),
            "page": (pa.string(), lambda _: f"/products/{int(dice.paretovariate(0.5)) % 3000}"),
            "id": (pa.binary(), lambda _: dice.randbytes(8)),
            "outgrows_dictionary": (pa.string(), lambda i: f"session {i // 3:0100}"),
            "late": (pa.bool_(), lambda i: i % 3 == 0 if i > 30_000 else None),
            "early": (pa.string(), lambda i: "same" if i < 100 else None),
            "tags": (pa.list_(pa.field("element", pa.int32())), lambda i: [dice.randrange(50) for _ in range(i % 4)]),
        }
        kind = pa.struct([(name, column[0]) for name, column in columns.items()])
        rows = [{name: column[1](i) for name, column in columns.items()} for i in range(70_000)]
        path, expected, read = self.write(kind, rows)
        for table in read:
            self.assertTrue(table.cast(expected.schema).equals(expected))
        theirs = io.BytesIO()
        pq.write_table(expected, theirs, compression="zstd")
        ratio = path.stat().st_size / theirs.tell()
        print(f"size: {ratio:.2f} of pyarrow's")
        self.assertLess(ratio, 1.3)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)
