#!/usr/bin/env python3
"""The pages on the core name only code that exists, and list all of Moldau's own APIs and features."""

import functools
import re
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PAGES = ("produce", "partition", "log", "private-protocol", "glossary", "changes")
PATH = re.compile(r"\b(?:src|include|tests)/[\w/.-]*\w")
NAME = re.compile(r"[A-Za-z]\w*(?:::\w+)*")


@functools.cache
def read_code():
    """Returns the sources without their comments."""
    paths = [path for top in ("src", "include") for path in (ROOT / top).rglob("*")]
    texts = (path.read_text() for path in paths if path.suffix in (".h", ".cpp", ".kmsg"))
    return [re.sub(r"(?m)//.*|^\s*# .*", "", text) for text in texts]


def read_page(name):
    return (ROOT / f"docs/internals/{name}.md").read_text()


def exists(name):
    """A member must be in a file that declares its class, enumeration or namespace."""
    *scopes, last = name.split("::")
    word = re.compile(rf"\b{last}\b")
    scope = re.compile(rf"\b(class|struct|namespace) (\w+::)*{scopes[-1]}\b[^;]" if scopes else "")
    return any(last in text and word.search(text) and scope.search(text) for text in read_code())


def names_in(page):
    """Returns the names in code spans, and the qualified ones in diagrams."""
    spans = {span for span in re.findall(r"`([^`\n]+)`", page) if NAME.fullmatch(span)}
    return spans | set(re.findall(r"\b\w+(?:::\w+)+", page))


class InternalsTest(unittest.TestCase):
    def test_names_exist(self):
        named = {(page, name) for page in PAGES for name in names_in(read_page(page))}
        self.assertGreater(len(named), 100)
        self.assertEqual({each for each in named if not exists(each[1])}, set())
        self.assertFalse(exists("Log::release_local") or exists("NoSuchClass"))

    def test_files_exist(self):
        named = {path for page in PAGES for path in PATH.findall(read_page(page))}
        self.assertGreater(len(named), 15)
        self.assertEqual({path for path in named if not (ROOT / path).exists()}, set())

    def test_own_apis_fields_and_features_are_listed(self):
        page, code = read_page("private-protocol"), "\n".join(read_code())
        self.assertEqual(
            set(re.findall(r"(?m)^\| (\d+) \| `(\w+)`", page)), set(re.findall(r"api (\d{5}) (\w+)", code))
        )
        features = set(re.findall(r'(?:_feature|table_place_prefix) = "(moldau\.[\w.]+)"', code))
        features |= set(re.findall(r'"(moldau\.[\w.]+)"', (ROOT / "src/node/lifecycle/registrations.cpp").read_text()))
        first_cells = " ".join(re.findall(r"(?m)^\| (`moldau\.[^|]+)", page))
        self.assertEqual(set(re.findall(r"`([^`]+)`", first_cells)), features)
        fields = set(re.findall(r"(?m)^ +(\w+) .* tag \d{5}\b", code))
        self.assertEqual((len(fields), fields - names_in(page)), (4, set()))


if __name__ == "__main__":
    unittest.main()
