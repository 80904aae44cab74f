"""Steady loads on ext4 on an imitated cloud volume (slow_volume.cpp), and beside rolls with slow syncs. Needs root."""

import contextlib
import dataclasses
import os
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator, Sequence

import contestants
import secured
import work
from production import Racer
from production_loads import LOADS, ROLLING, STEADY, Load

VOLUME_BYTES = 6 << 30
OLD_TOPIC, OLD_RECORDS = "old", 300_000  # of 1 KiB
SINGLE_RECORDS = dataclasses.replace(
    STEADY, name="single records", options={"clients": 50, "size": 1, "rate": 2000}, partitions=300
)

Rows = Iterator[tuple[str, dict[str, float]]]


def _run(*command: str | pathlib.Path) -> str:
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()


def mount_volume(stack: contextlib.ExitStack) -> pathlib.Path:
    directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
    image, mount = directory / "image", directory / "mount"
    image.touch()
    mount.mkdir()
    command = [str(work.LOAD.with_name("slow_volume")), str(image), str(VOLUME_BYTES)]
    server = stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE))
    if not (server.stdout and server.stdout.readline()):
        raise RuntimeError("the volume cannot be served; it needs root and FUSE")
    stack.callback(_run, "umount", "--lazy", image)
    device = _run("losetup", "--find", "--show", "--direct-io=on", image)
    stack.callback(_run, "losetup", "--detach", device)
    # A cloud volume has no cache to flush, and Linux's default readahead.
    for name, value in (("write_cache", "write through"), ("read_ahead_kb", "128")):
        setting = pathlib.Path("/sys/block", pathlib.Path(device).name, "queue", name)
        stack.callback(setting.write_text, setting.read_text())
        setting.write_text(value)
    _run("mkfs.ext4", "-q", "-E", "nodiscard,lazy_journal_init", device)
    _run("mount", "-o", "noinit_itable", device, mount)
    stack.callback(_run, "umount", mount)
    return mount


def start_nodes(stack: contextlib.ExitStack, directory: pathlib.Path, prefix: Sequence[str] = ()) -> list[Racer]:
    """Returns a node of each binary, whose journal has its full size."""
    stack.callback(setattr, contestants, "pinned", contestants.pinned)
    contestants.pinned = False
    authority = secured.Authority(directory)
    racers = [
        Racer(name, 1, directory, authority, prefix) for name in ("moldau", "before")[: 1 + bool(contestants.before)]
    ]
    for racer in racers:
        stack.callback(racer.cluster.close)
        racer.cluster.start()
        racer.run(LOADS[0], 5)
    return racers


def measure(racer: Racer, load: Load, title: str) -> tuple[str, dict[str, float]]:
    figures = racer.run(load, load.seconds)
    return racer.name, {f"{title}, {what}, {unit}": value for (what, unit), value in figures.items() if what != "CPU"}


def rolls_beside(prefix: Sequence[str], stack: contextlib.ExitStack, rounds: int) -> Rows:
    racers = start_nodes(stack, pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory())), prefix)
    for racer in racers * rounds:
        for load in (STEADY, ROLLING):
            yield measure(racer, load, load.name)


@contextlib.contextmanager
def old_segments_read(racer: Racer) -> Iterator[None]:
    """A reader begins at the start of a topic that is not in the page cache."""
    for path in racer.cluster.nodes[0].data.glob(f"{OLD_TOPIC}-*/*.log"):
        with path.open("rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    shape = ["--brokers", racer.cluster.bootstrap, "--topic", OLD_TOPIC, "--count", str(OLD_RECORDS)]
    with subprocess.Popen([work.LOAD, "prepared-fetch", *shape], stdout=subprocess.DEVNULL) as reader:
        try:
            yield
        finally:
            reader.kill()


def cloud_volume(stack: contextlib.ExitStack, rounds: int) -> Rows:
    racers = start_nodes(stack, mount_volume(stack))
    for racer in racers:
        racer.create(OLD_TOPIC, 1)
        work.run_load(racer.cluster.bootstrap, "prepared-produce", topic=OLD_TOPIC, count=OLD_RECORDS, size=1024)
    for racer in racers * rounds:
        for load in (LOADS[0], STEADY, ROLLING, SINGLE_RECORDS):
            yield measure(racer, load, load.name)
        with old_segments_read(racer):
            yield measure(racer, STEADY, "steady beside a reader of old segments")
