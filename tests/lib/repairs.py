"""Damages the segments of a stopped node, and runs `moldau storage repair`, also with a kill at a chosen step."""

import collections
import pathlib
import re
import subprocess
from collections.abc import Mapping, Sequence

import moldau_broker
import processes

SMALL_SEGMENTS = "internal.segment.bytes=4000"
VALUES = [f"{number:0100}" for number in range(200)]
CHANGING_CALLS = "rename,renameat,renameat2,unlink,unlinkat,pwrite64,pwritev,pwritev2,ftruncate"
Step = tuple[str, int]


def write_properties(path: pathlib.Path, settings: Mapping[str, object]) -> pathlib.Path:
    path.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    return path


def segments(replica: pathlib.Path) -> list[pathlib.Path]:
    return [each for each in sorted(replica.glob("*.log")) if each.stat().st_size > 0]


def damage_first_middle_and_last(replica: pathlib.Path) -> None:
    """Hits the header of the first batch, several batches, and the records of one."""
    files = segments(replica)
    for path, position, size in ((files[0], 0, 20), (files[len(files) // 2], 900, 1500), (files[-1], 100, 1)):
        overwrite(path, position, size)


def overwrite(path: pathlib.Path, position: int, size: int) -> None:
    with path.open("r+b") as file:
        file.seek(position)
        file.write(b"\xa5" * size)


def find_markers(replica: pathlib.Path) -> list[tuple[pathlib.Path, int]]:
    """Returns the segment and the position of each control batch."""
    markers = []
    for path in segments(replica):
        content, position = path.read_bytes(), 0
        while position < len(content):
            if content[position + 22] & 0x20:
                markers.append((path, position))
            position += 12 + int.from_bytes(content[position + 8 : position + 12])
    return markers


def repair(properties: pathlib.Path, *flags: str, prefix: Sequence[str] = ()) -> subprocess.CompletedProcess[str]:
    command = [*prefix, moldau_broker.binary(), "storage", "repair", str(properties), *flags]
    return subprocess.run(command, capture_output=True, text=True, timeout=processes.DEADLINE_S, check=False)


def lost_offsets(plan: str, partition: str) -> set[int]:
    rows = re.findall(rf"(?m)^{partition} +(\d+) to (\d+) ", plan)
    return {offset for first, last in rows for offset in range(int(first), int(last) + 1)}


def repair_and_list_steps(properties: pathlib.Path, partition: str) -> list[Step]:
    """Returns each system call that has changed a file, with its number among the calls of that name."""
    trace = properties.with_name("repair.trace")
    tracer = ("strace", "-f", "-o", str(trace), "-e", f"trace={CHANGING_CALLS}")
    repair(properties, "--partition", partition, "--execute", prefix=tracer).check_returncode()
    counts = collections.Counter(re.findall(r"(?m)^\d+ +(\w+)\(", trace.read_text()))
    return [(name, number) for name, count in counts.items() for number in range(1, count + 1)]


def kill_repair_at(properties: pathlib.Path, partition: str, step: Step) -> bool:
    """Returns whether the command has come that far."""
    name, number = step
    tracer = (
        "strace",
        "-f",
        "-o",
        "/dev/null",
        "-e",
        f"trace={name}",
        "-e",
        f"inject={name}:signal=KILL:when={number}",
    )
    return repair(properties, "--partition", partition, "--execute", prefix=tracer).returncode < 0
