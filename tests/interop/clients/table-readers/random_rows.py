"""Draws Arrow types and values, and encodes them as the words that tests/support/value_words.h reads."""

import datetime
import decimal
import itertools
import math
import struct

import pyarrow as pa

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
        value = dice.choice([0.0, -0.0, math.nan, math.inf, -math.inf, *(dice.uniform(-9, 9) for _ in range(9))])
        return pa.scalar(value, kind).as_py()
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
