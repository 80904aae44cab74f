"""The brokers that a benchmark compares, and what the machine is kept like for them."""

import os
import pathlib
import shutil
from dataclasses import dataclass

import apache_kafka
import moldau_broker

ROOT = pathlib.Path(__file__).resolve().parents[2]
BROKER_CORE, LOAD_CORE = 0, 1
FSYNC = "flush.messages=1"

pinned = True
before = None  # the binary of the contestant of that name


def on_core(core):
    """The words before a command that has this core and no other, unless nothing is pinned."""
    return ("taskset", "-c", str(core)) if pinned else ()


@dataclass
class Contestant:
    """A running broker and the topic configuration that makes it what its name says."""

    name: str
    broker: object
    config: str = ""


def memory(name):
    """A line of /proc/meminfo in bytes."""
    words = dict(line.split(":") for line in pathlib.Path("/proc/meminfo").read_text().splitlines())
    return int(words[name].split()[0]) * 1024


class FullPageCache:
    """Keeps the page cache full, as it is on a server that has run for a day.

    Free memory is what brokers write into otherwise, and on a virtual machine its first touch, for which the host has to
    find a page, costs more than all that is to be measured.
    """

    STEP, FREE = 128 << 10, 0.015

    def __init__(self, path):
        self.path, self.size = path, memory("MemTotal")
        path.parent.mkdir(parents=True, exist_ok=True)
        self.file = open(path, "w+b")  # all hole: pages without a disk behind them
        self.end = 0  # of the pages taken so far; looking through those again would take seconds

    def fill(self):
        """Takes what is free now. The system may free other pages meanwhile; to chase those would take many seconds."""
        start = self.end
        self.end += max(int(memory("MemFree") - self.FREE * self.size), 0) // self.STEP * self.STEP
        self.file.truncate(self.end)
        # Reading ahead takes large folios. After the small pages of POSIX_FADV_WILLNEED the system would empty the cache to find some.
        with open(os.devnull, "wb") as nowhere:
            while start < self.end:
                start += os.sendfile(nowhere.fileno(), self.file.fileno(), start, self.end - start)

    def close(self):
        self.file.close()
        self.path.unlink()


def makers(directory, before):
    """How each kind of broker is made: name to a function. `before`: another binary of ours, or None."""
    # What is deleted goes before the next round: pages that become free within it would be touched for the first time.
    at_once = {"group.initial.rebalance.delay.ms": "0", "log.segment.delete.delay.ms": "0"}
    kafka = {"num.partitions": "1", "log.retention.check.interval.ms": "3600000", **at_once}
    moldau = lambda name, binary: lambda: moldau_broker.MoldauBroker(  # noqa: E731
        directory=fresh(directory / name), prefix=on_core(BROKER_CORE), overrides=at_once, executable=binary)
    apache = lambda: apache_kafka.KafkaBroker(  # noqa: E731
        directory=fresh(directory / "kafka"), prefix=on_core(BROKER_CORE), heap="1g", overrides=kafka, is_quick=False)
    older = {"before": moldau("before", before)} if before else {}
    return {"kafka": apache, "moldau": moldau("moldau", None), **older}


def fresh(directory):
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    return directory
