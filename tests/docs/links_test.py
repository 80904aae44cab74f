#!/usr/bin/env python3
"""Every relative link in a Markdown file leads to a file of the repository, and its anchor to a heading there."""

import os
import re
import tempfile
import unittest
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote, urlsplit

ROOT = Path(__file__).resolve().parents[2]
FENCED_CODE_OR_COMMENT = re.compile(r"(?ms)^ *(`{3,}|~{3,}).*?^ *\1|<!--.*?-->")
INLINE_CODE = re.compile(r"(`+)(?:[^\n]|\n(?!\n))+?\1")
# An inline link or image, the definition of a reference, or an attribute of HTML.
LINK = re.compile(r'(?m)(?:\]\(|^\[[^\]^]+\]: +|\b(?:href|src)=")([^\s)"]+)')


def find_pages(root: Path) -> Iterator[Path]:
    """Skips build output and downloads without asking git, because a source archive has no repository."""
    for directory, children, files in os.walk(root):
        if "CMakeCache.txt" in files or "pyvenv.cfg" in files:
            children.clear()
            continue
        children[:] = sorted(set(children) - {".git", ".cache", "build", "node_modules"})
        yield from (Path(directory, name) for name in sorted(files) if name.endswith(".md"))


def without(pattern: re.Pattern[str], text: str) -> str:
    """Removes the matches, and keeps the line numbers."""
    return pattern.sub(lambda match: "\n" * match[0].count("\n"), text)


def read_prose(page: Path) -> str:
    return without(FENCED_CODE_OR_COMMENT, page.read_text(encoding="utf-8"))


def anchors_of(page: Path) -> set[str]:
    """Returns the anchors that GitHub gives to the headings."""
    anchors: set[str] = set()
    for heading in re.findall(r"(?m)^#{1,6} +(.*?) *$", read_prose(page)):
        slug = re.sub(r"\]\([^)]*\)|[^\w -]", "", heading.lower()).replace(" ", "-")
        anchor, repeats = slug, 0
        while anchor in anchors:
            repeats += 1
            anchor = f"{slug}-{repeats}"
        anchors.add(anchor)
    return anchors


def broken_links(root: Path) -> Iterator[str]:
    for page in find_pages(root):
        text = without(INLINE_CODE, read_prose(page))
        for link in LINK.finditer(text):
            url = urlsplit(link[1])
            if url.scheme or url.netloc:
                continue
            target = (page.parent / unquote(url.path)).resolve() if url.path else page
            if not target.is_relative_to(root) or not target.exists():
                missing = "file"
            elif url.fragment and target.suffix == ".md" and unquote(url.fragment) not in anchors_of(target):
                missing = "heading"
            else:
                continue
            line = text.count("\n", 0, link.start()) + 1
            yield f"{page.relative_to(root)}:{line}: no such {missing}: {link[1]}"


def check_page(text: str) -> list[str]:
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "a.md").write_text(text)
        return list(broken_links(Path(directory).resolve()))


class LinksTest(unittest.TestCase):
    maxDiff = None

    def test_repository_has_no_broken_link(self) -> None:
        self.assertIn(ROOT / "docs/internals/adr/README.md", list(find_pages(ROOT)))
        self.assertEqual(list(broken_links(ROOT)), [])

    def test_missing_file_is_reported_in_each_syntax(self) -> None:
        for link in ("[`x`](b.md)", "![x](b.md)", "[x]: b.md", '<img src="b.md">'):
            self.assertEqual(check_page(f"\n{link}"), ["a.md:2: no such file: b.md"])

    def test_comment_in_code_is_no_heading(self) -> None:
        self.assertEqual(check_page("```sh\n# x\n```\n[x](#x)"), ["a.md:4: no such heading: #x"])

    def test_anchors_drop_punctuation_and_number_repeats(self) -> None:
        self.assertEqual(check_page("# It's `a.b`\n# It's a.b\n[x](#its-ab) [y](a.md#its-ab-1)"), [])

    def test_code_and_absolute_urls_are_skipped(self) -> None:
        self.assertEqual(check_page("`[x](b.md)` [x](https://example.com/b.md)"), [])


if __name__ == "__main__":
    unittest.main()
