"""Random .proto files, and records that Google's library encodes."""

import decimal
import pathlib
import subprocess

import rows_samples as samples
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory
from google.protobuf.descriptor import FieldDescriptor as Field
from rows_samples import Sample, plain

KEYS = [
    "bool",
    "string",
    *(f"{kind}{bits}" for kind in ("int", "uint", "sint", "fixed", "sfixed") for bits in (32, 64)),
]
KNOWN = ["Timestamp", "Duration", "Any", "Empty", "Struct", "Int32Value", "UInt64Value", "StringValue", "FloatValue"]
TYPES = [*KEYS, "float", "double", "bytes", "E", "google.type.Date", "confluent.type.Decimal"]
TYPES += [f"google.protobuf.{name}" for name in KNOWN]
IMPORTS = [f"google/protobuf/{name}.proto" for name in ("timestamp", "duration", "any", "empty", "struct", "wrappers")]
# protoc lacks these.
OTHER_IMPORTS = {
    "google/type/date.proto": "package google.type; message Date { int32 year = 1; int32 month = 2; int32 day = 3; }",
    "confluent/type/decimal.proto": "package confluent.type;"
    " message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }",
}
INTEGERS = {
    Field.CPPTYPE_INT32: (32, True),
    Field.CPPTYPE_UINT32: (32, False),
    Field.CPPTYPE_INT64: (64, True),
    Field.CPPTYPE_UINT64: (64, False),
}


def write_imports(directory):
    for name, text in OTHER_IMPORTS.items():
        (directory / name).parent.mkdir(parents=True)
        (directory / name).write_text(f'syntax = "proto3"; {text}')


def draw_schema(dice):
    is_proto3 = dice.random() < 0.7
    lines = [f'syntax = "proto{3 if is_proto3 else 2}";', *(f'import "{name}";' for name in [*IMPORTS, *OTHER_IMPORTS])]
    names = [f"M{i}" for i in range(dice.randint(1, 3))]

    def kind():
        return dice.choice(names if dice.random() < 0.2 else TYPES)

    for message in names:
        lines.append(f"message {message} {{")
        for i, number in enumerate(dice.sample(range(1, 3000), dice.randint(0, 9))):
            single = dice.choice(["", "", "optional"]) if is_proto3 else "optional"
            forms = [f"{single} {kind()} f{i} = {number};"] * 3 + [f"repeated {kind()} f{i} = {number};"]
            forms.append(f"map<{dice.choice(KEYS)}, {kind()}> f{i} = {number};")
            forms.append(f"oneof o{i} {{ {kind()} f{i} = {number}; {kind()} g{i} = {number + 3000}; }}")
            lines.append(dice.choice(forms))
        lines.append("}")
    return "\n".join([*lines, "enum E { A = 0; B = 1; C = -5; }"])


class Records:
    def __init__(self, path, directories):
        """Draws the first message of the file. The first of the directories contains it."""
        command = ["protoc", "--include_imports", "-o/dev/stdout", *(f"-I{each}" for each in directories), path]
        compiled = subprocess.run(command, capture_output=True, check=False)
        assert compiled.returncode == 0, compiled.stderr
        files = descriptor_pb2.FileDescriptorSet.FromString(compiled.stdout).file
        pool = descriptor_pool.DescriptorPool()
        for file in files:
            pool.Add(file)
        imports = [file.name for file in files[:-1] if not file.name.startswith(("google/", "confluent/"))]
        references = [(name, (directories[0] / name).read_text()) for name in imports]
        self.request = {"format": "PROTOBUF", "schema": pathlib.Path(path).read_text(), "references": references}
        self.type = pool.FindFileByName(files[-1].name).message_types_by_name[files[-1].message_type[0].name]

    def draw(self, dice):
        """Returns a record with the path of its message, and its row."""
        message = message_factory.GetMessageClass(self.type)()
        sample = fill_message(dice, message, ())
        is_exact = dice.random() < 0.9 or not self.type.fields
        unknown = b"" if is_exact else b"\xf8\xff\xff\xff\x0f\x01"
        data = b"\0" + message.SerializePartialToString() + unknown
        return data, samples.row_of(sample, bool(self.type.fields), is_exact)


def depth_of(enclosing):
    """Ends a recursion early, because a message with several fields of its own type grows exponentially."""
    return samples.FULL_DEPTH if len(enclosing) - len(set(enclosing)) >= 3 else len(enclosing)


def fill_message(dice, message, enclosing):
    kind = message.DESCRIPTOR
    if sample := fill_known(dice, message):
        return sample
    chosen = {oneof.name: dice.choice([*oneof.fields, None]) for oneof in kind.oneofs}
    members = {}
    for field in kind.fields:
        if field.containing_oneof and chosen[field.containing_oneof.name] != field:
            continue
        if field.has_presence and (dice.random() < 0.2 or depth_of(enclosing) >= samples.FULL_DEPTH):
            continue
        members[field.name] = fill_field(dice, message, field, (*enclosing, kind))
    # The canonical text has the members of oneofs last. `optional` makes a oneof too, whose name begins with _.
    fields = sorted(kind.fields, key=lambda each: bool(each.containing_oneof and each.containing_oneof.name[0] != "_"))
    sample = samples.structure_of([field.name for field in fields], members, not enclosing)
    return sample if kind.fields and kind not in enclosing else sample.as_text()


def fill_field(dice, message, field, enclosing):
    target, count = getattr(message, field.name), samples.draw_count(dice, depth_of(enclosing))
    if field.message_type and field.message_type.GetOptions().map_entry:
        key_field, value_field = field.message_type.fields
        keys = dict.fromkeys(draw_scalar(dice, key_field).datum for _ in range(count))
        if value_field.message_type:
            return samples.map_of({key: fill_message(dice, target[key], enclosing) for key in keys})
        sample = samples.map_of({key: draw_scalar(dice, value_field) for key in keys})
        target.update(sample.datum)
    elif field.is_repeated and field.message_type:
        sample = samples.list_of([fill_message(dice, target.add(), enclosing) for _ in range(count)])
    elif field.is_repeated:
        sample = samples.list_of([draw_scalar(dice, field) for _ in range(count)])
        target.extend(sample.datum)
    elif field.message_type:
        target.SetInParent()
        sample = fill_message(dice, target, enclosing)
    else:
        sample = draw_scalar(dice, field)
        setattr(message, field.name, sample.datum)
    return sample


def fill_known(dice, message):
    time = samples.draw_time(dice)
    match message.DESCRIPTOR.full_name:
        case "google.protobuf.Timestamp":
            message.FromDatetime(time)
            return Sample(None, time, message.ToJsonString())
        case "google.protobuf.Duration":
            message.FromTimedelta(time - samples.EPOCH)
            return Sample(None, {"seconds": message.seconds, "nanos": message.nanos}, message.ToJsonString())
        case "google.protobuf.Struct":
            content = {"k": [1.5, None, {"text": samples.draw_text(dice)}], "yes": True}
            message.update(content)
            return plain(content).as_text()
        case "google.type.Date":
            message.year, message.month, message.day = time.year, time.month, time.day
            return Sample(None, time.date(), {"year": time.year, "month": time.month, "day": time.day})
        case "confluent.type.Decimal":
            unscaled, message.scale = samples.draw_integer(dice, 64), dice.randint(1, 9)
            message.value = unscaled.to_bytes(8, signed=True)
            number = decimal.Decimal(f"{unscaled}e-{message.scale}")
            return Sample(None, f"{number:f}", float(number))
    if message.DESCRIPTOR.file.name == "google/protobuf/wrappers.proto":
        return fill_field(dice, message, message.DESCRIPTOR.fields[0], ())
    return None


def draw_scalar(dice, field):
    if field.cpp_type in INTEGERS:
        bits, is_signed = INTEGERS[field.cpp_type]
        number = samples.draw_integer(dice, bits, is_signed)
        return Sample(number, number, str(number) if bits == 64 else number)
    match field.type:
        case Field.TYPE_BOOL:
            return plain(dice.random() < 0.5)
        case Field.TYPE_FLOAT | Field.TYPE_DOUBLE:
            return samples.draw_real(dice, "f" if field.type == Field.TYPE_FLOAT else "d")
        case Field.TYPE_BYTES:
            return samples.draw_bytes(dice)
        case Field.TYPE_ENUM:
            number = dice.choice(list(field.enum_type.values)).number
            name = next(value.name for value in field.enum_type.values if value.number == number)
            return Sample(number, name, name)
    return plain(samples.draw_text(dice))
