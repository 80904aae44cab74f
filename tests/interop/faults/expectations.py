"""The harm that each case has shown on Apache Kafka, in the file on_kafka.txt."""

import collections
import pathlib

from faults import cases

PATH = pathlib.Path(__file__).with_name("on_kafka.txt")
KINDS = ("lost", "repeated", "reordered", "leaked", "failed", "stalled")
HEADER = """\
# The kinds of harm that cases have shown on Apache Kafka in any run. Other cases were clean. README.md explains them.
# faults_test.py --target kafka --record replace|add writes this file.
#
# client:mode:step | kinds of harm | faults
"""


def read():
    """Returns the kinds of harm by the case's name."""
    harm = collections.defaultdict(set)
    for line in PATH.read_text().splitlines():
        if not line.startswith("#"):
            step, kinds, faults = map(str.split, line.split("|"))
            for fault in faults:
                harm[f"{step[0]}:{fault}"] = set(kinds)
    return harm


def write(harm):
    """Writes the result of `read`. The faults of a step with the same harm share a line."""
    faults = collections.defaultdict(list)
    for case in cases.CASES:
        if kinds := " ".join(kind for kind in KINDS if kind in harm[case.name]):
            faults[case.name.rpartition(":")[0], kinds].append(case.fault)
    lines = [f"{step:46} | {kinds:25} | {' '.join(names)}\n" for (step, kinds), names in sorted(faults.items())]
    PATH.write_text(HEADER + "".join(lines))


def of_mode(harm, case):
    """Returns the kinds of harm that the case's client has shown in any case of the same mode.

    Any member gets records again if it has to rejoin before its commit.
    """
    redelivery = {"repeated"} if case.step.mode in cases.GROUP_MODES else set()
    prefix = f"{case.client}:{case.step.mode}:"
    return redelivery | {kind for name, kinds in harm.items() if name.startswith(prefix) for kind in kinds}
