"""What the random records of the three formats share. Expectations follow docs/internals/formats/table-columns.md."""

import base64
import dataclasses
import datetime
import json
import math
import re
import struct

EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC)
KAFKA_COLUMNS = [f"_kafka_{name}" for name in ("partition", "offset", "timestamp", "key", "headers", "raw", "error")]
FIELD_NAMES = ["id", "ID", "Id", "id_2", "name", "value", "key", "element", "_kafka_error", "a", "b", "c", "d", "e"]
# Below this depth, samples end as soon as their types allow.
FULL_DEPTH = 7


@dataclasses.dataclass
class Sample:
    datum: object  # for the encoder
    cell: object  # as the readers must return it
    json: object  # as it must appear in JSON text

    def as_text(self):
        return Sample(self.datum, None if self.json is None else JsonText(self.json), self.json)


@dataclasses.dataclass
class JsonText:
    value: object

    def __eq__(self, text):
        return isinstance(text, str) and json.loads(text) == self.value


class Real:
    """Equals numbers with the same bits, and their forms in JSON."""

    def __init__(self, number, code):
        self.number, self.code = number, code

    def __eq__(self, other):
        if other is None or math.isnan(self.number):
            return other is not None and math.isnan(float(other))
        return struct.pack(self.code, float(other)) == struct.pack(self.code, self.number)

    def __repr__(self):
        return repr(self.number)


class Entries(dict):
    """Equals a map as Arrow returns it, in any order."""

    def __eq__(self, pairs):
        return isinstance(pairs, list) and len(pairs) == len(self) and dict(self) == dict(pairs)


def plain(value):
    return Sample(value, value, value)


def draw_integer(dice, bits, is_signed=True):
    low, high = (-(2 ** (bits - 1)), 2 ** (bits - 1) - 1) if is_signed else (0, 2**bits - 1)
    return dice.choice([0, 1, low, high, dice.randint(low, high)])


def draw_real(dice, code):
    number = dice.choice([0.0, math.nan, math.inf, -math.inf, *(dice.uniform(-1e6, 1e6) for _ in range(6))])
    (number,) = struct.unpack(code, struct.pack(code, number))
    return Sample(number, Real(number, code), Real(number, code))


def draw_text(dice):
    return "".join(dice.choices('ab"\\\0\n é€😀', k=dice.choice([0, 1, 5, 40])))


def draw_bytes(dice, size=None):
    data = dice.randbytes(dice.choice([0, 1, 20]) if size is None else size)
    return Sample(data, data, base64.b64encode(data).decode())


def draw_time(dice, step_us=1):
    return EPOCH + datetime.timedelta(microseconds=dice.randint(-(10**16), 10**17) // step_us * step_us)


def draw_count(dice, depth):
    return dice.choice([0, 1, 1, 3]) if depth < FULL_DEPTH else 0


def fraction_text(nanos):
    return re.sub("(000)+$", "", f".{nanos:09}") if nanos else ""


def time_text(time, more_nanos=0):
    zone = "Z" if time.tzinfo else ""
    return (
        time.replace(microsecond=0, tzinfo=None).isoformat()
        + fraction_text(time.microsecond * 1000 + more_nanos)
        + zone
    )


def list_of(items):
    return Sample([each.datum for each in items], [each.cell for each in items], [each.json for each in items])


def map_of(entries):
    """The keys are the same for the encoder and the readers."""
    texts = {key if isinstance(key, str) else json.dumps(key): each.json for key, each in entries.items()}
    cells = Entries({key: each.cell for key, each in entries.items()})
    return Sample({key: each.datum for key, each in entries.items()}, cells, texts)


def structure_of(names, members, is_top=False):
    """`members` has the fields that are set."""
    cells = [members[name].cell if name in members else None for name in names]
    return Sample(
        {name: each.datum for name, each in members.items()},
        dict(zip(column_names(names, KAFKA_COLUMNS if is_top else []), cells, strict=True)),
        {name: each.json for name, each in members.items()},
    )


def column_names(names, reserved):
    names = [re.sub(r"[.\x00-\x1f]", "_", name) or "_" for name in names]
    lower = [name.lower() for name in names]
    taken = {*reserved, *lower}
    for i, name in enumerate(names):
        if lower[i] in reserved or lower[i] in lower[:i]:
            names[i] = next(f"{name}_{n}" for n in range(2, len(taken) + 2) if f"{lower[i]}_{n}" not in taken)
            taken.add(names[i].lower())
    return names


def row_of(sample, has_fields, is_exact=True):
    return {"_kafka_error": None if is_exact else "inexact"} | (sample.cell if has_fields else {"value": sample.cell})
