#!/usr/bin/env python3
"""Remembers passed scripts in the folder MOLDAU_PASSES, so that `./dev release` does not repeat a whole suite for one.

usage: passes.py has|add SCRIPT
"""

import os
import pathlib
import sys


def stamp_of(script):
    """Returns None without a folder."""
    folder = os.environ.get("MOLDAU_PASSES")
    return pathlib.Path(folder, f"{script.parent.name}.{script.stem}") if folder else None


def has(script):
    stamp = stamp_of(script)
    if stamp is None or not stamp.exists():
        return False
    print(f"passed   {script.stem} earlier", flush=True)
    return True


def add(script):
    if stamp := stamp_of(script):
        stamp.parent.mkdir(parents=True, exist_ok=True)
        stamp.touch()


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["has", path]:
            sys.exit(0 if has(pathlib.Path(path)) else 1)
        case ["add", path]:
            add(pathlib.Path(path))
        case _:
            sys.exit(__doc__)
