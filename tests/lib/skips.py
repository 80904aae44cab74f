#!/usr/bin/env python3
"""Finds the skipped tests in a run's output. With MOLDAU_NO_SKIPS, one that tests/allowed_skips.txt lacks is a failure.

usage: skips.py run NAME COMMAND …   runs a test and checks its output; unittest names its reasons only with -v
       skips.py report FILE …        checks the reports of `ctest --output-junit`
"""

import fnmatch
import os
import pathlib
import re
import subprocess
import sys
from xml.etree import ElementTree

LIST = pathlib.Path(__file__).resolve().parents[1] / "allowed_skips.txt"
SKIPPED_STATUS = 77
NO_REASON = "it gave no reason"


def is_strict():
    return os.environ.get("MOLDAU_NO_SKIPS", "") not in ("", "0")


def find_reasons(output, is_skipped=False):
    """Returns the reasons of the skips in the output of unittest, GoogleTest or a script; one if `is_skipped`."""
    reasons = [reason for _, reason in re.findall(r"(?m)\bskipped (['\"])(.*)\1$", output)]
    counted = sum(int(count) for count in re.findall(r"(?m)^(?:OK|FAILED) \(.*\bskipped=(\d+)", output))
    if counted > len(reasons):
        reasons.append(NO_REASON)
    reasons += re.findall(r"(?m)^skipped: (.*)", output)
    reasons += re.findall(r"(?m):\d+: Skipped\n(.*)", output)
    if not reasons and re.search(r"(?m)^Ran 0 tests", output):
        reasons.append("it has no tests")
    return list(dict.fromkeys(reasons or [NO_REASON] * is_skipped))


def is_listed(name, reason):
    lines = [line for line in LIST.read_text().splitlines() if line.strip() and not line.startswith("#")]
    entries = [[part.strip() for part in line.split("|", 1)] for line in lines]
    return any(fnmatch.fnmatchcase(name, pattern) and reason.startswith(start) for pattern, start in entries)


def check(name, output, is_skipped=False):
    """Prints the skips of one test. Returns false if one of them is a failure."""
    is_accepted = True
    for reason in find_reasons(output, is_skipped):
        if is_strict() and not is_listed(name, reason):
            is_accepted = False
            print(f"FAILED   {name} was skipped, which tests/{LIST.name} does not allow: {reason}", flush=True)
        else:
            print(f"skipped  {name}: {reason}", flush=True)
    return is_accepted


def check_report(path):
    verdicts = [
        check(case.get("name"), case.findtext("system-out") or "", case.get("status") in ("notrun", "disabled"))
        for case in ElementTree.parse(path).iter("testcase")
    ]
    return all(verdicts)


def run(name, command):
    lines = []
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace") as test:
        for line in test.stdout:
            print(line, end="", flush=True)
            lines.append(line)
    is_accepted = check(name, "".join(lines), test.returncode == SKIPPED_STATUS)
    return is_accepted and test.returncode in (0, SKIPPED_STATUS)


def main():
    match sys.argv[1:]:
        case ["run", name, *command] if command:
            has_passed = run(name, command)
        case ["report", *paths] if paths:
            has_passed = [check_report(path) for path in paths].count(False) == 0
        case _:
            sys.exit(__doc__)
    sys.exit(0 if has_passed else 1)


if __name__ == "__main__":
    main()
