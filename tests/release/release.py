#!/usr/bin/env python3
"""Runs all that a release must pass, on all cores. A repeated call omits what has passed."""

import argparse
import fcntl
import os
import pathlib
import signal
import sys

from environment import environment_for
from schedule import Kind, Ledger, Part, Runner

ROOT = pathlib.Path(__file__).resolve().parents[2]

PREREQUISITES = '[ "$EUID" = 0 ] || { echo needs root; exit 1; }; type go micromamba'
# The sanitizers' packages may upgrade the C library's headers. After the build, that would cause a second one.
SETUP = "./dev setup --ci; ./dev setup --sanitizers"
PACKAGES = "./dev package test; ./dev archive bookworm; ./dev sandbox-packages test; ./dev docs site"
SCRIPTED = {"asan", "bench", "interop", "packages", "system", "torture"}
# The parts that read these files. A corrected script must not cost another three hours.
READERS = {
    "docs/concepts/*": {"asan", "packages"},
    "docs/internals/*": {"packages"},
    "docs/operating/*": {"asan", "packages"},
    "tests/bench/*.py": {"bench"},
    "tests/bench/run": {"bench"},
    "tests/cluster/*_test.py": {"system"},
    "tests/integration/*_test.py": {"asan", "system"},
    "tests/integration/counts_test.py": {"asan"},
    "tests/interop/*.py": SCRIPTED,
    "tests/interop/*_test.*": {"interop"},
    "tests/interop/console_*.py": {"interop"},
    "tests/lib/*.py": SCRIPTED,
    "tests/package/*": {"packages", "system"},
    "tests/release/release*.py": set(),
    "tests/release/schedule.py": set(),
    "tests/sim/cluster.cpp": {"asan", "asan-build", "sim"},
    "tests/sim/mutants/*": set(),
    "tests/sim/operator/*": {"asan", "asan-build", "sim"},
    "tests/torture/*": {"torture"},
    "tests/unit/*": {"asan", "asan-build"},
}

# The long suites. After a failure, only the failed and the changed scripts run again.
SCRIPTS = {"interop": "tests/interop/*_test.*", "system": "tests/cluster/system_*_test.py"}


def narrow_part(name, kind, command):
    """Returns a part whose result holds when the files of other parts change."""
    unread = tuple(pattern for pattern, names in READERS.items() if name not in names)
    return Part(name, kind, command, unread, SCRIPTS.get(name, ""))


# The parts of a kind start in this order. An empty MOLDAU_SOAK drops the bounds on time, because other parts run too.
PARTS = (
    Part("build", Kind.PREPARES, f"{PREREQUISITES}; {SETUP}; ./dev build; tests/lib/last_release.py"),
    narrow_part("system", Kind.WAITS, "MOLDAU_SOAK= ./dev soak system"),
    narrow_part("interop", Kind.WAITS, "MOLDAU_SOAK= MOLDAU_KAFKA_IMAGES=10 ./dev soak interop"),
    narrow_part("torture", Kind.WAITS, "./dev soak torture --minutes 5 --restarts 3"),
    narrow_part("asan", Kind.WAITS, "./dev test asan; MOLDAU_SOAK_MINUTES=2 ./dev soak asan"),
    narrow_part("packages", Kind.WAITS, PACKAGES),
    narrow_part("sim", Kind.COMPUTES, "MOLDAU_SOAK_MINUTES=2 ./dev soak sim requests"),
    narrow_part("asan-build", Kind.COMPUTES, "./dev build asan"),
    narrow_part("fuzz", Kind.COMPUTES, "MOLDAU_SOAK_MINUTES=1 ./dev soak fuzz"),
    Part("lint", Kind.COMPUTES, "./dev lint full"),
    Part("tests", Kind.QUIET, "./dev soak tests"),
    narrow_part("bench", Kind.QUIET, "./dev bench readme"),
)


def run(parser, ledger, parts, repeats_all):
    ledger.folder.mkdir(parents=True, exist_ok=True)
    with open(ledger.folder / "lock", "w", encoding="ascii") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            parser.error("another ./dev release runs in this checkout; --status shows how far it is")
        for part in parts if repeats_all else ():
            ledger.forget_passes(part)
        try:
            Runner(ledger, len(os.sched_getaffinity(0)), environment_for(ledger.head())).run(parts)
        except KeyboardInterrupt:
            print("Interrupted. The same command goes on from here.")


def main(arguments, parts=PARTS, root=ROOT):
    """Returns the exit code: 0 only if the named parts, or else all, have passed on the present files."""
    names = [part.name for part in parts]
    listing = "\n".join(f"  {part.name:<12}{part.command}" for part in parts)
    parser = argparse.ArgumentParser(
        "./dev release", description=__doc__, epilog=f"parts:\n{listing}", formatter_class=argparse.RawTextHelpFormatter
    )
    parser.add_argument("--status", action="store_true", help="only say which parts have passed on which commit")
    parser.add_argument("names", nargs="*", metavar="part", help="run only these, also if they have passed")
    chosen = parser.parse_args(arguments)
    if unknown := set(chosen.names) - set(names):
        parser.error(f"no part is named {', '.join(sorted(unknown))}; there are: {', '.join(names)}")
    wanted = [part for part in parts if not chosen.names or part.name in chosen.names]
    ledger = Ledger(root, root / "build/parts")
    if not chosen.status:
        if ledger.differs_from("HEAD"):
            parser.error("results belong to a commit; commit or remove the changes that `git status` shows")
        pending = [part for part in wanted if chosen.names or not ledger.has_passed(part)]
        run(parser, ledger, pending, repeats_all=bool(chosen.names))
        print()
    for part in parts:
        print(ledger.describe(part))
    missing = [part.name for part in parts if not ledger.has_passed(part)]
    print(f"A release still needs: {', '.join(missing)}" if missing else f"{ledger.head()[:8]} has passed all parts.")
    return 1 if any(part.name in missing for part in wanted) else 0


if __name__ == "__main__":
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    if "--status" in sys.argv:
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # Ends quietly in a pipe such as `| head`.
    sys.exit(main(sys.argv[1:]))
