"""Random JSON Schemas, and documents for them. These have the declared types, but ignore bounds and patterns."""

import datetime
import json

import rows_samples as samples
from rows_samples import Sample, plain

LEAVES = [{"type": kind} for kind in ("boolean", "integer", "number", "string", "object", "array")]
LEAVES += [{"type": "string", "format": name} for name in ("date", "date-time", "email")]
LEAVES += [{}, {"type": ["integer", "string"]}, {"type": ["null", "number"]}, {"enum": ["on", "off"]}]
TYPE_NAMES = {bool: "boolean", int: "integer", float: "number", str: "string", list: "array", dict: "object"}


def draw_schema(dice):
    definitions = {}

    def structure(depth, count):
        names = dice.sample([*samples.FIELD_NAMES, "a.b", "a b", "größe", ""], count)
        return {"type": "object", "properties": {name: draw(depth - 1) for name in names}}

    def draw(depth):
        match dice.randrange(0 if depth > 0 else 6, 14):
            case 0:
                return structure(depth, dice.randint(1, 3))
            case 1:
                return {"type": "array", "items": draw(depth - 1)}
            case 2:
                return {"type": "object", "additionalProperties": draw(depth - 1)}
            case 3:
                return {dice.choice(["oneOf", "anyOf"]): [{"type": "null"}, draw(depth - 1)]}
            case 4:
                return {"allOf": [structure(depth, 2), {"properties": {f"more{len(definitions)}_{depth}": {}}}]}
            case 5:
                name = f"d{len(definitions)}"
                definitions[name] = None
                definitions[name] = structure(depth, 2)
                return {"$ref": f"#/definitions/{name}"}
            case 6 if definitions:
                return {"$ref": f"#/definitions/{dice.choice(list(definitions))}"}
        return dice.choice(LEAVES)

    root = structure(4, dice.randint(1, 10)) if dice.random() < 0.8 else draw(3)
    return json.dumps(root | {"definitions": definitions})


class Records:
    def __init__(self, text):
        self.request = {"format": "JSON", "schema": text, "references": []}
        self.root = json.loads(text)
        self.is_exact = self.has_fields = True

    def draw(self, dice):
        """Returns a record without its prefix, and its row."""
        self.is_exact, self.has_fields = True, False
        sample = self.value(dice, [self.root], (), 0)
        text = json.dumps(sample.datum, ensure_ascii=dice.random() < 0.5, indent=dice.choice([None, 1]))
        return text.encode(), samples.row_of(sample, self.has_fields, self.is_exact)

    def bases(self, schema):
        target = self.root
        for step in schema.get("$ref", "#").split("/")[1:]:
            target = target[step]
        return schema.get("allOf", []) + ([target] if "$ref" in schema else [])

    def types(self, schema):
        """Returns the types besides null."""
        types = set(TYPE_NAMES.values())
        if not isinstance(schema, dict):
            return types if schema else set()
        if "type" in schema:
            listed = [schema["type"]] if isinstance(schema["type"], str) else schema["type"]
            types &= {*listed, *(["integer"] if "number" in listed else [])}
        if "enum" in schema:
            types &= {TYPE_NAMES.get(type(value)) for value in schema["enum"]}
        for choice in filter(None, [schema.get("anyOf"), schema.get("oneOf")]):
            types &= set().union(*map(self.types, choice))
        return types.intersection(*map(self.types, self.bases(schema)))

    def parts(self, schema):
        if not isinstance(schema, dict):
            return []
        choices = [list(filter(self.types, schema.get(key, []))) for key in ("anyOf", "oneOf")]
        bases = self.bases(schema) + [choice[0] for choice in choices if len(choice) == 1]
        return [part for base in bases for part in self.parts(base)] + [schema]

    def value(self, dice, schemas, enclosing, depth):
        if depth > 0 and (dice.random() < 0.1 or depth > samples.FULL_DEPTH):
            return plain(None)
        types = set(TYPE_NAMES.values()).intersection(*map(self.types, schemas))
        parts = [part for schema in schemas for part in self.parts(schema)]
        if len(types) == len(TYPE_NAMES) and any(part.get("properties") for part in parts):
            types = {"object"}
        match sorted(types):
            case ["boolean"]:
                return plain(dice.random() < 0.5)
            case ["integer"]:
                return plain(samples.draw_integer(dice, 64))
            case ["number"] | ["integer", "number"]:
                return plain(dice.choice([7, 1e300, dice.uniform(-9, 9)]))
            case ["string"]:
                return draw_string(dice, {part.get("format") for part in parts})
            case ["array" | "object" as kind]:
                identity = {id(part) for part in parts if part.keys() & {"properties", "additionalProperties", "items"}}
                if identity not in enclosing:
                    draw = self.array if kind == "array" else self.object
                    return draw(dice, parts, (*enclosing, identity), depth) or draw_any(dice)
        return draw_any(dice)

    def array(self, dice, parts, enclosing, depth):
        items = [part["items"] for part in parts if "items" in part]
        if any(isinstance(each, list) for each in items) or any("prefixItems" in part for part in parts):
            return None
        count = samples.draw_count(dice, depth)
        return samples.list_of([self.value(dice, items, enclosing, depth + 1) for _ in range(count)])

    def object(self, dice, parts, enclosing, depth):
        properties = {}
        for part in parts:
            for name, schema in part.get("properties", {}).items():
                properties.setdefault(name, []).append(schema)
        if properties:
            names = [name for name in properties if dice.random() < 0.9]
            dice.shuffle(names)
            members = {name: self.value(dice, properties[name], enclosing, depth + 1) for name in names}
            sample = samples.structure_of(list(properties), members, depth == 0)
            self.has_fields |= depth == 0
            if dice.random() < 0.03:
                sample.datum["undeclared"], self.is_exact = 1, False
            return sample
        values = [each for part in parts if isinstance(each := part.get("additionalProperties"), dict) and each]
        if not values or any(part.get("patternProperties") for part in parts):
            return None
        keys = dict.fromkeys(samples.draw_text(dice) for _ in range(samples.draw_count(dice, depth)))
        return samples.map_of({key: self.value(dice, values, enclosing, depth + 1) for key in keys})


def draw_any(dice):
    return plain(dice.choice([1, 2.5, True, "null", [], {"k": [None, samples.draw_text(dice)]}])).as_text()


def draw_string(dice, formats):
    time = samples.draw_time(dice)
    if "date" in formats:
        return Sample(time.date().isoformat(), time.date(), None)
    if "date-time" in formats:
        zone = datetime.timezone(datetime.timedelta(minutes=dice.choice([0, 330, -480])))
        return Sample(time.astimezone(zone).isoformat(), time, None)
    return plain(samples.draw_text(dice))
