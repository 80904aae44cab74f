#!/usr/bin/env python3
"""The manual has five folders and a limited size, and the pages and commands that the program names exist."""

import re
import subprocess
import sys
import unittest
from collections.abc import Iterator
from pathlib import Path

from links_test import LINK, ROOT, find_pages, read_prose

sys.path.insert(0, str(ROOT / "tests/lib"))

import moldau_broker

DOCS = ROOT / "docs"
FOLDERS = ["start", "concepts", "operating", "reference", "internals"]
RECORDS = DOCS / "internals/adr"
RECORD_HEADINGS = ["Context", "Decision", "Rejected alternatives"]
MAX_MANUAL_WORDS = 61_500
MAX_INTERNALS_WORDS = 18_000
MAX_README_WORDS = 700
SOURCE_FOLDERS = (".ci", ".github", "cmake", "config", "docker", "examples", "include", "packaging", "src", "tests")
PATH = re.compile(r"(?<![\w/.}-])docs/[\w/-]+(?:\.(?:md|svg|png))?")
QUOTED_HEADING = re.compile(r"'([A-Z][^'\n]+)' in (docs/[\w/-]+\.md)")
QUOTED_COMMAND = re.compile(r"['`]moldau ([a-z][a-z-]*(?: [a-z][a-z-]*)*)")


def read_sources(*folders: str) -> Iterator[tuple[str, str]]:
    """Returns the names and texts of the files. Adjacent literals of C++ are joined, as the user sees them."""
    for path in sorted(path for folder in folders for path in (ROOT / folder).rglob("*")):
        if path.is_file() and not {"golden", "node_modules", "__pycache__"} & set(path.parts):
            yield str(path.relative_to(ROOT)), re.sub(r'"\n\s*"', "", path.read_text(errors="replace"))


def exists(name: str) -> bool:
    """A decision record may be named by its number alone."""
    return (ROOT / name).exists() or (re.search(r"/adr/\d{4}$", name) is not None and any(ROOT.glob(f"{name}-*.md")))


def read_commands() -> set[str]:
    page = subprocess.run([moldau_broker.binary(), "completion", "man"], capture_output=True, text=True, check=True)
    return {
        name.strip() for name in re.findall(r'(?m)^\.SS "moldau ((?:[a-z][a-z-]* ?)+)', page.stdout.replace("\\", ""))
    }


def is_command(words: str, commands: set[str]) -> bool:
    """The words may name a family of commands, or go on with arguments."""
    return any(f"{words} ".startswith(f"{name} ") or name.startswith(f"{words} ") for name in commands)


def count_words(page: Path) -> int:
    return len(page.read_text(encoding="utf-8").split())


class ManualTest(unittest.TestCase):
    maxDiff = None

    def test_folders_are_the_sections_of_the_index(self) -> None:
        self.assertEqual({path.name for path in DOCS.iterdir()}, {"README.md", *FOLDERS})
        sections = (DOCS / "README.md").read_text().split("\n## ")[1:]
        for folder, section in zip(FOLDERS, sections, strict=True):
            listed = {(DOCS / link).resolve() for link in re.findall(r"\]\(([^)#]+)", section)}
            pages = {path for path in (DOCS / folder).iterdir() if path.suffix in ("", ".md")}
            self.assertEqual(pages - listed, set(), f"list these under {folder} in the index")

    def test_names_are_in_lower_case(self) -> None:
        self.assertEqual({path.name for path in DOCS.rglob("*") if path.name != path.name.lower()}, {"README.md"})

    def test_manual_and_readme_keep_their_size(self) -> None:
        pages = [page for page in find_pages(DOCS) if page.parent.name != "adr"]
        internals = sum(count_words(page) for page in pages if DOCS / "internals" in page.parents)
        self.assertLessEqual(sum(map(count_words, pages)) - internals, MAX_MANUAL_WORDS)
        self.assertLessEqual(internals, MAX_INTERNALS_WORDS)
        self.assertLessEqual(count_words(ROOT / "README.md"), MAX_README_WORDS)

    def test_decision_records_have_one_layout(self) -> None:
        records = sorted(set(RECORDS.glob("*.md")) - {RECORDS / "README.md"})
        self.assertGreater(len(records), 30)
        for record in records:
            with self.subTest(record.name):
                text = read_prose(record)
                self.assertRegex(text, rf"\A# {record.name[:4]}: .+\n\n## Context\n")
                self.assertIn(re.findall(r"(?m)^##? (.*)", text)[1:], (RECORD_HEADINGS, RECORD_HEADINGS[:2]))

    def test_pages_for_users_link_to_no_decision_record(self) -> None:
        pages = {page for page in find_pages(ROOT) if DOCS / "internals" not in page.parents} - {DOCS / "README.md"}
        links = {(str(page.relative_to(ROOT)), link) for page in pages for link in LINK.findall(read_prose(page))}
        self.assertGreater(len(links), 100)
        self.assertEqual({each for each in links if "internals/adr" in each[1]}, set())

    def test_pages_in_messages_and_comments_exist(self) -> None:
        named = {(file, name) for file, text in read_sources(*SOURCE_FOLDERS) for name in PATH.findall(text)}
        self.assertGreater(len(named), 100)
        self.assertEqual({each for each in named if not exists(each[1])}, set())

    def test_headings_in_messages_exist(self) -> None:
        quoted = {each for _, text in read_sources("src", "include") for each in QUOTED_HEADING.findall(text)}
        self.assertGreater(len(quoted), 4)
        self.assertEqual({each for each in quoted if f"# {each[0]}\n" not in read_prose(ROOT / each[1])}, set())

    def test_commands_in_messages_and_pages_exist(self) -> None:
        commands = read_commands()
        texts = read_sources("src", "include", "config", "docs")
        quoted = {(file, words) for file, text in texts for words in QUOTED_COMMAND.findall(text)}
        self.assertGreater(len(quoted), 200)
        self.assertEqual({each for each in quoted if not is_command(each[1], commands)}, set())
        self.assertFalse(is_command("txn fence", commands))


if __name__ == "__main__":
    unittest.main()
