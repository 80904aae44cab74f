#!/usr/bin/env python3
"""The binary of the last release, for the tests of upgrades.

As a program, it prints the path. With --all it also builds the older releases that tests use.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

from apache_kafka import CACHE
from cache_lock import locked
from moldau_broker import ROOT

COMMIT = (ROOT / "packaging/last-release").read_text().strip()
RELEASE_0_4 = "e77ae277"


def binary():
    """Returns $MOLDAU_BEFORE, or without it the last release."""
    return os.environ.get("MOLDAU_BEFORE") or binary_of(COMMIT)


def binary_of(commit):
    """Builds a release once, and keeps it in the user's cache."""
    folder = CACHE.parent / f"release-{commit}"
    with locked(folder):
        if not folder.is_dir():
            _build(commit, folder)
    return str(folder / "moldau")


def _build(commit, folder):
    archive = subprocess.run(["git", "-C", ROOT, "archive", commit], capture_output=True)
    if archive.returncode != 0:
        raise RuntimeError(f"this checkout lacks the release of commit {commit}; run git fetch --unshallow")
    print(f"Building the release of commit {commit}", file=sys.stderr, flush=True)
    with tempfile.TemporaryDirectory(dir=folder.parent) as scratch:
        sources, built = pathlib.Path(scratch, "sources"), pathlib.Path(scratch, "built")
        sources.mkdir()
        built.mkdir()
        subprocess.run(["tar", "-x", "-C", sources], input=archive.stdout, check=True)
        environment = {**os.environ, "MOLDAU_COMMIT": commit}
        # No test measures 0.4, so the quick build of `./dev run` suffices for it.
        command = ["run", "--help"] if commit == RELEASE_0_4 else ["build", "release", "moldau"]
        subprocess.run([sources / "dev", *command], env=environment, stdout=sys.stderr, check=True)
        shutil.copy(sources / "build/release/moldau", built)
        built.rename(folder)


if __name__ == "__main__":
    if sys.argv[1:] not in ([], ["--all"]):
        sys.exit(__doc__)
    if sys.argv[1:]:
        binary_of(RELEASE_0_4)
    print(binary())
