"""Random Avro schemas, and records that fastavro encodes."""

import datetime
import decimal
import io
import json
import uuid

import fastavro
import rows_samples as samples
from rows_samples import Sample, plain

TIMES = [("int", "date"), ("int", "time-millis"), ("long", "time-micros")]
TIMES += [("long", f"{zone}timestamp-{unit}") for zone in ("", "local-") for unit in ("millis", "micros", "nanos")]
LEAVES = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"]
LEAVES += [{"type": kind, "logicalType": name} for kind, name in TIMES]


def label_of(kind):
    if isinstance(kind, dict):
        return kind["name" if kind["type"] in ("record", "enum", "fixed") else "type"]
    return kind


def draw_schema(dice):
    names = []

    def named(kind, **attributes):
        names.append(f"a.b.T{len(names)}")
        return {"type": kind, "name": names[-1], **attributes}

    def record(depth, count):
        kind = named("record")
        kind["fields"] = [{"name": name, "type": draw(depth - 1)} for name in dice.sample(samples.FIELD_NAMES, count)]
        return kind

    def draw(depth):
        precision = dice.randint(1, 45)
        digits = {"logicalType": "decimal", "precision": precision, "scale": dice.randint(0, precision)}
        match dice.randrange(0 if depth > 0 else 5, 18):
            case 0:
                return record(depth, dice.randint(0, 3))
            case 1:
                return {"type": "array", "items": draw(depth - 1)}
            case 2:
                return {"type": "map", "values": draw(depth - 1)}
            case 3 | 4:
                branches = dice.sample([*LEAVES[:8], "null", "null"], dice.randint(0, 2))
                branches += [record(depth, dice.randint(0, 2)) for _ in range(dice.randint(0, 2))]
                last = draw(depth - 1)
                branches += last if isinstance(last, list) else [last]
                unique = {}
                for branch in branches:
                    unique.setdefault(label_of(branch), branch)
                return list(unique.values())
            case 5 if names:
                return ["null", dice.choice(names)]
            case 6:
                return named("enum", symbols=["A", "B", "C"])
            case 7:
                return named("fixed", **dice.choice([{"size": 3}, {"size": 16, "logicalType": "uuid"}]))
            case 8:
                return named("fixed", size=20, **digits) if dice.random() < 0.5 else {"type": "bytes", **digits}
        return dice.choice(LEAVES)

    return json.dumps(record(4, dice.randint(1, 10)) if dice.random() < 0.8 else draw(3))


class Records:
    def __init__(self, text):
        self.request = {"format": "AVRO", "schema": text, "references": []}
        self.named = {}
        self.schema = fastavro.parse_schema(json.loads(text), self.named)

    def draw(self, dice):
        """Returns a record without its prefix, and its row."""
        sample = self.value(dice, self.schema, (), 0)
        out = io.BytesIO()
        fastavro.schemaless_writer(out, self.schema, sample.datum)
        data = out.getvalue()
        if label_of(self.schema) == "bytes":
            data = fastavro.schemaless_reader(io.BytesIO(data), "bytes")  # Confluent's serializers omit the length
        return data, samples.row_of(sample, isinstance(self.schema, dict) and bool(self.schema.get("fields")))

    def value(self, dice, kind, enclosing, depth):
        if isinstance(kind, list):
            return self.union(dice, kind, enclosing, depth)
        kind = self.named.get(kind, {"type": kind}) if isinstance(kind, str) else kind

        def child(inner, names=enclosing):
            return self.value(dice, inner, names, depth + 1)

        count = samples.draw_count(dice, depth)
        match kind["type"]:
            case "record":
                members = {field["name"]: child(field["type"], (*enclosing, kind["name"])) for field in kind["fields"]}
                sample = samples.structure_of(list(members), members, depth == 0)
                return sample if members and kind["name"] not in enclosing else sample.as_text()
            case "array":
                return samples.list_of([child(kind["items"]) for _ in range(count)])
            case "map":
                return samples.map_of({samples.draw_text(dice): child(kind["values"]) for _ in range(count)})
        return draw_logical(dice, kind) or draw_primitive(dice, kind)

    def union(self, dice, branches, enclosing, depth):
        labels = [label_of(branch) for branch in branches]
        label = "null" if "null" in labels and depth >= samples.FULL_DEPTH else dice.choice(labels)
        sample = self.value(dice, branches[labels.index(label)], enclosing, depth + 1)
        datum, others = (label, sample.datum), [each for each in labels if each != "null"]
        if label != "null" and len(others) > 1:
            sample = samples.structure_of(others, {label: sample})
        return Sample(datum, sample.cell, sample.json)


def draw_primitive(dice, kind):
    match kind["type"]:
        case "null":
            return plain(None)
        case "boolean":
            return plain(dice.random() < 0.5)
        case "int" | "long":
            return plain(samples.draw_integer(dice, 32 if kind["type"] == "int" else 64))
        case "float" | "double":
            return samples.draw_real(dice, kind["type"][0])
        case "bytes" | "fixed":
            return samples.draw_bytes(dice, kind.get("size"))
        case "enum":
            return plain(dice.choice(kind["symbols"]))
    return plain(samples.draw_text(dice))


def draw_logical(dice, kind):
    name = kind.get("logicalType")
    if name == "decimal":
        highest = 10 ** kind["precision"] - 1
        unscaled = dice.choice([0, highest, -highest, dice.randint(-highest, highest)])
        number = decimal.Decimal(f"{unscaled}e-{kind.get('scale', 0)}")
        cell = number if kind["precision"] <= 38 else f"{number:f}"
        return Sample(number, cell, float(number) if kind.get("scale") else unscaled)
    if name == "uuid" and kind["type"] == "fixed":
        value = uuid.UUID(bytes=dice.randbytes(16))
        return Sample(value.bytes, str(value), str(value))
    if (kind["type"], name) not in TIMES:
        return None
    time = samples.draw_time(dice, 1000 if name.endswith("millis") else 1)
    if name == "date":
        return Sample(time.date(), time.date(), time.date().isoformat())
    if name.endswith("nanos"):
        nanos = samples.draw_integer(dice, 64)
        time = samples.EPOCH + datetime.timedelta(microseconds=nanos // 1000)
        return Sample(nanos, nanos, samples.time_text(time, nanos % 1000).rstrip("Z" if "local" in name else ""))
    tick = datetime.timedelta(microseconds=1000 if name.endswith("millis") else 1)
    if name.startswith("time-"):
        ticks = (time - samples.EPOCH) % datetime.timedelta(days=1) // tick
        return Sample(ticks, ticks, samples.time_text(time)[11:-1])
    cell = time.replace(tzinfo=None) if "local" in name else time
    return Sample((time - samples.EPOCH) // tick, cell, samples.time_text(cell))
