#!/usr/bin/env python3
"""The runbook has an entry for each alert and each kind of problem of `moldau cluster health`, and for nothing else.

An entry is a section of the third level. Its first paragraph lists its alerts, kinds and errors of clients.
"""

import re
import unittest
from dataclasses import dataclass

from links_test import ROOT, anchors_of

RUNBOOK = "docs/operating/runbook.md"
ALERT = r"Moldau[A-Z]\w+"
HYPHENATED = r"[a-z]+(?:-[a-z]+)+"


@dataclass
class Entry:
    names: list[str]
    paragraphs: list[str]


def parse_entries(page: str) -> dict[str, Entry]:
    """Returns the entries by their anchors."""
    entries = {}
    for heading, body in re.findall(r"(?ms)^### (.*?)\n(.*?)(?=^#|\Z)", page):
        paragraphs = body.strip().split("\n\n")
        anchor = re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
        entries[anchor] = Entry(re.findall(r"`([^`]+)`", paragraphs[0]), paragraphs)
    return entries


def read_alerts() -> dict[str, list[str]]:
    """Returns the values of runbook_url by alert."""
    rules = (ROOT / "config/prometheus-alerts.yml").read_text().split("- alert: ")[1:]
    return {rule.split()[0]: re.findall(r"(?m)^ +runbook_url: (.*)$", rule) for rule in rules}


def kinds_in(source: str) -> set[str]:
    """Returns the kinds of a C++ source that gives a remedy to a Problem.

    Some kinds are passed as arguments, so each literal of hyphenated words counts, and each that follows `.kind =`.
    """
    code = re.sub(r"(?m)^\s*(//|#include).*$", "", source)
    if not (re.search(r"\bProblem\b", code) and re.search(r"\.remedy\s*=", code)):
        return set()
    kinds = set(re.findall(rf'"({HYPHENATED})"', code))
    for expression in re.findall(r"\.kind\s*=\s([^,;]*)", code):
        kinds.update(re.findall(r'"([^"]+)"', expression))
    return kinds


def read_kinds() -> set[str]:
    paths = [path for top in ("src", "include") for path in (ROOT / top).rglob("*") if path.suffix in (".cpp", ".h")]
    return {kind for path in paths for kind in kinds_in(path.read_text())}


def read_errors() -> set[str]:
    return set(re.findall(r'"([A-Z_]+)"', (ROOT / "src/protocol/error_code.cpp").read_text()))


def read_lag_causes() -> set[str]:
    return set(re.findall(r'kind == "([a-z-]+)"', (ROOT / "src/client/admin/lag_causes.cpp").read_text()))


class RunbookTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls) -> None:
        cls.page = (ROOT / RUNBOOK).read_text(encoding="utf-8")
        cls.entries = parse_entries(cls.page)
        cls.listed = {name for entry in cls.entries.values() for name in entry.names}
        cls.alerts = read_alerts()
        cls.kinds = read_kinds()

    def test_each_alert_links_the_entry_that_names_it(self) -> None:
        self.assertGreaterEqual(len(self.alerts), 35)
        self.assertLessEqual(set(self.entries), anchors_of(ROOT / RUNBOOK))
        for alert, urls in self.alerts.items():
            with self.subTest(alert):
                expected = [f"{RUNBOOK}#{anchor}" for anchor, entry in self.entries.items() if alert in entry.names]
                self.assertEqual(len(expected), 1, "name the alert in the first line of one entry")
                self.assertEqual(urls, expected)

    def test_each_kind_of_problem_has_an_entry(self) -> None:
        self.assertGreaterEqual(len(self.kinds), 45)
        self.assertEqual(self.kinds - self.listed, set(), "name these in the first line of an entry")

    def test_each_cause_of_lag_has_a_row(self) -> None:
        self.assertEqual(set(re.findall(r"(?m)^\| `([a-z-]+)` \|", self.page)), read_lag_causes())

    def test_runbook_names_only_existing_alerts_kinds_and_errors(self) -> None:
        mentioned = set(re.findall(rf"`({ALERT}|{HYPHENATED}|[A-Z]+(?:_[A-Z]+)+)`", self.page)) - {"MOLDAU_BOOTSTRAP"}
        existing = set(self.alerts) | self.kinds | read_errors() | read_lag_causes()
        self.assertEqual((self.listed | mentioned) - existing, set())

    def test_each_entry_has_names_meaning_diagnosis_and_remedy(self) -> None:
        self.assertGreaterEqual(len(self.entries), 20)
        for anchor, entry in self.entries.items():
            with self.subTest(anchor):
                names, meaning, diagnosis, remedy, *_ = entry.paragraphs
                self.assertRegex(names, r"\A`[\w-]+`(,\s`[\w-]+`)*\Z")
                self.assertNotRegex(meaning, r"\A\*\*\w+:")
                self.assertRegex(diagnosis, r"\A\*\*Diagnose:\*\* \S")
                self.assertRegex(remedy, r"\A\*\*Remedy:\*\*")

    def test_alert_that_the_health_check_misses_has_a_check_of_its_own(self) -> None:
        for anchor, entry in self.entries.items():
            if self.alerts.keys() & entry.names and self.kinds.isdisjoint(entry.names):
                with self.subTest(anchor):
                    self.assertRegex(entry.paragraphs[-1], r"\A\*\*Check:\*\* \S")

    def test_kinds_are_found_in_fields_conditions_and_arguments(self) -> None:
        source = """
            // "no-kind"
            Problem one{.kind = "plain", .message = "text", .remedy = "text"};
            Problem two{.kind = is_old ? "old" : "new-one"};
            report(affected, "as-argument", "Start the broker");
        """
        self.assertEqual(kinds_in(source), {"plain", "old", "new-one", "as-argument"})


if __name__ == "__main__":
    unittest.main()
