"""A disk with the limits of a cloud volume: where the journal gains, and where it only doubles the bytes.

Needs root and the `blkio` controller of cgroup version 1.
"""

import contextlib
import os
import pathlib
import tempfile
import time
from collections.abc import Iterator

import work
from clusters import LIKE_KAFKA
from ext4_disk import Ext4Disk
from moldau_broker import MoldauBroker

# What Amazon's gp3 volumes include, and a volume for which only the bandwidth is a limit.
BYTES_PER_S, WRITES_PER_S = 125_000_000, (3_000, 16_000)
RULES = pathlib.Path("/sys/fs/cgroup/blkio")
BATCH_KIB = (4, 16, 32, 60, 128)
PARTITIONS, PRODUCERS, ROUND_MS = 48, 48, 3000
# Name, settings of the node, and options of the topic.
WAYS = (
    ("default", {}, {}),
    ("without journal", {"moldau.journal.bytes": 0}, {}),
    ("page-cache", {}, {"config": LIKE_KAFKA}),
)


@contextlib.contextmanager
def capped(directory: pathlib.Path, writes_per_s: int) -> Iterator[pathlib.Path]:
    """Yields the mount point. The limits belong to the root group, because the kernel's writeback runs there."""
    disk = Ext4Disk(directory)
    disk.insert_new(16 << 30)
    number = disk.mount.stat().st_dev

    device = f"{os.major(number)}:{os.minor(number)}"
    cache = pathlib.Path(f"/sys/dev/block/{device}/queue/write_cache")
    with contextlib.ExitStack() as stack:
        stack.callback(disk.remove)
        for name, value in (("bps", BYTES_PER_S), ("iops", writes_per_s)):
            rule = RULES / f"blkio.throttle.write_{name}_device"
            stack.callback(rule.write_text, f"{device} 0")
            rule.write_text(f"{device} {value}")
        # A cloud volume has no cache, so no flush of one counts as a write.
        stack.callback(cache.write_text, cache.read_text())
        cache.write_text("write through")
        yield disk.mount


def sustained_rate(node: MoldauBroker, batch_kib: int, topic: dict[str, str]) -> float:
    """Returns MB/s until the disk has the data. The page cache takes so much that its rounds are short."""
    work.run_load(node.address, "create", partitions=PARTITIONS, **topic)
    os.sync()
    shape = {"partitions": PARTITIONS, "clients": PRODUCERS, "size": batch_kib << 10}
    done = work.run_load(node.address, "crowd-produce", ms=ROUND_MS // 2 if topic else ROUND_MS, **shape)
    ended = time.monotonic()
    os.sync()
    seconds = done["seconds"] + time.monotonic() - ended
    work.run_load(node.address, "delete")
    return done["bytes"] / 1e6 / seconds


def capped_disk(stack: contextlib.ExitStack, rounds: int) -> Iterator[tuple[str, dict[str, float]]]:
    for writes_per_s in WRITES_PER_S:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        mount = stack.enter_context(capped(directory, writes_per_s))
        nodes = {}
        for name, settings, topic in WAYS:
            overrides = {"log.dirs": mount / name.replace(" ", "-"), "log.segment.delete.delay.ms": 0, **settings}
            nodes[name] = stack.enter_context(MoldauBroker(overrides=overrides))
            sustained_rate(nodes[name], BATCH_KIB[-2], topic)  # lets the journal grow
        for batch_kib in BATCH_KIB:
            for name, _, topic in WAYS * rounds:
                row = f"{writes_per_s:,} writes/s, batches of {batch_kib} KiB, MB/s"
                yield name, {row: sustained_rate(nodes[name], batch_kib, topic)}
        stack.close()
