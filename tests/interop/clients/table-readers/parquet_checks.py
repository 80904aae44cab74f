"""Usage: WRITER SEED. Writes random schemas and rows by WRITER, and compares what two readers return."""

import datetime
import decimal
import io
import itertools
import math
import pathlib
import random
import struct
import subprocess
import sys
import tempfile
import unittest

import duckdb
import pyarrow as pa
import pyarrow.parquet as pq

WRITER, SEED = sys.argv[1], int(sys.argv[2])
# In the order of parquet::Kind. None stands for the decimals; structure, list and map follow.
LEAVES = [pa.bool_(), pa.int32(), pa.int64(), pa.float32(), pa.float64(), pa.date32(), pa.timestamp("us")]
LEAVES += [pa.timestamp("us", "UTC"), None, pa.string(), pa.binary()]
decimal.getcontext().prec = 80


def draw_type(dice, depth):
    match dice.randrange(6) if depth else None:
        case 0:
            return draw_structure(dice, depth - 1, 3)
        case 1:
            return pa.list_(pa.field("element", draw_type(dice, depth - 1)))
        case 2:
            return pa.map_(dice.choice([pa.string(), pa.int64()]), draw_type(dice, depth - 1))
    precision = dice.randint(1, 38)
    return dice.choice(LEAVES) or pa.decimal128(precision, dice.randint(0, precision))


def draw_structure(dice, depth, most):
    return pa.struct([(f"f{i}", draw_type(dice, depth)) for i in range(dice.randint(1, most))])


def draw_leaf(dice, kind):
    def integer(highest):
        return dice.choice([0, -highest, highest, dice.randint(-highest, highest)])

    if kind == pa.bool_():
        return dice.random() < 0.5
    if pa.types.is_floating(kind):
        return dice.choice([0.0, -0.0, math.nan, math.inf, -math.inf, *(dice.uniform(-9, 9) for _ in range(9))])
    if pa.types.is_decimal(kind):
        return decimal.Decimal(integer(10**kind.precision - 1)).scaleb(-kind.scale)
    if pa.types.is_temporal(kind):
        return integer(50_000 if kind == pa.date32() else 10**15)
    if pa.types.is_integer(kind):
        return integer(2 ** (kind.bit_width - 1) - 1)
    size = dice.choice([0, 1, 1, 30, 70])
    if kind == pa.string():
        return "".join(dice.choices(dice.choice(["a\0 \x7f€😀", "€"]), k=size))
    return dice.choice([dice.randbytes(size), b"\xff" * size])


def draw_value(dice, kind, nulls):
    count = dice.choice([0, 1, 2, 5])
    if dice.random() < nulls:
        return None
    if pa.types.is_struct(kind):
        return {field.name: draw_value(dice, field.type, nulls) for field in list(kind)[:count]}
    if pa.types.is_map(kind):
        return list(
            {draw_leaf(dice, kind.key_type): draw_value(dice, kind.item_type, nulls) for _ in range(count)}.items()
        )
    if pa.types.is_list(kind):
        return [draw_value(dice, kind.value_type, nulls) for _ in range(count)]
    return draw_leaf(dice, kind)


def encode_field(field, ids):
    kind, digits, children = field.type, "0 0", []
    if pa.types.is_struct(kind):
        number, children = len(LEAVES), list(kind)
    elif pa.types.is_list(kind):
        number, children = len(LEAVES) + 1, [kind.value_field]
    elif pa.types.is_map(kind):
        number, children = len(LEAVES) + 2, [kind.key_field, kind.item_field]
    elif pa.types.is_decimal(kind):
        number, digits = LEAVES.index(None), f"{kind.precision} {kind.scale}"
    else:
        number = LEAVES.index(kind)
    own = f"{field.name} {next(ids)} {number} {digits} {len(children)} ".encode()
    return own + b"".join(encode_field(child, ids) for child in children)


def encode(value):
    match value:
        case None:
            return b"n "
        case int():
            return b"i %d %d " % divmod(value, 2**64)
        case decimal.Decimal():
            return encode(int(value.scaleb(-value.as_tuple().exponent)))
        case float():
            return b"f %d " % struct.unpack("Q", struct.pack("d", value))
        case str():
            return encode(value.encode())
        case bytes():
            return b"s %d %b " % (len(value), value)
        case dict():
            value = value.values()
        case [tuple(), *_]:
            value = list(itertools.chain(*value))
    return b"l %d " % len(value) + b"".join(map(encode, value))


def comparable(value):
    """NaN equals itself, and the two zeros differ."""
    match value:
        case float():
            return repr(value)
        case datetime.datetime():
            return value.isoformat()
        case dict():
            return comparable(list(value.items()))
        case list() | tuple():
            return list(map(comparable, value))
    return value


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
    unittest.main(argv=sys.argv[:1])
