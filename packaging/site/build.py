#!/usr/bin/env python3
"""Builds the manual as a static site in build/site/html, with Debian's mkdocs-material.

The pages are written for GitHub, and link to files and folders outside docs/. So the site has the repository's layout,
with every file that a page links to. The menu comes from docs/README.md.
"""

import json
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
OUTPUT = ROOT / "build/site"
SOURCES, HTML = OUTPUT / "sources", OUTPUT / "html"
INDEX = ROOT / "docs/README.md"
PICTURES = (".png", ".svg")
CODE_OR_RELATIVE_LINK = re.compile(r'(?s)```.*?```|`[^`]*`|(?P<before>\]\(|src=")(?P<path>[^\s)"#:]+)(?=[)"#])')


def site_name(path: Path) -> str:
    return path.relative_to(ROOT).as_posix()


def added_suffix(path: Path) -> str:
    """Turns a folder into a page, and a source file into a text that browsers show instead of downloading it."""
    if path.is_dir():
        return "/README.md"
    return "" if path.suffix in (".md", *PICTURES) else ".txt"


def list_folder(folder: Path) -> str:
    """Returns a page that links to the folder's files."""
    page = f"# {site_name(folder)}\n\n"
    for file in sorted(filter(Path.is_file, folder.iterdir())):
        title = file.read_text().splitlines()[0].removeprefix("# ") if file.suffix == ".md" else file.name
        page += f"- [{title}]({file.name})\n"
    return page


def adapt_lists(text: str) -> str:
    """Indents the blocks within list items by four spaces, and ends them with an empty line, as MkDocs requires."""

    def adapt_item(match: re.Match[str]) -> str:
        if not match["marker"] or "\n\n" not in match[0]:
            return match[0]
        return "\n" + match[0].replace("\n" + " " * len(match["marker"]), "\n    ") + "\n"

    return re.sub(r"(?m)^```(?s:.*?)^```|^(?P<marker>- |\d+\. ).*(?:\n+ +.*)*", adapt_item, text)


def adapt_tables(text: str) -> str:
    """Makes MkDocs treat comments beside a table, escaped bars in code and "<two words>" as GitHub does."""

    def adapt_span(span: re.Match[str]) -> str:
        return "&lt;" if span[0] == "<" else span[0].replace(r"\|", "|")

    def adapt_row(row: re.Match[str]) -> str:
        return re.sub(r"`[^`]*`|<(?=\w+ \w+>)", adapt_span, row[0])

    return re.sub(r"(?m)^\|.*", adapt_row, re.sub(r"(?m)^<!--.*-->$", "", text))


def stage(path: Path) -> None:
    """Copies the file or folder to SOURCES, with everything that it links to."""
    target = SOURCES / (site_name(path) + added_suffix(path))
    if target.exists():
        return
    target.parent.mkdir(parents=True, exist_ok=True)
    if target.suffix != ".md":
        shutil.copyfile(path, target)
        return
    page = ROOT / target.relative_to(SOURCES)
    target.touch()  # Pages link to each other.

    def follow(link: re.Match[str]) -> str:
        if not link["path"]:
            return link[0]
        linked = (page.parent / unquote(link["path"])).resolve()
        if not linked.is_relative_to(ROOT) or not linked.exists():
            sys.exit(f"{site_name(page)}: no such file: {link['path']}")
        stage(linked)
        return link["before"] + link["path"].rstrip("/") + added_suffix(linked)

    text = page.read_text() if page.exists() else list_folder(path)
    target.write_text(adapt_lists(adapt_tables(CODE_OR_RELATIVE_LINK.sub(follow, text))))


def read_menu() -> list[object]:
    """Returns a section for each heading of the index, with the first link of each item. A folder gives a submenu."""
    menu: list[object] = [{"Moldau": "README.md"}, {"Manual": site_name(INDEX)}]
    for section in INDEX.read_text().split("\n## ")[1:]:
        entries: list[object] = []
        for title, link in re.findall(r"(?m)^- \[(.*?)\]\((.*?)\)", section):
            path = (INDEX.parent / link).resolve()
            pages = [path / "README.md", *sorted(set(path.glob("*.md")) - {path / "README.md"})]
            entries.append({title: list(map(site_name, pages)) if path.is_dir() else site_name(path)})
        menu.append({section.splitlines()[0]: entries})
    return menu


class BuiltPage(HTMLParser):
    """The anchors of a page, and its addresses with the names of their elements."""

    def __init__(self, path: Path) -> None:
        super().__init__()
        self.anchors: set[str] = set()
        self.addresses: set[tuple[str, str]] = set()
        self.feed(path.read_text())

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        for name, value in attrs:
            if value and name == "id":
                self.anchors.add(value)
            elif value and name in ("href", "src"):
                self.addresses.add((tag, value))


def find_faults() -> Iterator[str]:
    """Finds missing anchors and files from other hosts, which MkDocs' strict mode accepts."""
    pages = {path: BuiltPage(path) for path in sorted(HTML.resolve().rglob("*.html")) if path.name != "404.html"}
    for path, page in pages.items():
        for tag, address in sorted(page.addresses):
            url = urlsplit(address)
            target = (path.parent / unquote(url.path)).resolve() if url.path else path
            if url.scheme or url.netloc:
                if tag != "a":
                    yield f"{path}: loads from another host: {address}"
            elif not target.exists():
                yield f"{path}: no such file: {address}"
            elif url.fragment and target in pages and unquote(url.fragment) not in pages[target].anchors:
                yield f"{path}: no such heading: {address}"


def main() -> None:
    shutil.rmtree(OUTPUT, ignore_errors=True)
    for page in (ROOT / "README.md", *sorted(ROOT.glob("docs/**/*.md"))):
        stage(page)
    settings = OUTPUT / "mkdocs.yml"
    added = f"docs_dir: {SOURCES.name}\nsite_dir: {HTML.name}\nnav: {json.dumps(read_menu())}\n"
    settings.write_text((HERE / "mkdocs.yml").read_text() + added)
    # Not --quiet, which hides warnings from the strict mode too.
    built = subprocess.run(["mkdocs", "build", "--config-file", settings], capture_output=True, text=True)
    if built.returncode != 0:
        sys.exit(built.stdout + built.stderr)
    if faults := list(find_faults()):
        sys.exit("\n".join(faults))
    print(f"To view the manual on http://127.0.0.1:8000, run: python3 -m http.server -b 127.0.0.1 -d {site_name(HTML)}")


if __name__ == "__main__":
    main()
