#!/usr/bin/env python3
"""Runs clang-tidy on the named sources and headers alone.

Most of its time goes to the includes, so it reads together the sources that the build compiles as one unit. A unit that
has passed is remembered by the content of all that it reads, in a cache that all checkouts share.
"""

import argparse
import concurrent.futures
import functools
import hashlib
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[1]
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "moldau" / "tidy"
TIDY = "clang-tidy-22"

Unit = dict[str, str]  # an entry of compile_commands.json


def digest(content: bytes) -> str:
    return hashlib.sha256(content.replace(bytes(ROOT), b"")).hexdigest()


@functools.cache
def file_digest(path: str) -> str:
    return digest(pathlib.Path(path).read_bytes())


def sources_of(unit: Unit) -> set[str]:
    if "/Unity/" not in unit["file"]:
        return {unit["file"]}
    return set(map(os.path.normpath, re.findall(r'#include "(.+)"', pathlib.Path(unit["file"]).read_text())))


def inputs_of(unit: Unit) -> set[str]:
    """Returns all files that the compiler reads, also through the precompiled header."""
    words = shlex.split(unit["command"])
    words[words.index("-o") + 1] = "-"
    words[words.index("-c")] = "-M"
    rule = subprocess.check_output(words, cwd=unit["directory"], text=True)
    paths = rule.replace("\\\n", " ").split()[1:]
    return {os.path.normpath(pathlib.Path(unit["directory"], path)) for path in paths if not path.endswith(".pch")}


def run_tidy(build: str, chosen: set[str], source: str) -> bool:
    line_filter = json.dumps([{"name": os.path.relpath(path, ROOT)} for path in sorted(chosen)])
    command = [TIDY, "--quiet", "-p", build, "--header-filter=.*", f"--line-filter={line_filter}", source]
    return subprocess.run(command, check=False).returncode == 0


def changed_since(commit: str) -> set[str]:
    """Returns the files that differ from `commit`, committed or not."""
    names = subprocess.check_output(["git", "diff", "--name-only", "--no-renames", commit], cwd=ROOT, text=True)
    return {str(ROOT / name) for name in names.splitlines()}


def check_unit(build: str, chosen: set[str], changed: set[str] | None, settings: str, unit: Unit) -> bool:
    paths = inputs_of(unit)
    if changed is not None and not paths & changed:
        return True
    inputs = sorted(f"{file_digest(path)} {path} {path in chosen}" for path in paths)
    mark = CACHE / digest("\n".join([settings, unit["command"], *inputs]).encode())
    if not mark.exists() and not run_tidy(build, chosen, unit["file"]):
        return False
    mark.touch()
    return True


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--since", metavar="COMMIT", help="only files that have changed since, or whose headers have")
    parser.add_argument("build", help="the directory with compile_commands.json")
    parser.add_argument("files", nargs="+")
    arguments = parser.parse_args()
    build = arguments.build
    chosen = {str(ROOT / name) for name in arguments.files}
    changed = changed_since(arguments.since) if arguments.since else None
    if changed is not None:
        # A source that is not linted does not count, although it shares a unit with some that are.
        changed = {path for path in changed if path in chosen or not path.endswith(".cpp")}
        # The settings, and the sources of generated headers, concern nearly all files.
        if any(re.search(r"\.(clang-tidy|kmsg)$|/src/.*(\.proto$|/generator/)", path) for path in changed):
            changed = None
    commands = json.loads(pathlib.Path(build, "compile_commands.json").read_text())
    units = [unit for unit in commands if sources_of(unit) & chosen]
    # For sources outside this build, such as fuzz targets, clang-tidy guesses the options.
    others = {path for path in chosen if path.endswith(".cpp")}.difference(*map(sources_of, units))
    if changed is not None and not any(path.endswith(".h") for path in changed):
        others &= changed
    configurations = subprocess.check_output(["git", "ls-files", "*.clang-tidy"], cwd=ROOT, text=True).split()
    version = subprocess.check_output([TIDY, "--version"], text=True).splitlines()[0]
    settings = version + "".join(file_digest(str(ROOT / name)) for name in [__file__, *configurations])
    CACHE.mkdir(parents=True, exist_ok=True)
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as threads:
        results = [threads.submit(check_unit, build, chosen, changed, settings, unit) for unit in units]
        results += [threads.submit(run_tidy, build, chosen, source) for source in sorted(others)]
    sys.exit(0 if all(result.result() for result in results) else 1)


if __name__ == "__main__":
    main()
