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
CORES = len(os.sched_getaffinity(0))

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


def choose_units(commands: list[Unit], chosen: set[str]) -> list[tuple[Unit, set[str]]]:
    """Returns the units of the chosen sources with their inputs, and further ones until each header is in one."""
    own = [unit for unit in commands if sources_of(unit) & chosen]
    with concurrent.futures.ThreadPoolExecutor(CORES) as threads:
        units = list(zip(own, threads.map(inputs_of, own), strict=True))
    headers = {path for path in chosen if path.endswith(".h")}.difference(*(paths for _, paths in units))

    def is_of_other_module(unit: Unit) -> bool:
        modules = {part for source in sources_of(unit) for part in pathlib.Path(source).parent.parts[-2:]}
        return all(pathlib.Path(header).parent.name not in modules for header in headers)

    # A unit of the header's own module is most likely to read it.
    for unit in sorted(commands, key=is_of_other_module):
        if headers and unit not in own and headers & (paths := inputs_of(unit)):
            units.append((unit, paths))
            headers -= paths
    for header in sorted(headers):
        print(f"{header} is not checked, because no source of this build includes it", file=sys.stderr)
    return units


def check_unit(build: str, chosen: set[str], settings: str, unit: Unit, paths: set[str]) -> bool:
    inputs = sorted(f"{file_digest(path)} {path} {path in chosen}" for path in paths)
    mark = CACHE / digest("\n".join([settings, unit["command"], *inputs]).encode())
    if not mark.exists() and not run_tidy(build, chosen, unit["file"]):
        return False
    mark.touch()
    return True


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", help="the directory with compile_commands.json")
    parser.add_argument("files", nargs="*")
    arguments = parser.parse_args()
    build = arguments.build
    chosen = {str(ROOT / name) for name in arguments.files}
    units = choose_units(json.loads(pathlib.Path(build, "compile_commands.json").read_text()), chosen)
    # For sources outside this build, such as fuzz targets, clang-tidy guesses the options.
    others = {path for path in chosen if path.endswith(".cpp")}.difference(*(sources_of(unit) for unit, _ in units))
    configurations = subprocess.check_output(["git", "ls-files", "*.clang-tidy"], cwd=ROOT, text=True).split()
    version = subprocess.check_output([TIDY, "--version"], text=True).splitlines()[0]
    settings = version + "".join(file_digest(str(ROOT / name)) for name in [__file__, *configurations])
    CACHE.mkdir(parents=True, exist_ok=True)
    with concurrent.futures.ThreadPoolExecutor(CORES) as threads:
        results = [threads.submit(check_unit, build, chosen, settings, *each) for each in units]
        results += [threads.submit(run_tidy, build, chosen, source) for source in sorted(others)]
    sys.exit(0 if all(result.result() for result in results) else 1)


if __name__ == "__main__":
    main()
