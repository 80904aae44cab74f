#!/usr/bin/env python3
"""Remembers passed scripts in the folder MOLDAU_PASSES, so that `./dev release` does not repeat a whole suite for one.

usage: passes.py has|add SCRIPT
"""

import hashlib
import os
import pathlib
import sys


def stamp_of(script):
    """Returns None without a folder. The name covers the script, and the other scripts of its folder that it names."""
    folder = os.environ.get("MOLDAU_PASSES")
    if not folder:
        return None
    text = script.read_bytes()
    named = [other.read_bytes() for other in sorted(script.parent.glob("*_test.*")) if other.stem.encode() in text]
    return pathlib.Path(folder) / f"{script.stem}.{hashlib.sha256(b''.join([text, *named])).hexdigest()[:16]}"


def has(script):
    stamp = stamp_of(script)
    if stamp is None or not stamp.exists():
        return False
    print(f"passed   {script.stem} earlier, on the same files", flush=True)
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
