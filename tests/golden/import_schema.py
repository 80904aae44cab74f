#!/usr/bin/env python3
"""Turns Apache Kafka's definition of an API into our schema, and lets Kafka's classes write the golden files again.

The existing schema gives its comments, its strong types and Moldau's own fields to the new one.
"""

import argparse
import dataclasses
import json
import re
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

GOLDEN = Path(__file__).resolve().parent
SCHEMAS = GOLDEN.parents[1] / "src/protocol/schema"
sys.path.insert(0, str(GOLDEN.parent / "lib"))

import apache_kafka  # noqa: E402

Json = dict[str, Any]
Versions = tuple[int, int]
FIRST_OWN_TAG = 10_000
ENTITY_TYPES = {"brokerId": "NodeId", "producerId": "ProducerId"}
STRONG_TYPES = {
    "int16": ("ErrorCode", "ProducerEpoch"),
    "int32": ("LeaderEpoch", "NodeId", "PartitionIndex"),
    "int64": ("BrokerEpoch", "Offset", "ProducerId", "Timestamp"),
}


@dataclasses.dataclass
class Row:
    """A line of a message. `path` has "request" or "response", and the names down to the field."""

    path: tuple[str, ...]
    columns: list[str]
    comments: list[str] = dataclasses.field(default_factory=list)


def read_rows(text: str) -> dict[tuple[str, ...], Row]:
    rows: dict[tuple[str, ...], Row] = {}
    path: tuple[str, ...] = ()
    comments: list[str] = []
    for line in filter(str.strip, text.splitlines()):
        name, *rest = line.split()
        if name.startswith("#"):
            comments.append(line)
            continue
        depth = (len(line) - len(line.lstrip())) // 4
        path = (*path[:depth], f"struct {rest[0]}" if name == "struct" else name)
        rows[path] = Row(path, rest, comments)
        comments = []
    return rows


def versions_of(text: str, limits: Versions) -> Versions:
    low, _, high = text.rstrip("+").partition("-")
    return max(int(low), limits[0]), limits[1] if text.endswith("+") else min(int(high or low), limits[1])


def versions_text(text: str, limits: Versions) -> str:
    low, high = versions_of(text, limits)
    return f"{low}+" if text.endswith("+") else f"{low}-{high}" if low < high else str(low)


def choose_type(field: Json, former: Row | None) -> str:
    """A new field gets a strong type only if its name or Kafka's entity type says so."""
    plain: str = field["type"].removeprefix("[]")
    known = re.sub(r"[][]|\?.*", "", former.columns[0]) if former else ""
    guesses = [known] if former else [field["name"], ENTITY_TYPES.get(field.get("entityType", ""), "")]
    name = next((each for each in guesses if each in STRONG_TYPES.get(plain, ())), plain)
    return f"[{name}]" if field["type"].startswith("[]") else name


def attributes_of(field: Json) -> Iterator[str]:
    if "tag" in field:
        yield f"tag {field['tag']}"
    if str(field.get("mapKey")).lower() == "true":
        yield "key"
    if str(field.get("ignorable")).lower() == "true":
        yield "ignorable"
    if field.get("flexibleVersions") == "none":
        yield "inflexible"
    default = field.get("default", "")
    default = default if isinstance(default, str) else json.dumps(default)
    default = str(int(default, 16)) if default.startswith("0x") else default
    if default not in ("", "0", "false"):
        yield f"= {default}"


def convert_fields(parent: Json, path: tuple[str, ...], limits: Versions, former: dict[Any, Row]) -> Iterator[Row]:
    for field in parent.get("fields", []):
        present = versions_of(field["versions"], limits)
        if present[0] > present[1]:
            continue
        own_path = (*path, field["name"])
        kind = choose_type(field, former.get(own_path))
        nullable = field.get("nullableVersions", "none")
        if nullable != "none" and versions_of(nullable, present)[0] <= versions_of(nullable, present)[1]:
            is_always = versions_of(nullable, present) == present
            kind += "?" + ("" if is_always else versions_text(nullable, present))
        versions = f"{present[0]}+" if present[1] == limits[1] else versions_text(field["versions"], limits)
        words = [*([] if present == limits else [versions]), *attributes_of(field)]
        yield Row(own_path, [kind, " ".join(words)])
        yield from convert_fields(field, own_path, present, former)
    for row in former.values():
        tag = re.search(r"\btag (\d+)", " ".join(row.columns))
        if row.path[:-1] == path and tag and int(tag[1]) >= FIRST_OWN_TAG:
            yield Row(row.path, [row.columns[0], " ".join(row.columns[1:])])


def convert_message(message: Json, former: dict[Any, Row]) -> Iterator[str]:
    kind, limits = message["type"], versions_of(message["validVersions"], (0, 0x7FFF))
    head = [kind, versions_text(message["validVersions"], limits)]
    if message.get("latestVersionUnstable"):
        head.append(f"stable {limits[1] - 1}")
    if message["flexibleVersions"] != "none":
        head.append(f"flexible {versions_text(message['flexibleVersions'], limits)}")
    rows = list(convert_fields(message, (kind,), limits, former))
    for shared in message.get("commonStructs", []):
        present = versions_of(shared["versions"], limits)
        name = f"struct {shared['name']}"
        rows.append(Row((kind, name), ["", "" if present == limits else versions_text(shared["versions"], limits)]))
        rows += convert_fields(shared, (kind, name), present, former)
    names = ["    " * (len(row.path) - 1) + row.path[-1] for row in rows]
    fields = [(name, row) for name, row in zip(names, rows, strict=True) if row.columns[0]]
    name_width = max((len(name) for name, _ in fields), default=0)
    type_width = max((len(row.columns[0]) for _, row in fields), default=0)
    yield from former[(kind,)].comments if (kind,) in former else []
    yield " ".join(head)
    for name, row in zip(names, rows, strict=True):
        yield from former[row.path].comments if row.path in former else []
        kind_name, rest = row.columns
        yield (f"{name:{name_width}}  {kind_name:{type_width}}  {rest}" if kind_name else f"{name} {rest}").rstrip()


def convert(request: Json, response: Json, former_text: str) -> str:
    former = read_rows(former_text)
    lines = [*(former[("api",)].comments if former else [])]
    lines.append(
        f"api {request['apiKey']} {request['name'].removesuffix('Request')} on {' '.join(request['listeners'])}"
    )
    for message in (request, response):
        lines += ["", *convert_message(message, former)]
    return "\n".join(lines) + "\n"


def read_definitions(directory: Path | None = None) -> dict[str, Json]:
    """Returns Kafka's messages by name, from the files in `directory` or from the reference release."""
    if directory:
        texts = [path.read_bytes() for kind in ("Request", "Response") for path in directory.glob(f"*{kind}.json")]
    else:
        with zipfile.ZipFile(apache_kafka.jars() / f"kafka-clients-{apache_kafka.VERSION}.jar") as jar:
            texts = [jar.read(name) for name in jar.namelist() if re.fullmatch(r"common/message/\w+\.json", name)]
    # Comments may also follow a value.
    uncommented = (
        re.sub(r'("(?:[^"\\\n]|\\.)*")|//.*', lambda m: m[1] or "", text.decode("utf-8-sig")) for text in texts
    )
    return {each["name"]: each for each in map(json.loads, uncommented)}


def schema_path(api: str) -> Path:
    return SCHEMAS / (re.sub(r"(?<=[^A-Z])([A-Z])", r"_\1", api).lower() + ".kmsg")


def write_golden_files() -> None:
    libraries = f"{apache_kafka.jars()}/*"
    with tempfile.TemporaryDirectory() as classes:
        subprocess.run(["javac", "-d", classes, "-cp", libraries, *(GOLDEN / "generator").glob("*.java")], check=True)
        subprocess.run(["java", "-cp", f"{libraries}:{classes}", "MessageGolden", GOLDEN], check=True)


def main() -> None:
    parser = argparse.ArgumentParser("./dev schema", description=__doc__)
    parser.add_argument("api", help="Kafka's name of the API, such as OffsetFetch")
    parser.add_argument("directory", nargs="?", type=Path, help="with definitions that no release has yet")
    arguments = parser.parse_args()
    definitions = read_definitions(arguments.directory)
    names = [arguments.api + kind for kind in ("Request", "Response")]
    if missing := [name for name in names if definitions.get(name, {}).get("validVersions", "none") == "none"]:
        sys.exit(f"{arguments.directory or f'Apache Kafka {apache_kafka.VERSION}'} does not define {missing[0]}")
    path = schema_path(arguments.api)
    path.write_text(convert(definitions[names[0]], definitions[names[1]], path.read_text() if path.exists() else ""))
    print(f"wrote {path}")
    if not arguments.directory:
        write_golden_files()


if __name__ == "__main__":
    main()
