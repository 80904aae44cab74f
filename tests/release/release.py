#!/usr/bin/env python3
"""Runs the long tests of a release candidate, on all cores. A repeated call omits what has passed for this version."""

import argparse
import fcntl
import os
import pathlib
import signal
import sys

from schedule import Kind, Ledger, Part, Runner

ROOT = pathlib.Path(__file__).resolve().parents[2]

PREREQUISITES = '[ "$EUID" = 0 ] || { echo needs root; exit 1; }; type micromamba'
PACKAGES = "./dev package test; ./dev archive bookworm; ./dev sandbox-packages test"

# The parts of a kind start in this order. An empty MOLDAU_SOAK drops the bounds on time, because other parts run too.
# AddressSanitizer would double the time. The workflow of a tag runs it before it publishes anything.
PARTS = (
    Part("build", Kind.PREPARES, f"{PREREQUISITES}; ./dev setup --clients; ./dev build"),
    Part("packages", Kind.WAITS, PACKAGES),
    Part("system", Kind.WAITS, "MOLDAU_SOAK= ./dev soak system"),
    Part("interop", Kind.WAITS, "MOLDAU_SOAK= ./dev soak interop --release"),
    Part("sim", Kind.WAITS, "./dev test sim"),
    Part("last", Kind.COMPUTES, "tests/lib/last_release.py"),
)


def environment_for(commit):
    """Drops the caller's variables, which could name another binary. The seeds follow from the commit, because a
    repeated part must meet the same failure again."""
    kept = {name: value for name, value in os.environ.items() if not name.startswith("MOLDAU")}
    return {**kept, "MOLDAU_NO_SKIPS": "1", "MOLDAU_SEED": str(int(commit[:7], 16))}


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
    """Returns the exit code: 0 only if the named parts, or else all, have passed for this version."""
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
    ledger = Ledger(root)
    if not chosen.status:
        if ledger.has_changes():
            parser.error("results belong to a commit; commit or remove the changes that `git status` shows")
        pending = [part for part in wanted if chosen.names or not ledger.has_passed(part)]
        run(parser, ledger, pending, repeats_all=bool(chosen.names))
        print()
    for part in parts:
        print(ledger.describe(part))
    missing = [part.name for part in parts if not ledger.has_passed(part)]
    print(f"A release still needs: {', '.join(missing)}" if missing else f"{ledger.version} has passed all parts.")
    return 1 if any(part.name in missing for part in wanted) else 0


if __name__ == "__main__":
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    if "--status" in sys.argv:
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # Ends quietly in a pipe such as `| head`.
    sys.exit(main(sys.argv[1:]))
