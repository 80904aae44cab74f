#!/usr/bin/env python3
"""The binary of the last release, for the tests of upgrades.

As a program, it prints the path.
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


def binary():
    """Returns $MOLDAU_BEFORE, or without it the last release, which is built once and kept in the user's cache."""
    if os.environ.get("MOLDAU_BEFORE"):
        return os.environ["MOLDAU_BEFORE"]
    folder = CACHE.parent / f"release-{COMMIT}"
    with locked(folder):
        if not folder.is_dir():
            _build(COMMIT, folder)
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
        subprocess.run([sources / "dev", "build", "release", "moldau"], env=environment, stdout=sys.stderr, check=True)
        shutil.copy(sources / "build/release/moldau", built)
        built.rename(folder)


if __name__ == "__main__":
    if sys.argv[1:]:
        sys.exit(__doc__)
    print(binary())
