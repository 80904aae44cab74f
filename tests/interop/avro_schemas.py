"""Random Avro schemas, and random changes of them."""

import copy
import dataclasses
import json

PRIMITIVES = ("null", "boolean", "int", "long", "float", "double", "bytes", "string")
NAMED = ("record", "enum", "fixed")
TIMES = {
    "int": ("date", "time-millis"),
    "long": ("time-micros", "timestamp-millis", "timestamp-micros", "local-timestamp-millis", "local-timestamp-micros"),
}
DEFAULTS = {
    "null": None,
    "boolean": True,
    "int": 1,
    "long": 2,
    "float": 1.5,
    "double": 2.5,
    "bytes": "\xff",
    "string": "a",
    "array": [],
    "map": {},
}


@dataclasses.dataclass(eq=False)
class Field:
    name: str
    type: Type
    has_default: bool
    aliases: list = dataclasses.field(default_factory=list)


@dataclasses.dataclass(eq=False)
class Type:
    kind: str
    name: str = ""
    space: str = ""
    attributes: dict = dataclasses.field(default_factory=dict)
    fields: list = dataclasses.field(default_factory=list)
    children: list = dataclasses.field(default_factory=list)  # the branches, or the element

    @property
    def label(self):
        return f"{self.space}.{self.name}".lstrip(".") if self.name else self.kind

    def walk(self, seen=None):
        """Returns this type and all that it uses."""
        seen = [] if seen is None else seen
        if self not in seen:
            seen.append(self)
            for child in self.children + [field.type for field in self.fields]:
                child.walk(seen)
        return seen


class Generator:
    def __init__(self, random):
        self.random = random
        self.count = 0
        self.spaces = ()
        self.open_records = []
        self.complete = []

    def pair(self):
        """Returns a writer's schema and a reader's."""
        self.complete = []
        # Java's library cannot refer from a namespace to an enclosing record without one.
        self.spaces = self.random.choice((("",), ("a",), ("a", "a.b")))
        old = self.named("record", 0) if self.random.random() < 0.8 else self.type(0)
        new = copy.deepcopy(old)
        for _ in range(self.random.randint(1, 3)):
            self.complete = []  # otherwise a record could come to contain itself
            self.change(self.random.choice(new.walk()))
        for each in new.walk():
            if each.kind == "union":
                each.children = list({child.label: child for child in each.children}.values())
        return (old, new) if self.random.random() < 0.6 else (new, old)

    def name(self, prefix):
        self.count += 1
        return f"{prefix}{self.count}"

    def type(self, depth, in_union=False):
        kinds = ["primitive"] * 3 + ["enum", "fixed", "again"]
        if depth < 4:
            kinds += ["record", "record", "array", "map"] + ([] if in_union else ["union"] * 3)
        kind = self.random.choice(kinds)
        if kind in NAMED:
            return self.named(kind, depth)
        if kind in ("array", "map"):
            return Type(kind, children=[self.maybe_recursive(depth)])
        if kind == "union":
            nullable = self.random.random() < 0.6
            branches = [
                self.maybe_recursive(depth, True) if nullable else self.type(depth + 1, True)
                for _ in range(self.random.randint(1, 3))
            ] + [Type("null")] * nullable
            self.random.shuffle(branches)
            return Type(kind, children=list({branch.label: branch for branch in branches}.values()))
        return self.random.choice(self.complete) if kind == "again" and self.complete else self.primitive()

    def maybe_recursive(self, depth, in_union=False):
        if self.open_records and self.random.random() < 0.2:
            return self.random.choice(self.open_records)
        return self.type(depth + 1, in_union)

    def primitive(self):
        result = Type(self.random.choice(PRIMITIVES))
        if self.random.random() < 0.4 and result.kind in TIMES:
            result.attributes["logicalType"] = self.random.choice(TIMES[result.kind])
        elif self.random.random() < 0.4 and result.kind == "bytes":
            result.attributes = self.decimal(40)
        return result

    def decimal(self, max_precision):
        precision = self.random.randint(1, max_precision)
        return {"logicalType": "decimal", "precision": precision, "scale": self.random.randint(0, precision)}

    def named(self, kind, depth):
        result = Type(kind, self.name("T"), self.random.choice(self.spaces + ("",) * (kind != "record")))
        if kind == "enum":
            result.attributes["symbols"] = self.random.sample("ABCDE", self.random.randint(1, 4))
            if self.random.random() < 0.3:
                result.attributes["default"] = result.attributes["symbols"][0]
        elif kind == "fixed":
            result.attributes = self.random.choice(
                (
                    {"size": self.random.randint(0, 5)},
                    {"size": 9, **self.decimal(20)},
                    {"size": 16, "logicalType": "uuid"},
                )
            )
        else:
            self.open_records.append(result)
            result.fields = [self.field(depth) for _ in range(self.random.randint(0, 4))]
            self.open_records.pop()
        self.complete.append(result)
        return result

    def field(self, depth):
        return Field(self.name("f"), self.type(depth + 1), self.random.random() < 0.5)

    def change(self, target):
        choice = self.random.random()
        if target.kind in NAMED and choice < 0.25:
            if self.random.random() < 0.6:
                target.attributes["aliases"] = [self.random.choice((target.label, target.name))]
            target.name, target.space = self.random.choice(
                ((self.name("T"), target.space), (target.name, target.space and "c"))
            )
        elif target.kind == "record":
            self.change_fields(target.fields)
        elif target.kind == "enum":
            target.attributes["symbols"] = self.random.sample("ABCDE", self.random.randint(2, 5))
            target.attributes.pop("default", None)
            if choice < 0.5:
                target.attributes["default"] = target.attributes["symbols"][0]
        elif target.kind == "fixed":
            target.attributes = {"size": target.attributes["size"] + self.random.randint(0, 1)}
        elif target.kind == "union":
            others = [child for child in target.children if child.kind != "null"]
            if choice < 0.5 and others and len(target.children) > 1:
                target.children.remove(self.random.choice(others))
            else:
                target.children.append(self.type(3, True))
        elif target.children:
            target.kind = self.random.choice(("array", "map"))
        elif target.kind != "null":  # a null may end a recursion
            replacement = self.primitive()
            target.kind, target.attributes = replacement.kind, replacement.attributes

    def change_fields(self, fields):
        choice = self.random.random()
        if choice < 0.3 or not fields:
            fields.insert(self.random.randint(0, len(fields)), self.field(2))
            return
        field = self.random.choice(fields)
        if choice < 0.5:
            fields.remove(field)
        elif choice < 0.7:
            field.aliases = [field.name] if self.random.random() < 0.7 else []
            field.name = self.name("f")
        elif choice < 0.9 and field.type.kind not in ("union", "null"):
            field.type = Type("union", children=[Type("null"), field.type])
        else:
            self.random.shuffle(fields)

    def text(self, root):
        """Returns the schema in one of its spellings."""
        return json.dumps(self.spell(root, "", set()))

    def spell(self, type_, space, defined):
        if type_.kind == "union":
            return [self.spell(child, space, defined) for child in type_.children]
        if type_ in defined:
            return type_.name if type_.space == space and self.random.random() < 0.5 else type_.label
        result = {"type": type_.kind, **type_.attributes}
        if type_.children:
            result["items" if type_.kind == "array" else "values"] = self.spell(type_.children[0], space, defined)
        if type_.name:
            defined.add(type_)
            spellings = [{"name": type_.name, "namespace": type_.space}]
            spellings += [{"name": type_.label}] * bool(type_.space) + [{"name": type_.name}] * (type_.space == space)
            result |= self.random.choice(spellings)
        if type_.kind == "record":
            result["fields"] = [self.spell_field(field, type_.space, defined) for field in type_.fields]
        return type_.kind if len(result) == 1 and self.random.random() < 0.8 else result

    def spell_field(self, field, space, defined):
        result = {"aliases": field.aliases, "name": field.name, "type": self.spell(field.type, space, defined)}
        first = field.type.children[0] if field.type.kind == "union" else field.type
        if field.has_default and first.kind in DEFAULTS:
            result["default"] = DEFAULTS[first.kind]
        return result
